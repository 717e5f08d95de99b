import fc from 'fast-check';
import { expect, test } from 'vitest';
import { planDrain, planRebalance, type Transfer } from '../../src/admin/rebalance-plan.js';

interface Owner {
  slots: number[];
  weight: number;
}

function ownersOf(rows: readonly (readonly [count: number, weight: number])[]): Owner[] {
  let next = 0;
  return rows.map(([count, weight]) => ({ weight, slots: Array.from({ length: count }, () => next++) }));
}

function apply(transfers: readonly Transfer<Owner>[]): void {
  for (const { from, to, slots } of transfers) {
    expect(from.slots).toEqual(expect.arrayContaining([...slots]));
    from.slots = from.slots.filter((slot) => !slots.includes(slot));
    to.slots = [...to.slots, ...slots];
  }
}

test('after a rebalance each primary is within one slot of its share, and a second rebalance moves nothing', () => {
  const rows = fc.array(fc.tuple(fc.nat(40), fc.constantFrom(0, 0.1, 1, 1, 2, 7)), { minLength: 1, maxLength: 8 });
  fc.assert(
    fc.property(rows, (counts) => {
      const owners = ownersOf(counts);
      const totalWeight = owners.reduce((sum, { weight }) => sum + weight, 0);
      fc.pre(totalWeight > 0);
      const total = owners.flatMap(({ slots }) => slots).length;
      const transfers = planRebalance(owners, ({ weight }) => weight);
      expect(transfers.filter(({ from }) => transfers.some(({ to }) => to === from))).toEqual([]);
      apply(transfers);
      for (const { slots, weight } of owners)
        expect(Math.abs(slots.length - (total * weight) / totalWeight)).toBeLessThan(1 + 1e-9);
      expect(planRebalance(owners, ({ weight }) => weight)).toEqual([]);
    }),
  );
});

test('draining a primary fills the smallest primaries first and moves no other slot', () => {
  const owners = ownersOf([
    [10, 1],
    [2, 1],
    [6, 1],
    [50, 1],
  ]);
  apply(planDrain(owners[0]!, owners.slice(1)));
  expect(owners.map(({ slots }) => slots.length)).toEqual([0, 9, 9, 50]);
});
