/**
 * Freeing in slices: UNLINK, whatever `lazyfree-lazy-*` says, and databases that were exchanged for others.
 *
 *   unlinked entry   ──▶ queue   ──▶ every turn a slice of it is freed ──▶ the entry itself
 *   retired database ──▶ retired ──▶ the same, key by key
 *   huge entry       ──▶ owed    ──▶ the same, and at once when somebody asks for its memory
 *
 * The marks that an aborted snapshot left behind (marks.ts) are tidied up in the same moments.
 *
 * The key is gone at once; its memory comes back over the next turns. Small values are not worth the queue.
 *
 * DEL frees at once, as in Redis. But a million blocks take a tenth of a second, so what is huge is owed: no figure
 * shows it, and `settle` frees the rest before memory is counted or short.
 */
import Denque from 'denque';
import type { Engine } from '../engine.js';
import { type Kind, STREAM, STRING_EMBSTR } from '../entry.js';
import type { Database } from '../database.js';
import { FlushedDatabases } from './retired.js';

/** The number of blocks from which on freeing lazily is worth it, as in Redis. */
const WORTH_IT = 64;
/** The number of blocks from which on a value is huge: they take a millisecond, or several in a fresh server. */
const HUGE = 4096;
/** Blocks freed between two looks at the clock. */
const SLICE = 1024;

export class LazyFree {
  /** INFO lazyfreed_objects. */
  freed = 0;
  /** Called when there is something to free: the node has to call `work` then. */
  onWork: () => void = () => {};
  readonly retired: FlushedDatabases;
  private readonly queue = new Denque<number>();
  private readonly owed = new Denque<number>();

  constructor(private readonly engine: Engine) {
    this.retired = new FlushedDatabases(engine, () => this.freed++);
    engine.values.streams.nodes.later = () => {
      const draft = engine.database(0).temporary(STREAM);
      this.owe(draft);
      return engine.database(0).record(draft);
    };
  }

  /** INFO lazyfree_pending_objects. */
  get pending(): number {
    return this.queue.length + this.retired.pending;
  }

  /** Takes over a database that is no longer used, with all its keys. */
  takeDatabase(db: Database): void {
    this.retired.databases.push(db);
    this.onWork();
  }

  /** Takes over an entry that hangs in no table. Frees it at once where that is cheap. */
  take(e: number, kind: Kind, record: number): void {
    const { engine } = this;
    if (kind <= STRING_EMBSTR || engine.values.freeEffort(kind, record) <= WORTH_IT) {
      if (kind > STRING_EMBSTR) engine.values.free(kind, record);
      engine.arena.free(e);
      return;
    }
    this.queue.push(e);
    this.onWork();
  }

  /** Takes over an entry that hangs in no table, if it is huge: it counts as freed. */
  takesHuge(e: number, kind: Kind, record: number): boolean {
    const { arena, values } = this.engine;
    if (kind <= STRING_EMBSTR || arena.isShort || values.freeEffort(kind, record) < HUGE) return false;
    this.owe(e);
    return true;
  }

  private owe(e: number): void {
    this.owed.push(e);
    this.onWork();
  }

  /** Frees all that counts as freed; false where there was nothing. */
  settle(): boolean {
    if (this.owed.isEmpty()) return false;
    for (let e = this.owed.shift(); e !== undefined; e = this.owed.shift()) this.engine.database(0).release(e);
    return true;
  }

  /** Frees for a while; `outOfTime` is asked between slices. True while there is more. */
  work(outOfTime: () => boolean): boolean {
    for (;;) {
      const queue = this.owed.isEmpty() ? this.queue : this.owed;
      const e = queue.peekFront();
      if (e === undefined) {
        if (!this.retired.work() && !this.engine.sweepSome()) return false;
      } else if (this.freeSlice(e)) {
        this.engine.arena.free(e);
        queue.shift();
        if (queue === this.queue) this.freed++;
      }
      if (outOfTime()) return this.hasMore;
    }
  }

  private get hasMore(): boolean {
    return this.queue.length > 0 || this.owed.length > 0 || this.retired.hasWork || this.engine.mustSweep;
  }

  /** True once everything below the entry is freed. */
  private freeSlice(e: number): boolean {
    const db = this.engine.database(0);
    const kind = db.kind(e);
    const record = db.record(e);
    return this.engine.values.freeSome(kind, record, SLICE);
  }

  /** The arena was reset: there is nothing to free any more. */
  forget(): void {
    this.freed += this.pending;
    this.queue.clear();
    this.owed.clear();
    this.retired.forget();
  }
}
