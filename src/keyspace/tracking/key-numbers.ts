/**
 * A map from keys to short lists of numbers, stored outside the heap. Client tracking uses it for client IDs.
 *
 *   entry   │ header │ key │ f64 │ f64 │ …         like a field of a large hash (types/structures/members.ts)
 *
 * The map has its own arena, so that it can be cleared at once. The arena allocates nothing before the first key.
 *
 * HOT path while any client has tracking enabled. Variables: `e` is an entry address, or 0 for none. An address is
 * valid until the next `put` or `remove`.
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import { Arena } from '../arena.js';
import { NONE, SEG_MASK, SEG_SHIFT } from '../entry.js';
import { KeyHasher } from '../hash.js';
import { TABLE_BYTES, TableOps } from '../slot-table.js';
import { Members, TableCursor } from '../types/structures/members.js';

const NUMBER_BYTES = 8;
/** The initial size in bytes of the `copy` and `staged` buffers. */
const INITIAL_BYTES = 256;
/** `empty` keeps the memory for reuse only if at most this many bytes are in use. */
const MAX_KEPT_BYTES = 1 << 19;
const CLEAR_BATCH = 1000;

export class KeyNumbers {
  private readonly arena = new Arena();
  private lazyMembers: Members | null = null;
  private table = NONE;
  private readonly key = new Slice();
  private readonly value = new Slice();
  private copy = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  private copyView = viewOf(this.copy);
  private staged = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  private stagedView = viewOf(this.staged);

  constructor(private readonly random: () => number) {}

  /** Created on first use, so that a node without tracking clients consumes no random numbers for the hash key. */
  private get members(): Members {
    const word = (): number => (this.random() * 0x1_0000_0000) | 0;
    return (this.lazyMembers ??= new Members(this.arena, new TableOps(this.arena), new KeyHasher(word(), word())));
  }

  get count(): number {
    return this.table === NONE ? 0 : this.members.count(this.table);
  }

  get usedBytes(): number {
    return this.arena.used;
  }

  // ── the current key ───────────────────────────────────────────────────────

  /** Sets the key that `canStore` and `put` operate on. Returns the key's entry, or 0 if the key is not in the map. */
  select(u8: Uint8Array, view: DataView, offset: number, length: number): number {
    this.key.set(u8, view, offset, length);
    return this.table === NONE ? NONE : this.members.find(this.table, this.key);
  }

  /** Like `select`, for bytes without a DataView. */
  selectBytes(bytes: Uint8Array, offset: number, length: number): number {
    if (length > this.copy.length) {
      this.copy = Buffer.allocUnsafeSlow(length);
      this.copyView = viewOf(this.copy);
    }
    for (let i = 0; i < length; i++) this.copy[i] = bytes[offset + i];
    return this.select(this.copy, this.copyView, 0, length);
  }

  /** Returns true if there is memory to store the current key with `n` numbers. */
  canStore(n: number): boolean {
    return this.arena.canAllocate(this.key.len + n * NUMBER_BYTES);
  }

  /** Stores the first `n` numbers from the buffer returned by `prepare` as the value of the current key. */
  put(n: number): void {
    this.value.set(this.staged, this.stagedView, 0, n * NUMBER_BYTES);
    this.members.setField(this.ensureTable(), this.key, this.value);
  }

  /** Returns a buffer for `n` numbers. Fill it, then call `put`. */
  prepare(n: number): DataView {
    if (n * NUMBER_BYTES > this.staged.length) {
      this.staged = Buffer.allocUnsafeSlow(n * NUMBER_BYTES * 2);
      this.stagedView = viewOf(this.staged);
    }
    return this.stagedView;
  }

  private ensureTable(): number {
    if (this.table !== NONE) return this.table;
    const t = this.arena.alloc(TABLE_BYTES);
    const at = (t & SEG_MASK) << 1;
    this.arena.i32[t >>> SEG_SHIFT].fill(0, at, at + (TABLE_BYTES >> 2));
    return (this.table = t);
  }

  // ── entries ───────────────────────────────────────────────────────────────

  /** Selects the entry that `numberAt` reads from. Returns how many numbers the entry holds. */
  open(e: number): number {
    this.members.value(e, this.value);
    return this.value.len / NUMBER_BYTES;
  }

  numberAt(i: number): number {
    return this.value.view.getFloat64(this.value.off + i * NUMBER_BYTES);
  }

  /** Copies the numbers [from, to) of the open entry to index `at` of the buffer returned by `prepare`. */
  stage(from: number, to: number, at: number): void {
    const { u8, view, off } = this.value;
    const bytes = (to - from) * NUMBER_BYTES;
    copyBytes(this.staged, this.stagedView, at * NUMBER_BYTES, u8, view, off + from * NUMBER_BYTES, bytes);
  }

  /** Returns a copy of an entry's key. */
  keyOf(e: number): Buffer {
    this.members.key(e, this.key);
    return this.key.copy();
  }

  remove(e: number): void {
    this.members.remove(this.table, e);
  }

  /** Returns a uniformly random entry, or 0 if the map is empty. */
  randomEntry(): number {
    return this.table === NONE ? NONE : this.members.random(this.table, this.random);
  }

  /** Visits about `count` entries starting at `cursor`, as SSCAN does. Returns the next cursor, or 0 at the end. */
  scan(cursor: number, count: number, visit: (e: number) => void): number {
    return this.count === 0 ? 0 : this.members.scan(this.table, cursor, count, visit);
  }

  each(visit: (e: number) => void): void {
    if (this.table === NONE) return;
    const cursor = new TableCursor();
    for (let e = this.members.next(this.table, cursor); e !== NONE; e = this.members.next(this.table, cursor)) visit(e);
  }

  /** Removes all keys and releases the memory. */
  clear(): void {
    this.arena.reset();
    this.table = NONE;
  }

  /** Removes all keys. If the map is small, its memory is kept for reuse. */
  empty(): void {
    if (this.arena.used > MAX_KEPT_BYTES) return this.clear();
    while (this.table !== NONE && !this.members.tables.clearSome(this.table, CLEAR_BATCH));
  }
}
