/**
 * From what commands did to the stream that replicas read, and to the append-only file. As redis 7.0 writes it, to the
 * byte.
 *
 *   one command, or one EXEC                     what is read
 *   SET k v                                      SELECT 0 · SET k v        SELECT: only if another one was selected
 *   EXPIRE k 10                                  PEXPIREAT k 1700000010000
 *   INCR n, and n had expired                    MULTI · DEL n · INCR n · EXEC   two or more of one unit
 *   MULTI SET a 1 · GET a · SET b 2 EXEC         MULTI · SET a 1 · SET b 2 · EXEC
 *   keys evicted, or expired without a command   DEL k1 · UNLINK k2 · …          never in MULTI
 *
 * A unit is gathered in one buffer. Room is kept in front of it, because only at its end is it known whether MULTI goes
 * before it. A command that is all of its unit, and came in the form in which it is passed on, is not even copied: the
 * sinks are given the read buffer.
 *
 * There are two readers, the stream and the log. Each may come later than the other, so each has its own selected
 * database; a replica has a log only, for its stream is that of its primary. What concerns replicas alone (PUBLISH,
 * PING) does not go into the log.
 *
 * HOT. What a sink is given is good until `append` returns. bench: SET, with a replica
 */
import { copyBytes, decimalLength, viewOf, writeDigits } from '../base/bytes.js';
import type { Slice } from '../base/slice.js';
import type { Changes, ToWhom, Words } from '../keyspace/changes.js';
import type { Engine } from '../keyspace/engine.js';
import type { Request } from '../resp/request.js';
import { AUDIENCE, Audiences, type ChangeSink, EXEC, MULTI, SELECT } from './audience.js';

/** The two readers of changes: the stream for replicas, and the append-only file. */
export type ReaderName = 'stream' | 'log';

/** A unit whose EXEC was suspended in its middle. */
export interface OpenUnit {
  readonly bytes: Buffer;
  readonly count: number;
  readonly firstDatabase: number;
  readonly lastDatabase: number;
  readonly audiences: Audiences;
}

class Reader {
  /** Null: nobody reads. */
  sink: ChangeSink | null = null;
  selected = NO_DATABASE;
}

const CR = 13;
const LF = 10;
const DOLLAR = 36;
const STAR = 42;
/** The shortest way to the first argument: `*1`, CR, LF, `$1`, CR, LF. */
const FRAME_BYTES = 8;
/** A number of 32 bits, its mark and its line end. */
const COUNT_BYTES = 13;

/** Bytes kept free in front of a unit: SELECT with the longest index, and MULTI. */
const FRONT = SELECT.length + 2 * COUNT_BYTES + MULTI.length;
const SIZE_AT_FIRST = 4096;
/** A buffer that grew beyond this for one huge unit is replaced by a small one afterwards. */
const SIZE_TO_KEEP = 1 << 20;
const NO_DATABASE = -1;

export class Propagation implements Changes, Words {
  /** True while a handler runs, and forever after one has thrown. */
  inCommand = false;
  private readonly readers = { stream: new Reader(), log: new Reader() };
  private isMuted = false;
  private isHeard = false;
  private buf = Buffer.allocUnsafeSlow(SIZE_AT_FIRST);
  private view = viewOf(this.buf);
  private at = FRONT;
  /** Commands in the current unit. */
  private count = 0;
  private firstDatabase = NO_DATABASE;
  private lastDatabase = NO_DATABASE;
  private readonly audiences = new Audiences();
  /** True if the handler of the current command has said itself what to pass on, so that the command is not. */
  private hasSpoken = false;
  /** The readers that are given the current command even if it changed nothing: none, all, or the stream alone. */
  private insists: 'no' | ToWhom = 'no';

  constructor(private readonly engine: Engine) {}

  sinkOf(reader: ReaderName): ChangeSink | null {
    return this.readers[reader].sink;
  }

