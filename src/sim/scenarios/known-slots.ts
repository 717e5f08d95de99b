/**
 * Regression scenarios for known Redis, Valkey and Garnet slot and epoch bugs (see known-bug.ts). Each scenario
 * reproduces the conditions that triggered the bug and checks that sextet behaves correctly.
 */
import type { ClusterState } from '../../gossip/cluster-state.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { readDirectly } from '../invariants/read-directly.js';
import { EXTENSION_OF_7_2, type Stage } from './stage.js';
import type { KnownBug } from './known-bug.js';

const ownerOf =
  (slot: number) =>
  ({ slots }: Readonly<ClusterState>): string =>
    slots.ownerOf(slot) ?? 'nobody';

const LEFT = ['7001', '7004'];

function moveSlot(stage: Stage, slot: number, from: string, to: string): void {
  const [fromId, toId] = [stage.id(from), stage.id(to)];
  stage.at(to, 'CLUSTER', 'SETSLOT', String(slot), 'IMPORTING', fromId);
  stage.at(from, 'CLUSTER', 'SETSLOT', String(slot), 'MIGRATING', toId);
  stage.at(to, 'CLUSTER', 'SETSLOT', String(slot), 'NODE', toId);
  stage.at(from, 'CLUSTER', 'SETSLOT', String(slot), 'NODE', toId);
}

/** Two nodes claim one slot in the same config epoch during a partition. */
function twoOwners(stage: Stage): void {
  stage.partition(LEFT, 700);
  stage.pass(50);
  stage.at('7001', 'CLUSTER', 'BUMPEPOCH');
  stage.at('7002', 'CLUSTER', 'DELSLOTS', '7');
  stage.at('7002', 'CLUSTER', 'ADDSLOTS', '7');
  stage.at('7002', 'CLUSTER', 'BUMPEPOCH');
  stage.pass(1000);
  stage.waitForAgreement(6000);
  stage.expectOnAll('slot 7', stage.view('7003').slots.ownerOf(7) ?? '', ownerOf(7));
}

/** Only the migration target receives SETSLOT NODE, and the target dies before it can announce the change. */
function crashInSetslot(stage: Stage): void {
  const [fromId, toId] = [stage.id('7001'), stage.id('7002')];
  stage.at('7002', 'CLUSTER', 'SETSLOT', '7', 'IMPORTING', fromId);
  stage.at('7001', 'CLUSTER', 'SETSLOT', '7', 'MIGRATING', toId);
  stage.at('7002', 'CLUSTER', 'SETSLOT', '7', 'NODE', toId);
  stage.kill('7002', 300);
  stage.pass(3000);
  stage.waitForAgreement(6000);
  stage.expectOnAll('slot 7', toId, ownerOf(7));
}

/** The source of a migration fails over. The target must keep serving without help from an operator. */
function failoverWithinMove(stage: Stage): void {
  stage.at('7002', 'CLUSTER', 'SETSLOT', '7', 'IMPORTING', stage.id('7001'));
  stage.at('7001', 'CLUSTER', 'SETSLOT', '7', 'MIGRATING', stage.id('7002'));
  stage.kill('7001', 12_000);
  stage.waitForPrimary('7004', 6000);
  stage.until('7002 serves', () => stage.isOk('7002'), 2000);
  stage.pass(4000);
  stage.expect('7002 still serves', stage.isOk('7002') && !stage.sim.machine('7001').isRunning);
  stage.expect(
    '7002 keeps its owner for the importing slot 7',
    stage.view('7002').slots.ownerOf(7) !== stage.id('7004'),
  );
  stage.waitForReplica('7001', 12_000);
  stage.waitForAgreement(8000);
  stage.expectOnAll('slot 7', stage.id('7004'), ownerOf(7));
}

/**
 * The source of a migration is replaced by its replica, but stays a primary because it has gained another slot. The
 * target must eventually stop treating the old source as the owner of the migrating slot.
 */
function replacedSourceLivesOn(stage: Stage): void {
  stage.at('7002', 'CLUSTER', 'SETSLOT', '7', 'IMPORTING', stage.id('7001'));
  stage.at('7001', 'CLUSTER', 'SETSLOT', '7', 'MIGRATING', stage.id('7002'));
  stage.partition(['7001'], 5000);
  stage.waitForPrimary('7004', 5000);
  stage.at('7003', 'CLUSTER', 'BUMPEPOCH');
  stage.pass(500);
  stage.at('7004', 'CLUSTER', 'BUMPEPOCH'); // higher than the epoch that 7001 will claim
  stage.at('7001', 'CLUSTER', 'SETSLOT', '6000', 'IMPORTING', stage.id('7002'));
  stage.at('7001', 'CLUSTER', 'SETSLOT', '6000', 'NODE', stage.id('7001'));
  stage.pass(5000);
  stage.waitForAgreement(6000);
  stage.expectOnAll('slot 7', stage.id('7004'), ownerOf(7));
  stage.expectOnAll('slot 6000', stage.id('7001'), ownerOf(6000));
}

