/**
 * Incrementally builds a stream from its RDB encoding.
 *
 *   node count ─▶ node: ID, listpack  …  ─▶ length, IDs and counters ─▶ group count ─▶ group … ─▶ IDMP
 *
 * rdb-stream.ts shows the layout. Type 21 (Redis 7.2) added the active time of consumers, type 26 (Redis 8.6) the IDMP
 * state, and type 27 (Redis 8.8) the released entries of groups.
 *
 * Streams from Redis 5 and 6 (type 15) lack the first ID, the max deleted ID and the counters, so these are derived
 * from the entries. Validation is stricter than in Redis: node IDs must ascend, counts must match, and each pending
 * entry must be released or have exactly one consumer. The length is computed from the entries. Entry IDs may descend,
 * because XSETID can lower the last ID below deleted entries, and new entries then go into a node with a higher ID.
 *
 * HOT path. Variables: `e` is the entry being built, `g` is a group, `c` is a consumer, and `p` is a pending entry. All
 * are addresses.
 */
import type { StreamType } from '../../keyspace/types/stream.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { ListpackValidator } from '../listpack-validator.js';
import { BAD, MORE, OK, type RdbInput, RdbString } from '../rdb-input.js';
import { TYPE } from '../rdb-layout.js';
import { CORRUPT, END, NodeReader } from './node-reader.js';
import { ProducersReader, readId } from './producers-reader.js';

const ID_BYTES = 16;
const TIMESTAMP_BYTES = 8;
/** Returned when one part of the stream has been read and more parts may follow. */
const CONTINUE = 1;
/** The value of `consumers` until the consumer count has been read. The count follows the group's pending entries. */
const NOT_READ = -1;
/** The value of a group's entries-read counter when the count is unknown. */
const UNKNOWN = -1;
const TWO_32 = 0x100000000;

const STREAM_TYPES: ReadonlySet<number> = new Set([
  TYPE.STREAM_LISTPACKS,
  TYPE.STREAM_LISTPACKS_2,
  TYPE.STREAM_LISTPACKS_3,
  TYPE.STREAM_LISTPACKS_4,
  TYPE.STREAM_LISTPACKS_5,
]);

export function isStream(type: number): boolean {
  return type >= TYPE.STREAM_LISTPACKS && STREAM_TYPES.has(type);
}

export class StreamBuilder {
  reason = '';
  private type = 0;
  private e = 0;
  private g = 0;
  private c = 0;
  // These fields track which parts of the stream remain to be read.
  private nodes = 0;
  private hasMetadata = false;
  private groups = 0;
  private pending = 0;
  private consumers = 0;
  private owned = 0;
  private released = 0;
  private readonly producers: ProducersReader;
  /** The number of the group's pending entries that have not been assigned to a consumer yet. */
  private orphans = 0;
  private length = 0;
  private readonly firstId = new StreamId();
  private readonly lastId = new StreamId();
  private readonly id = new StreamId();
  /** The ID of the most recently read node. */
  private readonly nodeId = new StreamId();
  /** The ID of the most recently read entry, even if that entry is flagged as deleted. */
  private readonly seen = new StreamId();
  private readonly deletedId = new StreamId();
  private readonly text = new RdbString();
  private readonly node = new RdbString();
  private readonly reader = new NodeReader();

  constructor(
    private readonly streams: StreamType,
    private readonly validator: ListpackValidator,
  ) {
    this.producers = new ProducersReader(streams.producers);
  }

  /** Starts filling the empty stream `e`, which will have `nodes` nodes. */
  start(e: number, type: number, nodes: number): void {
    this.e = e;
    this.type = type;
    this.nodes = nodes;
    this.hasMetadata = false;
    this.released = 0;
    this.producers.start(e, type >= TYPE.STREAM_LISTPACKS_4);
    this.groups = this.pending = this.consumers = this.owned = this.orphans = this.length = 0;
    this.firstId.min();
    this.lastId.min();
    this.nodeId.min();
    this.seen.min();
  }

  /** Reads the available parts. Returns OK after the last one, or MORE or BAD. */
  step(input: RdbInput): number {
    this.reason = 'Invalid length or string.';
    for (;;) {
      const start = input.p;
      const r = this.readPart(input);
      if (r === MORE) return input.rewind(start);
      if (r !== CONTINUE) return r;
    }
  }

