/**
 * The entries of one node of a stream, as Redis packs them into a listpack. Whoever sent it, nothing of it is believed.
 *
 *   master   │ entries │ deleted │ n │ field 1 … n │ 0 │
 *   entry    │ flags │ ms − master │ seq − master │ value 1 … n             │ count of elements │     same fields
 *            │ flags │ ms − master │ seq − master │ n │ field │ value │ …   │ count of elements │     its own
 *
 * A deleted entry stays where it is, with a flag. Ids rise; the master's is that of the first entry that ever was.
 *
 * HOT. Numbers have 64 bits and wrap around; most are small. `p` is a place in the listpack.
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
/** The first byte of a listpack entry that is an integer of 64 bits. */
const INT_64 = 0xf4;
/** Integers up to here are a byte of their own. */
const TINY = 127;
const TWO_32 = 0x100000000;
const WORD_MAX = 0xffffffff;
/** Elements around the values: flags, id and count; and the count of fields, where an entry has its own. */
const AROUND = 3;

const NO_BYTES = new Uint8Array(0);

/** Results of `next`. */
export const ENTRY = 1;
export const END = 0;
export const BROKEN = -1;

export class NodeReader {
  /** The entry that `next` came to. */
  readonly id = new StreamId();
  fieldCount = 0;
  isDeleted = false;
  /** The counts that the master states. */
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
  /** Elements of the listpack that were passed. */
  private passed = 0;
  /** The next field of the entry, and the next value. */
  private nameAt = 0;
  private valueAt = 0;
  private hasOwnFields = false;
  /** False once text, or nothing, stood where a number has to be. */
  private isSound = false;
  /** The words of the last half of an id. */
  private high = 0;
  private low = 0;

  /** Begins with a whole listpack; false if it is none, or not one of a stream. What follows is looked at by `next`. */
  begin({ u8, view, off, len }: Slice, master: StreamId): boolean {
    this.u8 = u8;
    this.view = view;
    this.master.setFrom(master);
    this.off = off;
    this.p = off + LISTPACK_HEADER;
    this.end = listpackEnd(u8, view, off, len);
    this.passed = 0;
    this.isSound = this.end > 0;
    if (!this.isSound) return false;
    this.entries = this.integer();
    this.deleted = this.integer();
    this.masterFields = this.integer();
    this.masterAt = this.p;
    return this.skip(this.masterFields) && this.integer() === 0 && this.isSound;
  }

  /** Moves on to the next entry, deleted or not: ENTRY, END or BROKEN. */
  next(): number {
    if (this.p === this.end) return matchesHeaderCount(this.view, this.off, this.passed) ? END : BROKEN;
    const flags = this.u8[this.p];
    if (this.integer() !== flags || flags > (DELETED | SAME_FIELDS)) return BROKEN; // who walks on relies on one byte
    this.readId();
    this.isDeleted = (flags & DELETED) !== 0;
    this.hasOwnFields = (flags & SAME_FIELDS) === 0;
    const n = this.hasOwnFields ? this.integer() : this.masterFields;
    const elements = this.hasOwnFields ? 2 * n : n;
    this.fieldCount = n;
    this.valueAt = this.p;
    this.nameAt = this.hasOwnFields ? this.p : this.masterAt;
    const around = this.hasOwnFields ? AROUND + 1 : AROUND;
    return this.skip(elements) && this.integer() === elements + around && this.isSound ? ENTRY : BROKEN;
  }

  /** Reads the next of the entry's fields, after `next` has found it sound. */
  field(name: Slice, value: Slice): void {
    const { u8, view } = this;
    this.nameAt = readEntry(u8, view, this.nameAt, name);
    if (this.hasOwnFields) this.nameAt = readEntry(u8, view, this.nameAt, value);
    else this.valueAt = readEntry(u8, view, this.valueAt, value);
  }

  /** The next element as a number: NaN if it is text, broken or missing. */
  private integer(): number {
    const { u8, view, p } = this;
    const first = u8[p];
    if (first <= TINY && u8[p + 1] === 1) {
      this.p = p + 2;
      this.passed++;
      return first;
    }
    const next = checkedSkip(u8, view, p, this.end);
    if (next < 0 || isText(u8, p)) {
      this.isSound = false;
      return Number.NaN;
    }
    this.p = next;
    this.passed++;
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
    this.passed += elements;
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

  /** Adds the next element, an integer with a sign, to 64 bits of the master. */
  private addNext(high: number, low: number): void {
    const { u8, view, p } = this;
    const n = this.integer();
    if (!this.isSound) return; // the bytes of a wide one may not be there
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
