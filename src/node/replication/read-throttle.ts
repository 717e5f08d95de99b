/**
 * The link to our primary as something to be shut: by the part that loads what came, and for the rest of a turn that
 * was long.
 *
 *   what came ──▶ dealt with, and timed ──▶ more than a slice in this turn ──▶ shut until the turn is over
 *
 * The system hands over two MiB in one turn if it has them: tens of thousands of keys, or of commands.
 */
import type { ByteLink, Host } from '../../base/host.js';
import { LOAD_SLICE_MS } from '../persistence/load.js';

export class ReadThrottle {
  private isShut = false;
  private isResting = false;
  private isCounting = false;
  private spentMs = 0;

  constructor(
    private readonly host: Host,
    private readonly link: ByteLink,
  ) {}

  /** Stops reading from the link until `open`. */
  shut(): void {
    this.isShut = true;
    this.link.pauseReading();
  }

  open(): void {
    this.isShut = false;
    if (!this.isResting) this.link.resumeReading();
  }

  /** Notes how long it took to deal with what came. */
  spent(ms: number): void {
    this.spentMs += ms;
    if (!this.isCounting) {
      this.isCounting = true;
      this.host.endOfIteration(this.turnIsOver);
    }
    if (this.spentMs < LOAD_SLICE_MS || this.isResting) return;
    this.isResting = true;
    this.link.pauseReading();
  }

  private readonly turnIsOver = (): void => {
    const { isResting, isShut } = this;
    this.isCounting = this.isResting = false;
    this.spentMs = 0;
    if (isResting && !isShut) this.link.resumeReading();
  };
}
