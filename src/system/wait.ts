/**
 * Polling and timeout helpers.
 *
 * Short polling intervals are fine: one poll costs a node a few hundred microseconds, while a delay of 100 ms is
 * noticeable to users. On timeout the helpers return null, so that the caller can report what it was waiting for.
 */
import type { Timer } from '../base/host.js';
import { realTimeout } from '../server/real-timers.js';
import { afterRunning, runningMs } from './running-time.js';

export interface PollOptions {
  readonly everyMs: number;
  readonly atMostMs: number;
  /** Default: the time for which this process has run. */
  readonly clock?: Clock;
}

export interface Clock {
  now(): number;
  sleep(ms: number): Promise<void>;
}

const REAL_CLOCK: Clock = { now: runningMs, sleep: pause };

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => realTimeout(ms, resolve, { ref: true }));
}

/** Calls `poll` until it returns a non-null value. Returns that value, or null on timeout. */
export async function until<T>(poll: () => Promise<T | null>, options: PollOptions): Promise<T | null> {
  const { everyMs, atMostMs, clock = REAL_CLOCK } = options;
  const deadline = clock.now() + atMostMs;
  for (;;) {
    const found = await poll();
    if (found !== null) return found;
    if (clock.now() + everyMs > deadline) return null;
    await clock.sleep(everyMs);
  }
}

/** Returns the promise's value, or null after `ms`. The underlying operation is not cancelled. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | null> {
  let timer: Timer | undefined;
  const tooLate = new Promise<null>((resolve) => {
    timer = afterRunning(ms, () => resolve(null));
  });
  try {
    return await Promise.race([promise, tooLate]);
  } finally {
    timer?.cancel();
  }
}
