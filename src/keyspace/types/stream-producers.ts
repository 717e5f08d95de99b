/**
 * The idempotent producers of a stream (XADD IDMP): for each producer, the IDs under which its recent messages were
 * added.
 *
 *   state      │ duration │ max size │ added │ duplicates │ producers by name │ tracked │      allocated on demand
 *   producer   │ records by idempotent ID ┃ oldest │ newest │ meta │ lens │ 0 │ name │
 *   record     │ stream ID                ┃ next   │ -      │ meta │ lens │ 0 │ idempotent ID │
 *
 * A record expires `duration` seconds after the time in its stream ID. There is no background task: a producer drops
 * its expired records when it is used, and each new record also cleans one other producer.
 *
 * Variables: `e` is the entry of the stream's key and `r` its record, `s` the state, `p` a producer, and `m` a record.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { Mover, Position } from '../memory/mover.js';
import { IDMP_DEFAULT, type TypeLimits } from './limits.js';
import { recordOf } from './record.js';
import { allocateNamed } from './stream-groups.js';
import { StreamId } from './stream-id.js';
import type { Members } from './structures/members.js';
import { IndexCursor, type OrderedIndex } from './structures/ordered-index.js';
import type { StreamNodes } from './structures/stream-nodes.js';

/** The word of a stream's record that holds the address of its state. */
const R_STATE = 24;
/** Offsets in the state, in 8-byte units. */
const FIELDS = { durationSeconds: 0, maxSize: 1, added: 2, duplicates: 3, tracked: 6 } as const;
const PRODUCERS = 4;
const STATE_BYTES = 56;
/** The size of the part before ┃, in 8-byte units. */
const PREFIX = 2;
const OLDEST = 0;
const NEWEST = 1;
const NEXT = 0;
/** The approximate size of a producer or a record, for MEMORY USAGE. */
const TYPICAL_BYTES = 64;

export type IdmpField = keyof typeof FIELDS;

export class StreamProducers {
  private readonly indexes: OrderedIndex;
  private readonly cursor = new IndexCursor();
  private readonly id = new StreamId();

  constructor(
    private readonly arena: Arena,
    private readonly nodes: StreamNodes,
    private readonly members: Members,
    private readonly limits: TypeLimits,
  ) {
    this.indexes = nodes.indexes;
  }

