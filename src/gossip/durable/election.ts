/**
 * Elects the leader of a shard.
 *
 *   a listed copy ── pre-vote ──▶ majority ── vote in a new term ──▶ majority ──▶ first record (leader.ts)
 *
 * Any majority contains a voter of the last committed record, and that voter refuses a candidate with an older one.
 * Every copy in that record or a newer one has all acknowledged writes, so the winner has them.
 *
 * The pre-vote keeps a node that cannot win from raising the term, which would depose a working leader. It also takes
 * the place of the FAIL flag, which needs a majority of the primaries.
 */
import type { Node } from '../node-table.js';
import type { StepContext } from '../step.js';
import type { Vote, VoteRequest } from './codec.js';
import { send, sendStatus, store } from './exchange.js';
import { lead } from './leader.js';
import { isNewer, lists, majorityOf, type ShardRecord } from './record.js';
import type { DurableState, StoredShard } from './state.js';

/** A replica waits this long for each node that should be asked first. */
const RANK_DELAY_MS = 500;
const JITTER_MS = 100;
/** A pre-vote is repeated after one to two times this delay. */
const RETRY_MS = 250;
/** A vote takes two fsyncs. It times out after one to two times this delay, or a quarter of the node timeout. */
const MIN_VOTE_MS = 1000;

export type ElectionCause = 'manual' | 'resigned' | 'unreachable';
export type VoteVerdict = 'granted' | 'term-used' | 'record-outdated' | 'primary-reachable';

export function judgeVote(request: VoteRequest, shard: StoredShard, isPrimaryReachable: boolean): VoteVerdict {
  if (request.term <= shard.promised) return 'term-used';
  if (isNewer(shard.record, request.record)) return 'record-outdated';
  return request.isPreVote && !request.isForced && isPrimaryReachable ? 'primary-reachable' : 'granted';
}

/** Returns why this node runs for election, or null if it does not. */
export function electionCause(state: DurableState, record: ShardRecord): ElectionCause | null {
  const { manualFailover, options, me } = state.cluster;
  if (state.leadership !== null || !lists(record, state.copy)) return null;
  if (state.isStopping) return null;
  if (manualFailover?.agreed) return 'manual';
  if (manualFailover?.by) return null; // we are handing over
  if (options.noFailover && me.role === 'replica' && record.primary !== me.id) return null;
  if (state.hasResigned(record)) return 'resigned';
  return state.isReachable(record.primary) ? null : 'unreachable';
}

export function advanceCandidacy(state: DurableState, shard: StoredShard, ctx: StepContext): void {
  const cause = electionCause(state, shard.record);
  if (cause === null || state.candidacy?.record !== shard.record) state.candidacy = null;
  if (cause === null) return void (state.electionAt = null);
  state.electionAt ??= ctx.now + delayFor(state, shard.record, cause);
  if (ctx.now >= state.electionAt) ask(state, shard, { isPreVote: true, isForced: cause !== 'unreachable' }, ctx);
  if (state.candidacy?.isPreVote && hasMajority(state)) ask(state, shard, { isPreVote: false, isForced: true }, ctx);
  if (state.candidacy === null || !hasMajority(state)) return;
  const { term, record } = state.candidacy;
  const isKept = (node: string): boolean => state.isReachable(node) && (node !== record.primary || cause === 'manual');
  ctx.log('warning', `Election won for term ${term}.`);
  lead(state, { ...record, term, inSync: record.inSync.filter(({ node }) => isKept(node)) }, ctx);
}

/** A restarted primary goes first, and then the replica from which the others can resume without a full sync. */
function delayFor({ cluster }: DurableState, record: ShardRecord, cause: ElectionCause): number {
  const { me, table } = cluster;
  if (cause === 'manual' || record.primary === me.id) return 0;
  const goesFirst = (node: Node | null): boolean =>
    node?.health === 'ok' && (node.id === record.primary || node.replOffset > me.replOffset);
  const rank = record.inSync.filter(({ node }) => goesFirst(table.get(node))).length;
  return rank * RANK_DELAY_MS + cluster.random() * JITTER_MS;
}

function ask(
  state: DurableState,
  shard: StoredShard,
  { isPreVote, isForced }: Pick<VoteRequest, 'isPreVote' | 'isForced'>,
  ctx: StepContext,
): void {
  const { cluster } = state;
  const { record } = shard;
  const term = state.highestTerm(shard) + 1;
  if (!isPreVote) {
    shard.promised = term;
    ctx.saveDurably(`a candidacy in term ${term}`);
    ctx.log('warning', `Starting an election for term ${term}.`);
  }
  const timeoutMs = isPreVote ? RETRY_MS : Math.max(MIN_VOTE_MS, cluster.options.nodeTimeoutMs / 4);
  // Each copy has its own part of the range, so that a split vote does not repeat.
  const position = record.inSync.findIndex(({ node }) => node === cluster.me.id);
  const share = isPreVote ? cluster.random() : (position + cluster.random() / 2) / record.inSync.length;
  state.electionAt = ctx.now + timeoutMs * (1 + share);
  state.candidacy = { record, term, isPreVote, votes: new Set([cluster.me.id]) };
  send(state, cluster.table.members(), { kind: 'ask', record, term, isPreVote, isForced }, ctx);
}

function hasMajority({ candidacy }: DurableState): boolean {
  if (candidacy === null) return false;
  return candidacy.record.voters.filter((id) => candidacy.votes.has(id)).length >= majorityOf(candidacy.record);
}

export function onVoteRequest(state: DurableState, sender: Node, request: VoteRequest, ctx: StepContext): void {
  const { record, term, isPreVote } = request;
  const shard = store(state, record, ctx);
  const verdict = judgeVote(request, shard, state.isReachable(record.primary));
  if (verdict === 'term-used') sendStatus(state, [sender], ctx);
  if (verdict === 'record-outdated')
    send(state, [sender], { kind: 'record', record: shard.record, isCommitted: false }, ctx);
  if (verdict !== 'granted') return;
  if (!isPreVote) {
    shard.promised = term;
    ctx.saveDurably(`a vote in term ${term}`);
    ctx.log('notice', `Voted for ${sender.id} in term ${term}.`);
    if (shard === state.own) yieldToCandidate(state, ctx);
  }
  send(state, [sender], { kind: 'vote', shard: record.shard, term, isPreVote }, ctx);
}

function yieldToCandidate(state: DurableState, ctx: StepContext): void {
  state.candidacy = null;
  state.electionAt = ctx.now + MIN_VOTE_MS;
}

export function onVote({ candidacy }: DurableState, sender: Node, { shard, term, isPreVote }: Vote): void {
  if (candidacy?.record.shard === shard && candidacy.term === term && candidacy.isPreVote === isPreVote)
    candidacy.votes.add(sender.id);
}
