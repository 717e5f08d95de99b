/**
 * The node's wall clock, used for key expiry, TIME, MONITOR and INFO.
 *
 * The time is the monotonic clock plus an offset. The system clock has only millisecond resolution and can jump, so it
 * is read at most once per millisecond, and the offset is adjusted to stay within the millisecond that it reports. This
 * gives microsecond resolution, avoids a second clock read per client, and still follows system clock changes promptly.
 *
 * HOT path (benchmarks: all, without pipelining). The clock is read for every socket read from a client.
 */
import type { Host } from '../../base/host.js';

const SYNC_INTERVAL_MS = 1;
/** The maximum amount by which a clock with millisecond resolution lags behind the true time. */
const MAX_LAG_MS = 0.999;

export class WallClock {
  private offsetMs = Number.NEGATIVE_INFINITY;
  private nextSyncAt = Number.NEGATIVE_INFINITY;
  private advanced = { startedAt: Number.NaN, micros: 0 };

  constructor(private readonly host: Pick<Host, 'monotonicMs' | 'wallMs'>) {}

  /** Converts the current monotonic time `nowMs` to Unix time in fractional milliseconds. */
  at(nowMs: number): number {
    if (nowMs >= this.nextSyncAt) this.sync(nowMs);
    return nowMs + this.offsetMs;
  }

  wallMs(): number {
    return this.host.wallMs();
  }

  /** Returns the Unix time in microseconds. */
  wallMicros(): number {
    return Math.floor(this.at(this.host.monotonicMs()) * 1000);
  }

  frozenMicros(startedAt: number): number {
    return this.advanced.startedAt === startedAt ? this.advanced.micros : startedAt * 1000;
  }

  /** Brings `frozenMicros` up to date for the script or transaction that began at `startedAt`. */
  advanceFrozen(startedAt: number): void {
    this.advanced = { startedAt, micros: this.wallMicros() };
  }

  private sync(nowMs: number): void {
    const leastMs = this.host.wallMs() - nowMs;
    this.offsetMs = Math.max(leastMs, Math.min(this.offsetMs, leastMs + MAX_LAG_MS));
    this.nextSyncAt = nowMs + SYNC_INTERVAL_MS;
  }
}
