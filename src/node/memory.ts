/**
 * How much memory the node uses by its own account, and what it does about it: eviction, lazy freeing, active expiry.
 *
 *   used = arena (exact by construction) + what clients hold (parsers, unsent replies, queued commands)
 *          + what other parts hold, by their own accounts + a fixed base
 *
 * The JavaScript heap and the process' resident size are not counted: they say nothing about the data.
 */
import type { Host } from '../base/host.js';
import type { Engine } from '../keyspace/engine.js';
import { DIRECTORY_BYTES } from '../keyspace/database.js';
import { Eviction } from '../keyspace/maintenance/eviction.js';
import { Expiry } from '../keyspace/maintenance/expiry.js';
import type { Client } from './client.js';
import type { Clients } from './connections/clients.js';
import type { Config } from './config/config.js';
import { ExpiryCycle } from './time/expiry-cycle.js';

/** Memory that a server without keys and clients counts: tables of commands and directives, the shared buffers. */
const BASE_BYTES = 1024 * 1024;
/** Clients that can be looked at in the time that a millisecond of serving can spare. */
const CLIENTS_A_MS = 200;
/** Lazy freeing may take this long in one turn of the loop. */
const FREE_SLICE_MS = 1;
/** Ticks between two searches for unused directories, about a minute: an empty database that is used again soon keeps
 *  its directory. */
const TICKS_A_TIDYING = 600;
/** Ticks after which unused memory is given back: ten seconds, as with Redis' allocator (`dirty_decay_ms`). */
const TICKS_OF_REST = 100;
/** Bytes to evict beyond what is needed when the system gives no more memory: two segments. */
const EVICTED_BESIDE = 32 * 1024 * 1024;
const MIB = 1024 * 1024;
const TOLD_EVERY_MS = 60_000;
/** Room that keys leave for what clients send and are sent: a client that asks for more keys gets an error, and is not
 *  cut off. */
const BUFFER_BYTES = 128 * MIB;

/**
 * Parts that hold memory beside keys and clients: the stream for replicas, functions, scripts, the bus, the log, what
 * clients have read.
 */
type Holder = 'backlog' | 'libraries' | 'scripts' | 'busLinks' | 'appendLog' | 'tracking';

const nothing = (): number => 0;

