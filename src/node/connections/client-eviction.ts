/**
 * Implements `maxmemory-clients`: when all clients together use too much memory, the largest ones are closed.
 *
 *   update a client's share ─▶ total over the limit? ─▶ recount all ─▶ close the largest until the rest fit
 *
 * The total is updated after each socket read and each partial write. It can be too high, because clients may have
 * received their replies since the last update, so all clients are recounted before any is closed. Clients are evicted
 * between socket reads, and before any keys are evicted. A client that does not read its replies therefore causes no
 * data loss.
 *
 * Queued commands, queued writes, watched keys and subscriptions live on the JavaScript heap, which has its own limit.
 * When the heap is nearly full, its largest users are closed even without `maxmemory-clients`. The slow log and the ACL
 * log are ranked with the clients, and are cleared if they are among the largest.
 */
import type { Heap, LogLevel } from '../../base/host.js';
import { type BaseClient, QUEUED_WRITE_BYTES } from './base-client.js';
import type { Clients } from './clients.js';
import type { Config } from '../config/config.js';

/** The minimum effective value of `maxmemory-clients`. With a lower limit, no client could send a request. */
const MIN_LIMIT_BYTES = 128 * 1024;

/** Heap usage is checked each time client input and queued-write overhead add up to this many bytes. */
const HEAP_CHECK_BYTES = 64 * 1024;
/**
 * Small clients are never closed to free the heap. The size threshold is chosen so that all small clients together use
 * at most this fraction of the heap.
 */
const SMALL_CLIENTS_SHARE = 0.1;
/**
 * The upper bound on the small-client size threshold. A client or log above this size can always be closed or cleared.
 */
const MAX_SMALL_BYTES = 1024 * 1024;
/**
 * The fraction of the heap to free when it is nearly full. This is more than the heap can grow before the next check.
 */
const HEAP_FREE_SHARE = 0.15;

/** A log on the JavaScript heap whose maximum length is configurable. */
export interface HeapLog {
  readonly name: string;
  readonly heapBytes: number;
  clear(): void;
}

export interface ClientEvictionOwner<C> {
  /** Returns the client's CLIENT LIST line. */
  describe(client: C): string;
  drop(client: C): void;
  readonly heap: Heap | undefined;
  logs(): readonly HeapLog[];
  onHeapShort(): void;
  endOfIteration(run: () => void): void;
  log(level: LogLevel, text: string): void;
}

export class ClientEviction<C extends BaseClient> {
  /** The number of evicted clients (`evicted_clients` in INFO). */
  evicted = 0;
  /** The combined memory limit for all clients in bytes, or 0 for no limit. */
  limit = 0;
  private total = 0;
  private readonly counted = new Map<C, number>();
  private isScheduled = false;
  private bytesSinceHeapCheck = 0;
  /**
   * Suppresses repeats of the warning that no more clients can be evicted. Reset when the total drops below the limit.
   */
  private hasWarned = false;

  constructor(
    private readonly clients: Clients<C>,
    private readonly config: Pick<Config, 'maxmemory' | 'maxmemoryClients'>,
    private readonly owner: ClientEvictionOwner<C>,
  ) {}

  resetStatistics(): void {
    this.evicted = 0;
  }

  /** Applies `maxmemory-clients`. A negative value is a percentage of `maxmemory`. */
  applyConfig(): void {
    const { maxmemory, maxmemoryClients } = this.config;
    const bytes = maxmemoryClients >= 0 ? maxmemoryClients : (maxmemory * -maxmemoryClients) / 100;
    this.limit = bytes === 0 ? 0 : Math.max(MIN_LIMIT_BYTES, bytes);
    this.tick();
  }

  /** Called when a client's memory usage may have changed. */
  update(client: C): void {
    if (this.limit === 0) return;
    this.count(client);
    if (this.total >= this.limit) this.schedule();
  }

  /** Called after a client's input has been processed, which may have increased its memory usage and the heap usage. */
  afterRead(client: C, bytes: number): void {
    if (!client.gone) this.update(client);
    this.bytesSinceHeapCheck += bytes;
    this.checkHeap();
  }

