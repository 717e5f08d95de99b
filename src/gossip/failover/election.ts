/**
 * Decides whether a replica may replace its primary, and what its next step is (Redis' `clusterHandleSlaveFailover`).
 *
 *                       schedule               ask                    promote
 *   primary is FAIL ──▶ wait 0.5–1 s ─────────▶ current epoch + 1, ───▶ quorum of votes:
 *                       + 1 s per rank          request votes          take the slots
 *                            ▲                       │ no quorum in time
 *                            └──── retry delay ──────┘
 *
 * The replica rank is the number of sibling replicas with a higher offset. The most up-to-date replica therefore asks
 * first, and usually wins before the next one starts. A manual failover follows the same steps, without the delay and
 * without a failed primary.
 *
 * If several primaries fail at once, their replicas start in the order of the primaries' IDs. A voter has one vote per
 * epoch, so simultaneous candidates could split the votes for minutes. A replica starts when those ahead of it have
 * won, or when there has been no progress for half a second per primary still ahead.
 *
 * Under Valkey's rules, the delays shrink with the node timeout, and the node ID breaks ties between ranks. A replica
 * that knows it is the best skips the delay, and one that has lost its epoch to another primary tries again at once.
 *
 * The gap between ranks can then be shorter than one fsync on a busy machine. Unlike Valkey, a replica therefore also
 * waits for a better sibling to win or to be marked as failing, for at most one election timeout.
 *
 * `judgeCandidacy` only decides. candidate.ts executes the step, and CLUSTER EXPLAIN reports the reason for waiting.
 */

import type { Health, Millis, Node, NodeId, Role } from '../node-table.js';

export const ELECTION = {
  settleMs: 500, // lets the FAIL message reach the voters before our request
  jitterMs: 500, // keeps replicas of equal rank from starting together
  perRankMs: 1000,
  fullDelayTimeoutMs: 15_000, // below this node timeout, Valkey scales the three delays above down
  minTimeoutMs: 2000,
  timeoutFactor: 2, // the election timeout, in node timeouts
  retryFactor: 2, // the time between two attempts, in election timeouts
  perPrimaryMs: 500, // delay for each failover ahead of ours (an election takes about 200 ms)
} as const;

export interface Election {
  startsAt: Millis;
  rank: number;
  ahead: number; // failed primaries ahead of ours at the last check
  progressAt: Millis; // when `ahead` last decreased, or another shard's replica requested votes
  epoch: number | null; // null until votes are requested
  claimEpoch: number; // the config epoch in our vote request, or -1 if the request must be repeated
  readonly votes: Set<NodeId>; // a set, so that a repeated ACK is not a second vote
}

/**
 * Where a replica's data came from: its current primary (`synced`) or an earlier primary of the same shard
 * (`of-shard`). `none` means that the replica has no data, or has data from another shard.
 */
export type DataKind = 'synced' | 'of-shard' | 'none';

/** Describes a replicated write that this replica could not apply, and the offset at which replication stopped. */
export interface ReplicationHalt {
  readonly command: string;
  readonly error: string;
  readonly offset: number;
}

export interface Candidacy {
  role: Role;
  noFailover: boolean;
  primary: { health: Health; slotCount: number; configEpoch: number } | null;
  /** True if a shard without slots also fails over, as in Valkey. */
  electsWithoutSlots: boolean;
  /** True if our primary is up but has lost all of its data. See rescue.ts. */
  rescue: boolean;
  data: DataKind;
  halt: ReplicationHalt | null;
  isLoadingSnapshot: boolean;
  /**
   * A healthy sibling replica that announces a higher offset, set only if this replica is not synced. `failedForMs`
   * is the time since our primary failed.
   */
  betterSibling: { id: NodeId; offset: number; failedForMs: Millis } | null;
  /** A healthy sibling that ranks higher, or whose final offset is unknown. Set only under Valkey's rules. */
  awaitedSibling: NodeId | null;
  /** The number of failed primaries whose replicas hold their elections before ours. */
  ahead: number;
  currentEpoch: number;
  /** The manual failover state. `agreed`: the replica has caught up with the paused primary, or FORCE was given. */
  manual: 'none' | 'wanted' | 'agreed';
  dataAgeMs: Millis;
  dataAgeLimitMs: Millis;
  election: Election | null;
  rank: number;
  /** The factor for the delays before an election, at most 1. */
  delayScale: number;
  /** All siblings have announced their final offsets, ours is the best, and no other failover is ahead. */
  isBestRanked: boolean;
  /** A primary has a config epoch that is at least the epoch of our election. */
  isOutbid: boolean;
  quorum: number;
  nodeTimeoutMs: Millis;
}

