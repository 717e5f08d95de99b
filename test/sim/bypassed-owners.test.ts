/** Which lost writes invariant 43 tolerates when a slot is migrated from 7001, whose replica is 7004, to 7002. */
import { expect, test } from 'vitest';
import type { Write } from '../../src/sim/clients/ledger.js';
import { Stage } from '../../src/sim/scenarios/stage.js';

/** The slot of the key `b`. */
const SLOT = 3300;

const start = (): Stage => new Stage({ seed: 1, primaries: 3, replicasEach: 1 });

function write(stage: Stage, machine: string): Write {
  const entry = stage.ledger.begin(stage.ledger.newKey('b', 'register'), false, stage.sim.clock.now);
  expect(stage.at(machine, 'SET', 'b', entry.token!)).toBe('+OK');
  entry.served = { machine, instance: 1, atMs: stage.sim.clock.now };
  return entry;
}

/** 7004 takes over, and 7001 does not hear of it. */
function replaceSource(stage: Stage): void {
  stage.partition(['7001'], 60_000, ['7002', '7003', '7004', '7005', '7006']);
  stage.pass(1);
  stage.at('7004', 'CLUSTER', 'FAILOVER', 'TAKEOVER');
  stage.waitForPrimary('7004', 1000);
  stage.pass(100);
}

function migrate(stage: Stage): void {
  stage.migrator.move([SLOT], stage.sim.machine('7001'), stage.sim.machine('7002'));
  stage.until('7002 claims the slot', () => stage.view('7002').slots.isMine(SLOT), 1000);
  expect(stage.sim.violation).toBeNull();
  expect(stage.sim.machine('7002').node?.engine.size).toBe(0);
}

test.each(['running', 'down'])("a migration from a replaced source may lose a %s successor's write", (state) => {
  const stage = start();
  replaceSource(stage);
  const entry = write(stage, '7004');
  if (state === 'down') stage.kill('7004', 60_000);
  migrate(stage);
  expect(entry.excuse).toBe('diverged-migration');
});

test('a migration from the only owner may not lose a write', () => {
  const stage = start();
  const entry = write(stage, '7001');
  stage.at('7001', 'DEL', 'b');
  migrate(stage);
  expect(entry.excuse).toBeNull();
});

test('a migration from the successor of a dead primary may not lose a write', () => {
  const stage = start();
  stage.kill('7001', 60_000);
  stage.waitForPrimary('7004', 5000);
  stage.pass(100);
  const entry = write(stage, '7004');
  stage.at('7004', 'DEL', 'b');
  migrate(stage);
  expect(entry.excuse).toBeNull();
});
