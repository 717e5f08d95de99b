/** Which lost writes invariant 43 tolerates when the shard of 7001 and 7004 fails over during a migration to 7002. */
import { expect, test } from 'vitest';
import { SimConnection } from '../../src/sim/clients/connection.js';
import type { Key, KeyKind, Write } from '../../src/sim/clients/ledger.js';
import { Requester } from '../../src/sim/clients/requester.js';
import { Stage } from '../../src/sim/scenarios/stage.js';

/** Sends DEL or APPEND as a simulated client does, so that the invariants see the write. */
function send(stage: Stage, name: string, command: 'APPEND' | 'DEL', key: Key): Write {
  const { network, clock } = stage.sim;
  const { address, port } = stage.sim.machine(name);
  const write = stage.ledger.begin(key, command === 'DEL', clock.now);
  const client = new Requester(stage.sim, 'client', '10.0.9.1');
  const connection = new SimConnection(network, client, address, port, () => {});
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
