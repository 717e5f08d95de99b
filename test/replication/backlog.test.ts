/** Tests the backlog against a model: one buffer with everything that was ever appended. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Backlog } from '../../src/replication/backlog.js';

const START = 1_000_000;

function readAll(backlog: Backlog, from: number): Buffer {
  const parts: Buffer[] = [];
  for (let place = from; place < backlog.end; ) {
    const part = backlog.read(place);
    parts.push(part);
    place += part.length;
  }
  return Buffer.concat(parts);
}

test('the backlog always holds a suffix of the stream after any appends and trims', () => {
  const write = fc.record({ length: fc.integer({ min: 0, max: 40_000 }), lag: fc.integer({ min: 0, max: 200_000 }) });
  fc.assert(
    fc.property(fc.array(write, { maxLength: 30 }), fc.integer({ min: 1, max: 100_000 }), (writes, limit) => {
      const backlog = new Backlog(limit, START);
      let all = Buffer.alloc(0);
      writes.forEach(({ length, lag }, n) => {
        const bytes = Buffer.alloc(length + 2, n);
        backlog.append(bytes, 1, length + 1);
        all = Buffer.concat([all, bytes.subarray(1, length + 1)]);
        const needed = Math.max(backlog.first, backlog.end - lag);
        backlog.trim(needed);
        expect(backlog.end).toBe(START + all.length);
        expect(backlog.first).toBeLessThanOrEqual(needed);
        expect(backlog.length).toBeGreaterThanOrEqual(Math.min(limit, all.length));
        expect(readAll(backlog, backlog.first).equals(all.subarray(backlog.first - START))).toBe(true);
      });
    }),
  );
});

describe('backlog size', () => {
  const fill = (backlog: Backlog, bytes: number): void => {
    for (let i = 0; i < bytes; i += 1000) backlog.append(Buffer.alloc(1000, 7), 0, 1000);
  };

  test('exceeds the limit by at most one block', () => {
    const backlog = new Backlog(1 << 20, 0);
    fill(backlog, 5_000_000);
    backlog.trim(backlog.end);
    expect(backlog.length).toBeGreaterThanOrEqual(1 << 20);
    expect(backlog.length).toBeLessThanOrEqual((1 << 20) + (1 << 16));
  });

  test('grows while a replica lags and shrinks when it catches up', () => {
    const backlog = new Backlog(1 << 20, 0);
    fill(backlog, 5_000_000);
    backlog.trim(0);
    expect(backlog.length).toBe(5_000_000);
    backlog.trim(4_900_000);
    expect(backlog.length).toBeLessThan(1_200_000);
  });
});

test('a lowered limit also applies to a block that was allocated before', () => {
  const backlog = new Backlog(10 << 20, START);
  const bytes = Buffer.alloc(160_000, 'abc');
  backlog.append(bytes, 0, bytes.length);
  backlog.limit = 16_384;
  backlog.trim(START + 1000);
  expect(backlog.first).toBe(START + 1000);
  backlog.trim(backlog.end);
  expect(readAll(backlog, backlog.first).equals(bytes.subarray(-16_384))).toBe(true);
});

test('a buffer returned by read() is not changed by later appends', () => {
  const backlog = new Backlog(1 << 20, 0);
  backlog.append(Buffer.from('abc'), 0, 3);
  const early = backlog.read(0);
  backlog.append(Buffer.from('def'), 0, 3);
  expect(early.toString()).toBe('abc');
  expect(backlog.read(2).toString()).toBe('cdef');
});

test.each([
  [false, 'b'],
  [true, 'a'],
])('a dropped block is reused unless it is pinned (pinned: %s)', (isHandedOver, letter) => {
  const backlog = new Backlog(0, 0);
  backlog.append(Buffer.from('a'), 0, 1);
  const read = backlog.read(0);
  if (isHandedOver) backlog.pin(0);
  backlog.trim(backlog.end);
  backlog.append(Buffer.from('b'), 0, 1);
  expect(read.toString()).toBe(letter);
});

test.each([
  [2, 'cd'],
  [1, 'ab'],
])('a dropped block is reused unless a socket has queued a part of it (queued from %i)', (queued, text) => {
  const backlog = new Backlog(0, 0);
  backlog.append(Buffer.from('ab'), 0, 2);
  const read = backlog.read(0);
  backlog.trim(backlog.end, queued);
  backlog.append(Buffer.from('cd'), 0, 2);
  expect(read.toString()).toBe(text);
});
