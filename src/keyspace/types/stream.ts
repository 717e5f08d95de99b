/**
 * The operations on streams. Each takes the entry `e` of a key.
 *
 * Entries are stored in listpack nodes, as in Redis (structures/stream-nodes.ts). Consumer groups are in
 * stream-groups.ts. Unlike other collections, a stream is not deleted when it becomes empty.
 *
 * HOT path (benchmarks: XADD, XRANGE). Returned slices are valid until the next write to the stream.
 */
import type { Arguments, Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { Mover, Position } from '../memory/mover.js';
import { type Side, LEFT, RIGHT } from './common.js';
import type { TypeLimits } from './limits.js';
import { recordOf } from './record.js';
import { PendingCursor, StreamGroups } from './stream-groups.js';
import { StreamId } from './stream-id.js';
import type { Members } from './structures/members.js';
import { OrderedIndex } from './structures/ordered-index.js';
import { RadixSize } from './structures/radix-size.js';
import type { ScoreTree } from './structures/score-tree.js';
import { FIRST_ID, LAST_ID, MAX_DELETED_ID, StreamNodes } from './structures/stream-nodes.js';
import { DELETED, StreamCursor, StreamReader } from './structures/stream-reader.js';
import { StreamWriter } from './structures/stream-writer.js';
import { StreamProducers } from './stream-producers.js';

export { StreamCursor };

export class StreamType {
  readonly groups: StreamGroups;
  readonly producers: StreamProducers;
  readonly nodes: StreamNodes;
  /** Shared IDs and cursors for command handlers, valid during one command. */
  readonly ids = [
    new StreamId(),
    new StreamId(),
    new StreamId(),
    new StreamId(),
    new StreamId(),
    new StreamId(),
  ] as const;
  readonly cursor = new StreamCursor();
  readonly pendingCursor = new PendingCursor();
  private readonly reader: StreamReader;
  private readonly writer: StreamWriter;
  private readonly iterator = new StreamCursor();
  private readonly minId = new StreamId();
  private readonly maxId = new StreamId().max();
  private readonly scratchId = new StreamId();
  private readonly size = new RadixSize();

  constructor(
    private readonly arena: Arena,
    members: Members,
    tree: ScoreTree,
    limits: TypeLimits,
  ) {
    const indexes = new OrderedIndex(arena, tree);
    this.nodes = new StreamNodes(arena, indexes);
    this.reader = new StreamReader(this.nodes);
    this.writer = new StreamWriter(this.nodes, limits);
    this.groups = new StreamGroups(arena, this.nodes, members);
    this.producers = new StreamProducers(arena, this.nodes, members, limits);
  }

  // ---- IDs and counters ------------------------------------------------------

  length(e: number): number {
    return this.nodes.length(recordOf(this.arena, e));
  }

  /** Reads the last generated ID into `out`. The ID is 0-0 if none has been generated. */
  lastId(e: number, out: StreamId): StreamId {
    return this.nodes.readId(recordOf(this.arena, e), LAST_ID, out);
  }

  firstId(e: number, out: StreamId): StreamId {
    return this.nodes.readId(recordOf(this.arena, e), FIRST_ID, out);
  }

  maxDeletedId(e: number, out: StreamId): StreamId {
    return this.nodes.readId(recordOf(this.arena, e), MAX_DELETED_ID, out);
  }

  entriesAdded(e: number): number {
    return this.nodes.added(recordOf(this.arena, e));
  }

  setLastId(e: number, id: StreamId): void {
    if (id.compare(this.lastId(e, this.scratchId)) < 0) this.nodes.mayBeUnordered = true;
    this.nodes.writeId(recordOf(this.arena, e), LAST_ID, id);
  }

  setFirstId(e: number, id: StreamId): void {
    this.nodes.writeId(recordOf(this.arena, e), FIRST_ID, id);
  }

  setMaxDeletedId(e: number, id: StreamId): void {
    this.nodes.writeId(recordOf(this.arena, e), MAX_DELETED_ID, id);
  }

  setEntriesAdded(e: number, n: number): void {
    this.nodes.setAdded(recordOf(this.arena, e), n);
  }

  setLength(e: number, n: number): void {
    this.nodes.setLength(recordOf(this.arena, e), n);
  }

  /** True if the stream has released entries or IDMP state. */
  hasExtras(e: number): boolean {
    const { groups } = this;
    if (this.nodes.extrasCount === 0) return false;
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) if (groups.releasedCount(g) > 0) return true;
    return this.producers.hasState(e);
  }

  // ---- writing -------------------------------------------------------------

  /** XADD: appends `fields` field-value pairs, starting at argument `first`. `id` must be greater than the last ID. */
  append(e: number, id: StreamId, request: Arguments, first: number, fields: number): void {
    const { nodes } = this;
    const r = recordOf(this.arena, e);
    this.writer.append(r, id, request, first, fields);
    const length = nodes.length(r) + 1;
    nodes.setLength(r, length);
    nodes.setAdded(r, nodes.added(r) + 1);
    nodes.writeId(r, LAST_ID, id);
    if (length === 1) nodes.writeId(r, FIRST_ID, id);
  }

  /**
   * Deletes an entry (XDEL) and updates the stream's first ID and maximum deleted ID. Returns false if the entry does
   * not exist. Trimming leaves the maximum deleted ID unchanged.
   */
  remove(e: number, id: StreamId, cause: 'delete' | 'trim' = 'delete'): boolean {
    const { nodes, iterator } = this;
    if (!this.has(e, id)) return false;
    const r = recordOf(this.arena, e);
    this.markDeleted(r, iterator);
    if (cause === 'delete' && this.maxDeletedId(e, this.scratchId).compare(id) < 0)
      nodes.writeId(r, MAX_DELETED_ID, id);
    if (nodes.length(r) === 0 || this.firstId(e, this.scratchId).compare(id) === 0) this.updateFirstId(e);
    return true;
  }

  /** Marks the entry at the cursor as deleted. Removes the node if that was its last live entry. */
  private markDeleted(r: number, cursor: StreamCursor): void {
    const { nodes, reader } = this;
    const { node } = cursor;
    const live = nodes.live(node);
    nodes.setLength(r, nodes.length(r) - 1);
    if (live === 1) return nodes.drop(r, node);
    if (nodes.guard !== null) nodes.guard.nodeChanging(r, node);
    const lp = nodes.listpack(node);
    const base = (lp & SEG_MASK) << 3;
    const removed = nodes.trimmedOffset(node);
    if (cursor.start === (removed === 0 ? cursor.first : base + removed))
      nodes.setTrimmedOffset(node, reader.currentEnd(cursor) - base);
    this.arena.u8[lp >>> SEG_SHIFT][cursor.start] |= DELETED;
    nodes.setCounts(node, live - 1, nodes.deleted(node) + 1);
  }

  /** Recomputes the stream's first ID after a deletion. */
  private updateFirstId(e: number): void {
    const { iterator } = this;
    this.seek(e, this.minId, this.maxId, RIGHT, iterator);
    this.setFirstId(e, this.next(iterator) ? iterator.id : this.minId);
  }

  /**
   * XTRIM MAXLEN: removes the oldest entries until `length` remain, and returns the number removed. If `exactly` is
   * false, only whole nodes are removed, with at most `limit` entries in total (0 for no limit).
   */
  trimToLength(e: number, length: number, exactly: boolean, limit: number): number {
    return this.trim(e, length, null, exactly, limit);
  }

  /** XTRIM MINID: like `trimToLength`, but removes the entries with an ID below `first`. */
  trimToId(e: number, first: StreamId, exactly: boolean, limit: number): number {
    return this.trim(e, 0, first, exactly, limit);
  }

  private trim(e: number, length: number, first: StreamId | null, exactly: boolean, limit: number): number {
    const { nodes } = this;
    const r = recordOf(this.arena, e);
    const before = nodes.length(r);
    let left = before;
    let live = 0;
    let nodeCount = 0;
    let node = nodes.head(r);
    for (; node !== 0; node = nodes.next(node), left -= live, nodeCount++) {
      live = nodes.live(node);
      if (limit > 0 && before - left + live > limit) break;
      if (first === null ? left <= length || left - live < length : !this.endsBefore(node, first)) break;
    }
    if (nodeCount > 0) nodes.dropFirst(r, nodeCount, node);
    nodes.setLength(r, left);
    if (exactly && node !== 0 && left > length)
      this.trimNode(r, node, first === null ? left - length : live, first ?? this.maxId);
    const removed = before - nodes.length(r);
    if (removed > 0) this.updateFirstId(e);
    return removed;
  }

  /** Returns true if the last entry of a node, deleted or not, has an ID below `first`. */
  private endsBefore(node: number, first: StreamId): boolean {
    return this.reader.lastIdOf(node, this.scratchId).compare(first) < 0;
  }

  /** Marks up to `n` entries with an ID below `first` as deleted. The node is kept even if no live entry remains. */
  private trimNode(r: number, node: number, n: number, first: StreamId): void {
    const { nodes, reader, iterator } = this;
    if (nodes.guard !== null) nodes.guard.nodeChanging(r, node);
    iterator.towards = RIGHT;
    iterator.to.max();
    const stop = nodes.mayBeUnordered && first !== this.maxId ? this.offsetOf(node, first) : Number.POSITIVE_INFINITY;
    iterator.from.min();
    reader.enter(iterator, node);
    const lp = nodes.listpack(node);
    const u8 = this.arena.u8[lp >>> SEG_SHIFT];
    let marked = 0;
    let more = reader.next(iterator);
    for (
      ;
      more && iterator.node === node && marked < n && iterator.start < stop && iterator.id.compare(first) < 0;
      marked++
    ) {
      u8[iterator.start] |= DELETED;
      more = reader.next(iterator);
    }
    nodes.setTrimmedOffset(
      node,
      more && iterator.node === node ? iterator.start - ((lp & SEG_MASK) << 3) : nodes.bytes(node) - 1,
    );
    nodes.setCounts(node, nodes.live(node) - marked, nodes.deleted(node) + marked);
    nodes.setLength(r, nodes.length(r) - marked);
  }

  /** The offset of the first entry of a node, deleted or not, with an ID >= `id`. */
  private offsetOf(node: number, id: StreamId): number {
    const { reader, iterator } = this;
    iterator.from.setFrom(id);
    reader.enter(iterator, node);
    iterator.offset = iterator.first;
    reader.skipToRange(iterator);
    return iterator.offset;
  }

  // ---- iteration -----------------------------------------------------------

  /** Positions a cursor before the first entry of a range, or after the last one if `towards` is LEFT. */
  seek(e: number, from: StreamId, to: StreamId, towards: Side, cursor: StreamCursor): void {
    const { nodes } = this;
    cursor.from.setFrom(from);
    cursor.to.setFrom(to);
    cursor.towards = towards;
    const r = recordOf(this.arena, e);
    let node = nodes.find(r, towards === LEFT ? to : from, towards);
    if (node === 0 && nodes.mayBeUnordered) node = nodes.tail(r);
    this.reader.enter(cursor, node);
    if (towards === LEFT) return;
    if (node === nodes.tail(r)) this.reader.skipToRangeFromTail(cursor);
    else this.reader.skipToRange(cursor);
  }

  /** Advances to the next entry. Returns false at the end of the range. */
  next(cursor: StreamCursor): boolean {
    return this.reader.next(cursor);
  }

  /**
   * Reads the next field name and value of the current entry. Call this `fieldCount` times per entry. The slices are
   * valid until the next write.
   */
  field(cursor: StreamCursor, name: Slice, value: Slice): void {
    this.reader.field(cursor, name, value);
  }

  has(e: number, id: StreamId): boolean {
    this.seek(e, id, id, RIGHT, this.iterator);
    return this.next(this.iterator);
  }

  // ---- nodes ---------------------------------------------------------------

  nodeCount(e: number): number {
    return this.nodes.nodeCount(recordOf(this.arena, e));
  }

  firstNode(e: number): number {
    return this.nodes.head(recordOf(this.arena, e));
  }

  /** The number of nodes that Redis' radix tree would have for this stream. */
  radixNodes(e: number): number {
    const { scratchId, size } = this;
    for (let node = this.firstNode(e); node !== 0; node = this.nextNode(node)) size.add(this.nodeId(node, scratchId));
    return size.nodes();
  }

  lastNode(e: number): number {
    return this.nodes.tail(recordOf(this.arena, e));
  }

  /** The node after `node`, or 0 if it is the last. */
  nextNode(node: number): number {
    return this.nodes.next(node);
  }

  nodeId(node: number, out: StreamId): StreamId {
    return this.nodes.id(node, out);
  }

  /** Points `out` at the listpack of a node, including its header and terminator. */
  nodeListpack(node: number, out: Slice): void {
    const lp = this.nodes.listpack(node);
    const seg = lp >>> SEG_SHIFT;
    out.set(this.arena.u8[seg], this.arena.view[seg], (lp & SEG_MASK) << 3, this.nodes.bytes(node));
  }

  /**
   * Adds a validated listpack as a node. Nodes may be added in any order. Returns false if the ID already has a node.
   */
  addNode(e: number, id: StreamId, listpack: Slice): boolean {
    return this.nodes.add(recordOf(this.arena, e), id, listpack);
  }

  // ---- operations on a record (values.ts) ------------------------------------

  /** Estimates the number of blocks that `freeSome` has to free. */
  freeEffort(r: number): number {
    return this.nodes.nodeCount(r) + this.groups.freeEffort(r) + this.producers.freeEffort(r);
  }

  /** Frees about `budget` nodes and pending entries. Returns true once nothing is left. */
  freeSome(r: number, budget: number): boolean {
    return this.nodes.clearSome(r, budget) && this.groups.clearSome(r, budget) && this.producers.clearSome(r, budget);
  }

  copy(from: number, to: number): void {
    this.nodes.copy(from, to);
    this.groups.copy(from, to);
    this.producers.copy(from, to);
  }

  memory(r: number, samples = Number.POSITIVE_INFINITY): number {
    return this.nodes.memory(r, samples) + this.groups.memory(r, samples) + this.producers.memory(r);
  }

  relocate(r: number, mover: Mover, at: Position): boolean {
    return at.inTurn(
      () => this.nodes.relocate(r, mover, at),
      () => this.groups.relocate(r, mover, at),
      () => this.producers.relocate(r, mover, at),
    );
  }
}
