/**
 * Memory accounting and reclamation: eviction, lazy freeing and active expiry.
 *
 *   used = arena (exact) + client memory (parsers, unsent replies, queued commands)
 *          + what other components report + a fixed base
 *
 * The JavaScript heap and the resident set size are not counted, because they do not reflect the size of the data.
 */
import type { Host } from '../base/host.js';
import type { Engine } from '../keyspace/engine.js';
import { DIRECTORY_BYTES } from '../keyspace/database.js';
import { Eviction } from '../keyspace/maintenance/eviction.js';
import { Expiry } from '../keyspace/maintenance/expiry.js';
import { BULK_MAX } from '../resp/reader.js';
import type { Client } from './client.js';
import type { Clients } from './connections/clients.js';
import type { Config } from './config/config.js';
import { ExpiryCycle } from './time/expiry-cycle.js';

/**
 * The baseline memory usage reported for an empty server. It approximates the command table, the directive table and
 * the shared buffers. With a slot directory and an expiry index, it must leave room for keys under `maxmemory 1mb`.
 */
const BASE_BYTES = 384 * 1024;
/**
 * Measuring client memory iterates over all clients, so the result is cached. The cache lifetime in ms is the number of
 * clients divided by this value.
 */
const CLIENTS_PER_MS = 200;
/** The time limit for lazy freeing in one event-loop iteration. */
const FREE_SLICE_MS = 1;
/** Unused slot directories are freed about once a minute, so a database that is refilled soon keeps its directory. */
const FREE_DIRECTORIES_TICKS = 600;
/** Unused memory is released every ten seconds, like `dirty_decay_ms` in Redis' allocator. */
const TRIM_TICKS = 100;
/** The interval while most of the arena's memory is unused, as after FLUSHALL. */
const FAST_TRIM_TICKS = 10;
/** When a system allocation fails, eviction frees the requested size plus this many bytes (two arena segments). */
const EXTRA_EVICTION_BYTES = 32 * 1024 * 1024;
const MIB = 1024 * 1024;
const WARNING_INTERVAL_MS = 60_000;
/**
 * The keyspace leaves this much system memory free for client buffers, so that a write command gets an OOM error
 * instead of a closed connection when memory runs out.
 */
const BUFFER_BYTES = 128 * MIB;

/** The components that use memory in addition to keys and clients. */
type MemoryUser =
  | 'backlog'
  | 'migrations'
  | 'libraries'
  | 'scripts'
  | 'busLinks'
  | 'appendLog'
  | 'tracking'
  | 'modules';

const zero = (): number => 0;

export class Memory {
  readonly eviction: Eviction;
  readonly expiry: Expiry;
  readonly expiryCycle: ExpiryCycle;
  peakBytes = BASE_BYTES;
  /** The Unix time in ms at which `peakBytes` was measured, or 0. */
  peakAt = 0;
  /** The total time spent on active expiry. */
  expiryMs = 0;
  /** Called with the duration of each expiry or eviction cycle. Null while the latency monitor is disabled. */
  onCycle: ((event: string, ms: number) => void) | null = null;
  /**
   * One callback per component, which returns that component's memory usage in bytes. Each component sets its own
   * entry.
   */
  readonly usageOf: Record<MemoryUser, () => number> = {
    backlog: zero,
    migrations: zero,
    libraries: zero,
    scripts: zero,
    busLinks: zero,
    appendLog: zero,
    tracking: zero,
    modules: zero,
  };
  /** True while eviction is disabled: during a pause, and on a replica with `replica-ignore-maxmemory`. */
  isUnlimited = false;
  /** Called to enable or disable the memory check that runs before each command. */
  onCheckChange: (isOn: boolean) => void = () => {};
  private hasLargeRequest = false;
  private warnedAt = Number.NEGATIVE_INFINITY;
  private freeing = false;
  private linkBytes = 0;
  private measuredClientsAt = 0;
  private evicting = false;
  /** The monotonic time at which usage went above `maxmemory`, or null while it is below. */
  private exceededAt: number | null = null;
  private exceededMs = 0;
  private ticks = 0;

