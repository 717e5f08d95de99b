/**
 * The playback clock and its buffer of snapshots.
 *
 *        prefetched ──────────────────┐
 *   ──●────────●─────▼────●───────────◌──▶ virtual time      ● buffered snapshot   ▼ displayed time
 *
 * Time advances only as far as the buffer reaches, so playback slows down if the simulator cannot keep up. At most one
 * request is in flight, so replies arrive in order and a new seek replaces one that has not been sent.
 */
import type { Flight, Snapshot, View } from '../../../playback/types.js';

/**
 * The playback speeds, as ratios of virtual time to real time. The range is wide because a packet takes 30 to 90 ms and
 * a failover takes seconds.
 */
export const SPEEDS = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];

/** How far ahead snapshots are prefetched, in milliseconds of real time (two or three frames). */
const LEAD_MS = 50;
/**
 * The maximum real time by which one frame can advance playback. Without this limit, playback would jump ahead when a
 * hidden tab becomes visible again.
 */
const MAX_STEP_MS = 100;
/** While a lesson only waits, playback is this many times faster, up to real time. */
const WAITING_FACTOR = 5;

export interface PlayerEvents {
  view(atMs: number): Promise<View>;
  /** Called with every result of `view()`, so that the caller can store the new marks. */
  onView(view: View): void;
  /**
   * Called when the page's components must re-render. Changes that affect only the canvas do not trigger this callback.
   */
  onChange(): void;
  /** Returns the first time after `atMs` at which playback pauses for the student. */
  haltAfter(atMs: number): number;
  /** Returns true if there is nothing to watch at this time. */
  isWaiting(atMs: number): boolean;
  /** Called when a seek goes back in time. */
  onRewind(fromMs: number, toMs: number): void;
  onError(error: unknown): void;
}

export class Player {
  atMs = 0;
  isPlaying = false;
  speed = 0.1;
  knownUntilMs = 0;
  private snapshots: Snapshot[] = [];
  private wantedMs: number | null = null;
  private isFetching = false;
  /** The number of pending `during()` calls. Playback does not advance while this count is above 0. */
  private holds = 0;

  constructor(private readonly events: PlayerEvents) {}

  /** The latest snapshot at or before the displayed time. */
  get snapshot(): Snapshot | null {
    return this.snapshots.findLast(({ atMs }) => atMs <= this.atMs) ?? this.snapshots[0] ?? null;
  }

  /** The speed at which playback currently advances. */
  get currentSpeed(): number {
    const isFaster = this.isPlaying && this.speed < 1 && this.events.isWaiting(this.atMs);
    return isFaster ? Math.min(1, this.speed * WAITING_FACTOR) : this.speed;
  }

  /** True while a seek is waiting for its snapshot. */
  get isSeeking(): boolean {
    return this.wantedMs !== null;
  }

  /**
   * Returns the packets in flight at the displayed time. Packets that were sent after the current snapshot are taken
   * from the next snapshot.
   */
  flights(): readonly Flight[] {
    const [here, now] = [this.snapshot, this.atMs];
    if (here === null) return [];
    const next = this.snapshots.find(({ atMs }) => atMs > now);
    const since = next?.flights.filter(({ leftAtMs }) => leftAtMs > here.atMs && leftAtMs <= now) ?? [];
    return [...here.flights.filter(({ dueAtMs }) => dueAtMs >= now), ...since];
  }

  play(): void {
    this.isPlaying = true;
    this.events.onChange();
  }

  pause(): void {
    if (this.isPlaying) this.seek(this.targetMs);
    this.isPlaying = false;
  }

  /** Changes the speed by `steps` entries of `SPEEDS`. A negative number slows the playback down. */
  shift(steps: number): void {
    this.speed = SPEEDS[Math.max(0, Math.min(SPEEDS.length - 1, SPEEDS.indexOf(this.speed) + steps))]!;
    this.events.onChange();
  }

  /** The displayed time, or the target of a pending seek. */
  get targetMs(): number {
    return this.wantedMs ?? Math.floor(this.atMs);
  }

  jump(byMs: number): void {
    this.seek(this.targetMs + byMs);
  }

  /**
   * Seeks to a time. The time is rounded up to a whole millisecond, so that the snapshot includes an event that
   * happened at a fractional time.
   */
  seek(atMs: number): void {
    const fromMs = this.targetMs;
    this.wantedMs = Math.max(0, Math.ceil(atMs));
    if (this.wantedMs < fromMs) this.events.onRewind(fromMs, this.wantedMs);
    this.events.onChange();
    this.ask();
  }

  /** Sets the time in a run that has replaced the last one. Must be called within `during()`. */
  startAt(atMs: number): void {
    this.atMs = atMs;
    this.wantedMs = null;
    this.seek(atMs);
  }

  /** Suspends playback while `action` changes the run, then reloads the snapshots that the change invalidated. */
  async during<T>(action: () => Promise<T>): Promise<T> {
    this.holds++;
    try {
      return await action();
    } finally {
      this.holds--;
      this.knownUntilMs = this.targetMs;
      this.seek(this.targetMs);
    }
  }

  /** Simulates up to `atMs` without changing the displayed time. */
  async explore(atMs: number): Promise<void> {
    try {
      this.receive(await this.events.view(atMs));
    } catch (error) {
      this.fail(error);
    }
  }

  /** Advances playback by `passedMs` of real time, scaled by the playback speed. */
  tick(passedMs: number): void {
    if (!this.isPlaying || this.isHeld || this.isSeeking) return;
    const halt = this.events.haltAfter(this.atMs);
    const goal = this.atMs + Math.min(passedMs, MAX_STEP_MS) * this.currentSpeed;
    this.atMs = Math.max(this.atMs, Math.min(goal, halt, this.horizonMs));
    if (this.atMs === halt) this.pause();
    this.ask();
  }

  private get isHeld(): boolean {
    return this.holds > 0;
  }

  private get horizonMs(): number {
    return this.snapshots.at(-1)?.atMs ?? this.atMs;
  }

  private ask(): void {
    const leadMs = LEAD_MS * this.currentSpeed;
    const isShort = this.isPlaying && this.horizonMs < this.atMs + leadMs;
    const target = this.wantedMs ?? (isShort ? Math.ceil(this.atMs + 2 * leadMs) : null);
    if (target === null || this.isFetching || this.isHeld) return;
    this.isFetching = true;
    this.events
      .view(target)
      .then((view) => this.take(view, target))
      .catch((error: unknown) => this.fail(error))
      .finally(() => {
        this.isFetching = false;
        if (this.isSeeking) this.ask();
      });
  }

  private take(view: View, target: number): void {
    this.receive(view);
    if (this.isHeld) return;
    if (this.wantedMs === null) this.snapshots = [...this.snapshots.filter((one) => this.isNear(one)), view.picture];
    else if (this.wantedMs === target) this.arrive(view.picture, target);
    this.events.onChange();
  }

  private receive(view: View): void {
    this.events.onView(view);
    this.knownUntilMs = Math.max(this.knownUntilMs, view.knownUntilMs);
  }

  private arrive(snapshot: Snapshot, atMs: number): void {
    this.snapshots = [snapshot];
    this.atMs = atMs;
    this.wantedMs = null;
  }

  /** Returns true if a snapshot is still needed, because it is being displayed or is later than the displayed time. */
  private isNear(snapshot: Snapshot): boolean {
    return snapshot.atMs > this.atMs || snapshot === this.snapshot;
  }

  private fail(error: unknown): void {
    this.wantedMs = null;
    this.isPlaying = false;
    this.events.onError(error);
  }
}
