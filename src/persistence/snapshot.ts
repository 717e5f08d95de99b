/**
 * A point-in-time snapshot without fork. Keys are written incrementally while commands keep running.
 *
 *   scan ──▶ unmarked keys in the next buckets ──▶ writer ──▶ file or sockets
 *   a key is about to change ──▶ written first ──▶ writer
 *                                                     ▲
 *      while a huge value is being written: ──▶ side ─┤ appended after that value
 *        a large value is about to change ──▶ opened ─┘ and written by member (open-value.ts), by node (open-list.ts,
 *                                                       streams/open-stream.ts) or by page (open-string.ts)
 *
 * The snapshot contains exactly the keys that exist when it is constructed. As in Redis, that includes expired keys
 * that have not been deleted yet. One bit per key marks it as written (keyspace/snapshot-scan.ts). Keys come in no
 * particular order, with a SELECTDB at every change of database. The snapshot tracks databases by identity rather than
 * by index, so SWAPDB and flushes do not affect it.
 *
 * Compared with fork, this design has two costs. First, a command that changes an unwritten value has to wait until the
 * value is written, unless it is large enough to be opened. Second, keys that are written ahead of the scan stay in
 * memory until the caller takes the output.
 */
import Denque from 'denque';
import type { Heap } from '../base/host.js';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import {
  hasMembers,
  type Kind,
  MODULE,
  NONE,
  STREAM,
  STRING_EMBSTR,
  TYPE_HASH,
  TYPE_LIST,
  TYPE_MODULE,
  TYPE_SET,
  TYPE_STREAM,
  TYPE_STRING,
  TYPE_ZSET,
  type ValueType,
} from '../keyspace/entry.js';
import type { SnapshotScan, SnapshotGuard, SnapshotProgress } from '../keyspace/snapshot-scan.js';
import { OpenList } from './open-list.js';
import { OpenString } from './open-string.js';
import { bucketsFor, OpenMembers, OpenModuleValue, type OpenValue, OpenValues } from './open-value.js';
import { OpenStream } from './streams/open-stream.js';
import type { ChunkedEntry, KeyWriter } from './key-writer.js';

/** The value of `selected` and `selectedInSide` before a database has been selected. */
const NO_DATABASE = -1;

/** The size of a database when the snapshot started, written as a hint for the loader. */
interface DatabaseSize {
  readonly keys: number;
  readonly volatileKeys: number;
}

/** The number of bytes written between two clock checks. Writing them takes about 3 ms before the JIT has warmed up. */
const CHUNK_BYTES = 4096;
/**
 * When the side writer holds this many bytes, they are moved to `parked`. Otherwise its buffer would keep doubling, and
 * copying a large buffer causes a long pause.
 */
const PARKED_BYTES = 48 * 1024;

/** The estimated heap usage in bytes, per consumer group and per consumer, of writing a stream incrementally. */
const OPEN_GROUP_BYTES = 4096;
const OPEN_CONSUMER_BYTES = 640;

/** The number of elements or nodes from which the size of a collection is estimated. */
const SIZE_SAMPLES = 16;

const OPEN_CLASSES: Record<ValueType, new (...args: ConstructorParameters<typeof OpenMembers>) => OpenValue> = {
  [TYPE_STRING]: OpenString,
  [TYPE_LIST]: OpenList,
  [TYPE_SET]: OpenMembers,
  [TYPE_ZSET]: OpenMembers,
  [TYPE_HASH]: OpenMembers,
  [TYPE_STREAM]: OpenStream,
  [TYPE_MODULE]: OpenModuleValue,
};

type State = 'running' | 'done' | 'cancelled';

