/**
 * Builds a stream out of RDB bytes, part by part as they arrive.
 *
 *   count of nodes ─▶ node: id, listpack  …  ─▶ length, ids and counters ─▶ count of groups ─▶ group …
 *
 *   group      │ name │ last id │ entries read │ pending: id, moment, deliveries  … │ consumers … │
 *   consumer   │ name │ seen at │ active at │ ids of the group's pending entries that are its own  … │
 *                                └ since Redis 7.2 (type 21); there is no place for it here
 *
 * Streams of Redis 5 and 6 (type 15) have no first id, no highest deleted one and no counters: they follow from the
 * entries. What Redis takes on trust is looked at here: nodes rise, counts are right, each pending entry is one
 * consumer's. The length is that of the entries, whatever the file says. Their ids may fall: XSETID can set a stream
 * back behind deleted entries, and new ones then stand in a node with a higher id.
 *
 * HOT. `e` is the entry of the key in the making, `g` a group, `c` a consumer, `p` a pending entry: addresses.
 */
import type { StreamType } from '../../keyspace/types/stream.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { PackCheck } from '../pack-check.js';
import { BAD, MORE, OK, type RdbInput, RdbText } from '../rdb-input.js';
import { TYPE } from '../rdb-layout.js';
import { BROKEN, END, NodeReader } from './node-reader.js';

const ID_BYTES = 16;
const MOMENT_BYTES = 8;
/** A part was taken, and another one follows. */
const ONWARD = 1;
/** The number of consumers stands behind the pending entries of a group. */
const NOT_READ = -1;
/** Entries read by a group, where that is not known. */
const UNKNOWN = -1;
const TWO_32 = 0x100000000;

export function isStream(type: number): boolean {
  return type === TYPE.STREAM_LISTPACKS || type === TYPE.STREAM_LISTPACKS_2 || type === TYPE.STREAM_LISTPACKS_3;
}

export class StreamBuilder {
  reason = '';
  private type = 0;
  private e = 0;
  private g = 0;
  private c = 0;
  // What is still to come.
  private nodes = 0;
  private hasFacts = false;
  private groups = 0;
  private pending = 0;
  private consumers = 0;
  private owned = 0;
  /** Pending entries of the group that no consumer has claimed yet. */
  private orphans = 0;
  private length = 0;
  private readonly firstId = new StreamId();
  private readonly lastId = new StreamId();
  private readonly id = new StreamId();
  /** The id of the last node. */
  private readonly nodeId = new StreamId();
  /** The id of the last entry, deleted or not. */
  private readonly seen = new StreamId();
  private readonly deletedId = new StreamId();
  private readonly text = new RdbText();
  private readonly node = new RdbText();
  private readonly reader = new NodeReader();

  constructor(
    private readonly streams: StreamType,
    private readonly check: PackCheck,
  ) {}

  /** Begins with the empty stream of `e`, which is to get so many nodes. */
  start(e: number, type: number, nodes: number): void {
    this.e = e;
    this.type = type;
    this.nodes = nodes;
    this.hasFacts = false;
    this.groups = this.pending = this.consumers = this.owned = this.orphans = this.length = 0;
    this.firstId.min();
    this.lastId.min();
    this.nodeId.min();
    this.seen.min();
  }

  /** Takes all parts that are there: OK behind the last one, MORE or BAD. */
  step(input: RdbInput): number {
    this.reason = 'Invalid length or string.';
    for (;;) {
      const start = input.p;
      const r = this.takePart(input);
      if (r === MORE) return input.retreat(start);
      if (r !== ONWARD) return r;
    }
  }

  private takePart(input: RdbInput): number {
    if (this.nodes > 0) return this.takeNode(input);
    if (!this.hasFacts) return this.takeFacts(input);
    if (this.pending > 0) return this.takePending(input);
    if (this.owned > 0) return this.takeOwned(input);
    if (this.consumers === NOT_READ) return this.takeConsumerCount(input);
    if (this.consumers > 0) return this.takeConsumer(input);
    if (this.orphans > 0) return this.bad('Stream CG PEL entry without consumer');
    return this.groups > 0 ? this.takeGroup(input) : OK;
  }

  private bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  // ── entries ─────────────────────────────────────────────────────────────────

  private takeNode(input: RdbInput): number {
    const { id, node, text } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    if (text.len !== ID_BYTES) return this.bad('Stream node key entry is not the size of a stream ID');
    id.read(text.view, text.off);
    const read = input.text(node);
    if (read !== OK) return read;
    this.check.looked++;
    if (!this.isSound()) return this.bad('Stream listpack integrity check failed.');
    this.nodes--;
    this.streams.addNode(this.e, id, node);
    return ONWARD;
  }

  /** Whether the node is well formed, and stands behind the one before; its entries are counted. */
  private isSound(): boolean {
    const { firstId, id, node, nodeId, reader } = this;
    if (id.compare(nodeId) <= 0 || !reader.begin(node, id)) return false;
    nodeId.setFrom(id);
    this.see(id);
    let { deleted, entries } = reader;
    for (let r = reader.next(); r !== END; r = reader.next()) {
      if (r === BROKEN) return false;
      this.see(reader.id);
      if (reader.isDeleted) {
        deleted--;
        continue;
      }
      if (this.length++ === 0) firstId.setFrom(reader.id);
      entries--;
    }
    return entries === 0 && deleted === 0;
  }

