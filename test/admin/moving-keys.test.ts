/** The smallest form of `sextet sim --admin`: one move of a busy slot, one fault, and a model of each reply. */
import { expect, test } from 'vitest';
import { finish } from '../../src/cli/sim/simulations.js';
import { compileLua } from '../../src/server/lua-module.js';
import { runSeed, type SeededSimulation } from '../../src/sim/seeded/runner.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { moveSlots, rebalance } from '../../src/admin/changes.js';
import { FAULTS, FULL, LATE_CRASH, type Strike } from '../../src/admin/simulation/faults.js';
import { adminSimulation } from '../../src/admin/simulation/run.js';
import { type Operation, PROMISES, type Setting, World } from '../../src/admin/simulation/world.js';

const SETTING: Setting = { profile: 'redis-7.0', replicasEach: 1, databases: 1, isDurable: false, rules: '' };

/** Returns what the tool has printed. */
async function play(setting: Partial<Setting>, story: (world: World) => Promise<void>): Promise<string> {
  const simulation: SeededSimulation = {
    ...adminSimulation(),
    *play(seeded) {
      yield story(new World(seeded.sim, { ...SETTING, ...setting }));
      return {};
    },
  };
  const options = { seed: 1, features: [], lua: compileLua, isTraced: true };
  const { violation, trace } = await finish(runSeed(simulation, options));
  expect(violation).toBe(null);
  return trace.filter((line) => line.includes(' tool: ')).join('\n');
}

type Fault = (step: string, strike: Strike, replica: Machine) => unknown;

/** Moves a slot that needs two MIGRATEs. `fault` sees each request, as its name and its number among its like. */
function moveWith(fault: Fault): Promise<string> {
  return play({}, async (world) => {
    const [source, target] = world.primaries as [Machine, Machine];
    const [replica] = world.replicasOf(target) as [Machine];
    world.heat([source]);
    const slots = world.writers.hotSlots.slice(-1);
    const operation: Operation = {
      name: 'move',
      sides: [target],
      move: () => ({ sources: [source], targets: [target] }),
      work: (operator) => moveSlots(operator, slots, replica.name),
      isDone: () => world.slotsOf(world.primaryOf(target)).includes(slots[0]!),
      rival: () => null,
    };
    await world.driver.pass(200);
    world.recordReplicated();
    world.onStep = (run) => {
      const step = `${run.steps.at(-1)} ${run.steps.filter((one) => one === run.steps.at(-1)).length}`;
      fault(step, { world, operation, run, victim: target, random: world.random }, replica);
      world.writers.model.isDisturbed = target.instance === null;
    };
    await world.run(operation.work);
    world.onStep = () => {};
    await world.driver.pass(1000);
    if (target.instance === null) target.boot();
    target.submit(['CONFIG', 'SET', 'maxmemory', '0']);
    await world.settle();
    await world.run(operation.work);
    world.check();
    if (!operation.isDone()) world.sim.violate(PROMISES.repaired, 'the slot has not moved');
  });
}

test('a target that runs full stops the move, and clients reach every key', async () => {
  const output = await moveWith((step, strike) => step === 'MIGRATE 2' && FAULTS[FULL]!(strike));
  expect(output).toMatch(/need about [\d.]+ MB\. Raise maxmemory on \S+ to \d+mb.*slots stay open/s);
});

test('a key that a client has deleted on the target stays deleted after its crash', async () => {
  const output = await moveWith((step, strike) => step === 'MIGRATE 1' && FAULTS[LATE_CRASH]!(strike));
  expect(output).toMatch(/The move is complete, but keys may be missing.*sextet restore/s);
});

test('keys that the successor of a target has never received are restored', async () => {
  const output = await moveWith((step, { world, victim }, replica) => {
    const { network } = world.sim;
    if (step === 'CLUSTER SETSLOT MIGRATING 1') network.cut(victim.name, replica.name);
    if (step !== 'MIGRATE 2') return;
    network.reset(victim.instance!, replica.name);
    world.excuseUnreplicated(victim);
    victim.kill('killed');
    network.heal(victim.name, replica.name);
  });
  expect(output).toContain('waiting for a replica to replace');
  expect(output).not.toContain('sextet restore');
});

test('under durability quorum, a dry run requires the atomic command, and not MIGRATE', async () => {
  const setting = { profile: 'valkey-9', isDurable: true, rules: '-cluster|migrateslots -migrate' } as const;
  const output = await play(setting, async (world) => {
    await world.run((operator) => rebalance(operator, [['7000', 0.9]], true));
  });
  expect(output.match(/(?<=refuses )[A-Z ]+/g)).toEqual(['CLUSTER MIGRATESLOTS']);
});
