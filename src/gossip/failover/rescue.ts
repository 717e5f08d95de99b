/**
 * An empty primary must not wipe its replicas.
 *
 *   primary P holds keys ── is killed ── is started again, without a file, before anybody marked it FAIL
 *   replica R asks for a sync: P offers a new history without a single key. A copy of it would be the end of the data.
 *   Here R refuses, and stands for election instead, with the flag that a failover by order has: voters need no FAIL.
 *   R wins, P follows R, and gets the data back.
 *
 * The wire is that of 7.0: voters of any make understand. Refusals are limited to few cases, because a replica that
 * does not follow is a danger, too. It must be the very primary we were in step with; a history that shares nothing
 * with ours; no key in it at all, and keys here. A FLUSHALL is not that (its history goes on), nor is a primary that
 * was elected, nor one that loaded its file. An operator who wants the emptiness says CLUSTER REPLICATE once more, or
 * has set `cluster-replica-no-failover`.
 *
 * The same holds for a node that was primary itself, or follows the heir of its primary: it was never in step with this
 * one, but an heir has the data of its predecessor. Here a shared history may be forgotten by two failovers with a
 * FLUSHALL between them, so there is one more condition: an offset behind ours, as only a restart makes it.
 *
 * An heir may be rightly empty, too: its clients have deleted all keys, and then it was restarted. The data that the
 * old primary still has must not come back. So an heir that was in step with the primary it replaced, and has no key
 * left, notes its config epoch (`emptiedEpoch` in nodes.conf). With an empty snapshot it tells that epoch: data of an
 * older one was deleted for ever, and a node that still has some copies the emptiness. An heir that has lost its memory
 * has no such note. One case is left open: a replica that was in step with this very primary, and cut off while
 * everything was deleted. Its data is of the same epoch, as are keys that were written after that, so it keeps them.
 *
 * Nor is a primary copied that was marked FAIL and comes back with an older file, while its replica stands for
 * election: it would win with what is left after the copy. If nobody wins, FAIL ends after two node timeouts, and R
 * follows.
 */

import type { ClusterState } from '../cluster-state.js';
import type { DataKind } from './election.js';
import type { NodeId } from '../node-table.js';
import type { Turn } from '../turn.js';
import { giveUpAtNewStream } from './manual-failover.js';

/** A full sync that a primary offers, once it is known whether any key comes with it. */
export interface ResyncOffer {
  /** Whether one of the primary's two replication ids is that of our data. */
  history: 'shared' | 'unknown';
  keysOffered: number;
  keysHeld: number;
  offsetOffered: number;
  offsetHeld: number;
  /** The config epoch in which the primary's shard had no key left, 0 where it tells of none. */
  emptiedEpoch: number;
}

export type ResyncVerdict =
  | { may: true; because: 'not-a-replica' | 'history-shared' | 'keys-offered' | 'nothing-to-lose' }
  | { may: true; because: 'rightly-empty' | 'another-primary' | 'primary-has-no-slots' | 'failover-switched-off' }
  | { may: false; why: 'primary-is-empty' | 'primary-has-failed'; primaryId: NodeId; keysHeld: number };

export interface ResyncFacts extends ResyncOffer {
  primary: { id: NodeId; slotCount: number; failed: boolean } | null;
  syncedWith: NodeId | null;
  data: DataKind;
  /** The config epoch of our data, if it is that of an earlier primary. */
  dataEpoch: number;
  noFailover: boolean;
}

export function judgeResync(facts: ResyncFacts): ResyncVerdict {
  const { primary, keysHeld } = facts;
  if (primary === null) return { may: true, because: 'not-a-replica' };
  if (facts.history === 'shared') return { may: true, because: 'history-shared' };
  if (facts.keysOffered > 0 && !primary.failed) return { may: true, because: 'keys-offered' };
  if (keysHeld === 0) return { may: true, because: 'nothing-to-lose' };
  if (facts.syncedWith !== primary.id && facts.emptiedEpoch > facts.dataEpoch)
    return { may: true, because: 'rightly-empty' };
  if (facts.syncedWith !== primary.id && !isForgetfulHeir(facts)) return { may: true, because: 'another-primary' };
  if (primary.slotCount === 0) return { may: true, because: 'primary-has-no-slots' };
  if (facts.noFailover) return { may: true, because: 'failover-switched-off' };
  return {
    may: false,
    why: primary.failed ? 'primary-has-failed' : 'primary-is-empty',
    primaryId: primary.id,
    keysHeld,
  };
}

/**
 * Whether the primary is an heir that has lost the data of our shard. The heir went on from the data that we have, and
 * offsets only grow.
 */
function isForgetfulHeir({ data, keysOffered, offsetOffered, offsetHeld }: ResyncFacts): boolean {
  return data === 'of-shard' && keysOffered === 0 && offsetOffered < offsetHeld;
}

export function describeRescue({ keysHeld }: { keysHeld: number }): string {
  return `my primary came back without any data, I keep my ${keysHeld} keys and stand for election`;
}

/**
 * Notes the epoch in which a primary has lost all keys to its clients; called on each tick. Keys must have been seen
 * first: an heir without any may follow one that lost them.
 */
export function noteEmptied(state: ClusterState, keysHeld: number, turn: Turn): void {
  if (state.inheritance === 'taken') state.inheritance = keysHeld > 0 ? 'seen' : 'unproven';
  const { configEpoch } = state.me;
  if (state.inheritance !== 'seen' || keysHeld > 0 || state.emptiedEpoch === configEpoch) return;
  state.emptiedEpoch = configEpoch;
  turn.save('all keys of the shard are gone');
}

/** Answers replication, which asks before it gives up its data. */
export function onResyncOffered(state: ClusterState, offer: ResyncOffer, turn: Turn): void {
  const primary = state.me.role === 'replica' ? state.table.primaryOf(state.me) : null;
  const verdict = judgeResync({
    ...offer,
    primary: primary && { id: primary.id, slotCount: state.slotCount(primary), failed: primary.health === 'failed' },
    syncedWith: state.syncedWith,
    data: state.data,
    dataEpoch: state.dataEpoch,
    noFailover: state.options.noFailover,
  });
  turn.emit({ kind: 'Resync', verdict });
  giveUpAtNewStream(state, turn);
  if (verdict.may) {
    state.rescue = null;
    return;
  }
  if (state.rescue !== null || verdict.why === 'primary-has-failed') return; // the election is on already
  // Data from our own file counts from our start: where both were restarted, it is all that the shard has left.
  const dataAt = Math.max(state.replicatedAt, state.ledUntil, state.me.createdAt);
  state.rescue = { since: turn.now, keysHeld: verdict.keysHeld, dataAt };
  const words = `My master ${verdict.primaryId} was restarted without data: I keep my ${verdict.keysHeld} keys`;
  turn.log('warning', `${words} and ask to replace it.`);
}
