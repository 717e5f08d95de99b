/** Compares SORT with Array's sort, on numbers of all sizes and on equal numbers in different notations. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { CommandRunner } from '../../support/command-runner.js';
import { tries } from '../../support/tries.js';

const text = fc.oneof(
  fc.constantFrom('0', '-0', '7', '07', '7.0', '+7', '255', '256', '-256', '65536', '1e3', '9007199254740991'),
  fc.integer({ min: -300, max: 300 }).map(String),
  fc.maxSafeInteger().map(String),
);
const fraction = fc.constantFrom('0.5', '-0.25', 'inf', '-inf', '1e300');
const some = (size: number) => fc.array(text, { minLength: 1, maxLength: size });

const byBytes = (a: string, b: string): number => Number(a > b) - Number(a < b);
const amountOf = (number: string): number => Number(number.replace('inf', 'Infinity'));
const byNumber = (a: string, b: string): number =>
  amountOf(a) === amountOf(b) ? byBytes(a, b) : amountOf(a) < amountOf(b) ? -1 : 1;

const wordsOf = (reply: string): string[] => reply.split('\r\n').filter((_, i) => i > 0 && i % 2 === 0);

test('SORT orders a list correctly with DESC, LIMIT, ALPHA and STORE', () => {
  const lists = fc.oneof(
    some(400),
    fc.tuple(some(40), fraction).map(([all, one]) => [...all, one]),
  );
  fc.assert(
    fc.property(lists, (list) => {
      const server = new CommandRunner();
      server.run('RPUSH', 'list', ...list);
      const sorted = list.toSorted(byNumber);
      expect(wordsOf(server.run('SORT', 'list'))).toEqual(sorted);
      expect(wordsOf(server.run('SORT', 'list', 'DESC', 'LIMIT', '1', '5'))).toEqual(sorted.toReversed().slice(1, 6));
      expect(wordsOf(server.run('SORT', 'list', 'ALPHA'))).toEqual(list.toSorted(byBytes));
      server.run('SORT', 'list', 'STORE', 'list');
      expect(wordsOf(server.run('LRANGE', 'list', '0', '-1'))).toEqual(sorted);
    }),
    { numRuns: tries(100) },
  );
});

const SPREADS: Record<string, (i: number) => number> = {
  'evenly spread fractions': (i) => ((i * 7919) % 5003) / 7,
  'timestamps beside a zero': (i) => (i === 9 ? 0 : 1.7e12 + ((i * 7919) % 3001)),
  'powers of two': (i) => 2 ** (((i * 7919) % 2000) - 1000),
  'numbers whose difference overflows': (i) => ((i % 3) - 1) * 1.7e308,
  'numbers that differ in the last bit': (i) => 1e-300 * (1 + ((i * 7919) % 3) * 2 ** -52),
};

test.each(Object.entries(SPREADS))('SORT orders %s, as elements and as BY weights', (_, numberOf) => {
  const server = new CommandRunner();
  // The sizes grow and shrink, so that a command finds the working memory of a larger one.
  for (const size of [20, 6000, 50]) {
    const list = Array.from({ length: size }, (_, i) => String(numberOf(i)));
    server.run('DEL', 'list', 'ids');
    server.run('RPUSH', 'list', ...list);
    server.run('RPUSH', 'ids', ...list.map((_, i) => String(i)));
    server.run('MSET', ...list.flatMap((number, i) => [`w:${i}:x`, number]));
    const sorted = list.toSorted(byNumber);
    expect(wordsOf(server.run('SORT', 'list'))).toEqual(sorted);
    expect(wordsOf(server.run('SORT', 'ids', 'BY', 'w:*:x', 'GET', 'w:*:x'))).toEqual(sorted);
  }
});
