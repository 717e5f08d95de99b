/** A simulated cluster under `durability quorum`. The key `b` is in the first shard. */
import { expect } from 'vitest';
import { addMachines, formCluster } from '../../../src/sim/simulation/formation.js';
import { Simulation } from '../../../src/sim/simulation/simulation.js';

export const ALWAYS = ['appendonly yes', 'appendfsync always'];
export const CONF = ['durability quorum', 'cluster-node-timeout 2000', 'repl-diskless-sync-delay 0'];

export const text = (machine, ...args) => String(machine.command(...args));
export const info = (machine, field) => text(machine, 'INFO', 'replication').match(`${field}:(.*)\r`)?.[1];
export const idOf = (machine) => machine.node.membership.cluster.myId;

export function durableCluster(lines: string[] = [], { primaries = 3, replicasEach = 1, modules = [] } = {}) {
  const sim = new Simulation(1);
  sim.modules = modules;
  const shape = { primaries, replicasEach, firstPort: 7000, conf: [...CONF, ...lines] };
  const machines = addMachines(sim, shape);
  const until = (condition, limitMs = 20_000) => {
    const isMet = sim.passUntil(condition, limitMs);
    expect(sim.violation).toBeNull();
    expect(isMet, String(condition)).toBe(true);
  };
  const isHealthy = (machine) =>
    text(machine, 'CLUSTER', 'INFO').includes('cluster_state:ok') &&
    info(machine, 'durability_state') === 'serving' &&
    info(machine, 'in_sync_replicas') === String(replicasEach);
  const healed = () => until(() => machines.every(isHealthy));
  /** Sends commands on a new connection. `read` returns all that has arrived on it. */
  const send = (machine, ...commands) => {
    const connection = machine.openConsole();
    const client = [...machine.node.clients.all.values()].at(-1);
    const write = (args) => machine.deliver(machine.instance, () => connection.send(args));
    for (const args of commands) write(args);
    let received = '';
    return { client, write, read: () => (received += String(connection.takeReplies())) };
  };
  const call = (machine, ...args) => {
    const { read } = send(machine, args);
    until(() => read() !== '');
    return read();
  };
  expect(formCluster(sim, machines, shape) || sim.violation).toBe(true);
  healed();
  return { sim, machines, primary: machines[0], replica: machines[primaries], until, healed, send, call };
}
