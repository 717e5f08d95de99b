/**
 * The dispatcher checks each request in the order of Redis' processCommand, calls the handler and updates the
 * statistics.
 *
 *   known ▸ arity ▸ protected ▸ ACL ▸ allowed in MULTI ▸ slot ownership ▸ memory ▸ pause ▸ queue or call
 *
 * Usually `checks.alert` is 0 and the handler runs right after the name and arity checks. Cluster mode, maxmemory,
 * CLIENT PAUSE, MONITOR and similar features each set a bit that enables the slower path.
 *
 * The clock is read once per run of quick commands (FAST commands, and SET with a short value), and the elapsed time is
 * divided evenly among them. Slow commands are timed individually, as are all commands when the slow log or latency
 * monitor needs that precision.
 *
 * HOT. bench: all
 */
import { ERRORS, notInSubscribedMode, wrongArity } from '../base/errors.js';
import { BATCH } from '../resp/reader.js';
import type { Engine } from '../keyspace/engine.js';
import type { ReadAhead } from '../keyspace/read-ahead.js';
import { OutOfMemoryError } from '../keyspace/memory/segment-pool.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { isRecoverable, isHttp, isTooLong, sizeOf, estimateMemory, unknownCommandError } from './arguments.js';
import { CommandStats } from './statistics/command-stats.js';
import { ALERT, type CommandChecks } from './command-checks.js';
import type { Handler, NodeApi, Session } from './handler.js';
import { CACHES_SCRIPT, heapBytesOf, KEEPS_OBJECTS } from './heap-use.js';
import { Propagation } from './propagation.js';
import { FLAG } from './row.js';
import { type CommandTable, UNKNOWN_COMMAND } from './table.js';

/** The maximum request and reply size of a quick command. The command must also be SET or flagged FAST. */
const QUICK_BYTES = 64 * 1024;
/** A request with at most this many arguments and QUICK_BYTES bytes always fits in the heap reserve. */
const FEW_ARGUMENTS = 1024;
/** Replicas and monitors may not run commands with these flags. Redis treats a monitor as a replica. */
const TOUCHES_KEYS = FLAG.WRITE | FLAG.READONLY | FLAG.MAY_REPLICATE;
/** Commands that run other commands. The nested commands' changes are propagated as one unit. */
const RUNS_OTHERS: ReadonlySet<string> = new Set('exec eval eval_ro evalsha evalsha_ro fcall fcall_ro'.split(' '));
/** Commands that run immediately instead of being queued by MULTI. */
const RUN_AT_ONCE: ReadonlySet<string> = new Set('exec discard multi watch quit reset'.split(' '));
/** Commands that run in MULTI even when memory is full. */
const LEAVES_MULTI: ReadonlySet<string> = new Set(['exec', 'discard', 'quit', 'reset']);
/** The commands allowed for a subscribed RESP2 client. */
const WHILE_SUBSCRIBED: ReadonlySet<string> = new Set(
  'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe ping quit reset'.split(' '),
);
/** A command that takes longer than this updates the cached time used for expiry. */
const LONG_MICROS = 500;
/** Alerts that do not force ordinary clients off the fast path. */
const FAST_PATH_ALERTS = ALERT.replicas | ALERT.timeEach;
/** Alerts that need a hook after each command, and after each top-level request. */
const AFTER_COMMAND = ALERT.monitored | ALERT.tracked;
const AFTER_REQUEST = ALERT.ready | ALERT.tracked;

export class Dispatcher<S extends Session> {
  readonly stats: CommandStats;
  /** INFO total_commands_processed. */
  processed = 0;
  readonly propagation: Propagation;
  private readonly quick: Uint8Array;
  /** Indexed by command ID: 1 if the command is in WHILE_SUBSCRIBED. */
  private readonly whileSubscribed: Uint8Array;
  private readonly handlers: readonly Handler[];
  private readonly engine: Engine;
  private readonly execId: number;
  /** Indexed by command ID: 1 for EXEC and the commands that run scripts. */
  private readonly runsOthers: Uint8Array;
  private readonly keepsObjects: Uint8Array;
  /** The IDs of the quick commands that ran since the clock was last read. */
  private readonly untimed = new Int16Array(BATCH);
  private untimedCount = 0;
  startedMs = 0;
  /** The number of error replies already counted, so that a queued command's error is not also charged to EXEC. */
  private errorsCounted = 0;
  private isPropagating = false;

