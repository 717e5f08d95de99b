/** The link that opens an exercise's editor, such as `exercise=vote`. A link to a run begins with a version instead. */
import { findExercise } from './catalogue.js';
import { EXERCISE_NAMES, type Exercise } from './types.js';

const PREFIX = 'exercise=';

export function exerciseLinkOf({ name }: Exercise): string {
  return PREFIX + name;
}

/** Accepts a URL or its fragment. Returns null for another kind of link. */
export function readExerciseLink(text: string): { exercise: Exercise } | { wrong: string } | null {
  const fragment = text.slice(text.indexOf('#') + 1).trim();
  if (!fragment.startsWith(PREFIX)) return null;
  const exercise = findExercise(fragment.slice(PREFIX.length));
  return exercise ? { exercise } : { wrong: `Invalid link: the exercises are ${EXERCISE_NAMES.join(', ')}.` };
}