  /** Attaches a reader; null detaches it. While there is none at all nothing is encoded, and nothing costs. */
  setSink(reader: ReaderName, sink: ChangeSink | null): void {
    this.readers[reader].sink = sink;
    this.followReaders();
  }

  /** Stops all readers while the append-only file is run again. */
  mute(isMuted: boolean): void {
    this.isMuted = isMuted;
    this.followReaders();
  }

  /** Serves `redis.set_repl`: who hears of what commands do from here on (AUDIENCE). */
  tellOnly(whom: number): void {
    this.audiences.present = whom;
  }

  private followReaders(): void {
    const { stream, log } = this.readers;
    this.isHeard = !this.isMuted && (stream.sink !== null || log.sink !== null);
    this.engine.changes = this.isHeard ? this : null;
    if (!this.isHeard) this.forgetUnit();
  }

  /** The database that readers of the stream have selected; 0 where the next command is led by SELECT anyway. */
  get selectedDatabase(): number {
    return Math.max(0, this.readers.stream.selected);
  }

  /** Lets the next command be led by SELECT, for a new reader, which has selected nothing. */
  forgetDatabase(reader: ReaderName): void {
    this.readers[reader].selected = NO_DATABASE;
  }

  /** Sends replicas a command of the node itself, in no database: PING, REPLCONF GETACK. */
  command(...args: readonly (string | Uint8Array)[]): void {
    this.toReplicas(args.map((arg) => (typeof arg === 'string' ? Buffer.from(arg, 'latin1') : arg)));
  }

  private toReplicas(parts: readonly Uint8Array[]): void {
    const bytes = parts.flatMap((part) => [Buffer.from(`$${part.length}\r\n`), part, Buffer.from('\r\n')]);
    const whole = Buffer.concat([Buffer.from(`*${parts.length}\r\n`), ...bytes]);
    this.readers.stream.sink?.append(whole, 0, whole.length, viewOf(whole));
  }

  // ── the dispatcher's side ─────────────────────────────────────────────────

  /** Throws for a write command of ours that named no command of Redis: a redis-server as replica would not know it. */
  mustHaveSpoken(): void {
    if (!this.hasSpoken) throw new Error('a write command of ours has to say what replicas are told: changes.instead');
  }

  /** Adds a command that ran, by itself or in EXEC, to the unit. */
  ran(request: Request, database: number, changed: boolean): void {
    const whom = changed ? 'all' : this.insists;
    const goesOut = whom !== 'no' && !this.hasSpoken;
    this.hasSpoken = false;
    this.insists = 'no';
    if (!goesOut) return;
    const { present } = this.audiences;
    if (whom === 'replicas') this.audiences.present &= AUDIENCE.STREAM;
    this.repeat(request, database);
    this.audiences.present = present;
  }

  /** Passes on a command that ran outside of EXEC, and ends the unit; with `apart` no MULTI holds it together. */
  ranAlone(request: Request, database: number, changed: boolean, apart: boolean): void {
    const whom = changed ? 'all' : this.insists;
    const goesOut = whom !== 'no' && !this.hasSpoken && this.count === 0;
    if (goesOut && this.haveSelected(whom, database) && isCanonical(request)) {
      const { stream, log } = this.readers;
      this.insists = 'no';
      if (whom === 'all') log.sink?.append(request.buf, request.start, endOf(request), request.view);
      stream.sink?.append(request.buf, request.start, endOf(request), request.view);
      return;
    }
    this.ran(request, database, changed);
    this.endUnit(apart);
  }

  /** Whether all readers that are meant have selected this database. */
  private haveSelected(whom: ToWhom, database: number): boolean {
    const { stream, log } = this.readers;
    if (whom === 'all' && log.sink !== null && log.selected !== database) return false;
    return stream.sink === null || stream.selected === database;
  }

  /** Runs the late half of a command that waited, as a unit of its own, passed on in words of its own. */
  serving(database: number, request: Request, serve: () => void): void {
    this.inCommand = true;
    serve();
    this.inCommand = false;
    this.ranAlone(request, database, false, false);
  }

