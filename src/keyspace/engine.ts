/**
 * The state that all databases of a server share: the arena, the tables, the clocks, the statistics, the databases
 * themselves.
 *
 *   Engine ─┬─ arena, tables, hasher        memory, and finding things in it
 *           ├─ values                       what a key may hold (types/)
 *           ├─ databases[0..15]             made when first used: 256 KiB of table records each
 *           └─ now, lruClock, statistics    set once per turn, read per command
 */
import { Slice } from '../base/slice.js';
import { Arena } from './arena.js';
import type { Changes } from './changes.js';
import { Database, NO_SNAPSHOT } from './keyspace.js';
import { EMITTED } from './entry.js';
import { EVENT, type KeyObserver } from './events.js';
import { KeyHasher } from './hash.js';
import { MarkWalk, type SnapshotGuard } from './marks.js';
import { ReadAhead } from './read-ahead.js';
import { LazyFree } from './upkeep/lazy-free.js';
import { NumberList } from './scratch.js';
import { TableOps } from './slot-table.js';
import { TypeValues } from './types/values.js';
import { Usage, type UsageKind } from './upkeep/usage.js';

export interface EngineOptions {
  readonly databaseCount: number;
  /** Two random 32-bit numbers: the key of the hash function. */
  readonly hashKey: readonly [number, number];
  readonly random: () => number;
}

/** Databases by their index. */
export interface Databases {
  readonly databaseCount: number;
  database(index: number): Database;
}

/** Buckets swept between two looks at the clock. */
const SWEPT_AT_ONCE = 1000;

export interface Stopwatch {
  start(): void;
  stop(event: 'expire-del' | 'eviction-del'): void;
}

export class Engine {
  readonly arena = new Arena();
  readonly tables = new TableOps(this.arena);
  readonly hasher: KeyHasher;
  readonly random: () => number;
  readonly ahead = new ReadAhead(this);
  /** The values that keys can hold: a door to each type. */
  readonly values: TypeValues;
  readonly usageClock = new Usage();
  readonly lazyFree: LazyFree;

  /** Slices for handlers, to look at arguments and elements. Their contents do not outlast a command. */
  readonly slices = [new Slice(), new Slice(), new Slice(), new Slice()] as const;

  /** Wall clock of the current turn, in ms. */
  now = 0;
  /** Keys that expire before this moment are dead: that is now, or never (`spareDead`). */
  deadBefore = 0;
  /** The moment at which the clock was read: for all commands of an EXEC, before it began. */
  private moment = 0;
  /** True while a command of our primary runs. */
  sparesDead = false;
  /** The usage bits of an entry that is used now: the clock in its place, bits 8–31. */
  usageBits = 0;
  private usageKind: UsageKind = 'lru';
  /** The kind of note that a use of a key leaves: none for a client that said CLIENT NO-TOUCH. */
  noted: UsageKind | 'nothing' = 'lru';
  /** Redis keeps small integers once for all keys, unless each key needs an age of its own: OBJECT REFCOUNT. */
  sharesIntegers = true;
  /** False where a primary decides on expiry (replicas): dead keys are hidden, not removed. */
  mayExpire = true;

  /** proto-max-bulk-len: no command makes a longer string. */
  maxStringBytes = 512 * 1024 * 1024;

  /**
   * lazyfree-lazy-user-del, -expire, -server-del: the removals after which big values are freed in slices, as by
   * UNLINK.
   */
  readonly lazily = { userDelete: false, expire: false, serverDelete: false };

  observer: KeyObserver | null = null;
  /** Measures how long it takes to free a key that expires or is evicted; null while that is not needed. */
  stopwatch: Stopwatch | null = null;
  /** Passes changes on to replicas and the append-only file; null while there is no reader. Propagation sets it. */
  changes: Changes | null = null;
  /** The snapshot that is being taken: asked before each change. */
  snapshot: SnapshotGuard | null = null;
  /** Snapshots begun: INFO total_forks. */
  snapshotCount = 0;
  /** The walk that marks the keys which an aborted snapshot left unmarked, in slices. */
  private sweep: MarkWalk | null = null;
  /** Changes since the last save: INFO rdb_changes_since_last_save; commands compare it to know whether they wrote. */
  dirty = 0;

