/** Decides which slots move to which primary. The functions are pure, and no slot moves more than once. */

export interface SlotOwner {
  readonly slots: readonly number[];
}

export interface Transfer<Owner> {
  readonly from: Owner;
  readonly to: Owner;
  readonly slots: readonly number[];
}

/**
 * Returns the fewest moves after which each owner has a share of the slots in proportion to its weight. Slots that do
 * not divide evenly stay with the owners that have them, so a balanced cluster needs no moves.
 */
export function planRebalance<Owner extends SlotOwner>(
  owners: readonly Owner[],
  weightOf: (owner: Owner) => number,
): Transfer<Owner>[] {
  const total = owners.reduce((sum, { slots }) => sum + slots.length, 0);
  const totalWeight = owners.reduce((sum, owner) => sum + weightOf(owner), 0);
  const exactShare = (owner: Owner) => (total * weightOf(owner)) / totalWeight;
  const shares = new Map(owners.map((owner) => [owner, Math.floor(exactShare(owner))]));
  const remainder = total - [...shares.values()].reduce((sum, share) => sum + share, 0);
  const surplusOf = (owner: Owner) => owner.slots.length - (shares.get(owner) ?? 0);
  const roundedDown = owners.filter((owner) => exactShare(owner) !== shares.get(owner));
  for (const owner of roundedDown.sort((a, b) => surplusOf(b) - surplusOf(a)).slice(0, remainder))
    shares.set(owner, (shares.get(owner) ?? 0) + 1);
  return transfersFor(shares);
}

/** Returns the moves that empty `leaving`. Its slots go to the owners that have the fewest, and no other slot moves. */
export function planDrain<Owner extends SlotOwner>(leaving: Owner, others: readonly Owner[]): Transfer<Owner>[] {
  const shares = others.map((owner) => ({ owner, count: owner.slots.length }));
  for (let left = leaving.slots.length; left > 0; left--) shares.reduce((a, b) => (b.count < a.count ? b : a)).count++;
  return transfersFor(new Map([[leaving, 0], ...shares.map(({ owner, count }) => [owner, count] as const)]));
}

function transfersFor<Owner extends SlotOwner>(shares: ReadonlyMap<Owner, number>): Transfer<Owner>[] {
  const spare = [...shares].map(([from, share]) => ({ from, slots: from.slots.slice(share) }));
  return distribute(
    spare,
    [...shares].map(([to, share]) => [to, share - to.slots.length]),
  );
}

/** Meets each need in turn with the first slots in `spare`, and removes them from it. */
export function distribute<Owner>(
  spare: readonly { readonly from: Owner; readonly slots: number[] }[],
  needs: readonly (readonly [to: Owner, count: number])[],
): Transfer<Owner>[] {
  const transfers: Transfer<Owner>[] = [];
  for (const [to, count] of needs) {
    let missing = count;
    for (const { from, slots } of spare) {
      const taken = slots.splice(0, Math.max(missing, 0));
      if (taken.length > 0) transfers.push({ from, to, slots: taken });
      missing -= taken.length;
    }
  }
  return transfers;
}