  /** Passes on the gathered unit to its readers. */
  endUnit(apart: boolean): void {
    if (this.count === 0) return;
    if (!this.audiences.areAll) return this.endParted(apart);
    const { stream, log } = this.readers;
    let from = FRONT;
    if (this.count > 1 && !apart) {
      from -= MULTI.length;
      MULTI.copy(this.buf, from);
      this.room(EXEC.length);
      EXEC.copy(this.buf, this.at);
      this.at += EXEC.length;
    }
    this.giveTo(log, from);
    this.giveTo(stream, from);
    this.forgetUnit();
  }

  private giveTo(reader: Reader, from: number): void {
    if (reader.sink !== null) reader.sink.append(this.buf, this.lead(reader, from), this.at, this.view);
  }

  /** Puts SELECT in front if the reader needs it, and returns where the unit begins for that reader. */
  private lead(reader: Reader, from: number): number {
    const begin = this.firstDatabase === reader.selected ? from : from - selectLength(this.firstDatabase);
    if (begin < from) this.putSelect(begin, this.firstDatabase);
    reader.selected = this.lastDatabase;
    return begin;
  }

  /** Serves a unit that is not for both readers as a whole. */
  private endParted(apart: boolean): void {
    const { audiences, readers, firstDatabase: database } = this;
    const isOne = this.count - audiences.unheard > 1 && !apart;
    const unit = { bytes: this.buf.subarray(0, this.at), from: FRONT, database, isOne };
    audiences.giveTo(readers.log, AUDIENCE.LOG, unit);
    audiences.giveTo(readers.stream, AUDIENCE.STREAM, unit);
    this.forgetUnit();
  }

  /** Takes the unfinished unit out of the way, until `goOn`: changes made meanwhile are no part of it. */
  setAside(): OpenUnit {
    const { count, firstDatabase, lastDatabase } = this;
    const bytes = Buffer.from(this.buf.subarray(FRONT, this.at));
    const unit = { bytes, count, firstDatabase, lastDatabase, audiences: this.audiences.setAside() };
    this.forgetUnit();
    this.inCommand = false;
    return unit;
  }

  goOn(unit: OpenUnit): void {
    this.room(unit.bytes.length);
    unit.bytes.copy(this.buf, FRONT);
    this.at = FRONT + unit.bytes.length;
    this.count = unit.count;
    this.firstDatabase = unit.firstDatabase;
    this.lastDatabase = unit.lastDatabase;
    this.audiences.goOn(unit.audiences);
  }

  private forgetUnit(): void {
    this.count = 0;
    this.audiences.forget();
    this.at = FRONT;
    if (this.buf.length > SIZE_TO_KEEP) this.resize(SIZE_AT_FIRST);
  }

  // ── the handlers' side (Changes) ──────────────────────────────────────────

  instead(database: number, count: number): Words {
    this.hasSpoken = this.inCommand; // between commands there is none to replace
    return this.begin(database, count);
  }

  verbatim(request: Request, i: number): void {
    this.toReplicas(Array.from({ length: request.argc - i }, (_, k) => request.bytes(i + k)));
  }

  /** Begins a command of the node's own, outside of any client's command. `settle` ends it. */
  aside(database: number, count: number): Words {
    return this.begin(database, count);
  }

  silence(): void {
    this.hasSpoken = true;
  }

  insist(whom: ToWhom): void {
    this.insists = whom;
  }

  removed(database: number, bytes: Uint8Array, view: DataView, offset: number, length: number, lazily: boolean): void {
    const { present } = this.audiences;
    this.audiences.present = AUDIENCE.ALL; // whatever a script has said
    this.begin(database, 2)
      .word(lazily ? 'UNLINK' : 'DEL')
      .bytes(bytes, view, offset, length);
    this.audiences.present = present;
  }