  /**
   * Called after a partial socket write. Queued writes count towards the next heap check, because they can fill the
   * heap with little or no input. For example, one small PUBLISH can queue a write for every subscriber, and expiry
   * notifications need no request at all.
   */
  afterQueuedWrite(client: C): void {
    this.update(client);
    const wasDue = this.bytesSinceHeapCheck >= HEAP_CHECK_BYTES;
    this.bytesSinceHeapCheck += QUEUED_WRITE_BYTES;
    if (!wasDue && this.bytesSinceHeapCheck >= HEAP_CHECK_BYTES && this.owner.heap !== undefined)
      this.owner.endOfIteration(() => this.checkHeap());
  }

  private checkHeap(): void {
    const { heap } = this.owner;
    if (this.bytesSinceHeapCheck < HEAP_CHECK_BYTES || heap === undefined) return;
    this.bytesSinceHeapCheck = 0;
    if (heap.isShort()) this.freeHeap(heap);
  }

  private freeHeap({ limitBytes }: Heap): void {
    this.owner.onHeapShort();
    const holders = [
      ...Array.from(this.clients.all.values(), (client) => ({
        bytes: client.heapBytes,
        free: () => this.evict(client),
      })),
      ...this.owner.logs().map((log) => ({ bytes: log.heapBytes, free: () => this.clearLog(log) })),
    ].sort((a, b) => b.bytes - a.bytes);
    const smallBytes = Math.min(MAX_SMALL_BYTES, (limitBytes * SMALL_CLIENTS_SHARE) / holders.length);
    let wanted = limitBytes * HEAP_FREE_SHARE;
    for (const { bytes, free } of holders) {
      if (wanted <= 0 || bytes <= smallBytes) return;
      free();
      wanted -= bytes;
    }
  }

  private clearLog(log: HeapLog): void {
    this.owner.log('warning', `Clearing the ${log.name}: the JavaScript heap is nearly full.`);
    log.clear();
  }

  private count(client: C): void {
    // As in Redis, links between nodes are exempt. A large transaction from the primary would otherwise never arrive.
    if (client.fromPrimary || client.isPeer) return this.forget(client);
    const bytes = client.memoryBytes + client.declaredBytes;
    this.total += bytes - (this.counted.get(client) ?? 0);
    this.counted.set(client, bytes);
  }

  forget(client: C): void {
    this.total -= this.counted.get(client) ?? 0;
    this.counted.delete(client);
  }

  /** Recomputes every client's memory usage ten times per second, because no event fires when queued output drains. */
  tick(): void {
    this.countAll();
    if (this.limit > 0 && this.total >= this.limit) this.schedule();
    else this.hasWarned = false;
  }

  private countAll(): void {
    this.counted.clear();
    this.total = 0;
    if (this.limit > 0) for (const client of this.clients.all.values()) this.count(client);
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.owner.endOfIteration(() => this.evictIfScheduled());
  }

  /** Runs a scheduled eviction. Called before a socket read is served, and at the end of an event-loop iteration. */
  evictIfScheduled(): void {
    if (!this.isScheduled) return;
    this.isScheduled = false;
    this.evictClients(null);
  }

  /** Closes clients until the total is below the limit. Never closes the client being served. */
  evictClients(served: C | null): void {
    if (this.limit === 0 || this.total < this.limit) return;
    this.countAll();
    if (this.total < this.limit) return;
    const biggestFirst = [...this.counted].sort(([, a], [, b]) => b - a);
    for (const [client] of biggestFirst) {
      if (this.total < this.limit) return;
      if (!client.noEvict && client !== served) this.evict(client);
    }
    if (this.total < this.limit || served !== null || this.hasWarned) return;
    this.hasWarned = true;
    this.owner.log('warning', 'Clients still exceed maxmemory-clients, but none of those left may be evicted');
  }

  private evict(client: C): void {
    this.owner.log('notice', `Evicting client: ${this.owner.describe(client)}`);
    this.evicted++;
    this.owner.drop(client);
  }
}
