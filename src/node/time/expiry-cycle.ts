/**
 * Schedules active expiry. As in Redis, expiry may use 25% of each tick. sextet splits that time into short time slices
 * and serves clients between them.
 *
 *   Redis   │█████████ 25 ms│ clients …                       │ next tick
 *   sextet  │█│ clients │█│ clients │█│ …  until 25 ms are used or no expired key remains
 *
 * A slice normally lasts 0.5 ms. It is longer after a long event-loop iteration, so that load cannot starve expiry.
 *
 * The event loop may sleep between two slices. With a slice in every iteration, a request would wait for one slice and
 * its queued reply for the next, and a client that the kernel wakes on this core would wait for several more.
 */
import type { Host } from '../../base/host.js';
import type { Expiry } from '../../keyspace/maintenance/expiry.js';

const SLICE_MS = 0.5;
const SLEEP_MS = 1;
/** The length of a slice if there is one in every iteration. */
const EAGER_SLICE_MS = 1;
/** The fraction of each tick that active expiry may use. Each step of `active-expire-effort` increases the fraction. */
const SHARE = 0.25;
const SHARE_PER_EFFORT = 0.02;
/** The first cycle has as much time as in Redis, and a minimum of steps, because compiling its code can use that up. */
const STARTUP_MS = 25;
const STARTUP_STEPS = 64;

export class ExpiryCycle {
  /** Returns true while periodic tasks must not run, for example while a script is suspended. */
  isPaused: () => boolean = () => false;
  /** May disable expiry. The process may have stalled since the previous slice. */
  beforeSlice: () => void = () => {};
  /** True to run a slice in every iteration, for a virtual clock that does not wait for timers after its last step. */
  isEager = false;
  /** The number of keys that the cycle has expired. */
  expiredKeys = 0;
  private leftMs = 0;
  /** The end time of the last slice if another slice is scheduled, otherwise null. */
  private pausedAt: number | null = null;

  /** `spent` is called with the duration of each slice. */
  constructor(
    private readonly expiry: Expiry,
    private readonly host: Pick<Host, 'monotonicMs' | 'endOfIteration' | 'after'>,
    private readonly spent: (ms: number) => void,
    private readonly totalExpired: () => number = () => 0,
  ) {}

  private get share(): number {
    return SHARE + SHARE_PER_EFFORT * (this.expiry.effort - 1);
  }

  /** Redis runs its first cycle as it begins to serve clients, so they do not count a few expired keys of an AOF. */
  runAtStartup(): void {
    const until = this.host.monotonicMs() + STARTUP_MS;
    let steps = 0;
    this.expire(() => ++steps > STARTUP_STEPS && this.host.monotonicMs() > until);
  }

  private expire(shouldStop: () => boolean): boolean {
    const before = this.totalExpired();
    const isDone = this.expiry.run(shouldStop);
    this.expiredKeys += this.totalExpired() - before;
    return isDone;
  }

  tick(periodMs: number): void {
    this.leftMs = periodMs * this.share;
    if (this.pausedAt === null) this.slice();
  }

  private readonly slice = (): void => {
    const { expiry, host, share } = this;
    const since = host.monotonicMs();
    const owedMs = ((since - (this.pausedAt ?? since)) * share) / (1 - share);
    this.pausedAt = null;
    if (this.isPaused()) return;
    this.beforeSlice();
    const until = since + Math.min(this.leftMs, Math.max(this.isEager ? EAGER_SLICE_MS : SLICE_MS, owedMs));
    const isDone = this.expire(() => host.monotonicMs() > until);
    const now = host.monotonicMs();
    this.spent(now - since);
    this.leftMs -= now - since;
    if (isDone) return;
    if (this.leftMs <= 0) return void expiry.timeCapReached++;
    this.pausedAt = now;
    if (this.isEager) host.endOfIteration(this.slice);
    else host.after(SLEEP_MS, this.slice);
  };
}
