/**
 * Frees memory incrementally: for UNLINK, the `lazyfree-lazy-*` directives, and flushed or replaced databases.
 *
 *   unlinked entry   ──▶ queue    ──▶ one batch per event-loop iteration ──▶ finally the entry itself
 *   flushed database ──▶ flushed  ──▶ freed in batches, key by key
 *   huge entry       ──▶ deferred ──▶ freed in batches, or all at once when its memory is needed
 *
 * The key disappears immediately, and its memory is freed over the next iterations. Small values are freed at once. The
 * same background work finishes the scan of an aborted snapshot (snapshot-scan.ts).
 *
 * In Redis, DEL frees a value synchronously. Freeing a million blocks takes 100 ms here, so even DEL defers freeing a
 * huge value. Clients cannot observe the delay, because `freeDeferred` runs before memory usage is reported or memory
 * runs short.
 */
import Denque from 'denque';
import type { Engine } from '../engine.js';
import { type Kind, STREAM, STRING_EMBSTR } from '../entry.js';
import type { Database } from '../database.js';
import { FlushedDatabases } from './flushed-databases.js';

/** Only values with more blocks than this are freed lazily, as in Redis. */
const LAZYFREE_THRESHOLD = 64;
/**
 * Freeing is deferred for values with at least this many blocks. Freeing that many takes 1 ms, or several ms before the
 * JIT has warmed up.
 */
const DEFER_THRESHOLD = 4096;
/** The number of blocks to free between two checks of the clock. */
const SLICE = 1024;

export class LazyFree {
  /** `lazyfreed_objects` in INFO. */
  freed = 0;
  /** Called when there is something to free. The node responds by scheduling calls to `work`. */
  onWork: () => void = () => {};
  readonly flushed: FlushedDatabases;
  private readonly queue = new Denque<number>();
  private readonly deferred = new Denque<number>();

  constructor(private readonly engine: Engine) {
    this.flushed = new FlushedDatabases(engine, () => this.freed++);
    engine.values.streams.nodes.deferredRecord = () => {
      const temporary = engine.database(0).temporary(STREAM);
      this.defer(temporary);
      return engine.database(0).record(temporary);
    };
  }

  /** `lazyfree_pending_objects` in INFO. */
  get pending(): number {
    return this.queue.length + this.flushed.pending;
  }

  /** Takes ownership of a database that is no longer used, with all its keys. */
  takeDatabase(db: Database): void {
    this.flushed.databases.push(db);
    this.onWork();
  }

  /** Takes ownership of an unlinked entry. A small value is freed immediately. */
  take(e: number, kind: Kind, record: number): void {
    const { engine } = this;
    if (kind <= STRING_EMBSTR || engine.values.freeEffort(kind, record) <= LAZYFREE_THRESHOLD) {
      if (kind > STRING_EMBSTR) engine.values.free(kind, record);
      engine.arena.free(e);
      return;
    }
    this.queue.push(e);
    this.onWork();
  }

  /**
   * If the value of an unlinked entry is huge, takes ownership of the entry and returns true. The statistics treat the
   * value as already freed.
   */
  deferIfHuge(e: number, kind: Kind, record: number): boolean {
    const { arena, values } = this.engine;
    if (kind <= STRING_EMBSTR || arena.isShort || values.freeEffort(kind, record) < DEFER_THRESHOLD) return false;
    this.defer(e);
    return true;
  }

  private defer(e: number): void {
    this.deferred.push(e);
    this.onWork();
  }

  /** Frees all deferred values now. Returns false if there were none. */
  freeDeferred(): boolean {
    if (this.deferred.isEmpty()) return false;
    for (let e = this.deferred.shift(); e !== undefined; e = this.deferred.shift()) this.engine.database(0).release(e);
    return true;
  }

  /** Frees memory in batches until `outOfTime` returns true. Returns true if work remains. */
  work(outOfTime: () => boolean): boolean {
    for (;;) {
      const queue = this.deferred.isEmpty() ? this.queue : this.deferred;
      const e = queue.peekFront();
      if (e === undefined) {
        if (!this.flushed.work() && !this.engine.sweepSome()) return false;
      } else if (this.freeSlice(e)) {
        this.engine.arena.free(e);
        queue.shift();
        if (queue === this.queue) this.freed++;
      }
      if (outOfTime()) return this.hasMore;
    }
  }

  private get hasMore(): boolean {
    return this.queue.length > 0 || this.deferred.length > 0 || this.flushed.hasWork || this.engine.mustSweep;
  }

  /** Frees up to one batch of memory blocks from an entry's value. Returns true once the value is completely freed. */
  private freeSlice(e: number): boolean {
    const db = this.engine.database(0);
    const kind = db.kind(e);
    const record = db.record(e);
    return this.engine.values.freeSome(kind, record, SLICE);
  }

  /** Discards all pending work, after the arena has been reset. */
  reset(): void {
    this.freed += this.pending;
    this.queue.clear();
    this.deferred.clear();
    this.flushed.reset();
  }
}