export type NotPromoted =
  | { why: 'not-a-replica' }
  | { why: 'primary-unknown' }
  | { why: 'primary-is-up' }
  | { why: 'failover-switched-off' }
  | { why: 'primary-has-no-slots' }
  | { why: 'replication-halted'; halt: ReplicationHalt }
  | { why: 'loading-snapshot' }
  | { why: 'never-synced' }
  | { why: 'data-too-old'; ageMs: Millis; limitMs: Millis }
  | { why: 'fellow-has-data'; nodeId: NodeId; offset: number; leftMs: Millis }
  | { why: 'waiting-for-delay'; leftMs: Millis; rank: number }
  | { why: 'sibling-goes-first'; nodeId: NodeId; leftMs: Millis }
  | { why: 'others-go-first'; ahead: number; leftMs: Millis }
  | { why: 'waiting-for-votes'; votes: number; quorum: number }
  | { why: 'election-overtaken'; epoch: number; currentEpoch: number; votes: number; quorum: number; retryInMs: Millis }
  | { why: 'election-expired'; votes: number; quorum: number; retryInMs: Millis };

export type ElectionStep =
  | { next: 'wait'; because: NotPromoted }
  | { next: 'schedule' }
  | { next: 'yield'; rank: number; delayMs: Millis } // our rank got worse
  | { next: 'ask' }
  | { next: 'ask-again' } // same epoch, but our primary's config epoch has increased
  | { next: 'promote'; epoch: number };

export function judgeCandidacy(c: Candidacy, now: Millis): ElectionStep {
  const unfit = ineligibility(c);
  if (unfit) return wait(unfit);
  const times = electionTimes(c.nodeTimeoutMs);
  const sibling = c.manual === 'agreed' ? null : c.betterSibling;
  if (sibling !== null && sibling.failedForMs < times.retryMs) {
    return wait({
      why: 'fellow-has-data',
      nodeId: sibling.id,
      offset: sibling.offset,
      leftMs: times.retryMs - sibling.failedForMs,
    });
  }
  const { election } = c;
  if (election === null || now - election.startsAt > times.retryMs) return { next: 'schedule' };
  return election.epoch === null ? judgeStart(c, election, now) : judgeVotes(c, election, election.epoch, now);
}

/** Returns the delay before an election. `random` is in [0, 1). */
export function electionDelay({ manual, isBestRanked, rank, delayScale }: Candidacy, random: number): Millis {
  if (manual !== 'none' || isBestRanked) return 0;
  const jitterMs = Math.floor(random * ELECTION.jitterMs);
  return Math.floor((ELECTION.settleMs + jitterMs + rank * ELECTION.perRankMs) * delayScale);
}

/** Valkey's order of sibling replicas: by replication offset, then by node ID. */
export function outranks(one: Ranked, other: Ranked): boolean {
  return one.replOffset > other.replOffset || (one.replOffset === other.replOffset && one.id < other.id);
}

type Ranked = Pick<Node, 'id' | 'replOffset'>;

export function electionTimes(nodeTimeoutMs: Millis): { timeoutMs: Millis; retryMs: Millis } {
  const timeoutMs = Math.max(nodeTimeoutMs * ELECTION.timeoutFactor, ELECTION.minTimeoutMs);
  return { timeoutMs, retryMs: timeoutMs * ELECTION.retryFactor };
}

/** Decides whether a scheduled election may start. */
function judgeStart(c: Candidacy, { startsAt, rank, progressAt }: Election, now: Millis): ElectionStep {
  const isManual = c.manual !== 'none';
  if (!isManual && c.rank > rank) {
    return { next: 'yield', rank: c.rank, delayMs: Math.floor((c.rank - rank) * ELECTION.perRankMs * c.delayScale) };
  }
  if (c.isBestRanked) return { next: 'ask' };
  if (now < startsAt) return wait({ why: 'waiting-for-delay', leftMs: startsAt - now, rank });
  if (isManual) return { next: 'ask' };
  if (c.awaitedSibling !== null) {
    // The sibling may be unable to win, so the wait must end well before our own data is too old.
    const freshMs = Number.isFinite(c.dataAgeLimitMs) ? Math.floor(c.dataAgeLimitMs / 2) - c.dataAgeMs : Infinity;
    const leftMs = Math.min(startsAt + electionTimes(c.nodeTimeoutMs).timeoutMs - now, freshMs);
    if (leftMs > 0) return wait({ why: 'sibling-goes-first', nodeId: c.awaitedSibling, leftMs });
  }
  const leftMs = Math.max(startsAt, progressAt) + c.ahead * ELECTION.perPrimaryMs - now;
  return c.ahead > 0 && leftMs > 0 ? wait({ why: 'others-go-first', ahead: c.ahead, leftMs }) : { next: 'ask' };
}

