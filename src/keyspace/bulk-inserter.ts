/**
 * Inserts entries into a database in batches, to speed up loading.
 *
 *   hash all keys ─▶ load all bucket heads, and buckets about to split ─▶ load their first entries ─▶ insert each
 *
 * As in read-ahead.ts, the CPU overlaps the memory loads of one stage, so the insertions hit the cache. This halves the
 * time to load two million keys.
 *
 * HOT path. Variables: `e` is the address of an entry that is not yet in a table. The inserter owns each entry from
 * `add` until `flush`.
 */
import type { Engine } from './engine.js';
import { HASH, NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import type { Database } from './database.js';

const BATCH = 64;

export class BulkInserter {
  /** The entry with a duplicate key that made `flush` fail. It was not inserted and belongs to the caller. */
  duplicate = NONE;
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  sum = 0;
  private db: Database | null = null;
  private readonly entries = new Int32Array(BATCH);
  private readonly hashes = new Int32Array(BATCH);
  private readonly slots = new Int32Array(BATCH);
  private readonly at = new Int32Array(BATCH * 2);
  private count = 0;

  constructor(private readonly engine: Engine) {}

  /**
   * Queues an entry for insertion and takes ownership of it. Returns false if the previous batch had to be flushed and
   * contained a duplicate key.
   */
  add(db: Database, e: number): boolean {
    const { hasher } = this.engine;
    const ok = (db === this.db && this.count < BATCH) || this.flush();
    this.db = db;
    const i = this.count++;
    this.entries[i] = e;
    this.hashes[i] = hasher.hash(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
    this.slots[i] = hasher.slot;
    return ok;
  }

  /** Inserts the pending entries. Stops at a duplicate key, sets `duplicate` and returns false. */
  flush(): boolean {
    const { db, count } = this;
    this.count = 0;
    if (db === null || count === 0) return true;
    this.touch(db, count);
    for (let i = 0; i < count; i++) {
      if (db.insertAt(this.entries[i], this.hashes[i], this.slots[i])) continue;
      this.duplicate = this.entries[i];
      for (let k = i + 1; k < count; k++) db.release(this.entries[k]);
      return false;
    }
    return true;
  }

  private touch(db: Database, count: number): void {
    const { at, hashes, slots } = this;
    const { tables, arena } = this.engine;
    if (db.size === 0) return;
    const { i32 } = arena;
    for (let i = 0; i < count; i++) {
      const t = db.slotTable(slots[i]);
      at[i] = tables.firstOf(t, hashes[i]);
      at[i + BATCH] = tables.nextSplit(t);
    }
    let sum = 0;
    for (let depth = 0; depth < 2; depth++) {
      for (let i = 0; i < count; i++) {
        const a = at[i];
        const b = at[i + BATCH];
        if (a !== NONE) {
          const w = i32[a >>> SEG_SHIFT];
          const x = (a & SEG_MASK) << 1;
          at[i] = w[x + NEXT];
          sum ^= w[x + HASH];
        }
        if (b !== NONE) {
          const w = i32[b >>> SEG_SHIFT];
          const x = (b & SEG_MASK) << 1;
          at[i + BATCH] = w[x + NEXT];
          sum ^= w[x + HASH];
        }
      }
    }
    this.sum = sum;
  }

  /** Frees the entries that were added but not flushed. */
  abandon(): void {
    for (let i = 0; i < this.count; i++) this.db?.release(this.entries[i]);
    this.count = 0;
  }
}
