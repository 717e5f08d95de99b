/**
 * Runs scripts in the sandbox. A script runs in short time slices and is suspended between them.
 *
 *   compile(source) ─▶ Chunk        a reference to a compiled function
 *   begin(chunk) ─▶ resume ─┬─▶ finished    the return value is on top of `thread`
 *                           ├─▶ suspended   the slice is used up: call `resume` again, or `drop`
 *                           └─▶ failed      an error, with the line that raised it
 *
 * Scripts run in a Lua thread other than the main one, because the main thread cannot yield. A thread that failed or
 * was dropped cannot be reused, so the next script gets a new one.
 *
 * A hook checks the clock every 100,000 loop iterations. Lua cannot yield inside a callback from C (gsub, sort, a
 * metamethod). In that case the script is suspended when the C function returns, and it gets an error if that takes
 * more than `limit.ms` of CPU time. After the first such error, any callback that overruns its time slice fails
 * immediately, so a script cannot keep running by catching the error with pcall. A C loop without callbacks is also
 * aborted (lua-loops.ts), which destroys the Lua instance. Neither happens unless `limit.mayAbort` agrees.
 */
import { ERRORS } from '../base/errors.js';
import { type Rand48, random } from './rand48.js';
import { Guards } from './guards.js';
import { asInt } from './libraries/json-settings.js';
import { type Lua, type Native, REGISTRY, TYPE } from './lua.js';
import { LuaValues } from './lua-values.js';
import { SANDBOX, SANDBOX_NAME } from './sandbox.js';
import { DEBUG_RECORD, STATE_BASE_CALLS, STATE_OPEN_CALLS } from './wasm/lua-layout.js';
import { ON_YIELDABLE } from './wasm/lua-api.js';

/** A compiled script or function, as a reference in Lua's registry. */
export type Chunk = number;

export type SliceResult =
  | { readonly kind: 'finished' }
  | { readonly kind: 'suspended' }
  | { readonly kind: 'failed'; readonly error: ScriptError };

export interface ScriptError {
  /** The error message, including its code: `ERR user_script:1: …`. */
  readonly text: string;
  /** The source location, such as `, on @user_script:1.`, or '' if no script line raised the error. */
  readonly location: string;
  /** True if the error is a command's error reply, which has already been counted in the error statistics. */
  readonly isCounted: boolean;
}

/** Decides at which lines a debugged script is suspended. */
export interface LineTracer {
  /** True from a stop until the script goes on. */
  readonly isStopping: boolean;
  /** Called before each line of Lua code. `record` is the hook's lua_Debug. */
  stopsAtLine(thread: number, record: number): boolean;
  /** Called if a C function keeps the script from being suspended. An inner thread may have yielded already. */
  cannotStop(hasYielded: boolean): void;
}

/** The limit for one call into a C function. */
export interface CallLimit {
  readonly ms: number;
  /** Called repeatedly once the time is up. If it returns false, the call goes on. */
  mayAbort(): boolean;
}

const FINISHED: SliceResult = { kind: 'finished' };
const SUSPENDED: SliceResult = { kind: 'suspended' };
const OUT_OF_MEMORY: ScriptError = { text: 'ERR not enough memory', location: '', isCounted: false };

const YIELD = 1;
/** LUA_MASKLINE and LUA_MASKCOUNT. The work counter in lua-loops.ts triggers the count hook. */
const ON_LINE = 4;
const ON_COUNT = 8;
/** LUA_HOOKLINE, an event number in lua_Debug. */
const NEW_LINE = 2;
const ROUNDS = 100_000;
/** The time limit for code that the user of the debugger enters. */
const ASIDE_MS = 1000;
/** Source names of stack frames that are not user code. */
const NO_SCRIPTS: ReadonlySet<string> = new Set(['=[C]', '=(tail call)', SANDBOX_NAME]);
const TOO_LONG = 'script stopped: it was in a C function for too long';
const ASIDE_TOO_LONG = `script stopped: code entered in the debugger may run for ${ASIDE_MS} ms`;

