/**
 * The entry points of `durability quorum` in the cluster core (docs/operate/DURABILITY.md).
 *
 *   event ──▶ exchange.ts, commands.ts ──▶ settle: election.ts ─▶ leader.ts ─▶ topology.ts
 *
 * The data path follows PacificA, and the records follow MongoDB's logless reconfiguration. Timeouts only start
 * elections and changes of a record; no rule that protects a write reads a clock.
 */
import { checkSubReplica } from '../members/sub-replica.js';
import type { Packet } from '../bus/packet-codec.js';
import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { LinkRecord } from '../cluster-state.js';
import { NEVER, type Node } from '../node-table.js';
import type { StepContext } from '../step.js';
import { parseMessage } from './codec.js';
import { advanceCandidacy, onVote, onVoteRequest } from './election.js';
import { markCommitted, sendRecords, sendStatus, store } from './exchange.js';
import { advanceLeadership, ensureLeadership, TICK_MS } from './leader.js';
import { type CopyId, type ShardRecord, withSlots } from './record.js';
import type { DurableState, HandoffRequest } from './state.js';
import { followRecords, joinPrimaryShard } from './topology.js';
import { HANDOFF_MS } from './transfers.js';

export type DurableInput =
  | { readonly what: 'copy'; readonly copy: CopyId } // the data was loaded, or has a new name
  | { readonly what: 'aof'; readonly isAwaited: boolean }
  | { readonly what: 'primary-link'; readonly isUp: boolean }
  | { readonly what: 'rounds' } // an echo or a closed link may allow a new record
  | { readonly what: 'handoff'; readonly request: HandoffRequest }
  | { readonly what: 'withdrawal'; readonly job: string }; // the source no longer wants the handoff

const RESEND_TICKS = 2;
const STATUS_TICKS = 10;
/** Bounds the history in `Rounds` under a very long node timeout. */
const MAX_PATIENCE_TICKS = 600;
const REFUSAL_LOG_MS = 10_000;

/** Returns false for a packet from a node without the mode. Such a node would elect and claim by other rules. */
export function admits(state: DurableState, { sender }: Packet, link: LinkRecord, ctx: StepContext): boolean {
  if ((sender.messageFlags & MESSAGE_FLAG.durable) !== 0) return true;
  if (ctx.now - state.refusalLoggedAt < REFUSAL_LOG_MS) return false;
  state.refusalLoggedAt = ctx.now;
  ctx.log('warning', `Ignoring the node at ${link.remoteIp}:${sender.port}: it does not have 'durability quorum'.`);
  return false;
}

export function onDurableMessage(state: DurableState, sender: Node, payload: Uint8Array, ctx: StepContext): void {
  const message = parseMessage(Buffer.from(payload).toString('latin1'));
  if (message === null) return ctx.log('warning', `Received an invalid shard message from ${sender.id}`);
  if (message.kind === 'ask') onVoteRequest(state, sender, message, ctx);
  else if (message.kind === 'vote') onVote(state, sender, message);
  else if (message.kind === 'record') onRecord(state, sender, message.record, message.isCommitted, ctx);
  else {
    state.peers.set(sender.id, message);
    // A leader repeats its own records on a timer. Answering each acknowledgement would multiply them.
    for (const shard of state.shards.values())
      if (state.leadership === null || shard !== state.own) sendRecords(state, [sender], shard, ctx);
  }
  settle(state, ctx);
}

function onRecord(state: DurableState, from: Node, record: ShardRecord, isCommitted: boolean, ctx: StepContext): void {
  const winner = state.cluster.table.get(record.primary);
  // A FAIL flag from before the election would depose the winner again.
  if (winner?.health === 'failed' && record.term > (state.shards.get(record.shard)?.record.term ?? record.term)) {
    winner.health = 'ok';
    winner.failedAt = NEVER;
  }
  const shard = store(state, record, ctx);
  if (isCommitted) markCommitted(shard, record, ctx);
  if (from === winner) sendStatus(state, [from], ctx);
}

export function onDurableInput(state: DurableState, input: DurableInput, ctx: StepContext): void {
  if (input.what === 'copy') state.copy = input.copy;
  if (input.what === 'aof') state.awaitsAof = input.isAwaited;
  if (input.what === 'primary-link') state.hasPrimaryLink = input.isUp;
  if (input.what === 'withdrawal') state.leadership?.handoffs.delete(input.job);
  if (input.what === 'handoff') {
    const { job, side, slots } = input.request;
    const leadership = ensureLeadership(state, ctx);
    const limits = { round: (leadership?.rounds.started ?? 0) + 1, expiresAt: ctx.now + HANDOFF_MS };
    leadership?.handoffs.set(job, { job, side, slots: withSlots([], slots), ...limits });
    ctx.emit({ kind: 'Durable', change: 'round-wanted' });
  }
  settle(state, ctx);
}

export function onDurableTick(state: DurableState, ctx: StepContext): void {
  const { me, table, tickCount, options } = state.cluster;
  const members = table.members();
  for (const id of state.peers.keys()) if (table.get(id) === null) state.peers.delete(id);
  if (state.shardId === null && table.replicasOf(me).length > 0) ensureLeadership(state, ctx);
  if (state.shardId === null) checkSubReplica(state.cluster, ctx);
  const { leadership, own } = state;
  if (leadership !== null && own !== undefined && state.isServing)
    leadership.rounds.tick(Math.min(Math.ceil(options.nodeTimeoutMs / 2 / TICK_MS), MAX_PATIENCE_TICKS));
  const isStatusDue = tickCount % STATUS_TICKS === 0;
  if (leadership !== null && own !== undefined && tickCount % RESEND_TICKS === 0)
    sendRecords(state, isStatusDue ? members : members.filter(({ health }) => health === 'ok'), own, ctx);
  if (isStatusDue) {
    const inTurn = members[(tickCount / STATUS_TICKS) % members.length];
    const isDue = (node: Node): boolean => node === inTurn || node.primaryId === me.id || node.id === me.primaryId;
    sendStatus(state, members.filter(isDue), ctx);
    ctx.emit({ kind: 'Durable', change: 'round-wanted' }); // finds a silent replica while no client is active
  }
  settle(state, ctx);
}

/** Takes every step that the current state allows. */
export function settle(state: DurableState, ctx: StepContext): void {
  joinPrimaryShard(state, ctx);
  const { own } = state;
  if (own !== undefined) {
    advanceLeadership(state, own, ctx);
    const wasLeader = state.leadership !== null;
    advanceCandidacy(state, own, ctx);
    if (!wasLeader) advanceLeadership(state, own, ctx); // the only voter commits at once
  }
  followRecords(state, ctx);
  state.cluster.healthIsStale = true;
}
