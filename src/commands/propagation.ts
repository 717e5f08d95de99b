/**
 * Propagates the effects of commands to the replication stream and the AOF, byte for byte as Redis 7.0 does.
 *
 *   one command, or one EXEC                     what is propagated
 *   SET k v                                      SELECT 0 · SET k v        SELECT only if the database changes
 *   EXPIRE k 10                                  PEXPIREAT k 1700000010000
 *   INCR n, where n has expired                  MULTI · DEL n · INCR n · EXEC
 *   MULTI SET a 1 · GET a · SET b 2 EXEC         MULTI · SET a 1 · SET b 2 · EXEC
 *   eviction or active expiry                    DEL k1 · UNLINK k2 · …          never wrapped in MULTI
 *
 * A "unit" is everything that one top-level command propagates. A unit is collected in one buffer with free space at
 * the front, because the need for a leading MULTI is known only when the unit is complete. If a unit is just the
 * client's own request in canonical RESP, it is not copied, and the sinks receive the socket's read buffer directly.
 *
 * The replication stream and the AOF can be attached at different times, so each has its own selected database. A
 * replica propagates only to its AOF, because it forwards its primary's stream unchanged. PUBLISH and PING go only to
 * replicas.
 *
 * HOT path (benchmark: SET with a replica attached). The bytes passed to a sink are valid only until `append` returns.
 */
import { copyBytes, decimalLength, viewOf, writeDigits } from '../base/bytes.js';
import type { Slice } from '../base/slice.js';
import type { Changes, PropagationScope, ArgsBuilder } from '../keyspace/changes.js';
import type { Engine } from '../keyspace/engine.js';
import type { Request } from '../resp/request.js';
import { TARGET, CommandTargets, type ChangeSink, EXEC, MULTI, SELECT } from './propagation-targets.js';

/** The propagation targets: the replication stream, the AOF, and the slots that an atomic migration is exporting. */
export type TargetName = 'stream' | 'log' | 'export';

/** The commands that a suspended EXEC or script has collected for propagation so far. */
export interface OpenUnit {
  readonly buf: Propagation['buf'];
  readonly at: number;
  readonly count: number;
  readonly firstDatabase: number;
  readonly lastDatabase: number;
  readonly commandTargets: CommandTargets;
}

class Target {
  /** Null while the target is not attached. */
  sink: ChangeSink | null = null;
  selected = NO_DATABASE;
}

const CR = 13;
const LF = 10;
const DOLLAR = 36;
const STAR = 42;
/** The minimum offset of the first argument in a RESP request: `*1`, CR, LF, `$1`, CR, LF. */
const FRAME_BYTES = 8;
/** The maximum size of a RESP header: the type byte, a 32-bit number and CRLF. */
const COUNT_BYTES = 13;

/** The space reserved before a unit for a SELECT with the longest index and a MULTI. */
const FRONT = SELECT.length + 2 * COUNT_BYTES + MULTI.length;
const INITIAL_BYTES = 4096;
/** A buffer that grew beyond this size is replaced with a small one when the unit ends. */
const MAX_RETAINED_BYTES = 1 << 20;
const NO_DATABASE = -1;

export class Propagation implements Changes, ArgsBuilder {
  /** True while a handler runs. Stays true if the handler throws. */
  inCommand = false;
  private readonly targets = { stream: new Target(), log: new Target(), export: new Target() };
  private isMuted = false;
  private isActive = false;
  private buf = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  private view = viewOf(this.buf);
  private at = FRONT;
  /** The number of commands in the current unit. */
  private count = 0;
  private firstDatabase = NO_DATABASE;
  private lastDatabase = NO_DATABASE;
  private readonly commandTargets = new CommandTargets();
  /** True if the handler has replaced or suppressed the propagation of the current command. */
  private isOverridden = false;
  /** The targets to which the current command is propagated even if it changed nothing. */
  private forced: 'no' | PropagationScope = 'no';

  constructor(private readonly engine: Engine) {}

  sinkOf(target: TargetName): ChangeSink | null {
    return this.targets[target].sink;
  }

