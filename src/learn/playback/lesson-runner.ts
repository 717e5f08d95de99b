/**
 * Runs a lesson. The runner applies a scene's actions when the scene starts, and checks its end condition every 100 ms.
 *
 * The start of each scene is recorded as a `scene` mark with the scene's index. An index equal to the number of scenes
 * marks the start of the question, which `QuestionChecker` then follows.
 *
 * The outcome of each scene is recorded as an `outcome` mark. It is checked more often, because a packet can be in
 * flight for less than 100 ms.
 *
 * A `broken` mark records that the student has changed the cluster during a scene. The script still goes on, because
 * links replay it. A scene that times out is broken too, and ends the lesson.
 */
import type { Lesson } from '../lessons/lesson.js';
import { type ActionRunner, describeAction } from './actions/action-runner.js';
import { onlyReads } from './actions/only-reads.js';
import { QuestionChecker } from './question/checker.js';
import { TICK_MS } from './recording/flights.js';
import type { Recording } from './recording/recording.js';
import type { Action } from './types.js';

const OBSERVE_MS = 10;

/** Returns the next time to look for an outcome. It stops just before a tick, where the next scene could start. */
export function nextObservation(afterMs: number): number {
  const next = afterMs + OBSERVE_MS;
  return next % TICK_MS === 0 ? next - 1 : next;
}

export class LessonRunner {
  private scene = -1;
  private sinceMs = 0;
  private isOver = false;
  private hasOutcome = true;
  private outcomeAtMs = -1;
  /** Null until the question has been asked. */
  private checker: QuestionChecker | null = null;

  constructor(
    private readonly lesson: Lesson,
    private readonly recording: Recording,
    private readonly actions: ActionRunner,
    private readonly nodeTimeoutMs: number,
  ) {}

  /** Applies an action of the student, which either answers the question or interferes with a scene. */
  studentActs(atMs: number, action: Action): void {
    // The instant of the last outcome belongs to its scene, even if the question starts at the same time.
    const checker = atMs > this.outcomeAtMs ? this.checker : null;
    if (checker !== null) return checker.follow(atMs, action, () => this.actions.do(action));
    if (!this.actions.do(action) || onlyReads(action)) return;
    this.recording.mark('broken', null, `Your action has changed the scene: ${describeAction(action)}.`);
  }

  /** True while the current scene has not reached its outcome. */
  get isObserving(): boolean {
    return !this.hasOutcome && !this.isOver;
  }

  /** Must be called at each `nextObservation()` while `isObserving`, and before each `tick()`. */
  observe(atMs: number): void {
    if (!this.isObserving) return;
    const { until, shows = until } = this.lesson.scenes[this.scene]!;
    if (shows(this.recording.snapshot(atMs), atMs - this.sinceMs)) this.markOutcome(atMs);
  }

  private markOutcome(atMs: number): void {
    if (this.hasOutcome) return;
    this.recording.mark('outcome', null, String(this.scene));
    this.outcomeAtMs = atMs;
    this.hasOutcome = true;
  }

  /** Starts the next scene if the current scene has ended. Must be called every 100 ms, starting at time 0. */
  tick(atMs: number): void {
    this.checker?.tick(atMs);
    if (this.isOver) return;
    const scene = this.lesson.scenes[this.scene];
    const lastedMs = atMs - this.sinceMs;
    if (scene === undefined || scene.until(this.recording.snapshot(atMs), lastedMs)) return this.next(atMs);
    if (lastedMs < scene.withinMs) return;
    this.isOver = true;
    this.recording.mark('broken', null, `Step ${this.scene + 1} did not reach its outcome in ${lastedMs / 1000} s.`);
  }

  private next(atMs: number): void {
    this.markOutcome(atMs);
    this.hasOutcome = false;
    this.scene++;
    this.sinceMs = atMs;
    this.recording.mark('scene', null, String(this.scene));
    const scene = this.lesson.scenes[this.scene];
    if (scene === undefined) {
      this.isOver = true;
      this.checker = new QuestionChecker(this.lesson.question, this.recording, this.nodeTimeoutMs);
    } else for (const action of scene.actions) this.actions.do(action);
  }
}
