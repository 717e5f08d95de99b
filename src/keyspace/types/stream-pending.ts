/**
 * The pending entries lists (PELs) of a stream: entries that were delivered to a consumer but not acknowledged.
 *
 *   pending   │ consumer │ deliveries │ meta │ lens │ ms f64 │ id, big endian │ delivered at f64 │    48 bytes
 *
 * A pending entry has the layout of a sorted set member (entry.ts). It is in two ordered indexes
 * (structures/ordered-index.ts), both sorted by ID: its group's and its consumer's. Groups and consumers store that
 * index at the same offset.
 *
 * An entry that XNACK has released belongs to a nameless consumer that no command lists. Its delivery time is a
 * negative sequence number, so that released entries sort before all others, in the order of their release.
 *
 * A group that has used XREADGROUP CLAIM has a third index, by delivery time. Its nodes have the layout above, with the
 * time as their score and the address of the pending entry in their first word.
 *
 * HOT path (benchmark: XREADGROUP). Variables: `g`, `c` and `p` are the addresses of a group, a consumer and a pending
 * entry. Each is valid until that object is deleted or compaction moves it.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { EXTRA, LENS, META, SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { Mover, Position } from '../memory/mover.js';
import { StreamId } from './stream-id.js';
import { type OrderedIndex, IndexCursor } from './structures/ordered-index.js';
import { ID_BYTES, type StreamNodes } from './structures/stream-nodes.js';

/** The offset of the PEL index in a group or consumer. The index is at `address - PENDING`, in 8-byte units. */
export const PENDING = 2;

/** The two free header words of a group hold its nameless consumer and its time index. A consumer's holds its group. */
export const G_RELEASED = 0;
export const G_BY_TIME = 1;
export const C_GROUP = 0;
/** A delivery count stops here. Replies and files show it as the largest 64-bit integer, as after XNACK FATAL. */
export const MAX_DELIVERIES = Number.MAX_SAFE_INTEGER;

export const P_OWNER = 0;
const P_DELIVERIES = 1;
const P_SCORE = 2;
const P_DELIVERED_AT = 5;
const P_ID = 24;
export const PENDING_BYTES = 48;
/**
 * A delivery count can exceed 32 bits. Its high bits are stored in `meta` starting at this bit, where the ordered index
 * ignores them.
 */
const DELIVERIES_SHIFT = 8;
const INDEX_BYTES = 16;
const TWO_32 = 0x100000000;

export const INT64_MAX = 2n ** 63n - 1n;

export function formatDeliveries(count: number): string {
  return String(count === MAX_DELIVERIES ? INT64_MAX : count);
}

/** A position in a PEL. It stays valid when an entry is updated, but not when entries are added or removed. */
export class PendingCursor extends IndexCursor {}

export class PendingEntries {
  protected readonly indexes: OrderedIndex;
  protected readonly key = new Slice();
  private readonly id = new StreamId();
  private readonly sought = Slice.of(new Uint8Array(ID_BYTES));

  constructor(
    protected readonly arena: Arena,
    protected readonly nodes: StreamNodes,
  ) {
    this.indexes = nodes.indexes;
  }

