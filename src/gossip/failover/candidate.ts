/**
 * Runs a replica's election. election.ts decides the next step, and this file executes it.
 *
 *   wait       log the reason, rate-limited
 *   schedule   set the start time, and send our offset to the sibling replicas
 *   yield      add delay for a worse replica rank
 *   ask        increment the current epoch, Save, broadcast FAILOVER_AUTH_REQUEST
 *   promote    take the slots, Save, RoleChanged, broadcast PONG
 */

import type { ClusterState } from '../cluster-state.js';
import { type Candidacy, complaintOf, ELECTION, judgeCandidacy, type NotPromoted } from './election.js';
import { packetFrom, tell } from '../heartbeat.js';
import { reviewHealth } from '../members/health.js';
import { sendTo } from '../members/links.js';
import type { Millis, Node } from '../node-table.js';
import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { Turn } from '../turn.js';
import { endManualFailover } from './manual-failover.js';

/** The interval at which the same reason is logged again. Nothing is logged while a failover may still be quick. */
const COMPLAINT_PAUSE_MS = 5 * 60_000;
const COMPLAINT_GRACE_MS = 5000; // plus the node timeout, counted from the FAIL

/**
 * Advances the election. A manual failover is scheduled and requests votes in one call. An automatic one advances by
 * one step per tick or vote.
 */
