/**
 * Generates a run's faults from its seed. The generator first picks the fault kinds, then creates a few faults of each
 * kind.
 *
 * Each run uses only some of the kinds, because too many simultaneous faults mask each other's effects.
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Random } from '../random.js';
import { TAG_SLOTS } from '../clients/ledger.js';
import type { Fault, FaultKind } from './fault.js';

export interface FaultContext {
  readonly machines: readonly string[];
  /** The machines that own slots at the start. */
  readonly primaries: readonly string[];
  /** Other hosts that a partition can isolate, such as clients. */
  readonly others: readonly string[];
  readonly chaosMs: number;
  readonly nodeTimeoutMs: number;
  /** True if the nodes run with `appendonly yes`. */
  readonly hasAof: boolean;
}

/** A single fault kind, or a combination of faults that are generated together. */
type PlanKind =
  | Exclude<FaultKind, 'unknown-write' | 'slow-load' | 'in-phase'>
  | 'swizzle'
  | 'chorus'
  | 'duel'
  | 'late-heir'
  | 'old-data'
  | 'blink';

/** Each row has a fault kind, the probability that a run includes it, and its maximum number of occurrences per run. */
// biome-ignore format: a table
const KINDS: readonly (readonly [PlanKind, number, number])[] = [
  ['split',     0.45, 3],
  ['cut',       0.35, 3],
  ['swizzle',   0.15, 1],
  ['delay',     0.35, 4],
  ['skew',      0.25, 3],
  ['reset',     0.35, 6],
  ['kill',      0.45, 3],
  ['power',     0.25, 2],
  ['crash',     0.35, 3],
  ['pause',     0.35, 3],
  ['clock',     0.20, 3],
  ['full',      0.15, 1],
  ['slow-sync', 0.25, 2],
  ['failover',  0.30, 3],
  ['mass',      0.20, 1],
  ['reshard',   0.35, 2],
  ['bump',      0.10, 2],
  ['chorus',    0.15, 1],
  ['duel',      0.15, 1],
  ['late-heir', 0.10, 1],
  ['old-data',  0.15, 1],
  ['blink',     0.20, 2],
  // Add new kinds at the end, so that existing seeds keep their faults. A run has at most one `move` and one `swap`, so
  // that some nodes keep their addresses and stay reachable.
  ['move',      0.15, 1],
  ['swap',      0.20, 1],
];

const LIKELY = 0.8;

/**
 * True if this fault kind is especially useful with the run's configuration. A power failure is useful when the AOF is
 * enabled, and a stale replica is useful when a primary has several replicas to rank.
 */
function isFavoured(kind: PlanKind, context: FaultContext): boolean {
  if (kind === 'power') return context.hasAof;
  return kind === 'old-data' && replicasOf(context).length > context.primaries.length;
}