  /** Notes whether ids fall. */
  private see(id: StreamId): void {
    if (id.compare(this.seen) < 0) this.streams.nodes.mayBeUnordered = true;
    this.seen.setFrom(id);
  }

  /** Takes what follows the nodes, up to the number of groups. */
  private takeFacts(input: RdbInput): number {
    const { deletedId, e, firstId, id, lastId, length, streams, type } = this;
    const stated = input.length();
    if (stated < 0) return stated;
    let r = readId(input, lastId);
    let added = length;
    if (r === OK && type !== TYPE.STREAM_LISTPACKS) {
      r = Math.min(readId(input, id), readId(input, deletedId), input.wide());
      added = signed(input);
    } else deletedId.min();
    const groups = r === OK ? input.length() : r;
    if (groups < 0) return groups;
    if (stated > 0 && length === 0) return this.bad('Stream length inconsistent with rax entries');
    if (type !== TYPE.STREAM_LISTPACKS) firstId.setFrom(id);
    this.see(lastId);
    streams.setLength(e, length);
    streams.setFirstId(e, firstId);
    streams.setLastId(e, lastId);
    streams.setMaxDeletedId(e, deletedId);
    streams.setEntriesAdded(e, added);
    this.hasFacts = true;
    this.groups = groups;
    return ONWARD;
  }

  // ── groups ──────────────────────────────────────────────────────────────────

  private takeGroup(input: RdbInput): number {
    const { e, id, streams, text, type } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    const read = readId(input, id);
    if (read !== OK) return read;
    let entriesRead = this.entriesUpTo(id);
    if (type !== TYPE.STREAM_LISTPACKS) {
      const counted = input.wide();
      if (counted !== OK) return counted;
      entriesRead = signed(input);
    }
    const pending = input.length();
    if (pending < 0) return pending;
    this.g = streams.groups.create(e, text, id, entriesRead);
    if (this.g === 0) return this.bad(`Duplicated consumer group name ${text}`);
    this.groups--;
    this.pending = this.orphans = pending;
    this.consumers = NOT_READ;
    return ONWARD;
  }

  /** The number of entries up to an id, as far as it is known: Redis 5 and 6 did not count what groups read. */
  private entriesUpTo(id: StreamId): number {
    const { firstId, lastId, length } = this;
    if (length === 0 || id.compare(lastId) === 0) return length;
    const order = id.compare(firstId);
    if (order > 0) return UNKNOWN;
    return order === 0 ? 1 : 0;
  }

  private takePending(input: RdbInput): number {
    const { g, id } = this;
    const { groups } = this.streams;
    if (!input.has(ID_BYTES + MOMENT_BYTES)) return MORE;
    id.read(input.view, input.p);
    input.p += ID_BYTES;
    const deliveredAt = input.int64();
    const deliveries = input.length();
    if (deliveries < 0) return deliveries;
    if (groups.findPending(g, id) !== 0) return this.bad('Duplicated global PEL entry loading stream consumer group');
    const p = groups.assign(g, 0, id);
    groups.setDeliveredAt(p, deliveredAt);
    groups.setDeliveries(p, deliveries);
    this.pending--;
    return ONWARD;
  }

  private takeConsumerCount(input: RdbInput): number {
    const count = input.length();
    if (count < 0) return count;
    this.consumers = count;
    return ONWARD;
  }

  private takeConsumer(input: RdbInput): number {
    const { g, text, type } = this;
    const named = input.text(text);
    if (named !== OK) return named;
    const moments = type === TYPE.STREAM_LISTPACKS_3 ? 2 : 1;
    if (!input.has(moments * MOMENT_BYTES)) return MORE;
    const seenAt = input.int64();
    if (moments > 1) input.p += MOMENT_BYTES;
    const owned = input.length();
    if (owned < 0) return owned;
    this.c = this.streams.groups.createConsumer(g, text, seenAt);
    if (this.c === 0) return this.bad('Duplicate stream consumer detected.');
    this.consumers--;
    this.owned = owned;
    return ONWARD;
  }

  /** Gives a pending entry of the group to the consumer. */
  private takeOwned(input: RdbInput): number {
    const { c, g, id } = this;
    const { groups } = this.streams;
    if (!input.has(ID_BYTES)) return MORE;
    id.read(input.view, input.p);
    input.p += ID_BYTES;
    const p = groups.findPending(g, id);
    if (p === 0) return this.bad('Consumer entry not found in group global PEL');
    if (groups.owner(p) !== 0) return this.bad('Stream consumer PEL entry already has a consumer assigned');
    groups.assign(g, c, id);
    this.orphans--;
    this.owned--;
    return ONWARD;
  }
}

function readId(input: RdbInput, id: StreamId): number {
  const ms = input.wide();
  if (ms !== OK) return ms;
  const { high, low } = input;
  const seq = input.wide();
  if (seq === OK) id.set(high, low, input.high, input.low);
  return seq;
}

/** Reads the last `wide` as a number with a sign. */
function signed({ high, low }: RdbInput): number {
  return (high | 0) * TWO_32 + low;
}
