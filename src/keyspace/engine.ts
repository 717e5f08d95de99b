/**
 * The databases of a server and the state they share: the arena, hash tables, cached time and statistics.
 *
 *   Engine ─┬─ arena, tables, hasher        memory and key lookup
 *           ├─ values                       the value types (types/)
 *           ├─ databases[0..15]             each allocates 256 KiB of table records at its first write
 *           └─ now, usageBits, statistics   set once per event-loop iteration, read by every command
 */
import type { CompileRegex } from '../base/host.js';
import type { ModuleName } from '../base/modules.js';
import type { ImportingSlots } from './importing-slots.js';
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import { Slice } from '../base/slice.js';
import { Arena } from './arena.js';
import type { Changes } from './changes.js';
import { Compactor } from './compaction/compactor.js';
import { Database, NO_SNAPSHOT } from './database.js';
import { EMITTED, MAX_STRING } from './entry.js';
import { EVENT, type KeyObserver } from './events.js';
import { KeyHasher } from './hash.js';
import type { KeyFeed } from './key-feed.js';
import { SnapshotScan, type SnapshotGuard } from './snapshot-scan.js';
import { ReadAhead } from './read-ahead.js';
import { LazyFree } from './maintenance/lazy-free.js';
import { NumberList } from './scratch.js';
import { TableOps } from './slot-table.js';
import type { TypeProvider } from './types/modules/module-values.js';
import { TypeValues } from './types/values.js';
import { Usage, type UsageKind } from './maintenance/usage.js';

export interface EngineOptions {
  readonly databaseCount: number;
  /** The secret key of the hash function, as two random 32-bit integers. */
  readonly hashKey: readonly [number, number];
  readonly random: () => number;
  /** Default: redis-7.0. */
  readonly profile?: Profile;
  /** The modules whose values can be loaded. Default: none. */
  readonly modules?: readonly TypeProvider[];
  readonly compileRegex?: CompileRegex | undefined;
  readonly moduleSettings?: object;
}

/** Provides access to databases by index. */
export interface Databases {
  readonly databaseCount: number;
  database(index: number): Database;
}

/** The number of buckets to sweep between two checks of the clock. */
const SWEEP_BATCH = 1000;

export interface Stopwatch {
  start(): void;
  stop(event: 'expire-del' | 'eviction-del'): void;
}

export class Engine {
  readonly profile: Profile;
  /** The current value of each module's directives, by its camel-case name. Null in a tool. */
  readonly moduleSettings: object | null;
  readonly arena = new Arena();
  readonly tables = new TableOps(this.arena);
  readonly hasher: KeyHasher;
  readonly random: () => number;
  /** Limits the number of values that keep objects on the JavaScript heap. */
  heapLimitBytes = Number.POSITIVE_INFINITY;
  readonly ahead = new ReadAhead(this);
  /** The operations of each value type. */
  readonly values: TypeValues;
  readonly usageClock = new Usage();
  readonly lazyFree: LazyFree;
  readonly compactor = new Compactor(this);

  /** Scratch slices for command handlers. Their contents are valid only during one command. */
  readonly slices = [new Slice(), new Slice(), new Slice(), new Slice()] as const;

  /** The cached wall-clock time, in ms. */
  now = 0;
  /**
   * A key is expired if its expire time is before this timestamp. The value is the cached time, or -Infinity while
   * expiry is suspended.
   */
  expiredBefore = 0;
  /** The time used for expiry. It does not advance during a transaction or script. */
  expiryClock = 0;
  /** 1 makes a key expire at its expiry time instead of after it, which a clock that can stand still needs. */
  expiryLeadMs = 0;
  /** True while a command from the primary executes. */
  isExpirySuspended = false;
  showsExpiredKeys = false;
  /** Bits 8–31 of `meta` for a new entry: the current LRU clock, or the initial LFU value. */
  usageBits = 0;
  private usageKind: UsageKind = 'lru';
  /** Selects the clock that is updated when a key is accessed. It is 'nothing' for a client with CLIENT NO-TOUCH. */
  touchMode: UsageKind | 'nothing' = 'lru';
  /** False under the LRM (least recently modified) policies, where only writes update a key's clock. */
  readsTouch = true;
  /** For OBJECT REFCOUNT: Redis shares small integers between keys unless the eviction policy needs a clock per key. */
  sharesIntegers = true;
  /** Whether this server deletes expired keys. False on a replica, which hides them until the primary deletes them. */
  mayExpire = true;
  /** Collects the hash fields that the next event is about. Null unless subkey notifications are on. */
  subkeys: string[] | null = null;
  /** Whether SCAN and RANDOMKEY delete expired keys inside a transaction or script. */
  nestedScansExpire = true;

