/** Runs a lesson to its end, then lets a test inspect each scene and answer the question. */
import { verdictsIn } from '../../../src/learn/lab/page/marks.js';
import { askedAt } from '../../../src/learn/lab/page/story/progress.js';
import type { Lesson } from '../../../src/learn/lessons/lesson.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import { SERVICES } from '../../../src/learn/playback/services/all.js';
import type { Action, Mark, MarkKind, NodeSnapshot, Snapshot } from '../../../src/learn/playback/types.js';

const TICK_MS = 100;
const VERDICT_WITHIN_MS = 12_000;

export class LessonDriver {
  readonly lesson: Lesson;
  readonly marks: Mark[] = [];
  atMs = 0;
  private playback: Playback;

  constructor(name: string, changes: Partial<Lesson> = {}) {
    this.lesson = { ...(LESSONS.find((lesson) => lesson.name === name) as Lesson), ...changes };
    this.playback = this.open();
    const longestMs = this.lesson.scenes.reduce((sum, { withinMs }) => sum + withinMs + TICK_MS, 0);
    while (!this.isOver && this.atMs < longestMs) this.pass(TICK_MS);
    if (this.isOver) this.pass(askedAt(this.lesson, [...this.marks]) - this.atMs);
  }

  private open(): Playback {
    const { lesson } = this;
    const scenario = { ...lesson.setup, lesson: lesson.name, steps: [] };
    return new Playback(scenario, { lessons: [lesson], lua: null, services: SERVICES });
  }

  /** Whether all scenes have finished. */
  get isOver(): boolean {
    return this.starts.length === this.lesson.scenes.length + 1;
  }

  /** The start time of each scene, followed by the end time of the last one. */
  get starts(): number[] {
    return this.marks.filter(({ kind }) => kind === 'scene').map(({ atMs }) => atMs);
  }

  /** Returns the texts of the marks of one kind in a scene. The index after the last scene selects the question. */
  texts(kind: MarkKind, scene: number): string[] {
    const [from, to = Number.POSITIVE_INFINITY] = this.starts.slice(scene);
    return this.marks
      .filter((mark) => mark.kind === kind && mark.atMs >= from! && mark.atMs < to)
      .map(({ text }) => text);
  }

  /** Returns a scene's snapshots at 100 ms intervals. */
  seen(scene: number): Snapshot[] {
    const [from = 0, to = this.atMs] = this.starts.slice(scene);
    const count = Math.ceil((to - from) / TICK_MS);
    return Array.from({ length: count }, (_, i) => this.playback.view(from + i * TICK_MS).picture);
  }

  // ── the question ──────────────────────────────────────────────────────────

  act(...actions: readonly Action[]): void {
    for (const action of actions) this.playback.act(this.atMs, action);
  }

  pass(ms: number): void {
    this.atMs += ms;
    this.marks.push(...this.playback.view(this.atMs).marks);
  }

  /** Applies the actions and returns the next verdict, or null if none arrives. */
  answer(...actions: readonly Action[]): Mark | null {
    const seen = this.marks.length;
    this.act(...actions);
    for (let waitedMs = 0; waitedMs < VERDICT_WITHIN_MS; waitedMs += TICK_MS) {
      this.pass(TICK_MS);
      const [verdict] = verdictsIn(this.marks.slice(seen));
      if (verdict !== undefined) return verdict;
    }
    return null;
  }

  /** Replays the lesson up to its question, without any of the test's actions. */
  rewind(): void {
    this.atMs = askedAt(this.lesson, [...this.marks]);
    this.marks.length = 0;
    this.playback = this.open();
    this.pass(0);
  }

  get picture(): Snapshot {
    return this.playback.view(this.atMs).picture;
  }

  node(name: string): NodeSnapshot {
    return this.picture.nodes.find((node) => node.name === name) as NodeSnapshot;
  }

  get lost(): number {
    return this.picture.clients.reduce((sum, { lost }) => sum + lost, 0);
  }
}