  constructor(
    private readonly table: CommandTable,
    private readonly out: ReplyWriter,
    node: NodeApi,
    private readonly checks: CommandChecks<S>,
    private readonly ahead: ReadAhead,
  ) {
    this.stats = new CommandStats(table.commands.length);
    this.engine = node.engine;
    this.propagation = new Propagation(node.engine);
    this.handlers = table.handlers;
    this.quick = table.maskOf(
      ({ name, flags }) =>
        ((flags & FLAG.FAST) !== 0 || name === 'set') && (flags & (FLAG.ADMIN | FLAG.BLOCKING)) === 0,
    );
    this.whileSubscribed = table.maskOf(({ name }) => WHILE_SUBSCRIBED.has(name));
    this.runsOthers = table.maskOf(({ name }) => RUNS_OTHERS.has(name));
    this.keepsObjects = table.maskOf(({ name }) => KEEPS_OBJECTS.has(name));
    this.execId = table.byName(Buffer.from('exec'))?.id ?? UNKNOWN_COMMAND;
  }

  /** Called by CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.stats.reset();
    this.processed = 0;
  }

  /** Sets the monotonic start time for the first command of a socket read. */
  begin(nowMs: number): void {
    this.startedMs = nowMs;
  }

  /** Looks up the commands of a batch and prefetches their keys. */
  prepare(reqs: readonly Request[], n: number, session: S): void {
    const { table } = this;
    let members = 0;
    for (let k = 0; k < n; k++) {
      const id = (reqs[k].command = k > 0 ? table.findAfter(reqs[k], reqs[k - 1]) : table.find(reqs[k]));
      if (id >= 0) members |= table.memberArg[id];
    }
    if (n <= 2) return;
    const db = this.engine.database(session.database);
    this.ahead.keys(reqs, n, table.keyed, db);
    if (members !== 0) this.ahead.members(reqs, n, table.memberArg, db);
  }

  /** Checks and runs one request whose command has been looked up. */
  execute(request: Request, session: S): void {
    const id = request.command;
    if (id < 0 && isHttp(request)) return this.checks.rejectHttp(session);
    session.lastCommand = id;
    if (id < 0) return this.replyError(request, session, unknownCommandError(request), id);
    const arity = this.table.arity[id];
    if (arity > 0 ? request.argc !== arity : request.argc < -arity)
      return this.reject(request, session, wrongArity(this.table.commands[id].name), id);
    if ((this.table.flags[id] & FLAG.PROTECTED) !== 0) {
      const error = this.checks.checkProtected(this.table.commands[id].name, session);
      if (error !== null) return this.replyError(request, session, error, id);
    }
    if (!session.isUnrestricted) {
      const error = this.checks.checkAcl(request, session);
      if (error !== null) return this.reject(request, session, error, id);
    }
    if (!this.isFastPath(session) && !this.mayRun(request, id, session)) return;
    this.call(request, session);
    if ((this.checks.alert & AFTER_REQUEST) !== 0) this.checks.afterRequest(id, session);
  }

  private isFastPath(session: S): boolean {
    const { alert } = this.checks;
    if (session.transaction !== null || session.isSubscribed || (alert & ~FAST_PATH_ALERTS) !== 0) return false;
    return alert === 0 || !session.isReplica;
  }

