/** The badges of a node: its health as the other nodes see it, its timers, its election and its migrations. */
import type { Mark, NodeSnapshot, Snapshot, Timer } from '../../../playback/types.js';
import { VISITOR } from './clients.js';
import { isSuperseded } from './owners.js';

export interface Badge {
  readonly text: string;
  /** The text on a small screen. */
  readonly short?: string;
  readonly tone: 'plain' | 'muted' | 'warn' | 'failure' | 'election' | 'request' | 'key';
  /** For a key, the shard that owns its slot. */
  readonly shard?: number | undefined;
  /** The fraction of a timer that is left. */
  readonly left?: number;
  readonly votes?: { readonly votes: number; readonly needed: number } | undefined;
}

export const CLUSTER_DOWN: Badge = { text: 'cluster down', tone: 'plain' };

/** The badges that follow a node's last change of role, by the text of that transition. */
const CHANGES: readonly (readonly [RegExp, Badge | null])[] = [
  // The deciding vote ends the election at once, so no snapshot holds the full count.
  [/^is elected/, { text: 'won the majority', short: 'elected', tone: 'election' }],
  [/^is now a primary/, { text: 'promoted', tone: 'election' }],
  [/^now replicates/, { text: 'changed its primary', short: 'switched', tone: 'plain' }],
  [/^starts$/, { text: 'restarted', tone: 'plain' }],
  [/^is (now a replica|down)/, null],
];
const CHANGE_SHOWN_MS = 1500;
/** A request that the proxy has not forwarded after this time is waiting for a node. */
const HELD_MS = 500;

/** Returns the badges that depend on past events. */
export function eventBadges(
  { name, kind }: NodeSnapshot,
  { clients, forwards }: Snapshot,
  marks: readonly Mark[],
  atMs: number,
): Badge[] {
  const recent = marks.slice(marks.findLastIndex((mark) => atMs - mark.atMs > CHANGE_SHOWN_MS) + 1);
  const changes = recent.flatMap((mark) =>
    mark.kind === 'turn' && mark.who === name ? CHANGES.filter(([pattern]) => pattern.test(mark.text)) : [],
  );
  const badge = changes.at(-1)?.[1];
  if (badge) return [badge];
  const waiting = clients.find((client) => client.name === VISITOR && client.node === name && client.answer === null);
  if (kind !== 'proxy' || !waiting || forwards?.length) return [];
  const isHeld = !recent.some((mark) => mark.kind === 'typed' && atMs - mark.atMs < HELD_MS);
  return isHeld ? [{ text: `holds ${waiting.request.split(' ', 1)[0]}`, tone: 'request' }] : [];
}

export function badgesOf(node: NodeSnapshot, nodes: readonly NodeSnapshot[], atMs: number): Badge[] {
  const badges = [electionOf(node, atMs) ?? healthOf(node, nodes, atMs) ?? []].flat();
  if (node.isLeader) badges.push({ text: 'leader', tone: 'election' });
  if (isSuperseded(node, nodes)) badges.push({ text: 'stale primary', short: 'stale', tone: 'failure' });
  for (const { state, first, count } of node.openSlots ?? [])
    badges.push({ text: `${state} ${count === 1 ? first : `${count} slots`}`, short: state, tone: 'plain' });
  if (node.atomicMigration) badges.push({ text: `${node.atomicMigration.direction}ing`, tone: 'plain' });
  return badges;
}

function electionOf({ kind, election, timers }: NodeSnapshot, atMs: number): Badge | null {
  if (election) {
    const { votes, needed } = election;
    // Sentinels also count agreement on ODOWN, so the badge says which count this is.
    const counted = kind === 'sentinel' ? 'leader votes' : 'votes';
    return {
      text: `${votes} of ${needed} ${counted}`,
      short: `${votes}/${needed} ${counted}`,
      tone: 'election',
      votes: election,
    };
  }
  const delay = timers?.find(({ kind }) => kind === 'election-delay');
  return delay ? countdown('election delay', 'election', delay, atMs) : null;
}

function healthOf(
  { name, kind, life, role, state }: NodeSnapshot,
  nodes: readonly NodeSnapshot[],
  atMs: number,
): Badge | null {
  const [pfail, fail, observer] = kind === undefined ? ['PFAIL', 'FAIL', 'node'] : ['SDOWN', 'ODOWN', 'sentinel'];
  const flagged = (flag: string, tone: Badge['tone'], by: readonly NodeSnapshot[]): Badge => {
    const observers = by.length === 1 ? by[0]!.name : `${by.length} ${observer}s`;
    return { text: `${flag} by ${observers}`, short: flag, tone };
  };
  const failing = nodes.filter(({ failed }) => failed.includes(name));
  if (failing.length > 0) return flagged(fail, 'failure', failing);
  // An isolated node suspects every peer. That says little about the peers, so its opinion is left out.
  const isCredible = (other: NodeSnapshot): boolean => concernAbout(other.name, nodes) <= concernAbout(name, nodes);
  const suspecting = nodes.filter((other) => other.suspects.includes(name) && isCredible(other));
  if (suspecting.length > 0) return flagged(pfail, 'warn', suspecting);
  const timeout = nodeTimeoutOf(name, nodes);
  if (timeout) return countdown('node timeout', 'warn', timeout, atMs);
  const isRefusing = kind === undefined && life === 'runs' && role === 'primary' && state === 'fail';
  return isRefusing ? CLUSTER_DOWN : null;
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
  const text = `${name} ${(leftMs / 1000).toFixed(1)} s`;
  return { text, short: text.replace(/^\w+ /, ''), tone, left: leftMs / Math.max(1, lengthMs) };
}
