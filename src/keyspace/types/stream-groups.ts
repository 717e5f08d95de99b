/**
 * The consumer groups of a stream and their consumers. The pending entries lists are in stream-pending.ts.
 *
 *   group      │ last id │ entries read f64 │ consumers │ pending ┃ released │ by time │ meta │ lens │ 0 │ name │
 *   consumer              │ active at f64 │ seen at f64 │ pending ┃ group    │ -       │ meta │ lens │ 0 │ name │
 *
 * The part to the right of ┃ has the layout of a sorted set member (entry.ts), so an ordered index
 * (structures/ordered-index.ts) can sort groups and consumers by name. Names are sorted in byte order, as in Redis.
 *
 * HOT path (benchmark: XREADGROUP). Variables: `g`, `c` and `p` are the addresses of a group, a consumer and a pending
 * entry. Each is valid until that object is deleted or compaction moves it. `e` is the entry address of the stream's
 * key, valid until the next write.
 */
import { copyBytes } from '../../base/bytes.js';
import { extrapolate } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { EXTRA, HEADER_BYTES, LENS, LONG, LONG_BYTES, LONG_KEY, META, SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { Mover, Position } from '../memory/mover.js';
import { recordOf } from './record.js';
import { StreamId } from './stream-id.js';
import { C_GROUP, G_BY_TIME, G_RELEASED, P_OWNER, PENDING, PENDING_BYTES, PendingEntries } from './stream-pending.js';
import type { Members } from './structures/members.js';
import { IndexCursor } from './structures/ordered-index.js';
import { GROUPS, type StreamNodes } from './structures/stream-nodes.js';

export { PendingCursor } from './stream-pending.js';

/**
 * Offsets of the fields to the left of ┃ in the diagram above. Each offset is in 8-byte units and is subtracted from
 * the address of the group or consumer.
 */
const CONSUMERS = 4;
const ENTRIES_READ = 5;
const GROUP_PREFIX = 7;
const SEEN_AT = 3;
const ACTIVE_AT = 4;
const CONSUMER_PREFIX = 4;
/** The active time of a consumer that has never received an entry. */
export const NEVER_ACTIVE = -1;
/** The delivery time of the first entry that a group releases. Later ones count up from it. */
const FIRST_RELEASE = -(2 ** 52);
/**
 * All pointers to a group or consumer must change in one step. Compaction leaves one with more pointers than this in
 * place, and fills its segment with other data.
 */
const MAX_REPOINTED = 32_768;

/** Allocates a block that an ordered index sorts by name, with `prefixUnits` zeroed 8-byte units before its header. */
export function allocateNamed(arena: Arena, name: Slice, prefixUnits: number): number {
  const long = name.len >= LONG_KEY ? LONG_BYTES : 0;
  const start = HEADER_BYTES + 8 + long;
  const m = arena.alloc(prefixUnits * 8 + start + name.len) + prefixUnits;
  const seg = m >>> SEG_SHIFT;
  const w = arena.i32[seg];
  const i = (m & SEG_MASK) << 1;
  w.fill(0, i - prefixUnits * 2, i + (start >> 2));
  w[i + META] = long === 0 ? EXTRA : EXTRA | LONG;
  w[i + LENS] = Math.min(name.len, LONG_KEY);
  if (long !== 0) w[i + 6] = name.len;
  copyBytes(arena.u8[seg], arena.view[seg], (i << 2) + start, name.u8, name.view, name.off, name.len);
  return m;
}

export class StreamGroups extends PendingEntries {
  private readonly cursor = new IndexCursor();

  constructor(
    arena: Arena,
    nodes: StreamNodes,
    private readonly members: Members,
  ) {
    super(arena, nodes);
  }

  // ---- groups ----------------------------------------------------------------

  count(e: number): number {
    return this.indexes.count(recordOf(this.arena, e) + GROUPS);
  }

  /** Returns the group with this name, or 0. */
  find(e: number, name: Slice): number {
    return this.indexes.find(recordOf(this.arena, e) + GROUPS, 0, name);
  }

  /** Creates a group. Returns 0 if it already exists. `entriesRead` is −1 if unknown. */
  create(e: number, name: Slice, last: StreamId, entriesRead: number): number {
    if (this.find(e, name) !== 0) return 0;
    const g = allocateNamed(this.arena, name, GROUP_PREFIX);
    this.setLastDelivered(g, last);
    this.setEntriesRead(g, entriesRead);
    this.indexes.insert(recordOf(this.arena, e) + GROUPS, g, name);
    return g;
  }

  /** Deletes a group with its consumers and pending entries. */
  destroy(e: number, g: number): void {
    if (!this.unlink(e, g)) return;
    this.clearGroup(g, Number.MAX_SAFE_INTEGER);
    this.arena.free(g - GROUP_PREFIX);
  }

  /** Unlinks a group from its stream. Returns false if the snapshot guard has taken ownership of it. */
  private unlink(e: number, g: number): boolean {
    const isKept = this.nodes.guard?.groupRemoving(g) ?? false;
    this.indexes.remove(recordOf(this.arena, e) + GROUPS, g);
    return !isKept;
  }

  /** Moves group `g` from stream `e` to stream `to`, for example to a temporary stream that is then freed lazily. */
  moveTo(e: number, g: number, to: number): void {
    if (this.unlink(e, g)) this.adopt(to, g);
  }

  /** Adds an unlinked group to a stream. */
  adopt(e: number, g: number): void {
    this.indexes.insert(recordOf(this.arena, e) + GROUPS, g, this.named(g));
  }

  first(e: number): number {
    return this.indexes.first(recordOf(this.arena, e) + GROUPS, this.cursor);
  }

  /** The group after `g`, or 0 if `g` is the last. */
  next(e: number, g: number): number {
    return this.after(recordOf(this.arena, e) + GROUPS, g);
  }

  private after(o: number, m: number): number {
    this.indexes.seek(o, 0, this.named(m), this.cursor);
    return this.indexes.next(this.cursor);
  }

  private named(m: number): Slice {
    this.members.key(m, this.key);
    return this.key;
  }

  /** Points `out` at the name of a group or consumer. */
  name(g: number, out: Slice): void {
    this.members.key(g, out);
  }

  lastDelivered(g: number, out: StreamId): StreamId {
    return this.nodes.readId(g - GROUP_PREFIX, 0, out);
  }

  setLastDelivered(g: number, id: StreamId): void {
    this.nodes.writeId(g - GROUP_PREFIX, 0, id);
  }

  /** The `entries-read` counter of a group, or −1 if unknown. */
  entriesRead(g: number): number {
    return this.double(g, -ENTRIES_READ);
  }

  setEntriesRead(g: number, n: number): void {
    this.setDouble(g, -ENTRIES_READ, Math.min(n, Number.MAX_SAFE_INTEGER));
  }

  // ---- consumers -------------------------------------------------------------

  consumerCount(g: number): number {
    return this.indexes.count(g - CONSUMERS);
  }

  findConsumer(g: number, name: Slice): number {
    return this.indexes.find(g - CONSUMERS, 0, name);
  }

  /** Creates a consumer. Returns 0 if it already exists. */
  createConsumer(g: number, name: Slice, now: number): number {
    if (this.findConsumer(g, name) !== 0) return 0;
    const c = this.allocateConsumer(g, name, now);
    this.indexes.insert(g - CONSUMERS, c, name);
    return c;
  }

  private allocateConsumer(g: number, name: Slice, seenAt: number): number {
    const c = allocateNamed(this.arena, name, CONSUMER_PREFIX);
    this.setWord(c, C_GROUP, g);
    this.setSeenAt(c, seenAt);
    this.setActiveAt(c, NEVER_ACTIVE);
    this.nodes.guard?.consumerAdded(g, c);
    return c;
  }

  /** Deletes a consumer and its pending entries. Returns the number of pending entries deleted. */
  removeConsumer(g: number, c: number): number {
    const count = this.pendingCount(c);
    for (let n = count; n > 0; n--) this.acknowledge(g, this.indexes.last(c - PENDING, this.cursor));
    this.indexes.remove(g - CONSUMERS, c);
    this.arena.free(c - CONSUMER_PREFIX);
    return count;
  }

  firstConsumer(g: number): number {
    return this.indexes.first(g - CONSUMERS, this.cursor);
  }

  nextConsumer(g: number, c: number): number {
    return this.after(g - CONSUMERS, c);
  }

  /** The time of the consumer's last attempt to read or claim, in ms. */
  seenAt(c: number): number {
    return this.double(c, -SEEN_AT);
  }

  setSeenAt(c: number, ms: number): void {
    this.setDouble(c, -SEEN_AT, ms);
  }

  /** The time at which the consumer last read or claimed an entry, in ms, or NEVER_ACTIVE. */
  activeAt(c: number): number {
    return this.double(c, -ACTIVE_AT);
  }

  setActiveAt(c: number, ms: number): void {
    this.setDouble(c, -ACTIVE_AT, ms);
  }

  // ---- released entries (XNACK) ------------------------------------------------

  /** The nameless consumer that owns the released entries of a group, or 0. */
  releasedOwner(g: number): number {
    return this.word(g, G_RELEASED);
  }

  releasedCount(g: number): number {
    return this.releasedOwner(g) === 0 ? 0 : this.pendingCount(this.releasedOwner(g));
  }

  /** Makes an entry pending without a consumer, after those that were released earlier. Returns the pending entry. */
  release(g: number, id: StreamId): number {
    if (this.releasedOwner(g) === 0) {
      this.setWord(g, G_RELEASED, this.allocateConsumer(g, new Slice(), FIRST_RELEASE));
      this.nodes.extrasCount++;
    }
    const c = this.releasedOwner(g);
    const p = this.assign(g, c, id);
    this.setDeliveredAt(p, this.seenAt(c));
    this.setSeenAt(c, this.seenAt(c) + 1);
    return p;
  }

  /** Returns the released entries of a group in the order of their release. */
  released(g: number): Int32Array {
    const entries = new Int32Array(this.releasedCount(g));
    if (entries.length === 0) return entries;
    const cursor = new IndexCursor();
    let p = this.indexes.first(this.releasedOwner(g) - PENDING, cursor);
    for (let i = 0; p !== 0; p = this.indexes.next(cursor)) entries[i++] = p;
    return entries.sort((a, b) => this.deliveryRank(a) - this.deliveryRank(b));
  }

  // ---- operations on a record --------------------------------------------------

  freeEffort(r: number): number {
    const { cursor, indexes } = this;
    let sum = 0;
    for (let g = indexes.first(r + GROUPS, cursor); g !== 0; g = indexes.next(cursor)) sum += 1 + this.pendingCount(g);
    return sum;
  }

  /** Frees about `budget` blocks of the groups of a deleted stream. Returns true once all groups are freed. */
  clearSome(r: number, budget: number): boolean {
    const { indexes } = this;
    for (let g = indexes.last(r + GROUPS, this.cursor); g !== 0; g = indexes.last(r + GROUPS, this.cursor)) {
      budget = this.clearGroup(g, budget);
      if (budget < 0) return false;
      indexes.remove(r + GROUPS, g);
      this.arena.free(g - GROUP_PREFIX);
    }
    return true;
  }

  /** Frees up to `budget` blocks of a group. Returns the unused budget, or −1 if the group is not completely freed. */
  private clearGroup(g: number, budget: number): number {
    const { indexes } = this;
    // The consumers' indexes will still point to the freed entries, but those pointers are never followed.
    budget -= indexes.freeSome(g - PENDING, budget);
    if (this.pendingCount(g) > 0) return -1;
    for (let c = this.firstConsumer(g); c !== 0; c = this.firstConsumer(g)) {
      if (--budget < 0 || !indexes.clearSome(c - PENDING, budget)) return -1;
      indexes.remove(g - CONSUMERS, c);
      this.arena.free(c - CONSUMER_PREFIX);
    }
    return this.clearExtras(g, budget);
  }

  /** Like `clearGroup`, for the time index and the owner of released entries. */
  private clearExtras(g: number, budget: number): number {
    const { arena, indexes } = this;
    const byTime = this.word(g, G_BY_TIME);
    if (byTime !== 0) {
      budget -= indexes.freeSome(byTime, Math.max(budget, 1));
      if (indexes.count(byTime) > 0) return -1;
      arena.free(byTime);
      this.setWord(g, G_BY_TIME, 0);
    }
    const c = this.releasedOwner(g);
    if (c === 0) return budget;
    if (!indexes.clearSome(c - PENDING, Math.max(budget, 1))) return -1;
    arena.free(c - CONSUMER_PREFIX);
    this.setWord(g, G_RELEASED, 0);
    this.nodes.extrasCount--;
    return budget;
  }

  /** Copies all consumer groups from stream record `from` to stream record `to`, which must have no groups. */
  copy(from: number, to: number): void {
    const groups = new IndexCursor();
    for (let g = this.indexes.first(from + GROUPS, groups); g !== 0; g = this.indexes.next(groups))
      this.copyGroup(g, to);
  }

  private copyGroup(g: number, to: number): void {
    const { indexes } = this;
    const iterator = new IndexCursor();
    const id = new StreamId();
    const fresh = allocateNamed(this.arena, this.named(g), GROUP_PREFIX);
    this.setLastDelivered(fresh, this.lastDelivered(g, id));
    this.setEntriesRead(fresh, this.entriesRead(g));
    indexes.insert(to + GROUPS, fresh, this.named(fresh));
    for (let c = this.firstConsumer(g); c !== 0; c = this.nextConsumer(g, c)) {
      const consumer = this.createConsumer(fresh, this.named(c), this.seenAt(c));
      this.setActiveAt(consumer, this.activeAt(c));
      for (let p = indexes.first(c - PENDING, iterator); p !== 0; p = indexes.next(iterator)) {
        const copied = this.assign(fresh, consumer, this.pendingId(p, id));
        this.setDeliveredAt(copied, this.deliveredAt(p));
        this.setDeliveries(copied, this.deliveries(p));
      }
    }
    for (const p of this.released(g))
      this.setDeliveries(this.release(fresh, this.pendingId(p, id)), this.deliveries(p));
  }

  /** Estimates the memory used by all groups by sampling the first `samples` groups. */
  memory(r: number, samples: number): number {
    const { arena, indexes } = this;
    const iterator = new IndexCursor();
    let sum = 0;
    let seen = 0;
    for (let g = indexes.first(r + GROUPS, iterator); g !== 0 && seen < samples; g = indexes.next(iterator), seen++) {
      sum +=
        arena.capacity(g - GROUP_PREFIX) +
        indexes.memory(g - CONSUMERS, samples) +
        indexes.memory(g - PENDING, samples);
      sum += this.pendingCount(g) * PENDING_BYTES * (this.word(g, G_BY_TIME) === 0 ? 1 : 2);
      for (let c = this.firstConsumer(g); c !== 0; c = this.nextConsumer(g, c)) {
        sum += arena.capacity(c - CONSUMER_PREFIX) + indexes.memory(c - PENDING, samples);
      }
    }
    return extrapolate(sum, seen, indexes.count(r + GROUPS)) + indexes.memory(r + GROUPS, samples);
  }

  // ---- compaction --------------------------------------------------------------

  relocate(r: number, mover: Mover, at: Position): boolean {
    return this.indexes.relocate(r + GROUPS, mover, at, (old, inGroup) => {
      const g = inGroup.key === null ? this.relocateGroup(r, old, mover) : old;
      return inGroup.inTurn(
        () => this.relocatePending(g, mover, inGroup),
        () => this.relocateTimeIndex(g, mover, inGroup),
        () =>
          this.indexes.relocate(g - CONSUMERS, mover, inGroup, (c, inner) => this.relocateConsumer(g, c, mover, inner)),
        () => this.releasedOwner(g) === 0 || this.relocateConsumer(g, this.releasedOwner(g), mover, inGroup),
      );
    });
  }

  private relocateGroup(r: number, old: number, mover: Mover): number {
    if (this.consumerCount(old) > MAX_REPOINTED) return old;
    const g = this.indexes.relocateBlock(r + GROUPS, old, GROUP_PREFIX, mover);
    if (g === old) return g;
    this.repoint(g - CONSUMERS, C_GROUP, g, mover);
    if (this.releasedOwner(g) !== 0) this.setWord(this.releasedOwner(g), C_GROUP, g);
    return g;
  }

  private relocateConsumer(g: number, old: number, mover: Mover, at: Position): boolean {
    let c = old;
    if (at.key === null && this.pendingCount(old) <= MAX_REPOINTED) {
      if (old !== this.releasedOwner(g)) c = this.indexes.relocateBlock(g - CONSUMERS, old, CONSUMER_PREFIX, mover);
      else this.setWord(g, G_RELEASED, (c = mover.move(old - CONSUMER_PREFIX) + CONSUMER_PREFIX));
    }
    if (c !== old) this.repoint(c - PENDING, P_OWNER, c, mover);
    return this.indexes.relocate(c - PENDING, mover, at);
  }

  /** Sets one word of every block in index `o`. */
  private repoint(o: number, word: number, to: number, mover: Mover): void {
    const { cursor, indexes } = this;
    for (let m = indexes.first(o, cursor); m !== 0; m = indexes.next(cursor)) this.setWord(m, word, to);
    mover.budget -= indexes.count(o);
  }
}
