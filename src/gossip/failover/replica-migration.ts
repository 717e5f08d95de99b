/**
 * Replica migration: an orphaned primary, one without a working replica, gets a replica from a primary that has
 * several.
 *
 *      A ── a1 a2      B ── b1 (FAIL)            B is orphaned. After five seconds, the spare replica with the
 *           │                                    smallest node ID migrates to it: a1.
 *           └────────▶ a1
 *
 * A replica is spare only if its primary keeps at least `cluster-migration-barrier` replicas and no other primary has
 * more. The delay lets a replica that is about to attach, as after a failover, do so first. Only a primary that has,
 * had or should have replicas can be orphaned (`canBeOrphaned`).
 *
 * In Redis 7.0, a failed replica with the smallest ID blocks all others from migrating. Here only working replicas are
 * compared. The first of them may still stay, because each node has its own view of which primaries should have
 * replicas, and a long-delayed packet can mislead it. The next replica then migrates after a further delay.
 */

import type { ClusterState } from '../cluster-state.js';
import { sendPongs } from '../heartbeat.js';
import { becomeReplicaOf } from '../members/roles.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { StepContext } from '../step.js';

/**
 * How long a primary must be orphaned before a replica migrates to it. The delay gives a replica that is already
 * attaching a heartbeat or two to announce itself.
 */
const ORPHANED_FOR_MS = 5000;

/**
 * How long each candidate replica waits for the previous candidate to migrate, in node timeouts. It takes one timeout
 * for all nodes to see the orphaned primary, and one more to learn that a replica has migrated to it.
 */
const STAGGER_FACTOR = 2;

/** A replica migrates only if its current primary has at least this many replicas. */
const MIN_REPLICAS_TO_SPARE = 2;

/** Maps a primary's ID to its working replicas. Primaries without a working replica have no entry. */
type ReplicasByPrimary = ReadonlyMap<NodeId, readonly Node[]>;

const NO_REPLICAS: readonly Node[] = [];

export interface Migration {
  myId: NodeId;
  isReplica: boolean;
  isAllowed: boolean;
  clusterIsOk: boolean;
  barrier: number;
  /** The number of working replicas that our primary has, including this one. */
  siblings: number;
  maxSiblings: number;
  /**
   * The smallest node ID among the migration candidates, which are the working replicas of the primaries with the most
   * working replicas.
   */
  firstId: NodeId | null;
  /** The number of candidates with a smaller ID than ours. */
  before: number;
  nodeTimeoutMs: Millis;
  orphan: { id: NodeId; forMs: Millis } | null;
}

export type NotMigrating =
  | { why: 'not-a-replica' | 'nobody-is-orphaned' | 'switched-off' | 'cluster-is-down' | 'nobody-to-spare' }
  | { why: 'others-have-more'; siblings: number; maxSiblings: number }
  | { why: 'too-few-would-stay'; siblings: number; barrier: number }
  | { why: 'another-goes'; nodeId: NodeId | null; leftMs: Millis }
  | { why: 'not-orphaned-for-long'; nodeId: NodeId; leftMs: Millis };

export type MigrationVerdict = { go: true; to: NodeId } | { go: false; because: NotMigrating };

export function judgeMigration(m: Migration): MigrationVerdict {
  if (!m.isReplica) return stay({ why: 'not-a-replica' });
  if (m.orphan === null) return stay({ why: 'nobody-is-orphaned' });
  if (!m.isAllowed) return stay({ why: 'switched-off' });
  const { siblings, maxSiblings, barrier } = m;
  if (maxSiblings < MIN_REPLICAS_TO_SPARE) return stay({ why: 'nobody-to-spare' });
  if (siblings < maxSiblings) return stay({ why: 'others-have-more', siblings, maxSiblings });
  if (!m.clusterIsOk) return stay({ why: 'cluster-is-down' });
  if (siblings <= barrier) return stay({ why: 'too-few-would-stay', siblings, barrier });
  const leftMs = ORPHANED_FOR_MS + m.before * STAGGER_FACTOR * m.nodeTimeoutMs - m.orphan.forMs;
  if (leftMs >= 0 && m.before > 0) return stay({ why: 'another-goes', nodeId: m.firstId, leftMs });
  if (leftMs >= 0) return stay({ why: 'not-orphaned-for-long', nodeId: m.orphan.id, leftMs });
  return { go: true, to: m.orphan.id };
}

