/**
 * Runs scripts and functions on this node. The Lua engine is created on first use.
 *
 *   EVAL ─▶ allowed? ─▶ run ─┬─ finished or failed ─▶ reply
 *                        ▲    └─ time slice used up ─▶ suspended, like an EXEC in MIGRATE (suspended-exec.ts)
 *                        │                                │ gossip and timers run; clients wait, and get
 *                        └──────────── resume ◀───────────┘ BUSY after busy-reply-threshold
 *
 * In Redis, a long script blocks the cluster bus. sextet runs a script in time slices and serves the bus between them,
 * so a long script does not cause a failover. Scripts are still atomic: only one runs at a time, and no client sees
 * partial results.
 *
 * A script is not suspended while a slot or role change is waiting for it to finish. A script from the primary or the
 * AOF is not suspended either, because the next command in that stream must not run before it ends.
 */
import { busyError, ERRORS } from '../../base/errors.js';
import { TARGET } from '../../commands/propagation-targets.js';
import type { KillCommand, RunningProgram, ScriptCall, ScriptingApi } from '../../commands/scripts/api.js';
import { FLAG } from '../../commands/row.js';
import type { Session } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Chunk, SliceResult } from '../../scripting/interpreter.js';
import { cString } from '../../scripting/to-reply.js';
import { Rand48 } from '../../scripting/rand48.js';
import { digestOf, NOT_COMPILED, type Program, type Script, ScriptCache } from '../../scripting/script-cache.js';
import { readShebang, SCRIPT_FLAG, UNDECLARED } from '../../scripting/shebang.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { pushArguments, ScriptArguments } from './arguments.js';
import { Calls, type RunContext } from './calls.js';
import { type Conditions, CurrentConditions } from './conditions.js';
import { DebugForks } from './debug-fork.js';
import { DebugSession, MAX_DEBUG_INPUT_BYTES } from './debug-session.js';
import { causeOfBreak, type Engine, LARGE_BYTES, makeEngine, noteRelease, reportedBytes } from './engine.js';
import { Functions } from './functions.js';
import { acceptsKeyLocking, KeyLocks } from './key-locks.js';
import { refusalOf } from './preconditions.js';
import { NodeScriptApi } from './script-api.js';

/** A script is suspended after running for this long, so that the node can process cluster bus messages. */
const SLICE_MS = 50;
/**
 * While a slot or role change is pending, a script that has not written anything is aborted after running for this
 * long, unless another command of its transaction may write.
 */
const GRACE_MS = 500;
/** A generous estimate of the Lua memory that a compiled script needs for each byte of its source. */
const COMPILED_PER_BYTE = 16;
const CHUNK_NAME = '@user_script';
const DIGEST_LENGTH = 40;
/** Index of the first key argument. */
const FIRST_KEY = 3;

const NOT_BUSY = 'NOTBUSY No scripts in execution right now.';
const UNKILLABLE =
  'UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script ' +
  'termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.';
/** Redis uses this message for FUNCTION KILL too. */
const KILLED = 'ERR Script killed by user with SCRIPT KILL...';
const TOO_LATE = 'ERR the script was aborted before its first write because the role or the slots of this node changed';
const STUCK =
  'A script is spending a long time in one call of a C function, such as table.sort. An abort would leave writes ' +
  'half done, so the server is blocked until the call returns. If it never does, end the process with SIGKILL.';

interface Running {
  /** The request and its options. The request is copied when the script is first suspended. */
  call: ScriptCall;
  readonly client: Client;
  readonly context: RunContext;
  readonly engine: Engine;
  wasSuspended: boolean;
  isBusy: boolean;
  isKilled: boolean;
  wasReportedStuck: boolean;
}

interface ScriptEngine extends Engine {
  readonly keys: ScriptArguments;
  readonly argv: ScriptArguments;
}

