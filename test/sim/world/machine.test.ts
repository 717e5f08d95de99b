/** A machine that stands still: what it was given meanwhile is done as soon as it goes on, and no later. */
import { expect, test } from 'vitest';
import type { Machine } from '../../../src/sim/simulation/machine.js';
import { Simulation } from '../../../src/sim/simulation/simulation.js';

function started(): { sim: Simulation; machine: Machine; works: () => boolean } {
  const sim = new Simulation(1);
  const machine = sim.addMachine(7001, []);
  let events = 0;
  sim.watchers.push({ ran: () => void events++ });
  machine.boot();
  sim.pass(1000);
  /** Its node ticks ten times a second. */
  const works = (): boolean => {
    const before = events;
    sim.pass(300);
    return events > before;
  };
  return { sim, machine, works };
}

test('a stall that is ended early is over', () => {
  const { sim, machine, works } = started();
  machine.pause(20_000);
  expect(works()).toBe(false);
  machine.resume();
  expect(works()).toBe(true);
  machine.pause(250);
  sim.pass(300);
  expect(works()).toBe(true);
});

test('the stall of a process that was killed does not hold up the next one', () => {
  const { sim, machine, works } = started();
  machine.pause(20_000);
  sim.pass(300);
  machine.kill('kill -9');
  machine.boot();
  expect(works()).toBe(true);
  machine.pause(250);
  sim.pass(300);
  expect(works()).toBe(true);
});

test('a disk that gets well while a process waits for it is quick from then on', () => {
  const { sim, machine } = started();
  const { disk, life } = machine;
  disk.syncMs = 600;
  disk.slowUntil = sim.clock.now + 1000;
  machine.give(life!, () => {
    life!.files.write('a', Buffer.from('a'));
    for (let i = 0; i < 8; i++) life!.files.sync('a');
  });
  sim.pass(1100);
  expect(machine.isPaused).toBe(true);
  sim.pass(200);
  expect(machine.isPaused).toBe(false);
});