export function describeNotMigrating(reason: NotMigrating): string {
  switch (reason.why) {
    case 'not-a-replica':
      return 'this node is a primary';
    case 'nobody-is-orphaned':
      return 'no primary is orphaned';
    case 'switched-off':
      return 'cluster-allow-replica-migration is off';
    case 'cluster-is-down':
      return 'the cluster is down';
    case 'nobody-to-spare':
      return 'no primary has two working replicas';
    case 'others-have-more':
      return `this replica's primary has ${reason.siblings} working replicas, and another has ${reason.maxSiblings}`;
    case 'too-few-would-stay':
      return `this replica's primary has ${reason.siblings} working replicas; cluster-migration-barrier is ${reason.barrier}`;
    case 'another-goes':
      return `replica ${reason.nodeId} should migrate first; if it does not, this one migrates in ${reason.leftMs} ms`;
    case 'not-orphaned-for-long':
      return `primary ${reason.nodeId} is orphaned; this replica migrates to it in ${reason.leftMs} ms`;
  }
}

/** Migrates this replica to an orphaned primary if `judgeMigration` selects it. Runs on every tick. */
export function migrateIfNeeded(state: ClusterState, ctx: StepContext): void {
  if (state.table.all().every(({ orphanedAt }) => orphanedAt === NEVER)) return; // the common case
  const verdict = judgeMigration(migration(state, ctx.now));
  if (!verdict.go) return;
  ctx.log('warning', `Migrating to orphaned master ${verdict.to}`);
  becomeReplicaOf(state, state.table.get(verdict.to)!, 'none', ctx); // `verdict.to` is always a known node
  // Each candidate counts from when it saw the orphan, so the next one may be due at any moment. Unless it hears of
  // this migration first, it leaves too, and may orphan our former primary.
  if (!state.rules.broadcastsNewPrimary) sendPongs(state, state.table.members(), ctx);
}

/** Records the time at which each primary became orphaned. */
export function trackOrphans(state: ClusterState, ctx: StepContext): void {
  const working = workingReplicas(state);
  for (const node of state.table.all()) {
    if (!isOrphaned(state, node, working)) node.orphanedAt = NEVER;
    else if (node.orphanedAt === NEVER) node.orphanedAt = ctx.now;
  }
}

export function migration(state: ClusterState, now: Millis): Migration {
  const { me, options, table } = state;
  const working = workingReplicas(state);
  const primaries = table.members().filter((node) => node.role === 'primary' && node.health !== 'failed');
  const groups = primaries.map((primary) => working.get(primary.id) ?? NO_REPLICAS);
  const maxSiblings = groups.reduce((most, { length }) => Math.max(most, length), 0);
  const candidates = groups.filter(({ length }) => length === maxSiblings).flat();
  const ids = candidates.map(({ id }) => id).sort();
  const mine = table.primaryOf(me);
  const orphan = primaries.find((node) => isOrphaned(state, node, working));
  return {
    myId: me.id,
    isReplica: me.role === 'replica',
    isAllowed: options.allowReplicaMigration,
    clusterIsOk: state.health.state === 'ok',
    barrier: options.migrationBarrier,
    siblings: mine === null || mine.health === 'failed' ? 0 : (working.get(mine.id) ?? NO_REPLICAS).length,
    maxSiblings,
    firstId: ids[0] ?? null,
    before: ids.filter((id) => id < me.id).length,
    nodeTimeoutMs: options.nodeTimeoutMs,
    orphan: orphan ? { id: orphan.id, forMs: orphan.orphanedAt === NEVER ? 0 : now - orphan.orphanedAt } : null,
  };
}

function isOrphaned(state: ClusterState, node: Node, working: ReplicasByPrimary): boolean {
  const serves = node.role === 'primary' && node.health !== 'failed' && state.slotCount(node) > 0;
  return serves && node.canBeOrphaned && !working.has(node.id);
}

/**
 * Groups the working replicas by primary. Uses a single pass, because this runs on every tick and a cluster may have a
 * thousand nodes.
 */
function workingReplicas(state: ClusterState): ReplicasByPrimary {
  const groups = new Map<NodeId, Node[]>();
  for (const node of state.table.all()) {
    if (node.primaryId === null || node.health === 'failed') continue;
    const group = groups.get(node.primaryId);
    if (group === undefined) groups.set(node.primaryId, [node]);
    else group.push(node);
  }
  return groups;
}

function stay(because: NotMigrating): MigrationVerdict {
  return { go: false, because };
}
