/**
 * The dispatcher checks each request in the order of Redis' processCommand, calls the handler and updates the
 * statistics.
 *
 * The dispatcher first checks that the command exists and has the right arity, then applies the protected-command and
 * ACL checks. The subclass adds its own checks before the handler is called.
 *
 * A node uses KeyspaceDispatcher. A server without a keyspace uses ConnectionDispatcher.
 *
 * A "quick" command is SET or a command flagged FAST or QUICK, with a small request and reply. To save clock reads,
 * consecutive quick commands are timed together and the elapsed time is divided evenly among them. Other commands are
 * timed individually, as are all commands when the slow log or latency monitor needs that precision.
 *
 * HOT path (all benchmarks).
 */
import { ERRORS, notInSubscribedMode, wrongArity } from '../base/errors.js';
import { describeImagesWith } from '../base/images.js';
import { describeModuleOff } from '../base/modules.js';
import { describeOtherProfile } from '../base/profiles.js';
import { BATCH } from '../resp/reader.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { isHttp, sizeOf, unknownCommandError } from './arguments.js';
import { CommandStats } from './statistics/command-stats.js';
import type { ConnectionChecks } from './command-checks.js';
import type { ConnectionHandler, ConnectionSession } from './handler.js';
import { ARGUMENT_HEAP_BYTES, heapBytesOf, type IndexName, indexGrownBy, KEEPS_OBJECTS } from './heap-use.js';
import { FLAG } from './row.js';
import { type Command, type CommandTable, UNKNOWN_COMMAND } from './table.js';

/** The maximum request and reply size, in bytes, for a command to count as quick (see the file header). */
export const QUICK_BYTES = 64 * 1024;
/** Requests with at most this many arguments and at most QUICK_BYTES bytes always fit in the heap reserve. */
const FEW_ARGUMENTS = 1024;
/** The commands allowed for a subscribed RESP2 client. */
const WHILE_SUBSCRIBED: ReadonlySet<string> = new Set(
  'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe ping quit reset'.split(' '),
);

export abstract class Dispatcher<S extends ConnectionSession> {
  readonly stats: CommandStats;
  /** The number of commands processed, which INFO reports as total_commands_processed. */
  processed = 0;
  private readonly quick: Uint8Array;
  /** Indexed by command ID: 1 if the command is in WHILE_SUBSCRIBED. */
  private readonly whileSubscribed: Uint8Array;
  protected readonly execId: number;
  private readonly keepsObjects: Uint8Array;
  private readonly grownIndexes: readonly (IndexName | null)[];
  /** The IDs of the quick commands that ran since the clock was last read. */
  private readonly untimed = new Int16Array(BATCH);
  private untimedCount = 0;
  startedMs = 0;
  /** The size of the reply of the command that `recordDuration` reports. */
  replyBytes = 0;
  /**
   * The number of error replies that have already been counted. This keeps the error of a queued command from also
   * counting as a failure of EXEC.
   */
  private errorsCounted = 0;
  private readonly reportedHidden = new Set<number>();
  /** When each suspended command began, by its ID: an EXEC, a command, or both. One client is suspended at a time. */
  private readonly suspendedSince = new Map<number, number>();

  constructor(
    protected readonly table: CommandTable<unknown>,
    protected readonly out: ReplyWriter,
    protected readonly checks: ConnectionChecks<S>,
  ) {
    this.stats = new CommandStats(table.commands.length);
    this.grownIndexes = table.commands.map(indexGrownBy);
    this.quick = table.maskOf(isQuick);
    this.whileSubscribed = table.maskOf(runsWhileSubscribed);
    this.keepsObjects = table.maskOf(keepsObjects);
    this.execId = table.byName(Buffer.from('exec'))?.id ?? UNKNOWN_COMMAND;
  }

  /** True while a command runs. Stays true if the command throws, because its changes may be only partly applied. */
  abstract get inCommand(): boolean;

  /** Applies the server's own checks to a request that passed the ACL check, then calls `call`. */
  protected abstract dispatch(request: Request, id: number, session: S): void;

  /** Invokes the handler, whose reply starts at `mark`. Returns false if the command was suspended. */
  protected abstract run(request: Request, session: S, isTimedAlone: boolean, mark: number): boolean;

  /** Called after a command's reply is written, but before the reply is dropped for CLIENT REPLY OFF or SKIP. */
  protected afterCommand(_request: Request, _session: S): void {}

  /** Called by CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.stats.reset();
    this.processed = 0;
  }

  /** Sets the monotonic start time for the first command in a chunk of data read from a socket. */
  begin(nowMs: number): void {
    this.startedMs = nowMs;
  }

