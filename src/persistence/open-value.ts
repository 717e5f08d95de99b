/**
 * A big set, hash or sorted set that is written while it changes: member by member, so that no client waits for it. A
 * million members at once would stop the server for some 0.3 s.
 *
 *   hashes, bits reversed   0 ────────────── place ──────────────────── 2³²
 *                             written          │ not yet, but for `early`
 *
 * The walk is that of SSCAN. What it has passed is a matter of a member's hash alone, whatever buckets split or merge
 * meanwhile. Ahead of it, a member about to be changed or removed is written first; those, and members that are new,
 * are remembered as `early` and left out when the walk comes to them. The count stands in front and was taken at the
 * beginning, and it stays right: each member of that moment is written once.
 *
 * Each has a writer of its own: several values may be open, but only one at a time is sent.
 */
import type { Engine } from '../keyspace/engine.js';
import { HASH, type Kind, NONE, SEG_MASK, SEG_SHIFT } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { IntegerSet } from '../keyspace/scratch.js';
import { reverse } from '../keyspace/buckets.js';
import { kindOf } from '../keyspace/types/record.js';
import type { StreamGuard } from '../keyspace/types/stream-guard.js';
import type { MemberGuard } from '../keyspace/types/structures/members.js';
import type { OpenGroup } from './streams/open-group.js';
import { OpenStream } from './streams/open-stream.js';
import type { KeyWriter } from './key-writer.js';

/** A bucket costs as much of a step as this many bytes. Some buckets are looked at in any case. */
const BUCKET_BYTES = 8;
const BUCKETS_AT_LEAST = 256;

/** The number of buckets after which a step ends, even if none of them had anything left to write. */
export function bucketsFor(bytes: number): number {
  return Math.max(BUCKETS_AT_LEAST, bytes / BUCKET_BYTES);
}

export class OpenMembers {
  /** The record of the collection: it moves with the entry of its key. */
  record: number;
  /** The entry, if no key has it any more: it is freed when all is written. */
  orphan = NONE;
  isDone = false;
  private readonly kind: Kind;
  private place = 0;
  private readonly early = new IntegerSet();

  constructor(
    private readonly engine: Engine,
    db: Database,
    e: number,
    /** The index of its database. */
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    this.record = db.record(e);
    this.kind = db.kind(e);
    writer.startMembers(db, e);
  }

  get heldBytes(): number {
    return this.writer.pendingBytes;
  }

  /** Writes about so many bytes more, or stops earlier after looking at many buckets. */
  piece(bytes: number): void {
    const { engine, record, writer } = this;
    const enough = writer.pendingBytes + bytes;
    let buckets = bucketsFor(bytes);
    while (!this.isDone && writer.pendingBytes < enough && --buckets >= 0) {
      const next = engine.tables.scan(record, this.place, this.visit);
      this.place = next;
      this.isDone = next === 0;
    }
  }

  private readonly visit = (m: number): void => {
    if (this.isAhead(m) && !this.early.delete(m)) this.write(m);
  };

  private write(m: number): void {
    this.writer.member(this.engine.values, this.kind, m);
  }

  private isAhead(m: number): boolean {
    const hash = this.engine.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + HASH];
    return !this.isDone && reverse(hash) >>> 0 >= reverse(this.place) >>> 0;
  }

  /** Called before a member is changed. */
  changing(m: number): void {
    if (!this.isAhead(m) || this.early.has(m)) return;
    this.write(m);
    this.early.add(m);
  }

  /** Called after a member was added. */
  added(m: number): void {
    if (this.isAhead(m)) this.early.add(m);
  }

  /** Called before a member is removed. */
  removing(m: number): void {
    this.changing(m);
    this.early.delete(m);
  }

  /** Called when a member has moved to another address. */
  moved(m: number, to: number): void {
    if (this.early.delete(m)) this.early.add(to);
  }
}

export type OpenValue = OpenMembers | OpenStream;