  /** The slow-path checks. Returns false if the request was rejected, queued or postponed. */
  private mayRun(request: Request, id: number, session: S): boolean {
    const { checks } = this;
    const flags = this.table.flags[id];
    const { transaction } = session;
    if (session.fromPrimary) return this.mayRunFromPrimary(request, id, session);
    if (transaction !== null && (flags & FLAG.NO_MULTI) !== 0) {
      this.replyError(request, session, ERRORS.NOT_IN_MULTI, id);
      return false;
    }
    if ((checks.alert & ALERT.cluster) !== 0) {
      const error = checks.redirect(request, id, session);
      if (error !== null) {
        this.replyError(request, session, error, id);
        if (id === this.execId) session.discardTransaction();
        return false;
      }
    }
    const checksMemory = (checks.alert & ALERT.memory) !== 0; // also enables the check for oversized arguments
    if (checksMemory && isTooLong(request, this.table.commands[id].name, flags)) {
      this.reject(request, session, ERRORS.TEXT_TOO_LONG, id);
      return false;
    }
    if (!this.hasMemoryFor(request, id, session)) {
      this.reject(request, session, ERRORS.OUT_OF_MEMORY, id);
      return false;
    }
    if ((checks.alert & ALERT.heap) !== 0 && CACHES_SCRIPT.has(this.table.commands[id].name) && !checks.hasHeap(0)) {
      this.reject(request, session, ERRORS.HEAP_FULL, id);
      return false;
    }
    if ((checks.alert & ALERT.tracked) !== 0) checks.limitTracking(session);
    if ((checks.alert & ALERT.rejectsSome) !== 0) {
      const error = checks.checkRole(request, id, session);
      if (error !== null) {
        this.reject(request, session, error, id);
        return false;
      }
    }
    if (session.isSubscribed && session.resp === 2 && this.whileSubscribed[id] === 0) {
      this.reject(request, session, notInSubscribedMode(this.table.commands[id].name), id);
      return false;
    }
    if ((session.monitor || session.isReplica) && (this.flagsOf(id, session) & TOUCHES_KEYS) !== 0) {
      this.reject(request, session, "ERR Replica can't interact with the keyspace", id);
      return false;
    }
    if ((checks.alert & ALERT.paused) !== 0 && checks.postpone(request, session)) return false;
    if (transaction === null || this.runsAtOnce(id)) return true;
    const mark = this.out.mark();
    transaction.queue(request);
    this.out.simple('QUEUED');
    this.applyReplyMode(session, mark);
    return false;
  }

  /** Checks a command from the primary, which has already validated it. Only MULTI and the memory limit apply. */
  private mayRunFromPrimary(request: Request, id: number, session: S): boolean {
    if (!this.hasMemoryFor(request, id, session)) {
      this.reject(request, session, ERRORS.OUT_OF_MEMORY, id);
      return false;
    }
    if (session.transaction === null || this.runsAtOnce(id)) return true;
    session.transaction.queue(request);
    return false;
  }

  private hasMemoryFor(request: Request, id: number, session: S): boolean {
    const { checks } = this;
    if ((checks.alert & ALERT.memory) === 0) return true;
    let bytes = estimateMemory(request);
    if (id === this.execId) for (const queued of session.transaction?.queued ?? []) bytes += estimateMemory(queued);
    return checks.ensureMemory(bytes, session) || !this.takesMemory(request, id, session);
  }

  /**
   * Checked when a command runs, to cover commands in EXEC and in scripts too. EXEC and scripts themselves are exempt,
   * because they are called again after a suspension. Commands from the primary are never rejected.
   */
  private hasHeapFor(request: Request, id: number, session: S): boolean {
    const keeps = this.keepsObjects[id] === 1;
    if (!keeps && request.argc <= FEW_ARGUMENTS && sizeOf(request) <= QUICK_BYTES) return true;
    if (session.fromPrimary || this.runsOthers[id] === 1) return true;
    const bytes = heapBytesOf(request, this.table.commands[id]);
    return (!keeps && bytes <= QUICK_BYTES) || this.checks.hasHeap(bytes);
  }

  /** Whether a command may need memory. Anything that MULTI queues counts as if it did. */
  private takesMemory(request: Request, id: number, session: S): boolean {
    if (session.transaction !== null && !LEAVES_MULTI.has(this.table.commands[id].name)) return true;
    return this.checks.wouldRun(FLAG.DENYOOM, request, session);
  }

