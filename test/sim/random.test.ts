/** The seeded random number generator. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../src/sim/random.js';

const numbers = (random: Random, count = 5): number[] => Array.from({ length: count }, () => random.next());

describe('random', () => {
  test('the same seed and stream number always produce the same sequence', () => {
    const random = new Random(42, 1);
    expect(Array.from({ length: 8 }, () => random.below(1000))).toMatchInlineSnapshot(`
      [
        665,
        712,
        334,
        85,
        790,
        637,
        42,
        713,
      ]
    `);
  });

  test.each([
    ['a different seed', new Random(2, 1)],
    ['a different stream number', new Random(1, 2)],
  ])('%s produces a different sequence', (_, other) => {
    expect(numbers(other)).not.toEqual(numbers(new Random(1, 1)));
  });

  test('below(10) is uniformly distributed', () => {
    const counts = new Array<number>(10).fill(0);
    const random = new Random(7);
    for (let i = 0; i < 100_000; i++) counts[random.below(10)]! += 1;
    for (const count of counts) expect(Math.abs(count - 10_000)).toBeLessThan(500);
  });

  test('shuffle() returns the same items in a different order', () => {
    const items = [1, 2, 3, 4, 5, 6, 7];
    const mixed = new Random(3).shuffle(items);
    expect(mixed).not.toEqual(items);
    expect([...mixed].sort()).toEqual(items);
  });
});
