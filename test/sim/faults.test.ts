/** Faults: from the moment in which a world is healed nothing goes wrong any more, whatever was still to last. */
import { expect, test } from 'vitest';
import { Performer } from '../../src/sim/faults/perform.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';

test('healing ends what is not over yet', () => {
  const sim = new Simulation(1);
  const machine = sim.addMachine(7001, []);
  sim.addMachine(7002, []);
  const performer = new Performer(sim);
  performer.schedule([
    { kind: 'split', atMs: 0, forMs: 9000, here: ['7001'], there: ['7002'] },
    { kind: 'slow-sync', atMs: 0, forMs: 9000, machine: '7001', syncMs: 500 },
    { kind: 'full', atMs: 0, forMs: 9000, machine: '7001', room: 0 },
    { kind: 'split', atMs: 2000, forMs: 9000, here: ['7001'], there: ['7002'] },
  ]);
  const isWell = (): boolean[] => [!sim.network.isCut('7001', '7002'), machine.disk.syncMs === 0, !machine.disk.isFull];
  sim.pass(1000);
  expect(isWell()).toEqual([false, false, false]);
  performer.heal();
  expect(isWell()).toEqual([true, true, true]);
  sim.pass(1500);
  expect(isWell()).toEqual([true, true, true]);
});