  /** Returns a command's flags. For EXEC, they include the flags of all queued commands. */
  private flagsOf(id: number, session: S): number {
    const flags = this.table.flags[id];
    return id === this.execId && session.transaction !== null ? flags | session.transaction.flags : flags;
  }

  private runsAtOnce(id: number): boolean {
    return RUN_AT_ONCE.has(this.table.commands[id].name);
  }

  /** Runs the handler of a request that passed all checks. EXEC calls it for each queued command. */
  call(request: Request, session: S): void {
    const { out, checks, engine, propagation } = this;
    const id = request.command;
    const isTimedAlone = this.quick[id] === 0 || sizeOf(request) > QUICK_BYTES || (checks.alert & ALERT.timeEach) !== 0;
    if (isTimedAlone) this.flushTimings();
    const began = this.startedMs;
    const mark = out.mark();
    this.errorsCounted = out.errorCount;
    const { dirty } = engine;
    // An EXEC keeps the replies written before a CLIENT REPLY OFF inside it. A resumed EXEC has already dropped the
    // replies that it had to.
    const keepsReplies = session.replies === 'on' || (id === this.execId && session.inExec);
    propagation.inCommand = true;
    try {
      if (isTimedAlone && !this.hasHeapFor(request, id, session)) out.error(ERRORS.HEAP_FULL);
      else this.handlers[id](request, out, engine.database(session.database), session);
    } catch (error) {
      this.recoverFromThrow(error, id, session, mark, engine.dirty > dirty);
    }
    if (isTimedAlone && session.waiting && (session.inExec || this.runsOthers[id] === 1))
      return this.suspend(request, session, mark);
    this.processed++;
    propagation.inCommand = session.inExec;
    if (engine.changes !== null) this.propagate(request, id, session, engine.dirty > dirty);
    if (out.errorCount !== this.errorsCounted) this.countFailure(id);
    if (session.asking) session.commandDone(id);
    if ((checks.alert & AFTER_COMMAND) !== 0) checks.afterCommand(request, session);
    const wrote = out.mark() - mark;
    if (session.replies !== 'on') this.applyReplyMode(session, keepsReplies ? out.mark() : mark);
    if (!isTimedAlone && wrote <= QUICK_BYTES) {
      this.untimed[this.untimedCount++] = id;
      if (this.untimedCount === BATCH) this.flushTimings();
      return;
    }
    if (isTimedAlone) this.divideTime(checks.monotonicMs());
    else this.startedMs = checks.monotonicMs();
    this.timeOne(request, id, session, began);
  }

  /**
   * Replies with an error if a handler threw before changing any key, either out of memory or in a read-only command. A
   * command from the primary cannot be rejected for lack of memory, because the replica would diverge.
   */
  private recoverFromThrow(error: unknown, id: number, session: S, mark: number, hasWritten: boolean): void {
    const isFull = error instanceof OutOfMemoryError;
    if (isFull && session.fromPrimary)
      return this.checks.failPrimaryCommand(this.table.commands[id].name, error.message);
    if (hasWritten || !(isFull || (id !== this.execId && isRecoverable(error, this.table.flags[id])))) throw error;
    this.out.dropFrom(mark);
    this.out.error(isFull ? ERRORS.OUT_OF_MEMORY : ERRORS.INTERNAL_ERROR);
    if (!isFull) session.node.log('warning', `Unexpected ${error instanceof Error ? error.stack : error}`);
  }

  /**
   * Suspends a running command: a long script, or a MIGRATE in EXEC that waits for the target server. The outermost
   * command is saved and called again later.
   */
  private suspend(request: Request, session: S, mark: number): void {
    if (request.command === this.execId || !session.inExec) this.checks.suspend(request, session, mark);
  }

  /** Replays a command from the AOF, without checks, statistics or propagation. */
  replay(request: Request, session: S): void {
    if (this.runsOthers[request.command] === 1) this.startedMs = this.checks.monotonicMs(); // scripts need a start time
    this.handlers[request.command](request, this.out, this.engine.database(session.database), session);
  }