export class Scripting implements ScriptingApi {
  private lastContext: RunContext | null = null;
  private readonly cache = new ScriptCache();
  /** The scripts that only EVAL has added, with the hashes of their sources. */
  private readonly evictable = new Map<Script, number>();
  private uses = 0;
  evictedCount = 0;
  readonly random = new Rand48();
  private readonly calls: Calls;
  readonly functions: Functions;
  private engine: ScriptEngine | null = null;
  private running: Running | null = null;
  private debugSession: DebugSession | null = null;
  private debugForks: DebugForks | null = null;
  /** The node of which this one is a copy for SCRIPT DEBUG YES. */
  parent: Node | null = null;
  private readonly currentConditions: CurrentConditions;
  private frozenConditions: Conditions | null = null;

  constructor(private readonly node: Node) {
    this.currentConditions = new CurrentConditions(node);
    this.calls = new Calls(node);
    this.functions = new Functions(node, this.calls, () => this.context());
    node.memory.usageOf.scripts = () => this.cache.bytes;
    let hasDeprecatedApi = node.config.luaEnableDeprecatedApi;
    node.config.onChange(() => {
      // The sandbox is built with the engine. As in Valkey, functions keep theirs until FUNCTION FLUSH.
      if (hasDeprecatedApi !== node.config.luaEnableDeprecatedApi) this.flushScripts();
      hasDeprecatedApi = node.config.luaEnableDeprecatedApi;
    });
  }

  private readonly context = (): RunContext => {
    if (this.running === null) throw new Error('a script command was called while no script is running');
    return this.running.context;
  };

  /** Makes scripts see the present conditions of `node` until `thawConditions`. Further calls change nothing. */
  freezeConditions(node = this.node): void {
    this.frozenConditions ??= node.scripting.currentConditions.snapshot();
    if (this.running !== null) this.running.context.conditions = this.frozenConditions;
  }

  thawConditions(): void {
    this.frozenConditions = null;
  }

  // ── script cache ──────────────────────────────────────────────────────────

  scriptOf(request: Request, i: number): Script | string {
    const { buf, view } = request;
    const offset = request.off[i]!;
    const length = request.len[i]!;
    const hash = this.node.engine.hasher.hash(buf, view, offset, length);
    const known = this.cache.findText(buf, offset, length, hash);
    if (known !== null) return this.use(known, i);
    if (!this.node.checks.hasMapRoom(null, this.cache.size + 1)) return 'The script cache is full. Run SCRIPT FLUSH.';
    const code = request.bytes(i);
    const shebang = readShebang(code, this.node.profile, acceptsKeyLocking(this.node.config));
    if (typeof shebang === 'string') return shebang;
    const engine = this.start();
    if (typeof engine === 'string') return engine;
    const chunk = this.compile(engine, code.subarray(shebang.from));
    if (typeof chunk === 'string') return chunk;
    const script = { name: digestOf(code), code, flags: shebang.flags, chunk };
    if (i === 1) this.makeRoom(engine);
    this.cache.add(script, hash);
    if (i === 1 && Number.isFinite(this.node.profile.evalCacheLimit)) this.evictable.set(script, hash);
    return this.use(script, i);
  }

  /** Records a use of a script. A script that SCRIPT LOAD names, in argument 2, is never evicted. */
  private use(script: Script, i: number): Script {
    script.lastUse = ++this.uses & 0x3fff_ffff;
    if (i === 2) this.evictable.delete(script);
    return script;
  }

  /** Evicts the least recently used of the scripts that EVAL has added, if there are too many. */
  private makeRoom(engine: Engine): void {
    if (this.evictable.size < this.node.profile.evalCacheLimit) return;
    const age = ({ lastUse = 0 }: Script): number => (this.uses - lastUse) & 0x3fff_ffff;
    const [script, hash] = [...this.evictable].reduce((a, b) => (age(b[0]) > age(a[0]) ? b : a));
    this.evictable.delete(script);
    this.cache.remove(script, hash);
    if (script.chunk !== NOT_COMPILED) engine.interpreter.forget(script.chunk);
    this.evictedCount++;
  }

  /** Returns the end of an error message, which names the script and the line. */
  private describeOrigin({ name }: Program, location: string): string {
    return ` script: ${this.node.profile.scriptErrorsHaveSha ? name + location : location.slice(', '.length)}`;
  }

  private compile(engine: Engine, source: Buffer): Chunk | string {
    const chunk = engine.interpreter.compile(source, CHUNK_NAME);
    if (typeof chunk !== 'string') return chunk;
    if (engine.lua.hasRunOutOfMemory) this.discardEngine();
    return `Error compiling script (new function): ${chunk}`;
  }

