/**
 * Writes a large set, hash or sorted set into a snapshot member by member while clients keep changing it. A value that
 * is being written in this way is called an open value. Writing a million members at once would block the server for
 * about 0.3 s.
 *
 *   hashes, bits reversed   0 ────────────── cursor ─────────────────── 2³²
 *                             written          │ not yet, except `early`
 *
 * The iteration works like SSCAN: whether the cursor has passed a member depends only on its hash, even if buckets
 * split or merge. A member ahead of the cursor is written just before it is changed or removed. Those members and newly
 * added ones are recorded in `early` and skipped later. So each member that existed at the start is written exactly
 * once, and the count written at the start stays correct.
 *
 * Several values can be open, each with its own writer, but only one at a time is copied to the output.
 */
import type { Engine } from '../keyspace/engine.js';
import { HASH, hasMembers, type MemberKind, NONE, SEG_MASK, SEG_SHIFT } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { IntegerSet } from '../keyspace/scratch.js';
import { reverse } from '../keyspace/buckets.js';
import type { ModuleType } from '../keyspace/types/modules/module-type.js';
import { kindOf } from '../keyspace/types/record.js';
import type { StreamGuard } from '../keyspace/types/stream-guard.js';
import type { MemberGuard } from '../keyspace/types/structures/members.js';
import { OpenList } from './open-list.js';
import { OpenString } from './open-string.js';
import type { OpenGroup } from './streams/open-group.js';
import { OpenStream } from './streams/open-stream.js';
import type { ChunkedEntry, KeyWriter } from './key-writer.js';

/**
 * Each visited bucket counts as BUCKET_BYTES against the byte budget of a step. A step may always visit MIN_BUCKETS
 * buckets, however small its budget is.
 */
const BUCKET_BYTES = 8;
const MIN_BUCKETS = 256;

/**
 * Returns the maximum number of buckets to visit in a step. The limit bounds the time spent on buckets that have
 * nothing to write.
 */
export function bucketsFor(bytes: number): number {
  return Math.max(MIN_BUCKETS, bytes / BUCKET_BYTES);
}

export class OpenMembers {
  /** The address of the collection's header record. The address changes when the key's entry moves in memory. */
  record: number;
  /**
   * If the key has been deleted or overwritten, this is its old entry, which is freed once the value has been written.
   * Otherwise NONE.
   */
  orphan = NONE;
  isDone = false;
  private readonly kind: MemberKind;
  private cursor = 0;
  private readonly early = new IntegerSet();

  constructor(
    private readonly engine: Engine,
    db: Database,
    e: number,
    /** The database index. */
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    const kind = db.kind(e);
    if (!hasMembers(kind)) throw new Error(`values of kind ${kind} cannot be written member by member`);
    this.record = db.record(e);
    this.kind = kind;
    writer.startMembers(db, e);
  }

  get heldBytes(): number {
    return this.writer.pendingBytes;
  }

  /** Writes about `bytes` more bytes, or fewer if the bucket limit is reached first. */
  writeChunk(bytes: number): void {
    const { engine, record, writer } = this;
    const target = writer.pendingBytes + bytes;
    let buckets = bucketsFor(bytes);
    while (!this.isDone && writer.pendingBytes < target && --buckets >= 0) {
      const next = engine.tables.scan(record, this.cursor, this.visit);
      this.cursor = next;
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
    return !this.isDone && reverse(hash) >>> 0 >= reverse(this.cursor) >>> 0;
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

/** A module value whose type tracks the changes itself (`ModuleType.freeze`). The fields are as in `OpenMembers`. */
export class OpenModuleValue {
  record: number;
  orphan = NONE;
  isDone = false;
  readonly type: ModuleType;
  readonly close: () => void;
  private readonly entry: ChunkedEntry;

  constructor(
    engine: Engine,
    db: Database,
    e: number,
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    this.record = db.record(e);
    this.type = engine.values.modules.typeAt(this.record);
    this.close = this.type.freeze!(this.record);
    this.entry = writer.startEntry(db, e);
  }

  get heldBytes(): number {
    return this.writer.pendingBytes;
  }

  writeChunk(bytes: number): void {
    this.isDone = this.entry.writeChunk(bytes);
  }
}

export type OpenValue = OpenMembers | OpenList | OpenString | OpenStream | OpenModuleValue;

/** The large values that a snapshot is writing incrementally, in output order. */
export class OpenValues implements MemberGuard, StreamGuard {
  private readonly queue: OpenValue[] = [];
  private readonly byRecord = new Map<number, OpenValue>();
  /**
   * These two maps find the `OpenGroup` for a group address or a consumer address. A group that has been fully written
   * stays in the maps but ignores further changes.
   */
  private readonly groups = new Map<number, OpenGroup>();
  private readonly byConsumer = new Map<number, OpenGroup>();

  constructor(private readonly engine: Engine) {}

  /** The value that is output next. */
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
    const released = this.engine.values.streams.groups.releasedOwner(group.g);
    if (released !== 0) this.byConsumer.set(released, group);
  }

  private guard(guard: this | null): void {
    const { lists, members, streams } = this.engine.values;
    members.guard = streams.nodes.guard = lists.lists.nodes.guards = guard;
  }

  /** Removes the first value, after it has been written or the snapshot has been cancelled. */
  close(): void {
    const value = this.queue.shift();
    if (value === undefined) throw new Error('no value is open');
    const { engine } = this;
    this.byRecord.delete(value.record);
    if ('close' in value) value.close();
    if (this.queue.length === 0) this.reset();
    const { orphan, record } = value;
    if (orphan !== NONE) engine.lazyFree.take(orphan, kindOf(engine.arena, orphan), record);
  }

  private reset(): void {
    this.guard(null);
    this.groups.clear();
    this.byConsumer.clear();
  }

  closeAll(): void {
    while (this.queue.length > 0) this.close();
  }

  /**
   * Defers freeing entry `e` until its value has been written. Returns false if the value is not being written
   * incrementally.
   */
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
    if (value instanceof OpenModuleValue) value.type.frozenMoved?.(from, to);
  }

  list(r: number): OpenList | null {
    const value = this.byRecord.get(r);
    return value instanceof OpenList ? value : null;
  }

  string(e: number): OpenString | null {
    const value = this.byRecord.get(e);
    return value instanceof OpenString ? value : null;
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

  // ── stream nodes and consumer groups ────────────────────────────────────────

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
    return this.groups.get(g)?.groupRemoving() ?? false;
  }
}
