/** A simulated cluster of three primaries, with shorthands for scenarios that a test drives step by step. */
import { expect } from 'vitest';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { CONF } from '../../src/sim/setting.js';
import { addMachines, formCluster } from '../../src/sim/simulation/formation.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';

/** Runs a command. Returns the reply on one line, without the lengths of bulk strings. */
export const run = (machine: Machine, line: string): string =>
  String(machine.command(...line.split(' ')))
    .replace(/\$\d+\r\n/g, '')
    .replaceAll('\r\n', ' ')
    .trim();

export const idOf = (machine: Machine): string => machine.node!.clusterApi!.myId;

/** The first primary owns the slots 0 to 5460, including 3300 (`b`). Machine `3 + i` replicates primary `i % 3`. */
export function smallCluster(replicasEach: number, ...conf: readonly string[]) {
  const sim = new Simulation(1);
  sim.modules = BUILTIN_MODULES;
  const shape = { primaries: 3, replicasEach, firstPort: 7001, conf: [...CONF, ...conf] };
  const machines = addMachines(sim, shape);
  expect(formCluster(sim, machines, shape)).toBe(true);
  sim.pass(1500);
  const until = (condition: () => boolean) => expect(sim.passUntil(condition, 30_000), String(condition)).toBe(true);
  return { sim, machines, until };
}
