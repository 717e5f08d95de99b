import { expect, test } from 'vitest';
import { markMoves, movedSlotsOf, renumberOwners, type SlotOwners } from '../../../src/copy/core/slot-owners.js';
import { statusOf } from './facts.js';

/** One digit for each slot. */
const ownersOf = (digits: string): SlotOwners =>
  [...digits].flatMap((digit, slot) => (digit === digits[slot + 1] ? [] : [[slot, Number(digit)] as const]));

test.each([
  [['', '0011'], []],
  [['0011', '0011'], []],
  [
    ['0011', '1010'],
    [0, 3],
  ],
  [['0011', '0111', '0011'], [1]],
])('the owners %j mark the slots %j', (history, moved) => {
  expect(movedSlotsOf(history.map(ownersOf).reduce(markMoves))).toEqual(moved);
});

test('a failover moves no slot, unless it loses writes', () => {
  const [a, b] = [statusOf('a'), statusOf('b')];
  const movedAfter = (previousOffset: number): number[] => {
    const promoted = statusOf('c', { previousReplid: a.replid, previousOffset });
    return movedSlotsOf(markMoves(renumberOwners(ownersOf('0011'), [a, b], [b, promoted]), ownersOf('1100')));
  };
  expect(movedAfter(a.offset)).toEqual([]);
  expect(movedAfter(a.offset - 1)).toEqual([0, 1]);
});
