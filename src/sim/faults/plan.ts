/**
 * Draws the faults of a run from its seed: first the kinds of fault, then a few faults of each kind.
 *
 * A run gets only some of the kinds, because too many simultaneous faults mask each other's effects.
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Random } from '../random.js';
import { TAG_SLOTS } from '../clients/ledger.js';
import type { Fault, FaultKind } from './fault.js';

export interface Ground {
  readonly machines: readonly string[];
  /** The machines that own slots at the start. */
  readonly primaries: readonly string[];
  /** Other hosts that a partition can isolate, such as clients. */
  readonly others: readonly string[];
  readonly chaosMs: number;
  readonly nodeTimeoutMs: number;
  /** True if the nodes run with `appendonly yes`. */
  readonly keepsLog: boolean;
}

/** A single fault, or a combination of faults that is drawn as a unit. */
type Drawn = Exclude<FaultKind, 'unknown-write'> | 'swizzle' | 'chorus' | 'duel' | 'late-heir' | 'old-data' | 'blink';

/** For each kind: the probability that a run includes it, and the maximum count in one run. */
// biome-ignore format: a table
const KINDS: readonly (readonly [Drawn, number, number])[] = [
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
  // Add new kinds at the end, so that existing seeds keep their faults. Address changes are limited to one of each
  // kind, so that some nodes stay reachable.
  ['move',      0.15, 1],
  ['swap',      0.20, 1],
];

const LIKELY = 0.8;

/**
 * True if the configuration makes this kind especially useful: a power failure tests the AOF, and a stale replica tests
 * the ranking among several replicas.
 */
function isCalledFor(kind: Drawn, ground: Ground): boolean {
  if (kind === 'power') return ground.keepsLog;
  return kind === 'old-data' && replicasOf(ground).length > ground.primaries.length;
}

