/**
 * The virtual clock that the nodes of a cluster share. It runs at real speed, and `advance` moves it ahead.
 *
 *   real      ──────────────────────▶
 *   virtual   ────▶┄┄ advance(5000) ┄┄▶──────▶     timers fire in order, and packets are delivered between steps
 *
 * Its timers do not keep the process alive.
 */
import type { Timer } from '../../base/host.js';

/**
 * The default number of steps per `advance`. Timers that become due within a step fire at the end of that step. With
 * this default, advancing by up to ten seconds skips no cron tick.
 */
const DEFAULT_STEPS = 100;
/**
 * Extra time that `advance(ms)` adds to make up for clock readings being truncated to milliseconds. It ensures that a
 * key with a TTL of exactly `ms` has expired afterwards.
 */
const ROUNDING_MARGIN_MS = 2;
/** The number of event loop iterations that a round trip between two nodes takes. */
const ITERATIONS_PER_ROUND_TRIP = 4;

interface VirtualTimer {
  at: number;
  readonly everyMs: number | null;
  readonly run: () => void;
  realTimer: NodeJS.Timeout | null;
}

export class VirtualClock {
  /** How far this clock is ahead of the real one. */
  private aheadMs = 0;
  private readonly timers = new Set<VirtualTimer>();

  /**
   * `maxStepMs` is the maximum size of one step in `advance`. Larger steps would delay heartbeats until the nodes flag
   * each other as PFAIL.
   */
  constructor(private readonly maxStepMs = Number.POSITIVE_INFINITY) {}

  monotonicMs(): number {
    return performance.now() + this.aheadMs;
  }

  wallMs(): number {
    return Date.now() + Math.floor(this.aheadMs);
  }

  /** Moves the clock ahead without firing timers. */
  skip(ms: number): void {
    this.aheadMs += ms;
  }

  after(ms: number, run: () => void): Timer {
    return this.add({ at: this.monotonicMs() + ms, everyMs: null, run, realTimer: null });
  }

  every(ms: number, run: () => void): Timer {
    return this.add({ at: this.monotonicMs() + ms, everyMs: ms, run, realTimer: null });
  }

  private add(timer: VirtualTimer): Timer {
    this.timers.add(timer);
    this.arm(timer);
    return { cancel: () => this.cancel(timer) };
  }

  private cancel(timer: VirtualTimer): void {
    this.timers.delete(timer);
    if (timer.realTimer !== null) clearTimeout(timer.realTimer);
  }

  private arm(timer: VirtualTimer): void {
    if (timer.realTimer !== null) clearTimeout(timer.realTimer);
    timer.realTimer = setTimeout(() => this.fire(timer), Math.max(0, timer.at - this.monotonicMs())).unref();
  }

  private fire(timer: VirtualTimer): void {
    if (timer.everyMs === null) this.cancel(timer);
    else {
      timer.at = Math.max(timer.at + timer.everyMs, this.monotonicMs());
      this.arm(timer);
    }
    timer.run();
  }

  /**
   * Moves the clock ahead by `ms` and fires due timers in order. The interval is divided into about `steps` increments,
   * or more if they would exceed `maxStepMs`.
   */
  async advance(ms: number, steps = DEFAULT_STEPS): Promise<void> {
    const end = this.monotonicMs() + ms + ROUNDING_MARGIN_MS;
    const step = Math.min(ms / steps, this.maxStepMs);
    for (let now = this.monotonicMs(); now < end; now = this.monotonicMs()) {
      const first = Math.min(...[...this.timers].map(({ at }) => at));
      const next = Math.min(end, Math.max(first, now + step));
      this.aheadMs += Math.max(0, next - now);
      const due = [...this.timers].filter(({ at }) => at <= next).sort((a, b) => a.at - b.at);
      for (const timer of due) if (this.timers.has(timer)) this.fire(timer);
      for (let i = 0; i < ITERATIONS_PER_ROUND_TRIP; i++) await nextIteration();
    }
    for (const timer of this.timers) this.arm(timer);
  }
}

export function nextIteration(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