  /**
   * Attaches a sink to a target, or detaches the current one if `sink` is null. While no sink is attached, commands are
   * not encoded.
   */
  setSink(target: TargetName, sink: ChangeSink | null): void {
    this.targets[target].sink = sink;
    this.updateActive();
  }

  /** Suspends all propagation while the AOF is replayed. */
  mute(isMuted: boolean): void {
    this.isMuted = isMuted;
    this.updateActive();
  }

  /** Implements `redis.set_repl`: sets the target bits for the following commands. */
  setTargets(whom: number): void {
    this.commandTargets.current = whom;
  }

  private updateActive(): void {
    const { stream, log } = this.targets;
    this.isActive = !this.isMuted && (stream.sink !== null || log.sink !== null || this.targets.export.sink !== null);
    this.engine.changes = this.isActive ? this : null;
    if (!this.isActive) this.resetUnit();
  }

  /** The database selected in the replication stream, or 0 if the next command will emit a SELECT anyway. */
  get selectedDatabase(): number {
    return Math.max(0, this.targets.stream.selected);
  }

  /** The size of the SELECT that the replication stream needs before a write to this database, or 0. */
  selectBytes(database: number): number {
    return this.targets.stream.selected === database ? 0 : selectLength(database);
  }

  /** Forces a SELECT before the next command, because a new replica or AOF file has no database selected. */
  forceSelect(target: TargetName): void {
    this.targets[target].selected = NO_DATABASE;
  }

  /** Sends replicas a command that belongs to no database, such as PING or REPLCONF GETACK. */
  command(...args: readonly (string | Uint8Array)[]): void {
    this.toReplicas(args.map((arg) => (typeof arg === 'string' ? Buffer.from(arg, 'latin1') : arg)));
  }

  private toReplicas(parts: readonly Uint8Array[]): void {
    const bytes = parts.flatMap((part) => [Buffer.from(`$${part.length}\r\n`), part, Buffer.from('\r\n')]);
    const encoded = Buffer.concat([Buffer.from(`*${parts.length}\r\n`), ...bytes]);
    this.targets.stream.sink?.append(encoded, 0, encoded.length, viewOf(encoded));
  }

  // ── called by the dispatcher ──────────────────────────────────────────────

  /**
   * Throws if an extension command wrote data without propagating an equivalent Redis command. A Redis replica could
   * not run the extension command itself.
   */
  assertRewritten(): void {
    if (!this.isOverridden)
      throw new Error('an extension command that writes must propagate a Redis command with changes.instead');
  }

  /** Adds an executed command to the current unit, if it needs to be propagated. */
  addCommand(request: Request, database: number, changed: boolean): void {
    const whom = changed ? 'all' : this.forced;
    const isPropagated = whom !== 'no' && !this.isOverridden;
    this.isOverridden = false;
    this.forced = 'no';
    if (!isPropagated) return;
    const { current } = this.commandTargets;
    if (whom === 'replicas') this.commandTargets.current &= TARGET.REPLICAS;
    this.addRequest(request, database);
    this.commandTargets.current = current;
  }

  /** Propagates a command that ran outside EXEC and ends the unit. `unwrapped` suppresses MULTI/EXEC. */
  propagateCommand(request: Request, database: number, changed: boolean, unwrapped: boolean): void {
    const whom = changed ? 'all' : this.forced;
    const isPropagated = whom !== 'no' && !this.isOverridden && this.count === 0;
    if (isPropagated && this.haveSelected(whom, database) && isCanonical(request)) {
      const { stream, log } = this.targets;
      this.forced = 'no';
      if (whom === 'all') log.sink?.append(request.buf, request.start, endOf(request), request.view);
      stream.sink?.append(request.buf, request.start, endOf(request), request.view);
      this.targets.export.sink?.append(request.buf, request.start, endOf(request), request.view);
      return;
    }
    this.addCommand(request, database, changed);
    this.endUnit(unwrapped);
  }