  settle(): void {
    if (!this.inCommand) this.endUnit(true);
  }

  // ── encoding (Words) ──────────────────────────────────────────────────────

  private begin(database: number, count: number): Words {
    if (this.count++ === 0) this.firstDatabase = database;
    else if (database !== this.lastDatabase) {
      const n = selectLength(database);
      this.room(n);
      this.putSelect(this.at, database);
      this.at += n;
    }
    this.lastDatabase = database;
    this.audiences.begins(this.at);
    this.room(COUNT_BYTES);
    this.putCount(STAR, count);
    return this;
  }

  word(text: string): Words {
    const n = text.length;
    this.room(n + 2 * COUNT_BYTES);
    this.putCount(DOLLAR, n);
    for (let i = 0; i < n; i++) this.buf[this.at++] = text.charCodeAt(i);
    return this.endLine();
  }

  argument(request: Request, i: number): Words {
    return this.bytes(request.buf, request.view, request.off[i], request.len[i]);
  }

  integer(n: number): Words {
    if (!Number.isSafeInteger(n)) return this.word(BigInt(n).toString());
    this.room(4 * COUNT_BYTES);
    this.putCount(DOLLAR, decimalLength(n));
    this.at = writeDigits(this.buf, this.at, n);
    return this.endLine();
  }

  slice({ u8, view, off, len }: Slice): Words {
    return this.bytes(u8, view, off, len);
  }

  bytes(bytes: Uint8Array, view: DataView, offset: number, length: number): Words {
    this.room(length + 2 * COUNT_BYTES);
    this.putCount(DOLLAR, length);
    copyBytes(this.buf, this.view, this.at, bytes, view, offset, length);
    this.at += length;
    return this.endLine();
  }

  /** Adds the command as the client wrote it. */
  private repeat(request: Request, database: number): void {
    this.begin(database, request.argc);
    for (let i = 0; i < request.argc; i++) this.argument(request, i);
  }

  private putSelect(p: number, database: number): void {
    const keep = this.at;
    SELECT.copy(this.buf, p);
    this.at = p + SELECT.length;
    this.putCount(DOLLAR, decimalLength(database));
    this.at = writeDigits(this.buf, this.at, database);
    this.endLine();
    this.at = keep;
  }

  private putCount(mark: number, n: number): void {
    this.buf[this.at] = mark;
    this.at = writeDigits(this.buf, this.at + 1, n);
    this.endLine();
  }

  private endLine(): Words {
    this.buf[this.at++] = CR;
    this.buf[this.at++] = LF;
    return this;
  }

  private room(n: number): void {
    if (this.at + n > this.buf.length) this.resize(Math.max(this.at + n, this.buf.length * 2));
  }

  private resize(size: number): void {
    const grown = Buffer.allocUnsafeSlow(size);
    this.buf.copy(grown, 0, 0, Math.min(this.at, size));
    this.buf = grown;
    this.view = viewOf(grown);
  }
}

function selectLength(database: number): number {
  const digits = decimalLength(database);
  return SELECT.length + 1 + decimalLength(digits) + 2 + digits + 2;
}

function endOf({ argc, off, len }: Request): number {
  return off[argc - 1] + len[argc - 1] + 2;
}

/** Whether the bytes of the request are what it would be encoded as: the parser looks at lengths, at no line end. */
function isCanonical(request: Request): boolean {
  const { buf, start, argc, off, len } = request;
  if (buf[start] !== STAR || off[0] - start < FRAME_BYTES) return false; // inline, or a copy made by MULTI
  let p = start + 1 + decimalLength(argc);
  for (let i = 0; i < argc; i++) {
    if (buf[p] !== CR || buf[p + 1] !== LF) return false;
    p += 3 + decimalLength(len[i]);
    if (buf[p] !== CR || buf[p + 1] !== LF || off[i] !== p + 2) return false;
    p = off[i] + len[i];
  }
  return buf[p] === CR && buf[p + 1] === LF;
}
