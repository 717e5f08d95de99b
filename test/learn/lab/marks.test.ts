import { expect, test } from 'vitest';
import { marksUntil, verdictsIn } from '../../../src/learn/lab/page/marks.js';
import { clientsOf, pinsOf } from '../../../src/learn/lab/page/stage/clients.js';
import { nextPause, progressAt } from '../../../src/learn/lab/page/story/progress.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';

const markAt = (atMs: number) => ({ atMs, kind: 'log', who: '7001', text: '' }) as const;

test('marksUntil follows the time in both directions', () => {
  const marks = [10, 20, 20, 30].map(markAt);
  expect([0, 10, 19, 20, 99, 30, 29, 9].map((atMs) => marksUntil(marks, atMs).length)).toEqual([
    0, 1, 1, 3, 4, 4, 3, 0,
  ]);
});

test('a frame reads as many marks after an hour as after a minute', () => {
  function readsAfter(seconds: number): number {
    let reads = 0;
    const get = (mark, name) => {
      reads++;
      return mark[name];
    };
    const marks = Array.from({ length: seconds }, (_, at) => new Proxy(markAt(at * 1000), { get }));
    for (const atMs of [seconds * 1000, seconds * 1000 + 16]) {
      reads = 0;
      const past = marksUntil(marks, atMs);
      pinsOf(undefined, clientsOf([], past), past, atMs);
      verdictsIn(past);
      progressAt(marks, atMs);
      nextPause(LESSONS[0], marks, atMs);
    }
    return reads;
  }
  expect(readsAfter(3600)).toBe(readsAfter(60));
});
