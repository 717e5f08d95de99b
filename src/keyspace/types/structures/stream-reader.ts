/**
 * Iterates over the entries of a stream in either direction and reads their fields.
 *
 *   … │ 0 │ flags │ ms │ seq │ name │ value │ name │ value │ elements │ flags │ …
 *         ↑ start                    ↑ field                   ↑ the element count leads back to the start
 *
 * If an entry omits its field names, a second offset reads them from the master entry. Deleted entries are skipped.
 *
 * HOT path (benchmarks: XRANGE, XREAD). Variables: `p` is a byte offset in a segment. A cursor is valid until the next
 * write to its stream.
 */
import type { Slice } from '../../../base/slice.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import { type Side, LEFT, RIGHT } from '../common.js';
import { StreamId } from '../stream-id.js';
import { entryBefore, entryNumber, LISTPACK_HEADER, readEntry, SHORT_TEXT, skipEntry } from './listpack.js';
import type { StreamNodes } from './stream-nodes.js';

const TWO_32 = 0x100000000;
const INT_64 = 0xf4;
const END = 0xff;
/**
 * If the high words of 64-bit numbers are below this value, the numbers and their differences can be represented
 * exactly as doubles.
 */
const SAFE_HIGH = 0x200000;
/** The number of entries to check from the end of the last node before searching from its start. */
const TAIL_TRIES = 16;

/** Flags of an entry. */
export const DELETED = 1;
export const SAME_FIELDS = 2;

/** An iterator over a range of stream entries. `id` and `fieldCount` describe the current entry. */
export class StreamCursor {
  readonly id = new StreamId();
  fieldCount = 0;
  /** The inclusive bounds of the range. */
  readonly from = new StreamId();
  readonly to = new StreamId();
  towards: Side = RIGHT;
  /**
   * The state of the current node. `master` is its master ID, `masterCount` is the number of master fields, `names` is
   * the offset of their names, and `first` is the offset of the first entry.
   */
  node = 0;
  readonly master = new StreamId();
  masterCount = 0;
  names = 0;
  first = 0;
  /**
   * The state of the current entry. `start` is the entry's offset, `field` is the offset of the next field, and `left`
   * is the number of unread fields.
   */
  flags = 0;
  start = 0;
  field = 0;
  left = 0;
  name = 0;
  /** The offset at which iteration continues while there is no current entry (`left` < 0). */
  offset = 0;
}

export class StreamReader {
  private u8: Uint8Array = new Uint8Array(0);
  private view: DataView = new DataView(this.u8.buffer);
  private readonly last = new StreamCursor();
  /** `add` stores its 64-bit result in `high` and `low`. */
  private high = 0;
  private low = 0;

  constructor(private readonly nodes: StreamNodes) {}

  // ---- the node --------------------------------------------------------------

  /**
   * Points `u8` and `view` at the segment that holds a node's listpack. Returns the listpack's offset in that segment.
   */
  private open(node: number): number {
    const lp = this.nodes.listpack(node);
    this.u8 = this.nodes.arena.u8[lp >>> SEG_SHIFT];
    this.view = this.nodes.arena.view[lp >>> SEG_SHIFT];
    return (lp & SEG_MASK) << 3;
  }

  /** Positions a cursor before the first entry of a node, or after the last one when iterating backwards. */
  enter(cursor: StreamCursor, node: number): void {
    cursor.node = node;
    cursor.left = -1;
    if (node === 0) return;
    const base = this.open(node);
    const p = this.skip(base + LISTPACK_HEADER, 2);
    cursor.masterCount = entryNumber(this.u8, this.view, p);
    cursor.names = this.skip(p, 1);
    cursor.first = this.skip(cursor.names, cursor.masterCount + 1);
    if (cursor.towards === LEFT) cursor.offset = this.end(node);
    else cursor.offset = this.nodes.trimmedOffset(node) === 0 ? cursor.first : base + this.nodes.trimmedOffset(node);
    this.nodes.id(node, cursor.master);
  }