  private word(m: number, at: number): number {
    return this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + at];
  }

  private setWord(m: number, at: number, x: number): void {
    this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + at] = x;
  }

  private read(s: number, field: IdmpField): number {
    if (s !== 0) return this.arena.f64[s >>> SEG_SHIFT][(s & SEG_MASK) + FIELDS[field]];
    return field === 'durationSeconds' || field === 'maxSize' ? IDMP_DEFAULT : 0;
  }

  private write(s: number, field: IdmpField, n: number): void {
    this.arena.f64[s >>> SEG_SHIFT][(s & SEG_MASK) + FIELDS[field]] = n;
  }

  private stateOf(e: number): number {
    return this.word(recordOf(this.arena, e), R_STATE);
  }

  private ensureState(r: number): number {
    if (this.word(r, R_STATE) !== 0) return this.word(r, R_STATE);
    const s = this.arena.alloc(STATE_BYTES);
    for (let i = 0; i < STATE_BYTES / 4; i++) this.setWord(s, i, 0);
    this.write(s, 'durationSeconds', IDMP_DEFAULT);
    this.write(s, 'maxSize', IDMP_DEFAULT);
    this.setWord(r, R_STATE, s);
    this.nodes.extrasCount++;
    return s;
  }

  // ── settings and counters ─────────────────────────────────────────────────

  hasState(e: number): boolean {
    return this.stateOf(e) !== 0;
  }

  get(e: number, field: IdmpField): number {
    return this.read(this.stateOf(e), field);
  }

  set(e: number, field: IdmpField, n: number): void {
    if (this.get(e, field) !== n) this.write(this.ensureState(recordOf(this.arena, e)), field, n);
  }

  /** Gives a new stream the configured duration and size. */
  adoptLimits(e: number): void {
    this.set(e, 'durationSeconds', this.limits.streamIdmpDuration);
    this.set(e, 'maxSize', this.limits.streamIdmpMaxsize);
  }

  count(e: number): number {
    return this.hasState(e) ? this.indexes.count(this.stateOf(e) + PRODUCERS) : 0;
  }

  // ── records ───────────────────────────────────────────────────────────────

  /** Reads the stream ID of a message that the producer has already sent. Returns false if there is none. */
  find(e: number, producer: Slice, iid: Slice, out: StreamId, now: number): boolean {
    const s = this.stateOf(e);
    const p = s === 0 ? 0 : this.indexes.find(s + PRODUCERS, 0, producer);
    if (p === 0 || this.expireProducer(s, p, now)) return false;
    const m = this.indexes.find(p - PREFIX, 0, iid);
    if (m !== 0) this.idOf(m, out);
    return m !== 0;
  }

  /** Remembers a message, and forgets the producer's oldest one if it has too many. Does not update `added`. */
  record(e: number, producer: Slice, iid: Slice, id: StreamId): void {
    this.recordIn(this.ensureState(recordOf(this.arena, e)), producer, iid, id);
  }

  private recordIn(s: number, producer: Slice, iid: Slice, id: StreamId): void {
    const { arena, indexes } = this;
    let p = indexes.find(s + PRODUCERS, 0, producer);
    if (p === 0) indexes.insert(s + PRODUCERS, (p = allocateNamed(arena, producer, PREFIX)), producer);
    // A primary whose record has expired sends the same ID again. The older records have then expired too.
    while (indexes.find(p - PREFIX, 0, iid) !== 0 || indexes.count(p - PREFIX) >= this.read(s, 'maxSize'))
      this.dropOldest(s, p);
    const m = allocateNamed(arena, iid, PREFIX);
    this.nodes.writeId(m - PREFIX, 0, id);
    indexes.insert(p - PREFIX, m, iid);
    if (this.word(p, OLDEST) === 0) this.setWord(p, OLDEST, m);
    else this.setWord(this.word(p, NEWEST), NEXT, m);
    this.setWord(p, NEWEST, m);
    this.write(s, 'tracked', this.read(s, 'tracked') + 1);
  }

  private dropOldest(s: number, p: number): void {
    const m = this.word(p, OLDEST);
    this.setWord(p, OLDEST, this.word(m, NEXT));
    this.indexes.remove(p - PREFIX, m);
    this.arena.free(m - PREFIX);
    this.write(s, 'tracked', this.read(s, 'tracked') - 1);
  }

  /** Drops the expired records of a producer. Returns true if none remain, which also frees the producer. */
  private expireProducer(s: number, p: number, now: number): boolean {
    const expiredUntil = now - this.read(s, 'durationSeconds') * 1000;
    while (this.word(p, OLDEST) !== 0 && this.idOf(this.word(p, OLDEST), this.id).ms <= expiredUntil)
      this.dropOldest(s, p);
    if (this.word(p, OLDEST) !== 0) return false;
    this.indexes.remove(s + PRODUCERS, p);
    this.arena.free(p - PREFIX);
    return true;
  }

  /** Drops the expired records of one producer. Successive values of `turn` select each in rotation. */
  expireOne(e: number, turn: number, now: number): void {
    const count = this.count(e);
    const s = this.stateOf(e);
    if (count > 0) this.expireProducer(s, this.indexes.seekPosition(s + PRODUCERS, turn % count, this.cursor), now);
  }

  /** Drops all expired records. With a `now` of Infinity, drops all records. */
  expireAll(e: number, now: number): void {
    for (let i = this.count(e) - 1; i >= 0; i--) this.expireOne(e, i, now);
  }

  // ── iteration ─────────────────────────────────────────────────────────────

  *producers(e: number): Generator<number> {
    yield* this.producersOf(this.stateOf(e));
  }

  private *producersOf(s: number): Generator<number> {
    const cursor = new IndexCursor();
    if (s !== 0)
      for (let p = this.indexes.first(s + PRODUCERS, cursor); p !== 0; p = this.indexes.next(cursor)) yield p;
  }

  /** Yields the records of a producer, oldest first. */
  *records(p: number): Generator<number> {
    for (let m = this.word(p, OLDEST); m !== 0; m = this.word(m, NEXT)) yield m;
  }

  recordCount(p: number): number {
    return this.indexes.count(p - PREFIX);
  }

  /** Points `out` at the name of a producer or at the idempotent ID of a record. */
  name(m: number, out: Slice): Slice {
    this.members.key(m, out);
    return out;
  }

  idOf(m: number, out: StreamId): StreamId {
    return this.nodes.readId(m - PREFIX, 0, out);
  }

  // ── operations on a record (values.ts) ────────────────────────────────────

  freeEffort(r: number): number {
    return this.read(this.word(r, R_STATE), 'tracked');
  }

  /** Frees about `budget` records. Returns true once the state is freed. */
  clearSome(r: number, budget: number): boolean {
    const s = this.word(r, R_STATE);
    if (s === 0) return true;
    for (let left = budget; this.indexes.count(s + PRODUCERS) > 0; ) {
      if (left <= 0) return false;
      const p = this.indexes.last(s + PRODUCERS, this.cursor);
      left -= this.recordCount(p);
      this.expireProducer(s, p, Number.POSITIVE_INFINITY);
    }
    this.arena.free(s);
    this.setWord(r, R_STATE, 0);
    this.nodes.extrasCount--;
    return true;
  }

  copy(from: number, to: number): void {
    const source = this.word(from, R_STATE);
    if (source === 0) return;
    const s = this.ensureState(to);
    const [producer, iid] = [new Slice(), new Slice()];
    for (const field of ['durationSeconds', 'maxSize', 'added', 'duplicates'] as const)
      this.write(s, field, this.read(source, field));
    for (const p of this.producersOf(source))
      for (const m of this.records(p))
        this.recordIn(s, this.name(p, producer), this.name(m, iid), this.idOf(m, this.id));
  }

  memory(r: number): number {
    const s = this.word(r, R_STATE);
    return s === 0 ? 0 : STATE_BYTES + (this.indexes.count(s + PRODUCERS) + this.read(s, 'tracked')) * TYPICAL_BYTES;
  }

  relocate(r: number, mover: Mover, at: Position): boolean {
    const { indexes } = this;
    const s = mover.moveAt(r, R_STATE);
    if (s === 0) return true;
    return indexes.relocate(s + PRODUCERS, mover, at, (old, inner) => {
      const p = indexes.relocateBlock(s + PRODUCERS, old, PREFIX, mover);
      if (inner.key === null) this.relocateRecords(p, mover);
      return indexes.relocate(p - PREFIX, mover, inner);
    });
  }

  /** The records are linked in one direction, so they move in one step. `maxSize` limits their number. */
  private relocateRecords(p: number, mover: Mover): void {
    for (let before = p, link = OLDEST; this.word(before, link) !== 0; link = NEXT) {
      const m = this.indexes.relocateBlock(p - PREFIX, this.word(before, link), PREFIX, mover);
      this.setWord(before, link, m);
      if (this.word(m, NEXT) === 0) this.setWord(p, NEWEST, m);
      before = m;
    }
  }
}