  constructor(
    private readonly engine: Engine,
    private readonly host: Host,
    private readonly config: Config,
    private readonly clients: Clients<Client>,
  ) {
    this.eviction = new Eviction(engine);
    this.expiry = new Expiry(engine);
    this.expiryCycle = new ExpiryCycle(
      this.expiry,
      host,
      (ms) => {
        this.expiryMs += ms;
        this.onCycle?.('expire-cycle', ms);
      },
      () => engine.expiredKeys,
    );
    engine.usageClock.random = engine.random;
    engine.lazyFree.onWork = () => this.freeSoon();
    engine.arena.onReserveLost = () => this.updateCheck();
    const { canAllocate, heap } = host.process;
    if (heap !== undefined) engine.heapLimitBytes = heap.limitBytes;
    if (canAllocate !== undefined) engine.arena.pool.canAllocate = (bytes) => canAllocate(bytes + BUFFER_BYTES);
    this.applyConfig();
  }

  /** Applies the directives for memory, expiry and value encodings. */
  applyConfig(): void {
    const { config, engine, eviction } = this;
    eviction.policy = config.importMode ? 'noeviction' : config.maxmemoryPolicy;
    eviction.samples = config.maxmemorySamples;
    engine.usage = config.maxmemoryPolicy.endsWith('lfu') ? 'lfu' : 'lru';
    engine.readsTouch = !config.maxmemoryPolicy.endsWith('lrm');
    engine.sharesIntegers = config.maxmemory === 0 || !config.maxmemoryPolicy.endsWith(engine.usage);
    engine.usageClock.logFactor = config.lfuLogFactor;
    engine.usageClock.decayMinutes = config.lfuDecayTime;
    this.expiry.effort = config.activeExpireEffort;
    // A longer string would not fit in one argument of a request, as MIGRATE and slot migration need.
    engine.maxClientStringBytes = Math.min(config.protoMaxBulkLen, BULK_MAX);
    engine.lazily.userDelete = config.lazyfreeLazyUserDel;
    engine.lazily.serverDelete = config.lazyfreeLazyServerDel;
    engine.nestedScansExpire = config.lazyexpireNestedArbitraryKeys;
    engine.lazily.expire = config.lazyfreeLazyExpire;
    const { limits } = engine.values;
    limits.listMaxListpackSize = config.listMaxListpackSize;
    limits.hashMaxListpackEntries = config.hashMaxListpackEntries;
    limits.hashMaxListpackValue = config.hashMaxListpackValue;
    limits.setMaxIntsetEntries = config.setMaxIntsetEntries;
    limits.setMaxListpackEntries = config.setMaxListpackEntries;
    limits.setMaxListpackValue = config.setMaxListpackValue;
    limits.zsetMaxListpackEntries = config.zsetMaxListpackEntries;
    limits.zsetMaxListpackValue = config.zsetMaxListpackValue;
    limits.hllSparseMaxBytes = config.hllSparseMaxBytes;
    limits.streamNodeMaxBytes = config.streamNodeMaxBytes;
    limits.streamNodeMaxEntries = config.streamNodeMaxEntries;
    if (engine.profile.streamExtensions) {
      limits.streamIdmpDuration = config.streamIdmpDuration;
      limits.streamIdmpMaxsize = config.streamIdmpMaxsize;
    }
    this.updateCheck();
  }

  resetStatistics(): void {
    this.expiry.stalePercent = this.expiry.timeCapReached = this.expiryMs = this.exceededMs = 0;
    this.exceededAt = null;
    this.expiryCycle.expiredKeys = 0;
  }

  /** Handles CONFIG SET maxmemory. Eviction starts after the command, or its transaction, has finished. */
  limitChanged(): null {
    const { maxmemory } = this.config;
    const used = this.usedBytes();
    if (maxmemory > 0 && used > maxmemory)
      this.host.log.log(
        'warning',
        `maxmemory is now ${maxmemory} bytes, but ${used} are in use. Until the data fits, ` +
          'maxmemory-policy evicts keys or refuses writes.',
      );
    this.evictSoon();
    return null;
  }

  // ── accounting ────────────────────────────────────────────────────────────

  clientBytes(): number {
    let sum = 0;
    for (const client of this.clients.all.values()) sum += client.memoryBytes;
    return sum + this.readerBytes();
  }

  /** The input of a slot migration is left to `usageOf.migrations`, which also covers links that are not clients. */
  private readerBytes(): number {
    let sum = 0;
    for (const client of this.clients.all.values()) if (client.migration === null) sum += client.readerBytes;
    return sum;
  }

