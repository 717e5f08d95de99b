/**
 * The time that active expiry gets: as much as in Redis, a quarter of each tick, but not in one piece.
 *
 *   Redis   │█████████ 25 ms│ clients …                       │ next tick
 *   here    │█│ clients │█│ clients │█│ …  until 25 ms are used, or few dead keys are left
 *
 * A slice lasts a millisecond. Behind a long turn of clients it lasts longer, so that no load starves expiry.
 */
import type { Host } from '../../base/host.js';
import type { Expiry } from '../../keyspace/maintenance/expiry.js';

const SLICE_MS = 1;
/** A quarter of the time, and a little more for each step of effort. */
const SHARE = 0.25;
const SHARE_PER_EFFORT = 0.02;

export class ExpiryCycle {
  /** Tells whether the node's regular tasks rest, as while a script stands still in its middle. */
  mustRest: () => boolean = () => false;
  private leftMs = 0;
  /** End of the last slice while another one is to follow it, else null. */
  private pausedAt: number | null = null;

  /** `spent` hears how long each slice took. */
  constructor(
    private readonly expiry: Expiry,
    private readonly host: Pick<Host, 'monotonicMs' | 'endOfIteration'>,
    private readonly spent: (ms: number) => void,
  ) {}

  private get share(): number {
    return SHARE + SHARE_PER_EFFORT * (this.expiry.effort - 1);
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
    if (this.mustRest()) return;
    const until = since + Math.min(this.leftMs, Math.max(SLICE_MS, owedMs));
    const isDone = expiry.run(() => host.monotonicMs() > until);
    const now = host.monotonicMs();
    this.spent(now - since);
    this.leftMs -= now - since;
    if (isDone) return;
    if (this.leftMs <= 0) return void expiry.timeCapReached++;
    this.pausedAt = now;
    host.endOfIteration(this.slice);
  };
}
