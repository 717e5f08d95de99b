/**
 * Runs a replica's failover election. election.ts decides the next step, and this file executes it.
 *
 * The replica first schedules the election and sends its offset to the other replicas of its primary. At the start
 * time, it increments and persists the current epoch, then broadcasts FAILOVER_AUTH_REQUEST. With a quorum of votes, it
 * takes over the slots, persists the new configuration and announces it with a PONG.
 */

import { dropLostSlots } from '../lost-slots.js';
import type { ClusterState, Promotion } from '../cluster-state.js';
import {
  type Candidacy,
  cantFailoverMessage,
  ELECTION,
  electionDelay,
  judgeCandidacy,
  type NotPromoted,
  outranks,
} from './election.js';
import { packetFrom, sendPongs } from '../heartbeat.js';
import { updateHealth } from '../members/health.js';
import { sendTo } from '../members/links.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { StepContext } from '../step.js';
import { endManualFailover } from './manual-failover.js';

/** The minimum interval between two log lines with the same "unable to failover" reason. */
const RELOG_PERIOD_MS = 5 * 60_000;
const LOG_GRACE_MS = 5000; // logging starts this long plus one node timeout after FAIL

/**
 * Advances the election. If it needs no delay, one call both schedules the election and requests votes. Otherwise it
 * advances one step per tick or received vote.
 */
export function advanceElection(state: ClusterState, ctx: StepContext): void {
  if (state.durable !== null) return; // see durable/election.ts
  for (;;) {
    const input = candidacy(state, ctx.now);
    if (state.election !== null && input.ahead < state.election.ahead) recordProgress(state, ctx);
    if (state.election !== null) state.election.ahead = input.ahead;
    const judgement = judgeCandidacy(input, ctx.now);
    switch (judgement.next) {
      case 'wait':
        return logCantFailover(state, judgement.because, ctx);
      case 'schedule':
        scheduleElection(state, input, ctx);
        if (state.manualFailover === null && !input.isBestRanked) return;
        break;
      case 'yield':
        updateRank(state, judgement.rank, judgement.delayMs, ctx);
        break;
      case 'ask':
        if (input.isBestRanked && state.election!.startsAt !== ctx.now)
          ctx.log('notice', 'Now the best ranked replica. The election starts immediately.');
        return startElection(state, input, ctx);
      case 'ask-again':
        return requestVotes(state, input, ctx);
      case 'promote':
        return promoteByVotes(state, judgement.epoch, ctx);
      default:
        return judgement satisfies never;
    }
  }
}

export function candidacy(state: Readonly<ClusterState>, now: Millis): Candidacy {
  const { me, options, election, manualFailover } = state;
  const { nodeTimeoutMs, replicaValidityFactor, replicaPingPeriodMs } = options;
  const primary = state.table.primaryOf(me);
  const silentMs = now - (state.rescue?.dataAt ?? state.replicatedAt);
  const { rules } = state;
  const rank = rankOf(state);
  const ahead = primariesAhead(state, primary);
  const epoch = election?.epoch ?? Number.POSITIVE_INFINITY;
  return {
    role: me.role,
    noFailover: options.noFailover,
    primary: primary && {
      health: primary.health,
      slotCount: state.slotCount(primary),
      configEpoch: primary.configEpoch,
    },
    electsWithoutSlots: state.profile.shardFailovers,
    rescue: state.rescue !== null,
    data: state.data,
    halt: state.halt,
    isLoadingSnapshot: state.isLoadingSnapshot,
    betterSibling: state.data === 'synced' ? null : betterSibling(state, now),
    awaitedSibling: rules.scalesElectionDelay && primary !== null ? awaitedSibling(state, primary) : null,
    ahead,
    currentEpoch: state.currentEpoch,
    manual: manualFailover === null ? 'none' : manualFailover.agreed ? 'agreed' : 'wanted',
    // Detecting the failure takes one node timeout, so subtract that from the data age.
    dataAgeMs: silentMs > nodeTimeoutMs ? silentMs - nodeTimeoutMs : silentMs,
    dataAgeLimitMs:
      replicaValidityFactor === 0
        ? Number.POSITIVE_INFINITY
        : replicaPingPeriodMs + nodeTimeoutMs * replicaValidityFactor,
    election,
    rank,
    delayScale: rules.scalesElectionDelay ? Math.min(nodeTimeoutMs / ELECTION.fullDelayTimeoutMs, 1) : 1,
    isBestRanked:
      rules.bestReplicaStartsAtOnce && manualFailover === null && rank === 0 && ahead === 0 && areOffsetsFinal(state),
    isOutbid: rules.retriesWhenOutbid && state.voters().some(({ configEpoch }) => configEpoch >= epoch),
    quorum: state.quorum(),
    nodeTimeoutMs,
  };
}