export function drawFaults(random: Random, context: FaultContext): Fault[] {
  const faults: Fault[] = [];
  for (const [kind, probability, maxCount] of KINDS) {
    if (!random.chance(isFavoured(kind, context) ? LIKELY : probability)) continue;
    const count = 1 + random.below(maxCount);
    for (let i = 0; i < count; i++) faults.push(...drawOne(kind, random, context));
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

const UNKNOWN_WRITES_SHARE = 0.15;

/**
 * Generates a write that replicas cannot apply. In half of the cases, the primary is killed before the replicas have
 * resynced. The caller passes a separate random generator, so that this fault does not change the seed's other faults.
 */
export function drawUnknownWrites(random: Random, context: FaultContext): Fault[] {
  if (!random.chance(UNKNOWN_WRITES_SHARE)) return [];
  const atMs = roundMs(random.between(0, context.chaosMs * 0.8));
  const machine = random.pick(context.primaries);
  const write: Fault = { kind: 'unknown-write', atMs, machine };
  if (random.chance(0.5)) return [write];
  return [write, { kind: 'kill', atMs: atMs + 1, machine, downMs: context.nodeTimeoutMs * 4 }];
}

type NetworkKind = 'split' | 'cut' | 'swizzle' | 'delay' | 'skew' | 'reset';
type MachineKind = 'kill' | 'power' | 'move' | 'swap' | 'crash' | 'pause' | 'clock' | 'full' | 'slow-sync';
type ClusterKind = Exclude<PlanKind, NetworkKind | MachineKind>;

/**
 * Random values that are generated for every fault, even if its kind does not use them. Skipping one would shift the
 * random sequence and change the faults of every seed.
 */
interface CommonDraws {
  readonly atMs: number;
  readonly machine: string;
  /** A random machine that differs from `b`. */
  readonly a: string;
  readonly b: string;
  /**
   * Returns a random duration of up to `maxMs`, shortened if necessary so that the fault ends within the fault phase.
   */
  readonly span: (maxMs: number) => number;
}

function drawOne(kind: PlanKind, random: Random, context: FaultContext): Fault[] {
  const { machines, chaosMs } = context;
  const atMs = roundMs(random.between(0, chaosMs * 0.8));
  const span = (maxMs: number) => roundMs(Math.min(chaosMs - atMs, random.between(100, maxMs)));
  const machine = random.pick(machines);
  const [a = '', b = ''] = random.shuffle(machines);
  const common = { atMs, machine, a, b, span };
  switch (kind) {
    case 'split':
    case 'cut':
    case 'swizzle':
    case 'delay':
    case 'skew':
    case 'reset':
      return drawNetworkFault(kind, random, context, common);
    case 'kill':
    case 'power':
    case 'move':
    case 'swap':
    case 'crash':
    case 'pause':
    case 'clock':
    case 'full':
    case 'slow-sync':
      return drawMachineFault(kind, random, context, common);
    default:
      return drawClusterFault(kind, random, context, common);
  }
}

function drawNetworkFault(kind: NetworkKind, random: Random, context: FaultContext, common: CommonDraws): Fault[] {
  const { machines, nodeTimeoutMs } = context;
  const { atMs, a, b, span } = common;
  switch (kind) {
    case 'split': {
      const all = random.shuffle([...machines, ...context.others]);
      const at = 1 + random.below(all.length - 1);
      return [{ kind, atMs, forMs: span(nodeTimeoutMs * 8), here: all.slice(0, at), there: all.slice(at) }];
    }
    case 'cut': {
      const [from, to] = random.chance(0.5) ? [[a], machines] : [machines, [a]];
      return [{ kind, atMs, forMs: span(nodeTimeoutMs * 6), from, to: random.chance(0.5) ? to : [b] }];
    }
    case 'swizzle':
      return swizzle(random, context, atMs);
    case 'delay':
      return [{ kind, atMs, forMs: span(8000), from: a, to: b, maxMs: roundMs(random.between(20, nodeTimeoutMs)) }];
    case 'skew':
      return [{ kind, atMs, forMs: span(15_000), a, b, maxMs: roundMs(random.between(50, nodeTimeoutMs)) }];
    case 'reset':
      return [{ kind, atMs, a, b }];
  }
}

function drawMachineFault(kind: MachineKind, random: Random, context: FaultContext, common: CommonDraws): Fault[] {
  const { nodeTimeoutMs } = context;
  const { atMs, machine, a, b, span } = common;
  switch (kind) {
    case 'kill':
    case 'power':
      return [{ kind, atMs, machine, downMs: span(random.chance(0.5) ? 1500 : nodeTimeoutMs * 6) }];
    case 'move':
      return [{ kind, atMs, machine, downMs: span(nodeTimeoutMs * 3), address: `10.0.7.${1 + random.below(254)}` }];
    case 'swap': {
      const [downMs, otherDownMs] = [span(nodeTimeoutMs), span(nodeTimeoutMs * 8)];
      return [{ kind, atMs, machine: a, downMs, other: b, otherDownMs, power: random.chance(0.4) }];
    }
    case 'crash':
      return [{ kind, atMs, machine, steps: 1 + random.below(9), power: random.chance(0.4) }];
    case 'pause':
      return [{ kind, atMs, machine, forMs: span(nodeTimeoutMs * (random.chance(0.7) ? 2 : 10)) }];
    case 'clock':
      return [{ kind, atMs, machine, byMs: roundMs(random.between(-1, 1) * (random.chance(0.5) ? 3_600_000 : 2000)) }];
    case 'full':
      return [{ kind, atMs, machine, forMs: span(4000), room: random.chance(0.5) ? 0 : random.below(2000) }];
    case 'slow-sync':
      return [
        { kind, atMs, machine, forMs: span(8000), syncMs: roundMs(random.between(5, random.chance(0.7) ? 200 : 3000)) },
      ];
  }
}

function drawClusterFault(kind: ClusterKind, random: Random, context: FaultContext, common: CommonDraws): Fault[] {
  const { nodeTimeoutMs } = context;
  const { atMs, machine, span } = common;
  switch (kind) {
    case 'bump':
      return [{ kind, atMs, machine }];
    case 'mass': {
      const dying = random.shuffle(context.primaries).slice(0, Math.max(2, context.primaries.length >> 1));
      return [{ kind, atMs, machines: dying, downMs: span(random.chance(0.3) ? 1500 : nodeTimeoutMs * 8) }];
    }
    case 'reshard': {
      const [from = '', to = ''] = random.shuffle(context.primaries);
      return [
        { kind, atMs, from, to, slots: random.shuffle(usedSlotsOf(from, context)).slice(0, 1 + random.below(8)) },
      ];
    }
    case 'failover':
      return [{ kind, atMs, machine, how: random.pick(['PLAIN', 'PLAIN', 'FORCE', 'TAKEOVER'] as const) }];
    case 'chorus':
      return simultaneousCommands(random, context, atMs);
    case 'duel':
      return competingElections(random, context, atMs);
    case 'late-heir':
      return missedEpoch(random, context, atMs);
    case 'old-data':
      return staleReplica(random, context, atMs);
    case 'blink':
      return [
        { kind: 'kill', atMs, machine: random.pick(context.primaries), downMs: roundMs(random.between(100, 400)) },
      ];
  }
}

/**
 * Sends the same admin command to several nodes at once, so that each node picks a new epoch without knowing which
 * epochs the others picked.
 */
function simultaneousCommands(random: Random, { machines }: FaultContext, atMs: number): Fault[] {
  const targets = random.shuffle(machines).slice(0, 2 + random.below(machines.length - 1));
  const how = random.pick(['BUMP', 'BUMP', 'TAKEOVER', 'FORCE', 'PLAIN'] as const);
  return targets.map(
    (machine): Fault => (how === 'BUMP' ? { kind: 'bump', atMs, machine } : failover(machine, how, atMs)),
  );
}

/** Makes two replicas that cannot reach each other request votes in the same epoch. */
function competingElections(random: Random, context: FaultContext, atMs: number): Fault[] {
  const [a = '', b = ''] = random.shuffle(replicasOf(context));
  const failovers = [a, b].map((machine) => failover(machine, 'FORCE', atMs + 100));
  return [{ kind: 'split', atMs, forMs: 2000, here: [a], there: [b] }, ...failovers];
}

/**
 * Makes a replica miss its primary's new config epoch, then kills the primary before it can announce the epoch again.
 */
function missedEpoch(random: Random, context: FaultContext, atMs: number): Fault[] {
  const [primary, replica] = pickPair(random, context);
  const there = context.machines.filter((name) => name !== replica);
  return [
    { kind: 'split', atMs, forMs: 600, here: [replica], there },
    { kind: 'bump', atMs: atMs + 50, machine: primary },
    { kind: 'kill', atMs: atMs + 450, machine: primary, downMs: context.nodeTimeoutMs * 8 },
  ];
}

/** Disconnects a replica from its primary until the replica's data is stale, then kills the primary. */
function staleReplica(random: Random, context: FaultContext, atMs: number): Fault[] {
  const [primary, replica] = pickPair(random, context);
  const forMs = roundMs(random.between(1000, context.nodeTimeoutMs * 8));
  const downMs = context.nodeTimeoutMs * 8;
  return [
    { kind: 'split', atMs, forMs: forMs + downMs, here: [replica], there: [primary] },
    { kind: 'kill', atMs: atMs + forMs, machine: primary, downMs },
  ];
}

function failover(machine: string, how: 'PLAIN' | 'FORCE' | 'TAKEOVER', atMs: number): Fault {
  return { kind: 'failover', atMs, machine, how };
}

/** Returns the slots that a primary owns at the start and that clients use. */
export function usedSlotsOf(primary: string, { primaries }: FaultContext): number[] {
  const share = Math.floor(SLOT_COUNT / primaries.length);
  return TAG_SLOTS.filter((slot) => Math.floor(slot / share) === primaries.indexOf(primary));
}

/** Returns the machines that start as replicas. */
function replicasOf({ machines, primaries }: FaultContext): readonly string[] {
  return machines.slice(primaries.length);
}

/** Picks a primary and one of its replicas by their initial roles, which may have changed by the time of the fault. */
function pickPair(random: Random, context: FaultContext): [primary: string, replica: string] {
  const replicas = replicasOf(context);
  const at = random.below(replicas.length);
  return [context.primaries[at % context.primaries.length] ?? '', replicas[at] ?? ''];
}

/** Isolates several machines one after another and reconnects them in a different order. */
function swizzle(random: Random, { machines, chaosMs }: FaultContext, startMs: number): Fault[] {
  const chosen = random.shuffle(machines).slice(0, 2 + random.below(machines.length - 1));
  const endMs = roundMs(Math.min(chaosMs, startMs + random.between(2000, 12_000)));
  return chosen.map((machine): Fault => {
    const atMs = roundMs(random.between(startMs, endMs));
    const forMs = roundMs(random.between(0, endMs - atMs));
    return { kind: 'split', atMs, forMs, here: [machine], there: machines.filter((other) => other !== machine) };
  });
}

function roundMs(ms: number): number {
  return Math.round(ms);
}