export function pursueElection(state: ClusterState, turn: Turn): void {
  for (;;) {
    const facts = candidacy(state, turn.now);
    if (state.election !== null && facts.ahead < state.election.ahead) noteProgress(state, turn);
    if (state.election !== null) state.election.ahead = facts.ahead;
    const judgement = judgeCandidacy(facts, turn.now);
    switch (judgement.next) {
      case 'wait':
        return complain(state, judgement.because, turn);
      case 'schedule':
        scheduleElection(state, turn);
        if (state.manualFailover === null) return;
        break;
      case 'yield':
        yieldTo(state, judgement.rank, judgement.delayMs, turn);
        break;
      case 'ask':
        return stand(state, turn);
      case 'ask-again':
        return askForVotes(state, turn);
      case 'promote':
        return promoteByVotes(state, judgement.epoch, turn);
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
  return {
    role: me.role,
    noFailover: options.noFailover,
    primary: primary && {
      health: primary.health,
      slotCount: state.slotCount(primary),
      configEpoch: primary.configEpoch,
    },
    rescue: state.rescue !== null,
    data: state.data,
    halt: state.halt,
    betterFellow: state.data === 'synced' ? null : betterFellow(state, now),
    ahead: primariesAhead(state, primary),
    currentEpoch: state.currentEpoch,
    manual: manualFailover === null ? 'none' : manualFailover.agreed ? 'agreed' : 'wanted',
    // Detecting the failure takes one node timeout, so that much does not count towards the data age.
    dataAgeMs: silentMs > nodeTimeoutMs ? silentMs - nodeTimeoutMs : silentMs,
    dataAgeLimitMs:
      replicaValidityFactor === 0
        ? Number.POSITIVE_INFINITY
        : replicaPingPeriodMs + nodeTimeoutMs * replicaValidityFactor,
    election,
    rank: rankOf(state),
    quorum: state.quorum(),
    nodeTimeoutMs,
  };
}

/** Records that another primary's failover is progressing, which restarts our wait for the primaries ahead. */
export function noteProgress(state: ClusterState, turn: Turn): void {
  if (state.election !== null) state.election.progressAt = turn.now;
}

function scheduleElection(state: ClusterState, turn: Turn): void {
  const manual = state.manualFailover !== null;
  const rank = manual ? 0 : rankOf(state);
  const chanceMs = Math.floor(state.random() * ELECTION.jitterMs);
  const delayMs = manual ? 0 : ELECTION.settleMs + chanceMs + rank * ELECTION.perRankMs;
  const ahead = primariesAhead(state, state.table.primaryOf(state.me));
  const startsAt = turn.now + delayMs;
  state.election = { startsAt, rank, ahead, progressAt: turn.now, epoch: null, claimEpoch: 0, votes: new Set() };
  const { replOffset } = state.me;
  turn.log('warning', `Start of election delayed for ${delayMs} milliseconds (rank #${rank}, offset ${replOffset}).`);
  tell(state, fellowReplicas(state), turn); // they compute their ranks from our offset
}

function yieldTo(state: ClusterState, rank: number, delayMs: Millis, turn: Turn): void {
  state.election!.startsAt += delayMs;
  state.election!.rank = rank;
  turn.log('warning', `Replica rank updated to #${rank}, added ${delayMs} milliseconds of delay.`);
}

/**
 * Starts the election in a new epoch. The election timeout runs from now, however long we waited for other replicas.
 */
function stand(state: ClusterState, turn: Turn): void {
  state.currentEpoch++;
  state.election!.epoch = state.currentEpoch;
  state.election!.startsAt = turn.now;
  turn.saveDurably(`a candidacy in epoch ${state.currentEpoch}`);
  turn.log('warning', `Starting a failover election for epoch ${state.currentEpoch}.`);
  askForVotes(state, turn);
}

function askForVotes(state: ClusterState, turn: Turn): void {
  const request = packetFrom(state, 'FAILOVER_AUTH_REQUEST', { kind: 'empty' });
  state.election!.claimEpoch = request.sender.configEpoch;
  if (state.manualFailover !== null || state.rescue !== null) request.sender.messageFlags |= MESSAGE_FLAG.forceAck;
  sendTo(state, state.table.members(), request, turn);
}

/**
 * Counts a FAILOVER_AUTH_ACK. A voter sends it in the step that grants the vote, so the header has the epoch of the
 * vote. An ACK from any other epoch belongs to another election.
 */
export function onVote(state: ClusterState, voter: Node, epochOfVoter: number, turn: Turn): void {
  const epoch = state.election?.epoch ?? null;
  if (epoch === null || !state.isVoter(voter) || epochOfVoter !== epoch) return;
  state.election!.votes.add(voter.id);
  pursueElection(state, turn);
}

/** Promotes this replica after it won. It counts as having voted for itself, so it cannot vote again in this epoch. */
function promoteByVotes(state: ClusterState, epoch: number, turn: Turn): void {
  state.lastVoteEpoch = Math.max(state.lastVoteEpoch, epoch);
  turn.log('warning', "Failover election won: I'm the new master.");
  if (state.me.configEpoch < epoch) {
    state.me.configEpoch = epoch;
    turn.log('warning', `configEpoch set to ${epoch} after successful failover`);
  }
  replacePrimary(state, turn);
}

/** Takes over our primary's slots. The caller has already given this node a winning config epoch. */
export function replacePrimary(state: ClusterState, turn: Turn): void {
  const { me } = state;
  const old = state.table.primaryOf(me);
  if (me.role === 'primary' || old === null) return;
  state.table.setPrimaryOf(me, null);
  state.following = null;
  state.election = null; // discards the votes, so that a later election starts from zero
  state.rescue = null;
  state.inheritance = state.data === 'synced' ? 'taken' : 'unproven';
  state.data = 'synced';
  for (const slot of state.slots.slotsOf(old.id)) state.giveSlot(slot, me);
  turn.saveDurably(`primary in epoch ${me.configEpoch}`);
  turn.emit({ kind: 'RoleChanged', role: 'primary' });
  reviewHealth(state, turn); // before the PONGs, which carry the cluster state
  tell(state, state.table.members(), turn);
  endManualFailover(state, turn);
}

function fellowReplicas(state: Readonly<ClusterState>): Node[] {
  const primary = state.table.primaryOf(state.me);
  return primary === null ? [] : state.table.replicasOf(primary).filter((node) => node !== state.me);
}

/**
 * The replica rank: the number of sibling replicas with a higher offset. Our offset counts as 0 until we have synced.
 */
function rankOf(state: Readonly<ClusterState>): number {
  const offset = state.announcedOffset();
  return fellowReplicas(state).filter((node) => !node.noFailover && node.replOffset > offset).length;
}

function betterFellow(state: Readonly<ClusterState>, now: Millis): Candidacy['betterFellow'] {
  const fits = (node: Node): boolean => node.health === 'ok' && !node.noFailover && node.replOffset > 0;
  const fellow = fellowReplicas(state).find(fits);
  const failedAt = state.rescue?.since ?? state.table.primaryOf(state.me)?.failedAt ?? now;
  return fellow ? { id: fellow.id, offset: fellow.replOffset, failedForMs: now - failedAt } : null;
}

/**
 * Counts the unreachable primaries that have a smaller ID than ours and an eligible replica. PFAIL counts too, because
 * FAIL is likely to follow.
 */
function primariesAhead(state: Readonly<ClusterState>, mine: Node | null): number {
  if (mine === null) return 0;
  const isAhead = (node: Node): boolean => node.health !== 'ok' && node.id < mine.id && state.isVoter(node);
  const canStand = (node: Node): boolean => node.health === 'ok' && !node.noFailover;
  return state.table.all().filter((node) => isAhead(node) && state.table.replicasOf(node).some(canStand)).length;
}

function complain(state: ClusterState, because: NotPromoted, turn: Turn): void {
  const words = complaintOf(because);
  const primary = state.table.primaryOf(state.me);
  const isNews = state.complaint !== words;
  state.complaint = words;
  if (words === null || primary === null) return;
  if (!isNews && turn.now - state.complainedAt < COMPLAINT_PAUSE_MS) return;
  if (because.why === 'replication-halted' && primary.health !== 'failed' && state.rescue === null) return;
  const failedForMs = turn.now - primary.failedAt;
  if (primary.health === 'failed' && failedForMs < state.options.nodeTimeoutMs + COMPLAINT_GRACE_MS) return;
  state.complainedAt = turn.now;
  turn.log('warning', `Currently unable to failover: ${words}`);
}
