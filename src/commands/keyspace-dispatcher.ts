/**
 * The dispatcher for a server with a keyspace. It extends dispatch.ts with prefetching, propagation and more checks.
 *
 * The checks run in this order: whether the command is allowed in MULTI, slot ownership, memory, replication role and
 * CLIENT PAUSE. A command that passes is queued if a transaction is open, and executed otherwise.
 *
 * Usually `checks.alert` is 0 and these checks are skipped. Cluster mode, maxmemory, CLIENT PAUSE, MONITOR and similar
 * features each set a bit that enables the slower path.
 *
 * HOT path (all benchmarks).
 */
import { ERRORS } from '../base/errors.js';
import type { Engine } from '../keyspace/engine.js';
import { LimitError, MissingFeatureError, OutOfMemoryError } from '../keyspace/memory/segment-pool.js';
import { FIRST_DECLARED, KEYED } from '../keyspace/read-ahead.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { estimateMemory, isRecoverable, isTooLong } from './arguments.js';
import { ALERT, type CommandChecks } from './command-checks.js';
import { Dispatcher } from './dispatch.js';
import type { Handler, Session } from './handler.js';
import { CACHES_SCRIPT } from './heap-use.js';
import { Propagation } from './propagation.js';
import { FLAG, isAdminOnly } from './row.js';
import type { Command, CommandTable } from './table.js';

/** Replicas and monitors may not run commands with these flags. Redis treats a monitor as a replica. */
const TOUCHES_KEYS = FLAG.WRITE | FLAG.READONLY | FLAG.MAY_REPLICATE;
/** Commands that run other commands. The nested commands' changes are propagated as one unit. */
const RUNS_OTHERS: ReadonlySet<string> = new Set('exec eval eval_ro evalsha evalsha_ro fcall fcall_ro'.split(' '));
/** Commands that run immediately instead of being queued by MULTI. */
const RUN_AT_ONCE: ReadonlySet<string> = new Set('exec discard multi watch quit reset'.split(' '));
/** Commands that run in MULTI even when memory is full. */
const LEAVES_MULTI: ReadonlySet<string> = new Set(['exec', 'discard', 'quit', 'reset']);
/** After a command that takes longer than this, the cached time used for key expiry is refreshed. */
const LONG_MICROS = 500;
/** Alerts that do not force ordinary clients off the fast path. */
const FAST_PATH_ALERTS = ALERT.replicas | ALERT.timeEach;
/** The ALERT bits that require the `afterCommand` hook. AFTER_REQUEST holds those that require `afterRequest`. */
const AFTER_COMMAND = ALERT.monitored | ALERT.tracked | ALERT.sampled | ALERT.inspected;
const AFTER_REQUEST = ALERT.ready | ALERT.tracked | ALERT.sampled;

export class KeyspaceDispatcher<S extends Session> extends Dispatcher<S> {
  declare protected readonly checks: CommandChecks<S>;
  readonly propagation: Propagation;
  private readonly handlers: readonly Handler[];
  private readonly engine: Engine;
  /** Indexed by command ID: 1 for EXEC and the commands that run scripts. */
  private readonly runsOthers: Uint8Array;
  private isPropagating = false;
  /** Indexed by command ID: a KEYED value that tells the prefetcher which key to load. */
  private readonly keyed: Uint8Array;
  /** Indexed by command ID: the distance between keys that run from argument 1 to the end, or 0. */
  private readonly keySteps: Uint8Array;

  constructor(table: CommandTable, out: ReplyWriter, checks: CommandChecks<S>, engine: Engine) {
    super(table, out, checks);
    this.engine = engine;
    this.propagation = new Propagation(engine);
    this.handlers = table.handlers;
    this.runsOthers = table.maskOf(runsOthers);
    this.keyed = new Uint8Array(table.commands.map(keyedOf));
    this.keySteps = new Uint8Array(table.commands.map(keyStepOf));
  }

  /** True while a handler runs or its changes are propagated. Stays true if either throws. */
  get inCommand(): boolean {
    return this.propagation.inCommand || this.isPropagating;
  }

