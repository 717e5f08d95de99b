/**
 * The virtual clock that the nodes of a cluster share. `advance` moves it ahead of its source.
 *
 *   source    ──────────────────────▶              real time, nothing ('manual') or the user's function
 *   virtual   ────▶┄┄ advance(5000) ┄┄▶──────▶     timers fire in order, and packets are delivered between steps
 *
 * The wall time can go back, for example when a snapshot is restored. The monotonic time never does.
 *
 * The nodes of a cluster need small steps for their heartbeats. Once nothing is left to happen, `advance` passes the
 * rest of its time on the wall clock only, so its cost does not depend on the length of the idle time.
 *
 * Scripts and queries are limited by `workMs`, which never stands still. The time slices of background work, such as
 * expiry, snapshots and indexing, use the virtual time. Such work is finite, and on a clock that stands still its
 * progress must not depend on the speed of the machine.
 *
 * Its timers do not keep the process alive.
 */
import type { Timer } from '../../base/host.js';
import { realImmediate, realMonotonicMs, realTimeout, realWallMs } from '../../server/real-timers.js';
import { flushLoopback } from '../loopback.js';
import type { Clock } from '../public.js';

/**
 * The default number of steps per `advance`. Timers that become due within a step fire at the end of that step. With
 * this default, advancing by up to ten seconds skips no cron tick.
 */
const DEFAULT_STEPS = 100;
/**
 * Extra time that `advance(ms)` adds on a real clock, whose readings are truncated to milliseconds. It ensures that a
 * key with a TTL of exactly `ms` has expired afterwards.
 */
const ROUNDING_MARGIN_MS = 2;
/** The number of event loop iterations that a round trip between two nodes takes. */
const ITERATIONS_PER_ROUND_TRIP = 4;
/** While immediates are pending, Deno polls its sockets only in every 61st iteration, which is Tokio's default. */
const IMMEDIATES_PER_POLL = process.versions.deno === undefined ? 1 : 61;
/** The real interval at which the user's function is read while no client sends a command. */
const FOLLOW_INTERVAL_MS = 10;
/** Timers up to this length only yield between slices of background work, so they fire on a frozen clock too. */
const YIELD_MS = 5;
/** A cluster replays at most this many steps of a jump of the user's clock. The rest moves only the wall time. */
const MAX_REPLAYED_STEPS = 800;
/** Twenty node timeouts, which is twice the time for which a disconnected replica may be promoted by default. */
const SETTLE_STEPS = 400;
/** Longer than the timeouts that do not scale with the steps, such as `repl-timeout` and the ban of CLUSTER FORGET. */
const MIN_SETTLE_MS = 120_000;
/** The last steps of an `advance` skip no time, so that the periodic tasks act on the time that has passed idly. */
const FINAL_STEPS = 20;
/** A longer timer is a deadline that a test may wait for. Shorter ones also pace periodic work, which never ends. */
const SHORT_TIMER_MS = 1000;
/** The maximum delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;

interface VirtualTimer {
  at: number;
  readonly everyMs: number | null;
  readonly isDeadline: boolean;
  readonly run: () => void;
}

/** A node, as far as it measures time on the monotonic clock without a timer. */
export interface TimeUser {
  /** Returns how much more monotonic time may have an effect. */
  pendingMs(): number;
  /** Called when the wall time has moved by `ms` without the monotonic time. */
  passedIdly(ms: number): void;
}

export class VirtualClock {
  /** False if the clock can stand still. Its readings are then exact. */
  readonly isReal: boolean;
  /** Counts the readings of the wall time that were in another second than the reading before. */
  secondChanges = 0;
  /** While this is true, `advance` fires timers but lets no key expire. */
  keepsWallTime = false;
  private lastSecond = 0;
  /** How far the wall time is ahead of the source. */
  private wallAheadMs = 0;
  /** How far the monotonic time is ahead of the real one. If the source is not real, this is the monotonic time. */
  private aheadMs = 0;
  private skippedMs = 0;
  /** The latest reading of a source that is not real. */
  private sourceMs = 0;
  /** The time by which the user's clock has moved and which the timers of a cluster have yet to replay. */
  private backlogMs = 0;
  private isReplaying = false;
  private readonly timers = new Set<VirtualTimer>();
  readonly users = new Set<TimeUser>();
  /** While this returns true, a step ends at the next timer, so that packets arrive before another node acts. */
  needsExactSteps = (): boolean => false;
  /** The one real timer, and the virtual time for which it is set. */
  private alarm: { readonly at: number; readonly timer: Timer } | null = null;