/**
 * The migration source is replaced by a replica that still has an already migrated key. The replica's value is older
 * than the target's, so a restarted migration must not overwrite the target's value. In this situation, redis-cli stops
 * and asks the user.
 */
function olderCopyComesBack(stage: Stage): void {
  const [source, target] = [stage.sim.machine('7001'), stage.sim.machine('7002')];
  stage.client('7001', 'SET', '{b}', 'old'); // 7001 owns slot 3300
  stage.pass(500);
  stage.at('7002', 'CLUSTER', 'SETSLOT', '3300', 'IMPORTING', stage.id('7001'));
  stage.at('7001', 'CLUSTER', 'SETSLOT', '3300', 'MIGRATING', stage.id('7002'));
  stage.partition(['7004'], 4000, ['7001']);
  stage.at('7001', 'MIGRATE', target.address, '7002', '{b}', '0', '1000');
  stage.until('the key is migrated', () => source.node?.engine.size === 0, 1000);
  stage.expect('7002 accepts a newer value', stage.client('7001', 'SET', '{b}', 'newer').includes('OK'));
  stage.kill('7001', 5000);
  stage.waitForPrimary('7004', 6000);
  stage.waitForReplica('7001', 8000);
  stage.waitForAgreement(8000);
  stage.narrate('The operator restarts the migration from 7004. Its older value must not overwrite the newer one.');
  stage.migrator.move([3300], stage.sim.machine('7004'), target);
  stage.until('the operator gives up', () => stage.migrator.isIdle, 10_000);
  stage.expect('both values are kept', ['7004', '7002'].map((name) => valueAt(stage, name)).join() === 'old,newer');
  stage.narrate('The operator compares the values and deletes the older one.');
  stage.at('7004', 'DEL', '{b}');
  stage.migrator.finish();
  stage.until('the migration ends', () => stage.migrator.isIdle, 5000);
  stage.waitForAgreement(6000);
  stage.expectOnAll('slot 3300', stage.id('7002'), ownerOf(3300));
  stage.expectValue('{b}', 'newer');
}

function valueAt(stage: Stage, name: string): string | null {
  const { node } = stage.sim.machine(name);
  return node === null ? null : readDirectly(node, '{b}');
}

/** The old owner's replica is promoted after a slot migration. It must not reclaim the migrated slot. */
function moveSurvivesFailover(stage: Stage): void {
  moveSlot(stage, 7, '7001', '7002');
  stage.pass(1000);
  stage.kill('7001', 8000);
  stage.waitForPrimary('7004', 6000);
  stage.until('7001 has restarted', () => stage.sim.machine('7001').isRunning, 9000);
  stage.pass(2000);
  stage.waitForAgreement(6000);
  stage.expectOnAll('slot 7', stage.id('7002'), ownerOf(7));
}

/** With `cluster-allow-replica-migration no`, a primary that loses its last slot stays a primary. */
function lastSlotLeaves(stage: Stage): void {
  for (const name of ['7001', '7004']) stage.at(name, 'CONFIG', 'SET', 'cluster-allow-replica-migration', 'no');
  stage.at('7002', 'CLUSTER', 'DELSLOTSRANGE', '0', '5460');
  stage.at('7002', 'CLUSTER', 'ADDSLOTSRANGE', '0', '5460');
  stage.at('7002', 'CLUSTER', 'BUMPEPOCH');
  stage.pass(2000);
  stage.expect('7001 stays a primary', stage.isPrimary('7001'));
  stage.expect('7001 has no slots', stage.view('7001').slots.countOf(stage.id('7001')) === 0);
  stage.waitForAgreement(6000);
}

/** After CLUSTER FAILOVER, all nodes, including replicas, must have the new primary's config epoch. */
function epochAfterFailover(stage: Stage): void {
  stage.at('7004', 'CLUSTER', 'FAILOVER');
  stage.waitForPrimary('7004', 5000);
  stage.waitForAgreement(6000);
  const epoch = String(stage.view('7004').me.configEpoch);
  stage.expectOnAll('the epoch of 7004', epoch, ({ table }) => String(table.get(stage.id('7004'))?.configEpoch));
}

/**
 * A primary gets a new config epoch while its replica is partitioned, and then dies. The replica must learn the epoch,
 * retry the election and win.
 */
function staleCandidate(stage: Stage): void {
  stage.partition(['7004'], 600);
  stage.pass(50);
  stage.at('7001', 'CLUSTER', 'BUMPEPOCH');
  stage.pass(400);
  stage.kill('7001', 30_000);
  stage.waitForPrimary('7004', 15_000);
}

/**
 * Running CLUSTER FORGET on the source for the migration target must cancel the migration and leave the slot's owner
 * unchanged.
 */