  /** Looks up the commands of a batch and prefetches their keys. */
  override prepare(reqs: readonly Request[], n: number, session: S): void {
    super.prepare(reqs, n, session);
    if (n === 0 || (n <= 2 && !this.isMultiKey(reqs[0]))) return;
    const { engine } = this;
    const { memberArg } = this.table;
    let members = 0;
    for (let k = 0; k < n; k++) if (reqs[k].command >= 0) members |= memberArg[reqs[k].command];
    const db = engine.database(session.database);
    engine.ahead.keys(reqs, n, this.keyed, this.keySteps, db);
    if (members !== 0) engine.ahead.members(reqs, n, memberArg, db);
  }

  private isMultiKey({ command, argc }: Request): boolean {
    return command >= 0 && this.keySteps[command] !== 0 && argc > 1 + this.keySteps[command];
  }

  protected dispatch(request: Request, id: number, session: S): void {
    if (!this.isFastPath(session) && !this.mayRun(request, id, session)) return;
    if ((this.checks.alert & ALERT.slotStats) === 0) this.call(request, session);
    else this.checks.callWithSlotStats(request, session);
    if ((this.checks.alert & AFTER_REQUEST) !== 0) this.checks.afterRequest(id, session);
  }

  private isFastPath(session: S): boolean {
    const { alert } = this.checks;
    if (session.transaction !== null || session.isSubscribed || (alert & ~FAST_PATH_ALERTS) !== 0) return false;
    return alert === 0 || !session.isReplica;
  }

