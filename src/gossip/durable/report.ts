/** Says whether a shard can serve, and why not, for INFO, CLUSTER EXPLAIN and the metrics. */
import { formatRanges } from '../../slots/slot-set.js';
import type { ExplainValue } from '../operator/explain.js';
import { isPending } from './exchange.js';
import { acknowledgers } from './leader.js';
import { lists, majorityOf, type ShardRecord } from './record.js';
import type { DurableState, StoredShard } from './state.js';

/** Programs depend on these codes. */
export const SHARD_STATES = [
  'serving',
  'no-shard',
  'loading',
  'awaiting-replica',
  'awaiting-majority',
  'electing',
  'no-leader',
  'slots-contested',
] as const;

export type ShardVerdict = [why: (typeof SHARD_STATES)[number], words: string];

/** A replica that takes this long to echo is reported. */
const NOTICEABLE_TICKS = 3;

export function judgeOwnShard(state: DurableState): ShardVerdict {
  const { own, leadership, candidacy, contested } = state;
  if (state.copy === null) return ['loading', 'this node is loading its data'];
  if (own === undefined) return ['no-shard', 'this node is not in a shard yet'];
  const { record } = own;
  const outOf = `of ${record.voters.length} voters; it needs ${majorityOf(record)}`;
  if (candidacy !== null) return ['electing', `this node runs for election and has ${candidacy.votes.size} ${outOf}`];
  if (leadership === null) return judgeShard(state, record);
  if (contested.length > 0) {
    const advice = 'CLUSTER DELSLOTS on this node gives them up, and deletes its keys in them';
    return ['slots-contested', `another shard also has the slots ${formatRanges(contested)}; ${advice}`];
  }
  const { rounds } = leadership;
  const late = [...rounds.followers.values()].find(
    (each) => each.awaitedAfter !== null && (each.link === 'closed' || rounds.lags(each, NOTICEABLE_TICKS)),
  );
  if (isPending(own) && (late !== undefined || !state.isServing))
    return ['awaiting-majority', `a new shard record has reached ${acknowledgers(state, record).length} ${outOf}`];
  if (late !== undefined) return ['awaiting-replica', `replies are withheld until ${late.node} answers or is removed`];
  return judgeShard(state, record);
}

function judgeShard(state: DurableState, record: ShardRecord): ShardVerdict {
  const { primary, term, inSync } = record;
  const hasResigned = state.hasResigned(record);
  if (!hasResigned && state.isReachable(primary)) return ['serving', `${primary} leads term ${term}`];
  const myId = state.cluster.me.id;
  const holders = inSync.flatMap(({ node }) => (node === myId && !lists(record, state.copy) ? [] : node));
  const needs =
    holders.length === 0
      ? 'no copy with every acknowledged write is left'
      : `an election needs ${majorityOf(record)} voters and the intact data of ${holders.join(' or ')}`;
  const cause = `${primary} ${hasResigned ? 'has restarted or stepped down' : 'is unreachable'}`;
  const advice = 'CLUSTER FAILOVER TAKEOVER makes a node of the shard serve what it has, and may lose writes';
  return ['no-leader', `${cause}, and ${needs}. ${advice}`];
}

/** Returns why this primary must answer CLUSTERDOWN, or null. During a manual failover, commands wait instead. */
export function reasonNotToServe(state: DurableState): string | null {
  const { me, manualFailover } = state.cluster;
  if (me.role !== 'primary' || manualFailover?.by || (state.isServing && state.contested.length === 0)) return null;
  return judgeOwnShard(state)[1];
}

export function explainDurability(state: DurableState): ExplainValue {
  const [why, words] = judgeOwnShard(state);
  const shards = [...state.shards.values()].filter((each) => each === state.own || each.record.slots.length > 0);
  return new Map<string, ExplainValue>([
    ['shard', state.shardId],
    ['copy', state.copy],
    ['reason', why],
    ['words', words],
    ['shards', shards.map((shard) => explainShard(state, shard))],
  ]);
}

function explainShard(state: DurableState, shard: StoredShard): ExplainValue {
  const [why, words] = shard === state.own ? judgeOwnShard(state) : judgeShard(state, shard.record);
  const record = shard.committed ?? shard.record;
  return new Map<string, ExplainValue>([
    ['shard', record.shard],
    ['term', record.term],
    ['version', record.version],
    ['primary', record.primary],
    ['in-sync', record.inSync.map(({ node, copy }) => new Map(Object.entries({ node, copy })))],
    ['voters', record.voters],
    ['slots', formatRanges(record.slots)],
    ['handoffs', record.transfers.map((each) => `${each.state} ${formatRanges(each.slots)}`)],
    ['reason', why],
    ['words', words],
  ]);
}
