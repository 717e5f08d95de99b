/** Decides whether a node may join, leave or be promoted. The functions are pure, and `doctor` shares some of them. */
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { isDurable } from '../parsers/durability.js';
import { count, type Fields, field, keyCountsOf, parseInfo } from '../parsers/info.js';
import { isHandshakeWith, type View } from '../parsers/topology.js';

// ── join ────────────────────────────────────────────────────────────────────

export interface JoinFacts {
  /** The newcomer's CLUSTER NODES. */
  readonly view: View;
  readonly hasKeys: boolean;
  /** The CLUSTER NODES of each other reachable member. */
  readonly memberViews: readonly View[];
  /** The node that it is to replicate, or null. */
  readonly primaryId: string | null;
  /** True if the members spread the ban on a forgotten ID, as all since Redis 7.2 do. */
  readonly gossipsBans: boolean;
}

export type JoinVerdict =
  | { readonly joins: true; readonly needsNewId: boolean }
  | { readonly joins: false; readonly why: 'other-cluster' | 'not-empty' };

/** Returns true if an earlier run has introduced the newcomer to a member, or it has been one. */
export function knowsMember({ viewer, lines }: View, memberViews: readonly View[]): boolean {
  const members = memberViews.flatMap((view) => view.lines.get(view.viewer) ?? []);
  const isMember = (line: NodeLine): boolean =>
    line.id !== viewer && members.some((member) => member.id === line.id || isHandshakeWith(line, member));
  return [...lines.values()].some(isMember);
}

export function decideJoin({ view, hasKeys, memberViews, primaryId, gossipsBans }: JoinFacts): JoinVerdict {
  const own = view.lines.get(view.viewer) as NodeLine;
  const hasRole = own.role === 'primary' || own.primaryId === primaryId;
  const canResume = knowsMember(view, memberViews) && own.slots.length === 0 && hasRole;
  if (memberViews.length === 0 || (!canResume && view.lines.size > 1)) return { joins: false, why: 'other-cluster' };
  if (!canResume && (hasKeys || own.slots.length > 0)) return { joins: false, why: 'not-empty' };
  // Only the members can say whether they have forgotten it. A node that was down then still lists them all.
  return { joins: true, needsNewId: gossipsBans && !memberViews.some(({ lines }) => lines.has(view.viewer)) };
}

// ── removal ─────────────────────────────────────────────────────────────────

export interface ShardNode {
  /** Null if the node is unreachable. */
  readonly line: NodeLine | null;
  readonly info: string;
  readonly usage: { readonly keys: number | null } | null;
}

export interface RemovalFacts<Node extends ShardNode> {
  readonly leaving: Node;
  /** The primary of its shard, which may be the node itself, and the reachable replicas of that primary. */
  readonly primary: Node;
  readonly replicas: readonly Node[];
  /** True if the node is down, and no other has taken over its slots. */
  readonly hasUnservedSlots: boolean;
  /** The number of other primaries that may take its slots. */
  readonly takers: number;
}

export type RemovalVerdict<Node> =
  | { readonly leaves: true }
  | { readonly leaves: false; readonly why: 'unserved-slots' | 'only-primary' }
  | { readonly leaves: false; readonly why: 'only-copy'; readonly holder: Node };

export function decideRemoval<Node extends ShardNode>(facts: RemovalFacts<Node>): RemovalVerdict<Node> {
  const { leaving, primary, replicas, hasUnservedSlots, takers } = facts;
  if (hasUnservedSlots) return { leaves: false, why: 'unserved-slots' };
  if (leaving.line?.role === 'primary' && leaving.line.slots.length > 0 && takers === 0)
    return { leaves: false, why: 'only-primary' };
  if (primary.line !== null) return { leaves: true };
  // A replica drops its keys when it is reset, or gets another primary.
  const copies = replicas.filter(({ usage }) => usage?.keys !== 0);
  // Under `durability quorum`, only the shard's leader can tell which copies are complete.
  const isLast = isDurable(parseInfo(leaving.info)) || copies.every((node) => node === leaving);
  const [holder] = primary === leaving ? copies : isLast ? copies.filter((node) => node === leaving) : [];
  return holder === undefined ? { leaves: true } : { leaves: false, why: 'only-copy', holder };
}

// ── promotion ───────────────────────────────────────────────────────────────

/** Why the promotion of a replica would replace its shard's keys with none, or with unrelated ones. */
export type MissingData = 'loading' | 'never-synchronized';

/** Takes the INFO of a replica, and that of its primary unless it is unreachable. Returns null if it has the data. */
export function missingDataOf(replica: Fields, primary: Fields | null): MissingData | null {
  if (field(replica, 'master_link_status') === 'up') return null;
  if (primary !== null && keyCountsOf(primary).size === 0) return null;
  if (count(replica, 'loading') === 1) return 'loading';
  const hasKeys = keyCountsOf(replica).size > 0;
  // A replica that has loaded its AOF has no replication ID of its primary, and may still be the only copy.
  if (primary === null)
    return hasKeys || count(replica, 'master_link_down_since_seconds') >= 0 ? null : 'never-synchronized';
  const history = ['master_replid', 'master_replid2'].map((name) => field(primary, name));
  const wasLinked = count(replica, 'master_link_down_since_seconds') >= 0;
  const isRelated = history.includes(field(replica, 'master_replid'));
  // A primary that has restarted has a new ID, and may have fewer keys than the replica that followed it before.
  const hasRestarted =
    wasLinked && count(primary, 'uptime_in_seconds') <= count(replica, 'master_link_down_since_seconds') + 1;
  return hasKeys && (isRelated || hasRestarted) ? null : 'never-synchronized';
}
