/**
 * Spreads shard records over the cluster bus, in MODULE packets.
 *
 * A node answers a record with its status, which is also the acknowledgement. It answers a status with the records that
 * the sender lacks. Any message may be lost or repeated.
 */
import { packetFrom } from '../heartbeat.js';
import { sendTo } from '../members/links.js';
import type { Node } from '../node-table.js';
import type { StepContext } from '../step.js';
import { formatMessage, type Message } from './codec.js';
import { isNewer, NO_POSITION, type ShardRecord } from './record.js';
import type { DurableState, StoredShard } from './state.js';

const MODULE_ID = Buffer.from('sxquorum', 'latin1');
/** The version of the format in codec.ts. */
const MESSAGE_TYPE = 1;

export function send({ cluster }: DurableState, nodes: readonly Node[], message: Message, ctx: StepContext): void {
  const connected = nodes.filter(({ link, inHandshake }) => !inHandshake && link && cluster.links.get(link)?.up);
  if (connected.length === 0) return;
  const payload = Buffer.from(formatMessage(message), 'latin1');
  const body = { kind: 'module', moduleId: MODULE_ID, messageType: MESSAGE_TYPE, payload } as const;
  sendTo(cluster, connected, packetFrom(cluster, 'MODULE', body), ctx);
}

export function sendStatus(state: DurableState, nodes: readonly Node[], ctx: StepContext): void {
  const progress = [...state.shards].map(([shard, { promised, record, committed }]) => ({
    shard,
    promised,
    stored: record,
    committed: committed ?? NO_POSITION,
  }));
  // A leader that has just stored its successor's record must not appear to lead that term.
  const isLeader = state.leadership !== null && state.leadership.rounds.term === state.own?.record.term;
  send(state, nodes, { kind: 'status', shard: state.shardId, isLeader, progress }, ctx);
}

/** Sends each node those records of the shard that its latest status lacks. */
export function sendRecords(state: DurableState, nodes: readonly Node[], shard: StoredShard, ctx: StepContext): void {
  const { record, committed } = shard;
  const lacking = (newest: ShardRecord, field: 'stored' | 'committed'): Node[] =>
    nodes.filter(({ id }) => isNewer(newest, state.progressOf(id, record.shard)?.[field] ?? NO_POSITION));
  if (committed !== null)
    send(state, lacking(committed, 'committed'), { kind: 'record', record: committed, isCommitted: true }, ctx);
  if (isPending(shard)) send(state, lacking(record, 'stored'), { kind: 'record', record, isCommitted: false }, ctx);
}

export function isPending({ record, committed }: StoredShard): boolean {
  return isNewer(record, committed ?? NO_POSITION);
}

/**
 * Stores a record if it is newer than ours, even if we have promised a higher term. A candidate could otherwise never
 * catch up with a voter that has that record. The leader sees the promise, and does not count such a node.
 */
export function store(state: DurableState, record: ShardRecord, ctx: StepContext): StoredShard {
  const known = state.shards.get(record.shard);
  if (known !== undefined && !isNewer(record, known.record)) return known;
  const shard = known ?? { promised: 0, record, committed: null };
  shard.record = record;
  shard.promised = Math.max(shard.promised, record.term);
  state.shards.set(record.shard, shard);
  ctx.saveDurably('a shard record');
  return shard;
}

export function markCommitted(shard: StoredShard, record: ShardRecord, ctx: StepContext): void {
  if (!isNewer(record, shard.committed ?? NO_POSITION)) return;
  shard.committed = record;
  ctx.save('a shard record was committed');
}
