/** Building blocks for lessons: the initial cluster, common actions, and the conditions that end a scene. */
import type { Action, Flight, NodeSnapshot, Snapshot } from '../playback/types.js';
import type { Condition, Lesson, Scene } from './lesson.js';

/** Three primaries, 7001 to 7003. With one replica each, 7004 replicates 7001, 7005 replicates 7002, and so on. */
export const THREE_PRIMARIES: Lesson['setup'] = {
  seed: 1,
  primaries: 3,
  replicasEach: 0,
  loners: 0,
  clients: 0,
  conf: [],
  slotSplit: 'redis-cli',
};

// ── actions ─────────────────────────────────────────────────────────────────

export const kill = (node: string): Action => ({ kind: 'kill', node });
export const start = (node: string): Action => ({ kind: 'start', node });
export const type = (node: string, line: string): Action => ({ kind: 'type', node, line });
export const visit = (node: string, line: string): Action => ({ kind: 'visit', node, line });

/** Partitions two groups of nodes from each other, in both directions. */
export function split(here: readonly string[], there: readonly string[]): readonly Action[] {
  return [
    { kind: 'cut', from: here, to: there },
    { kind: 'cut', from: there, to: here },
  ];
}

export function join(here: readonly string[], there: readonly string[]): readonly Action[] {
  return [
    { kind: 'mend', from: here, to: there },
    { kind: 'mend', from: there, to: here },
  ];
}

// ── conditions ──────────────────────────────────────────────────────────────

type EndCondition = Pick<Scene, 'until' | 'withinMs' | 'shows'>;

/**
 * The duration of a fixed-length scene. It is long enough for a request to get its reply and for every pair of nodes to
 * exchange a heartbeat, which happens every half node timeout.
 */
const FIXED_DURATION_MS = 1500;

/** An end condition that ends the scene after `FIXED_DURATION_MS`. */
export const FIXED_DURATION: EndCondition = {
  until: (_snapshot, sinceMs) => sinceMs >= FIXED_DURATION_MS,
  withinMs: FIXED_DURATION_MS + 100,
  shows: after(500),
};

export function after(ms: number): Condition {
  return (_snapshot, sinceMs) => sinceMs >= ms;
}

/** Holds while a matching packet is near the middle of its link. */
export function inFlight(matches: (flight: Flight) => boolean): (snapshot: Snapshot) => boolean {
  return ({ flights, atMs }) =>
    flights.some((flight) => matches(flight) && atMs >= flight.leftAtMs + 0.4 * (flight.dueAtMs - flight.leftAtMs));
}

/** Ends the scene when `condition` holds. */
export function until(condition: (snapshot: Snapshot) => boolean, withinMs: number): EndCondition {
  return { until: condition, withinMs };
}

export function nodeOf({ nodes }: Snapshot, name: string): NodeSnapshot {
  const found = nodes.find((node) => node.name === name);
  if (found === undefined) throw new Error(`The lesson has no node ${name}`);
  return found;
}

export function replicates(snapshot: Snapshot, replica: string, primary: string): boolean {
  return nodeOf(snapshot, replica).primary === primary;
}

/** Returns the running replicas of a primary. */
export function replicasOf({ nodes }: Snapshot, primary: string): NodeSnapshot[] {
  return nodes.filter((node) => node.life === 'runs' && node.primary === primary);
}

/** Returns true if every running node reports the cluster state `ok`. */
export function allServe({ nodes }: Snapshot): boolean {
  return nodes.every(({ life, state }) => life === 'dead' || state === 'ok');
}

/** Returns true if the node claims the slot. */
export function owns(snapshot: Snapshot, name: string, slot: number): boolean {
  return nodeOf(snapshot, name).slots.some(([first, last]) => first <= slot && slot <= last);
}

/** Returns true if the node is a primary that owns slots, such as a promoted replica. */
export function isServingPrimary(snapshot: Snapshot, name: string): boolean {
  const { role, slots } = nodeOf(snapshot, name);
  return role === 'primary' && slots.length > 0;
}

/** Returns true if the last request sent with `visit()` received the reply `answer`. */
export function lastReplyIs({ clients }: Snapshot, answer: string): boolean {
  return clients.find(({ name }) => name === 'visitor')?.answer === answer;
}
