/** Which lost writes invariant 43 tolerates when a migration from the shard of 7001 and 7004 to 7002 stalls. */
import { expect, test } from 'vitest';
import { SimConnection } from '../../src/sim/clients/connection.js';
import type { Key, KeyKind, Write } from '../../src/sim/clients/ledger.js';
import { Requester } from '../../src/sim/clients/requester.js';
import { Stage } from '../../src/sim/scenarios/stage.js';
import { keySlot } from '../../src/slots/key-slot.js';

/** Sends DEL or APPEND as a simulated client does, so that the invariants see the write. */
function send(stage: Stage, name: string, command: 'APPEND' | 'DEL', key: Key, isAsking = false): Write {
  const { network, clock } = stage.sim;
  const { address, port } = stage.sim.machine(name);
  const write = stage.ledger.begin(key, command === 'DEL', clock.now);
  const client = new Requester(stage.sim, 'client', '10.0.9.1');
  const connection = new SimConnection(network, client, address, port, () => {});
  write.isAsking = isAsking;
  if (isAsking) connection.send(['ASKING'], null, () => {});
  connection.send(command === 'DEL' ? ['DEL', key.name] : ['APPEND', key.name, `;${write.token}`], write, () => {});
  stage.pass(50);
  expect(write.served?.machine).toBe(name);
  return write;
}

/** Leaves the slot of a new key half migrated, with the key on 7002. With COPY, it is on 7001 too. */
function stallMigration(kind: KeyKind, ...options: string[]): { stage: Stage; key: Key; first: Write } {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1 });
  const key = stage.ledger.newKey('b', kind);
  const first = send(stage, '7001', 'APPEND', key);
  const target = stage.sim.machine('7002');
  stage.at('7002', 'CONFIG', 'SET', 'maxmemory', '1');
  stage.migrator.move([key.slot], stage.sim.machine('7001'), target);
  stage.pass(1500);
  stage.at('7002', 'CONFIG', 'SET', 'maxmemory', '0');
  stage.at('7001', 'MIGRATE', target.address, '7002', 'b', '0', '1000', ...options);
  stage.until('7002 has the key', () => target.node?.engine.size === 1, 1000);
  stage.pass(100);
  return { stage, key, first };
}

/** Writes a key on 7001, calls `prepare`, and starts the migration of its slot. */
function startMigration(kind: KeyKind, prepare: (stage: Stage) => void): { stage: Stage; key: Key; first: Write } {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1, conf: ['cluster-node-timeout 3000'] });
  const key = stage.ledger.newKey('b', kind);
  const first = send(stage, '7001', 'APPEND', key);
  prepare(stage);
  stage.migrator.move([key.slot], stage.sim.machine('7001'), stage.sim.machine('7002'));
  return { stage, key, first };
}

const sizeOf = (stage: Stage, name: string) => stage.sim.machine(name).node?.engine.size;

function failOver(stage: Stage, successors: readonly string[]): void {
  for (const name of successors) {
    stage.at(name, 'CLUSTER', 'FAILOVER');
    stage.waitForPrimary(name, 1000);
    stage.pass(1000);
  }
}

function finish(stage: Stage): void {
  stage.migrator.finish();
  stage.until('the migration ends', () => stage.migrator.moving.size === 0, 1000);
  expect(stage.sim.violation).toBeNull();
}

const FAILOVERS = [{ successors: ['7004'] }, { successors: ['7004', '7001'] }];

test.each(FAILOVERS)('the older of two values may be lost after failovers to $successors', ({ successors }) => {
  const { stage, key, first } = stallMigration('list');
  failOver(stage, successors);
  const second = send(stage, successors.at(-1)!, 'APPEND', key);
  finish(stage);
  expect([first.excuse, second.excuse]).toEqual(['diverged-migration', null]);
});

test.each(FAILOVERS)("DEL may miss the target's key after failovers to $successors", ({ successors }) => {
  const { stage, key } = stallMigration('deleted');
  failOver(stage, successors);
  expect(send(stage, successors.at(-1)!, 'DEL', key).excuse).toBe('diverged-migration');
});

test("DEL of a successor's own copy may miss the target's key", () => {
  const { stage, key } = stallMigration('deleted', 'COPY');
  failOver(stage, ['7004']);
  expect(send(stage, '7004', 'DEL', key).excuse).toBe('diverged-migration');
});

test('values may not diverge without a failover', () => {
  const { stage, key, first } = stallMigration('list', 'COPY');
  stage.at('7001', 'SET', 'b', '');
  send(stage, '7001', 'APPEND', key);
  finish(stage);
  expect(first.excuse).toBeNull();
});

test("DEL of the source's copy may miss the target's key without a failover", () => {
  const { stage, key } = stallMigration('deleted', 'COPY');
  expect(send(stage, '7001', 'DEL', key).excuse).toBe('diverged-migration');
});

test('DEL may be undone by the RESTORE of a MIGRATE that has timed out', () => {
  const { stage, key } = startMigration('deleted', (stage) => {
    // On a new connection, RESTORE would wait for the reply to SELECT.
    stage.at('7001', 'SET', 'f', '1');
    stage.migrator.move([keySlot(Buffer.from('f'), 0, 1)], stage.sim.machine('7001'), stage.sim.machine('7002'));
    stage.pass(200);
  });
  stage.sim.watchers.push({
    stepped: ({ name }, { kind }) => {
      if (name === '7001' && kind === 'AdminCommand' && sizeOf(stage, '7001') === 1)
        stage.partition(['7001'], 1150, ['7002']);
    },
  });
  stage.pass(1100);
  const removal = send(stage, '7001', 'DEL', key);
  expect([sizeOf(stage, '7001'), sizeOf(stage, '7002')]).toEqual([0, 1]);
  stage.pass(1000);
  finish(stage);
  expect([sizeOf(stage, '7002'), removal.excuse]).toEqual([2, 'diverged-migration']);
});

test('DEL of a key that was never sent must survive', () => {
  const { stage, key: moved } = stallMigration('deleted');
  stage.at('7001', 'CLUSTER', 'SETSLOT', String(moved.slot), 'STABLE');
  const key = stage.ledger.newKey('{b}2', 'deleted');
  send(stage, '7001', 'APPEND', key);
  expect(send(stage, '7001', 'DEL', key).excuse).toBeNull();
});

test("DEL on the target may be undone by the copy of the source's successor", () => {
  const { stage, key } = stallMigration('deleted', 'COPY');
  const removal = send(stage, '7002', 'DEL', key, true);
  failOver(stage, ['7004']);
  finish(stage);
  expect([sizeOf(stage, '7002'), removal.excuse]).toEqual([1, 'diverged-migration']);
});

test("a restart loses the source's write although a lagging replica of the former owner has it", () => {
  const { stage, key, first } = startMigration('list', (stage) => stage.partition(['7004'], 20_000, ['7001']));
  stage.pass(200);
  stage.at('7003', 'CONFIG', 'SET', 'maxmemory', '1');
  stage.migrator.move([key.slot], stage.sim.machine('7002'), stage.sim.machine('7003'));
  stage.pass(1500);
  stage.kill('7005', 20_000);
  stage.kill('7002', 100);
  stage.pass(200);
  stage.waitForPrimary('7002', 5000);
  stage.pass(200);
  expect([sizeOf(stage, '7004'), sizeOf(stage, '7002'), first.excuse]).toEqual([1, 0, 'lost-in-restart']);
});