/** Thrown to abort a loop in C that has exceeded the time limit. */
export class EndlessLoop extends Error {
  constructor() {
    super(TOO_LONG);
  }
}

export class Interpreter {
  private thread = 0;
  private threadRef = 0;
  private readonly values: LuaValues;
  private readonly hook: number;
  private readonly record: number;
  /** Registry reference to the environment of compiled chunks. */
  private env: number;
  /** Index of the scripts' globals table on the main thread's stack. */
  private readonly globals: number;
  private readonly hide: number;
  private readonly offer: number;
  /**
   * Registry references to the metatable of the functions' environment, and to the globals that a function library sees
   * while it loads. They are 0 in the interpreter that runs EVAL scripts.
   */
  private envMetatable = 0;
  private offered = 0;
  private startedAt = 0;
  /** True between `begin` and the first `resume`. That `resume` reuses `startedAt` instead of reading the clock. */
  private isFresh = false;
  /** The source location at which the script was last suspended, formatted for error messages. */
  location = '';
  /** Monotonic time at which the current time slice ends. */
  deadline = Number.POSITIVE_INFINITY;
  /** The CPU time at which the current slice was first seen to be over, or -1. */
  private overrunCpuMs = -1;
  /** True if the running script has already exceeded the time limit inside a C function. */
  private wasStuck = false;
  /** True during `callAside`. Its code cannot be suspended, so the time limit also ends plain Lua loops. */
  private isAside = false;
  /** Must be set before the first script begins. */
  tracer: LineTracer | null = null;

  constructor(
    readonly lua: Lua,
    private readonly rng: Rand48,
    private readonly now: () => number,
    /** Returns the CPU time that the process has used. */
    readonly cpuMs: () => number,
    private readonly limit: CallLimit,
    /** The value of `lua-enable-deprecated-api`. */
    hasDeprecatedApi: boolean,
    /** Pushes a table that maps global names, such as `redis` and `cjson`, to their libraries. */
    pushLibraries: (state: number) => void,
  ) {
    const { api, state } = lua;
    this.values = new LuaValues(lua);
    this.hook = lua.hookOf((thread, record) => this.onHook(thread, record));
    lua.checkTimeout = () => {
      if (this.isStuck(this.now())) throw new EndlessLoop();
    };
    this.record = api.malloc(DEBUG_RECORD.bytes);
    const error = lua.load(lua.precompiled(SANDBOX_NAME) ?? Buffer.from(SANDBOX, 'latin1'), SANDBOX_NAME);
    if (error !== null) throw new Error(error);
    pushLibraries(state);
    const natives = this.natives();
    for (const native of natives) lua.pushNative(state, native);
    api.lua_pushboolean(state, hasDeprecatedApi ? 1 : 0);
    if (api.lua_pcall(state, 2 + natives.length, 3, 0) !== 0) throw new Error(lua.text(state, -1));
    this.offer = api.luaL_ref(state, REGISTRY);
    this.hide = api.luaL_ref(state, REGISTRY);
    this.globals = api.lua_gettop(state);
    api.lua_pushvalue(state, this.globals);
    this.env = api.luaL_ref(state, REGISTRY);
  }

  /** Returns the native functions in the order in which the sandbox expects them. */
  private natives(): Native[] {
    const { lua, rng } = this;
    const { api } = lua;
    return [
      (thread) => this.pushCanYield(thread),
      (thread) => {
        const isLua = api.lua_type(thread, 1) === TYPE.FUNCTION && api.lua_iscfunction(thread, 1) === 0;
        api.lua_pushboolean(thread, isLua ? 1 : 0);
        return 1;
      },
      new Guards(lua).make,
      (thread) => {
        lua.setReadOnly(api.lua_topointer(thread, 1), true);
        return 1;
      },
      (thread) => {
        api.lua_pushnil(thread); // the upvalues are the two arguments and a place for a thread (wasm/lua-protect.ts)
        lua.pushExported(thread, 'protected_call', 3);
        return 1;
      },
      (thread) => random(lua, thread, rng),
      (thread) => {
        rng.seed(asInt(api.luaL_checknumber(thread, 1)));
        return 0;
      },
    ];
  }