  protected double(m: number, at: number): number {
    return this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + at];
  }

  protected setDouble(m: number, at: number, x: number): void {
    this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + at] = x;
  }

  protected word(m: number, at: number): number {
    return this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + at];
  }

  protected setWord(m: number, at: number, x: number): void {
    this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + at] = x;
  }

  /** The number of pending entries of a group or of a consumer. */
  pendingCount(gOrC: number): number {
    return this.indexes.count(gOrC - PENDING);
  }

  /** Returns the entry with this ID in the group's PEL, or 0 if there is none. */
  findPending(g: number, id: StreamId): number {
    id.write(this.sought.view, 0);
    return this.indexes.find(g - PENDING, id.ms, this.sought);
  }

  /** Positions a cursor at the first pending entry of a group or consumer with an ID >= `from`. Returns it, or 0. */
  seekPending(gOrC: number, from: StreamId, cursor: PendingCursor): number {
    from.write(this.sought.view, 0);
    return this.indexes.seek(gOrC - PENDING, from.ms, this.sought, cursor);
  }

  lastPending(gOrC: number, cursor: PendingCursor): number {
    return this.indexes.last(gOrC - PENDING, cursor);
  }

  nextPending(cursor: PendingCursor): number {
    return this.indexes.next(cursor);
  }

  /**
   * Assigns an entry to a consumer, creating the pending entry if necessary. The caller sets its delivery time and
   * count. While a stream is loading, `c` is 0 for a consumer that is not known yet.
   */
  assign(g: number, c: number, id: StreamId): number {
    const p = this.findPending(g, id);
    if (p === 0) return this.add(g, c, id);
    const owner = this.owner(p);
    if (owner === c) return p;
    this.willChange(p);
    if (owner !== 0) this.indexes.remove(owner - PENDING, p);
    this.setOwner(p, c);
    return p;
  }

  private add(g: number, c: number, id: StreamId): number {
    const p = this.makePending(id);
    this.indexes.insert(g - PENDING, p, this.idOf(p));
    this.setOwner(p, c);
    this.indexTime(g, p);
    const { guard } = this.nodes;
    if (guard !== null) guard.pendingAdded(c, p);
    return p;
  }

  private setOwner(p: number, c: number): void {
    this.arena.i32[p >>> SEG_SHIFT][((p & SEG_MASK) << 1) + P_OWNER] = c;
    if (c !== 0) this.indexes.insert(c - PENDING, p, this.idOf(p));
  }

  private willChange(p: number): void {
    const { guard } = this.nodes;
    if (guard !== null) guard.pendingChanging(this.owner(p), p);
  }

  private makePending(id: StreamId): number {
    const p = this.arena.alloc(PENDING_BYTES);
    const w = this.arena.i32[p >>> SEG_SHIFT];
    const i = (p & SEG_MASK) << 1;
    w[i + P_DELIVERIES] = 0;
    w[i + META] = EXTRA;
    w[i + LENS] = ID_BYTES;
    this.setDouble(p, P_SCORE, id.ms);
    this.setDouble(p, P_DELIVERED_AT, 0);
    id.write(this.arena.view[p >>> SEG_SHIFT], (i << 2) + P_ID);
    return p;
  }

  protected idOf(p: number): Slice {
    const seg = p >>> SEG_SHIFT;
    return this.key.set(this.arena.u8[seg], this.arena.view[seg], ((p & SEG_MASK) << 3) + P_ID, ID_BYTES);
  }

  /** Removes a pending entry from the PELs of its group and its consumer, and frees it. */
  acknowledge(g: number, p: number): void {
    const { guard } = this.nodes;
    if (guard !== null) guard.pendingRemoving(this.owner(p), p);
    this.unindexTime(g, p);
    this.indexes.remove(g - PENDING, p);
    this.indexes.remove(this.owner(p) - PENDING, p);
    this.arena.free(p);
  }

  pendingId(p: number, out: StreamId): StreamId {
    return out.read(this.arena.view[p >>> SEG_SHIFT], ((p & SEG_MASK) << 3) + P_ID);
  }

  /** The consumer to which an entry was delivered. */
  owner(p: number): number {
    return this.arena.i32[p >>> SEG_SHIFT][((p & SEG_MASK) << 1) + P_OWNER];
  }

  /** The delivery time, or 0 for a released entry. */
  deliveredAt(p: number): number {
    return Math.max(0, this.double(p, P_DELIVERED_AT));
  }

  /** The position of an entry in the order of delivery. */
  deliveryRank(p: number): number {
    return this.double(p, P_DELIVERED_AT);
  }

  setDeliveredAt(p: number, ms: number): void {
    this.willChange(p);
    const owner = this.owner(p);
    const g = owner === 0 ? 0 : this.word(owner, C_GROUP);
    if (g !== 0) this.unindexTime(g, p);
    this.setDouble(p, P_DELIVERED_AT, ms);
    if (g !== 0) this.indexTime(g, p);
  }

  /** True if XNACK has released the entry, so that no consumer owns it. */
  isReleased(p: number): boolean {
    const owner = this.owner(p);
    return owner === this.word(this.word(owner, C_GROUP), G_RELEASED);
  }

  // ---- the index by delivery time ----------------------------------------------

  private indexTime(g: number, p: number): void {
    const byTime = this.word(g, G_BY_TIME);
    if (byTime === 0) return;
    const node = this.makePending(this.pendingId(p, this.id));
    this.setWord(node, P_OWNER, p);
    this.setDouble(node, P_SCORE, this.deliveryRank(p));
    this.indexes.insert(byTime, node, this.idOf(node));
  }

  private unindexTime(g: number, p: number): void {
    const byTime = this.word(g, G_BY_TIME);
    if (byTime === 0) return;
    const node = this.indexes.find(byTime, this.deliveryRank(p), this.idOf(p));
    this.indexes.remove(byTime, node);
    this.arena.free(node);
  }

  /** Yields the pending entries of a group that were delivered at or before `time`, oldest first. */
  *deliveredUntil(g: number, time: number): Generator<number> {
    const { indexes } = this;
    const cursor = new PendingCursor();
    if (this.word(g, G_BY_TIME) === 0) {
      const index = this.arena.alloc(INDEX_BYTES);
      for (let i = 0; i < INDEX_BYTES / 4; i++) this.setWord(index, i, 0);
      this.setWord(g, G_BY_TIME, index);
      for (let p = indexes.first(g - PENDING, cursor); p !== 0; p = indexes.next(cursor)) this.indexTime(g, p);
    }
    let node = indexes.first(this.word(g, G_BY_TIME), cursor);
    for (; node !== 0 && indexes.score(node) <= Math.max(time, -1); node = indexes.next(cursor))
      yield this.word(node, P_OWNER);
  }

  deliveries(p: number): number {
    const w = this.arena.i32[p >>> SEG_SHIFT];
    const i = (p & SEG_MASK) << 1;
    return (w[i + P_DELIVERIES] >>> 0) + (w[i + META] >>> DELIVERIES_SHIFT) * TWO_32;
  }

  setDeliveries(p: number, count: number): void {
    const n = Math.min(count, MAX_DELIVERIES);
    this.willChange(p);
    const w = this.arena.i32[p >>> SEG_SHIFT];
    const i = (p & SEG_MASK) << 1;
    w[i + P_DELIVERIES] = n;
    w[i + META] = EXTRA | (Math.floor(n / TWO_32) << DELIVERIES_SHIFT);
  }

  // ---- compaction --------------------------------------------------------------

  /** Moves the pending entries of a group, and the group's index of them. */
  protected relocatePending(g: number, mover: Mover, at: Position): boolean {
    const { indexes } = this;
    return indexes.relocate(g - PENDING, mover, at, (p) => {
      if (!mover.wants(p)) return true;
      const fresh = mover.copy(p);
      indexes.replace(g - PENDING, p, fresh);
      if (this.owner(p) !== 0) indexes.replace(this.owner(p) - PENDING, p, fresh);
      const byTime = this.word(g, G_BY_TIME);
      if (byTime !== 0) this.setWord(indexes.find(byTime, this.deliveryRank(p), this.idOf(p)), P_OWNER, fresh);
      mover.release(p);
      return true;
    });
  }

  protected relocateTimeIndex(g: number, mover: Mover, at: Position): boolean {
    const byTime = mover.moveAt(g, G_BY_TIME);
    if (byTime === 0) return true;
    return this.indexes.relocate(byTime, mover, at, (node) => {
      this.indexes.relocateBlock(byTime, node, 0, mover);
      return true;
    });
  }
}