/** All values that are open, in the order in which they are sent. */
export class OpenValues implements MemberGuard, StreamGuard {
  private readonly queue: OpenValue[] = [];
  private readonly byRecord = new Map<number, OpenValue>();
  /** Groups of open streams, and whose consumers are whose. Those that are written stay, and do nothing any more. */
  private readonly groups = new Map<number, OpenGroup>();
  private readonly byConsumer = new Map<number, OpenGroup>();

  constructor(private readonly engine: Engine) {}

  /** The value whose turn it is. */
  get first(): OpenValue | undefined {
    return this.queue[0];
  }

  get heldBytes(): number {
    let sum = 0;
    for (const { heldBytes } of this.queue) sum += heldBytes;
    return sum;
  }

  open(value: OpenValue): void {
    this.queue.push(value);
    this.byRecord.set(value.record, value);
    if (value instanceof OpenStream) for (const group of value.groups) this.openGroup(group);
    this.guard(this);
  }

  private openGroup(group: OpenGroup): void {
    this.groups.set(group.g, group);
    for (const c of group.consumers.keys()) this.byConsumer.set(c, group);
  }

  private guard(guard: this | null): void {
    const { members, streams } = this.engine.values;
    members.guard = streams.nodes.guard = guard;
  }

  /** Ends the first value: it is written, or no longer wanted. */
  close(): void {
    const value = this.queue.shift();
    if (value === undefined) throw new Error('no value is open');
    const { engine } = this;
    this.byRecord.delete(value.record);
    if (value instanceof OpenStream) value.close();
    if (this.queue.length === 0) this.rest();
    const { orphan, record } = value;
    if (orphan !== NONE) engine.lazyFree.take(orphan, kindOf(engine.arena, orphan), record);
  }

  private rest(): void {
    this.guard(null);
    this.groups.clear();
    this.byConsumer.clear();
  }

  closeAll(): void {
    while (this.queue.length > 0) this.close();
  }

  /** Keeps an entry that is about to be freed until its value is written. */
  keeps(e: number, record: number): boolean {
    const value = this.byRecord.get(record);
    if (value === undefined) return false;
    value.orphan = e;
    return true;
  }

  recordMoved(from: number, to: number): void {
    const value = this.byRecord.get(from);
    if (value === undefined) return;
    this.byRecord.delete(from);
    this.byRecord.set((value.record = to), value);
  }

  // ── members ─────────────────────────────────────────────────────────────────

  private members(t: number): OpenMembers | null {
    const value = this.byRecord.get(t);
    return value instanceof OpenMembers ? value : null;
  }

  memberAdded(t: number, m: number): void {
    this.members(t)?.added(m);
  }

  memberChanging(t: number, m: number): void {
    this.members(t)?.changing(m);
  }

  memberRemoving(t: number, m: number): void {
    this.members(t)?.removing(m);
  }

  memberMoved(t: number, m: number, to: number): void {
    this.members(t)?.moved(m, to);
  }

  // ── nodes and groups of streams ─────────────────────────────────────────────

  private stream(r: number): OpenStream | null {
    const value = this.byRecord.get(r);
    return value instanceof OpenStream ? value : null;
  }

  nodeAdded(r: number, node: number): void {
    this.stream(r)?.nodeAdded(node);
  }

  nodeChanging(r: number, node: number): void {
    this.stream(r)?.nodeChanging(node);
  }

  nodeRemoving(r: number, node: number): boolean {
    return this.stream(r)?.nodeRemoving(node) ?? false;
  }

  pendingAdded(c: number, p: number): void {
    this.byConsumer.get(c)?.added(p);
  }

  pendingChanging(c: number, p: number): void {
    this.byConsumer.get(c)?.changing(p);
  }

  pendingRemoving(c: number, p: number): void {
    this.byConsumer.get(c)?.removing(p);
  }

  consumerAdded(g: number, c: number): void {
    const group = this.groups.get(g);
    if (group === undefined) this.byConsumer.delete(c);
    else this.byConsumer.set(c, group);
  }

  groupRemoving(g: number): boolean {
    return this.groups.get(g)?.leaving() ?? false;
  }
}
