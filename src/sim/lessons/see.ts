/**
 * The parts that scenes are made of: the cluster they begin with, deeds that many lessons do, and what the picture must
 * show for the next scene.
 */
import type { Deed, NodePicture, Picture } from '../playback/terms.js';
import type { Lesson, Scene } from './lesson.js';

/** A cluster of three primaries, 7001 to 7003. With a replica each, 7004 follows 7001, 7005 follows 7002, and so on. */
export const THREE: Lesson['ground'] = {
  seed: 1,
  primaries: 3,
  replicasEach: 0,
  loners: 0,
  clients: 0,
  conf: [],
};

// ── deeds ───────────────────────────────────────────────────────────────────

export const type = (node: string, line: string): Deed => ({ kind: 'type', node, line });
export const visit = (node: string, line: string): Deed => ({ kind: 'visit', node, line });

/** Nothing goes between these and those any more, in either direction. */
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

/** In this time a visitor has an answer, and each pair of nodes a heartbeat: that comes once in half a node timeout. */
const GLANCE_MS = 1500;

/** The scene is there to look around. */
export const GLANCE: Length = { until: (_picture, sinceMs) => sinceMs >= GLANCE_MS, withinMs: GLANCE_MS + 100 };

/** The scene ends with the moment that the next one is about. */
export function until(condition: (picture: Picture) => boolean, withinMs: number): Length {
  return { until: condition, withinMs };
}

export function nodeOf({ nodes }: Picture, name: string): NodePicture {
  const found = nodes.find((node) => node.name === name);
  if (found === undefined) throw new Error(`there is no node ${name} in this lesson`);
  return found;
}

export function follows(picture: Picture, replica: string, primary: string): boolean {
  return nodeOf(picture, replica).primary === primary;
}

/** The cluster is up, as every node says that is alive. */
export function allServe({ nodes }: Picture): boolean {
  return nodes.every(({ life, state }) => life === 'dead' || state === 'ok');
}

/** The slot belongs to this node, by its own word. */
export function owns(picture: Picture, name: string, slot: number): boolean {
  return nodeOf(picture, name).slots.some(([first, last]) => first <= slot && slot <= last);
}

/** A node is primary, and has slots: a replica that was elected, for example. */
export function leads(picture: Picture, name: string): boolean {
  const { role, slots } = nodeOf(picture, name);
  return role === 'primary' && slots.length > 0;
}

/** The visitor's last request was answered like this. */
export function visitorHas({ clients }: Picture, answer: string): boolean {
  return clients.find(({ name }) => name === 'visitor')?.answer === answer;
}
