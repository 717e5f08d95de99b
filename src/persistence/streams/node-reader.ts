/**
 * Iterates over the entries in the listpack of one stream node, and validates them as untrusted input.
 *
 *   master   │ entries │ deleted │ n │ field 1 … n │ 0 │
 *   entry    │ flags │ ms − master │ seq − master │ value 1 … n             │ element count │     master's fields
 *            │ flags │ ms − master │ seq − master │ n │ field │ value │ …   │ element count │     own fields
 *
 * A deleted entry stays in the listpack and is only flagged as deleted. IDs ascend, and the master ID is the ID of the
 * first entry ever added to the node.
 *
 * HOT path. ID arithmetic uses 64 bits and wraps around, with a fast path for small numbers. Variables: `p` is an
 * offset in the listpack.
 */
import { viewOf } from '../../base/bytes.js';
import type { Slice } from '../../base/slice.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import {
  checkedSkip,
  entryNumber,
  isText,
  LISTPACK_HEADER,
  listpackEnd,
  readEntry,
  matchesHeaderCount,
} from '../../keyspace/types/structures/listpack.js';

const DELETED = 1;
const SAME_FIELDS = 2;
/** The first byte of a 64-bit integer in a listpack. */
const INT_64 = 0xf4;
/** Integers up to this value are encoded in a single byte. */
const MAX_7BIT = 127;
const TWO_32 = 0x100000000;
const WORD_MAX = 0xffffffff;
/**
 * The number of listpack elements that precede an entry's values: the flags and the two ID parts. An entry with its own
 * fields has one more.
 */
const HEADER_ELEMENTS = 3;

const NO_BYTES = new Uint8Array(0);

/** Results of `next`. */
export const ENTRY = 1;
export const END = 0;
export const CORRUPT = -1;

export class NodeReader {
  /** The ID of the current entry. */
  readonly id = new StreamId();
  fieldCount = 0;
  isDeleted = false;
  /** The numbers of live and deleted entries, as declared in the master entry. */
  entries = 0;
  deleted = 0;
  private readonly master = new StreamId();
  private masterFields = 0;
  private masterAt = 0;
  private u8: Uint8Array = NO_BYTES;
  private view = viewOf(NO_BYTES);
  private off = 0;
  private p = 0;
  private end = 0;
  /** The number of listpack elements consumed. */
  private consumed = 0;
  /** The offsets of the entry's next field name and next value. */
  private nameAt = 0;
  private valueAt = 0;
  private hasOwnFields = false;
  /** Set to false if an element that should be an integer is missing, corrupt or a string. */
  private isValid = false;
  /** The 32-bit halves of the last `addNext` result. */
  private high = 0;
  private low = 0;

  /** Starts reading a listpack. Returns false if its header or master entry is invalid. `next` validates the rest. */
  begin({ u8, view, off, len }: Slice, master: StreamId): boolean {
    this.u8 = u8;
    this.view = view;
    this.master.setFrom(master);
    this.off = off;
    this.p = off + LISTPACK_HEADER;
    this.end = listpackEnd(u8, view, off, len);
    this.consumed = 0;
    this.isValid = this.end > 0;
    if (!this.isValid) return false;
    this.entries = this.integer();
    this.deleted = this.integer();
    this.masterFields = this.integer();
    this.masterAt = this.p;
    return this.skip(this.masterFields) && this.integer() === 0 && this.isValid;
  }

  /** Advances to the next entry, including deleted ones. Returns ENTRY, END or CORRUPT. */
  next(): number {
    if (this.p === this.end) return matchesHeaderCount(this.view, this.off, this.consumed) ? END : CORRUPT;
    const flags = this.u8[this.p];
    // The flags must be encoded in one byte, because the stream iterators rely on that.
    if (this.integer() !== flags || flags > (DELETED | SAME_FIELDS)) return CORRUPT;
    this.readId();
    this.isDeleted = (flags & DELETED) !== 0;
    this.hasOwnFields = (flags & SAME_FIELDS) === 0;
    const n = this.hasOwnFields ? this.integer() : this.masterFields;
    const elements = this.hasOwnFields ? 2 * n : n;
    this.fieldCount = n;
    this.valueAt = this.p;
    this.nameAt = this.hasOwnFields ? this.p : this.masterAt;
    const headerElements = this.hasOwnFields ? HEADER_ELEMENTS + 1 : HEADER_ELEMENTS;
    return this.skip(elements) && this.integer() === elements + headerElements && this.isValid ? ENTRY : CORRUPT;
  }

  /** Reads the next field and value of the entry. Call it only after `next` has returned ENTRY. */
  field(name: Slice, value: Slice): void {
    const { u8, view } = this;
    this.nameAt = readEntry(u8, view, this.nameAt, name);
    if (this.hasOwnFields) this.nameAt = readEntry(u8, view, this.nameAt, value);
    else this.valueAt = readEntry(u8, view, this.valueAt, value);
  }

  /** Reads the next element as an integer. Returns NaN if it is a string, corrupt or missing. */
  private integer(): number {
    const { u8, view, p } = this;
    const first = u8[p];
    if (first <= MAX_7BIT && u8[p + 1] === 1) {
      this.p = p + 2;
      this.consumed++;
      return first;
    }
    const next = checkedSkip(u8, view, p, this.end);
    if (next < 0 || isText(u8, p)) {
      this.isValid = false;
      return Number.NaN;
    }
    this.p = next;
    this.consumed++;
    return entryNumber(u8, view, p);
  }

  private skip(elements: number): boolean {
    const { u8, view, end } = this;
    if (!(elements >= 0)) return false;
    let { p } = this;
    for (let n = elements; n > 0; n--) {
      p = checkedSkip(u8, view, p, end);
      if (p < 0) return false;
    }
    this.consumed += elements;
    this.p = p;
    return true;
  }

  private readId(): void {
    const { id, master } = this;
    this.addNext(master.msHigh, master.msLow);
    id.msHigh = this.high;
    id.msLow = this.low;
    this.addNext(master.seqHigh, master.seqLow);
    id.seqHigh = this.high;
    id.seqLow = this.low;
  }

  /**
   * Reads the next element as a signed delta and adds it to the master ID's ms or seq part, given as two 32-bit halves.
   * The sum is stored in `this.high` and `this.low`.
   */
  private addNext(high: number, low: number): void {
    const { u8, view, p } = this;
    const n = this.integer();
    if (!this.isValid) return; // the element's bytes may be incomplete
    const isWide = u8[p] === INT_64;
    if (!isWide && low + n >= 0 && low + n <= WORD_MAX) {
      this.high = high;
      this.low = low + n;
      return;
    }
    const sum = low + (isWide ? view.getUint32(p + 1, true) : n >>> 0);
    const carry = sum > WORD_MAX ? 1 : 0;
    this.low = sum - carry * TWO_32;
    this.high = (high + (isWide ? view.getInt32(p + 5, true) : n < 0 ? -1 : 0) + carry) >>> 0;
  }
}
