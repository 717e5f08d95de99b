/**
 * Indexes the volatile keys of a database, or its hashes with field TTLs, for active expiry and eviction.
 *
 * Each slot has an unordered list of entries without gaps, stored in the arena as a radix tree over the positions.
 * Every link to a node has a bound: a time before which nothing below that link expires.
 *
 *   group of 32 slots   │ bound │ count │
 *   slot                │ bound │ root │ count │                 the count determines the height of the tree
 *   inner node          │ bound, child │ bound, child │ …        16 links of 16 bytes
 *   leaf                │ e │ e │ e │ …                          16 entries of 4 bytes
 *
 * A new entry is appended, and the last entry fills the gap of a removed one. Nothing is sorted or rebalanced, a random
 * position is a uniform sample, and a slot changes its database in constant time. A bound may be too early, so
 * extending a TTL does not touch the index. Expiry follows only the links that are due, and corrects their bounds.
 *
 * An entry stores the number of its leaf in 16 bits that are otherwise padding. In a slot with more than 2^20 entries,
 * several leaves share a number, so a search reads up to one leaf per 2^20 entries.
 *
 * HOT path (benchmark: --workloads session). Times are passed in `times`, because V8 allocates a double that it passes
 * to a function. Variables: `e` is an entry, `p` is a position in a slot's list, and `shift` is the number of position
 * bits that the levels below a node use.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import type { Arena } from './arena.js';
import { LEAF_NUMBER_OFFSET, NO_EXPIRY, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import { RECORD_LEAF_NUMBER_OFFSET, type HashTtls } from './types/hash-ttls.js';
import { recordOf } from './types/record.js';

const BITS = 4;
const FANOUT = 1 << BITS;
const MASK = FANOUT - 1;
/** A new root has room for this many elements, because most slots have few keys. */
const SMALL_FANOUT = 4;
const ENTRY_BYTES = 4;
const LINK_BYTES = 16;
/** Word indexes in a link and in a slot's record. The bound takes the first two words. */
const CHILD = 2;
const COUNT = 3;
/** The distance between positions whose leaves have the same 16-bit number. */
const LEAF_NUMBER_PERIOD = FANOUT << 16;

/** Entries are also counted per group of 32 slots and per region of 32 groups, so that `select` takes few steps. */
const GROUP_SHIFT = 5;
const REGION_SHIFT = 10;
const GROUP_COUNT = SLOT_COUNT >> GROUP_SHIFT;

/** The positions at which `visitDue` starts and ends its scan of a slot. */
export const SCAN_START = 0x3fffffff;
export const SCAN_END = -1;

const NO_WORDS = new Int32Array(0);
const NO_TIMES = new Float64Array(0);
const times = new Float64Array(FANOUT);

function rootShift(count: number): number {
  return (31 - Math.clz32((count - 1) | 1)) & ~(BITS - 1);
}

/** True if `p` is the first position below a link of a node with this shift. */
function startsChild(p: number, shift: number): boolean {
  return (p & ((1 << shift) - 1)) === 0;
}

function linkOf(node: number, shift: number, p: number): number {
  return node + ((p >> shift) & MASK) * (LINK_BYTES >> 3);
}

export class ExpiryIndex {
  size = 0;
  /** The slot of the entry that `select` has returned. */
  selectedSlot = 0;
  /** Two views of the slot records. These arrays are allocated for the first entry. */
  private slotWords = NO_WORDS;
  private slotBounds = NO_TIMES;
  private groupBounds = NO_TIMES;
  private groupCounts = NO_WORDS;
  private regionCounts = NO_WORDS;

  /** With `fields`, the time of an entry is that of its earliest field instead of its key. */
  constructor(
    private readonly arena: Arena,
    private readonly fields: HashTtls | null,
  ) {}

  countIn(slot: number): number {
    return this.size === 0 ? 0 : this.slotWords[slot * 4 + COUNT];
  }

  /** Returns the entry with a rank from 0 to `size - 1`, in slot order, and sets `selectedSlot`. */
  select(rank: number): number {
    const p = this.locate(rank);
    return this.entryAt(this.selectedSlot, p);
  }

