/**
 * Waits for the commands that a function sends after it has ended, so that they do not reach the next run.
 *
 * A wait after every run would make most searches several times slower. So the first run shows whether the function
 * leaves work behind, and how long its pauses are. A run that gave up on a command may also retry it in the background.
 */
import { realMonotonicMs } from '../server/real-timers.js';
import { pause } from '../system/wait.js';
import { flushLoopback } from '../embed/loopback.js';
import type { Run } from './run.js';

/** Covers the timers of up to 100 ms with which applications batch their writes. */
const FIRST_QUIET_MS = 120;
/** Covers ioredis' first reconnection, after which it resends. */
const RETRY_QUIET_MS = 70;
const MARGIN_MS = 20;
const MAX_WAIT_MS = 1000;

export class LateWork {
  /** Null until the first run has ended. */
  private quietMs: number | null = null;
  /** True if a client polls without end, so that waiting is useless. */
  private isEndless = false;

  async untilQuiet(run: Run): Promise<void> {
    const quietMs = Math.max(this.quietMs ?? FIRST_QUIET_MS, run.hasAbandonedCommand ? RETRY_QUIET_MS : 0);
    const deadline = realMonotonicMs() + MAX_WAIT_MS;
    for (let seenAt = 0; quietMs > 0 && !this.isEndless && seenAt !== run.lastActiveAt; ) {
      seenAt = run.lastActiveAt;
      await pause(quietMs);
      await flushLoopback();
      this.isEndless = run.lastActiveAt > deadline;
    }
    const isHabit = run.lateCommand !== null && !run.isInjected;
    const neededMs = isHabit ? Math.min(FIRST_QUIET_MS, 2 * run.longestLateGapMs + MARGIN_MS) : 0;
    this.quietMs = Math.max(this.quietMs ?? 0, neededMs);
  }
}