  hits = 0;
  misses = 0;
  expiredKeys = 0;
  evictedKeys = 0;

  private readonly databases: Database[] = [];
  private spares: Database[] | null = null;

  constructor(private readonly options: EngineOptions) {
    this.hasher = new KeyHasher(options.hashKey[0], options.hashKey[1]);
    this.random = options.random;
    this.values = new TypeValues(this.arena, this.tables, this.hasher);
    this.lazyFree = new LazyFree(this);
    for (let i = 0; i < options.databaseCount; i++) this.databases.push(new Database(this, i));
  }

  get databaseCount(): number {
    return this.options.databaseCount;
  }

  database(index: number): Database {
    return this.databases[index] as Database;
  }

  /** Keys in all databases. */
  get size(): number {
    let sum = 0;
    for (const db of this.databases) sum += db.size;
    return sum;
  }

  /** Drops everything at once: the arena forgets its segments, whatever was in them. */
  flushAll(): void {
    for (const db of this.databases) this.observer?.replacing(db.index, null);
    this.observer?.flushed?.();
    this.dropAll();
  }

  /** Drops all keys of a database, and returns their number. If no other has any, the arena is forgotten instead. */
  flushDatabase(index: number): number {
    const db = this.database(index);
    const count = db.size;
    this.observer?.replacing(index, null);
    this.observer?.flushed?.();
    if (count === this.size) this.dropAll();
    else if (this.snapshot !== null) this.retire(db);
    else db.clear();
    return count;
  }

  private dropAll(): void {
    if (this.snapshot !== null || this.spares !== null) {
      for (const db of this.databases) this.retire(db);
      return;
    }
    this.arena.reset();
    this.lazyFree.forget();
    for (const db of this.databases) db.forget();
  }

  /** Takes all keys out of a database at once. They are freed later, in slices, when no snapshot needs them. */
  private retire(db: Database): void {
    const old = new Database(this, db.index);
    old.exchange(db);
    if (old.size > 0) this.lazyFree.takeDatabase(old);
    else old.freeDirectory();
  }

  /** Frees the directories of databases without keys; the first one keeps its own. Called now and then. */
  tidy(): void {
    for (const db of this.databases) if (db.size === 0 && db.index > 0) db.freeDirectory();
  }

  /** Sets the clock by which entries are stamped; `now` is wall time in ms. Within EXEC no key expires by it. */
  setClock(now: number, inExec = false): void {
    this.now = now;
    if (!inExec) this.moment = now;
    if (!this.sparesDead) this.deadBefore = this.moment;
    this.usageBits = this.usage === 'lru' ? this.usageClock.lruBits(now) : this.usageClock.freshLfuBits(now);
  }

  /** Lets no key expire while our primary speaks: it says itself when one does. */
  spareDead(spares: boolean): void {
    this.sparesDead = spares;
    this.deadBefore = spares ? Number.NEGATIVE_INFINITY : this.moment;
  }

  /** Runs `look` with expired keys still visible, and returns its result. */
  amongDead<T>(look: () => T): T {
    const { sparesDead } = this;
    this.spareDead(true);
    const found = look();
    this.spareDead(sparesDead);
    return found;
  }

