/**
 * Shares the event loop between a snapshot and the clients. The snapshot runs in short time slices. It gets a third of
 * the time while clients are active, and all of the time otherwise.
 *
 *   clients active   │ slice │  clients  │ slice │  clients  │     a slice is half as long as the pause before it
 *   clients idle     │    slice    │    slice    │    slice    │   with one event-loop iteration between slices
 *
 * On a saturated server, any time given to the snapshot is taken from the clients. With a share of one third, a save
 * under load takes somewhat longer than in Redis (docs/reference/PERFORMANCE.md). A larger share costs the clients more
 * throughput, and does not end the save sooner.
 */
import type { Host, Timer } from '../../base/host.js';

/** The length of a slice relative to the pause before it. */
const SLICE_TO_PAUSE_RATIO = 0.5;
/** The pause between slices while clients are active. It is the shortest delay that a timer supports. */
const PAUSE_MS = 1;
/**
 * The minimum and maximum length of a time slice. A shorter slice would not be worth its scheduling overhead. The
 * maximum leaves time for the final write, so that clients wait less than 1 ms.
 */
const MIN_SLICE_MS = 0.2;
const MAX_SLICE_MS = 0.8;

export class TimeShare {
  /** The number of commands that had been processed when the last slice ended. */
  private processed: number;
  /** Monotonic time at which the last slice yielded to clients, or -Infinity if the clients were idle. */
  private pausedAt = Number.NEGATIVE_INFINITY;
  private deadline = 0;

  constructor(
    private readonly host: Pick<Host, 'monotonicMs' | 'after' | 'endOfIteration'>,
    private readonly commands: { readonly processed: number },
  ) {
    this.processed = commands.processed;
  }

  beginSlice(): void {
    const now = this.host.monotonicMs();
    this.deadline = now + Math.min(Math.max((now - this.pausedAt) * SLICE_TO_PAUSE_RATIO, MIN_SLICE_MS), MAX_SLICE_MS);
  }

  readonly isOutOfTime = (): boolean => this.host.monotonicMs() >= this.deadline;

  /**
   * Ends a time slice and schedules `next`. Returns the timer, or null if `next` will run at the end of this event-loop
   * iteration.
   */
  endSlice(next: () => void): Timer | null {
    const { host } = this;
    const { processed } = this.commands;
    const isServing = processed !== this.processed;
    this.processed = processed;
    this.pausedAt = isServing ? host.monotonicMs() : Number.NEGATIVE_INFINITY;
    if (isServing) return host.after(PAUSE_MS, next);
    host.endOfIteration(next);
    return null;
  }
}
