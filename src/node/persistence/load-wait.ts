/**
 * Makes clients wait for a small RDB instead of answering LOADING.
 *
 * Redis serves no client until it has loaded `loading-process-events-interval-bytes`, so its clients never see LOADING
 * for a smaller file, and tools such as `redis-cli --cluster` rely on that. A load here yields every few milliseconds.
 * The commands that can answer LOADING are therefore postponed, and the others run as usual.
 */
import type { Timer } from '../../base/host.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** Limits the wait for an RDB from a socket, whose sender may have stopped. A file always ends. */
const MAX_WAIT_MS = 2000;

export class LoadWait {
  isActive = false;
  private timer: Timer | null = null;

  constructor(private readonly node: Node) {}

  /** True if the client waits instead of getting LOADING. Monitors and replicas are never postponed. */
  holds(client: Client): boolean {
    return this.isActive && !client.monitor && !client.isReplica && this.node.scripting.busyReply === null;
  }

  /** Call when a load begins. `bytes` is the size of the RDB as far as it is known. */
  begin(bytes: number, source: 'file' | 'socket'): void {
    if (this.isActive || this.isLarge(bytes)) return;
    this.isActive = true;
    if (source === 'socket') this.timer = this.node.host.after(MAX_WAIT_MS, () => this.end());
    this.node.checks.set('paused', true);
  }

  endIfLarge(bytes: number): void {
    if (this.isLarge(bytes)) this.end();
  }

  end(): void {
    if (!this.isActive) return;
    this.isActive = false;
    this.timer?.cancel();
    this.timer = null;
    this.node.unpause('load'); // the postponed clients are checked again
  }

  /** `key-load-delay` simulates a large dataset. */
  private isLarge(bytes: number): boolean {
    const { loadingProcessEventsIntervalBytes, keyLoadDelay } = this.node.config;
    return bytes > loadingProcessEventsIntervalBytes || keyLoadDelay > 0;
  }
}