  /**
   * Returns the bytes used by clients and cluster bus links. Every write command needs this value, so it is cached for
   * a millisecond, or longer with many clients. Pending push messages are excluded, because notifications about evicted
   * keys would otherwise cause more evictions.
   */
  private recentLinkBytes(): number {
    const { now } = this.engine;
    if (now - this.measuredClientsAt > this.clients.size / CLIENTS_PER_MS || now < this.measuredClientsAt) {
      this.measuredClientsAt = now;
      this.linkBytes = this.usageOf.busLinks();
      for (const client of this.clients.all.values()) this.linkBytes += client.memoryBytes - client.pushedBytes;
    }
    return this.linkBytes;
  }

  /**
   * Returns the bytes used by the keyspace. An empty keyspace is reported as the size of one slot directory, so that
   * usage does not jump when the first key is added after FLUSHALL.
   */
  private dataBytes(): number {
    return (this.engine.arena.used || DIRECTORY_BYTES) + this.usageOf.modules();
  }

  usedBytes(): number {
    this.engine.lazyFree.freeDeferred();
    const snapshotBytes = this.engine.snapshot?.heldBytes ?? 0;
    const { backlog, libraries, scripts, busLinks, appendLog, tracking } = this.usageOf;
    const other = this.clientBytes() + backlog() + libraries() + scripts() + busLinks() + appendLog() + tracking();
    const used = BASE_BYTES + this.dataBytes() + other + this.usageOf.migrations() + snapshotBytes;
    if (used > this.peakBytes) {
      this.peakBytes = used;
      this.peakAt = this.engine.now;
    }
    return used;
  }

  get baseBytes(): number {
    return BASE_BYTES;
  }

  /** The backlog counts towards `maxmemory` only up to its configured size, so a lagging replica causes no eviction. */
  private countedBacklogBytes(): number {
    return Math.min(this.usageOf.backlog(), this.config.replBacklogSize);
  }

  /**
   * Returns the bytes that do not count towards `maxmemory`: replication output beyond the backlog size, the AOF
   * buffer, the buffers of slot migrations, and input such as the stream that a paused replica holds.
   */
  uncountedBytes(): number {
    const { backlog, appendLog, migrations } = this.usageOf;
    return backlog() - this.countedBacklogBytes() + appendLog() + migrations() + this.readerBytes();
  }

  // ── maxmemory ─────────────────────────────────────────────────────────────

  /** Evicts keys as the policy allows. Returns false if commands that need memory must be rejected. */
  performEvictions(): boolean {
    const { maxmemory } = this.config;
    if (maxmemory === 0 || this.isUnlimited) return true;
    const { libraries, scripts, tracking } = this.usageOf;
    const other = libraries() + scripts() + tracking();
    const overhead = BASE_BYTES + this.recentLinkBytes() + this.countedBacklogBytes() + other;
    if (overhead + this.dataBytes() > maxmemory) this.engine.lazyFree.freeDeferred();
    const fits = overhead + this.dataBytes() <= maxmemory || this.evictionCycle(overhead);
    if (overhead + this.dataBytes() > maxmemory !== (this.exceededAt !== null)) this.toggleExceeded();
    return fits;
  }

  private evictionCycle(overhead: number): boolean {
    if (this.eviction.policy === 'noeviction') return false;
    const since = this.onCycle === null ? 0 : this.host.monotonicMs();
    const enough = this.evict(overhead);
    this.engine.changes?.endDeletions();
    this.onCycle?.('eviction-cycle', this.host.monotonicMs() - since);
    return enough;
  }

  /** Records that usage has crossed `maxmemory`, in either direction. */
  private toggleExceeded(): void {
    this.exceededMs = this.exceeded.total;
    this.exceededAt = this.exceededAt === null ? this.host.monotonicMs() : null;
  }

  /**
   * How long memory usage has exceeded `maxmemory`, in ms. `current` covers the ongoing period and `total` covers all
   * periods.
   */
  get exceeded(): { current: number; total: number } {
    const current = this.exceededAt === null ? 0 : this.host.monotonicMs() - this.exceededAt;
    return { current, total: this.exceededMs + current };
  }

