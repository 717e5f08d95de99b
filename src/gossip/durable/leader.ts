/**
 * The leader of a shard: writes its records, and decides which replicas it awaits.
 *
 *   add a replica      await it ──▶ it echoes a later round ──▶ write the record with it
 *   remove a replica   write the record without it ──▶ committed ──▶ stop awaiting it
 *
 * So every copy in a record that could win an election is awaited. The voters change by one node per record, and not in
 * the first record of a term, so that the majorities of any two such records overlap.
 */
import { randomId } from '../cluster-state.js';
import type { NodeId } from '../node-table.js';
import type { StepContext } from '../step.js';
import { isPending, markCommitted, sendRecords, sendStatus, store } from './exchange.js';
import { isNewer, lists, majorityOf, type ShardRecord } from './record.js';
import { type Follower, Rounds } from './rounds.js';
import type { DurableState, Leadership, StoredShard } from './state.js';
import { changeSlots } from './transfers.js';

export const TICK_MS = 100;
/** A leader that can neither release replies nor commit steps down after the node timeout, but no sooner than this. */
const MIN_COMMIT_MS = 2000;

/** Makes this node the leader in the term of `base`, and writes that term's first record. */
export function lead(state: DurableState, base: ShardRecord, ctx: StepContext): void {
  const { me, table } = state.cluster;
  if (state.copy === null) throw new Error('a node cannot lead before it has loaded its data');
  const others = base.inSync.filter(({ node }) => node !== me.id);
  const rounds = new Rounds(base.term, others);
  state.leadership = { rounds, writtenAtTick: 0, added: [], deleted: [], handoffs: new Map() };
  state.candidacy = state.electionAt = null;
  // Only the leader that made an offer knows that the slots have been held since.
  const transfers = base.transfers.filter((transfer) => transfer.state !== 'offered');
  const inSync = [{ node: me.id, copy: state.copy }, ...others];
  write(state, state.leadership, { ...base, primary: me.id, inSync, transfers }, ctx);
  sendStatus(state, table.members(), ctx);
}

/** Creates a shard for a primary that has none. Returns null if this node cannot change its shard's record now. */
export function ensureLeadership(state: DurableState, ctx: StepContext): Leadership | null {
  const { me, random } = state.cluster;
  if (!state.isServing || state.copy === null) return null;
  if (state.shardId !== null) return state.leadership;
  if (state.awaitsAof) return null;
  const shard = (state.shardId = randomId(random));
  const empty = { inSync: [], slots: [], slotEpoch: 0, transfers: [] };
  lead(state, { shard, term: 1, version: 0, primary: me.id, voters: [me.id], ...empty }, ctx);
  return state.leadership;
}

export function stepDown(state: DurableState, reason: string, ctx: StepContext): void {
  if (state.leadership === null) return;
  ctx.log('warning', `Stepping down as the leader of term ${state.leadership.rounds.term}: ${reason}.`);
  state.leadership = null;
  ctx.emit({ kind: 'Durable', change: 'stepped-down' });
  sendStatus(state, state.cluster.table.members(), ctx);
}

export function advanceLeadership(state: DurableState, shard: StoredShard, ctx: StepContext): void {
  const { leadership } = state;
  if (leadership === null) return;
  const reason = reasonToStepDown(state, leadership, shard);
  if (reason !== null) return stepDown(state, reason, ctx);
  for (;;) {
    if (isPending(shard) && acknowledgers(state, shard.record).length >= majorityOf(shard.record))
      commit(state, shard, ctx);
    updateFollowers(state, leadership.rounds, shard, ctx);
    const next = isPending(shard) ? null : nextRecord(state, leadership, shard.record, ctx);
    if (next === null) return;
    write(state, leadership, next, ctx);
  }
}

function reasonToStepDown(state: DurableState, leadership: Leadership, shard: StoredShard): string | null {
  const { rounds, writtenAtTick, handoffs } = leadership;
  const { tickCount, options } = state.cluster;
  const term = state.highestTerm(shard);
  if (term > rounds.term) return `term ${term} has begun`;
  if (!lists(shard.record, state.copy)) return 'its data may be incomplete';
  if (yieldsToRival(state, shard.record)) return 'a takeover has left another leader in this term';
  const isOverdue = (tickCount - writtenAtTick) * TICK_MS > Math.max(options.nodeTimeoutMs, MIN_COMMIT_MS);
  if (!isPending(shard) || !isOverdue) return null;
  const holdsSlots = handoffs.size + state.transfers.length > 0;
  const isSilent = (follower: Follower): boolean => follower.awaitedAfter !== null && !rounds.isResponsive(follower);
  const isStuck = !state.isServing || holdsSlots || [...rounds.followers.values()].some(isSilent);
  return isStuck ? 'a majority of the nodes does not answer' : null;
}