  knownScript(request: Request, i: number): Script | null {
    const script = this.cache.findDigest(request.view, request.off[i]!, request.len[i]!);
    return script !== null && i === 1 ? this.use(script, i) : script;
  }

  /** Returns the flags declared by the script or function that a request calls, or null if there are none. */
  declaredBy(request: Request): number | null {
    const program = this.calledBy(request);
    if (program === null || typeof program === 'string') return null;
    return (program.flags & UNDECLARED) === 0 ? program.flags : null;
  }

  /** Returns the script or function that a request calls, or the error if its script does not compile. */
  calledBy(request: Request): Program | string | null {
    switch (this.node.table.commands[request.command]?.name) {
      case 'eval':
      case 'eval_ro':
        return this.scriptOf(request, 1);
      case 'evalsha':
      case 'evalsha_ro':
        return request.len[1] === DIGEST_LENGTH ? this.knownScript(request, 1) : null;
      case 'fcall':
      case 'fcall_ro':
        return this.functions.find(request.text(1));
      default:
        return null;
    }
  }

  get cachedSources(): Buffer[] {
    return this.cache.sources;
  }

  flushScripts(): void {
    this.cache.clear();
    this.evictable.clear();
    this.discardEngine();
  }

  // ── execution ─────────────────────────────────────────────────────────────

  feedMonitors(request: Request, session: Session): void {
    if (this.running === null) this.node.diagnosis.monitors.feedScript(request, session as Client);
  }

  run(call: ScriptCall, reply: ReplyWriter, session: Session): void {
    const client = session as Client;
    const { running } = this;
    if (running !== null) return this.resume(running, reply);
    const context = this.contextOf(call, client);
    const refusal = refusalOf(context.origin, call, context);
    if (refusal !== null) return reply.error(refusal);
    const isFunction = 'library' in call.program;
    const engine = isFunction ? this.functions.engine() : this.start();
    if (typeof engine === 'string') return reply.error(`ERR ${engine}`);
    this.debugSession?.attach(engine, (call.program as Script).code);
    const failure = isFunction ? this.beginFunction(engine, call) : this.beginScript(engine as ScriptEngine, call);
    if (failure !== null) {
      this.reclaim(engine);
      return reply.error(`ERR ${failure}`);
    }
    this.running = {
      call,
      client,
      context,
      engine,
      wasSuspended: false,
      isBusy: false,
      isKilled: false,
      wasReportedStuck: false,
    };
    this.calls.client.database = client.database;
    this.calls.client.fromPrimary = client.fromPrimary;
    this.calls.client.user = client.user;
    this.calls.client.isUnrestricted = client.isUnrestricted;
    this.calls.client.resp = 2;
    this.pass(this.running, isFunction ? 2 : 0, reply);
  }

  debug(request: Request, reply: ReplyWriter, session: Session, evaluate: () => void): void {
    const client = session as Client;
    const { node } = this;
    if (this.debugSession === null) {
      if (client.inExec) return reply.error('ERR A script cannot be debugged inside a transaction');
      if (request.len[1]! > MAX_DEBUG_INPUT_BYTES) return reply.error('ERR A debugged script is limited to 1 MiB');
      if (client.scriptDebug === 'yes') {
        const error = (this.debugForks ??= new DebugForks(node)).begin(request, client);
        return error === null ? undefined : reply.error(error);
      }
      const effect = this.parent === null ? 'All other clients wait until it ends' : 'It works on a copy of the data';
      node.log('warning', `Client id=${client.id} has started a Lua debugging session. ${effect}.`);
      this.debugSession = new DebugSession(node, client);
      this.discardEngine(); // The line hook would slow down other scripts, so the session has an engine of its own.
    }
    const mark = reply.mark();
    evaluate();
    if (client.waiting) return;
    const result = reply.takeFrom(mark);
    reply.raw(this.debugSession.end());
    reply.rawBytes(result);
    this.debugSession = null;
    this.discardEngine();
    client.closeAfterReply();
    node.host.endOfIteration(() => node.close(client));
  }

