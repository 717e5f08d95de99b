/**
 * The clock of the page, and the pictures around its moment.
 *
 *        asked for ahead ─────────────┐
 *   ──●────────●─────▼────●───────────◌──▶ virtual time      ● a picture that is here   ▼ the moment shown
 *
 * Time passes only as far as there are pictures: where the simulator is slower than the pace, time is slower, too. One
 * request is on its way at a time, so that answers come in order and a new wish replaces one that was not sent yet.
 */
import type { Flight, Picture, View } from '../../../sim/playback/terms.js';

/** Virtual time over real time: a packet takes 30 to 90 ms, a failover some seconds. */
export const PACES = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];

/** Real time for which pictures are asked ahead: two or three frames of the screen. */
const LEAD_MS = 50;
/** A tab that was hidden does not make up for it. */
const LONGEST_STEP_MS = 100;

export interface PlayerEvents {
  look(atMs: number): Promise<View>;
  /** A view has come: its marks are to be kept. */
  onView(view: View): void;
  /** Something changed that is not seen on the canvas alone. */
  onChange(): void;
  /** First moment after the one given at which the run waits for the learner. */
  haltAfter(atMs: number): number;
  onError(error: unknown): void;
}

export class Player {
  atMs = 0;
  isPlaying = false;
  pace = 0.1;
  knownUntilMs = 0;
  private pictures: Picture[] = [];
  private wantedMs: number | null = null;
  private isAsking = false;
  /** Deeds that are on their way. */
  private holds = 0;

  constructor(private readonly events: PlayerEvents) {}

  /** The newest picture that is not ahead of the moment. */
  get picture(): Picture | null {
    return this.pictures.findLast(({ atMs }) => atMs <= this.atMs) ?? this.pictures[0] ?? null;
  }

  /** Whether the moment that was asked for is still to come. */
  get isSeeking(): boolean {
    return this.wantedMs !== null;
  }

  /** All that flies at this moment: also what has left since the picture, as the next one tells. */
  flights(): readonly Flight[] {
    const [here, now] = [this.picture, this.atMs];
    if (here === null) return [];
    const next = this.pictures.find(({ atMs }) => atMs > now);
    const since = next?.flights.filter(({ leftAtMs }) => leftAtMs > here.atMs && leftAtMs <= now) ?? [];
    return [...here.flights.filter(({ dueAtMs }) => dueAtMs >= now), ...since];
  }

  play(): void {
    this.isPlaying = true;
    this.events.onChange();
  }

  pause(): void {
    if (this.isPlaying) this.seek(this.goalMs);
    this.isPlaying = false;
  }

  /** Goes so many steps slower (below 0) or faster. */
  shift(steps: number): void {
    this.pace = PACES[Math.max(0, Math.min(PACES.length - 1, PACES.indexOf(this.pace) + steps))]!;
    this.events.onChange();
  }

  /** The moment that is shown, or the one that will be as soon as its picture is here. */
  get goalMs(): number {
    return this.wantedMs ?? Math.floor(this.atMs);
  }

  jump(byMs: number): void {
    this.seek(this.goalMs + byMs);
  }

  /** Pictures are of whole milliseconds: what happens within one is seen at its end. */
  seek(atMs: number): void {
    this.wantedMs = Math.max(0, Math.ceil(atMs));
    this.events.onChange();
    this.ask();
  }

  /** Another run, or another future: no picture holds any more, and time stands until `deed` is done. */
  async during<T>(deed: () => Promise<T>): Promise<T> {
    this.holds++;
    try {
      return await deed();
    } finally {
      this.holds--;
      this.knownUntilMs = this.goalMs;
      this.seek(this.goalMs);
    }
  }

  /** Lets the run go on to a moment, without going there. */
  async explore(atMs: number): Promise<void> {
    try {
      this.hear(await this.events.look(atMs));
    } catch (error) {
      this.giveUp(error);
    }
  }

  /** Real time has passed. */
  tick(passedMs: number): void {
    if (!this.isPlaying || this.isHeld || this.isSeeking) return;
    const halt = this.events.haltAfter(this.atMs);
    const goal = this.atMs + Math.min(passedMs, LONGEST_STEP_MS) * this.pace;
    this.atMs = Math.max(this.atMs, Math.min(goal, halt, this.horizonMs));
    if (this.atMs === halt) this.pause();
    this.ask();
  }

  private get isHeld(): boolean {
    return this.holds > 0;
  }

  private get horizonMs(): number {
    return this.pictures.at(-1)?.atMs ?? this.atMs;
  }

  private ask(): void {
    const leadMs = LEAD_MS * this.pace;
    const isShort = this.isPlaying && this.horizonMs < this.atMs + leadMs;
    const target = this.wantedMs ?? (isShort ? Math.ceil(this.atMs + 2 * leadMs) : null);
    if (target === null || this.isAsking || this.isHeld) return;
    this.isAsking = true;
    this.events
      .look(target)
      .then((view) => this.take(view, target))
      .catch((error: unknown) => this.giveUp(error))
      .finally(() => {
        this.isAsking = false;
        if (this.isSeeking) this.ask();
      });
  }

  private take(view: View, target: number): void {
    this.hear(view);
    if (this.isHeld) return;
    if (this.wantedMs === null) this.pictures = [...this.pictures.filter((one) => this.isNear(one)), view.picture];
    else if (this.wantedMs === target) this.arrive(view.picture, target);
    this.events.onChange();
  }

  private hear(view: View): void {
    this.events.onView(view);
    this.knownUntilMs = Math.max(this.knownUntilMs, view.knownUntilMs);
  }

  private arrive(picture: Picture, atMs: number): void {
    this.pictures = [picture];
    this.atMs = atMs;
    this.wantedMs = null;
  }

  /** Drops pictures behind the moment, but for the one that is shown. */
  private isNear(picture: Picture): boolean {
    return picture.atMs > this.atMs || picture === this.picture;
  }

  private giveUp(error: unknown): void {
    this.wantedMs = null;
    this.isPlaying = false;
    this.events.onError(error);
  }
}
