/** The link that starts a lesson, such as `lesson=election`. A link to a run begins with a version instead. */
import type { Lesson } from './lesson.js';
import { LESSONS } from './table.js';

const PREFIX = 'lesson=';

/** Accepts a URL or its fragment. Returns null for another kind of link. */
export function readLessonLink(text: string): { lesson: Lesson } | { wrong: string } | null {
  const fragment = text.slice(text.indexOf('#') + 1).trim();
  if (!fragment.startsWith(PREFIX)) return null;
  const lesson = LESSONS.find(({ name }) => PREFIX + name === fragment);
  return lesson
    ? { lesson }
    : { wrong: `Invalid link: the lessons are ${LESSONS.map(({ name }) => name).join(', ')}.` };
}