  /** Like `select`, but returns the position of the entry in its slot. */
  locate(rank: number): number {
    const { regionCounts, groupCounts, slotWords } = this;
    let i = 0;
    while (rank >= regionCounts[i]) rank -= regionCounts[i++];
    for (i <<= REGION_SHIFT - GROUP_SHIFT; rank >= groupCounts[i]; i++) rank -= groupCounts[i];
    for (i <<= GROUP_SHIFT; rank >= slotWords[i * 4 + COUNT]; i++) rank -= slotWords[i * 4 + COUNT];
    this.selectedSlot = i;
    return rank;
  }

  /** The next slot that has an entry, wrapping around. The index must not be empty. */
  slotAfter(slot: number): number {
    const { groupCounts, slotWords } = this;
    for (;;) {
      slot = (slot + 1) % SLOT_COUNT;
      if (groupCounts[slot >> GROUP_SHIFT] === 0) slot |= (1 << GROUP_SHIFT) - 1;
      else if (slotWords[slot * 4 + COUNT] > 0) return slot;
    }
  }

  entryAt(slot: number, p: number): number {
    return this.word(this.leafOf(slot, p), p & MASK);
  }

  /** The address of a slot's last entry (height 0) or of the link to its leaf (1), or NONE. Used for prefetching. */
  endOf(slot: number, height: number): number {
    const p = this.countIn(slot) - 1;
    if (p < height * FANOUT) return NONE;
    const node = this.nodeOf(slot, p, height * BITS);
    return height === 0 ? node + ((p & MASK) >> 1) : linkOf(node, BITS, p);
  }

  // ── changing entries ──────────────────────────────────────────────────────

  add(slot: number, e: number): void {
    if (this.slotWords === NO_WORDS) this.allocateSlots();
    const p = this.slotWords[slot * 4 + COUNT];
    if (p === 0) {
      this.slotWords[slot * 4 + CHILD] = this.arena.alloc(SMALL_FANOUT * ENTRY_BYTES);
      this.slotBounds[slot * 2] = NO_EXPIRY;
    } else if (p === SMALL_FANOUT) this.widenRoot(slot, ENTRY_BYTES);
    else if ((p & MASK) === 0) this.addLeaf(slot, p);
    this.addCount(slot, 1);
    this.put(slot, p, e);
  }

  remove(slot: number, e: number): void {
    const p = this.positionOf(slot, e);
    const last = this.pop(slot);
    if (last !== e) this.put(slot, p, last);
  }

  /** Replaces `e` with `fresh`, whose time may differ. */
  replace(slot: number, e: number, fresh: number): void {
    this.put(slot, this.positionOf(slot, e), fresh);
  }

  /** Call this after the time of an entry may have become earlier. */
  shortened(slot: number, e: number): void {
    const isUnique = this.countIn(slot) <= LEAF_NUMBER_PERIOD;
    this.lowerBounds(slot, isUnique ? this.leafNumberOf(e) << BITS : this.positionOf(slot, e), e);
  }

  /** Removes and returns the last entry of a slot, or NONE. The entry is not read, so it may already be freed. */
  pop(slot: number): number {
    const p = this.countIn(slot) - 1;
    if (p < 0) return NONE;
    const e = this.entryAt(slot, p);
    if ((p & MASK) === 0) this.removeLeaf(slot, p);
    this.addCount(slot, -1);
    return e;
  }

  private put(slot: number, p: number, e: number): void {
    this.setWord(this.lowerBounds(slot, p, e), p & MASK, e);
    this.arena.view[e >>> SEG_SHIFT].setUint16(this.leafNumberOffset(e), p >> BITS, true);
  }