export class Snapshot implements SnapshotGuard {
  state: State = 'running';
  private keys = 0;
  private keysAhead = 0;
  private peakBytes = 0;
  private readonly sizes: readonly DatabaseSize[];
  private readonly scan: SnapshotScan;
  /** The number of keys in the scan's current batch that have not been written yet. Always 0 between steps. */
  private foundLeft = 0;
  private selected = NO_DATABASE;
  /**
   * The huge value that is being written in chunks, or null. Until it is complete, other keys are written to `side`.
   */
  private chunked: ChunkedEntry | null = null;
  private huge = NONE;
  private readonly side: KeyWriter;
  private readonly open: OpenValues;
  /**
   * True while the first value in `open` has been only partly copied to the output. Nothing else may be written to the
   * output until that value is complete.
   */
  private isInOpenValue = false;
  private selectedInSide = NO_DATABASE;
  /** Bytes that were moved out of the side writer and are still waiting for the huge value to be completed. */
  private readonly parked: Uint8Array[] = [];
  /**
   * Buffered bytes that come next in the output. They are copied to the writer in chunks, because copying them all at
   * once could take long.
   */
  private readonly due = new Denque<Uint8Array>();
  /** Total size of `parked` and `due`. */
  private waitingBytes = 0;

  constructor(
    private readonly engine: Engine,
    private readonly writer: KeyWriter,
    aux: readonly (readonly [name: string, value: string])[],
    private readonly heap?: Heap,
  ) {
    this.side = writer.createSideWriter();
    this.open = new OpenValues(engine);
    this.sizes = databaseSizes(engine);
    this.scan = engine.beginSnapshot(this);
    writer.begin(aux);
  }

  get progress(): SnapshotProgress {
    const { sizes, keys, keysAhead, peakBytes } = this;
    const keysAtBegin = sizes.reduce((sum, each) => sum + each.keys, 0);
    return { keys, keysAtBegin, keysAhead, peakBytes };
  }

  /** The total number of bytes that this snapshot is buffering. */
  get heldBytes(): number {
    return this.writer.pendingBytes + this.side.pendingBytes + this.waitingBytes + this.open.heldBytes;
  }

  /**
   * Writes keys until the writer holds about `bytes` bytes, the snapshot is complete, or `isOutOfTime` returns true.
   */
  run(bytes: number, isOutOfTime: () => boolean): 'more' | 'done' {
    const { writer } = this;
    for (;;) {
      const state = this.advance(Math.min(bytes, writer.pendingBytes + CHUNK_BYTES));
      if (state === 'more' && writer.pendingBytes < bytes && !isOutOfTime()) continue;
      this.rewindScan();
      return state;
    }
  }

  /**
   * Writes keys until the writer holds about `bytes` bytes, the snapshot is complete, or the limit on scanned buckets
   * is reached.
   */
  step(bytes: number): 'more' | 'done' {
    const state = this.advance(bytes);
    this.rewindScan();
    return state;
  }

  private advance(bytes: number): 'more' | 'done' {
    const { scan, writer } = this;
    if (this.state !== 'running') return 'done';
    let buckets = bucketsFor(bytes);
    while (writer.pendingBytes < bytes) {
      const { first } = this.open;
      if (!this.due.isEmpty()) this.flushDue(bytes - writer.pendingBytes);
      else if (this.chunked !== null) {
        this.continueChunked(this.chunked, bytes - writer.pendingBytes);
        if (this.chunked !== null) return 'more'; // a module type may have used up the time without any output
      } else if (first !== undefined) {
        this.continueOpen(first, bytes - writer.pendingBytes);
        if (!first.isDone) return 'more';
      } else if (this.foundLeft > 0) this.emitFound(bytes);
      else if (buckets <= 0) return 'more';
      else if (scan.next()) {
        buckets -= scan.positionCount;
        this.foundLeft = scan.foundCount;
      } else {
        writer.end();
        this.stop('done');
        return 'done';
      }
    }
    return 'more';
  }

  /** Aborts the snapshot, which leaves the output incomplete. */
  cancel(): void {
    if (this.state === 'running') this.stop('cancelled');
  }