  /** proto-max-bulk-len: the longest string that a client's command may create. */
  maxClientStringBytes = 512 * 1024 * 1024;

  /**
   * The lazyfree-lazy-user-del, lazyfree-lazy-expire and lazyfree-lazy-server-del settings. Each makes one kind of
   * deletion free large values incrementally, as UNLINK does.
   */
  readonly lazily = { userDelete: false, expire: false, serverDelete: false };

  observer: KeyObserver | null = null;
  /** Null unless a module or the embedded API listens for key changes. */
  feed: KeyFeed | null = null;
  /** Returns a module's state for this server (`instanceOf` in modules/module.ts). */
  moduleInstance: (name: ModuleName) => unknown = () => null;
  /** Measures how long it takes to free an expired or evicted key. Null while the latency monitor is off. */
  stopwatch: Stopwatch | null = null;
  /** Propagates changes to replicas and the AOF. Null while there are no replicas and the AOF is off. */
  changes: Changes | null = null;
  /** The snapshot in progress. It is notified before each change. */
  snapshot: SnapshotGuard | null = null;
  /** Null unless an atomic slot migration is importing slots. */
  importing: ImportingSlots | null = null;
  /** The number of flushes. A flush ends a running slot migration. */
  flushCount = 0;
  /** The number of snapshots started, reported as `total_forks` in INFO. */
  snapshotCount = 0;
  /** The scan of an aborted snapshot. It continues incrementally to mark the remaining keys. */
  private sweep: SnapshotScan | null = null;
  /**
   * The number of changes since the last save (`rdb_changes_since_last_save`). A command counts as a write if it
   * increased this counter.
   */
  dirty = 0;

  hits = 0;
  misses = 0;
  expiredKeys = 0;
  /** The number of hash fields that have expired, and how many of them active expiry has deleted. */
  expiredFields = 0;
  activelyExpiredFields = 0;
  evictedKeys = 0;

  private readonly databases: Database[] = [];
  private tempDatabases: Database[] | null = null;

  constructor(private readonly options: EngineOptions) {
    this.profile = options.profile ?? DEFAULT_PROFILE;
    this.moduleSettings = options.moduleSettings ?? null;
    this.hasher = new KeyHasher(options.hashKey[0], options.hashKey[1]);
    this.random = options.random;
    this.values = new TypeValues(this.arena, this.tables, this.hasher);
    this.values.modules.provide(options.modules ?? [], { engine: this, compileRegex: options.compileRegex });
    this.values.limits.listpackSetsAndLists = this.profile.listpackSetsAndLists;
    this.values.limits.shortestScores = this.profile.shortestDoubles;
    this.lazyFree = new LazyFree(this);
    for (let i = 0; i < options.databaseCount; i++) this.databases.push(new Database(this, i));
  }

  get databaseCount(): number {
    return this.options.databaseCount;
  }

  database(index: number): Database {
    return this.databases[index] as Database;
  }

  /** The number of keys in all databases. */
  get size(): number {
    let sum = 0;
    for (const db of this.databases) sum += db.size;
    return sum;
  }

  /** Deletes all keys by resetting the arena, without visiting them. */
  flushAll(): void {
    this.flushCount++;
    for (const db of this.databases) this.observer?.replacing(db.index, null);
    this.observer?.flushed?.();
    for (const db of this.databases) this.feed?.flushed(db);
    this.dropAll();
  }

