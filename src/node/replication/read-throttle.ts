/**
 * Pauses reading from the primary. Reading pauses when the RDB loader requests it, or when the current event-loop
 * iteration has spent too long on the primary's data.
 *
 *   chunk ──▶ processed and timed ──▶ over LOAD_SLICE_MS in this iteration ──▶ paused until the iteration ends
 *
 * Node.js reads up to 2 MiB from a socket in one iteration, which can be tens of thousands of keys or commands.
 */
import type { ByteLink, Host } from '../../base/host.js';
import { LOAD_SLICE_MS } from '../persistence/load.js';

export class ReadThrottle {
  private isPaused = false;
  private isYielding = false;
  private isCounting = false;
  private spentMs = 0;

  constructor(
    private readonly host: Host,
    private readonly link: ByteLink,
  ) {}

  /** Stops reading from the link until `resume` is called. */
  pause(): void {
    this.isPaused = true;
    this.link.pauseReading();
  }

  resume(): void {
    this.isPaused = false;
    if (!this.isYielding) this.link.resumeReading();
  }

  /** Records the time spent processing a chunk. */
  addTime(ms: number): void {
    this.spentMs += ms;
    if (!this.isCounting) {
      this.isCounting = true;
      this.host.endOfIteration(this.onIterationEnd);
    }
    if (this.spentMs < LOAD_SLICE_MS || this.isYielding) return;
    this.isYielding = true;
    this.link.pauseReading();
  }

  private readonly onIterationEnd = (): void => {
    const { isYielding, isPaused } = this;
    this.isCounting = this.isYielding = false;
    this.spentMs = 0;
    if (isYielding && !isPaused) this.link.resumeReading();
  };
}
