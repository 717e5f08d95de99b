/**
 * A snapshot without fork: all keys as they are at one moment, written little by little while commands go on.
 *
 *   cursor ──▶ the next buckets' keys that are not emitted ──▶ writer ──▶ whoever takes its bytes
 *   a key is about to be changed ──▶ emitted at once, before ──▶ writer
 *                                                                ▲
 *              while a huge value goes out in pieces: ──▶ beside ┤ behind it
 *   a very big collection is about to be changed ──▶ opened ─────┘ and goes out member by member (open-value.ts), a
 *                                                                  stream node by node (streams/open-stream.ts)
 *
 * The moment is that of the constructor: the snapshot has exactly the keys that the engine holds then, with expired
 * ones that no client has met, as Redis writes them. Which keys are emitted is one bit of each (keyspace/snapshot-scan.ts);
 * keys come in no order, and a SELECTDB stands wherever the database changes. SWAPDB and flushes exchange whole
 * databases: the snapshot follows the keys, not the index.
 *
 * The price against a fork: the first command that changes a value waits until it is written, once per snapshot, except
 * for very big sets, hashes, sorted sets and streams; and keys emitted ahead of the cursor wait in the writer until
 * they are taken.
 */
import Denque from 'denque';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import { hasMembers, type Kind, NONE, STREAM } from '../keyspace/entry.js';
import type { SnapshotScan, SnapshotGuard, SnapshotProgress } from '../keyspace/snapshot-scan.js';
import { bucketsFor, OpenMembers, type OpenValue, OpenValues } from './open-value.js';
import { OpenStream } from './streams/open-stream.js';
import type { EntryPieces, KeyWriter } from './key-writer.js';

/** Nothing is selected yet. */
const NO_DATABASE = -1;

/** The sizes of a database at the beginning: hints for the loader. */
interface Census {
  readonly keys: number;
  readonly mortals: number;
}

/** Bytes that are made between two looks at the clock. Code that runs for the first time makes one in 3 ms. */
const PIECE_BYTES = 4096;
/** Bytes from which on keys that wait are put aside: a buffer that doubled again and again would be copied at once. */
const PARKED_BYTES = 48 * 1024;

type State = 'running' | 'done' | 'cancelled';

export class Snapshot implements SnapshotGuard {
  state: State = 'running';
  private keys = 0;
  private keysAhead = 0;
  private peakBytes = 0;
  private readonly census: readonly Census[];
  private readonly walk: SnapshotScan;
  /** The number of keys at the end of the walk's last stretch that are not emitted yet; 0 between steps. */
  private foundLeft = 0;
  private selected = NO_DATABASE;
  /** The huge value that is being written in pieces, and the keys that have to wait for its end. */
  private pieces: EntryPieces | null = null;
  private huge = NONE;
  private readonly beside: KeyWriter;
  private readonly open: OpenValues;
  /** True once the first open value is partly written: nothing else may come between. */
  private isInside = false;
  private selectedBeside = NO_DATABASE;
  /** Earlier bytes of `beside`. */
  private readonly parked: Uint8Array[] = [];
  /** Bytes that have waited, and come next: piece by piece, as they may be many. */
  private readonly due = new Denque<Uint8Array>();
  /** Sum of the parked and the due ones. */
  private waitingBytes = 0;

  constructor(
    private readonly engine: Engine,
    private readonly writer: KeyWriter,
    aux: readonly (readonly [name: string, value: string])[],
  ) {
    this.beside = writer.beside();
    this.open = new OpenValues(engine);
    this.census = takeCensus(engine);
    this.walk = engine.beginSnapshot(this);
    writer.begin(aux);
  }

  get progress(): SnapshotProgress {
    const { census, keys, keysAhead, peakBytes } = this;
    const keysAtBegin = census.reduce((sum, each) => sum + each.keys, 0);
    return { keys, keysAtBegin, keysAhead, peakBytes };
  }