  /** Most calls evict one key, so the clock is first read after 16 keys, and the time limit starts there. */
  private evict(overhead: number): boolean {
    const { maxmemory, lazyfreeLazyEviction } = this.config;
    const { arena } = this.engine;
    let until = 0;
    for (let n = 1; overhead + arena.used + this.usageOf.modules() > maxmemory; n++) {
      if (!this.eviction.evictOne(lazyfreeLazyEviction)) return this.engine.lazyFree.pending > 0;
      if (n === 16) until = this.host.monotonicMs() + this.evictionLimitMs();
      if (n % 16 === 0 && this.host.monotonicMs() > until) {
        this.evictSoon();
        return true;
      }
    }
    return true;
  }

  /** Converts `maxmemory-eviction-tenacity` to a time limit: 10 means 0.5 ms and 100 means no limit. */
  private evictionLimitMs(): number {
    const tenacity = this.config.maxmemoryEvictionTenacity;
    if (tenacity >= 100) return Number.POSITIVE_INFINITY;
    return tenacity <= 10 ? 0.05 * tenacity : 0.5 * 1.15 ** (tenacity - 10);
  }

  /** Continues eviction in a later event-loop iteration. */
  private evictSoon(): void {
    if (this.evicting) return;
    this.evicting = true;
    this.host.after(0, () => {
      this.evicting = false;
      this.performEvictions();
    });
  }

  // ── system memory exhaustion ──────────────────────────────────────────────

  /** Enables the memory check before commands while `maxmemory` is set, memory is low, or a large request is served. */
  private updateCheck(): void {
    this.onCheckChange(this.config.maxmemory > 0 || this.hasLargeRequest || !this.engine.arena.hasReserve);
  }

  /** Called before and after a large request is served. */
  setLargeRequest(isLarge: boolean): void {
    this.hasLargeRequest = isLarge;
    this.updateCheck();
  }

  /** Logs a warning about low memory, at most once a minute. */
  private warnLowMemory(): void {
    const now = this.host.monotonicMs();
    if (now - this.warnedAt < WARNING_INTERVAL_MS) return;
    this.warnedAt = now;
    const { arena } = this.engine;
    const used = `${Math.round(arena.used / MIB)} MiB in use`;
    this.host.log.log(
      'warning',
      `Out of memory (${used}): ${arena.shortage}. Commands that allocate memory are rejected.`,
    );
  }

  /** Returns true if the system can allocate `bytes` bytes. Evicts keys first if necessary. */
  canAllocate(bytes: number): boolean {
    const { arena, lazyFree } = this.engine;
    const fits =
      arena.canAllocate(bytes) ||
      (lazyFree.freeDeferred() && arena.canAllocate(bytes)) ||
      (this.evictFor(bytes) && arena.canAllocate(bytes));
    if (fits) this.updateCheck();
    else this.warnLowMemory();
    return fits;
  }

  /** Evicts keys to make room for an allocation. It frees more than `bytes`, because the freed memory is fragmented. */
  private evictFor(bytes: number): boolean {
    if (this.eviction.policy === 'noeviction' || this.isUnlimited) return false;
    const { arena } = this.engine;
    const enough = arena.used - bytes - EXTRA_EVICTION_BYTES;
    while (arena.used > enough) if (!this.eviction.evictOne(false)) break;
    this.engine.changes?.endDeletions();
    return true;
  }

  // ── periodic tasks ────────────────────────────────────────────────────────

  /** Called by the node's cron, at most `hz` times per second. */
  tick(periodMs: number): void {
    if (++this.ticks % FREE_DIRECTORIES_TICKS === 0) this.engine.freeEmptyDirectories();
    const { arena } = this.engine;
    if (this.ticks % (arena.held > arena.reserved * 2 ? FAST_TRIM_TICKS : TRIM_TICKS) === 0) arena.trim();
    this.expiryCycle.tick(periodMs);
  }

  private freeSoon(): void {
    if (this.freeing) return;
    this.freeing = true;
    this.host.endOfIteration(() => this.free());
  }

  private free(): void {
    const until = this.host.monotonicMs() + FREE_SLICE_MS;
    this.freeing = false;
    if (this.engine.lazyFree.work(() => this.host.monotonicMs() > until)) this.freeSoon();
  }
}
