/**
 * Maps each hash slot to its owner.
 *
 * The map is stored in three forms: by slot for redirections, by owner for heartbeats and CLUSTER NODES, and as a
 * bitmap of this node's slots for `isMine`, which runs for every command. Every update changes all three.
 *
 *    assign(7, b)     owners  │a│a│a│a│a│a│a│b│…    the owner of each slot, or null
 *                     byOwner   a → 01111111… 7     bitmap and count
 *                     mine    │1│1│1│1│1│1│1│0│…    if this node is a
 *
 * An owner is any value that identifies a node, compared with `===`. The gossip core uses node IDs.
 */

import {
  clearRange,
  clearSlot,
  emptyBitmap,
  hasSlot,
  rangesIn,
  SLOT_COUNT,
  type SlotRange,
  setRange,
  setSlot,
  slotsIn,
} from './slot-set.js';

interface OwnedSlots {
  readonly bitmap: Uint8Array;
  count: number;
  /** The owner's slots as ranges, cached for writing nodes.conf. Null until computed. */
  ranges: readonly SlotRange[] | null;
  /** A copy of the bitmap, cached for outgoing packets. Null until computed. */
  copy: Uint8Array | null;
}

const NO_SLOTS: Uint8Array = emptyBitmap();

export class SlotMap<Owner = string> {
  private owners = new Array<Owner | null>(SLOT_COUNT).fill(null);
  private readonly byOwner = new Map<Owner, OwnedSlots>();
  private readonly mine = emptyBitmap();
  private assigned = 0;
  private changes = 0;

  constructor(private me: Owner) {}

  clone(): SlotMap<Owner> {
    const clone = new SlotMap(this.me);
    clone.owners = this.owners.slice();
    for (const [owner, owned] of this.byOwner) clone.byOwner.set(owner, { ...owned, bitmap: owned.bitmap.slice() });
    clone.mine.set(this.mine);
    clone.assigned = this.assigned;
    clone.changes = this.changes;
    return clone;
  }

  /** A counter that increases whenever slot ownership changes. Use it to invalidate data derived from the map. */
  get version(): number {
    return this.changes;
  }

  get assignedCount(): number {
    return this.assigned;
  }

  /** All nodes that own at least one slot. */
  get holders(): Owner[] {
    return [...this.byOwner.keys()];
  }

  /** HOT path: called for every command. */
  isMine(slot: number): boolean {
    return hasSlot(this.mine, slot);
  }

  ownerOf(slot: number): Owner | null {
    return this.owners[slot] ?? null;
  }

  countOf(owner: Owner): number {
    return this.byOwner.get(owner)?.count ?? 0;
  }

  /**
   * Returns an owner's slot bitmap without copying it, so later assignments may modify the result. Use `snapshotOf` for
   * a stable copy.
   */
  bitmapOf(owner: Owner): Uint8Array {
    return this.byOwner.get(owner)?.bitmap ?? NO_SLOTS;
  }

  /** A copy of an owner's bitmap that later changes do not affect. It is shared, so do not modify it. */
  snapshotOf(owner: Owner): Uint8Array {
    const owned = this.byOwner.get(owner);
    return owned === undefined ? NO_SLOTS : (owned.copy ??= owned.bitmap.slice());
  }

  /** An owner's slots in ascending order. The array is a copy, so slots may be reassigned while iterating. */
  slotsOf(owner: Owner): number[] {
    return slotsIn(this.bitmapOf(owner));
  }

  rangesOf(owner: Owner): readonly SlotRange[] {
    const owned = this.byOwner.get(owner);
    if (owned === undefined) return [];
    return (owned.ranges ??= rangesIn(owned.bitmap));
  }

  assign(slot: number, owner: Owner | null): void {
    if (!(slot >= 0 && slot < SLOT_COUNT)) throw new Error(`slot ${slot} is out of range`);
    const before = this.ownerOf(slot);
    if (before === owner) return;
    if (before !== null) this.removeSlot(slot, before);
    if (owner !== null) this.addSlot(slot, owner);
    this.owners[slot] = owner;
    if (owner === this.me) setSlot(this.mine, slot);
    else clearSlot(this.mine, slot);
    this.changes++;
  }

  /**
   * Assigns a range of unassigned slots to `owner`. This is faster than calling `assign` for each of the 16,384 slots
   * at startup.
   */
  assignFree(range: SlotRange, owner: Owner): void {
    const { from, to } = range;
    const owned = this.ownedForUpdate(owner);
    setRange(owned.bitmap, range);
    owned.count += to - from + 1;
    this.assigned += to - from + 1;
    this.owners.fill(owner, from, to + 1);
    if (owner === this.me) setRange(this.mine, range);
    this.changes++;
  }

  /** Unassigns a range whose slots all have the same owner, or none. */
  release(range: SlotRange): void {
    const { from, to } = range;
    const owner = this.ownerOf(from);
    if (owner === null) return;
    const owned = this.ownedForUpdate(owner);
    clearRange(owned.bitmap, range);
    owned.count -= to - from + 1;
    if (owned.count === 0) this.byOwner.delete(owner);
    this.assigned -= to - from + 1;
    this.owners.fill(null, from, to + 1);
    clearRange(this.mine, range);
    this.changes++;
  }

  /** Moves all slots of one owner to another, or unassigns them if `to` is null. */
  moveAll(from: Owner, to: Owner | null): void {
    for (const slot of this.slotsOf(from)) this.assign(slot, to);
  }

  /** Changes an owner's ID. This happens after a handshake, and to this node's own ID after CLUSTER RESET HARD. */
  rename(from: Owner, to: Owner): void {
    this.moveAll(from, to);
    if (from === this.me) this.becomeOwner(to);
  }

  private becomeOwner(me: Owner): void {
    this.me = me;
    this.mine.set(this.bitmapOf(me));
  }

  private removeSlot(slot: number, owner: Owner): void {
    const owned = this.ownedForUpdate(owner);
    clearSlot(owned.bitmap, slot);
    if (--owned.count === 0) this.byOwner.delete(owner);
    this.assigned--;
  }

  private addSlot(slot: number, owner: Owner): void {
    const owned = this.ownedForUpdate(owner);
    setSlot(owned.bitmap, slot);
    owned.count++;
    this.assigned++;
  }

  private ownedForUpdate(owner: Owner): OwnedSlots {
    let owned = this.byOwner.get(owner);
    if (!owned) this.byOwner.set(owner, (owned = { bitmap: emptyBitmap(), count: 0, ranges: null, copy: null }));
    owned.ranges = owned.copy = null;
    return owned;
  }
}