  /** The offset after the last entry of a node. */
  private end(node: number): number {
    return ((this.nodes.listpack(node) & SEG_MASK) << 3) + this.nodes.bytes(node) - 1;
  }

  /** The offset after the `n` listpack elements that start at `p`. */
  private skip(p: number, n: number): number {
    const { u8, view } = this;
    for (; n > 0; n--) {
      const b = u8[p];
      if (b < SHORT_TEXT) p += 2;
      else if (b < SHORT_TEXT + 64) p += b - SHORT_TEXT + 2;
      else p = skipEntry(u8, view, p);
    }
    return p;
  }

  // ---- the first entry of a range --------------------------------------------

  /** Skips the entries of the current node that precede the cursor's range. */
  skipToRange(cursor: StreamCursor): void {
    const { from, master } = cursor;
    if (cursor.node === 0 || master.compare(from) >= 0) return;
    if (from.msHigh >= SAFE_HIGH || from.seqHigh >= SAFE_HIGH || master.seqHigh >= SAFE_HIGH) {
      while (this.u8[cursor.offset] !== END && this.isBefore(cursor, cursor.offset))
        cursor.offset = this.currentEnd(cursor);
      cursor.left = -1;
      return;
    }
    const { u8, view } = this;
    const ms = from.ms - master.ms;
    const seq = (from.seqHigh - master.seqHigh) * TWO_32 + from.seqLow - master.seqLow;
    let p = cursor.offset;
    while (u8[p] !== END) {
      const atSeq = this.skip(p + 2, 1);
      const d = entryNumber(u8, view, p + 2);
      if (d > ms || (d === ms && entryNumber(u8, view, atSeq) >= seq)) break;
      p = this.entryEnd(cursor, p, atSeq);
    }
    cursor.offset = p;
    cursor.left = -1;
  }

  /** Like `skipToRange`, but searches backwards from the end, because most readers follow the tail of the stream. */
  skipToRangeFromTail(cursor: StreamCursor): void {
    if (cursor.node === 0 || cursor.master.compare(cursor.from) >= 0) return;
    const { first, offset } = cursor;
    let p = this.end(cursor.node);
    for (let tries = TAIL_TRIES; p !== first; tries--) {
      if (tries === 0) return this.skipToRange(cursor);
      const start = this.before(p);
      if (this.isBefore(cursor, start)) break;
      p = start;
    }
    cursor.offset = Math.max(p, offset);
    cursor.left = -1;
  }

  private isBefore(cursor: StreamCursor, p: number): boolean {
    this.readHeader(cursor, p);
    return cursor.id.compare(cursor.from) < 0;
  }

  /** The offset after the entry at `p`. `atSeq` is the offset of its sequence delta. */
  private entryEnd(cursor: StreamCursor, p: number, atSeq: number): number {
    if ((this.u8[p] & SAME_FIELDS) !== 0) return this.skip(atSeq, cursor.masterCount + 2);
    const count = this.skip(atSeq, 1);
    return this.skip(count, entryNumber(this.u8, this.view, count) * 2 + 2);
  }

  // ---- iteration -------------------------------------------------------------

  /** Advances to the next live entry in the cursor's range. Returns false at the end. */
  next(cursor: StreamCursor): boolean {
    if (cursor.node === 0) return false;
    this.open(cursor.node);
    let found = cursor.towards === RIGHT ? this.nextRight(cursor) : this.nextLeft(cursor);
    if (this.nodes.mayBeUnordered) while (found && cursor.id.compare(cursor.from) < 0) found = this.nextRight(cursor);
    if (!found) cursor.node = 0;
    return found;
  }

  private nextRight(cursor: StreamCursor): boolean {
    let p = cursor.left < 0 ? cursor.offset : this.currentEnd(cursor);
    for (;;) {
      const flags = this.u8[p];
      if (flags === END) {
        this.enter(cursor, this.nodes.next(cursor.node));
        if (cursor.node === 0) return false;
        p = cursor.offset;
      } else if ((flags & DELETED) !== 0) p = this.entryEnd(cursor, p, this.skip(p + 2, 1));
      else {
        this.readHeader(cursor, p);
        return cursor.id.compare(cursor.to) <= 0;
      }
    }
  }