  /** Whether every target in the scope has this database selected. */
  private haveSelected(whom: PropagationScope, database: number): boolean {
    const { stream, log } = this.targets;
    if (whom === 'all' && log.sink !== null && log.selected !== database) return false;
    if (this.targets.export.sink !== null && this.targets.export.selected !== database) return false;
    return stream.sink === null || stream.selected === database;
  }

  /** Runs the callback that serves a blocked client, and propagates its effects as a separate unit. */
  serveBlocked(database: number, request: Request, serve: () => void): void {
    this.inCommand = true;
    serve();
    this.engine.feed?.deliver();
    this.inCommand = false;
    this.propagateCommand(request, database, false, false);
  }

  /** Appends the current unit to the sinks. */
  endUnit(unwrapped: boolean): void {
    if (this.count === 0) return;
    if (!this.commandTargets.isUniform) return this.endSplitUnit(unwrapped);
    const { stream, log } = this.targets;
    const isWrapped = this.count > 1 && !unwrapped;
    if (isWrapped) {
      this.reserve(EXEC.length);
      EXEC.copy(this.buf, this.at);
      this.at += EXEC.length;
    }
    const { selectsInsideMulti } = this.engine.profile;
    this.appendTo(log, isWrapped, selectsInsideMulti);
    this.appendTo(stream, isWrapped, selectsInsideMulti);
    this.appendTo(this.targets.export, isWrapped, false);
    this.resetUnit();
  }

  private appendTo(target: Target, isWrapped: boolean, selectsInsideMulti: boolean): void {
    if (target.sink === null) return;
    let from = selectsInsideMulti ? this.prependSelect(target, FRONT) : FRONT;
    if (isWrapped) MULTI.copy(this.buf, (from -= MULTI.length));
    if (!selectsInsideMulti) from = this.prependSelect(target, from);
    target.sink.append(this.buf, from, this.at, this.view, this.count + (isWrapped ? 2 : 0));
  }

  /** Prepends a SELECT if the target needs one, and returns the unit's start offset for that target. */
  private prependSelect(target: Target, from: number): number {
    const begin = this.firstDatabase === target.selected ? from : from - selectLength(this.firstDatabase);
    if (begin < from) this.putSelect(begin, this.firstDatabase);
    target.selected = this.lastDatabase;
    return begin;
  }

  /** Ends a unit in which some commands do not go to both targets. */
  private endSplitUnit(unwrapped: boolean): void {
    const { commandTargets, targets, firstDatabase: database } = this;
    const isWrapped = this.count - commandTargets.droppedCount > 1 && !unwrapped;
    const unit = { bytes: this.buf.subarray(0, this.at), from: FRONT, database, isWrapped };
    commandTargets.appendTo(targets.log, TARGET.AOF, unit);
    commandTargets.appendTo(targets.stream, TARGET.REPLICAS, unit);
    commandTargets.appendTo(targets.export, TARGET.REPLICAS, unit);
    this.resetUnit();
  }

  /** Detaches the unfinished unit until `resume`, so that changes made in the meantime form their own units. */
  suspend(): OpenUnit {
    const { buf, at, count, firstDatabase, lastDatabase } = this;
    const unit = { buf, at, count, firstDatabase, lastDatabase, commandTargets: this.commandTargets.suspend() };
    this.resetUnit();
    // The unit keeps the buffer. A copy at each suspension would make a busy script take quadratic time.
    if (this.buf === buf) this.resize(INITIAL_BYTES);
    this.inCommand = false;
    return unit;
  }

  resume(unit: OpenUnit): void {
    this.buf = unit.buf;
    this.view = viewOf(unit.buf);
    this.at = unit.at;
    this.count = unit.count;
    this.firstDatabase = unit.firstDatabase;
    this.lastDatabase = unit.lastDatabase;
    this.commandTargets.resume(unit.commandTargets);
  }

  private resetUnit(): void {
    this.count = 0;
    this.commandTargets.reset();
    this.at = FRONT;
    if (this.buf.length > MAX_RETAINED_BYTES) this.resize(INITIAL_BYTES);
  }

  // ── called by handlers (Changes) ──────────────────────────────────────────

  instead(database: number, count: number): ArgsBuilder {
    this.isOverridden = this.inCommand; // outside a handler, there is no client command to replace
    return this.begin(database, count);
  }

