/** Regression scenarios for bugs that seeded runs found in the newer profiles (see known-bug.ts). */
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import type { Fault } from '../faults/fault.js';
import type { KnownBug } from './known-bug.js';
import type { Stage } from './stage.js';

/** The slot of the key `{b}`, which 7001 owns at the start. */
const SLOT = 3300;
/** The packet type in which a node announces its new role. */
const PONG = 1;

function writeKey(stage: Stage): void {
  stage.client('7001', 'SET', '{b}', 'kept');
  stage.pass(100);
}

function migrate({ sim }: Stage): void {
  new AtomicMigrator(sim).move([SLOT], sim.machine('7001'), sim.machine('7002'));
}

function expectKey(stage: Stage, afterMs: number): void {
  stage.pass(afterMs);
  stage.waitForAgreement(10_000);
  stage.expectValue('{b}', 'kept');
}

/** The source restarts without its data. Its replica must replace it before the empty slot is handed off. */
function emptySource(stage: Stage): void {
  writeKey(stage);
  stage.kill('7001', 100);
  stage.pass(110);
  migrate(stage);
  expectKey(stage, 3000);
}

/** The source's replica misses the deletion of the slot, and is elected only after its link has timed out. */
function missedTrim(stage: Stage): void {
  writeKey(stage);
  stage.partition(['7001'], 10_000, ['7004']);
  migrate(stage);
  stage.pass(5000);
  stage.kill('7001', 10_000);
  stage.waitForPrimary('7004', 4000);
  stage.pass(100);
  stage.expect('7004 has deleted the key', stage.at('7004', 'DBSIZE') === ':0');
}

/** Each of two nodes has a failed import from the other. They must not refuse each other indefinitely. */
function mutualImports(stage: Stage): void {
  const migrator = new AtomicMigrator(stage.sim);
  migrate(stage);
  migrator.move([6000], stage.sim.machine('7002'), stage.sim.machine('7001'));
  stage.until('the migrations end', () => migrator.isIdle, 10_000);
}

/** A replica that has missed its primary's new slot takes over in the same epoch. The primary keeps that slot. */
function yieldedEpoch(stage: Stage): void {
  stage.partition(['7005'], 500);
  stage.pass(1);
  stage.at('7002', 'CLUSTER', 'SETSLOT', String(SLOT), 'IMPORTING', stage.id('7001'));
  stage.pass(50);
  stage.at('7002', 'CLUSTER', 'SETSLOT', String(SLOT), 'NODE', stage.id('7002'));
  stage.pass(50);
  stage.at('7005', 'CLUSTER', 'FAILOVER', 'TAKEOVER');
  stage.pass(1000);
  stage.waitForAgreement(5000);
}

/** A replica of the target returns, and syncs while it is still marked FAIL. It must not count for the other one. */
function failedReplicaAcks(stage: Stage): void {
  writeKey(stage);
  stage.kill('7005', 3020);
  stage.pass(2800);
  stage.partition(['7002'], 800, ['7008']);
  stage.pass(1);
  migrate(stage);
  stage.pass(700);
  stage.expect('7002 waits for 7008', !stage.view('7002').slots.isMine(SLOT));
  expectKey(stage, 3000);
}

/** Injects a fault after the target has saved its claim and before it has announced it, until it is replaced. */
function replaceTarget(stage: Stage, fault: Fault): void {
  writeKey(stage);
  stage.fault({ kind: 'in-phase', atMs: 0, machine: '7002', phase: 'claiming', fault });
  stage.pass(1);
  migrate(stage);
  stage.until('7005 is elected', () => stage.isPrimary('7005'), 3000);
  stage.expect('the claim is unknown', stage.view('7001').slots.isMine(SLOT));
}

/** The claim reaches the source before the election does. The source deletes its keys, so the target must not. */
function stalledClaim(stage: Stage): void {
  stage.sim.watchers.push({
    stepped: ({ name }, _event, effects) => {
      if (name === '7005' && effects.some(({ kind }) => kind === 'RoleChanged'))
        stage.partition(['7003', '7004', '7005', '7006'], 3000, ['7001']);
    },
  });
  replaceTarget(stage, { kind: 'pause', atMs: 0, machine: '7002', forMs: 3000 });
  expectKey(stage, 4000);
}

/** The target returns with its claim but without data, while the source still waits for it. */
function emptyClaim(stage: Stage): void {
  replaceTarget(stage, { kind: 'kill', atMs: 0, machine: '7002', downMs: 3000 });
  expectKey(stage, 6000);
}