  private stop(state: State): void {
    this.state = state;
    this.chunked = null;
    this.due.clear();
    this.parked.length = this.waitingBytes = 0;
    this.open.closeAll();
    this.engine.endSnapshot(this.scan, state === 'done');
  }

  // ── keys reached by the scan ──────────────────────────────────────────────

  /** Writes keys from the scan's current batch until the writer holds `bytes` bytes or a huge value is reached. */
  private emitFound(bytes: number): void {
    const { writer } = this;
    const { found, foundCount, database, index } = this.scan;
    while (this.foundLeft > 0 && writer.pendingBytes < bytes) {
      const e = found[foundCount - this.foundLeft--];
      if (this.isVeryBig(e)) return this.openValue(database, index, e);
      if (writer.isHuge(database, e)) return this.begin(database, index, e);
      this.emit(database, index, e, writer);
    }
  }

  /**
   * Rewinds the scan so that it finds the unwritten keys of the current batch again. Their addresses cannot be kept,
   * because commands may move the entries before the next step.
   */
  private rewindScan(): void {
    if (this.foundLeft > 0) this.scan.rewind();
    this.foundLeft = 0;
  }

  private begin(db: Database, index: number, e: number): void {
    if (db.kind(e) === STREAM) return this.emit(db, index, e, this.writer);
    this.select(index);
    db.putMark(e);
    this.keys++;
    this.huge = e;
    this.chunked = this.writer.startEntry(this.engine.database(index), e);
  }

  private continueChunked(chunked: ChunkedEntry, bytes: number): void {
    if (!chunked.writeChunk(bytes)) return;
    this.chunked = null;
    this.huge = NONE;
    this.flushSide();
  }

  /** Outputs the keys that were buffered in the side writer while a huge value was being written. */
  private flushSide(): void {
    if (this.selectedInSide === NO_DATABASE) return;
    for (const bytes of this.parked.splice(0)) this.due.push(bytes);
    this.moveToOutput(this.side);
    this.selected = this.selectedInSide;
    this.selectedInSide = NO_DATABASE;
  }

  /** Moves the bytes of another writer to the output. */
  private moveToOutput(from: KeyWriter): void {
    if (this.due.isEmpty() && from.pendingBytes < PARKED_BYTES) this.writer.append(from.lend());
    else this.due.push(this.hold(from));
  }

  private hold(from: KeyWriter): Uint8Array {
    this.waitingBytes += from.pendingBytes;
    return from.take();
  }

  private flushDue(wanted: number): void {
    const bytes = this.due.shift() as Uint8Array;
    const length = Math.min(bytes.length, Math.max(wanted, CHUNK_BYTES));
    this.writer.append(bytes.subarray(0, length));
    this.waitingBytes -= length;
    if (length < bytes.length) this.due.unshift(bytes.subarray(length));
    else if (this.due.isEmpty() && !this.isInOpenValue) this.flushSide();
  }

  // ── keys that are about to change ─────────────────────────────────────────

  willChange(db: Database, e: number): void {
    const index = db.snapshotIndex;
    if (e === this.huge && this.chunked !== null) this.finish(this.chunked);
    if (db.isMarked(e)) return;
    this.keysAhead++;
    if (this.isVeryBig(e)) return this.openValue(db, index, e);
    const writer = this.chunked === null && !this.isInOpenValue && this.due.isEmpty() ? this.writer : this.side;
    if (!writer.isHuge(this.engine.database(index), e)) this.emit(db, index, e, writer);
    else writer.withoutCompression(() => this.emit(db, index, e, writer));
    if (this.side.pendingBytes >= PARKED_BYTES) this.parked.push(this.hold(this.side));
    this.peakBytes = Math.max(this.peakBytes, this.heldBytes);
  }

  private finish(chunked: ChunkedEntry): void {
    this.writer.withoutCompression(() => this.continueChunked(chunked, Number.POSITIVE_INFINITY));
  }

