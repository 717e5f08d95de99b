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