  verbatim(request: Request, i: number): void {
    this.toReplicas(Array.from({ length: request.argc - i }, (_, k) => request.bytes(i + k)));
  }

  /**
   * Starts a command that the node itself generates, outside any client command. Call `endDeletions` to send it to the
   * sinks.
   */
  beginInternal(database: number, count: number): ArgsBuilder {
    return this.begin(database, count);
  }

  prevent(): void {
    this.isOverridden = true;
  }

  force(whom: PropagationScope): void {
    this.forced = whom;
  }

  removed(database: number, bytes: Uint8Array, view: DataView, offset: number, length: number, lazily: boolean): void {
    this.expired(database, 2)
      .text(lazily ? 'UNLINK' : 'DEL')
      .bytes(bytes, view, offset, length);
  }

  expired(database: number, count: number): ArgsBuilder {
    const { current } = this.commandTargets;
    this.commandTargets.current = TARGET.ALL; // ignore redis.set_repl
    this.begin(database, count);
    this.commandTargets.current = current;
    return this;
  }

  endDeletions(): void {
    if (!this.inCommand) this.endUnit(true);
  }

  // ── encoding (ArgsBuilder) ────────────────────────────────────────────────

  private begin(database: number, count: number): ArgsBuilder {
    if (this.count++ === 0) this.firstDatabase = database;
    else if (database !== this.lastDatabase) {
      const n = selectLength(database);
      this.reserve(n);
      this.putSelect(this.at, database);
      this.at += n;
    }
    this.lastDatabase = database;
    this.commandTargets.recordCommand(this.at);
    this.reserve(COUNT_BYTES);
    this.putCount(STAR, count);
    return this;
  }

  text(text: string): ArgsBuilder {
    const n = text.length;
    this.reserve(n + 2 * COUNT_BYTES);
    this.putCount(DOLLAR, n);
    for (let i = 0; i < n; i++) this.buf[this.at++] = text.charCodeAt(i);
    return this.endLine();
  }

  argument(request: Request, i: number): ArgsBuilder {
    return this.bytes(request.buf, request.view, request.off[i], request.len[i]);
  }

  integer(n: number): ArgsBuilder {
    if (!Number.isSafeInteger(n)) return this.text(BigInt(n).toString());
    this.reserve(4 * COUNT_BYTES);
    this.putCount(DOLLAR, decimalLength(n));
    this.at = writeDigits(this.buf, this.at, n);
    return this.endLine();
  }

  slice({ u8, view, off, len }: Slice): ArgsBuilder {
    return this.bytes(u8, view, off, len);
  }

  bytes(bytes: Uint8Array, view: DataView, offset: number, length: number): ArgsBuilder {
    this.reserve(length + 2 * COUNT_BYTES);
    this.putCount(DOLLAR, length);
    copyBytes(this.buf, this.view, this.at, bytes, view, offset, length);
    this.at += length;
    return this.endLine();
  }

  /** Adds the command with the arguments that the client sent. */
  private addRequest(request: Request, database: number): void {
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

  private endLine(): ArgsBuilder {
    this.buf[this.at++] = CR;
    this.buf[this.at++] = LF;
    return this;
  }

  private reserve(n: number): void {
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

/**
 * Whether the request's bytes are canonical RESP. This needs a separate check because the parser trusts the lengths and
 * does not verify each CRLF.
 */
function isCanonical(request: Request): boolean {
  const { buf, start, argc, off, len } = request;
  if (buf[start] !== STAR || off[0] - start < FRAME_BYTES) return false; // an inline request, or a copy queued by MULTI
  let p = start + 1 + decimalLength(argc);
  for (let i = 0; i < argc; i++) {
    if (buf[p] !== CR || buf[p + 1] !== LF) return false;
    p += 3 + decimalLength(len[i]);
    if (buf[p] !== CR || buf[p + 1] !== LF || off[i] !== p + 2) return false;
    p = off[i] + len[i];
  }
  return buf[p] === CR && buf[p + 1] === LF;
}
