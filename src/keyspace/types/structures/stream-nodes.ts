/**
 * The nodes of a stream. Each is a listpack in exactly Redis' format, plus a header that only compaction moves.
 *
 *   record in the key's entry   │ length f64 │ added f64 │ node index │ tail │ group index │ head │ 3 IDs │ IDMP │
 *
 *   node header   │ next │ previous │ meta │ lens │ ms f64 │ master ID │ listpack │ trimmed offset │      48 bytes
 *
 *   listpack   │ count │ deleted │ fields │ field, field … │ 0 │ entry │ entry │ …          the master entry first
 *   entry      │ flags │ ms │ seq │ [fields] │ [field,] value … │ elements of this entry │         IDs are deltas
 *
 * An entry with the same fields as the master entry omits their names. A deleted entry stays in place and is flagged.
 * The node header has the layout of a sorted set member, so that an ordered index can hold it. The first node starts
 * small and grows. Each node is shrunk to fit when the next one is created.
 *
 * HOT path (benchmark: XADD). Variables: `r` is a record address, `node` is the address of a node header, and `p` is an
 * offset from the start of the node's listpack.
 */
import { extrapolate } from '../../../base/numbers.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { EXTRA, LENS, META, SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover, Position } from '../../memory/mover.js';
import { type Side, LEFT, RIGHT } from '../common.js';
import type { StreamGuard } from '../stream-guard.js';
import { StreamId } from '../stream-id.js';
import { entryNumber, LISTPACK_FRAME, LISTPACK_HEADER, ListpackValue, skipEntry } from './listpack.js';
import { type OrderedIndex, IndexCursor } from './ordered-index.js';

/** Offsets of the 64-bit float fields in a stream's record, in 8-byte units. */
const R_LENGTH = 0;
const R_ADDED = 1;
/** Offsets of the node pointers in a stream's record, in 32-bit words. */
const R_TAIL = 7;
const R_HEAD = 11;
/** Offsets of the three IDs in a stream's record, in 32-bit words. */
export const LAST_ID = 12;
export const FIRST_ID = 16;
export const MAX_DELETED_ID = 20;
/** The offsets of the two ordered indexes in a record, in units of eight bytes. */
const NODES = 2;
export const GROUPS = 4;

const N_NEXT = 0;
const N_PREV = 1;
const N_LISTPACK = 10;
const N_TRIMMED = 11;
const NODE_BYTES = 48;
/** The byte offset of the master ID in a node header. */
const N_ID = 24;
export const ID_BYTES = 16;

/**
 * The first node's capacity doubles until it reaches this many bytes. Later nodes are allocated at this size from the
 * start.
 */
const MAX_PREALLOC = 4096;
/** Shrinking a node is worth the copy only if it saves at least this many bytes. */
const MIN_SHRINK_BYTES = 16;
const END = 0xff;
/** When more nodes than this are trimmed at once, they are freed incrementally. */
const LAZY_TRIM_NODES = 256;
/** The largest integer that a listpack encodes in a single byte. */
export const MAX_ONE_BYTE = 127;

export class StreamNodes {
  guard: StreamGuard | null = null;
  /**
   * True once XSETID has lowered the last ID of any stream, which is allowed after the newest entries have been
   * deleted. A node can then contain IDs below its master ID, and lookups need extra checks to return the same entries
   * as Redis.
   */
  mayBeUnordered = false;
  /** The number of groups that have used XNACK and of streams with IDMP state. Only RDB version 14 can hold these. */
  extrasCount = 0;
  /** Returns a zeroed stream record whose nodes will be freed incrementally. Null if lazy freeing is unavailable. */
  deferredRecord: (() => number) | null = null;
  readonly encoded = new ListpackValue();
  private readonly key = new Slice();
  private readonly source = new Slice();
  private readonly copied = new StreamId();
  private readonly sought = Slice.of(new Uint8Array(ID_BYTES));
  private readonly seen = new StreamId();
  private readonly cursor = new IndexCursor();

  constructor(
    readonly arena: Arena,
    readonly indexes: OrderedIndex,
  ) {}

  // ---- the record ----------------------------------------------------------

