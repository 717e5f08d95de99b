/** Pausing and resuming a simulated machine. */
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
  /** True if the node handles an event within 300 ms. Its cron runs every 100 ms. */
  const works = (): boolean => {
    const before = events;
    sim.pass(300);
    return events > before;
  };
  return { sim, machine, works };
}

test('resume() ends a pause early', () => {
  const { sim, machine, works } = started();
  machine.pause(20_000);
  expect(works()).toBe(false);
  machine.resume();
  expect(works()).toBe(true);
  machine.pause(250);
  sim.pass(300);
  expect(works()).toBe(true);
});

test('killing a paused process does not leave the restarted process paused', () => {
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

test('when a slow-disk fault ends during an event, the remaining fsyncs of that event are fast', () => {
  const { sim, machine } = started();
  const { disk, instance } = machine;
  disk.syncMs = 600;
  disk.slowUntil = sim.clock.now + 1000;
  machine.deliver(instance!, () => {
    instance!.files.write('a', Buffer.from('a'));
    for (let i = 0; i < 8; i++) instance!.files.sync('a');
  });
  sim.pass(1100);
  expect(machine.isPaused).toBe(true);
  sim.pass(200);
  expect(machine.isPaused).toBe(false);
});

test('a process that is paused before its start is not listed as running until it has a node', () => {
  const { sim, machine } = started();
  machine.kill('kill -9');
  machine.pause(250);
  machine.boot();
  expect(sim.running).toHaveLength(0);
  sim.pass(300);
  expect(sim.running).toHaveLength(1);
});

test('a paused process misses command(), and runs submit() in order when it continues', () => {
  const { sim, machine } = started();
  machine.pause(100);
  machine.submit(['CONFIG', 'SET', 'maxmemory', '1000000']);
  machine.submit(['CONFIG', 'SET', 'maxmemory', '2000000']);
  machine.command('CONFIG', 'SET', 'maxmemory', '3000000');
  expect(machine.node.config.maxmemory).toBe(0);
  sim.pass(200);
  expect(machine.node.config.maxmemory).toBe(2_000_000);
});
