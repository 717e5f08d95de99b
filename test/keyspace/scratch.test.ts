/** The off-heap list, set and sort, compared with Array and Set. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { OutOfMemoryError } from '../../src/keyspace/memory/segment-pool.js';
import { allocate, IntegerSet, indexes, NumberList, stableSort } from '../../src/keyspace/scratch.js';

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
