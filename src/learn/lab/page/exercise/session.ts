/** The student's work on one exercise. It outlives the dialog, so the verdict is still there after a replay. */
import type { Exercise } from '../../../exercises/types.js';
import { Grader, type Report } from '../../grader.js';
import { type CourseProgress, type Draft, keyOf } from '../story/course-progress.js';

export class ExerciseSession {
  readonly grader = new Grader();
  report: Report | null = null;
  /** What the code wrote to `console` in the latest run. */
  output = '';
  shownHints = 0;
  private gradedSource = '';
  private lastFailure: string | undefined;

  constructor(
    readonly exercise: Exercise,
    private readonly course: CourseProgress,
    private readonly onChange: () => void,
  ) {}

  get draft(): Draft {
    return this.course.draftOf(this.exercise.name) ?? { source: this.exercise.starter, history: null };
  }

  get source(): string {
    return this.draft.source;
  }

  get isSolved(): boolean {
    return this.course.statusOf(keyOf(this.exercise)) === 'solved';
  }

  get isRunning(): boolean {
    return this.report?.outcome === 'running';
  }

  /** True if the code was edited after the run that `report` describes. */
  get isOutdated(): boolean {
    return this.report !== null && this.source !== this.gradedSource;
  }

  /** Saves every edit, because code that exhausts the memory can end the whole tab. */
  edit(draft: Draft): void {
    this.course.saveDraft(this.exercise.name, draft);
    // The browser then asks before it closes the tab.
    window.onbeforeunload = this.course.hasUnsavedDrafts ? (event) => event.preventDefault() : null;
    this.onChange();
  }

  /** Shows what other tabs have stored. */
  refresh(): void {
    this.onChange();
  }

  showHint(): void {
    this.shownHints++;
    this.onChange();
  }

  run(): void {
    this.gradedSource = this.source;
    this.output = '';
    const onReport = (report: Report): void => {
      this.report = report;
      if (report.outcome === 'failed') this.lastFailure = report.situation;
      if (report.outcome === 'passed') this.course.reach(keyOf(this.exercise), 'solved');
      this.onChange();
    };
    const attempt = { name: this.exercise.name, source: this.gradedSource, startWith: this.lastFailure };
    this.grader.run(attempt, onReport, (text) => {
      this.output += `${text}\n`;
      this.onChange();
    });
  }
}