/** Decides whether the election is won, still open, or lost. */
function judgeVotes(
  c: Candidacy,
  { startsAt, votes: voters, claimEpoch }: Election,
  epoch: number,
  now: Millis,
): ElectionStep {
  const { quorum, currentEpoch } = c;
  const { timeoutMs, retryMs } = electionTimes(c.nodeTimeoutMs);
  const votes = voters.size;
  const overtaken = currentEpoch > epoch;
  if (c.isOutbid && votes < quorum) return { next: 'schedule' };
  if (now - startsAt > timeoutMs) {
    if (overtaken && votes < quorum) return { next: 'schedule' };
    return wait({ why: 'election-expired', votes, quorum, retryInMs: startsAt + retryMs - now });
  }
  if (votes >= quorum) return { next: 'promote', epoch };
  if (overtaken) {
    const retryInMs = startsAt + timeoutMs - now;
    return wait({ why: 'election-overtaken', epoch, currentEpoch, votes, quorum, retryInMs });
  }
  if (c.primary !== null && c.primary.configEpoch > claimEpoch) return { next: 'ask-again' };
  return wait({ why: 'waiting-for-votes', votes, quorum });
}

/** Returns the reason why this node may not run for election at all, or null if it is eligible. */
export function ineligibility(c: Candidacy): NotPromoted | null {
  const agreed = c.manual === 'agreed';
  if (c.role !== 'replica') return { why: 'not-a-replica' };
  if (c.primary === null) return { why: 'primary-unknown' };
  if (c.halt !== null && !agreed) return { why: 'replication-halted', halt: c.halt };
  if (c.primary.health !== 'failed' && !agreed && !c.rescue) return { why: 'primary-is-up' };
  if (c.noFailover && !agreed) return { why: 'failover-switched-off' };
  if (c.primary.slotCount === 0 && !c.electsWithoutSlots) return { why: 'primary-has-no-slots' };
  // A promotion would abort the load and leave no keys. Redis runs no failover during a load either.
  if (c.isLoadingSnapshot) return { why: 'loading-snapshot' };
  if (agreed) return null;
  const { dataAgeMs: ageMs, dataAgeLimitMs: limitMs } = c;
  if (c.data === 'none' && limitMs !== Number.POSITIVE_INFINITY) return { why: 'never-synced' };
  return ageMs > limitMs ? { why: 'data-too-old', ageMs, limitMs } : null;
}

/** Describes why a replica is not promoted, for CLUSTER EXPLAIN. */
export function describeNotPromoted(reason: NotPromoted): string {
  switch (reason.why) {
    case 'not-a-replica':
      return 'this node is already a primary';
    case 'primary-unknown':
      return 'this replica does not know its primary yet';
    case 'primary-is-up':
      return 'the primary is not marked FAIL';
    case 'failover-switched-off':
      return 'cluster-replica-no-failover is set';
    case 'primary-has-no-slots':
      return 'the primary serves no slots';
    case 'data-too-old':
      return `this replica's data is ${reason.ageMs} ms old, and the limit is ${reason.limitMs} ms`;
    case 'replication-halted': {
      const { command, error, offset } = reason.halt;
      return `replication stopped at offset ${offset}, because '${command}' could not be applied: ${error}`;
    }
    case 'loading-snapshot':
      return 'this replica is still loading a snapshot from its primary';
    case 'never-synced':
      return 'this replica has never synced with its primary';
    case 'fellow-has-data':
      return `this replica is not synced; ${reason.nodeId} (offset ${reason.offset}) has priority for ${reason.leftMs} ms`;
    case 'sibling-goes-first':
      return `${reason.nodeId} may have more data, and has priority for ${reason.leftMs} ms`;
    case 'others-go-first':
      return `failed primaries ahead in line: ${reason.ahead}; the election starts within ${reason.leftMs} ms`;
    case 'election-overtaken':
      return (
        `got ${reason.votes} of ${reason.quorum} votes in epoch ${reason.epoch}, but the current epoch is already` +
        ` ${reason.currentEpoch}; next attempt in ${reason.retryInMs} ms`
      );
    case 'waiting-for-delay':
      return `the election starts in ${reason.leftMs} ms (replica rank ${reason.rank})`;
    case 'waiting-for-votes':
      return `this replica has ${reason.votes} of the ${reason.quorum} votes that it needs`;
    case 'election-expired':
      return `the election timed out with ${reason.votes} of ${reason.quorum} votes; next attempt in ${reason.retryInMs} ms`;
  }
}

/** The text that Redis logs after "Currently unable to failover: ", or null if it logs nothing. */
export function cantFailoverMessage(reason: NotPromoted): string | null {
  switch (reason.why) {
    case 'never-synced':
    case 'data-too-old':
      return 'The link to the primary has been down for longer than allowed by cluster-replica-validity-factor.';
    case 'waiting-for-delay':
    case 'sibling-goes-first':
    case 'others-go-first':
    case 'fellow-has-data':
      return "Waiting for this replica's turn to ask for votes.";
    case 'replication-halted':
      return 'A write from the primary could not be applied. See slave_halted_command in INFO replication.';
    case 'loading-snapshot':
      return 'Waiting for the snapshot from the primary to finish loading.';
    case 'election-expired':
      return 'Failover attempt expired.';
    case 'waiting-for-votes':
    case 'election-overtaken':
      return 'Waiting for more primaries to vote.';
    default:
      return null;
  }
}

function wait(because: NotPromoted): ElectionStep {
  return { next: 'wait', because };
}
