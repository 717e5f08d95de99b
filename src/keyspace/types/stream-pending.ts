/**
 * The pending entries lists (PELs) of a stream: entries that were delivered to a consumer but not acknowledged.
 *
 *   pending   │ consumer │ deliveries │ meta │ lens │ ms f64 │ id, big endian │ delivered at f64 │    48 bytes
 *
 * A pending entry has the layout of a sorted set member (entry.ts). It is in two ordered indexes
 * (structures/ordered-index.ts), both sorted by ID: its group's and its consumer's. Groups and consumers store that
 * index at the same offset.
 *
 * HOT path (benchmark: XREADGROUP). Variables: `g`, `c` and `p` are the addresses of a group, a consumer and a pending
 * entry. Each is valid until that object is deleted.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { EXTRA, LENS, META, SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { StreamId } from './stream-id.js';
import { type OrderedIndex, IndexCursor } from './structures/ordered-index.js';
import { ID_BYTES, type StreamNodes } from './structures/stream-nodes.js';

/** The offset of the PEL index in a group or consumer. The index is at `address - PENDING`, in 8-byte units. */
export const PENDING = 2;

const P_OWNER = 0;
const P_DELIVERIES = 1;
const P_DELIVERED_AT = 5;
const P_ID = 24;
export const PENDING_BYTES = 48;
/**
 * A delivery count can exceed 32 bits. Its high bits are stored in `meta` starting at this bit, where the ordered index
 * ignores them.
 */
const DELIVERIES_SHIFT = 8;
const TWO_32 = 0x100000000;

/** A position in a PEL. It stays valid when an entry is updated, but not when entries are added or removed. */
export class PendingCursor extends IndexCursor {}

export class PendingEntries {
  protected readonly indexes: OrderedIndex;
  protected readonly key = new Slice();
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

  previousPending(cursor: PendingCursor): number {
    return this.indexes.previous(cursor);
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
    this.setDouble(p, 2, id.ms);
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

  deliveredAt(p: number): number {
    return this.double(p, P_DELIVERED_AT);
  }

  setDeliveredAt(p: number, ms: number): void {
    this.willChange(p);
    this.setDouble(p, P_DELIVERED_AT, ms);
  }

  deliveries(p: number): number {
    const w = this.arena.i32[p >>> SEG_SHIFT];
    const i = (p & SEG_MASK) << 1;
    return (w[i + P_DELIVERIES] >>> 0) + (w[i + META] >>> DELIVERIES_SHIFT) * TWO_32;
  }

  setDeliveries(p: number, n: number): void {
    this.willChange(p);
    const w = this.arena.i32[p >>> SEG_SHIFT];
    const i = (p & SEG_MASK) << 1;
    w[i + P_DELIVERIES] = n;
    w[i + META] = EXTRA | (Math.floor(n / TWO_32) << DELIVERIES_SHIFT);
  }
}