export function drawFaults(dice: Random, ground: Ground): Fault[] {
  const faults: Fault[] = [];
  for (const [kind, probability, most] of KINDS) {
    if (!dice.chance(isCalledFor(kind, ground) ? LIKELY : probability)) continue;
    const count = 1 + dice.below(most);
    for (let i = 0; i < count; i++) faults.push(...drawOne(kind, dice, ground));
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

const UNKNOWN_WRITES_SHARE = 0.15;

/**
 * Draws a write that replicas cannot apply; in half of the cases the primary dies before they have resynced. The caller
 * passes a separate generator, so that the other faults of a seed do not depend on this one.
 */
export function drawUnknownWrites(random: Random, ground: Ground): Fault[] {
  if (!random.chance(UNKNOWN_WRITES_SHARE)) return [];
  const atMs = whole(random.between(0, ground.chaosMs * 0.8));
  const machine = random.pick(ground.primaries);
  const write: Fault = { kind: 'unknown-write', atMs, machine };
  if (random.chance(0.5)) return [write];
  return [write, { kind: 'kill', atMs: atMs + 1, machine, downMs: ground.nodeTimeoutMs * 4 }];
}

type NetworkKind = 'split' | 'cut' | 'swizzle' | 'delay' | 'skew' | 'reset';
type MachineKind = 'kill' | 'power' | 'move' | 'swap' | 'crash' | 'pause' | 'clock' | 'full' | 'slow-sync';
type ClusterKind = Exclude<Drawn, NetworkKind | MachineKind>;

/** Values that are drawn for every fault, whether or not its kind uses them. Skipping one would change every seed. */
interface CommonDraws {
  readonly atMs: number;
  readonly machine: string;
  /** `a` and `b` are two different machines. */
  readonly a: string;
  readonly b: string;
  /** Draws a duration of up to `maxMs` that ends within the fault phase. */
  readonly span: (maxMs: number) => number;
}

function drawOne(kind: Drawn, dice: Random, ground: Ground): Fault[] {
  const { machines, chaosMs } = ground;
  const atMs = whole(dice.between(0, chaosMs * 0.8));
  const span = (maxMs: number) => whole(Math.min(chaosMs - atMs, dice.between(100, maxMs)));
  const machine = dice.pick(machines);
  const [a = '', b = ''] = dice.shuffle(machines);
  const common = { atMs, machine, a, b, span };
  switch (kind) {
    case 'split':
    case 'cut':
    case 'swizzle':
    case 'delay':
    case 'skew':
    case 'reset':
      return drawNetworkFault(kind, dice, ground, common);
    case 'kill':
    case 'power':
    case 'move':
    case 'swap':
    case 'crash':
    case 'pause':
    case 'clock':
    case 'full':
    case 'slow-sync':
      return drawMachineFault(kind, dice, ground, common);
    default:
      return drawClusterFault(kind, dice, ground, common);
  }
}

function drawNetworkFault(kind: NetworkKind, dice: Random, ground: Ground, common: CommonDraws): Fault[] {
  const { machines, nodeTimeoutMs } = ground;
  const { atMs, a, b, span } = common;
  switch (kind) {
    case 'split': {
      const all = dice.shuffle([...machines, ...ground.others]);
      const at = 1 + dice.below(all.length - 1);
      return [{ kind, atMs, forMs: span(nodeTimeoutMs * 8), here: all.slice(0, at), there: all.slice(at) }];
    }
    case 'cut': {
      const [from, to] = dice.chance(0.5) ? [[a], machines] : [machines, [a]];
      return [{ kind, atMs, forMs: span(nodeTimeoutMs * 6), from, to: dice.chance(0.5) ? to : [b] }];
    }
    case 'swizzle':
      return swizzle(dice, ground, atMs);
    case 'delay':
      return [{ kind, atMs, forMs: span(8000), from: a, to: b, maxMs: whole(dice.between(20, nodeTimeoutMs)) }];
    case 'skew':
      return [{ kind, atMs, forMs: span(15_000), a, b, maxMs: whole(dice.between(50, nodeTimeoutMs)) }];
    case 'reset':
      return [{ kind, atMs, a, b }];
  }
}

function drawMachineFault(kind: MachineKind, dice: Random, ground: Ground, common: CommonDraws): Fault[] {
  const { nodeTimeoutMs } = ground;
  const { atMs, machine, a, b, span } = common;
  switch (kind) {
    case 'kill':
    case 'power':
      return [{ kind, atMs, machine, downMs: span(dice.chance(0.5) ? 1500 : nodeTimeoutMs * 6) }];
    case 'move':
      return [{ kind, atMs, machine, downMs: span(nodeTimeoutMs * 3), address: `10.0.7.${1 + dice.below(254)}` }];
    case 'swap': {
      const [downMs, otherDownMs] = [span(nodeTimeoutMs), span(nodeTimeoutMs * 8)];
      return [{ kind, atMs, machine: a, downMs, other: b, otherDownMs, power: dice.chance(0.4) }];
    }
    case 'crash':
      return [{ kind, atMs, machine, steps: 1 + dice.below(9), power: dice.chance(0.4) }];
    case 'pause':
      return [{ kind, atMs, machine, forMs: span(nodeTimeoutMs * (dice.chance(0.7) ? 2 : 10)) }];
    case 'clock':
      return [{ kind, atMs, machine, byMs: whole(dice.between(-1, 1) * (dice.chance(0.5) ? 3_600_000 : 2000)) }];
    case 'full':
      return [{ kind, atMs, machine, forMs: span(4000), room: dice.chance(0.5) ? 0 : dice.below(2000) }];
    case 'slow-sync':
      return [
        { kind, atMs, machine, forMs: span(8000), syncMs: whole(dice.between(5, dice.chance(0.7) ? 200 : 3000)) },
      ];
  }
}

function drawClusterFault(kind: ClusterKind, dice: Random, ground: Ground, common: CommonDraws): Fault[] {
  const { nodeTimeoutMs } = ground;
  const { atMs, machine, span } = common;
  switch (kind) {
    case 'bump':
      return [{ kind, atMs, machine }];
    case 'mass': {
      const dying = dice.shuffle(ground.primaries).slice(0, Math.max(2, ground.primaries.length >> 1));
      return [{ kind, atMs, machines: dying, downMs: span(dice.chance(0.3) ? 1500 : nodeTimeoutMs * 8) }];
    }
    case 'reshard': {
      const [from = '', to = ''] = dice.shuffle(ground.primaries);
      const share = Math.floor(SLOT_COUNT / ground.primaries.length);
      const owned = TAG_SLOTS.filter((slot) => Math.floor(slot / share) === ground.primaries.indexOf(from));
      return [{ kind, atMs, from, to, slots: dice.shuffle(owned).slice(0, 1 + dice.below(8)) }];
    }
    case 'failover':
      return [{ kind, atMs, machine, how: dice.pick(['PLAIN', 'PLAIN', 'FORCE', 'TAKEOVER'] as const) }];
    case 'chorus':
      return chorus(dice, ground, atMs);
    case 'duel':
      return duel(dice, ground, atMs);
    case 'late-heir':
      return lateHeir(dice, ground, atMs);
    case 'old-data':
      return oldData(dice, ground, atMs);
    case 'blink':
      return [{ kind: 'kill', atMs, machine: dice.pick(ground.primaries), downMs: whole(dice.between(100, 400)) }];
  }
}

/** Sends one admin command to several nodes at once, so that each picks a new epoch without knowing the others'. */
function chorus(dice: Random, { machines }: Ground, atMs: number): Fault[] {
  const singers = dice.shuffle(machines).slice(0, 2 + dice.below(machines.length - 1));
  const how = dice.pick(['BUMP', 'BUMP', 'TAKEOVER', 'FORCE', 'PLAIN'] as const);
  return singers.map(
    (machine): Fault => (how === 'BUMP' ? { kind: 'bump', atMs, machine } : failover(machine, how, atMs)),
  );
}

/** Two replicas that cannot reach each other request votes in the same epoch. */
function duel(dice: Random, ground: Ground, atMs: number): Fault[] {
  const [a = '', b = ''] = dice.shuffle(replicasOf(ground));
  const orders = [a, b].map((machine) => failover(machine, 'FORCE', atMs + 100));
  return [{ kind: 'split', atMs, forMs: 2000, here: [a], there: [b] }, ...orders];
}

/** A replica misses its primary's new config epoch, and the primary dies before it can send it again. */
function lateHeir(dice: Random, ground: Ground, atMs: number): Fault[] {
  const [primary, heir] = aPair(dice, ground);
  const there = ground.machines.filter((name) => name !== heir);
  return [
    { kind: 'split', atMs, forMs: 600, here: [heir], there },
    { kind: 'bump', atMs: atMs + 50, machine: primary },
    { kind: 'kill', atMs: atMs + 450, machine: primary, downMs: ground.nodeTimeoutMs * 8 },
  ];
}

/** A replica is disconnected from its primary for a long time before the primary dies, so its data is stale. */
function oldData(dice: Random, ground: Ground, atMs: number): Fault[] {
  const [primary, heir] = aPair(dice, ground);
  const forMs = whole(dice.between(1000, ground.nodeTimeoutMs * 8));
  const downMs = ground.nodeTimeoutMs * 8;
  return [
    { kind: 'split', atMs, forMs: forMs + downMs, here: [heir], there: [primary] },
    { kind: 'kill', atMs: atMs + forMs, machine: primary, downMs },
  ];
}

function failover(machine: string, how: 'PLAIN' | 'FORCE' | 'TAKEOVER', atMs: number): Fault {
  return { kind: 'failover', atMs, machine, how };
}

/** Returns the machines that start as replicas. */
function replicasOf({ machines, primaries }: Ground): readonly string[] {
  return machines.slice(primaries.length);
}

/** Picks a primary and one of its replicas by their initial roles, which may have changed by the time of the fault. */
function aPair(dice: Random, ground: Ground): [primary: string, replica: string] {
  const replicas = replicasOf(ground);
  const at = dice.below(replicas.length);
  return [ground.primaries[at % ground.primaries.length] ?? '', replicas[at] ?? ''];
}

/** Isolates several machines one after another and reconnects them in a different order. */
function swizzle(dice: Random, { machines, chaosMs }: Ground, startMs: number): Fault[] {
  const chosen = dice.shuffle(machines).slice(0, 2 + dice.below(machines.length - 1));
  const endMs = whole(Math.min(chaosMs, startMs + dice.between(2000, 12_000)));
  return chosen.map((machine): Fault => {
    const atMs = whole(dice.between(startMs, endMs));
    const forMs = whole(dice.between(0, endMs - atMs));
    return { kind: 'split', atMs, forMs, here: [machine], there: machines.filter((other) => other !== machine) };
  });
}

function whole(ms: number): number {
  return Math.round(ms);
}