  /** Lets a script that the debugger has stopped run to its end. Until then, the node cannot shut down. */
  endDebugSession(): void {
    this.debugSession?.onDown();
  }

  /** Prepares a script to run and sets KEYS and ARGV. Returns null on success, or an error message. */
  private beginScript(engine: ScriptEngine, { program, request, keys }: ScriptCall): string | null {
    const script = program as Script;
    if (script.chunk === NOT_COMPILED) {
      const shebang = readShebang(script.code, this.node.profile, true);
      const chunk = typeof shebang === 'string' ? shebang : this.compile(engine, script.code.subarray(shebang.from));
      if (typeof chunk === 'string') return chunk;
      script.chunk = chunk;
    }
    return engine.interpreter.begin(script.chunk, this.node.host.workMs(this.node.dispatcher.startedMs), () => {
      engine.keys.set(request, FIRST_KEY, FIRST_KEY + keys);
      engine.argv.set(request, FIRST_KEY + keys, request.argc);
    });
  }

  private beginFunction({ interpreter, lua }: Engine, { program, request, keys }: ScriptCall): string | null {
    return interpreter.begin(program.chunk, this.node.host.workMs(this.node.dispatcher.startedMs), (thread) => {
      pushArguments(lua, thread, request, FIRST_KEY, FIRST_KEY + keys);
      pushArguments(lua, thread, request, FIRST_KEY + keys, request.argc);
    });
  }

  private contextOf({ program, isReadOnly, request, keys }: ScriptCall, caller: Client): RunContext {
    const { flags } = program;
    const isDeclared = (flags & UNDECLARED) === 0;
    const neverWrites = isDeclared && (flags & SCRIPT_FLAG['no-writes']) !== 0;
    const origin = this.parent ?? this.node;
    this.lastContext = {
      caller,
      origin,
      conditions: this.frozenConditions ?? this.currentConditions,
      readsOnly: isReadOnly || neverWrites,
      ignoresMemory: neverWrites || (flags & SCRIPT_FLAG['allow-oom']) !== 0,
      crossesSlots: !isDeclared || (flags & SCRIPT_FLAG['allow-cross-slot-keys']) !== 0,
      wasOutOfMemory: origin.config.maxmemory > 0 && origin.checks.wasOutOfMemory,
      locks: (flags & SCRIPT_FLAG['allow-key-locking']) === 0 ? null : new KeyLocks(request, FIRST_KEY, keys),
      hasWritten: false,
      slot: isDeclared ? (origin.redirector?.slotOf(request, request.command) ?? -1) : -1,
    };
    return this.lastContext;
  }

  /** Returns the only slot that the latest script was allowed to use and did use, or -1. Forgets that script. */
  takeLastSlot(): number {
    const context = this.lastContext;
    this.lastContext = null;
    return context === null || context.crossesSlots ? -1 : context.slot;
  }

  /** Resumes a suspended script when its command is dispatched again. */
  private resume(running: Running, reply: ReplyWriter): void {
    const { client } = running;
    if (!client.inExec) client.suspension = null;
    const namesFunction = 'library' in running.call.program && this.node.profile.namesFunctionKill;
    if (running.isKilled) this.abort(running, namesFunction ? KILLED.replace('SCRIPT', 'FUNCTION') : KILLED, reply);
    else this.pass(running, 0, reply);
  }

  private abort(running: Running, why: string, reply: ReplyWriter): void {
    const { interpreter } = running.engine;
    const { location } = interpreter;
    interpreter.drop();
    this.end(running);
    reply.error(why + this.describeOrigin(running.call.program, location));
    this.reclaim(running.engine);
  }

  private mustEnd(client: Client): boolean {
    return client.fromPrimary || this.node.migration.mustFinishExec;
  }

  /** True if no write is separated from the others of its script or transaction when the script ends here. */
  private mayAbort({ context, client, call }: Running): boolean {
    if (context.hasWritten || client.fromPrimary) return false;
    const mayWrite = ({ command }: Request): boolean =>
      (this.node.table.flags[command]! & (FLAG.WRITE | FLAG.MAY_REPLICATE)) !== 0;
    const writers = client.runningTransaction?.queued.filter(mayWrite).length ?? 0;
    return writers <= Number(mayWrite(call.request));
  }