  // ── open values ───────────────────────────────────────────────────────────

  private isVeryBig(e: number): boolean {
    const db = this.engine.database(0);
    const kind = db.kind(e);
    if (kind <= STRING_EMBSTR) return db.valueLength(e) > this.writer.openAboveBytes;
    if (kind === STREAM) return (this.writer.isHuge(db, e) || this.hasManyBytes(db, e)) && this.canOpenStream(e);
    if (kind === MODULE)
      return this.engine.values.modules.typeAt(db.record(e)).freeze !== undefined && this.writer.isHuge(db, e);
    if (!hasMembers(kind) && db.type(e) !== TYPE_LIST) return false;
    return this.engine.values.count(kind, db.record(e)) > this.writer.openAbove || this.hasManyBytes(db, e);
  }

  private hasManyBytes(db: Database, e: number): boolean {
    return this.engine.values.memory(db.kind(e), db.record(e), SIZE_SAMPLES) > this.writer.openAboveBytes;
  }

  /** Whether the heap has room for the stream's groups and consumers. If not, the stream is written in one step. */
  private canOpenStream(e: number): boolean {
    const { heap } = this;
    if (heap === undefined) return true;
    const { groups } = this.engine.values.streams;
    let bytes = 0;
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) {
      if (groups.consumerCount(g) > heap.maxMapSize) return false;
      bytes += OPEN_GROUP_BYTES + groups.consumerCount(g) * OPEN_CONSUMER_BYTES;
    }
    return bytes === 0 || heap.canAllocate(bytes);
  }

  private openValue(db: Database, index: number, e: number): void {
    const writer = this.writer.createSideWriter();
    const { keys, volatileKeys } = this.sizes[index];
    db.putMark(e);
    this.keys++;
    writer.selectDatabase(index, keys, volatileKeys);
    const Open = OPEN_CLASSES[db.type(e)];
    this.open.open(new Open(this.engine, this.engine.database(index), e, index, writer));
  }

  private continueOpen(value: OpenValue, bytes: number): void {
    this.isInOpenValue = true;
    value.writeChunk(bytes);
    this.moveToOutput(value.writer);
    if (!value.isDone) return;
    this.isInOpenValue = false;
    this.selected = value.index;
    this.open.close();
    this.flushSide();
  }

  keeps(e: number, kind: Kind, record: number): boolean {
    return this.open.keeps(e, kind <= STRING_EMBSTR ? e : record);
  }

  isOpenString(e: number): boolean {
    return this.open.string(e) !== null;
  }

  willOverwrite(e: number, from: number, to: number): void {
    this.open.string(e)?.changing(from, to);
  }

  recordMoved(from: number, to: number): void {
    this.open.recordMoved(from, to);
  }

  // ── writing ───────────────────────────────────────────────────────────────

  /** Writes a key. `db` can be any database, because they all read entries from the same arena. */
  private emit(db: Database, index: number, e: number, writer: KeyWriter): void {
    if (writer === this.writer) this.select(index);
    else this.selectInSide(index);
    db.putMark(e);
    this.keys++;
    writer.entry(this.engine.database(index), e);
  }

  private select(index: number): void {
    if (this.selected === index) return;
    this.selected = index;
    this.writer.selectDatabase(index, this.sizes[index].keys, this.sizes[index].volatileKeys);
  }

  private selectInSide(index: number): void {
    if (this.selectedInSide === index) return;
    this.selectedInSide = index;
    this.side.selectDatabase(index, this.sizes[index].keys, this.sizes[index].volatileKeys);
  }
}

function databaseSizes(engine: Engine): DatabaseSize[] {
  const sizes: DatabaseSize[] = [];
  for (let i = 0; i < engine.databaseCount; i++) {
    const { size, volatileCount } = engine.database(i);
    sizes.push({ keys: size, volatileKeys: volatileCount });
  }
  return sizes;
}