  /** Makes the bounds above position `p` valid for `e`. Returns the leaf. */
  private lowerBounds(slot: number, p: number, e: number): number {
    const { slotBounds, groupBounds, slotWords } = this;
    this.loadTime(e, 0);
    const time = times[0];
    if (time < slotBounds[slot * 2]) slotBounds[slot * 2] = time;
    if (time < groupBounds[slot >> GROUP_SHIFT]) groupBounds[slot >> GROUP_SHIFT] = time;
    let node = slotWords[slot * 4 + CHILD];
    for (let shift = rootShift(slotWords[slot * 4 + COUNT]); shift > 0; shift -= BITS) {
      const link = linkOf(node, shift, p);
      const bounds = this.arena.f64[link >>> SEG_SHIFT];
      if (time < bounds[link & SEG_MASK]) bounds[link & SEG_MASK] = time;
      node = this.word(link, CHILD);
    }
    return node;
  }

  /** Searches from the end of the list, where `visitDue` starts to remove entries. */
  private positionOf(slot: number, e: number): number {
    const last = this.countIn(slot) - 1;
    const lowest = this.leafNumberOf(e) << BITS;
    for (let first = lowest + ((last - lowest) & -LEAF_NUMBER_PERIOD); first >= 0; first -= LEAF_NUMBER_PERIOD) {
      const leaf = this.leafOf(slot, first);
      const w = this.arena.i32[leaf >>> SEG_SHIFT];
      const i = (leaf & SEG_MASK) << 1;
      for (let k = Math.min(MASK, last - first); k >= 0; k--) if (w[i + k] === e) return first + k;
    }
    throw new Error('a volatile entry is missing from the expiry index');
  }

  private addCount(slot: number, by: number): void {
    this.size += by;
    this.slotWords[slot * 4 + COUNT] += by;
    this.groupCounts[slot >> GROUP_SHIFT] += by;
    this.regionCounts[slot >> REGION_SHIFT] += by;
  }

  // ── finding the entries that are due: those whose time is at most `now` ───

  /** The first slot from `slot` on that may have an entry that is due, or SLOT_COUNT. */
  nextDueSlot(slot: number, now: number): number {
    if (this.size === 0) return SLOT_COUNT;
    const { groupBounds, slotBounds, slotWords } = this;
    for (let group = slot >> GROUP_SHIFT; group < GROUP_COUNT; group++) {
      if (groupBounds[group] > now) continue;
      let earliest = NO_EXPIRY;
      for (let s = group << GROUP_SHIFT; s < (group + 1) << GROUP_SHIFT; s++) {
        if (slotWords[s * 4 + COUNT] === 0) continue;
        const bound = slotBounds[s * 2];
        if (s >= slot && bound <= now) return s;
        if (bound < earliest) earliest = bound;
      }
      groupBounds[group] = earliest;
    }
    return SLOT_COUNT;
  }

  /**
   * Calls `visit` for the entries that are due in one leaf before position `cursor`. Returns the next cursor, or
   * SCAN_END. `visit` may change the index. Entries only move towards position 0, so the scan misses none.
   */
  visitDue(slot: number, cursor: number, now: number, visit: (e: number, slot: number) => void): number {
    const count = this.countIn(slot);
    if (count === 0 || this.slotBounds[slot * 2] > now) return SCAN_END;
    const root = this.slotWords[slot * 4 + CHILD];
    if (count <= FANOUT) {
      if (cursor > 0) this.visitLeaf(slot, 0, now, visit);
      return SCAN_END;
    }
    const first = this.findDueLeaf(root, rootShift(count), 0, count, cursor, now);
    if (first === SCAN_END) this.slotBounds[slot * 2] = times[0];
    else this.visitLeaf(slot, first, now, visit);
    return first;
  }

  /**
   * Returns the first position of the last due leaf before `cursor`, below an inner node that starts at position
   * `base`. If there is none, returns SCAN_END and leaves a new bound for the node in `times[0]`.
   */
  private findDueLeaf(node: number, shift: number, base: number, count: number, cursor: number, now: number): number {
    const bounds = this.arena.f64[node >>> SEG_SHIFT];
    let earliest = NO_EXPIRY;
    for (let k = Math.min(MASK, (count - 1 - base) >> shift); k >= 0; k--) {
      const first = base + (k << shift);
      const link = linkOf(node, shift, first);
      if (first < cursor && bounds[link & SEG_MASK] <= now) {
        if (shift === BITS) return first;
        const found = this.findDueLeaf(this.word(link, CHILD), shift - BITS, first, count, cursor, now);
        if (found !== SCAN_END) return found;
        bounds[link & SEG_MASK] = times[0];
      }
      if (bounds[link & SEG_MASK] < earliest) earliest = bounds[link & SEG_MASK];
    }
    times[0] = earliest;
    return SCAN_END;
  }

