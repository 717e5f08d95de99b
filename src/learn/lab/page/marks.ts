/**
 * Queries on a run's marks. The page renders many times a second and the marks grow with the run, so a render must not
 * scan them. A list of marks is sorted by time and never modified, which lets its results be cached.
 */
import type { Mark, MarkKind } from '../../playback/types.js';

type Marks = readonly Mark[];

const prefixes = new WeakMap<Marks, Marks>();

/** Returns the marks at or before a time. The result stays the same array until the time passes a mark. */
export function marksUntil(marks: Marks, atMs: number): Marks {
  const known = prefixes.get(marks);
  if (known && (known.at(-1)?.atMs ?? atMs) <= atMs && atMs < (marks[known.length]?.atMs ?? Number.POSITIVE_INFINITY))
    return known;
  const prefix = marks.filter((mark) => mark.atMs <= atMs);
  prefixes.set(marks, prefix);
  return prefix;
}

export function marksAfter(marks: Marks, atMs: number): Marks {
  return marks.slice(marks.findLastIndex((mark) => mark.atMs <= atMs) + 1);
}

function cachedFilter(...kinds: readonly MarkKind[]): (marks: Marks) => Marks {
  const results = new WeakMap<Marks, Marks>();
  return (marks) => {
    const result = results.get(marks) ?? marks.filter(({ kind }) => kinds.includes(kind));
    results.set(marks, result);
    return result;
  };
}

export const exchangesIn = cachedFilter('typed', 'answer');
export const sceneMarksIn = cachedFilter('scene', 'outcome');
export const verdictsIn = cachedFilter('correct', 'incorrect', 'unfinished');
export const breaksIn = cachedFilter('broken');
