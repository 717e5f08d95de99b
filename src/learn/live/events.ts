/**
 * Tells what has changed between two observations.
 *
 * A flag does not say who decided it: a node has FAIL for a peer whether it counted the reports or was only told. A
 * node is therefore named as a cause only if its count of that message in CLUSTER INFO has grown as well.
 */
import { isDurable } from '../../parsers/durability.js';
import { count, field } from '../../parsers/info.js';
import type { Mark } from '../playback/types.js';
import { counted } from '../../system/user-error.js';
import { electionIn } from './explained.js';
import type { NameOf } from './names.js';
import type { SlotTracker } from './slot-tracker.js';
import { isDown, whyDown } from './snapshot.js';
import type { Observation, ObservedNode } from './surveyor.js';

/** Over a longer time, the counters of a node may be those of several unrelated events. */
const MAX_GAP_MS = 5_000;

type Event = readonly [who: string | null, text: string];

/** A node as it was last read, and as it is. */
interface Change {
  readonly was: ObservedNode;
  readonly is: ObservedNode;
  /** True if one process was watched from one reading to the other. */
  readonly isSeen: boolean;
}

export class EventTeller {
  private previous: Observation | null = null;
  /** The last state in which each node was reachable. */
  private lastRead = new Map<string, ObservedNode>();

  tell(now: Observation, slots: SlotTracker): Mark[] {
    const { previous } = this;
    const events = previous === null ? [] : this.eventsSince(previous, now);
    this.previous = now;
    this.lastRead = new Map(
      now.nodes.flatMap((node) => {
        const read = node.line ? node : this.lastRead.get(node.id);
        return read ? [[node.id, read]] : [];
      }),
    );
    const marks = events.map(([who, text]): Mark => ({ atMs: now.atMs, kind: 'turn', who, text }));
    if (now.isContinuous) return [...moveMarks(slots, now), ...marks];
    const text = `While the lab was not watching: ${events.map((event) => event.join(' ').trim()).join('; ')}`;
    return events.length === 0 ? [] : [{ atMs: now.atMs, kind: 'turn', who: null, text }];
  }

  /** The events of one observation are in the order in which one causes the next. */
  private eventsSince(before: Observation, now: Observation): Event[] {
    const earlier = new Map(before.nodes.map((node) => [node.id, node]));
    // No node has left or joined here: the cluster was deleted and created again.
    if (!now.nodes.some(({ id }) => earlier.has(id))) return [[null, 'A new cluster has replaced the old one']];
    const changes = now.nodes.flatMap((is): Change[] => {
      const was = this.lastRead.get(is.id);
      if (was === undefined || is.line === null) return [];
      return [{ was, is, isSeen: now.isContinuous && is.atMs - was.atMs < MAX_GAP_MS && !hasRestarted(was, is) }];
    });
    const seen = changes.filter(({ isSeen }) => isSeen);
    const states = changes.filter(({ was, is }) => isDown(was) !== isDown(is)).map(({ is }) => is);
    const stops = (node: ObservedNode) => (seen.some(({ is }) => is === node) ? 'stops serving' : 'is not serving');
    return [
      ...before.nodes
        .filter(({ id }) => !now.nodes.some((node) => node.id === id))
        .map(({ name }): Event => [name, 'leaves the cluster']),
      ...now.nodes.flatMap((node) => presenceOf(node, earlier.get(node.id), this.lastRead.get(node.id), now.nameOf)),
      ...seen.flatMap((change) =>
        newlyFlagged(change, 'fail?').map((id): Event => [change.is.name, `marks ${now.nameOf(id)} as PFAIL`]),
      ),
      ...failuresIn(changes, before, now.nameOf),
      ...states.filter(isDown).map((node): Event => [node.name, `${stops(node)}: ${whyDown(node, now.nameOf)}`]),
      ...electionsIn(seen),
      ...changes.flatMap((change) => roleChangeOf(change, now.nameOf)),
      ...states.filter((node) => !isDown(node)).map(({ name }): Event => [name, 'starts serving']),
    ];
  }
}

function hasRestarted(was: ObservedNode, is: ObservedNode): boolean {
  return field(was.server.info, 'run_id') !== field(is.server.info, 'run_id');
}