  /**
   * `maxStepMs` is the maximum size of one step in `advance`. Larger steps would delay heartbeats until the nodes flag
   * each other as PFAIL. After `settleMs`, every timeout and election of the nodes' protocol has had its effect.
   */
  constructor(
    private readonly maxStepMs = Number.POSITIVE_INFINITY,
    private readonly source: Clock = 'real',
    private readonly settleMs = Math.max(MIN_SETTLE_MS, maxStepMs * SETTLE_STEPS),
  ) {
    this.isReal = source === 'real';
    if (this.isReal) return;
    this.aheadMs = Math.ceil(realMonotonicMs());
    this.sourceMs = Math.floor(typeof source === 'function' ? source() : realWallMs());
  }

  monotonicMs(): number {
    if (this.isReal) return realMonotonicMs() + this.aheadMs;
    this.follow();
    return this.aheadMs;
  }

  /** The real time and all that `advance` has added. The source has no effect on it. */
  workMs(): number {
    return realMonotonicMs() + this.skippedMs;
  }

  wallMs(): number {
    this.follow();
    const now = (this.isReal ? realWallMs() : this.sourceMs) + Math.floor(this.wallAheadMs);
    const second = Math.floor(now / 1000);
    if (second !== this.lastSecond) this.secondChanges++;
    this.lastSecond = second;
    return now;
  }

  /**
   * Reads the user's clock. Every change moves the monotonic time by at least 1 ms, because a node reads the wall time
   * again only after that.
   */
  private follow(): void {
    const { source, maxStepMs } = this;
    if (typeof source !== 'function') return;
    const deltaMs = Math.floor(source()) - this.sourceMs;
    if (deltaMs === 0 || !Number.isFinite(deltaMs)) return;
    this.sourceMs += deltaMs;
    this.aheadMs += 1;
    const restMs = Math.max(0, deltaMs - 1);
    if (maxStepMs === Number.POSITIVE_INFINITY) this.aheadMs += restMs;
    else this.backlogMs = Math.min(this.backlogMs + restMs, maxStepMs * MAX_REPLAYED_STEPS);
  }

  /** The total by which the wall time has been advanced. Assigning an earlier value turns the wall time back. */
  get advancedMs(): number {
    return this.wallAheadMs;
  }

  set advancedMs(ms: number) {
    this.wallAheadMs = ms;
    this.aheadMs += 1; // see `follow`
  }

  /** Moves the clock ahead without firing timers. */
  skip(ms: number): void {
    this.aheadMs += ms;
    this.skippedMs += ms;
    if (!this.keepsWallTime) this.wallAheadMs += ms;
  }

  after(ms: number, run: () => void): Timer {
    const delayMs = !this.isReal && ms <= YIELD_MS ? 0 : ms;
    return this.add({ at: this.monotonicMs() + delayMs, everyMs: null, isDeadline: ms > SHORT_TIMER_MS, run });
  }

  every(ms: number, run: () => void): Timer {
    return this.add({ at: this.monotonicMs() + ms, everyMs: ms, isDeadline: false, run });
  }

  private add(timer: VirtualTimer): Timer {
    this.timers.add(timer);
    if (this.alarm === null || timer.at < this.alarm.at) this.setAlarm();
    return {
      cancel: () => {
        this.timers.delete(timer);
        if (this.timers.size === 0) this.setAlarm();
      },
    };
  }