  private visitLeaf(slot: number, first: number, now: number, visit: (e: number, slot: number) => void): void {
    let due = 0;
    for (let k = this.loadLeaf(slot, first) - 1; k >= 0; k--) if (times[k] <= now) due |= 1 << k;
    for (let k = MASK; k >= 0; k--) {
      if ((due & (1 << k)) === 0 || first + k >= this.countIn(slot)) continue;
      const e = this.entryAt(slot, first + k);
      this.loadTime(e, 0); // an earlier visit may have put another entry here
      if (times[0] <= now) visit(e, slot);
    }
    if (first >= this.countIn(slot)) return;
    let earliest = NO_EXPIRY;
    for (let k = this.loadLeaf(slot, first) - 1; k >= 0; k--) if (times[k] < earliest) earliest = times[k];
    if (this.countIn(slot) <= FANOUT) this.slotBounds[slot * 2] = earliest;
    else {
      const link = linkOf(this.nodeOf(slot, first, BITS), BITS, first);
      this.arena.f64[link >>> SEG_SHIFT][link & SEG_MASK] = earliest;
    }
  }

  /** Loads the times of a leaf and returns their number. No branch depends on them, so the cache misses overlap. */
  private loadLeaf(slot: number, first: number): number {
    const n = Math.min(FANOUT, this.countIn(slot) - first);
    const leaf = this.leafOf(slot, first);
    const w = this.arena.i32[leaf >>> SEG_SHIFT];
    for (let k = 0; k < n; k++) this.loadTime(w[((leaf & SEG_MASK) << 1) + k], k);
    return n;
  }

  // ── whole slots ───────────────────────────────────────────────────────────

  /** Moves the entries of a slot to another index, in which that slot is empty. */
  moveSlotTo(slot: number, to: ExpiryIndex): void {
    const count = this.countIn(slot);
    if (count === 0) return;
    if (to.slotWords === NO_WORDS) to.allocateSlots();
    to.slotWords[slot * 4 + CHILD] = this.slotWords[slot * 4 + CHILD];
    to.slotBounds[slot * 2] = this.slotBounds[slot * 2];
    to.groupBounds[slot >> GROUP_SHIFT] = Number.NEGATIVE_INFINITY;
    to.addCount(slot, count);
    this.addCount(slot, -count);
  }

  /**
   * Offers the nodes that start at position `p` of a slot to compaction. Start with 0. Returns the next position, or 0
   * at the end. The index may change between calls.
   */
  relocateNodes(slot: number, p: number, mover: { move(block: number): number }): number {
    const count = this.countIn(slot);
    if (p >= count) return 0;
    if (p === 0) this.slotWords[slot * 4 + CHILD] = mover.move(this.slotWords[slot * 4 + CHILD]);
    let node = this.slotWords[slot * 4 + CHILD];
    for (let shift = rootShift(count); shift > 0; shift -= BITS) {
      const link = linkOf(node, shift, p);
      if (startsChild(p, shift)) this.setWord(link, CHILD, mover.move(this.word(link, CHILD)));
      node = this.word(link, CHILD);
    }
    return p + FANOUT < count ? p + FANOUT : 0;
  }

  clearSlot(slot: number): void {
    while (this.pop(slot) !== NONE);
  }

  /** Forgets all entries without freeing anything, after the arena has been reset. */
  reset(): void {
    for (let group = 0; this.size > 0; group++) {
      for (let slot = group << GROUP_SHIFT; this.groupCounts[group] > 0; slot++)
        this.addCount(slot, -this.countIn(slot));
    }
  }