  /** Decides about Lua code that has exceeded the time limit in a C function. No script runs while a library loads. */
  mayAbortInC(): boolean {
    const { running } = this;
    if (running === null || this.mayAbort(running)) return true;
    if (!running.wasReportedStuck) this.node.log('warning', STUCK);
    running.wasReportedStuck = true;
    return false;
  }

  private pass(running: Running, args: number, reply: ReplyWriter): void {
    const { call, client, engine } = running;
    let pass = this.resumeSafely(engine, args);
    for (
      const until = engine.interpreter.deadline - SLICE_MS + GRACE_MS;
      typeof pass !== 'string' && pass.kind === 'suspended';
    ) {
      // Redis updates its cached time while it serves the clients of a busy script. TIME shows that; TTLs do not.
      if (this.isOverThreshold(engine)) this.node.clock.advanceFrozen(this.node.engine.now);
      if (!this.mustEnd(client)) return this.suspend(running);
      this.debugSession?.debugger?.detach();
      if (this.mayAbort(running) && this.node.host.workMs() > until) return this.abort(running, TOO_LATE, reply);
      pass = this.resumeSafely(engine, 0);
    }
    if (typeof pass === 'string') return this.replaceBroken(running, pass, reply);
    this.end(running); // Clean up first, because writing the reply can run out of memory.
    reply.resp = client.resp;
    if (pass.kind === 'finished') this.answer(running, reply);
    else {
      const { text, location, isCounted } = pass.error;
      const message = text === ERRORS.SCRIPT_EMPTY_ERROR ? reply.reword(text) : cString(text);
      const whole = location === '' ? message : message + this.describeOrigin(call.program, location);
      if (isCounted) reply.forwardError(whole);
      else reply.error(whole);
    }
    this.reclaim(engine);
  }

  /**
   * Writes a script's return value. In the command statistics, each command error that the script forwards counts as a
   * failed call. All other errors in the reply together count as one failed call.
   */
  private answer({ engine, call }: Running, reply: ReplyWriter): void {
    const { errorCount, repeatedErrors } = reply;
    engine.toReply.resp = this.calls.client.resp;
    engine.toReply.write(engine.interpreter.current, reply);
    const ofCommands = reply.repeatedErrors - repeatedErrors;
    if (ofCommands === 0) return;
    const failures = Math.min(ofCommands + 1, reply.errorCount - errorCount);
    // The dispatcher records the remaining failure.
    this.node.dispatcher.stats.failed[call.request.command]! += failures - 1;
  }

  /**
   * Runs Lua for one time slice. Returns an error message if the script left the Lua instance unusable. An exception
   * from a called command is rethrown.
   */
  private resumeSafely(engine: Engine, args: number): SliceResult | string {
    try {
      return (this.debugSession?.debugger ?? engine.interpreter).resume(SLICE_MS, args);
    } catch (thrown) {
      const cause = this.calls.isRunning ? null : causeOfBreak(engine, thrown);
      if (cause === null) throw thrown;
      this.node.dispatcher.propagation.inCommand = true;
      return cause;
    }
  }

  private replaceBroken(running: Running, cause: string, reply: ReplyWriter): void {
    this.end(running);
    if ('library' in running.call.program) this.functions.replaceEngine();
    else this.discardEngine();
    reply.error(cause);
  }

  private end(running: Running): void {
    this.running = null;
    if (!this.node.profile.pushesAfterReply) this.node.writeQueuedPushes(running.client);
    this.node.dispatcher.propagation.setTargets(TARGET.ALL);
    if (running.isBusy) this.node.writeGuard.update();
  }

  // ── long-running scripts ──────────────────────────────────────────────────

  private isOverThreshold({ interpreter }: Engine): boolean {
    const limit = this.node.config.busyReplyThreshold;
    return limit > 0 && interpreter.ranMs >= limit && !this.debugSession?.debugger?.isAttached;
  }

