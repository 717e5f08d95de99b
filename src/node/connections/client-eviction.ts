/**
 * maxmemory-clients: when all clients together hold too much, those that hold the most are closed.
 *
 *   a client may hold more ─▶ its share of the sum ─▶ too much? ─▶ count all anew ─▶ the biggest go, until it fits
 *
 * The sum is kept in step with every read and every backlog, so that clients are not counted needlessly. It may be too
 * high, for clients that have read their replies since: therefore all are counted once more before one is closed. It
 * happens between the reads, and before keys would have to go (maxmemory): a client that does not read its replies must
 * not cost others their data.
 *
 * What clients have queued, watch and listen to lies on the JavaScript heap, which has an end of its own. Shortly
 * before that, the clients that hold the most of it are closed, with or without a limit. The slow log and the ACL log
 * compete with them, and are cleared if they are among the largest.
 */
import type { Heap, LogLevel } from '../../base/host.js';
import type { BaseClient } from './base-client.js';
import type { Clients } from './clients.js';
import type { Config } from '../config/config.js';

/** Least limit: with less no client could send anything. */
const LEAST_LIMIT = 128 * 1024;

/** Bytes that are read between two looks at the heap. */
const LOOK_EVERY_BYTES = 64 * 1024;
/** Clients that are too small to be closed hold at most this share of the heap together. */
const SPARED_SHARE = 0.1;
/** A client or log that holds more than this is never too small. */
const SPARED_BYTES = 1024 * 1024;
/** The share of the heap to free when it is nearly full: more than it may grow until that is next reported. */
const RELIEF_SHARE = 0.15;

/** A log on the heap whose length limit a client can raise. */
export interface HeapLog {
  readonly name: string;
  readonly heapBytes: number;
  clear(): void;
}

/** The node, as far as the eviction of clients needs it. */
export interface EvictionSurroundings<C> {
  /** A client's line in CLIENT LIST. */
  describe(client: C): string;
  drop(client: C): void;
  readonly heap: Heap | undefined;
  logs(): readonly HeapLog[];
  onHeapShort(): void;
  endOfIteration(run: () => void): void;
  log(level: LogLevel, text: string): void;
}

export class ClientEviction<C extends BaseClient> {
  /** INFO evicted_clients. */
  evicted = 0;
  /** Bytes that all clients may hold; 0: no limit. */
  private limit = 0;
  private total = 0;
  private readonly counted = new Map<C, number>();
  private looking = false;
  private readSinceLook = 0;
  /** True once the log has said that no more clients can be closed; false again when all fit. */
  private complained = false;

  constructor(
    private readonly clients: Clients<C>,
    private readonly config: Pick<Config, 'maxmemory' | 'maxmemoryClients'>,
    private readonly around: EvictionSurroundings<C>,
  ) {}

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.evicted = 0;
  }

  /** Applies maxmemory-clients; below 0 it is a percentage of maxmemory. */
  applyConfig(): void {
    const { maxmemory, maxmemoryClients } = this.config;
    const bytes = maxmemoryClients >= 0 ? maxmemoryClients : (maxmemory * -maxmemoryClients) / 100;
    this.limit = bytes === 0 ? 0 : Math.max(LEAST_LIMIT, bytes);
    this.tick();
  }

  /** Called when a client may hold more than before, or less. */
  update(client: C): void {
    if (this.limit === 0) return;
    this.count(client);
    if (this.total >= this.limit) this.lookSoon();
  }

  /** Notes that a client's read of `bytes` is served: it may hold more, and have left something on the heap. */
  noteRead(client: C, bytes: number): void {
    if (!client.gone) this.update(client);
    this.readSinceLook += bytes;
    const { heap } = this.around;
    if (this.readSinceLook < LOOK_EVERY_BYTES || heap === undefined) return;
    this.readSinceLook = 0;
    if (heap.isShort()) this.relieveHeap(heap);
  }

  private relieveHeap({ limitBytes }: Heap): void {
    this.around.onHeapShort();
    const holders = [
      ...Array.from(this.clients.all.values(), (client) => ({
        bytes: client.heapBytes,
        free: () => this.evict(client),
      })),
      ...this.around.logs().map((log) => ({ bytes: log.heapBytes, free: () => this.clearLog(log) })),
    ].sort((a, b) => b.bytes - a.bytes);
    const spared = Math.min(SPARED_BYTES, (limitBytes * SPARED_SHARE) / holders.length);
    let wanted = limitBytes * RELIEF_SHARE;
    for (const { bytes, free } of holders) {
      if (wanted <= 0 || bytes <= spared) return;
      free();
      wanted -= bytes;
    }
  }

  private clearLog(log: HeapLog): void {
    this.around.log('warning', `Clearing the ${log.name}: the JavaScript heap is nearly full.`);
    log.clear();
  }

  private count(client: C): void {
    const bytes = client.memoryBytes;
    this.total += bytes - (this.counted.get(client) ?? 0);
    this.counted.set(client, bytes);
  }

  forget(client: C): void {
    this.total -= this.counted.get(client) ?? 0;
    this.counted.delete(client);
  }

  /** Ten times a second, since no event tells that replies have been sent. */
  tick(): void {
    this.countAll();
    if (this.limit > 0 && this.total >= this.limit) this.lookSoon();
    else this.complained = false;
  }

  private countAll(): void {
    this.counted.clear();
    this.total = 0;
    if (this.limit > 0) for (const client of this.clients.all.values()) this.count(client);
  }

  private lookSoon(): void {
    if (this.looking) return;
    this.looking = true;
    this.around.endOfIteration(() => this.relieveIfDue());
  }

  /** Called before a read is served, and at the end of a turn. */
  relieveIfDue(): void {
    if (!this.looking) return;
    this.looking = false;
    this.relieve(null);
  }

  /** Closes clients until the rest fits, but never the one that is being served. */
  relieve(served: C | null): void {
    if (this.limit === 0 || this.total < this.limit) return;
    this.countAll();
    if (this.total < this.limit) return;
    const biggestFirst = [...this.counted].sort(([, a], [, b]) => b - a);
    for (const [client] of biggestFirst) {
      if (this.total < this.limit) return;
      if (!client.noEvict && client !== served) this.evict(client);
    }
    if (this.total < this.limit || served !== null || this.complained) return;
    this.complained = true;
    this.around.log('warning', 'Over client maxmemory after evicting all evictable clients');
  }

  private evict(client: C): void {
    this.around.log('notice', `Evicting client: ${this.around.describe(client)}`);
    this.evicted++;
    this.around.drop(client);
  }
}