  private readPart(input: RdbInput): number {
    if (this.nodes > 0) return this.readNode(input);
    if (!this.hasMetadata) return this.readMetadata(input);
    if (this.pending > 0) return this.readPending(input);
    if (this.owned > 0) return this.readConsumerPending(input);
    if (this.consumers === NOT_READ) return this.readConsumerCount(input);
    if (this.consumers > 0) return this.readConsumer(input);
    if (this.released !== 0) return this.readReleased(input);
    if (this.orphans > 0) return this.bad('A pending entry belongs to no consumer');
    if (this.groups > 0) return this.readGroup(input);
    if (this.producers.isDone) return OK;
    const r = this.producers.readPart(input);
    return r === OK ? CONTINUE : r === BAD ? this.bad('Stream IDMP integrity check failed.') : r;
  }

  private bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  // ── entries ─────────────────────────────────────────────────────────────────

  private readNode(input: RdbInput): number {
    const { id, node, text } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    if (text.len !== ID_BYTES) return this.bad('A stream node has an ID that is not 16 bytes long');
    id.read(text.view, text.off);
    const read = input.text(node);
    if (read !== OK) return read;
    this.validator.validated++;
    if (!this.validateNode()) return this.bad('Stream listpack integrity check failed.');
    this.nodes--;
    this.streams.addNode(this.e, id, node);
    return CONTINUE;
  }

  /**
   * Validates a node, checks that its ID is greater than the previous node's ID, and adds its live entries to `length`.
   */
  private validateNode(): boolean {
    const { firstId, id, node, nodeId, reader } = this;
    if (id.compare(nodeId) <= 0 || !reader.begin(node, id)) return false;
    nodeId.setFrom(id);
    this.trackOrder(id);
    let { deleted, entries } = reader;
    for (let r = reader.next(); r !== END; r = reader.next()) {
      if (r === CORRUPT) return false;
      this.trackOrder(reader.id);
      if (reader.isDeleted) {
        deleted--;
        continue;
      }
      if (this.length++ === 0) firstId.setFrom(reader.id);
      entries--;
    }
    return entries === 0 && deleted === 0;
  }

  /** Sets `mayBeUnordered` if an ID is lower than the previous one. */
  private trackOrder(id: StreamId): void {
    if (id.compare(this.seen) < 0) this.streams.nodes.mayBeUnordered = true;
    this.seen.setFrom(id);
  }

  /** Reads the metadata after the nodes, up to and including the group count. */
  private readMetadata(input: RdbInput): number {
    const { deletedId, e, firstId, id, lastId, length, streams, type } = this;
    const stated = input.length();
    if (stated < 0) return stated;
    let r = readId(input, lastId);
    let added = length;
    if (r === OK && type !== TYPE.STREAM_LISTPACKS) {
      r = Math.min(readId(input, id), readId(input, deletedId), input.length64());
      added = counterOf(input, length);
    } else deletedId.min();
    const groups = r === OK ? input.length() : r;
    if (groups < 0) return groups;
    if (stated > 0 && length === 0) return this.bad('The length of a stream contradicts its nodes');
    if (type !== TYPE.STREAM_LISTPACKS) firstId.setFrom(id);
    this.trackOrder(lastId);
    streams.setLength(e, length);
    streams.setFirstId(e, firstId);
    streams.setLastId(e, lastId);
    streams.setMaxDeletedId(e, deletedId);
    streams.setEntriesAdded(e, added);
    this.hasMetadata = true;
    this.groups = groups;
    return CONTINUE;
  }

  // ── groups ──────────────────────────────────────────────────────────────────

  private readGroup(input: RdbInput): number {
    const { e, id, streams, text, type } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    const read = readId(input, id);
    if (read !== OK) return read;
    let entriesRead = this.entriesUpTo(id);
    if (type !== TYPE.STREAM_LISTPACKS) {
      const counted = input.length64();
      if (counted !== OK) return counted;
      entriesRead = counterOf(input, UNKNOWN);
    }
    const pending = input.length();
    if (pending < 0) return pending;
    this.g = streams.groups.create(e, text, id, entriesRead);
    if (this.g === 0) return this.bad(`A stream has two groups named ${text}`);
    this.groups--;
    this.pending = this.orphans = pending;
    this.consumers = NOT_READ;
    this.released = type === TYPE.STREAM_LISTPACKS_5 ? NOT_READ : 0;
    return CONTINUE;
  }