  private suspend(running: Running): void {
    const { node } = this;
    const { client, engine } = running;
    if (!running.wasSuspended) running.call = { ...running.call, request: running.call.request.copy() };
    running.wasSuspended = true;
    if (!running.isBusy && this.isOverThreshold(engine)) this.becomeBusy(running, engine.interpreter.ranMs);
    client.waiting = true;
    // Keeps push messages in order with those from earlier commands in the EXEC.
    if (client.inExec && !node.profile.pushesAfterReply) node.writeQueuedPushes(client);
    if (!client.inExec) client.suspension = { next: 0, replies: Buffer.alloc(0) };
    node.pause('migrate', 'all', Number.POSITIVE_INFINITY);
    if (!this.debugSession?.awaitsClient()) node.migration.resumeExecSoon();
  }

  private becomeBusy(running: Running, ranMs: number): void {
    running.isBusy = true;
    this.node.log(
      'warning',
      `Slow script detected: ${running.call.program.name} has run for ${Math.round(ranMs)} ms. ` +
        `Other clients get BUSY until it ends or ${killCommandOf(running)} stops it.`,
    );
    this.node.writeGuard.update();
  }

  /** The BUSY error for other clients, or null if no script has exceeded busy-reply-threshold. */
  get busyReply(): string | null {
    if (this.running?.isBusy !== true) return null;
    return busyWith(killCommandOf(this.running));
  }

  kill(how: KillCommand): string | null {
    const { running } = this;
    if (running === null) return NOT_BUSY;
    if (running.context.hasWritten) return UNKILLABLE;
    if (how !== killCommandOf(running)) return busyWith(killCommandOf(running));
    running.isKilled = true;
    return null;
  }

  /** The client whose script is running or suspended. */
  get caller(): Client | null {
    return this.running?.client ?? null;
  }

  /** The EVAL or FCALL request of that script. */
  get runningRequest(): Request | null {
    return this.running?.call.request ?? null;
  }

  get runningProgram(): RunningProgram | null {
    if (this.running === null) return null;
    const { call, engine } = this.running;
    return { name: call.program.name, request: call.request, ranMs: engine.interpreter.ranMs };
  }

  // ── the engine ────────────────────────────────────────────────────────────

  /** Creates the engine ahead of the first script, which reports a failure. */
  prepare(): void {
    this.start();
  }

  /** Returns the engine for EVAL scripts, creating it on first use. Returns an error message if creation fails. */
  private start(): ScriptEngine | string {
    if (this.engine !== null) return this.engine;
    const engine = makeEngine(
      this.node,
      new NodeScriptApi(this.node, this.calls, this.context),
      'scripts',
      ({ interpreter }) => ({
        keys: new ScriptArguments(interpreter, 'KEYS'),
        argv: new ScriptArguments(interpreter, 'ARGV'),
      }),
    );
    if (typeof engine !== 'string') this.engine = engine;
    return engine;
  }

  /**
   * Discards the engine for EVAL scripts, which is safe because scripts keep no state in Lua. A suspended script keeps
   * its own reference to the old engine.
   */
  private discardEngine(): void {
    noteRelease(this.node, this.engine?.lua.heldBytes);
    this.engine = null;
    this.cache.forgetChunks();
  }

  /**
   * Frees the Lua memory that a script or a function has left behind, so that the next script does not run out of
   * memory.
   */
  private reclaim(engine: Engine): void {
    const { lua } = engine;
    if (engine === this.engine && lua.hasRunOutOfMemory) this.discardEngine();
    else lua.collectGarbage();
  }

  /** Called ten times a second. */
  tick(): void {
    if (this.running !== null) return;
    // WebAssembly memory never shrinks.
    if ((this.engine?.lua.heldBytes ?? 0) >= LARGE_BYTES + this.cache.bytes * COMPILED_PER_BYTE) this.discardEngine();
    this.functions.tick();
  }

  /** Statistics for INFO memory. */
  get usage(): { lua: number; scripts: number; count: number } {
    return { lua: reportedBytes(this.engine), scripts: this.cache.bytes, count: this.cache.size };
  }
}

function killCommandOf({ call }: Running): KillCommand {
  return 'library' in call.program ? 'FUNCTION KILL' : 'SCRIPT KILL';
}

function busyWith(how: KillCommand): string {
  return busyError(how);
}
