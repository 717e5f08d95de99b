/** Runs the scenes of a lesson and keeps what the page needs to draw each outcome. */
import type { Lesson } from '../lessons/lesson.js';
import { TICK_MS } from './recording/flights.js';
import { type PlaybackOptions, ScenarioRun } from './scenario-run.js';
import type { LessonRecord } from './types.js';

export function recordLesson(lesson: Lesson, options: PlaybackOptions): LessonRecord {
  const run = new ScenarioRun({ ...lesson.setup, lesson: lesson.name, steps: [] }, { ...options, lessons: [lesson] });
  const { recording } = run;
  const outcomes = () => recording.marks.filter(({ kind }) => kind === 'outcome');
  const longestMs = lesson.scenes.reduce((sum, { withinMs }) => sum + withinMs + TICK_MS, 0);
  while (outcomes().length < lesson.scenes.length && run.now < longestMs) run.runTo(run.now + TICK_MS);
  return {
    initialNodes: recording.initialNodes,
    outcomes: outcomes().map(({ atMs }) => recording.snapshot(atMs)),
    marks: recording.marks.filter(({ kind }) => kind !== 'log'),
  };
}
