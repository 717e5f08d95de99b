import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Request } from '../../src/resp/request.js';
import { tries } from '../support/tries.js';

/** A two-letter alphabet makes equal and nearly equal arguments likely. */
const word = fc.string({ unit: fc.constantFrom('a', 'b'), maxLength: 9 });

test('Request.sameAs() returns true if and only if the two arguments have the same bytes', () => {
  fc.assert(
    fc.property(word, word, word, word, (before, one, after, other) => {
      expect(Request.of(before, one, after).sameAs(Request.of('', other), 1)).toBe(one === other);
    }),
    { numRuns: tries(2000) },
  );
});
