/**
 * The limits that look at all clients or at the time: `timeout`, the soft limit for subscribers, `maxmemory-clients`
 * and the JavaScript heap. They are those of a server (node/connections/). A client checks its own buffers itself.
 */
import type { ClusterProxy } from '../proxy.js';
import type { ProxyClient } from './client.js';

/** The heap is checked each time that this much input has arrived. */
const HEAP_CHECK_BYTES = 64 * 1024;
/** The fraction of the heap to free when it is nearly full. This is more than it can grow before the next check. */
const HEAP_FREE_SHARE = 0.15;
/** Small clients are never closed to free the heap. Together they use at most this fraction of it. */
const SMALL_CLIENTS_SHARE = 0.1;
const MAX_SMALL_BYTES = 1024 * 1024;
/** Redis' default soft limit for the output of a Pub/Sub client. */
const SOFT_PUSH_BYTES = 8 * 1024 * 1024;
const SOFT_PUSH_MS = 60_000;
/** When less than MIN_FREE_SHARE of the machine's memory is free, a client with this much output is closed. */
const HUGE_OUTPUT_BYTES = 128 * 1024 * 1024;
const MIN_FREE_SHARE = 0.05;
/** HTTP clients tend to retry, and would flood the log. */
const HTTP_LOGGED_EVERY_MS = 60_000;

export class ClientLimits {
  /** The number of clients that were closed to free memory. */
  evicted = 0;
  private uncheckedBytes = 0;
  private httpLoggedAt = Number.NEGATIVE_INFINITY;
  /** Since when each subscriber has been above the soft limit. */
  private readonly softLimitAt = new WeakMap<ProxyClient, number>();

  constructor(private readonly proxy: ClusterProxy) {}

  onInput(length: number): void {
    if ((this.uncheckedBytes += length) >= HEAP_CHECK_BYTES) this.checkHeap();
  }

  rejectHttp(client: ProxyClient): void {
    const { nowMs } = this.proxy;
    if (nowMs - this.httpLoggedAt <= HTTP_LOGGED_EVERY_MS) return client.disconnect();
    this.httpLoggedAt = nowMs;
    client.disconnect('it sent an HTTP request, which may be a cross-protocol attack from a web page');
  }

  /** Called on each tick. */
  checkMemory(): void {
    const { settings, workers, clients } = this.proxy;
    this.checkHeap();
    if (settings['maxmemory-clients'] === 0) return;
    let excess = -settings['maxmemory-clients'] / workers.count;
    for (const client of clients.values()) excess += client.memoryBytes;
    if (excess > 0) this.evict(excess, 0, (client) => client.memoryBytes, 'the clients exceed maxmemory-clients');
  }

  /** Called once per second. */
  checkTimeouts(): void {
    const { settings, nowMs, clients } = this.proxy;
    for (const client of clients.values()) {
      const { outputBytes } = client;
      const isSubscriber = client.subscriptions?.isActive === true;
      if (isSubscriber && outputBytes > SOFT_PUSH_BYTES) this.checkSoftLimit(client);
      else this.softLimitAt.delete(client);
      if (outputBytes > HUGE_OUTPUT_BYTES && this.isMemoryLow())
        client.disconnect('there is no memory for its replies');
      // A client is not idle while it waits for a reply or for messages, or reads its replies.
      const { unsentBytes = 0 } = client.socket;
      const isWaiting = isSubscriber || (!client.pipeline.isEmpty && !client.isClosed);
      const isReading = outputBytes !== client.earlierOutputBytes || unsentBytes !== client.earlierUnsentBytes;
      if (isWaiting || isReading) client.busyAt = nowMs;
      client.earlierOutputBytes = outputBytes;
      client.earlierUnsentBytes = unsentBytes;
      const idleMs = nowMs - Math.max(client.activeAt, client.busyAt);
      if (settings.timeout > 0 && idleMs > settings.timeout * 1000) client.disconnect();
    }
  }

  private isMemoryLow(): boolean {
    const { host } = this.proxy;
    return host.process.freeMemoryBytes() < host.process.totalMemoryBytes() * MIN_FREE_SHARE;
  }

  private checkSoftLimit(client: ProxyClient): void {
    const { nowMs } = this.proxy;
    const since = this.softLimitAt.get(client) ?? nowMs;
    this.softLimitAt.set(client, since);
    if (nowMs - since > SOFT_PUSH_MS) client.disconnect('it reads its messages too slowly');
  }

  private checkHeap(): void {
    const { heap } = this.proxy.host.process;
    this.uncheckedBytes = 0;
    if (heap?.isShort() !== true) return;
    const small = Math.min(MAX_SMALL_BYTES, (heap.limitBytes * SMALL_CLIENTS_SHARE) / this.proxy.clients.size);
    this.evict(heap.limitBytes * HEAP_FREE_SHARE, small, (it) => it.heapBytes, 'the JavaScript heap is nearly full');
  }

  /** Closes the largest clients above `smallBytes` until `wantedBytes` are free. */
  private evict(wantedBytes: number, smallBytes: number, sizeOf: (client: ProxyClient) => number, why: string): void {
    const sized = [...this.proxy.clients.values()].map((client) => ({ client, bytes: sizeOf(client) }));
    let freed = 0;
    for (const { client, bytes } of sized.sort((a, b) => b.bytes - a.bytes)) {
      if (freed >= wantedBytes || bytes <= smallBytes) return;
      freed += bytes;
      this.evicted++;
      client.disconnect(`${why}, and it uses ${bytes} bytes`);
    }
  }
}
