/** The off-heap list, set and sort, compared with Array and Set. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { OutOfMemoryError } from '../../src/keyspace/memory/segment-pool.js';
import { allocate, IntegerSet, indexes, NumberList, stableSort, Workspace } from '../../src/keyspace/scratch.js';

test('NumberList preserves its contents when it grows', () => {
  const numbers = Array.from({ length: 100 }, (_, i) => i / 3 - 5);
  const list = new NumberList();
  for (const number of numbers) list.push(number);
  expect([...list]).toEqual(numbers);
});

test('IntegerSet gives the same results as a Set for random adds and deletes', () => {
  const value = fc.oneof(fc.integer(), fc.integer({ min: -20, max: 20 }));
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), value), { size: 'medium' }), (steps) => {
      const set = new IntegerSet();
      const model = new Set<number>();
      for (const [adds, n] of steps) {
        if (adds) expect(set.add(n)).toBe(model.size < model.add(n).size);
        else expect(set.delete(n)).toBe(model.delete(n));
      }
      expect(set.size).toBe(model.size);
      expect(steps.map(([, n]) => set.has(n))).toEqual(steps.map(([, n]) => model.has(n)));
    }),
  );
});

test('stableSort() produces the same order as Array.prototype.sort()', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(20), { size: 'medium' }), (weights) => {
      const compare = (a: number, b: number): number => weights[a]! - weights[b]!;
      expect([...stableSort(indexes(weights.length), compare)]).toEqual([...weights.keys()].sort(compare));
    }),
  );
});

test('allocate() throws OutOfMemoryError if the array cannot be allocated', () => {
  expect(() => allocate(Float64Array, 2 ** 53)).toThrow(OutOfMemoryError);
});

test('the arrays of a workspace do not overlap, whether they fit in the shared buffer or not', () => {
  const workspace = new Workspace();
  const arrays = [3, 5, 100_001, 7, 5_000_000, 1].flatMap((length) =>
    [Uint8Array, Float64Array].map((Type) => workspace.take(Type, length)),
  );
  for (const [i, array] of arrays.entries()) array.fill(i);
  expect(arrays.map((array) => [array[0], array.at(-1)])).toEqual(arrays.map((_, i) => [i, i]));
});

test('a workspace reuses the memory of the previous one', () => {
  const take = () => new Workspace().take(Uint32Array, 50_000).buffer;
  const first = take();
  expect(take() === first).toBe(true);
});
