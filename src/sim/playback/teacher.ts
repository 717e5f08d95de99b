/**
 * Teacher: plays a lesson in its run. A scene's deeds are done at its beginning, and ten times a second the teacher
 * looks whether it is over.
 *
 *   mark 'scene' 0 ──▶ … ──▶ mark 'scene' n, behind the last one: the learner's turn
 *
 * A scene that lasts too long ends the lesson: somebody has changed the run so that it cannot go its way.
 */
import type { Lesson } from '../lessons/lesson.js';
import type { Film } from './film/film.js';
import type { Deed } from './terms.js';

export class Teacher {
  private scene = -1;
  private sinceMs = 0;
  private isOver = false;

  constructor(
    private readonly lesson: Lesson,
    private readonly film: Film,
    private readonly act: (deed: Deed) => void,
  ) {}

  /** Called ten times a second, from moment 0 on. */
  beat(atMs: number): void {
    if (this.isOver) return;
    const scene = this.lesson.scenes[this.scene];
    const lastedMs = atMs - this.sinceMs;
    if (scene === undefined || scene.until(this.film.picture(atMs), lastedMs)) return this.next(atMs);
    if (lastedMs < scene.withinMs) return;
    this.isOver = true;
    this.film.mark('refusal', null, `the lesson does not get on: scene ${this.scene} has lasted ${lastedMs} ms`);
  }

  private next(atMs: number): void {
    this.scene++;
    this.sinceMs = atMs;
    this.film.mark('scene', null, String(this.scene));
    const scene = this.lesson.scenes[this.scene];
    if (scene === undefined) this.isOver = true;
    for (const deed of scene?.deeds ?? []) this.act(deed);
  }
}
