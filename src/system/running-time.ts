/**
 * The clock for the timeouts of the tools. It stands still while this process does, as after Ctrl-Z or at a breakpoint.
 * Otherwise a timeout would expire before the replies that have arrived meanwhile are read, and blame a healthy server.
 *
 * A pause shows as a gap between two ticks. The ticks run only while the clock is in use.
 */
import type { Timer } from '../base/host.js';
import { realMonotonicMs, realTimeout } from '../server/real-timers.js';

const TICK_MS = 250;
/** A longer gap is a pause. */
const PAUSE_MS = 1000;
/** The ticks end this long after the last reading. */
const IDLE_MS = 5000;

let pausedMs = 0;
let tickedAt = 0;
let readAt = 0;
let ticker: Timer | null = null;

function advance(): number {
  const now = realMonotonicMs();
  if (ticker !== null && now - tickedAt > PAUSE_MS) pausedMs += now - tickedAt;
  tickedAt = now;
  return now - pausedMs;
}

function tick(): void {
  ticker = advance() - readAt < IDLE_MS ? realTimeout(TICK_MS, tick) : null;
}

/** Does not measure a time that passes on a server, such as a CLIENT PAUSE or a TTL. */
export function runningMs(): number {
  readAt = advance();
  ticker ??= realTimeout(TICK_MS, tick);
  return readAt;
}

/** Like `setTimeout`, on the running clock. A short timer is no timeout, so a pause does not delay it. */
export function afterRunning(ms: number, run: () => void): Timer {
  if (ms <= PAUSE_MS) return realTimeout(ms, run, { ref: true });
  const dueAt = runningMs() + ms;
  let timer: Timer;
  const check = (): void => {
    const leftMs = dueAt - runningMs();
    if (leftMs > 0) timer = realTimeout(Math.min(leftMs, PAUSE_MS), check, { ref: true });
    else run();
  };
  check();
  return { cancel: () => timer.cancel() };
}
