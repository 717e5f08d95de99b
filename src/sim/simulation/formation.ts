/**
 * Creates a cluster with the commands that redis-cli uses (slots, epochs, MEET, REPLICATE), and checks whether its
 * nodes have converged.
 */
import { configFingerprint as pictureOfCluster } from '../../gossip/text/fingerprint.js';
import { divideSlots, SLOT_COUNT, type SlotRange } from '../../slots/slot-set.js';
import type { Machine } from './machine.js';
import type { Simulation } from './simulation.js';

export interface ClusterShape {
  readonly primaries: number;
  readonly replicasEach: number;
  readonly firstPort: number;
  readonly conf: readonly string[];
  /** Default: round the boundaries down, which recorded seeds and old lab links depend on. */
  readonly slotSplit?: 'redis-cli';
}

const KNOWN_IN_MS = 15_000;
const AGREED_IN_MS = 30_000;

/** Adds and boots the machines. Primaries come first, and replicas are assigned to them round-robin. */
export function addMachines(sim: Simulation, shape: ClusterShape): Machine[] {
  const count = shape.primaries * (1 + shape.replicasEach);
  const machines = Array.from({ length: count }, (_, i) => sim.addMachine(shape.firstPort + i, shape.conf));
  for (const machine of machines) machine.boot();
  return machines;
}

/** Forms the cluster. Returns true if all nodes agree on the members and their roles within the time limit. */
export function formCluster(sim: Simulation, machines: readonly Machine[], shape: ClusterShape): boolean {
  const primaries = machines.slice(0, shape.primaries);
  for (const [i, machine] of machines.entries()) clusterCommand(machine, 'SET-CONFIG-EPOCH', String(i + 1));
  const ranges = (shape.slotSplit === 'redis-cli' ? divideSlots : divideRoundingDown)(primaries.length);
  for (const [i, { from, to }] of ranges.entries())
    clusterCommand(primaries[i] as Machine, 'ADDSLOTSRANGE', String(from), String(to));
  const [first, ...others] = machines;
  for (const other of others) if (first) clusterCommand(first, 'MEET', other.address, String(other.port));
  const known = sim.passUntil(() => machines.every((machine) => knows(machine, machines.length)), KNOWN_IN_MS);
  if (!known) return false;
  for (const [i, machine] of machines.slice(shape.primaries).entries()) {
    const primary = primaries[i % primaries.length]?.node?.membership?.cluster.myId;
    clusterCommand(machine, 'REPLICATE', primary ?? '');
  }
  return sim.passUntil(() => agree(machines), AGREED_IN_MS);
}

function divideRoundingDown(primaries: number): SlotRange[] {
  const startOf = (i: number): number => Math.floor((i * SLOT_COUNT) / primaries);
  return Array.from({ length: primaries }, (_, i) => ({ from: startOf(i), to: startOf(i + 1) - 1 }));
}

/** Runs a CLUSTER subcommand and throws unless the reply is OK. */
export function clusterCommand(machine: Machine, ...args: readonly string[]): void {
  const reply = machine.command('CLUSTER', ...args)?.toString('latin1');
  if (reply !== '+OK\r\n') throw new Error(`${machine.name} replied to CLUSTER ${args.join(' ')} with ${reply}`);
}

function knows(machine: Machine, count: number): boolean {
  const table = machine.node?.membership?.cluster.view.table;
  return table !== undefined && table.size === count && table.all().every((node) => !node.inHandshake);
}

/** True if all nodes are in state ok and agree on roles, slots and the config epochs of slot owners. */
export function agree(machines: readonly Machine[]): boolean {
  const views = machines.map(clusterViewOf);
  return views.every((view) => view !== null && view === views[0]);
}

/** Returns a node's view of the cluster as a string, or null if the node is down or its cluster state is not ok. */
export function clusterViewOf({ node }: Machine): string | null {
  const cluster = node?.membership?.cluster;
  return cluster === undefined ? null : pictureOfCluster(cluster);
}