  /** Runs the slow-path checks. Returns false if the request was rejected, queued or postponed. */
  private mayRun(request: Request, id: number, session: S): boolean {
    const { checks } = this;
    const flags = this.table.flags[id];
    const { transaction } = session;
    if (session.fromPrimary) return this.mayRunFromPrimary(request, id, session);
    if (transaction !== null && (flags & FLAG.NO_MULTI) !== 0) {
      const named = `ERR Command '${this.table.commands[id].name}' not allowed inside a transaction`;
      this.replyError(request, session, this.table.profile.multiErrorNamesCommand ? named : ERRORS.NOT_IN_MULTI, id);
      return false;
    }
    if ((checks.alert & ALERT.cluster) !== 0) {
      // This comes first, because a redirect or a refusal would rest on a state that may be outdated.
      if ((checks.alert & ALERT.doubt) !== 0 && checks.postponeInDoubt(request, id, session)) return false;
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
    if (!this.checkSubscribed(request, id, session)) return false;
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

  /**
   * Checks a command received from the primary. The primary has already validated the command, so only the memory limit
   * and MULTI queuing apply. The replication stream itself checks for CLIENT PAUSE.
   */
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

  /** Whether a command may need memory. Every command that MULTI queues is assumed to need memory. */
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

  protected override isQuick(request: Request): boolean {
    return (this.checks.alert & ALERT.timeEach) === 0 && super.isQuick(request);
  }

  protected run(request: Request, session: S, isTimedAlone: boolean, mark: number): boolean {
    const { out, engine, propagation } = this;
    const id = request.command;
    const { dirty } = engine;
    propagation.inCommand = true;
    try {
      const heapError = isTimedAlone && this.isHeapChecked(id, session) ? this.checkHeap(request, id) : null;
      if (heapError !== null) out.error(heapError);
      else this.handlers[id](request, out, engine.database(session.database), session);
    } catch (error) {
      this.recoverFromThrow(error, id, session, mark, engine.dirty > dirty);
    }
    if (engine.feed !== null) engine.feed.deliver();
    if (isTimedAlone && session.waiting && (session.inExec || this.runsOthers[id] === 1)) {
      this.suspend(request, session, mark);
      return false;
    }
    propagation.inCommand = session.inExec;
    if (engine.changes !== null) this.propagate(request, id, session, engine.dirty > dirty);
    return true;
  }

  /**
   * Whether to check the JavaScript heap before a command. The check happens when the command runs, so that it also
   * covers commands inside EXEC and scripts. EXEC and scripts themselves are exempt, because they are called again
   * after a suspension. Commands from the primary are never rejected.
   */
  private isHeapChecked(id: number, session: S): boolean {
    return !session.fromPrimary && this.runsOthers[id] === 0;
  }

  protected override afterCommand(request: Request, session: S): void {
    if (session.asking) session.commandDone(request.command);
    if ((this.checks.alert & AFTER_COMMAND) !== 0) this.checks.afterCommand(request, session);
  }

  /**
   * Replies with an error if a handler threw before changing any key, and the cause was a lack of memory or is
   * otherwise recoverable. Rethrows all other errors. A command from the primary cannot be rejected for lack of memory,
   * because the replica would diverge.
   */
  private recoverFromThrow(error: unknown, id: number, session: S, mark: number, hasWritten: boolean): void {
    const isFull = error instanceof OutOfMemoryError;
    // An error reply stops a replica, which goes on serving reads.
    const isMissing = error instanceof MissingFeatureError;
    if (isFull && session.fromPrimary && (hasWritten || !isMissing))
      return this.checks.failPrimaryCommand(this.table.commands[id].name, error.message);
    if (hasWritten || !(isFull || (id !== this.execId && isRecoverable(error, this.table.flags[id])))) throw error;
    this.out.dropFrom(mark);
    if (error instanceof LimitError) this.out.error(`OOM ${error.message}`);
    else if (isMissing) this.out.error(`ERR ${error.message}`);
    else this.out.error(isFull ? ERRORS.OUT_OF_MEMORY : ERRORS.INTERNAL_ERROR);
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
    // A script measures its run time from `startedMs`.
    if (this.runsOthers[request.command] === 1) this.startedMs = this.checks.monotonicMs();
    this.handlers[request.command](request, this.out, this.engine.database(session.database), session);
    this.engine.feed?.deliver();
  }

  /** Propagates a command's changes. EXEC and scripts propagate the commands that they ran, as one unit. */
  private propagate(request: Request, id: number, session: S, isDirty: boolean): void {
    const { propagation } = this;
    const flags = this.table.flags[id];
    // An administrative command can trim slots. The trim propagates itself, and the command must not be replayed.
    const changed = isDirty && !isAdminOnly(flags);
    this.isPropagating = true;
    if (changed && (flags & FLAG.EXTENSION) !== 0) propagation.assertRewritten();
    if (this.runsOthers[id] === 1) {
      if (!session.inExec) propagation.endUnit(false);
    } else if (session.inExec) propagation.addCommand(request, session.database, changed);
    else propagation.propagateCommand(request, session.database, changed, (flags & FLAG.TOUCHES_ARBITRARY_KEYS) !== 0);
    this.isPropagating = false;
  }

  protected override recordDuration(request: Request, id: number, session: S, micros: number): void {
    if (micros > LONG_MICROS) this.checks.updateTime(this.startedMs, session.inExec);
    super.recordDuration(request, id, session, micros);
    this.checks.reportDuration(request, id, session, micros);
  }

  /**
   * Rejects a request. For EXEC, discards the transaction, replies with EXECABORT and the reason, and shows the EXEC to
   * monitors.
   */
  protected override reject(request: Request, session: S, text: string, id: number): void {
    if (id !== this.execId) return this.replyError(request, session, text, id);
    const why = text.startsWith('ERR ') ? text.slice('ERR '.length) : text;
    const isRedirect = text.startsWith('REDIRECT ');
    this.replyError(request, session, isRedirect ? text : `EXECABORT Transaction discarded because of: ${why}`, id);
    session.discardTransaction(); // also unwatches keys, even without a MULTI
    if ((this.checks.alert & ALERT.monitored) !== 0) this.checks.feedMonitors(request, session);
  }

  /** Replies with an error and marks any open transaction as failed, so that EXEC aborts. */
  protected override replyError(request: Request, session: S, text: string, id: number): void {
    super.replyError(request, session, text, id);
    if (session.transaction !== null) session.transaction.hasErrors = true;
    if (session.asking) session.commandDone(id);
    if ((this.checks.alert & ALERT.tracked) !== 0) this.checks.afterRequest(id, session);
  }
}

function keyStepOf({ range, flags }: Command): number {
  return range.first === 1 && range.last === -1 && (flags & FLAG.MOVABLEKEYS) === 0 ? range.step : 0;
}

/** Returns the KEYED value that tells the prefetcher which key of a command to load. */
export function keyedOf({ range, flags, keySpecs }: Command): number {
  if (range.first === 1) return (flags & FLAG.DENYOOM) !== 0 ? KEYED.create : KEYED.read;
  return keySpecs[0]?.find === 'keynum' && keySpecs[0].at + 1 === FIRST_DECLARED ? KEYED.declared : KEYED.no;
}

const runsOthers = ({ name }: Command): boolean => RUNS_OTHERS.has(name);