  /** Propagates a command's changes. EXEC and scripts propagate the commands that they ran, as one unit. */
  private propagate(request: Request, id: number, session: S, changed: boolean): void {
    const { propagation } = this;
    this.isPropagating = true;
    if (changed && (this.table.flags[id] & FLAG.EXTENSION) !== 0) propagation.assertRewritten();
    if (this.runsOthers[id] === 1) {
      if (!session.inExec) propagation.endUnit(false);
    } else if (session.inExec) propagation.addCommand(request, session.database, changed);
    else
      propagation.propagateCommand(
        request,
        session.database,
        changed,
        (this.table.flags[id] & FLAG.TOUCHES_ARBITRARY_KEYS) !== 0,
      );
    this.isPropagating = false;
  }

  /** True while a handler runs or its changes are propagated. Stays true if either throws. */
  get inCommand(): boolean {
    return this.propagation.inCommand || this.isPropagating;
  }

  /** Divides the time since the last clock read among the quick commands that ran. */
  flushTimings(): void {
    if (this.untimedCount > 0) this.divideTime(this.checks.monotonicMs());
  }

  private divideTime(now: number): void {
    const n = this.untimedCount;
    const micros = ((now - this.startedMs) * 1000) / n;
    for (let k = 0, from = 0; k < n; from = k) {
      const id = this.untimed[k];
      while (k < n && this.untimed[k] === id) k++;
      this.stats.recordCalls(id, k - from, micros, this.checks.latencyTracking);
    }
    this.untimedCount = 0;
    this.startedMs = now;
  }

  /** Records the duration of one command. Quick commands before a long reply are timed with those after it. */
  private timeOne(request: Request, id: number, session: S, began: number): void {
    const micros = (this.startedMs - began) * 1000;
    if (micros > LONG_MICROS) this.checks.updateTime(this.startedMs, session.inExec);
    this.stats.recordCalls(id, 1, micros, this.checks.latencyTracking && !session.waiting);
    this.checks.reportDuration(request, id, session, micros);
  }

  /** Counts an error sent to a blocked client, without charging it to the running command. */
  countBlockedError(text: string): void {
    this.out.errorCount++;
    this.errorsCounted++;
    this.stats.recordError(text);
  }

  private countFailure(id: number): void {
    const { out } = this;
    this.errorsCounted = out.errorCount;
    this.stats.failed[id]++;
    if (!out.isRepeated) this.stats.recordError(out.lastError);
    out.isRepeated = false;
  }

  /**
   * Rejects a request. For EXEC, discards the transaction, replies with EXECABORT and the reason, and shows the EXEC to
   * monitors.
   */
  private reject(request: Request, session: S, text: string, id: number): void {
    if (id !== this.execId) return this.replyError(request, session, text, id);
    const why = text.startsWith('ERR ') ? text.slice('ERR '.length) : text;
    this.replyError(request, session, `EXECABORT Transaction discarded because of: ${why}`, id);
    session.discardTransaction(); // also unwatches keys, even without a MULTI
    if ((this.checks.alert & ALERT.monitored) !== 0) this.checks.feedMonitors(request, session);
  }

  /** Replies with an error instead of running the request, and marks an open transaction as failed. */
  private replyError(_request: Request, session: S, text: string, id: number): void {
    const mark = this.out.mark();
    this.out.error(text);
    this.stats.recordError(text);
    if (id >= 0) this.stats.rejected[id]++;
    if (session.transaction !== null) session.transaction.hasErrors = true;
    if (session.asking) session.commandDone(id);
    if (session.replies !== 'on') this.applyReplyMode(session, mark);
    if ((this.checks.alert & ALERT.tracked) !== 0) this.checks.afterRequest(id, session);
  }

  /**
   * Drops the reply if CLIENT REPLY requires it. SKIP applies to the client's next request, and a whole EXEC counts as
   * one request.
   */
  private applyReplyMode(session: S, mark: number): void {
    if (session.replies === 'skip-next') {
      if (!session.inExec) session.replies = 'skip';
    } else if (session.replies !== 'on') {
      this.out.dropFrom(mark);
      if (session.replies === 'skip' && !session.inExec) session.replies = 'on';
    }
  }
}