/** The target stalls while the grant is on its way, and reads it before it hears of the election. */
function lateGrant(stage: Stage): void {
  writeKey(stage);
  const fault = { kind: 'pause', atMs: 0, machine: '7002', forMs: 3000 } as const;
  stage.fault({ kind: 'in-phase', atMs: 0, machine: '7001', phase: 'granted', fault });
  stage.pass(1);
  migrate(stage);
  expectKey(stage, 7000);
  stage.expect('7002 has not claimed the slot', stage.view('7002').me.configEpoch === 2);
}

/** A new replica of the target syncs before its heartbeat arrives. It must not count for the known one. */
function newReplicaAcks(stage: Stage): void {
  writeKey(stage);
  stage.partition(['7002'], 800, ['7005']);
  stage.at('7002', 'DEBUG', 'DROP-CLUSTER-PACKET-FILTER', String(PONG));
  stage.pass(10);
  stage.at('7006', 'CLUSTER', 'REPLICATE', stage.id('7002'));
  stage.pass(20);
  migrate(stage);
  stage.pass(200);
  stage.expect('7002 waits for 7005', !stage.view('7002').slots.isMine(SLOT));
  stage.at('7002', 'DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '-1');
  expectKey(stage, 3000);
}

/** A replaced primary hears of its successor first, and then of the shard that has its last slot. */
function emptiedRival(stage: Stage): void {
  const { sim } = stage;
  stage.kill('7001', 3000);
  stage.waitForPrimary('7004', 2500);
  stage.pass(100);
  new AtomicMigrator(sim).move([SLOT], sim.machine('7004'), sim.machine('7002'));
  stage.partition(['7001'], 3000, ['7002', '7003', '7005', '7006']);
  stage.waitForReplica('7001', 6000);
}

/** The target fails while its SETSLOT NODE waits for one replica. The other one has run it, and has the only copy. */
function unclaimedImport(stage: Stage): void {
  const send = (name: string, ...args: string[]): void => {
    stage.sim.machine(name).openConsole()?.send(args);
    stage.pass(100);
  };
  const setSlot = (name: string, how: string, other: string): void =>
    send(name, 'CLUSTER', 'SETSLOT', String(SLOT), how, stage.id(other));
  writeKey(stage);
  stage.at('7001', 'CLUSTER', 'BUMPEPOCH');
  setSlot('7002', 'IMPORTING', '7001');
  setSlot('7001', 'MIGRATING', '7002');
  send('7001', 'MIGRATE', stage.sim.machine('7002').address, '7002', '{b}', '0', '1000');
  stage.partition(['7008'], 6000);
  stage.pass(1);
  setSlot('7002', 'NODE', '7002');
  stage.until('7001 has won the slot back', () => stage.view('7005').slots.ownerOf(SLOT) === stage.id('7001'), 1500);
  stage.kill('7002', 6000);
  stage.waitForPrimary('7005', 4000);
  stage.pass(500);
  stage.expect('the key is served', stage.client('7001', 'GET', '{b}').includes('kept'));
}

const REDIS_8 = { conf: ['compat redis-8'] };
const VALKEY = { conf: ['compat valkey-9'] };
const WITH_DEBUG = { conf: [...REDIS_8.conf, 'enable-debug-command yes'] };
const FIXED_SHARDS = { conf: [...VALKEY.conf, 'cluster-allow-replica-migration no'] };

// biome-ignore format: a table
export const KNOWN_MIGRATION_BUGS: readonly KnownBug[] = [
  [28, 'empty-source', 'a primary that restarted empty migrates its slots', emptySource, VALKEY],
  [29, 'missed-trim', 'a promoted replica keeps the keys of a migrated slot', missedTrim, VALKEY],
  [30, 'mutual-imports', 'two failed imports block each other', mutualImports, REDIS_8],
  [31, 'yielded-epoch', 'a slot owner stays at config epoch 0', yieldedEpoch, REDIS_8],
  [32, 'failed-replica-acks', 'a failed replica confirms keys', failedReplicaAcks, { ...REDIS_8, replicasEach: 2 }],
  [32, 'new-replica-acks', 'a replica of another shard confirms keys', newReplicaAcks, WITH_DEBUG],
  [33, 'late-grant', 'a replaced target accepts a grant', lateGrant, VALKEY],
  [33, 'stalled-claim', 'both sides of a migration delete the keys', stalledClaim, VALKEY],
  [33, 'empty-claim', 'a replaced target wins the slots without their keys', emptyClaim, VALKEY],
  [34, 'emptied-rival', 'a replaced primary stays an empty primary', emptiedRival, FIXED_SHARDS],
  [34, 'unclaimed-import', 'a promoted replica deletes imported keys', unclaimedImport, { ...VALKEY, replicasEach: 2 }],
];