  // ── compilation ───────────────────────────────────────────────────────────

  /** Compiles source code, or returns Lua's error message. `name` is the chunk name, which starts with `@`. */
  compile(code: Uint8Array, name: string): Chunk | string {
    const { lua } = this;
    const { api, state } = lua;
    if (code[0] === 27) return `${name.slice(1)}:1: bytecode is not loaded`;
    let result: Chunk | string = 0;
    const failure = lua.protect(() => {
      result = lua.load(code, name) ?? 0;
      if (typeof result === 'string') return;
      api.lua_rawgeti(state, REGISTRY, this.env);
      api.lua_setfenv(state, -2);
      result = api.luaL_ref(state, REGISTRY);
    });
    return failure ?? result;
  }

  forget(chunk: Chunk): void {
    if (!this.lua.isBroken) this.lua.api.luaL_unref(this.lua.state, REGISTRY, chunk);
  }

  /**
   * Sets the `redis` table that function libraries see while they load. The `push` callback must push that table onto
   * the stack.
   */
  offerWhileLoading(push: (state: number) => void): void {
    const { api, state } = this.lua;
    api.lua_rawgeti(state, REGISTRY, this.offer);
    push(state);
    api.lua_call(state, 1, 3);
    this.offered = api.luaL_ref(state, REGISTRY);
    this.envMetatable = api.luaL_ref(state, REGISTRY);
    this.env = api.luaL_ref(state, REGISTRY);
  }

  /**
   * Restricts the visible globals to those that are allowed while a library loads, or lifts the restriction. This only
   * overwrites an existing table field, so it cannot fail for lack of memory.
   */
  limitNames(isLoading: boolean): void {
    const { api, state } = this.lua;
    api.lua_rawgeti(state, REGISTRY, this.envMetatable);
    if (isLoading) api.lua_rawgeti(state, REGISTRY, this.offered);
    else api.lua_pushvalue(state, this.globals);
    this.setReadOnlyField(api.lua_gettop(state) - 1, '__index');
    api.lua_settop(state, -2);
  }

  /** Pops a value from the main thread's stack into a field of the read-only table at the positive index `i`. */
  private setReadOnlyField(i: number, name: string): void {
    const { lua } = this;
    const table = lua.api.lua_topointer(lua.state, i);
    lua.setReadOnly(table, false);
    try {
      lua.api.lua_setfield(lua.state, i, lua.name(name));
    } finally {
      lua.setReadOnly(table, true); // also if Lua runs out of memory, which empties the stack
    }
  }

  // ── execution ─────────────────────────────────────────────────────────────

  /** Pops a value from the main thread's stack and assigns it to the global `name` (KEYS or ARGV). */
  setGlobal(name: string): void {
    this.setReadOnlyField(this.globals, name);
  }

  /**
   * Prepares the next run. The `prepare` callback pushes the function's arguments onto the thread, or sets globals.
   * Returns null on success, or an error message if Lua runs out of memory.
   */
  begin(chunk: Chunk, nowMs: number, prepare: (thread: number) => void): string | null {
    this.startedAt = nowMs;
    this.isFresh = true;
    this.wasStuck = false;
    const failure = this.lua.protect(() => {
      if (this.thread === 0) this.makeThread();
      this.values.clear(this.thread);
      this.lua.api.lua_rawgeti(this.thread, REGISTRY, chunk);
      prepare(this.thread);
    });
    if (failure !== null) this.drop();
    return failure;
  }

  private makeThread(): void {
    const { api, state } = this.lua;
    const thread = api.lua_newthread(state);
    this.hookAt(thread, ON_COUNT, ROUNDS);
    api.lua_rawgeti(state, REGISTRY, this.hide);
    api.lua_pushvalue(state, -2);
    api.lua_call(state, 1, 0);
    this.threadRef = api.luaL_ref(state, REGISTRY);
    this.thread = thread;
  }

