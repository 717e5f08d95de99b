/** The badges below a node: its health as the other nodes see it, its timers, its election and its migrations. */
import type { NodeSnapshot, Timer } from '../../../sim/playback/types.js';
import { isSuperseded } from './owners.js';

export interface Badge {
  readonly text: string;
  readonly tone: 'plain' | 'warn' | 'failure' | 'election';
  /** The fraction of a timer that is left. */
  readonly left?: number;
  readonly votes?: { readonly votes: number; readonly needed: number };
}

export function badgesOf(node: NodeSnapshot, nodes: readonly NodeSnapshot[], atMs: number): Badge[] {
  const badges = [electionOf(node, atMs) ?? healthOf(node, nodes, atMs) ?? []].flat();
  if (isSuperseded(node, nodes)) badges.push({ text: 'stale primary', tone: 'failure' });
  for (const { state, first, count } of node.openSlots ?? [])
    badges.push({ text: `${state} ${count === 1 ? first : `${count} slots`}`, tone: 'plain' });
  if (node.atomicMigration) badges.push({ text: `atomic ${node.atomicMigration.direction}`, tone: 'plain' });
  return badges;
}

function electionOf({ election, timers }: NodeSnapshot, atMs: number): Badge | null {
  if (election) return { text: `${election.votes} of ${election.needed} votes`, tone: 'election', votes: election };
  const delay = timers?.find(({ kind }) => kind === 'election-delay');
  return delay ? countdown('election delay', 'election', delay, atMs) : null;
}

function healthOf(
  { name, kind, life, role, state }: NodeSnapshot,
  nodes: readonly NodeSnapshot[],
  atMs: number,
): Badge | null {
  const [pfail, fail, observer] = kind === undefined ? ['PFAIL', 'FAIL', 'node'] : ['SDOWN', 'ODOWN', 'sentinel'];
  const flagged = (flag: string, count: number): string => `${flag} (${count} ${observer}${count === 1 ? '' : 's'})`;
  const failing = nodes.filter(({ failed }) => failed.includes(name)).length;
  if (failing > 0) return { text: flagged(fail, failing), tone: 'failure' };
  // An isolated node suspects every peer. That says little about the peers, so its opinion is left out.
  const isCredible = (other: NodeSnapshot): boolean => concernAbout(other.name, nodes) <= concernAbout(name, nodes);
  const suspecting = nodes.filter((other) => other.suspects.includes(name) && isCredible(other)).length;
  if (suspecting > 0) return { text: flagged(pfail, suspecting), tone: 'warn' };
  const timeout = nodeTimeoutOf(name, nodes);
  if (timeout) return countdown('node timeout', 'warn', timeout, atMs);
  const isRefusing = kind === undefined && life === 'runs' && role === 'primary' && state === 'fail';
  return isRefusing ? { text: 'cluster down', tone: 'plain' } : null;
}

/**
 * Returns the first node timeout that will expire for a node. An isolated node waits for all its peers, which would put
 * a timer on every node, so only the nodes that the most peers are waiting for get one.
 */
export function nodeTimeoutOf(name: string, nodes: readonly NodeSnapshot[]): Timer | undefined {
  const own = timeoutsFor(name, nodes).sort((a, b) => a.endsAtMs - b.endsAtMs);
  return own.length > 0 && nodes.every((other) => concernAbout(other.name, nodes) <= own.length) ? own[0] : undefined;
}

function timeoutsFor(name: string, nodes: readonly NodeSnapshot[]): Timer[] {
  const running = nodes.flatMap(({ life, timers = [] }) => (life === 'runs' ? timers : []));
  return running.filter(({ kind, node }) => kind === 'node-timeout' && node === name);
}

/** Returns the number of nodes that are waiting for a node or have flagged it. */
function concernAbout(name: string, nodes: readonly NodeSnapshot[]): number {
  const flagging = nodes.filter(({ suspects, failed }) => suspects.includes(name) || failed.includes(name));
  return timeoutsFor(name, nodes).length + flagging.length;
}

function countdown(name: string, tone: Badge['tone'], { endsAtMs, lengthMs }: Timer, atMs: number): Badge {
  const leftMs = Math.max(0, endsAtMs - atMs);
  return { text: `${name} ${(leftMs / 1000).toFixed(1)} s`, tone, left: leftMs / Math.max(1, lengthMs) };
}
