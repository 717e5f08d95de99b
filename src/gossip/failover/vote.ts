/**
 * Decides whether this primary votes for a replica.
 *
 *    replica                                    primary (voter)
 *       │  FAILOVER_AUTH_REQUEST, epoch e            │
 *       ├───────────────────────────────────────────▶│ decideVote
 *       │                                            │ granted: Save, then
 *       │◀───────────────────────────────────────────┤ FAILOVER_AUTH_ACK
 *       │                                            │ refused: no reply
 *
 * A refusal is never sent, so the candidate only sees silence. The refusal is returned as a value, which the caller
 * logs and keeps for CLUSTER EXPLAIN.
 *
 * The decision is pure: the Ballot has all of its inputs.
 */

import type { Millis, NodeId, Role } from '../node-table.js';

export interface Ballot {
  voter: { role: Role; slotCount: number; currentEpoch: number; lastVoteEpoch: number };
  candidate: { id: NodeId; role: Role };
  /** The candidate's primary, as the voter sees it. */
  primary: { failed: boolean; votedAgoMs: Millis } | null;
  request: { currentEpoch: number; configEpoch: number; forced: boolean };
  /** A slot that the candidate claims but whose owner has a higher config epoch. */
  newerOwner: { slot: number; configEpoch: number } | null;
  nodeTimeoutMs: Millis;
  /**
   * Valkey never pauses. Under its rules, sextet pauses only for a candidate that ranks below the replica that has our
   * vote. That replica may be slow to announce its victory, and would be replaced by one with less data.
   */
  pausesAfterVote: boolean;
}

export type VoteRefusal =
  | { why: 'voter-has-no-vote' }
  | { why: 'request-is-old'; requestEpoch: number; currentEpoch: number }
  | { why: 'already-voted'; epoch: number }
  | { why: 'candidate-is-primary' }
  | { why: 'primary-unknown' }
  | { why: 'primary-is-up' }
  | { why: 'voted-recently'; waitMs: Millis }
  | { why: 'slot-claim-is-old'; slot: number; ownerEpoch: number; requestEpoch: number }
  | { why: 'exercise-rule' }; // only from a replacement: see decisions.ts

export type VoteVerdict = { granted: true; epoch: number } | { granted: false; refusal: VoteRefusal };

/** After voting for a replica, a voter refuses all replicas of the same primary for this many node timeouts. */
const REVOTE_PAUSE = 2;

/**
 * Grants or refuses a vote. If several refusal reasons apply, the first one is returned. Safety depends on the
 * `already-voted` check, because one vote per epoch means at most one winner per epoch. The `voted-recently` check keeps
 * a sibling from overruling the winner in the next epoch.
 */
export function decideVote(ballot: Ballot): VoteVerdict {
  const { voter, candidate, primary, request, newerOwner } = ballot;

  if (voter.role === 'replica' || voter.slotCount === 0) return refuse({ why: 'voter-has-no-vote' });
  if (request.currentEpoch < voter.currentEpoch) {
    return refuse({ why: 'request-is-old', requestEpoch: request.currentEpoch, currentEpoch: voter.currentEpoch });
  }
  if (voter.lastVoteEpoch >= voter.currentEpoch) return refuse({ why: 'already-voted', epoch: voter.currentEpoch });

  if (candidate.role === 'primary') return refuse({ why: 'candidate-is-primary' });
  if (primary === null) return refuse({ why: 'primary-unknown' });
  if (!primary.failed && !request.forced) return refuse({ why: 'primary-is-up' });

  const waitMs = ballot.nodeTimeoutMs * REVOTE_PAUSE - primary.votedAgoMs;
  if (ballot.pausesAfterVote && waitMs > 0) return refuse({ why: 'voted-recently', waitMs });
  if (newerOwner !== null) {
    return refuse({
      why: 'slot-claim-is-old',
      slot: newerOwner.slot,
      ownerEpoch: newerOwner.configEpoch,
      requestEpoch: request.configEpoch,
    });
  }
  return { granted: true, epoch: voter.currentEpoch };
}

/** The text that Redis logs after "Failover auth denied to <id>: ". It logs nothing for `voter-has-no-vote`. */
export function describeRefusal(refusal: VoteRefusal): string {
  switch (refusal.why) {
    case 'voter-has-no-vote':
      return 'this node is not a primary with slots';
    case 'request-is-old':
      return `reqEpoch (${refusal.requestEpoch}) < curEpoch(${refusal.currentEpoch})`;
    case 'already-voted':
      return `already voted for epoch ${refusal.epoch}`;
    case 'candidate-is-primary':
      return 'it is a master node';
    case 'primary-unknown':
      return "I don't know its master";
    case 'primary-is-up':
      return 'its master is up';
    case 'voted-recently':
      return `a recent vote for the same shard blocks another for ${refusal.waitMs} ms`;
    case 'slot-claim-is-old':
      return `slot ${refusal.slot} epoch (${refusal.ownerEpoch}) > reqEpoch (${refusal.requestEpoch})`;
    case 'exercise-rule':
      return 'the function written for the exercise refused';
  }
}

function refuse(refusal: VoteRefusal): VoteVerdict {
  return { granted: false, refusal };
}
