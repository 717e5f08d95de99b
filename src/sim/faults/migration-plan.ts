/**
 * Generates slow loads, and slot migrations with a fault that is aimed at them. An atomic migration of a few keys takes
 * milliseconds, so independent faults would almost never hit one.
 */
import type { Phase } from '../../slots/atomic/dialect.js';
import { TAG_SLOTS } from '../clients/ledger.js';
import type { Random } from '../random.js';
import { type Fault, OWNER } from './fault.js';
import { drawFaults, type FaultContext, usedSlotsOf } from './plan.js';

/** A planned migration. The machines are named by their initial roles. */
interface Move {
  readonly reshard: Extract<Fault, { kind: 'reshard' }>;
  readonly targetReplica: string;
  readonly context: FaultContext;
}

type Combination = (random: Random, move: Move) => Fault[];

/** The probability of each combination in a run with atomic migration, and in any other run. */
// biome-ignore format: a table
const COMBINATIONS: readonly (readonly [Combination, atomic: number, other: number])[] = [
  [slowRestart,     0.20, 0.30],
  [interrupted,     0.70, 0],
  [loadingSource,   0.20, 0.05],
  [lostWhileDown,   0.20, 0],
  [isolatedReplica, 0.15, 0],
  [grownSuccessor,  0.15, 0.10],
];

/** The phases in which each side waits for another node. Some occur in only one of the two protocols. */
const PHASES: Readonly<Record<'from' | 'to', readonly Phase[]>> = {
  from: ['handshake', 'streaming', 'paused', 'granted', 'granted'],
  to: ['snapshot', 'replicating', 'streaming', 'paused', 'claiming', 'claiming'],
};

export function drawMigrationFaults(random: Random, context: FaultContext, isAtomic: boolean): Fault[] {
  return COMBINATIONS.flatMap(([combine, atomic, other]) =>
    random.chance(isAtomic ? atomic : other) ? combine(random, drawMove(random, context)) : [],
  );
}

/** Moves the same few slots several times, so that a migration meets what an earlier one has left behind. */
export function drawPlainMigrations(random: Random, { machines, chaosMs }: FaultContext): Fault[] {
  const slots = random.shuffle(TAG_SLOTS).slice(0, 3);
  return Array.from({ length: 3 + random.below(6) }, () => ({
    kind: 'reshard',
    atMs: random.below(chaosMs),
    from: OWNER,
    to: random.pick(machines),
    slots: [random.pick(slots)],
  }));
}

/**
 * Generates a second plan of faults, and two migrations per second. Most rare failures need a migration and two faults
 * at the same time.
 */
export function drawStorm(random: Random, context: FaultContext): Fault[] {
  // The first plan may already change as many addresses as a cluster tolerates.
  const faults = drawFaults(random, context).filter(({ kind }) => kind !== 'move' && kind !== 'swap');
  const rounds = Array.from({ length: context.chaosMs / 3000 }, () => drawPlainMigrations(random, context));
  return [...faults, ...rounds.flat()];
}

function drawMove(random: Random, context: FaultContext): Move {
  const { machines, primaries, chaosMs } = context;
  const [from = '', to = ''] = random.shuffle(primaries);
  const atMs = Math.round(random.between(0.1, 0.7) * chaosMs);
  const slots = random.shuffle(usedSlotsOf(from, context)).slice(0, 4 + random.below(10));
  const targetReplica = machines[primaries.length + primaries.indexOf(to)] ?? to;
  return { reshard: { kind: 'reshard', atMs, from, to, slots }, targetReplica, context };
}

/** Restarts a node, which then needs seconds for its files and its full sync. */
function slowRestart(random: Random, { reshard: { atMs }, context }: Move): Fault[] {
  const machine = random.pick(context.machines);
  const downMs = 100 + random.below(3 * context.nodeTimeoutMs);
  return [slowLoad(random, machine, atMs), { kind: 'kill', atMs, machine, downMs }];
}

/** Disturbs one side of a migration in one of its phases. */
function interrupted(random: Random, { reshard, targetReplica, context }: Move): Fault[] {
  const [machine = '', peer = ''] = random.shuffle([reshard.from, reshard.to]);
  const others = context.machines.filter((name) => name !== machine);
  const atMs = random.chance(0.7) ? 0 : random.below(5);
  const forMs = 100 + random.below(context.nodeTimeoutMs * (random.chance(0.4) ? 1 : 8));
  const fault = random.pick<Fault>([
    { kind: 'kill', atMs, machine, downMs: forMs },
    { kind: 'power', atMs, machine, downMs: forMs },
    { kind: 'crash', atMs, machine, steps: 1 + random.below(4), power: random.chance(0.5) },
    { kind: 'pause', atMs, machine, forMs },
    { kind: 'reset', atMs, a: machine, b: peer },
    { kind: 'cut', atMs, forMs, from: [machine], to: [peer] },
    { kind: 'split', atMs, forMs, here: [machine], there: others },
    { kind: 'failover', atMs, machine: targetReplica, how: 'PLAIN' },
  ]);
  const side = random.pick(['from', 'to'] as const);
  const phase = random.pick(PHASES[side]);
  return [{ kind: 'in-phase', atMs: reshard.atMs, machine: reshard[side], phase, fault }, reshard];
}

/** Requests a migration while its source restarts and loads its files. */
function loadingSource(random: Random, { reshard }: Move): Fault[] {
  const { atMs, from: machine } = reshard;
  return [slowLoad(random, machine, atMs), { kind: 'kill', atMs, machine, downMs: 100 }, reshard];
}

/** Kills the source right after its grant, so that it learns of the target's claim in the middle of its load. */
function lostWhileDown(random: Random, { reshard }: Move): Fault[] {
  const { atMs, from: machine } = reshard;
  const fault: Fault = { kind: 'kill', atMs: 0, machine, downMs: 100 };
  return [slowLoad(random, machine, atMs), { kind: 'in-phase', atMs, machine, phase: 'granted', fault }, reshard];
}

/** Cuts the target from its replica during a migration, and then kills the target. */
function isolatedReplica(random: Random, { reshard, targetReplica, context }: Move): Fault[] {
  const { atMs, to } = reshard;
  const forMs = 200 + random.below(2 * context.nodeTimeoutMs);
  return [
    { kind: 'split', atMs, forMs: forMs + 100, here: [to], there: [targetReplica] },
    reshard,
    { kind: 'power', atMs: atMs + forMs, machine: to, downMs: 4 * context.nodeTimeoutMs },
  ];
}

/** Kills a primary, and gives its successor more slots before it returns. */
function grownSuccessor(_random: Random, { reshard, targetReplica, context: { nodeTimeoutMs } }: Move): Fault[] {
  return [
    { kind: 'kill', atMs: reshard.atMs, machine: reshard.to, downMs: 6 * nodeTimeoutMs },
    { ...reshard, atMs: reshard.atMs + 4 * nodeTimeoutMs, to: targetReplica },
  ];
}

function slowLoad(random: Random, machine: string, atMs: number): Fault {
  return { kind: 'slow-load', atMs, forMs: 6000, machine, keyMs: 10 + random.below(90) };
}
