/** The steps of a lesson, and the room that the page gives their diagrams. */
import type { Size } from '../../../src/learn/lab/page/stage/layout.js';
import type { Lesson } from '../../../src/learn/lessons/lesson.js';
import { recordLesson } from '../../../src/learn/playback/lesson-record.js';
import { SERVICES } from '../../../src/learn/playback/services/all.js';
import type { LessonRecord } from '../../../src/learn/playback/types.js';

interface Screen {
  readonly width: number;
  readonly height: number;
  /** The size of the diagram in Chromium, alone and in a lesson that compares two runs in three figures. */
  readonly alone: Size;
  readonly compared: Size;
}

export const DESKTOP: Screen = { width: 1440, height: 900, alone: [1079, 590, 16.42], compared: [539, 472, 16.42] };
export const LAPTOP: Screen = { width: 1366, height: 768, alone: [1014, 465, 16.013], compared: [506, 351, 16.013] };
export const PHONE: Screen = { width: 390, height: 844, alone: [390, 480, 15], compared: [390, 420, 15] };

/** The heights that the diagram loses to its neighbours, in pixels. */
const LONG_HEADLINE = 21;
const FIGURE_ROW = 18;
const SHARD_RECORD = 24;

/** Returns the sizes that the diagram of a step can have, the smallest first. */
export function stageSizesOf(screen: Screen, { scenes, comparison, setup }: Lesson, step: number): Size[] {
  const figures = step < scenes.length ? comparison?.measures : undefined;
  const [width, height, unit] = figures ? screen.compared : screen.alone;
  const record = setup.conf?.includes('durability quorum') ? SHARD_RECORD : 0;
  if (screen === PHONE) return [[width, height - record, unit]];
  const left = height - (figures ? (figures.length - 3) * FIGURE_ROW : record);
  return [left - LONG_HEADLINE, left].map((one) => [width, one, unit]);
}

const runs = new Map<Lesson, LessonRecord>();

/** Records a lesson with an empty last scene, whose outcome is the picture of the question. */
export function stepsOf(lesson: Lesson): LessonRecord {
  const scenes = [...lesson.scenes, { text: '', focus: [], actions: [], until: () => true, withinMs: 100 }];
  if (!runs.has(lesson))
    runs.set(lesson, recordLesson({ ...lesson, scenes }, { lessons: [], lua: null, services: SERVICES }));
  return runs.get(lesson)!;
}
