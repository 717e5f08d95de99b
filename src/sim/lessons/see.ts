/** Building blocks for lessons: the initial cluster, common actions, and the conditions that end a scene. */
import type { Deed, NodePicture, Picture } from '../playback/terms.js';
import type { Lesson, Scene } from './lesson.js';

/** Three primaries, 7001 to 7003. With one replica each, 7004 replicates 7001, 7005 replicates 7002, and so on. */
export const THREE: Lesson['ground'] = {
  seed: 1,
  primaries: 3,
  replicasEach: 0,
  loners: 0,
  clients: 0,
  conf: [],
};

// ── actions ─────────────────────────────────────────────────────────────────

export const type = (node: string, line: string): Deed => ({ kind: 'type', node, line });
export const visit = (node: string, line: string): Deed => ({ kind: 'visit', node, line });

/** Partitions two groups of nodes from each other, in both directions. */
export function split(here: readonly string[], there: readonly string[]): readonly Deed[] {
  return [
    { kind: 'cut', from: here, to: there },
    { kind: 'cut', from: there, to: here },
  ];
}

export function join(here: readonly string[], there: readonly string[]): readonly Deed[] {
  return [
    { kind: 'mend', from: here, to: there },
    { kind: 'mend', from: there, to: here },
  ];
}

// ── conditions ──────────────────────────────────────────────────────────────

type Length = Pick<Scene, 'until' | 'withinMs'>;

/** Long enough for a reply to a request, and for one heartbeat per pair of nodes (sent every half node timeout). */
const GLANCE_MS = 1500;

/** Ends the scene after a fixed time. */
export const GLANCE: Length = { until: (_picture, sinceMs) => sinceMs >= GLANCE_MS, withinMs: GLANCE_MS + 100 };

/** Ends the scene when `condition` holds. */
export function until(condition: (picture: Picture) => boolean, withinMs: number): Length {
  return { until: condition, withinMs };
}

export function nodeOf({ nodes }: Picture, name: string): NodePicture {
  const found = nodes.find((node) => node.name === name);
  if (found === undefined) throw new Error(`The lesson has no node ${name}`);
  return found;
}

export function follows(picture: Picture, replica: string, primary: string): boolean {
  return nodeOf(picture, replica).primary === primary;
}

/** Whether every running node reports the cluster state `ok`. */
export function allServe({ nodes }: Picture): boolean {
  return nodes.every(({ life, state }) => life === 'dead' || state === 'ok');
}

/** Whether the node claims the slot. */
export function owns(picture: Picture, name: string, slot: number): boolean {
  return nodeOf(picture, name).slots.some(([first, last]) => first <= slot && slot <= last);
}

/** Whether the node is a primary that owns slots, such as a promoted replica. */
export function leads(picture: Picture, name: string): boolean {
  const { role, slots } = nodeOf(picture, name);
  return role === 'primary' && slots.length > 0;
}

/** Whether the last `visit` request got this reply. */
export function visitorHas({ clients }: Picture, answer: string): boolean {
  return clients.find(({ name }) => name === 'visitor')?.answer === answer;
}