function presenceOf(
  node: ObservedNode,
  earlier: ObservedNode | undefined,
  lastRead: ObservedNode | undefined,
  nameOf: NameOf,
): Event[] {
  const { name, line } = node;
  const role = line?.primaryId ? ` as a replica of ${nameOf(line.primaryId)}` : '';
  if (earlier === undefined) return [[name, `joins the cluster${role}`]];
  if (line === null) return earlier.line === null ? [] : [[name, 'is unreachable']];
  if (lastRead && hasRestarted(lastRead, node)) return [[name, 'is back after a restart']];
  return earlier.line === null ? [[name, lastRead ? 'is reachable again' : 'is reachable']] : [];
}

/** True if a counter of cluster bus messages, such as `fail_sent`, has grown. */
function hasGrown({ was, is, isSeen }: Change, counter: string): boolean {
  const name = `cluster_stats_messages_${counter}`;
  return isSeen && count(is.server.cluster, name) > count(was.server.cluster, name);
}

function flaggedBy({ server }: ObservedNode, flag: string): string[] {
  return [...(server.view?.lines.values() ?? [])].flatMap(({ id, flags }) => (flags.includes(flag) ? id : []));
}

function newlyFlagged({ was, is }: Change, flag: string): string[] {
  const known = flaggedBy(was, flag);
  return flaggedBy(is, flag).filter((id) => !known.includes(id));
}

/** A node that has both sent and received FAIL messages, and has several new flags, may have decided any of them. */
function failuresIn(changes: readonly Change[], before: Observation, nameOf: NameOf): Event[] {
  const told = new Set(before.nodes.flatMap((node) => flaggedBy(node, 'fail')));
  const events: Event[] = [];
  for (const change of changes) {
    const failed = newlyFlagged(change, 'fail');
    if (!hasGrown(change, 'fail_sent') || (failed.length > 1 && hasGrown(change, 'fail_received'))) continue;
    for (const id of failed) {
      told.add(id);
      events.push([change.is.name, `marks ${nameOf(id)} as FAIL`]);
    }
  }
  const others = new Set(changes.flatMap((change) => newlyFlagged(change, 'fail')).filter((id) => !told.has(id)));
  return [...events, ...[...others].map((id): Event => [nameOf(id), 'is marked FAIL'])];
}

/** A vote does not name its candidate, who is known only if one node alone has received any. */
function electionsIn(changes: readonly Change[]): Event[] {
  const receivers = changes.filter((change) => hasGrown(change, 'auth-ack_received'));
  const vote = receivers.length === 1 ? `votes for ${receivers[0]!.is.name}` : 'votes in an election';
  return [
    ...changes
      .filter((change) => hasGrown(change, 'auth-req_sent'))
      .map((change): Event => [change.is.name, `requests votes${epochOf(change)}`]),
    ...changes.filter((change) => hasGrown(change, 'auth-ack_sent')).map(({ is }): Event => [is.name, vote]),
  ];
}

function isElected(change: Change): boolean {
  const { was, is } = change;
  return was.line?.role === 'replica' && is.line?.role === 'primary' && hasGrown(change, 'auth-ack_received');
}

/** The winner's config epoch is that of its election. Redis does not report the epoch of an undecided one. */
function epochOf(change: Change): string {
  const { line, explained } = change.is;
  const epoch = isElected(change) ? line?.configEpoch : electionIn(explained)?.epoch;
  return epoch === undefined ? '' : ` in epoch ${epoch}`;
}

function roleChangeOf(change: Change, nameOf: NameOf): Event[] {
  const [was, { name, line, server }] = [change.was.line!, change.is];
  if (isElected(change)) return [[name, `is elected primary${epochOf(change)}`]];
  // The votes of `durability quorum` have no counter, so its election cannot be told from a takeover.
  const term = isDurable(server.info) ? ` in term ${count(server.info, 'durability_term')}` : '';
  if (line!.role === 'primary') return was.role === 'primary' ? [] : [[name, `is now a primary${term}`]];
  if (line!.primaryId === null || line!.primaryId === was.primaryId) return [];
  return [[name, `${was.role === 'primary' ? 'is now a replica of' : 'now replicates'} ${nameOf(line!.primaryId)}`]];
}

function moveMarks({ moves, ended }: SlotTracker, now: Observation): Mark[] {
  const mark = (atMs: number, who: string, text: string): Mark => ({ atMs, kind: 'turn', who, text });
  return [
    ...ended.map(({ from, to, count, activeAt }) =>
      mark(activeAt, from, `stops migrating to ${to} after ${counted(count, 'slot', 'slots')}`),
    ),
    ...moves
      .filter(({ startedAt }) => startedAt === now.atMs)
      .map(({ from, to }) => mark(now.atMs, from, `starts migrating slots to ${to}`)),
  ];
}