  /** Looks up the command ID for each of the first `n` requests. */
  prepare(reqs: readonly Request[], n: number, session: S): void {
    const { table } = this;
    for (let k = 0; k < n; k++) reqs[k].command = k > 0 ? table.findAfter(reqs[k], reqs[k - 1]) : table.find(reqs[k]);
    // The primary passes on what such a client has sent.
    if (!session.ignoresRenames && !session.fromPrimary) return;
    for (let k = 0; k < n; k++) if (reqs[k].command === UNKNOWN_COMMAND) reqs[k].command = table.findRenamed(reqs[k]);
  }

  /** Checks and runs one request whose command has been looked up. */
  execute(request: Request, session: S): void {
    const id = request.command >= 0 ? request.command : this.resolveHidden(request, session);
    if (id < 0 && isHttp(request)) return this.checks.rejectHttp(session);
    session.lastCommand = id;
    if (!session.isUnrestricted && this.needsAuthFirst(id, session))
      return this.replyError(request, session, ERRORS.NO_AUTH, id);
    if (id < 0) return this.replyError(request, session, unknownCommandError(request, session.node.profile), id);
    const arity = this.table.arity[id];
    if (arity > 0 ? request.argc !== arity : request.argc < -arity)
      return this.reject(request, session, wrongArity(this.table.commands[id].shownName), id);
    if ((this.table.flags[id] & FLAG.PROTECTED) !== 0) {
      const error = this.checks.checkProtected(this.table.commands[id].name, session);
      if (error !== null) return this.replyError(request, session, error, id);
    }
    if (!session.isUnrestricted) {
      const error = this.checks.checkAcl(request, session);
      if (error !== null) return this.reject(request, session, error, id);
    }
    this.dispatch(request, id, session);
  }

  private needsAuthFirst(id: number, session: S): boolean {
    const { flags, profile } = this.table;
    if (session.authenticated || !profile.authenticatesFirst) return false;
    return id < 0 || (flags[id] & FLAG.NO_AUTH) === 0;
  }

  /**
   * Handles a request that may name a command of another profile. The primary's request gets that command's ID. For a
   * client the command stays unknown, and the log names the profile that has it, once per command.
   */
  resolveHidden(request: Request, session: S): number {
    const { table } = this;
    const id = table.findHidden(request);
    if (id < 0) return request.command;
    if (session.fromPrimary) return (request.command = id);
    if (!this.reportedHidden.has(id)) {
      const { name, profiles, module } = table.commands[id];
      const subject = `The command '${name}'`;
      const images = describeImagesWith(profiles, module);
      session.node.log(
        'warning',
        module === null
          ? `${describeOtherProfile(subject, profiles, table.profile)} ${images}`
          : describeModuleOff(subject, module, images),
      );
      this.reportedHidden.add(id);
    }
    return request.command;
  }

  /** Rejects the request and returns false if a subscribed RESP2 client may not run it. */
  protected checkSubscribed(request: Request, id: number, session: S): boolean {
    if (!session.isSubscribed || session.resp !== 2 || this.whileSubscribed[id] === 1) return true;
    this.reject(request, session, notInSubscribedMode(this.table.commands[id].name), id);
    return false;
  }

  /** Returns an error if the objects that a command creates do not fit on the JavaScript heap or in a Map. */
  protected checkHeap(request: Request, id: number): string | null {
    const index = this.grownIndexes[id];
    if (index !== null && !this.checks.hasMapRoom(index, request.argc - 1)) return ERRORS.MAP_FULL;
    const keeps = this.keepsObjects[id] === 1;
    if (!keeps && request.argc <= FEW_ARGUMENTS && sizeOf(request) <= QUICK_BYTES) return null;
    const bytes = heapBytesOf(request, this.table.commands[id]);
    if (!keeps && bytes <= QUICK_BYTES) return null;
    if (!this.checks.hasHeap(bytes)) return ERRORS.HEAP_FULL;
    // Commands such as SINTER put their arguments in a JavaScript Set, so the argument count must fit its size limit.
    const hasManyObjects = request.argc > FEW_ARGUMENTS && bytes >= request.argc * ARGUMENT_HEAP_BYTES;
    return hasManyObjects && !this.checks.hasMapRoom(null, request.argc) ? ERRORS.MAP_FULL : null;
  }

  protected isQuick(request: Request): boolean {
    return this.quick[request.command] === 1 && sizeOf(request) <= QUICK_BYTES;
  }