/**
 * A takeover leaves two sets of voters, which can elect two leaders in one term. If their records also have the same
 * version, neither replaces the other. The leader with the larger ID therefore steps down, and may win a later term.
 */
function yieldsToRival(state: DurableState, { shard, term }: ShardRecord): boolean {
  for (const [id, status] of state.peers) {
    const leadsToo = status.isLeader && status.shard === shard && state.progressOf(id, shard)?.stored.term === term;
    if (leadsToo && id < state.cluster.me.id) return true;
  }
  return false;
}

/** The voters that have stored the record. Our own fsync has ended before any other node receives it. */
export function acknowledgers(state: DurableState, record: ShardRecord): NodeId[] {
  return record.voters.filter((id) => id === state.cluster.me.id || hasStored(state, id, record));
}

function hasStored(state: DurableState, id: NodeId, record: ShardRecord): boolean {
  const progress = state.progressOf(id, record.shard);
  return progress?.promised === record.term && !isNewer(record, progress.stored);
}

function write(state: DurableState, leadership: Leadership, base: ShardRecord, ctx: StepContext): void {
  const record = { ...base, version: base.version + 1 };
  leadership.writtenAtTick = state.cluster.tickCount;
  sendRecords(state, state.cluster.table.members(), store(state, record, ctx), ctx);
}

function commit(state: DurableState, shard: StoredShard, ctx: StepContext): void {
  const { record, committed: before } = shard;
  if (majorityOf(record) === 1) ctx.emit({ kind: 'Fsync' });
  markCommitted(shard, record, ctx);
  for (const { node, copy } of before?.inSync ?? [])
    if (!lists(record, copy)) ctx.log('warning', `Node ${node} has left the in-sync set.`);
  for (const { node, copy } of record.inSync.slice(1))
    if (!lists(before, copy)) ctx.log('notice', `Node ${node} has joined the in-sync set.`);
  sendRecords(state, state.cluster.table.members(), shard, ctx);
}

function updateFollowers(state: DurableState, rounds: Rounds, shard: StoredShard, ctx: StepContext): void {
  for (const follower of rounds.followers.values()) {
    if (lists(shard.record, follower.copy) || lists(shard.committed, follower.copy)) continue;
    if (!isWanted(state, rounds, shard.record, follower)) rounds.remove(follower);
    else if (follower.awaitedAfter === null && rounds.isCaughtUp(follower)) {
      rounds.startAwaiting(follower);
      ctx.emit({ kind: 'Durable', change: 'round-wanted' });
    }
  }
}

function isWanted(state: DurableState, rounds: Rounds, { voters }: ShardRecord, follower: Follower): boolean {
  const isVoter = voters.includes(follower.node) && state.cluster.table.get(follower.node) !== null;
  return isVoter && rounds.isResponsive(follower);
}

/**
 * Returns the most urgent change, or null. Replicas are added last, because a short list of voters could not remove
 * them again.
 */
function nextRecord(
  state: DurableState,
  leadership: Leadership,
  record: ShardRecord,
  ctx: StepContext,
): ShardRecord | null {
  const { rounds } = leadership;
  const wanted = [...rounds.followers.values()].filter(
    (follower) => rounds.isInSync(follower) && isWanted(state, rounds, record, follower),
  );
  const kept = record.inSync.filter(({ copy }) => copy === state.copy || wanted.some((each) => each.copy === copy));
  if (kept.length < record.inSync.length) return state.isStopping ? null : { ...record, inSync: kept };
  const changed = changeVoters(state, record) ?? changeSlots(state, leadership, record, ctx.now);
  if (changed !== null) return changed;
  const joiner = wanted.find(({ node }) => kept.every((each) => each.node !== node));
  return joiner === undefined ? null : { ...record, inSync: [...kept, { node: joiner.node, copy: joiner.copy }] };
}

/** Only a node that answers becomes a voter. A dead one would raise the majority without helping to reach it. */
function changeVoters(state: DurableState, record: ShardRecord): ShardRecord | null {
  const { table } = state.cluster;
  const { voters } = record;
  const forgotten = voters.find((id) => table.get(id) === null);
  if (forgotten !== undefined) return { ...record, voters: voters.filter((id) => id !== forgotten) };
  const previous = { ...record, version: record.version - 1 };
  const joiner = table
    .members()
    .find(({ id, health }) => !voters.includes(id) && health === 'ok' && hasStored(state, id, previous));
  return joiner === undefined ? null : { ...record, voters: [...voters, joiner.id] };
}
