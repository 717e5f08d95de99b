/** Runs a lesson to its end, then lets a test inspect each scene and perform the task. */
import type { Lesson } from '../../../src/sim/lessons/lesson.js';
import { LESSONS } from '../../../src/sim/lessons/table.js';
import { Show } from '../../../src/sim/playback/show.js';
import type { Deed, Mark, MarkKind, NodePicture, Picture } from '../../../src/sim/playback/terms.js';

const BEAT_MS = 100;

export class Course {
  readonly lesson: Lesson;
  readonly marks: Mark[] = [];
  atMs = 0;
  private readonly show: Show;

  constructor(name: string, seed = LESSONS.find((lesson) => lesson.name === name)?.ground.seed ?? 1) {
    this.lesson = LESSONS.find((lesson) => lesson.name === name) as Lesson;
    this.show = new Show({ ...this.lesson.ground, seed, lesson: name, steps: [] }, { lessons: LESSONS, lua: null });
    const longestMs = this.lesson.scenes.reduce((sum, { withinMs }) => sum + withinMs + BEAT_MS, 0);
    while (!this.isOver && this.atMs < longestMs) this.pass(BEAT_MS);
  }

  /** Whether all scenes have finished. */
  get isOver(): boolean {
    return this.starts.length === this.lesson.scenes.length + 1;
  }

  /** The start time of each scene, followed by the end time of the last one. */
  get starts(): number[] {
    return this.marks.filter(({ kind }) => kind === 'scene').map(({ atMs }) => atMs);
  }

  /** Returns the texts of the marks of one kind in a scene. The index after the last scene selects the task. */
  said(kind: MarkKind, scene: number): string[] {
    const [from, to = Number.POSITIVE_INFINITY] = this.starts.slice(scene);
    return this.marks
      .filter((mark) => mark.kind === kind && mark.atMs >= from! && mark.atMs < to)
      .map(({ text }) => text);
  }

  /** Returns a scene's snapshots at 100 ms intervals. */
  seen(scene: number): Picture[] {
    const [from = 0, to = this.atMs] = this.starts.slice(scene);
    const count = Math.ceil((to - from) / BEAT_MS);
    return Array.from({ length: count }, (_, i) => this.show.look(from + i * BEAT_MS).picture);
  }

  // ── the task ──────────────────────────────────────────────────────────────

  act(...deeds: readonly Deed[]): void {
    for (const deed of deeds) this.show.act(this.atMs, deed);
  }

  pass(ms: number): void {
    this.atMs += ms;
    this.marks.push(...this.show.look(this.atMs).marks);
  }

  get picture(): Picture {
    return this.show.look(this.atMs).picture;
  }

  node(name: string): NodePicture {
    return this.picture.nodes.find((node) => node.name === name) as NodePicture;
  }

  get lost(): number {
    return this.picture.clients.reduce((sum, { lost }) => sum + lost, 0);
  }
}