  /** Removes all keys of a slot, in every database: the slot belongs to another node now. */
  dropSlot(slot: number): void {
    for (const db of this.databases) {
      const t = db.slotTable(slot);
      if (t === 0) continue;
      const found = new NumberList();
      this.tables.each(t, (e) => found.push(e));
      for (const e of found) {
        this.observer?.keyChanged(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e), EVENT.none);
        db.tellRemoved(e, this.lazily.serverDelete);
        db.remove(e);
      }
    }
    this.changes?.settle();
  }

  /** SWAPDB: clients of either database see the keys of the other. */
  swap(a: number, b: number): void {
    this.observer?.replacing(a, b);
    this.observer?.replacing(b, a);
    this.database(a).exchange(this.database(b));
  }

  /** Called by CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.snapshotCount = this.hits = this.misses = this.expiredKeys = this.evictedKeys = this.lazyFree.freed = 0;
  }

  get usage(): UsageKind {
    return this.usageKind;
  }

  set usage(kind: UsageKind) {
    this.usageKind = this.noted = kind;
  }

  get notesUse(): boolean {
    return this.noted !== 'nothing';
  }

  /** Turns it on or off that the use of a key is noted. */
  noteUse(isNoted: boolean): void {
    this.noted = isNoted ? this.usageKind : 'nothing';
  }

  // ── a second set of databases: keys that a primary sends, while the old ones are served ─────────────────────────

  /** A second set of databases, made when first asked for. No client sees the keys in it. */
  spare(): Databases {
    const { databaseCount } = this;
    const spares = (this.spares ??= this.databases.map((db) => new Database(this, db.index)));
    return { databaseCount, database: (index) => spares[index] as Database };
  }

  /** Puts the second set of databases in place of the current one, whose keys are freed in slices. */
  adoptSpare(): void {
    const { spares } = this;
    if (spares === null) throw new Error('there are no spare databases');
    for (const db of this.databases) {
      this.observer?.replacing(db.index, null); // touches each watched key that existed before,
      this.retire(db);
      db.exchange(spares[db.index] as Database);
      this.observer?.replacing(db.index, null); // and each that exists now
    }
    this.spares = null;
    this.observer?.flushed?.();
  }

  /** Frees the second set of databases, if there is one. */
  dropSpare(): void {
    for (const db of this.spares ?? []) this.retire(db);
    this.spares = null;
  }

  // ── a moment that is to be kept (marks.ts) ───────────────────────────────────────────────────────────────────────

  /**
   * Begins a snapshot: the guard is asked before each change from now on, and the walk meets all keys of this moment.
   */
  beginSnapshot(guard: SnapshotGuard): MarkWalk {
    if (this.snapshot !== null) throw new Error('a snapshot is being taken already');
    while (this.sweepSome());
    for (const db of this.databases) {
      db.mark ^= EMITTED;
      db.snapshotIndex = db.index;
    }
    this.snapshot = guard;
    this.snapshotCount++;
    return new MarkWalk(this);
  }

  /** Ends a snapshot. If it was broken off, `sweepSome` continues its walk. */
  endSnapshot(walk: MarkWalk, isComplete: boolean): void {
    this.snapshot = null;
    for (const db of this.lazyFree.retired.databases) db.snapshotIndex = NO_SNAPSHOT;
    if (!isComplete) this.sweep = walk;
    this.lazyFree.onWork();
  }

  /** Whether `beginSnapshot` would first have to finish the walk of an aborted one, which may take long. */
  get mustSweep(): boolean {
    return this.sweep !== null;
  }

  /** Continues the walk of an aborted snapshot for a moment; false where there was nothing to do. LazyFree calls it. */
  sweepSome(): boolean {
    const { sweep } = this;
    if (sweep === null) return false;
    for (let n = 0; n < SWEPT_AT_ONCE; n += sweep.placeCount) {
      if (!sweep.next()) {
        this.sweep = null;
        return true;
      }
      for (let i = 0; i < sweep.foundCount; i++) sweep.database.putMark(sweep.found[i]);
    }
    return true;
  }

  /**
   * The database that now holds the keys which database `index` held when the snapshot began; null if all are emitted.
   */
  holderOf(index: number): Database | null {
    for (const db of this.databases) if (db.snapshotIndex === index) return db;
    return this.lazyFree.retired.databases.find((db) => db.snapshotIndex === index) ?? null;
  }
}