  /**
   * Deletes all keys of a database and returns how many were deleted. Resets the arena if the other databases are
   * empty.
   */
  flushDatabase(index: number): number {
    const db = this.database(index);
    const count = db.size;
    this.flushCount++;
    this.observer?.replacing(index, null);
    this.observer?.flushed?.();
    this.feed?.flushed(db);
    if (count === this.size) this.dropAll();
    else if (this.snapshot !== null) this.detachKeys(db);
    else db.clear();
    return count;
  }

  private dropAll(): void {
    if (this.snapshot !== null || this.tempDatabases !== null) {
      for (const db of this.databases) this.detachKeys(db);
      return;
    }
    this.arena.reset();
    this.compactor.stop();
    this.lazyFree.reset();
    this.values.hashes.shared.lists.reset();
    this.values.streams.nodes.extrasCount = this.values.modules.nativeCount = 0;
    for (const db of this.databases) db.reset();
  }

  /** Detaches all keys from a database. They are freed incrementally once no snapshot needs them. */
  private detachKeys(db: Database): void {
    const old = new Database(this, db.index);
    old.exchange(db);
    if (old.size > 0) this.lazyFree.takeDatabase(old);
    else old.freeDirectory();
  }

  /** Frees the slot directories of empty databases other than database 0. Called periodically. */
  freeEmptyDirectories(): void {
    for (const db of this.databases) if (db.size === 0 && db.index > 0) db.freeDirectory();
  }

  /** Sets the cached wall-clock time in ms. During EXEC the time used for expiry does not advance. */
  setClock(now: number, inExec = false): void {
    if (inExec && this.profile.freezesTime) return;
    this.now = now;
    if (!inExec) this.expiryClock = now + this.expiryLeadMs;
    if (!this.isExpirySuspended && !this.showsExpiredKeys) this.expiredBefore = this.expiryClock;
    this.usageBits = this.usage === 'lru' ? this.usageClock.lruBits(now) : this.usageClock.freshLfuBits(now);
  }

  /**
   * The longest string that the current command may create. A command from the primary or the AOF has already succeeded
   * under another limit, so proto-max-bulk-len does not apply to it (`checkStringLength` in Redis).
   */
  get maxStringBytes(): number {
    return this.isExpirySuspended ? MAX_STRING : this.maxClientStringBytes;
  }

  /** Makes expired keys visible, for a client with CLIENT IMPORT-SOURCE. */
  showExpiredKeys(shows: boolean): void {
    this.showsExpiredKeys = shows;
    this.suspendExpiry(this.isExpirySuspended);
  }

  /** Suspends expiry while commands from the primary execute, because the primary propagates each expiry itself. */
  suspendExpiry(isSuspended: boolean): void {
    this.isExpirySuspended = isSuspended;
    this.expiredBefore = isSuspended || this.showsExpiredKeys ? Number.NEGATIVE_INFINITY : this.expiryClock;
  }

  /** Calls `action` with expired keys still visible, and returns its result. */
  withExpiredKeys<T>(action: () => T): T {
    const { isExpirySuspended } = this;
    this.suspendExpiry(true);
    const found = action();
    this.suspendExpiry(isExpirySuspended);
    return found;
  }

