/**
 * Decides when the arena is compacted (keyspace/compaction/compactor.ts), and gives a pass its share of each tick in
 * short slices. The `active-defrag-*` directives mean what they mean in Redis (`computeDefragCycles`).
 *
 * After a pass without gain, the next one waits for a time that doubles with each such pass, unless the waste doubles
 * first. Some waste cannot be removed, such as that between the blocks of modules. After a few such passes, the next
 * one therefore also waits until the waste has grown.
 */
import type { Host } from '../base/host.js';
import type { Engine } from '../keyspace/engine.js';
import { SEG_BYTES } from '../keyspace/memory/segment-pool.js';
import type { Config } from './config/config.js';

const SLEEP_MS = 1;
const MIN_DELAY_MS = 1000;
const MAX_DELAY_MS = 300_000;
/** One pass without gain proves little: it may have missed a renamed key that has blocks in every segment. */
const ATTEMPTS = 3;
/** A virtual clock stands still during a slice, which then ends after this many steps. */
const FROZEN_STEPS = 32;

export class Compaction {
  /** The percentage of the time that the running pass may use, or 0 (`active_defrag_running` in INFO). */
  effort = 0;
  /** Called after a pass has left `bytes` of segments to the garbage collector. */
  onRelease: (bytes: number) => void = () => {};
  private isRequested = false;
  private hasStartTimer = false;
  private isPurging = false;
  private startedAt = 0;
  private earlierMs = 0;
  private wasteAtStart = 0;
  /** The waste that the last passes could not reduce, or 0. */
  private stuckBytes = 0;
  private passesWithoutGain = 0;
  private waitMs = 0;
  private leftMs = 0;
  /** The end time of the last slice if another slice is scheduled, otherwise null. */
  private pausedAt: number | null = null;

  /** `isPaused` returns true while data must not move. `spent` is called with the duration of each slice. */
  constructor(
    private readonly engine: Engine,
    private readonly host: Pick<Host, 'monotonicMs' | 'after'>,
    private readonly config: Config,
    private readonly isPaused: () => boolean,
    private readonly spent: (ms: number) => void,
  ) {}

  /** The time since the running pass began, and the duration of all passes, in ms. */
  get duration(): { current: number; total: number } {
    const current = this.effort === 0 ? 0 : this.host.monotonicMs() - this.startedAt;
    return { current, total: this.earlierMs + current };
  }

  resetStatistics(): void {
    const { mover, walk } = this.engine.compactor;
    mover.hits = mover.misses = walk.keyHits = walk.keyMisses = this.earlierMs = 0;
    if (this.effort > 0) this.startedAt = this.host.monotonicMs();
  }

  /** Asks for a pass at the highest effort, whatever `activedefrag` and the thresholds say (MEMORY PURGE). */
  request(): void {
    // A manual clock has no ticks, but its short timers fire. The timer also continues a pass that had to wait.
    if (!this.hasStartTimer) this.host.after(SLEEP_MS, this.startRequested);
    this.isRequested = this.hasStartTimer = true;
  }

  private readonly startRequested = (): void => {
    this.hasStartTimer = false;
    if (this.isRequested && this.pausedAt === null) this.tick(SLEEP_MS);
  };

  /** Does one step of the test mode (`Node.forceCompaction`). */
  forceStep(): void {
    if (!this.isPaused()) this.engine.compactor.forceStep();
  }

  tick(periodMs: number): void {
    const { arena, compactor } = this.engine;
    if (arena.movesEverything) this.forceStep();
    this.waitMs -= periodMs;
    this.stuckBytes = Math.min(this.stuckBytes, this.wasteBytes);
    if (this.effort === 0) {
      if (!this.isDue()) return;
      this.begin();
    } else if (!this.config.activedefrag && !this.isPurging) {
      compactor.stop();
      return this.end();
    }
    this.effort = Math.min(this.config.activeDefragCycleMax, Math.max(this.effort, this.wantedEffort()));
    this.leftMs = Math.min(this.leftMs, 0) + (periodMs * this.effort) / 100;
    if (this.pausedAt === null) this.slice();
  }

  private get wasteBytes(): number {
    return this.engine.arena.reserved - this.engine.arena.used;
  }

  private get wastePercent(): number {
    return (100 * this.wasteBytes) / Math.max(1, this.engine.arena.used);
  }

  private isDue(): boolean {
    const { config, wasteBytes } = this;
    if (this.engine.compactor.mustWait || this.isPaused()) return false;
    if (this.isRequested) return true;
    if (!config.activedefrag || wasteBytes < this.stuckBytes + SEG_BYTES) return false;
    if (this.waitMs > 0 && wasteBytes < 2 * this.wasteAtStart) return false;
    return wasteBytes >= config.activeDefragIgnoreBytes && this.wastePercent >= config.activeDefragThresholdLower;
  }

  private wantedEffort(): number {
    const { activeDefragCycleMin: min, activeDefragCycleMax: max } = this.config;
    const { activeDefragThresholdLower: lower, activeDefragThresholdUpper: upper } = this.config;
    if (this.isPurging || this.isRequested || this.wastePercent >= upper) return max;
    if (this.wastePercent <= lower) return min;
    return Math.floor(min + ((max - min) * (this.wastePercent - lower)) / (upper - lower));
  }

  private begin(): void {
    this.isPurging = this.isRequested;
    this.isRequested = false;
    this.startedAt = this.host.monotonicMs();
    this.wasteAtStart = this.wasteBytes;
    this.engine.compactor.begin();
  }

  private readonly slice = (): void => {
    const { config, host, pausedAt } = this;
    const { compactor } = this.engine;
    this.pausedAt = null;
    if (this.effort === 0 || this.leftMs <= 0 || compactor.mustWait || this.isPaused()) return;
    const since = host.monotonicMs();
    // A slice is longer after a long event-loop iteration, so that load cannot starve compaction.
    const owedMs = ((since - (pausedAt ?? since)) * this.effort) / (100 - this.effort);
    const until = since + Math.min(this.leftMs, Math.max(config.activeDefragCycleUs / 1000, owedMs));
    let now = since;
    for (let steps = 0; compactor.isRunning && now <= until && (now > since || steps < FROZEN_STEPS); steps++) {
      compactor.step(config.activeDefragMaxScanFields);
      now = host.monotonicMs();
    }
    this.spent(now - since);
    this.leftMs -= now - since;
    if (!compactor.isRunning) return this.finish();
    if (this.leftMs <= 0) return;
    this.pausedAt = now;
    host.after(SLEEP_MS, this.slice);
  };

  private finish(): void {
    const { arena, compactor } = this.engine;
    if (compactor.gainedSegments > 0) {
      this.stuckBytes = this.passesWithoutGain = this.waitMs = 0;
      arena.purge();
      this.onRelease(compactor.gainedSegments * SEG_BYTES);
    } else {
      if (++this.passesWithoutGain % ATTEMPTS === 0) this.stuckBytes = this.wasteAtStart;
      this.waitMs = Math.min(MIN_DELAY_MS * 2 ** (this.passesWithoutGain - 1), MAX_DELAY_MS);
    }
    this.end();
  }

  private end(): void {
    this.earlierMs = this.duration.total;
    this.effort = this.leftMs = 0;
    if (this.isRequested) this.request();
  }
}