  private allocateSlots(): void {
    this.slotWords = new Int32Array(SLOT_COUNT * 4);
    this.slotBounds = new Float64Array(this.slotWords.buffer);
    this.groupBounds = new Float64Array(GROUP_COUNT).fill(NO_EXPIRY);
    this.groupCounts = new Int32Array(GROUP_COUNT);
    this.regionCounts = new Int32Array(SLOT_COUNT >> REGION_SHIFT);
  }

  // ── nodes ─────────────────────────────────────────────────────────────────

  private leafOf(slot: number, p: number): number {
    return this.nodeOf(slot, p, 0);
  }

  /** The node with the shift `level` on the path to position `p`. */
  private nodeOf(slot: number, p: number, level: number): number {
    let node = this.slotWords[slot * 4 + CHILD];
    for (let shift = rootShift(this.slotWords[slot * 4 + COUNT]); shift > level; shift -= BITS)
      node = this.word(linkOf(node, shift, p), CHILD);
    return node;
  }

  /** Adds the leaf that starts at position `p`. The branch is attached last, because an allocation can fail. */
  private addLeaf(slot: number, p: number): void {
    const { arena, slotWords } = this;
    let branch = arena.alloc(FANOUT * ENTRY_BYTES);
    let shift = BITS;
    for (; startsChild(p, shift + BITS); shift += BITS) {
      const parent = arena.alloc(FANOUT * LINK_BYTES);
      this.initLink(parent, branch);
      branch = parent;
    }
    if (p === 1 << shift) {
      const root = arena.alloc(SMALL_FANOUT * LINK_BYTES);
      this.setWord(root, CHILD, slotWords[slot * 4 + CHILD]);
      arena.f64[root >>> SEG_SHIFT][root & SEG_MASK] = this.slotBounds[slot * 2];
      slotWords[slot * 4 + CHILD] = root;
    } else if (p === SMALL_FANOUT << shift) this.widenRoot(slot, LINK_BYTES);
    this.initLink(linkOf(this.nodeOf(slot, p, shift), shift, p), branch);
  }

  /** Frees the leaf whose only entry is at position `p`, and the inner nodes that are no longer needed. */
  private removeLeaf(slot: number, p: number): void {
    const root = this.slotWords[slot * 4 + CHILD];
    const top = rootShift(p + 1);
    for (let shift = 0; shift < top && startsChild(p, shift + BITS); shift += BITS)
      this.arena.free(this.nodeOf(slot, p, shift));
    if (p > 1 << top) return;
    this.slotWords[slot * 4 + CHILD] = p === 0 ? NONE : this.word(root, CHILD);
    this.arena.free(root);
  }

  private widenRoot(slot: number, elementBytes: number): void {
    const root = this.slotWords[slot * 4 + CHILD];
    if (this.arena.capacity(root) >= FANOUT * elementBytes) return;
    this.slotWords[slot * 4 + CHILD] = this.arena.realloc(root, FANOUT * elementBytes, SMALL_FANOUT * elementBytes);
  }

  private initLink(link: number, child: number): void {
    this.arena.f64[link >>> SEG_SHIFT][link & SEG_MASK] = NO_EXPIRY;
    this.setWord(link, CHILD, child);
  }

  private word(address: number, index: number): number {
    return this.arena.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + index];
  }

  private setWord(address: number, index: number, value: number): void {
    this.arena.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + index] = value;
  }

  // ── fields of an entry ────────────────────────────────────────────────────

  private loadTime(e: number, k: number): void {
    if (this.fields === null) times[k] = this.arena.f64[e >>> SEG_SHIFT][(e & SEG_MASK) + 2];
    else times[k] = this.fields.earliest(e);
  }

  private leafNumberOf(e: number): number {
    return this.arena.view[e >>> SEG_SHIFT].getUint16(this.leafNumberOffset(e), true);
  }

  /** A hash can be in both indexes of its database, so each has its own field. */
  private leafNumberOffset(e: number): number {
    if (this.fields === null) return ((e & SEG_MASK) << 3) + LEAF_NUMBER_OFFSET;
    return ((recordOf(this.arena, e) & SEG_MASK) << 3) + RECORD_LEAF_NUMBER_OFFSET;
  }
}
