/**
 * Validates untrusted listpacks and intsets: fields must be unique, and scores and integers must be sorted.
 *
 * `checkListpack` has already validated the encoding of the entries. Fields are compared by value, not by their bytes,
 * because the number 5 can be encoded in several ways.
 *
 * HOT path: runs for every small hash, set and sorted set that is loaded, and takes about 40 ns per field.
 */
import { compareBytes } from '../base/bytes.js';
import { parseDouble } from '../base/numbers.js';
import { Slice } from '../base/slice.js';
import type { KeyHasher } from '../keyspace/hash.js';
import { INTSET_HEADER } from '../keyspace/types/structures/intset.js';
import { entryNumber, ListpackValue, readEntry, skipEntry } from '../keyspace/types/structures/listpack.js';

const INITIAL_TABLE_SIZE = 1024;
/** If the hash table has grown beyond this size, it is reallocated before the next listpack is validated. */
const MAX_IDLE_TABLE_SIZE = 1 << 16;

export class ListpackValidator {
  /** The number of listpacks, ziplists and intsets validated. */
  validated = 0;
  private readonly field = new Slice();
  private readonly encoded = new ListpackValue();
  private readonly other = new Slice();
  /**
   * An open-addressing hash table. Each element is a field's offset plus 1, or 0 if unused. The hashes of the fields
   * are in a parallel array.
   */
  private offsets = new Int32Array(INITIAL_TABLE_SIZE);
  private hashes = new Int32Array(INITIAL_TABLE_SIZE);

  constructor(private readonly hasher: KeyHasher) {}

  /**
   * Returns true if no field occurs twice. The listpack has `count` entries, which alternate between fields and values.
   */
  hasUniqueFields({ u8, view, off }: Slice, count: number): boolean {
    const { field, hasher } = this;
    const mask = this.clear(count);
    let p = off;
    for (let n = count >> 1; n > 0; n--) {
      const next = readEntry(u8, view, p, field);
      const hash = hasher.hash(field.u8, field.view, field.off, field.len);
      if (!this.insert(u8, view, p, hash, mask)) return false;
      p = skipEntry(u8, view, next);
    }
    return true;
  }

  /**
   * Returns true if the `count` entries are what adding them to a set one by one would store: they are unique, and have
   * their usual encoding.
   */
  isCanonicalSet({ u8, view, off }: Slice, count: number): boolean {
    const { encoded, field, hasher } = this;
    const mask = this.clear(count * 2);
    for (let n = count, p = off; n > 0; n--) {
      const next = readEntry(u8, view, p, field);
      encoded.measure(field);
      if (!encoded.isCanonicalAt(u8, view, p)) return false;
      if (!this.insert(u8, view, p, hasher.hash(field.u8, field.view, field.off, field.len), mask)) return false;
      p = next;
    }
    return true;
  }

  /** Clears the table for `count / 2` fields at a load factor of at most 0.5. Returns the index mask. */
  private clear(count: number): number {
    let size = 16;
    while (size < count) size *= 2;
    if (size > this.offsets.length || this.offsets.length > MAX_IDLE_TABLE_SIZE) {
      this.offsets = new Int32Array(Math.max(size, INITIAL_TABLE_SIZE));
      this.hashes = new Int32Array(Math.max(size, INITIAL_TABLE_SIZE));
    } else this.offsets.fill(0, 0, size);
    return size - 1;
  }

  /** Inserts the current `field`. Returns false if it is a duplicate. */
  private insert(u8: Uint8Array, view: DataView, p: number, hash: number, mask: number): boolean {
    const { offsets, hashes, other } = this;
    let i = hash & mask;
    for (; offsets[i] !== 0; i = (i + 1) & mask) {
      if (hashes[i] !== hash) continue;
      readEntry(u8, view, offsets[i] - 1, other);
      if (other.equals(this.field)) return false;
    }
    offsets[i] = p + 1;
    hashes[i] = hash;
    return true;
  }

  /** Returns true if every score is a number and the members are sorted by score, then lexicographically. */
  scoresAscend({ u8, view, off }: Slice, count: number): boolean {
    const { field, other } = this;
    let last = Number.NEGATIVE_INFINITY;
    let before = -1;
    let p = off;
    for (let n = count >> 1; n > 0; n--) {
      const member = p;
      p = skipEntry(u8, view, p);
      const score = this.scoreAt(u8, view, p);
      if (!(score >= last)) return false;
      if (score === last && before >= 0) {
        readEntry(u8, view, before, other);
        readEntry(u8, view, member, field);
        if (compareBytes(other.u8, other.off, other.len, field.u8, field.off, field.len) >= 0) return false;
      }
      last = score;
      before = member;
      p = skipEntry(u8, view, p);
    }
    return true;
  }

  private scoreAt(u8: Uint8Array, view: DataView, p: number): number {
    const n = entryNumber(u8, view, p);
    if (!Number.isNaN(n)) return n;
    readEntry(u8, view, p, this.other);
    return parseDouble(this.other.u8, this.other.off, this.other.len);
  }
}

/**
 * Returns true if the bytes are a valid intset: the integer width is known, the size matches the count, and the set is
 * sorted and not empty.
 */
export function isIntset(view: DataView, off: number, n: number): boolean {
  if (n < INTSET_HEADER) return false;
  const width = view.getUint32(off, true);
  if (width !== 2 && width !== 4 && width !== 8) return false;
  const count = view.getUint32(off + 4, true);
  if (count === 0 || INTSET_HEADER + count * width !== n) return false;
  const first = off + INTSET_HEADER;
  for (let p = first + width; p < off + n; p += width) if (!ascends(view, p - width, p, width)) return false;
  return true;
}

function ascends(view: DataView, a: number, b: number, width: number): boolean {
  if (width === 2) return view.getInt16(a, true) < view.getInt16(b, true);
  if (width === 4) return view.getInt32(a, true) < view.getInt32(b, true);
  const aHigh = view.getInt32(a + 4, true);
  const bHigh = view.getInt32(b + 4, true);
  return aHigh < bHigh || (aHigh === bHigh && view.getUint32(a, true) < view.getUint32(b, true));
}