function forgottenTarget(stage: Stage): void {
  stage.at('7001', 'CLUSTER', 'SETSLOT', '7', 'MIGRATING', stage.id('7002'));
  stage.at('7001', 'CLUSTER', 'FORGET', stage.id('7002'));
  const { slots, moves } = stage.view('7001');
  stage.expect('7001 still owns slot 7', slots.ownerOf(7) === stage.id('7001'));
  stage.expect('slot 7 is no longer migrating', moves.migratingTo(7) === null);
}

/** When a primary loses a slot, the keys in that slot must also be deleted on the primary's replica. */
function keysAreDeletedOnReplica(stage: Stage): void {
  stage.client('7001', 'SET', '{b}1', 'x'); // 7001 owns slot 3300
  stage.pass(500);
  stage.at('7002', 'CLUSTER', 'DELSLOTS', '3300');
  stage.at('7002', 'CLUSTER', 'ADDSLOTS', '3300');
  stage.at('7002', 'CLUSTER', 'BUMPEPOCH');
  stage.pass(3000);
  stage.waitForAgreement(6000);
  for (const name of ['7001', '7004'])
    stage.expect(`${name} has no keys in the slot`, stage.sim.machine(name).node?.engine.size === 0);
}

/**
 * Half of the nodes send the shard ID extension of Redis 7.2. Redis 7.0 nodes do not send it, so a replica's shard ID
 * can differ from its primary's. sextet groups shards by primary, so CLUSTER SHARDS must list each slot exactly once,
 * even after migrations, a failover and restarts.
 */
function mixedVersions(stage: Stage): void {
  const later = ['7003', '7004', '7005'];
  stage.narrate(`${later.join(', ')} act as Redis 7.2 and send shard IDs that no other node has.`);
  stage.addExtension(later, (senderId) => ({ type: EXTENSION_OF_7_2.shardId, bytes: Buffer.from(senderId).reverse() }));
  stage.pass(3000);
  checkShards(stage);
  moveSlot(stage, 7, '7001', '7003');
  moveSlot(stage, 16_000, '7003', '7002');
  stage.pass(2000);
  checkShards(stage);
  stage.at('7004', 'CLUSTER', 'FAILOVER');
  stage.waitForPrimary('7004', 5000);
  stage.waitForAgreement(6000);
  checkShards(stage);
  for (const machine of ['7001', '7004', '7006']) stage.kill(machine, 300);
  stage.pass(6000);
  stage.waitForAgreement(8000);
  checkShards(stage);
  stage.expectOnAll('slot 7', stage.id('7003'), ownerOf(7));
  stage.expectOnAll('slot 16000', stage.id('7002'), ownerOf(16_000));
}

/** Checks twice on each node that CLUSTER SHARDS lists three shards, six nodes and all slots. */
function checkShards(stage: Stage): void {
  for (const machine of stage.sim.running)
    for (let again = 0; again < 2; again++) {
      const lines = (machine.command('CLUSTER', 'SHARDS')?.toString('latin1') ?? '').split('\r\n');
      const numbers = lines.flatMap((word, i) => (word === 'slots' ? integersAt(lines, i + 1) : []));
      const count = numbers.reduce((sum, slot, i) => sum + (i % 2 === 0 ? 1 - slot : slot), 0);
      const nodes = lines.filter((word) => word === 'health').length;
      const isValid = lines[0] === '*3' && nodes === 6 && count === SLOT_COUNT;
      stage.expect(`${machine.name} lists three shards (found ${nodes} nodes, ${count} slots)`, isValid);
    }
}

/** Parses the RESP array of integers that starts at line `at`, such as `*4`, `:0`, `:6`, `:8`, `:5460`. */
function integersAt(lines: readonly string[], at: number): number[] {
  const count = Number(lines[at]?.slice(1));
  return lines.slice(at + 1, at + 1 + count).map((line) => Number(line.slice(1)));
}

// biome-ignore format: a table
export const KNOWN_SLOT_BUGS: readonly KnownBug[] = [
  [1,  'redis-1799',   'two primaries claim one slot in one epoch',            twoOwners],
  [2,  'redis-3776',   'a primary crashes during a slot migration',          crashInSetslot],
  [2,  'redis-6339',   'the source of a migration fails over',                      failoverWithinMove],
  [2,  'lives-on',     'the replaced source of a migration stays a primary',        replacedSourceLivesOn],
  [2,  'older-copy',   'a restarted migration overwrites a newer value', olderCopyComesBack],
  [3,  'redis-12344',  'a migrated slot returns after a failover',             moveSurvivesFailover],
  [4,  'redis-3083',   'a primary without slots turns into a replica',         lastSlotLeaves],
  [5,  'redis-4335',   'replicas keep the old epoch after a failover',         epochAfterFailover],
  [7,  'redis-9548',   'a replica with an old epoch can never win',            staleCandidate],
  [17, 'redis-12604',  'CLUSTER SHARDS crashes in a mixed 7.0 and 7.2 cluster',  mixedVersions],
  [23, 'redis-11084',  'keys of a lost slot stay on a replica',           keysAreDeletedOnReplica],
  [27, 'garnet-494',   'forgetting a migration target reassigns the slot',   forgottenTarget],
];
