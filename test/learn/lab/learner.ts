/** A student at the lab's page, without a browser: the page's own `Lab`, on a simulator in this thread. */
import { Lab } from '../../../src/learn/lab/page/lab.js';
import { askedAt } from '../../../src/learn/lab/page/story/progress.js';
import { PlaybackHost } from '../../../src/learn/lab/playback-host.js';
import { type CallResult, WorkerBackend } from '../../../src/learn/lab/worker-backend.js';
import type { Lesson } from '../../../src/learn/lessons/lesson.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import type { ScenarioRun } from '../../../src/learn/playback/scenario-run.js';
import { SERVICES } from '../../../src/learn/playback/services/all.js';
import type { Action, Mark } from '../../../src/learn/playback/types.js';

const STEP_MS = 100;

export class Learner {
  readonly lesson: Lesson;
  readonly lab: Lab;
  private readonly host = new PlaybackHost({ lessons: LESSONS, lua: null, services: SERVICES });

  private constructor(name: string) {
    this.lesson = LESSONS.find((lesson) => lesson.name === name)!;
    let onMessage: (event: { data: CallResult }) => void;
    this.lab = new Lab(
      new WorkerBackend({
        addEventListener: (kind: string, listener: never) => {
          if (kind === 'message') onMessage = listener;
        },
        postMessage: (call) => queueMicrotask(() => onMessage({ data: this.host.handle(call) })),
      }),
    );
  }

  static async start(name: string): Promise<Learner> {
    const learner = new Learner(name);
    await learner.lab.startLesson(learner.lesson);
    await learner.settle();
    return learner;
  }

  static async atQuestion(name: string): Promise<Learner> {
    const learner = await Learner.start(name);
    await learner.continueToQuestion();
    return learner;
  }

  /** The simulation behind the page. */
  get run(): ScenarioRun {
    return this.host.playback.run;
  }

  /** The simulator answers in microtasks, so every call has its result after one turn of the event loop. */
  async settle(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.lab.problem !== null) throw new Error(this.lab.problem);
  }

  async seek(atMs: number): Promise<void> {
    this.lab.player.seek(atMs);
    await this.settle();
  }

  async pass(ms: number): Promise<void> {
    await this.seek(this.lab.player.targetMs + ms);
  }

  async continueToQuestion(): Promise<void> {
    const { lab, lesson } = this;
    while (askedAt(lesson, lab.marks) === Number.POSITIVE_INFINITY) {
      if (lab.breakage) throw new Error(lab.breakage.text);
      await this.pass(STEP_MS);
    }
    await this.seek(askedAt(lesson, lab.marks));
  }

  /** Acts, and returns the verdict that the page shows next, or undefined if it shows none within `withinMs`. */
  async answer(actions: readonly Action[], withinMs = 10_100): Promise<Mark | undefined> {
    await this.lab.act(...actions);
    await this.settle();
    for (let ms = 0; ms < withinMs && !this.lab.verdict; ms += STEP_MS) await this.pass(STEP_MS);
    return this.lab.verdict;
  }

  async tryAgain(): Promise<void> {
    await this.lab.tryAgain(this.lesson);
    await this.settle();
  }

  solve(): Promise<Mark | undefined> {
    return this.answer(this.lesson.question.solution(this.lab.snapshot!));
  }
}