  head(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + R_HEAD];
  }

  tail(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + R_TAIL];
  }

  nodeCount(r: number): number {
    return this.indexes.count(r + NODES);
  }

  length(r: number): number {
    return this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + R_LENGTH];
  }

  setLength(r: number, n: number): void {
    this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + R_LENGTH] = n;
  }

  added(r: number): number {
    return this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + R_ADDED];
  }

  setAdded(r: number, n: number): void {
    this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + R_ADDED] = Math.min(n, Number.MAX_SAFE_INTEGER);
  }

  /** Reads the stream ID that is stored `at` 32-bit words after address `r`. */
  readId(r: number, at: number, out: StreamId): StreamId {
    const w = this.arena.i32[r >>> SEG_SHIFT];
    const i = ((r & SEG_MASK) << 1) + at;
    return out.set(w[i] >>> 0, w[i + 1] >>> 0, w[i + 2] >>> 0, w[i + 3] >>> 0);
  }

  writeId(r: number, at: number, id: StreamId): void {
    const w = this.arena.i32[r >>> SEG_SHIFT];
    const i = ((r & SEG_MASK) << 1) + at;
    w[i] = id.msHigh;
    w[i + 1] = id.msLow;
    w[i + 2] = id.seqHigh;
    w[i + 3] = id.seqLow;
  }

  // ---- one node ------------------------------------------------------------

  next(node: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_NEXT];
  }

  previous(node: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_PREV];
  }

  listpack(node: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_LISTPACK];
  }

  /** The size of the listpack, including the header and terminator. */
  bytes(node: number): number {
    const lp = this.listpack(node);
    return this.arena.i32[lp >>> SEG_SHIFT][(lp & SEG_MASK) << 1];
  }

  id(node: number, out: StreamId): StreamId {
    return out.read(this.arena.view[node >>> SEG_SHIFT], ((node & SEG_MASK) << 3) + N_ID);
  }

  /** Points `out` at the 16 bytes of a node's master ID. */
  idBytes(node: number, out: Slice): Slice {
    const seg = node >>> SEG_SHIFT;
    return out.set(this.arena.u8[seg], this.arena.view[seg], ((node & SEG_MASK) << 3) + N_ID, ID_BYTES);
  }

  /** The integer at offset `p`. */
  number(node: number, p: number): number {
    const lp = this.listpack(node);
    const seg = lp >>> SEG_SHIFT;
    return entryNumber(this.arena.u8[seg], this.arena.view[seg], ((lp & SEG_MASK) << 3) + p);
  }

  skip(node: number, p: number): number {
    const lp = this.listpack(node);
    const base = (lp & SEG_MASK) << 3;
    return skipEntry(this.arena.u8[lp >>> SEG_SHIFT], this.arena.view[lp >>> SEG_SHIFT], base + p) - base;
  }

  /** The number of entries in a node that are not deleted. */
  live(node: number): number {
    return this.number(node, LISTPACK_HEADER);
  }

  deleted(node: number): number {
    return this.number(node, this.skip(node, LISTPACK_HEADER));
  }

  /**
   * The offset in the listpack before which all entries are known to be deleted, or 0. Trimming and forward iteration
   * start at this offset.
   */
  trimmedOffset(node: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_TRIMMED];
  }

  setTrimmedOffset(node: number, p: number): void {
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_TRIMMED] = p;
  }

  /**
   * Sets a node's live and deleted entry counts. If their encoded size changes, the rest of the listpack is shifted.
   */
  setCounts(node: number, live: number, deleted: number): void {
    let shift = this.setInteger(node, LISTPACK_HEADER, live);
    shift += this.setInteger(node, this.skip(node, LISTPACK_HEADER), deleted);
    if (shift !== 0 && this.trimmedOffset(node) !== 0) this.setTrimmedOffset(node, this.trimmedOffset(node) + shift);
  }

  private setInteger(node: number, p: number, n: number): number {
    const { encoded } = this;
    if (n <= MAX_ONE_BYTE && this.number(node, p) <= MAX_ONE_BYTE) {
      const lp = this.listpack(node);
      this.arena.u8[lp >>> SEG_SHIFT][((lp & SEG_MASK) << 3) + p] = n;
      return 0;
    }
    const stop = this.skip(node, p);
    const size = this.bytes(node);
    encoded.measureInteger(0, n);
    const shift = encoded.bytes - (stop - p);
    if (shift !== 0) {
      if (shift > 0) this.reserve(node, size + shift);
      const lp = this.listpack(node);
      const base = (lp & SEG_MASK) << 3;
      this.arena.u8[lp >>> SEG_SHIFT].copyWithin(base + stop + shift, base + stop, base + size);
      this.arena.i32[lp >>> SEG_SHIFT][base >> 2] = size + shift;
    }
    const lp = this.listpack(node);
    encoded.write(this.arena.u8[lp >>> SEG_SHIFT], this.arena.view[lp >>> SEG_SHIFT], ((lp & SEG_MASK) << 3) + p);
    return shift;
  }

  // ---- capacity --------------------------------------------------------------

  /** The size to which the listpack of a node can grow without moving. */
  capacity(node: number): number {
    return this.arena.capacity(this.listpack(node));
  }

  /**
   * Ensures that a node's listpack can hold `n` bytes. Below MAX_PREALLOC, up to twice that size is allocated to leave
   * room for growth.
   */
  reserve(node: number, n: number): void {
    if (n <= this.capacity(node)) return;
    const size = n >= MAX_PREALLOC ? n : Math.min(MAX_PREALLOC, n * 2);
    this.setListpack(node, this.arena.realloc(this.listpack(node), size, this.bytes(node)));
  }

  /** Releases the unused capacity of a node that will not grow any more. */
  private shrink(node: number): void {
    const lp = this.listpack(node);
    const n = this.bytes(node);
    if (this.arena.isShort || this.arena.capacity(lp) < n + MIN_SHRINK_BYTES) return;
    this.setListpack(node, this.arena.realloc(lp, n, n));
  }

  private setListpack(node: number, lp: number): void {
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + N_LISTPACK] = lp;
  }

  // ---- creating and removing nodes -------------------------------------------

  /** Creates an empty node with master ID `id` and a capacity of at least `n` bytes, and links it in ID order. */
  create(r: number, id: StreamId, n: number): number {
    const { arena } = this;
    const tail = this.tail(r);
    if (tail !== 0) this.shrink(tail);
    const node = this.make(id);
    const before = this.find(r, id, LEFT);
    this.setListpack(node, arena.alloc(tail === 0 || before !== tail ? n : Math.max(n, MAX_PREALLOC)));
    const lp = this.listpack(node);
    const seg = lp >>> SEG_SHIFT;
    const base = (lp & SEG_MASK) << 3;
    arena.view[seg].setUint32(base, LISTPACK_FRAME, true);
    arena.view[seg].setUint16(base + 4, 0, true);
    arena.u8[seg][base + LISTPACK_HEADER] = END;
    this.link(r, node, before, before === 0 ? this.head(r) : this.next(before));
    if (this.guard !== null) this.guard.nodeAdded(r, node);
    return node;
  }

  private make(id: StreamId): number {
    const { arena } = this;
    const node = arena.alloc(NODE_BYTES);
    const w = arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    w[i + META] = EXTRA;
    w[i + LENS] = ID_BYTES;
    w[i + N_TRIMMED] = 0;
    arena.f64[node >>> SEG_SHIFT][(node & SEG_MASK) + 2] = id.ms;
    id.write(arena.view[node >>> SEG_SHIFT], (i << 2) + N_ID);
    return node;
  }

  /** Links a node between `left` and `right`, either of which may be 0, and adds it to the index. */
  private link(r: number, node: number, left: number, right: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    w[i + N_PREV] = left;
    w[i + N_NEXT] = right;
    this.setLink(r, left, N_NEXT, node);
    this.setLink(r, right, N_PREV, node);
    this.indexes.insert(r + NODES, node, this.idBytes(node, this.key));
  }

  /**
   * Sets the previous or next pointer of `neighbour` to `to`. If `neighbour` is 0, sets the tail or head of the stream
   * instead.
   */
  private setLink(r: number, neighbour: number, link: number, to: number): void {
    if (neighbour !== 0) this.arena.i32[neighbour >>> SEG_SHIFT][((neighbour & SEG_MASK) << 1) + link] = to;
    else this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + (link === N_NEXT ? R_HEAD : R_TAIL)] = to;
  }

  /** Adds a copy of a complete listpack as a node. Returns false if a node with that master ID exists. */
  add(r: number, id: StreamId, listpack: Slice): boolean {
    const { arena } = this;
    if (this.at(r, id) !== 0) return false;
    const before = this.find(r, id, LEFT);
    const node = this.make(id);
    const lp = arena.alloc(listpack.len);
    const bytes = listpack.u8.subarray(listpack.off, listpack.off + listpack.len);
    arena.u8[lp >>> SEG_SHIFT].set(bytes, (lp & SEG_MASK) << 3);
    this.setListpack(node, lp);
    this.link(r, node, before, before === 0 ? this.head(r) : this.next(before));
    return true;
  }

  /**
   * Returns the last node whose master ID is <= `id`. If there is no such node, returns the first node when `towards`
   * is RIGHT, and 0 otherwise.
   */
  find(r: number, id: StreamId, towards: Side): number {
    const tail = this.tail(r);
    if (tail === 0 || this.id(tail, this.seen).compare(id) <= 0) return tail;
    const { indexes } = this;
    id.write(this.sought.view, 0);
    const above = indexes.seek(r + NODES, id.ms, this.sought, this.cursor);
    if (above !== 0 && this.id(above, this.seen).compare(id) === 0) return above;
    const before = this.previous(above);
    return before === 0 && towards === RIGHT ? above : before;
  }

  /** Returns the node with the master ID `id`, or 0. */
  at(r: number, id: StreamId): number {
    const node = this.find(r, id, LEFT);
    return node !== 0 && this.id(node, this.seen).compare(id) === 0 ? node : 0;
  }

  /** Unlinks a node and frees it, unless the snapshot guard takes ownership of it. */
  drop(r: number, node: number): void {
    const isKept = this.guard?.nodeRemoving(r, node) ?? false;
    this.setLink(r, this.previous(node), N_NEXT, this.next(node));
    this.setLink(r, this.next(node), N_PREV, this.previous(node));
    this.indexes.remove(r + NODES, node);
    if (!isKept) this.release(node);
  }

  /** Like `drop`, for the first `n` nodes. `next` is the first node that remains, or 0. */
  dropFirst(r: number, n: number, next: number): void {
    const { guard } = this;
    let node = this.head(r);
    this.indexes.removeFirst(r + NODES, n);
    if (n > LAZY_TRIM_NODES && guard === null && this.deferredRecord !== null) {
      this.setLink(r, next === 0 ? this.tail(r) : this.previous(next), N_NEXT, 0);
      this.setLink(this.deferredRecord(), 0, N_NEXT, node);
    } else {
      for (let after = 0; node !== next; node = after) {
        after = this.next(node);
        if (guard === null || !guard.nodeRemoving(r, node)) this.release(node);
      }
    }
    this.setLink(r, 0, N_NEXT, next);
    this.setLink(r, next, N_PREV, 0);
  }

  /** Frees an unlinked node. */
  release(node: number): void {
    this.arena.free(this.listpack(node));
    this.arena.free(node);
  }

  // ---- whole streams -----------------------------------------------------------

  /** Copies the nodes, counters and IDs of stream `from` into the empty stream `to`. */
  copy(from: number, to: number): void {
    for (let node = this.head(from); node !== 0; node = this.next(node)) {
      const lp = this.listpack(node);
      const seg = lp >>> SEG_SHIFT;
      this.source.set(this.arena.u8[seg], this.arena.view[seg], (lp & SEG_MASK) << 3, this.bytes(node));
      this.add(to, this.id(node, this.copied), this.source);
    }
    this.setLength(to, this.length(from));
    this.setAdded(to, this.added(from));
    for (let at = LAST_ID; at <= MAX_DELETED_ID; at += 4) this.writeId(to, at, this.readId(from, at, this.copied));
  }

  /** Frees up to `budget` nodes of a stream that is no longer used. Returns true once all are freed. */
  clearSome(r: number, budget: number): boolean {
    let node = this.head(r);
    for (; node !== 0 && budget > 0; budget--) {
      const next = this.next(node);
      this.release(node);
      node = next;
    }
    this.setLink(r, 0, N_NEXT, node);
    return node === 0 && this.indexes.clearSome(r + NODES, budget);
  }

  /** Estimates the memory used by all nodes by sampling the first `samples` nodes. */
  memory(r: number, samples: number): number {
    let sum = 0;
    let seen = 0;
    for (let node = this.head(r); node !== 0 && seen < samples; node = this.next(node), seen++) {
      sum += NODE_BYTES + this.arena.capacity(this.listpack(node));
    }
    return extrapolate(sum, seen, this.nodeCount(r)) + this.indexes.memory(r + NODES, samples);
  }

  relocate(r: number, mover: Mover, at: Position): boolean {
    return this.indexes.relocate(r + NODES, mover, at, (old) => {
      const node = this.indexes.relocateBlock(r + NODES, old, 0, mover);
      this.setLink(r, this.previous(node), N_NEXT, node);
      this.setLink(r, this.next(node), N_PREV, node);
      mover.moveAt(node, N_LISTPACK);
      return true;
    });
  }
}
