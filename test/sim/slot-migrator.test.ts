import { expect, test } from 'vitest';
import { Stage } from '../../src/sim/scenarios/stage.js';

/** The slot of the key `b`, which 7001 owns. */
const SLOT = 3300;

/** Migrates the slot to 7002, and cuts the operator off as soon as `hasProgressed` is true. */
function interruptMigration(hasProgressed: (stage: Stage) => boolean): Stage {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1 });
  const { sim, migrator } = stage;
  stage.client('7001', 'SET', 'b', 'value');
  migrator.move([SLOT], sim.machine('7001'), sim.machine('7002'));
  while (!hasProgressed(stage)) sim.pass(0.05);
  stage.partition([migrator.name], 60_000);
  stage.until('the operator gives up', () => migrator.isIdle, 30_000);
  expect(migrator.moving.has(SLOT)).toBe(true);
  return stage;
}

function replaceTargetAndJoinSource(stage: Stage): void {
  stage.at('7005', 'CLUSTER', 'FAILOVER');
  stage.waitForReplica('7002', 5000);
  stage.at('7002', 'CLUSTER', 'REPLICATE', stage.id('7001'));
  stage.pass(3000);
}

function expectRepair(stage: Stage, owner: string): void {
  stage.faults.heal();
  stage.migrator.finish();
  stage.until('the operator finishes', () => stage.migrator.isIdle, 30_000);
  stage.waitForAgreement(5000);
  expect(stage.machines.filter(({ name }) => !stage.view(name).moves.isEmpty).map(({ name }) => name)).toEqual([]);
  expect(stage.at(owner, 'GET', 'b')).toContain('value');
  expect(stage.sim.violation).toBeNull();
}

test('the operator closes a slot whose target has become a replica of the source', () => {
  const stage = interruptMigration((each) => each.view('7001').moves.isMoving(SLOT));
  replaceTargetAndJoinSource(stage);
  expectRepair(stage, '7001');
});

test("the operator finishes such a migration on the target's successor if that node has keys of the slot", () => {
  const stage = interruptMigration(({ sim }) => sim.machine('7002').node?.engine.size === 1);
  replaceTargetAndJoinSource(stage);
  expectRepair(stage, '7005');
});

test('the operator closes a slot on a source that has missed CLUSTER SETSLOT NODE', () => {
  const stage = interruptMigration((each) => each.view('7002').slots.isMine(SLOT));
  expectRepair(stage, '7002');
});

test('a write that the ledger has not seen move counts as executed by the target once the slot is assigned', () => {
  const stage = interruptMigration(({ sim }) => sim.machine('7002').node?.engine.size === 1);
  const write = stage.ledger.begin(stage.ledger.newKey('b', 'register'), false, 0);
  Object.assign(write, { token: 'value', served: { machine: '7001', instance: 1, atMs: 0 } });
  expectRepair(stage, '7002');
  expect(write.served).toMatchObject({ machine: '7002', isImported: true });
});

test('a write counts as executed by the target as soon as MIGRATE deletes its key, even if the reply is lost', () => {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1 });
  const { sim, migrator, ledger } = stage;
  stage.client('7001', 'SET', 'b', 'value');
  const write = ledger.begin(ledger.newKey('b', 'register'), false, 0);
  Object.assign(write, { token: 'value', served: { machine: '7001', instance: 1, atMs: 0 }, isReplicated: true });
  migrator.move([SLOT], sim.machine('7001'), sim.machine('7002'));
  while (sim.machine('7002').node?.engine.size === 0) sim.pass(0.05);
  expect(write.served).toMatchObject({ machine: '7001' });
  stage.partition([migrator.name], 60_000);
  stage.until('the source deletes the key', () => sim.machine('7001').node?.engine.size === 0, 1000);
  expect(write).toMatchObject({ served: { machine: '7002', isImported: true }, isReplicated: false });
});