  /** Bytes that wait to be taken, or for a huge value to be complete. */
  get heldBytes(): number {
    return this.writer.pendingBytes + this.beside.pendingBytes + this.waitingBytes + this.open.heldBytes;
  }

  /** Steps until about `bytes` wait in the writer or all is written, as long as there is time. */
  run(bytes: number, isOutOfTime: () => boolean): 'more' | 'done' {
    const { writer } = this;
    for (;;) {
      const state = this.advance(Math.min(bytes, writer.pendingBytes + PIECE_BYTES));
      if (state === 'more' && writer.pendingBytes < bytes && !isOutOfTime()) continue;
      this.putBack();
      return state;
    }
  }

  /**
   * Writes until about `bytes` wait in the writer, all is written, or so much was looked at that it is time to stop.
   */
  step(bytes: number): 'more' | 'done' {
    const state = this.advance(bytes);
    this.putBack();
    return state;
  }

  private advance(bytes: number): 'more' | 'done' {
    const { walk, writer } = this;
    if (this.state !== 'running') return 'done';
    let buckets = bucketsFor(bytes);
    while (writer.pendingBytes < bytes) {
      const { first } = this.open;
      if (!this.due.isEmpty()) this.passDue(bytes - writer.pendingBytes);
      else if (this.pieces !== null) this.goOn(this.pieces, bytes - writer.pendingBytes);
      else if (first !== undefined) {
        this.goOnOpen(first, bytes - writer.pendingBytes);
        if (!first.isDone) return 'more';
      } else if (this.foundLeft > 0) this.emitFound(bytes);
      else if (buckets <= 0) return 'more';
      else if (walk.next()) {
        buckets -= walk.positionCount;
        this.foundLeft = walk.foundCount;
      } else {
        writer.end();
        this.leave('done');
        return 'done';
      }
    }
    return 'more';
  }

  /** Breaks off. The bytes in the writer are no complete file. */
  cancel(): void {
    if (this.state === 'running') this.leave('cancelled');
  }

  private leave(state: State): void {
    this.state = state;
    this.pieces = null;
    this.due.clear();
    this.parked.length = this.waitingBytes = 0;
    this.open.closeAll();
    this.engine.endSnapshot(this.walk, state === 'done');
  }

  // ── keys in their turn ────────────────────────────────────────────────────

  /** Emits keys that the walk has found, until `bytes` wait or a huge one is begun. */
  private emitFound(bytes: number): void {
    const { writer } = this;
    const { found, foundCount, database, index } = this.walk;
    while (this.foundLeft > 0 && writer.pendingBytes < bytes) {
      const e = found[foundCount - this.foundLeft--];
      if (writer.isHuge(database, e)) return this.begin(database, index, e);
      this.emit(database, index, e, writer);
    }
  }

  /** Leaves keys that were found and not emitted to be met again: commands may move them before the next step. */
  private putBack(): void {
    if (this.foundLeft > 0) this.walk.rewind();
    this.foundLeft = 0;
  }

  private begin(db: Database, index: number, e: number): void {
    if (this.isVeryBig(e)) return this.openValue(db, index, e);
    this.select(index);
    db.putMark(e);
    this.keys++;
    this.huge = e;
    this.pieces = this.writer.startEntry(this.engine.database(index), e);
  }

  private goOn(pieces: EntryPieces, bytes: number): void {
    if (!pieces.piece(bytes)) return;
    this.pieces = null;
    this.huge = NONE;
    this.letIn();
  }

  /** Writes the keys that had to wait for the end of a value in pieces. */
  private letIn(): void {
    if (this.selectedBeside === NO_DATABASE) return;
    for (const bytes of this.parked.splice(0)) this.due.push(bytes);
    this.pass(this.beside);
    this.selected = this.selectedBeside;
    this.selectedBeside = NO_DATABASE;
  }

  /** Makes the bytes of another writer the next ones of the file. */
  private pass(from: KeyWriter): void {
    if (this.due.isEmpty() && from.pendingBytes < PARKED_BYTES) this.writer.append(from.lend());
    else this.due.push(this.hold(from));
  }

