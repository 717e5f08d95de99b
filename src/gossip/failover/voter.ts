/**
 * Handles FAILOVER_AUTH_REQUEST (Redis' `clusterSendFailoverAuthIfNeeded`): collects the inputs, lets vote.ts decide,
 * persists the vote and then sends it.
 *
 * A refusal is logged and kept for CLUSTER EXPLAIN, but never sent. The candidate times out and retries. Only a
 * candidate with an outdated slot claim gets a response, an UPDATE.
 */

import { slotsIn } from '../../slots/slot-set.js';
import type { ClusterState } from '../cluster-state.js';
import { packetFrom, updatePacket } from '../heartbeat.js';
import { sendTo } from '../members/links.js';
import { recordProgress } from './candidate.js';
import { outranks } from './election.js';
import type { Millis, Node } from '../node-table.js';
import type { Packet } from '../bus/packet-codec.js';
import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { StepContext } from '../step.js';
import { type Ballot, decideVote, describeRefusal, type VoteRefusal } from './vote.js';

export function onVoteRequest(state: ClusterState, candidate: Node, packet: Packet, ctx: StepContext): void {
  if (candidate.primaryId !== state.me.primaryId) recordProgress(state, ctx);
  const ballot = ballotFor(state, candidate, packet, ctx.now);
  const verdict = (state.decisions.decideVote ?? decideVote)(ballot);
  state.verdicts.set(candidate.id, { verdict, epoch: packet.sender.currentEpoch, at: ctx.now });
  if (!verdict.granted) return denyVote(state, candidate, verdict.refusal, ctx);
  state.lastVoteEpoch = verdict.epoch;
  const primary = state.table.primaryOf(candidate)!; // decideVote refuses if the primary is unknown
  primary.votedAt = ctx.now;
  primary.votedFor = candidate.id;
  ctx.saveDurably(`a vote in epoch ${verdict.epoch}`);
  sendTo(state, [candidate], packetFrom(state, 'FAILOVER_AUTH_ACK', { kind: 'empty' }), ctx);
  ctx.log('warning', `Failover auth granted: ${candidate.id} gets the vote of epoch ${verdict.epoch}`);
}

/**
 * Logs a refused vote. A candidate that claims slots with an outdated config epoch cannot win until it learns the newer
 * epoch, so we also send it an UPDATE.
 */
function denyVote(state: ClusterState, candidate: Node, refusal: VoteRefusal, ctx: StepContext): void {
  if (refusal.why === 'voter-has-no-vote') return;
  ctx.log('warning', `Failover auth denied to ${candidate.id}: ${describeRefusal(refusal)}`);
  const owner = refusal.why === 'slot-claim-is-old' ? state.ownerOf(refusal.slot) : null;
  if (owner !== null) sendTo(state, [candidate], updatePacket(state, owner), ctx);
}

function ballotFor(state: ClusterState, candidate: Node, { sender: request }: Packet, now: Millis): Ballot {
  const { me, currentEpoch, lastVoteEpoch } = state;
  const primary = state.table.primaryOf(candidate);
  const forced = (request.messageFlags & MESSAGE_FLAG.forceAck) !== 0;
  const rival = state.table.get(primary?.votedFor ?? '');
  const isOutranked = rival?.primaryId === candidate.primaryId && outranks(rival, candidate);
  return {
    voter: { role: me.role, slotCount: state.slotCount(me), currentEpoch, lastVoteEpoch },
    candidate,
    primary: primary && { failed: primary.health === 'failed', votedAgoMs: now - primary.votedAt },
    request: { ...request, forced },
    newerOwner: newerOwnerOf(state, request.slots, request.configEpoch),
    nodeTimeoutMs: state.options.nodeTimeoutMs,
    pausesAfterVote: state.rules.pausesAfterVote || (isOutranked && !forced),
  };
}

function newerOwnerOf(state: ClusterState, claimed: Uint8Array, configEpoch: number): Ballot['newerOwner'] {
  for (const slot of slotsIn(claimed)) {
    const owner = state.isUnclaimed(slot) ? null : state.ownerOf(slot);
    if (owner && owner.configEpoch > configEpoch) return { slot, configEpoch: owner.configEpoch };
  }
  return null;
}
