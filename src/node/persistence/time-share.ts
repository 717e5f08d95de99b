/**
 * How a snapshot shares the one thread with clients: it has a third of the time while they ask, else all of it.
 *
 *   clients ask    │ slice │  clients  │ slice │  clients  │     a slice is paid for by the pause in front of it
 *   none asks      │    slice    │    slice    │    slice    │   the event loop goes round in between
 *
 * Clients that keep the thread busy lose what the snapshot gets. With a third, a save under load takes some
 * 1.2 times as long as that of Redis (docs/PERFORMANCE.md).
 */
import type { Host, Timer } from '../../base/host.js';

/** Length of a slice, by that of the pause before it. */
const SLICE_BY_PAUSE = 0.5;
/** Shortest pause that a timer can make. */
const PAUSE_MS = 1;
/** Bounds of a slice: it is worth its beginning, and is over within a millisecond with what it writes at its end. */
const LEAST_MS = 0.2;
const MOST_MS = 0.8;

export class TimeShare {
  /** Commands that had run when the last slice ended. */
  private processed: number;
  /** Monotonic ms since when clients have had the thread; long ago where none wanted it. */
  private pausedAt = Number.NEGATIVE_INFINITY;
  private until = 0;

  constructor(
    private readonly host: Pick<Host, 'monotonicMs' | 'after' | 'endOfIteration'>,
    private readonly commands: { readonly processed: number },
  ) {
    this.processed = commands.processed;
  }

  beginSlice(): void {
    const now = this.host.monotonicMs();
    this.until = now + Math.min(Math.max((now - this.pausedAt) * SLICE_BY_PAUSE, LEAST_MS), MOST_MS);
  }

  readonly isOutOfTime = (): boolean => this.host.monotonicMs() >= this.until;

  /** Ends a slice whose time is over, and has `next` called for the one behind it. Returns its timer, if it has one. */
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