export class Memory {
  readonly eviction: Eviction;
  readonly expiry: Expiry;
  readonly expiryCycle: ExpiryCycle;
  /** Highest use of memory that was seen. */
  peakBytes = BASE_BYTES;
  /** Milliseconds spent on active expiry so far. */
  expiryMs = 0;
  /** Called with the time that a round of expiry or eviction took, while the latency monitor is on. */
  onSpent: ((event: string, ms: number) => void) | null = null;
  /** Functions by which each part tells how much it holds. */
  readonly heldBy: Record<Holder, () => number> = {
    backlog: nothing,
    libraries: nothing,
    scripts: nothing,
    busLinks: nothing,
    appendLog: nothing,
    tracking: nothing,
  };
  /** True while nothing is evicted: in a pause, and at a replica that leaves it to its primary
   *  (replica-ignore-maxmemory). */
  isUnlimited = false;
  /** Called when it changes whether commands have to ask before they take memory. */
  onWatch: (isOn: boolean) => void = () => {};
  private servesLong = false;
  private toldShortageAt = Number.NEGATIVE_INFINITY;
  private freeing = false;
  private heldByLinks = 0;
  private lookedAtClientsAt = 0;
  private evicting = false;
  /** Monotonic ms since when more is used than maxmemory allows; null while it is not. */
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
    this.expiryCycle = new ExpiryCycle(this.expiry, host, (ms) => {
      this.expiryMs += ms;
      this.onSpent?.('expire-cycle', ms);
    });
    engine.usageClock.random = engine.random;
    engine.lazyFree.onWork = () => this.freeSoon();
    engine.arena.onShort = () => this.reviewWatch();
    const { canAllocate } = host.process;
    if (canAllocate !== undefined) engine.arena.pool.canAllocate = (bytes) => canAllocate(bytes + BUFFER_BYTES);
    this.applyConfig();
  }

  /** Takes over what the configuration says of memory, keys and encodings. */
  applyConfig(): void {
    const { config, engine, eviction } = this;
    if (eviction.policy !== config.maxmemoryPolicy) eviction.clearPool();
    eviction.policy = config.maxmemoryPolicy;
    eviction.samples = config.maxmemorySamples;
    engine.usage = config.maxmemoryPolicy.endsWith('lfu') ? 'lfu' : 'lru';
    engine.sharesIntegers = config.maxmemory === 0 || !config.maxmemoryPolicy.endsWith(engine.usage);
    engine.usageClock.logFactor = config.lfuLogFactor;
    engine.usageClock.decayMinutes = config.lfuDecayTime;
    this.expiry.effort = config.activeExpireEffort;
    engine.maxStringBytes = config.protoMaxBulkLen;
    engine.lazily.userDelete = config.lazyfreeLazyUserDel;
    engine.lazily.serverDelete = config.lazyfreeLazyServerDel;
    engine.lazily.expire = config.lazyfreeLazyExpire;
    const { limits } = engine.values;
    limits.listMaxListpackSize = config.listMaxListpackSize;
    limits.hashMaxListpackEntries = config.hashMaxListpackEntries;
    limits.hashMaxListpackValue = config.hashMaxListpackValue;
    limits.setMaxIntsetEntries = config.setMaxIntsetEntries;
    limits.zsetMaxListpackEntries = config.zsetMaxListpackEntries;
    limits.zsetMaxListpackValue = config.zsetMaxListpackValue;
    limits.hllSparseMaxBytes = config.hllSparseMaxBytes;
    limits.streamNodeMaxBytes = config.streamNodeMaxBytes;
    limits.streamNodeMaxEntries = config.streamNodeMaxEntries;
    this.reviewWatch();
  }

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.expiry.stalePercent = this.expiry.timeCapReached = this.expiryMs = this.exceededMs = 0;
    this.exceededAt = null;
  }

  /** CONFIG SET maxmemory: evicts what exceeds the new limit, once the command and its EXEC are over. */
  limitChanged(): null {
    const { maxmemory } = this.config;
    const used = this.usedBytes();
    if (maxmemory > 0 && used > maxmemory)
      this.host.log.log(
        'warning',
        `WARNING: the new maxmemory value set via CONFIG SET (${maxmemory}) is smaller than the current memory usage ` +
          `(${used}). This will result in key eviction and/or the inability to accept new write ` +
          'commands depending on the maxmemory-policy.',
      );
    this.evictSoon();
    return null;
  }

  // ── accounting ────────────────────────────────────────────────────────────

  clientBytes(): number {
    let sum = 0;
    for (const client of this.clients.all.values()) sum += client.memoryBytes;
    return sum;
  }

  /**
   * Memory of clients and the bus. It is needed at every write, and measured once a millisecond, or less often if there
   * are many clients. Messages that leave in this turn do not count: those of evicted keys would evict more keys.
   */
  private recentLinkBytes(): number {
    const { now } = this.engine;
    if (now - this.lookedAtClientsAt > this.clients.size / CLIENTS_A_MS || now < this.lookedAtClientsAt) {
      this.lookedAtClientsAt = now;
      this.heldByLinks = this.heldBy.busLinks();
      for (const client of this.clients.all.values()) this.heldByLinks += client.memoryBytes - client.pushedBytes;
    }
    return this.heldByLinks;
  }

  /** Memory of the data. The first key after a FLUSHALL brings the directory back: so that is always counted, and the
   *  figure does not jump. */
  private dataBytes(): number {
    return this.engine.arena.used || DIRECTORY_BYTES;
  }

  usedBytes(): number {
    this.engine.lazyFree.freeDeferred();
    const heldAside = this.engine.snapshot?.heldBytes ?? 0;
    const { backlog, libraries, scripts, busLinks, appendLog, tracking } = this.heldBy;
    const beside = this.clientBytes() + backlog() + libraries() + scripts() + busLinks() + appendLog() + tracking();
    const used = BASE_BYTES + this.dataBytes() + beside + heldAside;
    if (used > this.peakBytes) this.peakBytes = used;
    return used;
  }

  get baseBytes(): number {
    return BASE_BYTES;
  }

  /** Memory of the backlog that counts for maxmemory: no more than its usual size, since a replica that lags must not
   *  make us evict. */
  private countedBacklogBytes(): number {
    return Math.min(this.heldBy.backlog(), this.config.replBacklogSize);
  }

  /** Memory in use for which no key is evicted: the stream that replicas have still to read, and the log that is still
   *  to be written. */
  uncountedBytes(): number {
    return this.heldBy.backlog() - this.countedBacklogBytes() + this.heldBy.appendLog();
  }

  // ── maxmemory ─────────────────────────────────────────────────────────────

  /** Makes room as far as the policy allows. False where a command that needs memory must be refused. */
  makeRoom(): boolean {
    const { maxmemory } = this.config;
    if (maxmemory === 0 || this.isUnlimited) return true;
    const { libraries, scripts, tracking } = this.heldBy;
    const beside = libraries() + scripts() + tracking();
    const held = BASE_BYTES + this.recentLinkBytes() + this.countedBacklogBytes() + beside;
    if (held + this.dataBytes() > maxmemory) this.engine.lazyFree.freeDeferred();
    const hasRoom = held + this.dataBytes() <= maxmemory || this.evictDown(held);
    if (held + this.dataBytes() > maxmemory !== (this.exceededAt !== null)) this.turnExceeded();
    return hasRoom;
  }

  private evictDown(held: number): boolean {
    if (this.eviction.policy === 'noeviction') return false;
    const since = this.host.monotonicMs();
    const enough = this.evict(held, since + this.evictionLimitMs());
    this.engine.changes?.endDeletions();
    this.onSpent?.('eviction-cycle', this.host.monotonicMs() - since);
    return enough;
  }

  /** Notes that the node begins to use more than maxmemory allows, or ceases to. */
  private turnExceeded(): void {
    this.exceededMs = this.exceeded.total;
    this.exceededAt = this.exceededAt === null ? this.host.monotonicMs() : null;
  }

  /** For how long more was used than maxmemory allows, in ms: this time, and in all. */
  get exceeded(): { current: number; total: number } {
    const current = this.exceededAt === null ? 0 : this.host.monotonicMs() - this.exceededAt;
    return { current, total: this.exceededMs + current };
  }

  private evict(held: number, until: number): boolean {
    const { maxmemory, lazyfreeLazyEviction } = this.config;
    const { arena } = this.engine;
    for (let n = 1; held + arena.used > maxmemory; n++) {
      if (!this.eviction.evictOne(lazyfreeLazyEviction)) return this.engine.lazyFree.pending > 0;
      if (n % 16 === 0 && this.host.monotonicMs() > until) {
        this.evictSoon();
        return true;
      }
    }
    return true;
  }

  /** maxmemory-eviction-tenacity: 10 is 0.5 ms, 100 is no limit. */
  private evictionLimitMs(): number {
    const tenacity = this.config.maxmemoryEvictionTenacity;
    if (tenacity >= 100) return Number.POSITIVE_INFINITY;
    return tenacity <= 10 ? 0.05 * tenacity : 0.5 * 1.15 ** (tenacity - 10);
  }

  /** Evicts between other work. */
  private evictSoon(): void {
    if (this.evicting) return;
    this.evicting = true;
    this.host.after(0, () => {
      this.evicting = false;
      this.makeRoom();
    });
  }

  // ── the end of all memory ─────────────────────────────────────────────────

  /** Decides whether commands have to ask for memory: while there is a limit, while memory is short, and while a client
   *  sends a long request. */
  private reviewWatch(): void {
    this.onWatch(this.config.maxmemory > 0 || this.servesLong || this.engine.arena.isShort);
  }

  /** Notes that a long request is being served, or that this is over. */
  noteLong(isLong: boolean): void {
    this.servesLong = isLong;
    this.reviewWatch();
  }

  /** Logs that memory is short, once a minute at most. */
  private tellShortage(): void {
    const now = this.host.monotonicMs();
    if (now - this.toldShortageAt < TOLD_EVERY_MS) return;
    this.toldShortageAt = now;
    const { arena } = this.engine;
    const held = `${Math.round(arena.used / MIB)} MiB of keys`;
    this.host.log.log('warning', `Out of memory with ${held}: ${arena.shortage}. Commands that need more are refused.`);
  }

  /** Whether this much memory can be had at all, if need be by evicting keys. */
  hasRoomFor(bytes: number): boolean {
    const { arena, lazyFree } = this.engine;
    const hasRoom =
      arena.canAllocate(bytes) ||
      (lazyFree.freeDeferred() && arena.canAllocate(bytes)) ||
      (this.evictFor(bytes) && arena.canAllocate(bytes));
    if (hasRoom) this.reviewWatch();
    else this.tellShortage();
    return hasRoom;
  }

  /** Evicts a little more than is needed, since free memory is scattered. */
  private evictFor(bytes: number): boolean {
    if (this.eviction.policy === 'noeviction' || this.isUnlimited) return false;
    const { arena } = this.engine;
    const enough = arena.used - bytes - EVICTED_BESIDE;
    while (arena.used > enough) if (!this.eviction.evictOne(false)) break;
    this.engine.changes?.endDeletions();
    return true;
  }

  // ── time ──────────────────────────────────────────────────────────────────

  /** Called `hz` times a second or fewer. */
  tick(periodMs: number): void {
    if (++this.ticks % TICKS_A_TIDYING === 0) this.engine.freeEmptyDirectories();
    if (this.ticks % TICKS_OF_REST === 0) this.engine.arena.trim();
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
