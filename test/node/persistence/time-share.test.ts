/** Tests the length and scheduling of a snapshot's time slices, using a fake clock. */
import { expect, test } from 'vitest';
import { TimeShare } from '../../../src/node/persistence/time-share.js';

function sharing() {
  const commands = { processed: 0 };
  const seen = { now: 100, next: '' };
  const host = {
    monotonicMs: () => seen.now,
    endOfIteration: () => void (seen.next = 'in this turn'),
    after(ms: number) {
      seen.next = `after ${ms} ms`;
      return { cancel() {} };
    },
  };
  const share = new TimeShare(host, commands);
  /** Simulates a pause in which `ran` commands run, then runs one slice. */
  return (pauseMs: number, ran: number) => {
    seen.now += pauseMs;
    commands.processed += ran;
    const begunAt = seen.now;
    for (share.beginSlice(); !share.isOutOfTime(); ) seen.now += 1 / 1024;
    const timer = share.endSlice(() => {});
    return { ms: Math.round((seen.now - begunAt) * 100) / 100, next: seen.next, hasTimer: timer !== null };
  };
}

test('without client activity, snapshot time slices run back to back and each takes under a millisecond', () => {
  const slice = sharing();
  for (let i = 0; i < 3; i++) expect(slice(0, 0)).toEqual({ ms: 0.8, next: 'in this turn', hasTimer: false });
});

// biome-ignore format: a table
test.each([
  // pause   slice
  [0.01,     0.2],
  [0.5,      0.25],
  [1,        0.5],
  [50,       0.8],
])('after clients have run for %d ms, the next snapshot time slice takes %d ms', (pauseMs, ms) => {
  const slice = sharing();
  slice(0, 1);
  expect(slice(pauseMs, 30)).toEqual({ ms, next: 'after 1 ms', hasTimer: true });
});

test('the snapshot stops pausing between time slices when no more commands arrive', () => {
  const slice = sharing();
  const nexts = [slice(0, 1), slice(1, 1), slice(1, 0), slice(0, 0)].map(({ next }) => next);
  expect(nexts).toEqual(['after 1 ms', 'after 1 ms', 'in this turn', 'in this turn']);
});