/**
 * Records that another shard's failover is making progress. This restarts our wait for the failovers that are ordered
 * before ours.
 */
export function recordProgress(state: ClusterState, ctx: StepContext): void {
  if (state.election !== null) state.election.progressAt = ctx.now;
}

function scheduleElection(state: ClusterState, input: Candidacy, ctx: StepContext): void {
  const { ahead } = input;
  const rank = input.manual === 'none' ? input.rank : 0;
  const delayMs = electionDelay(input, state.random());
  const startsAt = ctx.now + delayMs;
  state.election = { startsAt, rank, ahead, progressAt: ctx.now, epoch: null, claimEpoch: 0, votes: new Set() };
  const position = state.wording.electionPosition({
    rank,
    ahead,
    offset: state.me.replOffset,
    announcedOffset: state.announcedOffset(),
  });
  if (input.isBestRanked)
    ctx.log('notice', 'This is the best ranked replica and can initiate the election immediately.');
  ctx.log('warning', `Start of election delayed for ${delayMs} milliseconds (${position}).`);
  sendPongs(state, siblingReplicas(state), ctx); // siblings need our offset to compute their ranks
}

function updateRank(state: ClusterState, rank: number, delayMs: Millis, ctx: StepContext): void {
  state.election!.startsAt += delayMs;
  state.election!.rank = rank;
  ctx.log('warning', `Replica rank fell to #${rank}, so the election starts ${delayMs} ms later.`);
}

/**
 * Starts the election in a new epoch. The election timeout is measured from now, so time spent waiting for other
 * replicas does not count.
 */
function startElection(state: ClusterState, input: Candidacy, ctx: StepContext): void {
  state.currentEpoch++;
  state.election!.epoch = state.currentEpoch;
  state.election!.startsAt = ctx.now;
  ctx.saveDurably(`a candidacy in epoch ${state.currentEpoch}`);
  ctx.log('warning', `Starting a failover: asking for votes in epoch ${state.currentEpoch}.`);
  requestVotes(state, input, ctx);
}

function requestVotes(state: ClusterState, { manual, rescue, isBestRanked }: Candidacy, ctx: StepContext): void {
  const request = packetFrom(state, 'FAILOVER_AUTH_REQUEST', { kind: 'empty' });
  state.election!.claimEpoch = request.sender.configEpoch;
  // The best ranked replica does not wait, so its request may reach a voter before the FAIL message does.
  if (manual !== 'none' || rescue || isBestRanked) request.sender.messageFlags |= MESSAGE_FLAG.forceAck;
  sendTo(state, state.table.members(), request, ctx);
}

/**
 * Counts a FAILOVER_AUTH_ACK as a vote. The ACK's header carries the epoch in which the vote was granted, so an ACK
 * with any other epoch belongs to another election and is ignored.
 */
export function onVote(state: ClusterState, voter: Node, epochOfVoter: number, ctx: StepContext): void {
  const epoch = state.election?.epoch ?? null;
  if (epoch === null || !state.isVoter(voter) || epochOfVoter !== epoch) return;
  state.election!.votes.add(voter.id);
  advanceElection(state, ctx);
}

/**
 * Promotes this replica after it has won the election. The winner counts as having voted for itself, so it cannot vote
 * for another replica in this epoch.
 */
function promoteByVotes(state: ClusterState, epoch: number, ctx: StepContext): void {
  state.lastVoteEpoch = Math.max(state.lastVoteEpoch, epoch);
  ctx.log('warning', 'Failover election won: this node is now the primary.');
  if (state.me.configEpoch < epoch) {
    state.me.configEpoch = epoch;
    ctx.log('warning', `configEpoch set to ${epoch}, the epoch of the election`);
  }
  replacePrimary(state, state.rescue ? 'rescue' : state.manualFailover ? 'manual' : 'failure', ctx);
}

/** Takes over our primary's slots. The caller has already given this node a winning config epoch. */
export function replacePrimary(state: ClusterState, cause: Promotion['cause'], ctx: StepContext): void {
  const { me } = state;
  const old = state.table.primaryOf(me);
  if (me.role === 'primary' || old === null) return;
  const votes = cause === 'takeover' ? [] : [...state.election!.votes];
  state.promotion = { cause, replaced: old.id, epoch: me.configEpoch, votes, quorum: state.quorum(), at: ctx.now };
  state.table.setPrimaryOf(me, null);
  state.following = null;
  state.election = null; // discards the votes, so that a later election starts from zero
  state.rescue = null;
  if (state.inheritance !== 'none') state.inheritance = state.data === 'synced' ? 'taken' : 'unproven';
  state.data = 'synced';
  for (const slot of state.slots.slotsOf(old.id)) state.assignSlot(slot, me);
  ctx.saveDurably(`primary in epoch ${me.configEpoch}`);
  ctx.emit({ kind: 'RoleChanged', role: 'primary' });
  dropLostSlots(state, ctx);
  updateHealth(state, ctx); // before the PONGs, which carry the cluster state
  sendPongs(state, state.table.members(), ctx);
  endManualFailover(state, ctx);
}