  /** Starts or resumes the prepared function for up to `sliceMs`. `args` is the number of arguments pushed. */
  resume(sliceMs: number, args: number): SliceResult {
    const { thread } = this;
    const { api } = this.lua;
    this.deadline = (this.isFresh ? this.startedAt : this.now()) + sliceMs;
    this.isFresh = false;
    this.overrunCpuMs = -1;
    this.lua.hookAfter(ROUNDS);
    const code = api.lua_resume(thread, args);
    if (code === 0) {
      if (this.values.count(thread) !== 1) api.lua_settop(thread, 1); // keep the first result, or nil
      return FINISHED;
    }
    if (code === YIELD && api.lua_gettop(thread) === 0) return SUSPENDED;
    let error = OUT_OF_MEMORY;
    this.lua.protect(() => {
      error = code === YIELD ? this.yielded(thread) : this.errorOf(thread);
    });
    this.drop();
    return { kind: 'failed', error };
  }

  /**
   * Runs a whole function while the script is suspended. Pushes its result onto the main thread's stack and returns
   * null, or returns its error message.
   */
  callAside(chunk: Chunk, args: readonly string[]): string | null {
    const { lua } = this;
    const { api, state } = lua;
    let error: string | null = null;
    this.deadline = this.now();
    this.overrunCpuMs = -1;
    this.wasStuck = false;
    this.isAside = true;
    const failure = lua.protect(() => {
      const thread = api.lua_newthread(state);
      this.hookAt(thread, ON_COUNT, ROUNDS);
      if (api.lua_checkstack(thread, args.length + 1) === 0) error = 'too many arguments';
      else {
        api.lua_rawgeti(thread, REGISTRY, chunk);
        for (const text of args) lua.pushText(thread, text);
        if (api.lua_pcall(thread, args.length, 1, 0) === 0) api.lua_xmove(thread, state, 1);
        else error = lua.text(thread, -1) || this.errorOf(thread).text;
      }
      api.lua_remove(state, error === null ? -2 : -1);
    });
    this.wasStuck = this.isAside = false;
    return failure ?? error;
  }

  /** Aborts the script by discarding its Lua thread. No error is raised, so pcall cannot prevent the abort. */
  drop(): void {
    if (this.thread === 0) return;
    this.lua.api.luaL_unref(this.lua.state, REGISTRY, this.threadRef);
    this.thread = 0;
  }

  /** The Lua thread of the last run. The script's return value is on top of its stack. */
  get current(): number {
    return this.thread;
  }

  get ranMs(): number {
    return this.now() - this.startedAt;
  }

  // ── errors ────────────────────────────────────────────────────────────────

  private yielded(thread: number): ScriptError {
    const text = 'ERR attempt to yield across metamethod/C-call boundary';
    return { text, location: this.locationOf(thread), isCounted: false };
  }

  private errorOf(thread: number): ScriptError {
    const { lua } = this;
    const { api } = lua;
    const location = this.locationOf(thread);
    const type = api.lua_type(thread, -1);
    if (type !== TYPE.TABLE) return { text: `ERR ${this.describe(thread, type)}`, location, isCounted: false };
    lua.pushName(thread, 'err');
    api.lua_rawget(thread, -2);
    const isText = api.lua_type(thread, -1) === TYPE.STRING || api.lua_type(thread, -1) === TYPE.NUMBER;
    const text = isText ? lua.text(thread, -1) : ERRORS.SCRIPT_EMPTY_ERROR;
    api.lua_settop(thread, -2);
    lua.pushName(thread, 'ignore_error_stats_update');
    api.lua_rawget(thread, -2);
    return { text, location, isCounted: api.lua_toboolean(thread, -1) !== 0 };
  }

  private describe(thread: number, type: number): string {
    const { lua } = this;
    if (type === TYPE.STRING || type === TYPE.NUMBER) return lua.text(thread, -1);
    if (type === TYPE.NIL || type === TYPE.NONE) return 'nil';
    if (type === TYPE.BOOLEAN) return String(lua.api.lua_toboolean(thread, -1) !== 0);
    return 'the script raised an error that is not a string';
  }

