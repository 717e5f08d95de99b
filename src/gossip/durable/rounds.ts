/**
 * The rounds of one term: which replicas the leader awaits, and how far they have echoed.
 *
 *   stream   … SET a 1 │ round 7 │ SET b 2 │ round 8 │ …          a GET adds only the round
 *
 * The echo of a round proves that the replica has the stream up to there, and that it had not won an election when the
 * round began. Output is released when every awaited replica has echoed a round that began after it was produced.
 *
 * Delays are counted in ticks, so that a leader does not blame its replicas for its own stall.
 */
import type { Copy, CopyId } from './record.js';

export interface Follower extends Copy {
  echoed: number;
  link: 'expected' | 'up' | 'closed';
  /** The last round that began before the replica was awaited, or null if it is not awaited. */
  awaitedAfter: number | null;
}

/** After an election, a replica has this long to resume with a partial resync. */
const RECONNECT_TICKS = 5;

export class Rounds {
  /** The number of the latest round. */
  started = 0;
  /** The round that all awaited replicas have echoed. Infinite if there are none. */
  confirmed = 0;
  readonly followers = new Map<CopyId, Follower>();
  /** The value of `started` at each of the recent ticks, oldest first. */
  private readonly history: number[] = [];
  private patienceTicks = RECONNECT_TICKS;

  constructor(
    readonly term: number,
    inherited: readonly Copy[],
  ) {
    for (const { node, copy } of inherited)
      this.followers.set(copy, { node, copy, echoed: 0, link: 'expected', awaitedAfter: -1 });
    this.update();
  }

  onEcho({ node, copy }: Copy, round: number): void {
    if (!(round >= 0 && round <= this.started)) return;
    const follower = this.followers.get(copy) ?? { node, copy, echoed: 0, link: 'up', awaitedAfter: null };
    this.followers.set(copy, follower);
    follower.link = 'up';
    follower.echoed = Math.max(follower.echoed, round);
    this.update();
  }

  onLinkClosed(copy: CopyId): void {
    const follower = this.followers.get(copy);
    if (follower !== undefined) follower.link = 'closed';
  }

  /** A replica may take `patienceTicks` to echo a round. */
  tick(patienceTicks: number): void {
    this.patienceTicks = Math.max(patienceTicks, RECONNECT_TICKS);
    this.history.push(this.started);
    this.history.splice(0, this.history.length - this.patienceTicks);
  }

  /** True if the replica has not echoed a round that began this many ticks ago. */
  lags({ echoed }: Follower, ticks: number): boolean {
    return echoed < (this.history.at(-ticks) ?? 0);
  }

  isResponsive(follower: Follower): boolean {
    if (follower.link === 'expected') return this.history.length < RECONNECT_TICKS;
    return follower.link === 'up' && !this.lags(follower, this.patienceTicks);
  }

  /** Awaiting a replica that is far behind would stall the clients. */
  isCaughtUp(follower: Follower): boolean {
    return follower.link === 'up' && follower.echoed > 0 && !this.lags(follower, this.patienceTicks >> 1);
  }

  /** True if the replica has every acknowledged write, and keeps having them while it is awaited. */
  isInSync({ echoed, awaitedAfter }: Follower): boolean {
    return awaitedAfter !== null && echoed > awaitedAfter;
  }

  startAwaiting(follower: Follower): void {
    follower.awaitedAfter = this.started;
    this.update();
  }

  remove({ copy }: Follower): void {
    this.followers.delete(copy);
    this.update();
  }

  private update(): void {
    let confirmed = Number.POSITIVE_INFINITY;
    for (const { echoed, awaitedAfter } of this.followers.values())
      if (awaitedAfter !== null && echoed < confirmed) confirmed = echoed;
    this.confirmed = confirmed;
  }
}