  /** Deletes the keys of a slot in every database, after another node has taken over the slot (`delKeysInSlot`). */
  dropSlot(slot: number, event: number = EVENT.none): void {
    for (const db of this.databases) {
      const t = db.slotTable(slot);
      if (t === 0) continue;
      const found = new NumberList();
      this.tables.each(t, (e) => found.push(e));
      for (const e of found) {
        this.observer?.keyChanged(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e), event);
        db.propagateDeletion(e, this.lazily.serverDelete);
        db.remove(e, t);
      }
    }
    this.changes?.endDeletions();
  }

  /** Swaps the contents of two databases (SWAPDB). */
  swap(a: number, b: number): void {
    this.observer?.replacing(a, b);
    this.observer?.replacing(b, a);
    this.observer?.flushed?.();
    this.database(a).exchange(this.database(b));
    if (a !== b) for (const index of [a, b]) this.feed?.swapped(this.database(index));
  }

  /** Called by CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.snapshotCount = this.hits = this.misses = this.expiredKeys = this.evictedKeys = this.lazyFree.freed = 0;
    this.expiredFields = this.activelyExpiredFields = 0;
  }

  get usage(): UsageKind {
    return this.usageKind;
  }

  set usage(kind: UsageKind) {
    this.usageKind = this.touchMode = kind;
  }

  get touchesKeys(): boolean {
    return this.touchMode !== 'nothing';
  }

  /** Sets whether accessing a key updates its LRU or LFU clock. */
  setTouchKeys(touches: boolean): void {
    this.touchMode = touches ? this.usageKind : 'nothing';
  }

  // ── temporary databases: the target of a full sync while the old data is still served ──

  /** Returns the temporary databases, creating them on first use. Clients cannot see their keys. */
  openTempDatabases(): Databases {
    const { databaseCount } = this;
    const tempDatabases = (this.tempDatabases ??= this.databases.map((db) => new Database(this, db.index)));
    return { databaseCount, database: (index) => tempDatabases[index] as Database };
  }

  /** Replaces the current databases with the temporary ones. The old keys are freed incrementally. */
  swapInTempDatabases(): void {
    const { tempDatabases } = this;
    if (tempDatabases === null) throw new Error('there are no temporary databases');
    for (const db of this.databases) {
      this.observer?.replacing(db.index, null); // touches watched keys that exist in the old data
      this.feed?.flushed(db);
      this.detachKeys(db);
      db.exchange(tempDatabases[db.index] as Database);
      this.observer?.replacing(db.index, null); // touches watched keys that exist in the new data
      this.feed?.swapped(db);
    }
    this.tempDatabases = null;
    this.observer?.flushed?.();
  }

  /** Frees the temporary databases, if any. */
  dropTempDatabases(): void {
    for (const db of this.tempDatabases ?? []) this.detachKeys(db);
    this.tempDatabases = null;
  }

  // ── snapshots (snapshot-scan.ts) ──────────────────────────────────────────

  /**
   * Starts a snapshot. From now on `guard` is notified before each change. The returned scan visits all current keys.
   */
  beginSnapshot(guard: SnapshotGuard): SnapshotScan {
    if (this.snapshot !== null) throw new Error('a snapshot is already in progress');
    while (this.sweepSome());
    for (const db of this.databases) {
      db.mark ^= EMITTED;
      db.snapshotIndex = db.index;
    }
    this.snapshot = guard;
    this.snapshotCount++;
    return new SnapshotScan(this);
  }

  /**
   * Ends a snapshot. If the snapshot was aborted, later calls to `sweepSome` mark the keys that the scan did not reach.
   */
  endSnapshot(scan: SnapshotScan, isComplete: boolean): void {
    this.snapshot = null;
    for (const db of this.lazyFree.flushed.databases) db.snapshotIndex = NO_SNAPSHOT;
    if (!isComplete) this.sweep = scan;
    this.lazyFree.onWork();
  }

  /** True if `beginSnapshot` would first have to finish the scan of an aborted snapshot, which can be slow. */
  get mustSweep(): boolean {
    return this.sweep !== null;
  }

  /**
   * Advances the scan of an aborted snapshot by one batch of buckets. Returns false if there is no such scan. Called by
   * LazyFree.
   */
  sweepSome(): boolean {
    const { sweep } = this;
    if (sweep === null) return false;
    for (let n = 0; n < SWEEP_BATCH; n += sweep.positionCount) {
      if (!sweep.next()) {
        this.sweep = null;
        return true;
      }
      for (let i = 0; i < sweep.foundCount; i++) sweep.database.putMark(sweep.found[i]);
    }
    return true;
  }

  /**
   * Returns the database that now holds the keys that were in database `index` when the snapshot started, or null if
   * all of them have been emitted.
   */
  holderOf(index: number): Database | null {
    for (const db of this.databases) if (db.snapshotIndex === index) return db;
    return this.lazyFree.flushed.databases.find((db) => db.snapshotIndex === index) ?? null;
  }
}