  private nextLeft(cursor: StreamCursor): boolean {
    let p = cursor.left < 0 ? cursor.offset : cursor.start;
    for (;;) {
      if (p === cursor.first) {
        this.enter(cursor, this.nodes.previous(cursor.node));
        if (cursor.node === 0) return false;
        p = cursor.offset;
        continue;
      }
      p = this.before(p);
      if ((this.u8[p] & DELETED) !== 0) continue;
      this.readHeader(cursor, p);
      if (cursor.id.compare(cursor.to) <= 0) return cursor.id.compare(cursor.from) >= 0;
    }
  }

  /** The ID of the last entry of a node, deleted or not. */
  lastIdOf(node: number, out: StreamId): StreamId {
    const { last } = this;
    last.towards = LEFT;
    this.enter(last, node);
    this.readHeader(last, this.before(last.offset));
    return out.setFrom(last.id);
  }

  /** Returns the offset of the stream entry that ends at `p`. */
  private before(p: number): number {
    p = entryBefore(this.u8, p);
    for (let n = entryNumber(this.u8, this.view, p); n > 0; n--) p = entryBefore(this.u8, p);
    return p;
  }

  /** The offset after the cursor's current entry. */
  currentEnd(cursor: StreamCursor): number {
    return this.skip(cursor.field, (cursor.flags & SAME_FIELDS) !== 0 ? cursor.left + 1 : cursor.left * 2 + 1);
  }

  // ---- one entry -------------------------------------------------------------

  /** Reads the flags, the ID and the field count of the entry at `p` into the cursor. */
  private readHeader(cursor: StreamCursor, p: number): void {
    const { id, master } = cursor;
    cursor.start = p;
    cursor.flags = this.u8[p];
    p += 2;
    this.add(p, master.msHigh, master.msLow);
    id.msHigh = this.high;
    id.msLow = this.low;
    p = this.skip(p, 1);
    this.add(p, master.seqHigh, master.seqLow);
    id.seqHigh = this.high;
    id.seqLow = this.low;
    p = this.skip(p, 1);
    if ((cursor.flags & SAME_FIELDS) !== 0) {
      cursor.fieldCount = cursor.masterCount;
      cursor.name = cursor.names;
    } else {
      cursor.fieldCount = entryNumber(this.u8, this.view, p);
      p = this.skip(p, 1);
    }
    cursor.field = p;
    cursor.left = cursor.fieldCount;
  }

  /**
   * Adds the delta at offset `p` to the 64-bit number (`high`, `low`), modulo 2^64. Stores the sum in `this.high` and
   * `this.low`.
   */
  private add(p: number, high: number, low: number): void {
    const { u8, view } = this;
    const n = entryNumber(u8, view, p);
    this.high = high;
    this.low = low + n;
    if (this.low >= 0 && this.low < TWO_32) return;
    const lowPart = u8[p] === INT_64 ? view.getUint32(p + 1, true) : n >>> 0;
    const highPart = u8[p] === INT_64 ? view.getInt32(p + 5, true) : n < 0 ? -1 : 0;
    this.low = (low + lowPart) >>> 0;
    this.high = (high + highPart + (low + lowPart >= TWO_32 ? 1 : 0)) >>> 0;
  }

  /** Reads the next field name and value of the current entry. */
  field(cursor: StreamCursor, name: Slice, value: Slice): void {
    this.open(cursor.node);
    const { u8, view } = this;
    if ((cursor.flags & SAME_FIELDS) !== 0) cursor.name = readEntry(u8, view, cursor.name, name);
    else cursor.field = readEntry(u8, view, cursor.field, name);
    cursor.field = readEntry(u8, view, cursor.field, value);
    cursor.left--;
  }
}