  /**
   * Returns the source location of the innermost stack frame that is user code. This also works after an error, because
   * a failed thread keeps its call stack.
   */
  private locationOf(thread: number): string {
    const { lua, record } = this;
    for (let level = 0; lua.api.lua_getstack(thread, level, record) !== 0; level++) {
      lua.api.lua_getinfo(thread, lua.name('Sl'), record);
      const source = lua.cText(lua.view.getUint32(record + DEBUG_RECORD.source, true));
      if (!NO_SCRIPTS.has(source)) return `, on ${source}:${lua.view.getInt32(record + DEBUG_RECORD.line, true)}.`;
    }
    return '';
  }

  // ── time ──────────────────────────────────────────────────────────────────

  /** A thread can yield only if no C call has been opened since it was resumed. */
  private canYield(thread: number): boolean {
    const { view } = this.lua;
    return view.getUint16(thread + STATE_OPEN_CALLS, true) <= view.getUint16(thread + STATE_BASE_CALLS, true);
  }

  private hookAt(thread: number, events: number, rounds: number): void {
    this.lua.api.lua_sethook(thread, this.hook, this.tracer === null ? events : events | ON_LINE, 0);
    this.lua.hookAfter(rounds);
  }

  private onHook(thread: number, record: number): void {
    const { api, view } = this.lua;
    if (view.getUint32(record, true) === NEW_LINE) return this.onLine(thread, record);
    const now = this.now();
    // After a stop, the outer threads must reach the sandbox's own yield, where the debugger expects them.
    if (now < this.deadline || this.tracer?.isStopping) return this.lua.hookAfter(ROUNDS);
    if (!this.canYield(thread)) return this.awaitReturn(thread, now);
    this.hookAt(thread, ON_COUNT, ROUNDS);
    this.location = this.locationOf(thread);
    api.lua_yield(thread, 0);
  }

  private onLine(thread: number, record: number): void {
    const { api } = this.lua;
    // If the count hook has just yielded, Lua reports the line again when the thread is resumed.
    if (api.lua_status(thread) === YIELD || !this.tracer?.stopsAtLine(thread, record)) return;
    if (!this.canYield(thread)) return this.tracer.cannotStop(false);
    this.location = this.locationOf(thread);
    api.lua_yield(thread, 0);
  }

  /**
   * Suspends the script at its next instruction if its time slice is over. The instruction hook alone is not enough,
   * because a few slow commands can use up a slice.
   */
  suspendIfDue(now: number): void {
    if (now >= this.deadline) this.lua.hookAfter(0);
  }

  private awaitReturn(thread: number, now: number): void {
    const { api } = this.lua;
    if (!this.isStuck(now)) return this.hookAt(thread, ON_COUNT | ON_YIELDABLE, ROUNDS);
    this.wasStuck = true;
    this.hookAt(thread, ON_COUNT, 0);
    this.lua.pushText(thread, this.isAside ? ASIDE_TOO_LONG : TOO_LONG);
    api.lua_error(thread);
  }

  /**
   * Time in which the process was suspended or waited for a CPU must not fail a script. The CPU time includes other
   * threads and costs a system call, so the clock has to agree first.
   */
  private isStuck(now: number): boolean {
    if (now < this.deadline) return false;
    return (this.wasStuck || this.isOverLimit(now)) && (this.isAside || this.limit.mayAbort());
  }

  private isOverLimit(now: number): boolean {
    if (this.overrunCpuMs < 0) this.overrunCpuMs = this.cpuMs();
    const limitMs = this.isAside ? ASIDE_MS : this.limit.ms;
    return now - this.deadline >= limitMs && this.cpuMs() - this.overrunCpuMs >= limitMs;
  }

  private pushCanYield(thread: number): number {
    const can = this.canYield(thread);
    if (!can) this.tracer?.cannotStop(true);
    if (!can) this.awaitReturn(thread, this.now());
    this.lua.api.lua_pushboolean(thread, can ? 1 : 0);
    return 1;
  }
}
