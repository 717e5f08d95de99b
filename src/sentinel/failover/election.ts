/**
 * The election of the sentinel that leads a failover. Each sentinel has one vote per primary and epoch. A leader needs
 * the quorum and a majority of all known sentinels, so an epoch has at most one leader and a minority has none.
 */
import type { Reply } from '../../resp/reply-parser.js';
import { raiseEpoch } from '../instances.js';
import { isAwaiting, send } from '../links.js';
import { type Peer, type Primary, type Vote, votesNeeded } from '../model.js';
import { textOf } from '../monitor.js';
import type { State } from '../state.js';

/** The range of the random delay that keeps sentinels from starting their next elections at the same time. */
export const MAX_DESYNC_MS = 1000;
/** A peer's answer counts for this many ask periods. */
const ANSWER_VALIDITY = 5;

/** Votes for a candidate, unless this sentinel has voted in that epoch or knows a later one. */
export function vote(state: State, primary: Primary, epoch: bigint, candidate: string): void {
  raiseEpoch(state, primary, epoch);
  if (primary.vote.epoch < epoch && state.currentEpoch === epoch) {
    primary.vote = { leader: candidate, epoch, isSaved: false };
    // The candidate gets time to finish its failover before this sentinel starts one.
    primary.lastElectionAt = state.now + state.environment.random() * MAX_DESYNC_MS;
  }
  const given = primary.vote;
  if (given.isSaved) return;
  state.save((isSaved) => {
    if (!isSaved || given.isSaved) return;
    given.isSaved = true;
    state.emitText('warning', '+vote-for-leader', `${given.leader} ${given.epoch}`, primary);
  });
}

export interface Tally {
  /** `split` means that no candidate can win, whatever the remaining sentinels do. */
  readonly outcome: 'won' | 'open' | 'split';
  readonly votes: number;
  readonly rivalVotes: number;
  readonly needed: number;
}

/** Counts the votes of an epoch for the candidate `myId`. */
export function tally(primary: Primary, myId: string, epoch: bigint): Tally {
  const ballots: Omit<Vote, 'isSaved'>[] = primary.peers.map((peer) => ({
    leader: peer.leader,
    epoch: peer.leaderEpoch,
  }));
  if (primary.vote.isSaved) ballots.push(primary.vote);
  const counts = new Map<string, number>();
  let unknown = primary.peers.length + 1;
  for (const { leader, epoch: votedIn } of ballots) {
    if (leader === null || votedIn !== epoch) continue;
    counts.set(leader, (counts.get(leader) ?? 0) + 1);
    unknown--;
  }
  const votes = counts.get(myId) ?? 0;
  counts.delete(myId);
  const rivalVotes = Math.max(0, ...counts.values());
  const needed = votesNeeded(primary);
  const isSplit = rivalVotes > 0 && Math.max(votes, rivalVotes) + unknown < needed;
  return { outcome: votes >= needed ? 'won' : isSplit ? 'split' : 'open', votes, rivalVotes, needed };
}

export function hasAnswered({ now, periods }: State, peer: Peer): boolean {
  return now - peer.answeredAt <= periods['ask-period'] * ANSWER_VALIDITY;
}

/** Asks the other sentinels whether the primary is down, and for their votes if this sentinel is a candidate. */
export function askPeers(state: State, primary: Primary): void {
  const askMs = state.periods['ask-period'];
  const isCandidate = primary.failover?.state === 'wait_start';
  for (const peer of primary.peers) {
    if (!hasAnswered(state, peer)) {
      peer.seesPrimaryDown = false;
      peer.leader = null;
    }
    const isDue = (primary.downAt !== null || isCandidate) && state.now - peer.askedAt >= askMs;
    if (isDue && !isAwaiting(peer, 'SENTINEL')) ask(state, peer);
  }
}

export function ask(state: State, peer: Peer): void {
  if (peer.link.command?.isUp !== true) return;
  const { address, failover, generation, vote: own } = peer.primary;
  const isCandidate = failover !== null && own.isSaved && own.epoch === failover.epoch;
  const ballot = isCandidate ? [String(failover.epoch), state.myId] : [String(state.currentEpoch), '*'];
  peer.askedAt = state.now;
  send(
    state,
    peer,
    ['SENTINEL', 'is-master-down-by-addr', state.hostOf(address), `${address.port}`, ...ballot],
    (reply) => {
      if (peer.primary.generation === generation) onAnswer(state, peer, reply);
    },
  );
}

function onAnswer(state: State, peer: Peer, reply: Reply): void {
  if (!Array.isArray(reply) || reply.length !== 3) return;
  const [isDown, leaderBytes, epoch] = reply as readonly Reply[];
  const leader = textOf(leaderBytes);
  if (typeof isDown !== 'number' || leader === null || (typeof epoch !== 'number' && typeof epoch !== 'bigint')) return;
  peer.answeredAt = state.now;
  peer.seesPrimaryDown = isDown === 1;
  if (leader === '*') return;
  if (peer.leaderEpoch !== BigInt(epoch)) state.log('warning', `${peer.runId} voted for ${leader} ${epoch}`);
  peer.leader = leader;
  peer.leaderEpoch = BigInt(epoch);
}
