/**
 * The slots that `redis-cli --cluster reshard` and `rebalance` move. Scripts and tutorials depend on the resulting
 * ranges, so these plans take a node's lowest slots and round in single precision, unlike those of rebalance-plan.ts.
 */
import { SLOT_COUNT } from '../slots/role-plan.js';
import { distribute, type SlotOwner, type Transfer } from './rebalance-plan.js';

const { fround } = Math;

/** Each source gives in proportion to its size. Only the largest rounds up, so fewer than `count` slots may move. */
export function planReshard<Owner extends SlotOwner>(
  sources: readonly Owner[],
  to: Owner,
  count: number,
): Transfer<Owner>[] {
  const fraction = fround(count / sources.reduce((sum, { slots }) => sum + slots.length, 0));
  let left = count;
  return sources
    .toSorted((a, b) => b.slots.length - a.slots.length)
    .flatMap((from, i) => {
      const share = (i === 0 ? Math.ceil : Math.floor)(fround(fraction * from.slots.length));
      const slots = from.slots.slice(0, Math.min(share, left));
      left -= slots.length;
      return slots.length > 0 ? [{ from, to, slots }] : [];
    });
}

export interface Balance<Owner> {
  readonly owner: Owner;
  /** The number of slots to give away. Negative for an owner that receives slots. */
  surplus: number;
}

/** Returns the balances in ascending order, or null if no owner is more than `thresholdPercent` from its share. */
export function balancesOf<Owner extends SlotOwner>(
  weights: ReadonlyMap<Owner, number>,
  thresholdPercent: number,
): Balance<Owner>[] | null {
  const perWeight = fround(SLOT_COUNT / [...weights.values()].reduce((sum, weight) => fround(sum + fround(weight)), 0));
  const balances = [...weights].map(([owner, weight]) => ({
    owner,
    surplus: owner.slots.length - Math.floor(fround(perWeight * fround(weight))),
  }));
  const isFar = ({ owner: { slots }, surplus }: Balance<Owner>): boolean =>
    slots.length === 0 ? surplus < -1 : (100 * Math.abs(surplus)) / slots.length > thresholdPercent;
  if (thresholdPercent === 0 || !balances.some(isFar)) return null;
  // The shares were rounded down. The remaining slots go in turn to the owners that give none and may have some.
  const remainder = balances.reduce((sum, { surplus }) => sum + surplus, 0);
  const takers = balances.filter(({ owner, surplus }) => surplus <= 0 && weights.get(owner) !== 0);
  for (const [i, taker] of takers.entries()) taker.surplus -= Math.max(Math.ceil((remainder - i) / takers.length), 0);
  return balances.sort((a, b) => a.surplus - b.surplus);
}

/** Fills the largest deficit from the largest surplus, and so on. `balances` must be in ascending order. */
export function planBalances<Owner extends SlotOwner>(balances: readonly Balance<Owner>[]): Transfer<Owner>[] {
  const spare = balances.map(({ owner, surplus }) => ({
    from: owner,
    slots: owner.slots.slice(0, Math.max(surplus, 0)),
  }));
  return distribute(
    spare.reverse(),
    balances.map(({ owner, surplus }) => [owner, -surplus]),
  );
}
