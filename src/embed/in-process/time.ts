/**
 * Time that passes by itself, and can be made to pass: all nodes of a test share one.
 *
 *   real     ──────────────────────▶
 *   ours     ────▶┄┄ advance(5000) ┄┄▶──────▶     timers in between run in their order, packets travel in between
 *
 * No timer keeps the process alive.
 */
import type { Timer } from '../../base/host.js';

/** Steps in which a long time passes: what is due within one runs at its end. Ten seconds are passed tick by tick. */
const MOST_STEPS = 100;
/**
 * Moment that passes as well, since clocks are cut to whole milliseconds: what had just so long to live is gone then,
 * as it is for whoever has slept.
 */
const MOMENT_MS = 2;
/** Turns of the event loop in which a question between nodes is asked, read, answered and heard. */
const TURNS_FOR_PACKETS = 4;

interface Due {
  at: number;
  readonly everyMs: number | null;
  readonly run: () => void;
  alarm: NodeJS.Timeout | null;
}

export class Time {
  /** By how much we are ahead of the machine. */
  private aheadMs = 0;
  private readonly timers = new Set<Due>();

  /** `longestStepMs`: nodes that hear nothing of each other for longer may take each other for dead. */
  constructor(private readonly longestStepMs = Number.POSITIVE_INFINITY) {}

  monotonicMs(): number {
    return performance.now() + this.aheadMs;
  }

  wallMs(): number {
    return Date.now() + Math.floor(this.aheadMs);
  }

  /** Lets time pass in which nobody does anything. */
  skip(ms: number): void {
    this.aheadMs += ms;
  }

  after(ms: number, run: () => void): Timer {
    return this.begin({ at: this.monotonicMs() + ms, everyMs: null, run, alarm: null });
  }

  every(ms: number, run: () => void): Timer {
    return this.begin({ at: this.monotonicMs() + ms, everyMs: ms, run, alarm: null });
  }

  private begin(timer: Due): Timer {
    this.timers.add(timer);
    this.arm(timer);
    return { cancel: () => this.end(timer) };
  }

  private end(timer: Due): void {
    this.timers.delete(timer);
    if (timer.alarm !== null) clearTimeout(timer.alarm);
  }

  private arm(timer: Due): void {
    if (timer.alarm !== null) clearTimeout(timer.alarm);
    timer.alarm = setTimeout(() => this.ring(timer), Math.max(0, timer.at - this.monotonicMs())).unref();
  }

  private ring(timer: Due): void {
    if (timer.everyMs === null) this.end(timer);
    else {
      timer.at = Math.max(timer.at + timer.everyMs, this.monotonicMs());
      this.arm(timer);
    }
    timer.run();
  }

  /** Lets so much time pass at once, in so many steps at most. What is due meanwhile runs in its order. */
  async advance(ms: number, steps = MOST_STEPS): Promise<void> {
    const end = this.monotonicMs() + ms + MOMENT_MS;
    const step = Math.min(ms / steps, this.longestStepMs);
    for (let now = this.monotonicMs(); now < end; now = this.monotonicMs()) {
      const first = Math.min(...[...this.timers].map(({ at }) => at));
      const next = Math.min(end, Math.max(first, now + step));
      this.aheadMs += Math.max(0, next - now);
      const due = [...this.timers].filter(({ at }) => at <= next).sort((a, b) => a.at - b.at);
      for (const timer of due) if (this.timers.has(timer)) this.ring(timer);
      for (let turn = 0; turn < TURNS_FOR_PACKETS; turn++) await nextTurn();
    }
    for (const timer of this.timers) this.arm(timer);
  }
}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