function siblingReplicas(state: Readonly<ClusterState>): Node[] {
  const primary = state.table.primaryOf(state.me);
  return primary === null ? [] : state.table.replicasOf(primary).filter((node) => node !== state.me);
}

/**
 * Returns this replica's rank: the number of sibling replicas with a higher replication offset. Our own offset
 * counts as we announce it. In Valkey, the smaller ID wins if the offsets are equal.
 */
function rankOf(state: Readonly<ClusterState>): number {
  const offset = state.announcedOffset();
  const winsTie = (node: Node): boolean => state.rules.ranksTiesById && node.id < state.me.id;
  const isBetter = (node: Node): boolean => node.replOffset > offset || (node.replOffset === offset && winsTie(node));
  const rivals = siblingReplicas(state).filter((node) => !node.noFailover);
  const rank = rivals.filter(isBetter).length;
  return state.decisions.replaceRank?.(rank, offset, rivals) ?? rank;
}

/** Returns true if this replica is synced, and all replicas of the shard have marked their primary FAIL. */
function areOffsetsFinal(state: Readonly<ClusterState>): boolean {
  const hasFailed = state.table.primaryOf(state.me)?.health === 'failed';
  const isSynced = state.data === 'synced' && state.me.replOffset > 0;
  return hasFailed && isSynced && siblingReplicas(state).every((node) => node.seesPrimaryFailed);
}

function awaitedSibling(state: Readonly<ClusterState>, primary: Node): NodeId | null {
  const me = { id: state.me.id, replOffset: state.announcedOffset() };
  // The primary was silent for a node timeout before it failed, so an offset from that period is final.
  const finalAt = primary.failedAt - state.options.nodeTimeoutMs;
  const mayBeBetter = (node: Node): boolean => outranks(node, me) || node.heardAt < finalAt;
  return (
    siblingReplicas(state).find((node) => node.health === 'ok' && !node.noFailover && mayBeBetter(node))?.id ?? null
  );
}

function betterSibling(state: Readonly<ClusterState>, now: Millis): Candidacy['betterSibling'] {
  const offset = state.announcedOffset();
  const fits = (node: Node): boolean => node.health === 'ok' && !node.noFailover && node.replOffset > offset;
  const sibling = siblingReplicas(state).find(fits);
  const failedAt = state.rescue?.since ?? state.table.primaryOf(state.me)?.failedAt ?? now;
  return sibling ? { id: sibling.id, offset: sibling.replOffset, failedForMs: now - failedAt } : null;
}

/**
 * Counts the unreachable primaries that have an eligible replica and a smaller ID than our primary. Valkey compares
 * shard IDs instead. PFAIL primaries are included, because they are likely to be marked FAIL soon.
 */
function primariesAhead(state: Readonly<ClusterState>, mine: Node | null): number {
  if (mine === null) return 0;
  const idOf = (node: Node): string => (state.rules.ordersByShardId ? state.shardIdOf(node) : node.id);
  const isAhead = (node: Node): boolean => node.health !== 'ok' && idOf(node) < idOf(mine) && state.isVoter(node);
  const isEligible = (node: Node): boolean => node.health === 'ok' && !node.noFailover;
  return state.table.all().filter((node) => isAhead(node) && state.table.replicasOf(node).some(isEligible)).length;
}

function logCantFailover(state: ClusterState, because: NotPromoted, ctx: StepContext): void {
  const message = cantFailoverMessage(because);
  const primary = state.table.primaryOf(state.me);
  const isNew = state.cantFailoverReason !== message;
  state.cantFailoverReason = message;
  if (message === null || primary === null) return;
  if (!isNew && ctx.now - state.cantFailoverLoggedAt < RELOG_PERIOD_MS) return;
  if (because.why === 'replication-halted' && primary.health !== 'failed' && state.rescue === null) return;
  const failedForMs = ctx.now - primary.failedAt;
  if (primary.health === 'failed' && failedForMs < state.options.nodeTimeoutMs + LOG_GRACE_MS) return;
  state.cantFailoverLoggedAt = ctx.now;
  ctx.log('warning', `Currently unable to failover: ${message}`);
}