  /** Estimates a group's entries-read counter from its last ID, because Redis 5 and 6 did not store it. */
  private entriesUpTo(id: StreamId): number {
    const { firstId, lastId, length } = this;
    if (length === 0 || id.compare(lastId) === 0) return length;
    const order = id.compare(firstId);
    if (order > 0) return UNKNOWN;
    return order === 0 ? 1 : 0;
  }

  private readPending(input: RdbInput): number {
    const { g, id } = this;
    const { groups } = this.streams;
    if (!input.has(ID_BYTES + TIMESTAMP_BYTES)) return MORE;
    id.read(input.view, input.p);
    input.p += ID_BYTES;
    const deliveredAt = input.int64();
    const counted = input.length64();
    if (counted !== OK) return counted;
    const deliveries = input.high * TWO_32 + input.low;
    if (groups.findPending(g, id) !== 0) return this.bad('A consumer group lists a pending entry twice');
    const p = groups.assign(g, 0, id);
    groups.setDeliveredAt(p, deliveredAt);
    groups.setDeliveries(p, deliveries);
    this.pending--;
    return CONTINUE;
  }

  private readConsumerCount(input: RdbInput): number {
    const count = input.length();
    if (count < 0) return count;
    this.consumers = count;
    return CONTINUE;
  }

  private readConsumer(input: RdbInput): number {
    const { g, text, type } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    const timestamps = type >= TYPE.STREAM_LISTPACKS_3 ? 2 : 1;
    if (!input.has(timestamps * TIMESTAMP_BYTES)) return MORE;
    const seenAt = input.int64();
    const activeAt = timestamps > 1 ? input.int64() : seenAt;
    const owned = input.length();
    if (owned < 0) return owned;
    this.c = this.streams.groups.createConsumer(g, text, seenAt);
    if (this.c === 0) return this.bad('Duplicate stream consumer detected.');
    this.streams.groups.setActiveAt(this.c, activeAt);
    this.consumers--;
    this.owned = owned;
    return CONTINUE;
  }

  /** Reads the number of released entries, or the ID of the next one. */
  private readReleased(input: RdbInput): number {
    const { g, id } = this;
    const { groups } = this.streams;
    if (this.released === NOT_READ) {
      const count = input.length();
      if (count < 0) return count;
      this.released = count;
      return CONTINUE;
    }
    if (!input.has(ID_BYTES)) return MORE;
    id.read(input.view, input.p);
    input.p += ID_BYTES;
    const p = groups.findPending(g, id);
    if (p === 0 || groups.owner(p) !== 0) return this.bad('Stream released entry is not an unowned PEL entry');
    groups.release(g, id);
    this.orphans--;
    this.released--;
    return CONTINUE;
  }

  /** Reads a pending ID and assigns that entry to the current consumer. */
  private readConsumerPending(input: RdbInput): number {
    const { c, g, id } = this;
    const { groups } = this.streams;
    if (!input.has(ID_BYTES)) return MORE;
    id.read(input.view, input.p);
    input.p += ID_BYTES;
    const p = groups.findPending(g, id);
    if (p === 0) return this.bad('A consumer has a pending entry that its group lacks');
    if (groups.owner(p) === this.c) return this.bad('Duplicated consumer PEL entry in a stream');
    if (groups.owner(p) !== 0) return this.bad('Stream consumer PEL entry already has a consumer assigned');
    groups.assign(g, c, id);
    this.orphans--;
    this.owned--;
    return CONTINUE;
  }
}

/**
 * Returns the last `length64` result as a signed number of at least `min`. Only damaged data has a lower counter, and
 * the command that restores it in a rewritten AOF would fail.
 */
function counterOf({ high, low }: RdbInput, min: number): number {
  return Math.max((high | 0) * TWO_32 + low, min);
}