  /** Runs the handler of a request that passed all checks. EXEC calls it for each queued command. */
  call(request: Request, session: S): void {
    const { out, checks } = this;
    const id = request.command;
    const isTimedAlone = !this.isQuick(request);
    if (isTimedAlone) this.flushTimings();
    const began = this.startedMs;
    const mark = out.mark();
    this.errorsCounted = out.errorCount;
    // CLIENT REPLY OFF inside a transaction must not drop the replies that EXEC wrote before it. The same applies to a
    // resumed EXEC, whose queued commands have already dropped their own replies where required.
    const keepsReplies = session.replies === 'on' || (id === this.execId && session.inExec);
    if (!this.run(request, session, isTimedAlone, mark))
      return void this.suspendedSince.set(id, this.takeStart(id, began));
    this.processed++;
    if (out.errorCount !== this.errorsCounted) this.countFailure(id);
    this.afterCommand(request, session);
    const wrote = out.mark() - mark;
    if (session.replies !== 'on') this.applyReplyMode(session, keepsReplies ? out.mark() : mark);
    if (!isTimedAlone && wrote <= QUICK_BYTES) {
      this.untimed[this.untimedCount++] = id;
      if (this.untimedCount === BATCH) this.flushTimings();
      return;
    }
    if (isTimedAlone) this.divideTime(checks.monotonicMs());
    else this.startedMs = checks.monotonicMs();
    this.replyBytes = wrote;
    this.recordDuration(request, id, session, (this.startedMs - this.takeStart(id, began)) * 1000);
  }

  /**
   * Returns when a command's first slice began. A suspended command is recorded once, at its end. The time between its
   * slices counts, because all other clients wait then too.
   */
  private takeStart(id: number, sliceBeganAt: number): number {
    if (this.suspendedSince.size === 0) return sliceBeganAt;
    const beganAt = this.suspendedSince.get(id) ?? sliceBeganAt;
    this.suspendedSince.delete(id);
    return beganAt;
  }

  /** Called before a script's command, so that a command that is timed alone is not charged with the script's time. */
  beginInScript(request: Request): void {
    if (this.untimedCount === 0 && !this.isQuick(request)) this.startedMs = this.checks.monotonicMs();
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

  /**
   * Records the duration of one individually timed command. This includes a quick command with a long reply. In that
   * case, the quick commands before it and after it are still timed as one group.
   */
  protected recordDuration(_request: Request, id: number, session: S, micros: number): void {
    const isDeferred = session.waiting && this.table.profile.countsWhenUnblocked;
    if (isDeferred) session.blockedMicros = micros;
    this.stats.recordCalls(id, 1, isDeferred ? 0 : micros, this.checks.latencyTracking && !session.waiting);
  }

  /**
   * Counts an error reply sent to a blocked client, without counting it as a failure of the command that is running.
   */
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

  /** Rejects a request that failed a check. Corresponds to Redis' rejectCommand. */
  protected reject(request: Request, session: S, text: string, id: number): void {
    this.replyError(request, session, text, id);
  }

  /** Rejects a request for a reason that the dispatcher does not check itself, with exactly this text. */
  refuse(request: Request, session: S, text: string): void {
    this.replyError(request, session, text, request.command);
  }

  /** Replies with an error instead of running the request. */
  protected replyError(_request: Request, session: S, text: string, id: number): void {
    const mark = this.out.mark();
    this.out.error(text);
    this.stats.recordError(text);
    if (id >= 0) this.stats.rejected[id]++;
    if (session.replies !== 'on') this.applyReplyMode(session, mark);
  }

  /**
   * Drops the reply if CLIENT REPLY requires it. SKIP applies to the client's next request, and a whole EXEC counts as
   * one request.
   */
  protected applyReplyMode(session: S, mark: number): void {
    if (session.replies === 'skip-next') {
      if (!session.inExec) session.replies = 'skip';
    } else if (session.replies !== 'on') {
      this.out.dropFrom(mark);
      if (session.replies === 'skip' && !session.inExec) session.replies = 'on';
    }
  }
}

/** The dispatcher for a server without a keyspace. Handlers receive null as their database. */
export class ConnectionDispatcher<S extends ConnectionSession> extends Dispatcher<S> {
  private readonly handlers: readonly ConnectionHandler<S>[];
  private isRunning = false;

  constructor(table: CommandTable<ConnectionHandler<S>>, out: ReplyWriter, checks: ConnectionChecks<S>) {
    super(table, out, checks);
    this.handlers = table.handlers;
  }

  get inCommand(): boolean {
    return this.isRunning;
  }

  protected dispatch(request: Request, id: number, session: S): void {
    if (this.checkSubscribed(request, id, session)) this.call(request, session);
  }

  protected run(request: Request, session: S, isTimedAlone: boolean): boolean {
    const id = request.command;
    this.isRunning = true;
    const error = isTimedAlone ? this.checkHeap(request, id) : null;
    if (error !== null) this.out.error(error);
    else this.handlers[id](request, this.out, null, session);
    this.isRunning = false;
    return true;
  }
}

function isQuick(command: Command): boolean {
  const { name, flags } = command;
  return (
    ((flags & (FLAG.FAST | FLAG.QUICK)) !== 0 || name === 'set') &&
    (flags & FLAG.ADMIN) === 0 &&
    indexGrownBy(command) === null
  );
}

const runsWhileSubscribed = ({ name }: Command): boolean => WHILE_SUBSCRIBED.has(name);
const keepsObjects = ({ name }: Command): boolean => KEEPS_OBJECTS.has(name);
