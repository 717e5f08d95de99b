/**
 * Implements rdb-key-save-delay and key-load-delay (microseconds per key), which tests use to slow down saves and
 * loads.
 *
 * Redis sleeps after each key. Here the process never sleeps: a load or save that is ahead of schedule resumes on a
 * timer. The delay can be changed at any time and applies to subsequent keys.
 */
import type { Host } from '../../base/host.js';

/**
 * How far the work may fall behind schedule and still catch up. Some slack is needed because timers fire a little late
 * and each time slice handles many keys at once.
 */
const SLACK_MS = 8;

export class KeyThrottle {
  /** The monotonic time at which the next key may be processed. */
  private dueAt: number;
  private keysBefore = 0;

  constructor(
    private readonly host: Host,
    private readonly microsPerKey: () => number,
  ) {
    this.dueAt = host.monotonicMs();
  }

  /** True if a delay is configured. */
  get isEnabled(): boolean {
    return this.microsPerKey() > 0;
  }

  /** Returns the time in ms to wait before continuing. `keys` is the total number of keys processed so far. */
  aheadMs(keys: number): number {
    const fresh = keys - this.keysBefore;
    this.keysBefore = keys;
    if (!this.isEnabled) return 0;
    const now = this.host.monotonicMs();
    this.dueAt = Math.max(this.dueAt, now - SLACK_MS) + (fresh * this.microsPerKey()) / 1000;
    return Math.max(0, this.dueAt - now);
  }
}