  private hold(from: KeyWriter): Uint8Array {
    this.waitingBytes += from.pendingBytes;
    return from.take();
  }

  private passDue(wanted: number): void {
    const bytes = this.due.shift() as Uint8Array;
    const length = Math.min(bytes.length, Math.max(wanted, PIECE_BYTES));
    this.writer.append(bytes.subarray(0, length));
    this.waitingBytes -= length;
    if (length < bytes.length) this.due.unshift(bytes.subarray(length));
    else if (this.due.isEmpty() && !this.isInside) this.letIn();
  }

  // ── keys that cannot wait ─────────────────────────────────────────────────

  willChange(db: Database, e: number): void {
    const index = db.snapshotIndex;
    if (e === this.huge && this.pieces !== null) this.finish(this.pieces);
    if (db.isMarked(e)) return;
    this.keysAhead++;
    if (this.isVeryBig(e)) return this.openValue(db, index, e);
    const writer = this.pieces === null && !this.isInside && this.due.isEmpty() ? this.writer : this.beside;
    if (!writer.isHuge(this.engine.database(index), e)) this.emit(db, index, e, writer);
    else writer.hastily(() => this.emit(db, index, e, writer));
    if (this.beside.pendingBytes >= PARKED_BYTES) this.parked.push(this.hold(this.beside));
    this.peakBytes = Math.max(this.peakBytes, this.heldBytes);
  }

  private finish(pieces: EntryPieces): void {
    this.writer.hastily(() => this.goOn(pieces, Number.POSITIVE_INFINITY));
  }

  // ── very big values ───────────────────────────────────────────────────────

  private isVeryBig(e: number): boolean {
    const db = this.engine.database(0);
    const kind = db.kind(e);
    if (kind === STREAM) return this.writer.isHuge(db, e);
    return hasMembers(kind) && this.engine.values.members.count(db.record(e)) > this.writer.openAbove;
  }

  private openValue(db: Database, index: number, e: number): void {
    const writer = this.writer.beside();
    const { keys, mortals } = this.census[index];
    db.putMark(e);
    this.keys++;
    writer.selectDatabase(index, keys, mortals);
    const Open = this.engine.database(0).kind(e) === STREAM ? OpenStream : OpenMembers;
    this.open.open(new Open(this.engine, this.engine.database(index), e, index, writer));
  }

  private goOnOpen(value: OpenValue, bytes: number): void {
    this.isInside = true;
    value.piece(bytes);
    this.pass(value.writer);
    if (!value.isDone) return;
    this.isInside = false;
    this.selected = value.index;
    this.open.close();
    this.letIn();
  }

  keeps(e: number, kind: Kind, record: number): boolean {
    return (hasMembers(kind) || kind === STREAM) && this.open.keeps(e, record);
  }

  recordMoved(from: number, to: number): void {
    this.open.recordMoved(from, to);
  }

  // ── writing ───────────────────────────────────────────────────────────────

  /** Writes a key. `db` need not be its own: all databases read entries from the same arena. */
  private emit(db: Database, index: number, e: number, writer: KeyWriter): void {
    if (writer === this.writer) this.select(index);
    else this.selectBeside(index);
    db.putMark(e);
    this.keys++;
    writer.entry(this.engine.database(index), e);
  }

  private select(index: number): void {
    if (this.selected === index) return;
    this.selected = index;
    this.writer.selectDatabase(index, this.census[index].keys, this.census[index].mortals);
  }

  private selectBeside(index: number): void {
    if (this.selectedBeside === index) return;
    this.selectedBeside = index;
    this.beside.selectDatabase(index, this.census[index].keys, this.census[index].mortals);
  }
}

function takeCensus(engine: Engine): Census[] {
  const census: Census[] = [];
  for (let i = 0; i < engine.databaseCount; i++) {
    const { size, volatileCount } = engine.database(i);
    census.push({ keys: size, mortals: volatileCount });
  }
  return census;
}