  private get firstDeadline(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { at } of this.timers) first = Math.min(first, at);
    return first;
  }

  private setAlarm(): void {
    this.alarm?.timer.cancel();
    this.alarm = null;
    if (this.timers.size === 0) return;
    const at = this.firstDeadline;
    const leftMs = Math.max(0, at - this.monotonicMs());
    if (leftMs > 0 && this.source === 'manual') return;
    const delayMs = Math.min(Math.ceil(leftMs), this.isReal ? MAX_TIMER_MS : FOLLOW_INTERVAL_MS);
    this.alarm = { at, timer: realTimeout(delayMs, VirtualClock.ringer(new WeakRef(this))) };
  }

  /** The reference is weak, so that a server without sockets is collected together with the test file that made it. */
  private static ringer(clock: WeakRef<VirtualClock>): () => void {
    return () => clock.deref()?.ring();
  }

  private ring(): void {
    try {
      this.fireUntil(this.monotonicMs());
      if (this.backlogMs > 0 && !this.isReplaying) void this.replayBacklog();
    } finally {
      this.setAlarm(); // a test runner survives an exception, and the other nodes must keep ticking
    }
  }

  private async replayBacklog(): Promise<void> {
    const ms = this.backlogMs;
    this.backlogMs = 0;
    this.isReplaying = true;
    try {
      await this.inSteps(ms, DEFAULT_STEPS, (stepMs) => (this.aheadMs += stepMs));
    } finally {
      this.isReplaying = false;
    }
  }

  private fireUntil(now: number): void {
    const due = [...this.timers].filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
    for (const timer of due) {
      if (!this.timers.has(timer)) continue;
      if (timer.everyMs === null) this.timers.delete(timer);
      else timer.at = timer.at + timer.everyMs > now ? timer.at + timer.everyMs : now + timer.everyMs;
      timer.run();
    }
  }

  /**
   * Moves the clock ahead by `ms` and fires due timers in order. The interval is divided into about `steps` increments,
   * or more if they would exceed `maxStepMs`.
   */
  async advance(ms: number, steps = DEFAULT_STEPS): Promise<void> {
    await roundTrip(); // commands that are already on their way run at the old time
    const totalMs = this.isReal ? ms + ROUNDING_MARGIN_MS : ms;
    await this.inSteps(totalMs, steps, (stepMs) => this.skip(stepMs), this.idleSkipper(Math.ceil(ms / steps)));
    await flushLoopback(); // the replies of the last step reach their clients
  }

  /** Returns a function that passes up to `sliceMs` on the wall clock only if nothing is left to happen. */
  private idleSkipper(sliceMs: number): (leftMs: number) => number {
    let idleAt = this.monotonicMs() + this.settleMs;
    let hasAskedUsers = false;
    return (leftMs) => {
      const now = this.monotonicMs();
      const skippableMs = leftMs - FINAL_STEPS * this.maxStepMs;
      if (now < idleAt || skippableMs <= 0) return 0;
      let busyMs = hasAskedUsers ? 0 : Math.max(0, ...[...this.users].map((user) => user.pendingMs()));
      hasAskedUsers = true;
      if ([...this.timers].some(({ isDeadline }) => isDeadline)) busyMs = Math.max(busyMs, this.maxStepMs);
      if (busyMs > 0) {
        idleAt = now + busyMs;
        return 0;
      }
      const idleMs = Math.floor(Math.min(skippableMs, sliceMs));
      this.wallAheadMs += idleMs;
      for (const user of this.users) user.passedIdly(idleMs);
      return idleMs;
    };
  }

  private async inSteps(
    ms: number,
    steps: number,
    move: (stepMs: number) => void,
    skipIdle: (leftMs: number) => number = () => 0,
  ): Promise<void> {
    let end = this.monotonicMs() + ms;
    const usualStepMs = Math.ceil(Math.min(ms / steps, this.maxStepMs));
    for (let leftMs = ms; leftMs > 0; ) {
      const minStepMs = this.needsExactSteps() ? 1 : usualStepMs;
      const stepMs = Math.min(leftMs, Math.max(Math.ceil(this.firstDeadline - this.monotonicMs()), minStepMs));
      const idleMs = skipIdle(leftMs - stepMs);
      end -= idleMs;
      move(stepMs);
      this.fireUntil(this.monotonicMs());
      // A single server has no peer that would miss its packets.
      await (Number.isFinite(this.maxStepMs) ? roundTrip() : iterate());
      leftMs = this.isReal ? end - this.monotonicMs() : leftMs - stepMs - idleMs;
    }
    this.setAlarm();
  }
}

async function roundTrip(): Promise<void> {
  await Promise.all([flushLoopback(), iterate()]);
}

async function iterate(): Promise<void> {
  for (let i = 0; i < ITERATIONS_PER_ROUND_TRIP * IMMEDIATES_PER_POLL; i++) await nextIteration();
}

export function nextIteration(): Promise<void> {
  return new Promise((resolve) => realImmediate(resolve));
}
