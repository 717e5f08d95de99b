/**
 * An instance of Lua 5.1 in WebAssembly: its memory, its C API, and the JavaScript functions that it can call. The
 * binary is patched before it is used; see wasm/lua-code.ts.
 *
 *   script ──call──▶ closure(number) ──▶ enter ──▶ natives[number](state)     state: address of a lua_State
 *                                                        │ reads arguments and pushes results through `api`
 *                                                        └ raises errors with `raise`, which does not return
 *
 * Data is exchanged as bytes through `u8`, a view of all of Lua's memory. Any API call may grow the memory, which
 * replaces `u8` and `view`, so do not keep them across a call.
 *
 * A Lua error unwinds JavaScript frames as a thrown number, which native functions must not catch. Any other exception,
 * such as a stack overflow from recursive C code, leaves Lua in an inconsistent state. `isBroken` is then set, and the
 * caller must create a new instance.
 *
 * `releaseFreeMemory` moves Lua to another WebAssembly instance. `api` stays the same object, but do not keep one of
 * its functions. Any earlier `u8` or `view` that is still referred to keeps the whole old memory alive.
 *
 * Lua has no error handler while no script is running. At those times, every API call that may allocate must run inside
 * `protect`.
 */
import { copyBytes, viewOf, writeLatin1 } from '../base/bytes.js';
import type { WasmModule } from '../base/host.js';
import { parseDecimal } from '../base/numbers.js';
import { FreeMemory } from './free-memory.js';
import {
  type Address,
  COUNTER,
  DECIMAL_IMPORT,
  type Emscripten,
  JSON_SCALAR_IMPORT,
  type LuaApi,
  TIMEOUT_IMPORT,
  WORK,
} from './wasm/lua-api.js';
import {
  CALL_FUNCTION,
  CLOSURE_UPVALUES,
  READ_ONLY,
  STATE_BASE,
  STATE_CALL,
  STATE_TOP,
  STRING_DATA,
  STRING_LENGTH,
  TABLE_COLOR,
  VALUE_BYTES,
  VALUE_TYPE,
} from './wasm/lua-layout.js';
import { wasmFunction } from './wasm/wasm-function.js';

/** A JavaScript function that Lua can call. It returns the number of results that it pushed. */
export type Native = (state: Address) => number;

type TableFunction = (a: number, b?: number) => number;

export const TYPE = {
  NONE: -1,
  NIL: 0,
  BOOLEAN: 1,
  LIGHT_USERDATA: 2,
  NUMBER: 3,
  STRING: 4,
  TABLE: 5,
  FUNCTION: 6,
  USERDATA: 7,
  THREAD: 8,
} as const;

export const REGISTRY = -10_000;
export const GLOBALS = -10_002;
/** Pseudo-index of the second upvalue, which holds the value that a library's functions share. */
export const SHARED = GLOBALS - 2;

const PAGE = 65_536;
/** Strings up to this length are copied into Lua's memory through a preallocated buffer. */
const SCRATCH_BYTES = 64 * 1024;
/** Strings up to this length are copied with a loop, which is faster than creating a subarray. */
const SHORT_BYTES = 128;
/** Memory grows by at least 25% at a time, because `u8` and `view` must be recreated whenever it grows. */
const GROWTH = 1.25;
/** The space reserved for the C strings that `name` creates. These strings are constants and total about 3 KiB. */
const STATIC_BYTES = 16 * 1024;
const GC_COLLECT = 2;
const GC_COUNT = 3;
/** The registry index at which luaL_ref keeps its free list. */
const FREE_LIST = 0;
/** `collectGarbage` runs a full collection once the memory in use has grown by a quarter plus this many bytes. */
const GARBAGE_BYTES = 32 * 1024 * 1024;
/** The number of C loop iterations between timeout checks. This many iterations take well under a millisecond. */
const ROUNDS = 100_000;

/** WebAssembly signatures of the callbacks: parameter count and types, then result count and types. 127 is i32. */
const TAKES_STATE = [1, 127, 1, 127];
const TAKES_STATE_AND_RECORD = [2, 127, 127, 0];

/**
 * Thrown by the panic function when Lua raises an error in a thread that is not running. In practice the error is "not
 * enough memory". A script can also cause this, because `coroutine.resume` grows the coroutine's stack before resuming
 * it. The exception then unwinds the script's C frames and leaves the Lua instance broken.
 */
export class LuaPanic extends Error {}

const resolve = (fn: unknown, exports: object): unknown => (typeof fn === 'string' ? Reflect.get(exports, fn) : fn);

export class Lua {
  readonly api: LuaApi;
  readonly state: Address;
  u8: Buffer = Buffer.alloc(0);
  view: DataView = viewOf(this.u8);
  isBroken = false;
  /** True if an allocation has failed since the last full collection. */
  hasRunOutOfMemory = false;
  /** Frees the buffers that libraries keep between calls. */
  releaseBuffers: () => void = () => {};
  /** Called periodically during a long loop in C. Throwing aborts the loop and leaves this instance broken. */
  checkTimeout: () => void = () => {};
  /** Called by json_decode. Pushes the JSON scalar at `at` and returns its end, or returns 0 if there is none. */
  pushJsonScalar: (state: Address, at: Address) => Address = () => 0;
  private readonly emscripten: Emscripten;
  /**
   * The functions that were added to the table, in order. One of the binary's own is listed by its export name, because
   * it belongs to one instance, and would keep that instance alive.
   */
  private readonly added: unknown[] = [];
  private freeMemory: FreeMemory | null = null;
  /** The most bytes in use at a full collection since memory was last released. */
  private peakBytes = 0;
  private mayGrow = true;
  private readonly natives: Native[] = [];
  /** One pointer for each exported C function, because `protected_call` recognizes its own closures by the pointer. */
  private readonly exported = new Map<string, number>();
  private called: TableFunction[] = [];
  private readonly enter: number;
  private readonly scratch: Address;
  /** The address at which Lua's C API stores the length of a returned string. */
  private readonly lengthAt: Address;
  private readonly names = new Map<string, Address>();
  private staticAt: Address;
  private readonly staticEnd: Address;
  /** The C stack pointer when no call is in progress. */
  private readonly stackBase: number;
  /** The number of bytes in use after the last full garbage collection. */
  private liveBytes = 0;
  /** True if the last full garbage collection was triggered by a failed allocation. */
  private wasFull = false;
  private readonly kept = new Map<string, number>();

  /** `maxBytes` limits this instance's memory. A script that exceeds it fails with "not enough memory". */
  constructor(
    private readonly module: WasmModule,
    readonly maxBytes: number,
  ) {
    const { exports } = new WebAssembly.Instance(module, this.importsOf(module));
    // A copy, because `exports` is frozen. It must not be a prototype either: V8 keeps the hidden classes of optimized
    // code for two more collections, and with them their prototypes and this instance's whole memory.
    this.api = this.emscripten = { ...exports } as unknown as Emscripten & LuaApi;
    this.refreshViews();
    this.emscripten.emscripten_stack_init();
    this.emscripten.__wasm_call_ctors();
    this.scratch = this.api.malloc(SCRATCH_BYTES);
    this.stackBase = this.emscripten.stackSave();
    this.staticAt = this.api.malloc(STATIC_BYTES);
    this.staticEnd = this.staticAt + STATIC_BYTES;
    this.lengthAt = this.allocateStatic(8);
    this.enter = this.put(wasmFunction((state: Address) => this.run(state), TAKES_STATE));
    this.state = this.api.luaL_newstate();
    this.api.lua_atpanic(this.state, this.put(wasmFunction((state: Address) => this.panic(state), TAKES_STATE)));
    // Create the free-list entry now, so that luaL_unref never allocates and can be called outside `protect`.
    this.api.lua_pushnumber(this.state, 0);
    this.api.lua_rawseti(this.state, REGISTRY, FREE_LIST);
    for (const library of ['base', 'table', 'string', 'math']) {
      this.pushExported(this.state, `luaopen_${library}`);
      this.api.lua_call(this.state, 0, 0);
    }
  }

  /** Builds the module's imports. Only memory and longjmp are provided; file, clock and system calls return -1. */
  private importsOf(module: WasmModule): Record<string, Record<string, unknown>> {
    const imports: Record<string, Record<string, unknown>> = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module)) (imports[from] ??= {})[name] = () => -1;
    return Object.assign(imports, {
      env: {
        ...imports.env,
        invoke_vii: (fn: number, a: number, b: number) => this.invoke(fn, a, b),
        _emscripten_throw_longjmp: () => {
          throw Number.POSITIVE_INFINITY;
        },
        emscripten_resize_heap: (wanted: number) => {
          if (!this.mayGrow) return 0;
          const hasGrown = this.grow(wanted >>> 0);
          if (hasGrown === 0) this.hasRunOutOfMemory = true;
          return hasGrown;
        },
        [TIMEOUT_IMPORT]: () => this.onLoopCheck(),
        [DECIMAL_IMPORT]: (at: Address, length: number, result: Address) => this.readDecimal(at, length, result),
        [JSON_SCALAR_IMPORT]: (state: Address, at: Address, _unused: number) => this.pushJsonScalar(state, at),
      },
    });
  }

  /** Stores a decimal number at `result` and returns 1, or returns 0 if strtod must decide. */
  private readDecimal(at: Address, length: number, result: Address): number {
    const x = parseDecimal(this.u8, at, length);
    this.view.setFloat64(result, x, true);
    return Number.isNaN(x) ? 0 : 1;
  }

  private functionAt(fn: number): TableFunction {
    return (this.called[fn] ??= this.emscripten.__indirect_function_table.get(fn) as TableFunction);
  }

  /** Calls a function that may longjmp. The caller finds out whether it did (wasm/lua-protect.ts). */
  private invoke(fn: number, a: number, b: number): void {
    try {
      this.functionAt(fn)(a, b);
    } catch (thrown) {
      if (typeof thrown === 'number') return;
      this.isBroken = true;
      throw thrown;
    }
  }

  /**
   * Runs API calls outside of a script, and returns null or the error that Lua raised. After an error, the stack of the
   * thread that raised it is empty, and that thread cannot be resumed.
   *
   * This uses Lua's panic function instead of lua_cpcall, which allocates a closure for each call and protects only one
   * thread.
   */
  protect(work: () => void): string | null {
    try {
      work();
      return null;
    } catch (thrown) {
      if (!(thrown instanceof LuaPanic)) throw thrown;
      this.emscripten.stackRestore(this.stackBase);
      return thrown.message;
    }
  }

  /**
   * Lua's panic function. Lua has already unwound the thread at this point. The function must throw, because Lua calls
   * exit() if it returns.
   */
  private panic(state: Address): never {
    const message = this.text(state, -1);
    this.api.lua_settop(state, 0);
    this.hasRunOutOfMemory = true;
    throw new LuaPanic(message);
  }

  private onLoopCheck(): number {
    this.view.setInt32(COUNTER, ROUNDS, true);
    this.checkTimeout();
    return 0;
  }

  /**
   * Schedules the hook to run after `rounds` loop iterations in any Lua thread. With 0, the hook runs before every
   * instruction.
   */
  hookAfter(rounds: number): void {
    this.view.setInt32(WORK, -rounds, true);
  }

  /** Counts work done in JavaScript as `rounds` loop iterations, so that the hook runs sooner. */
  addWork(rounds: number): void {
    this.view.setInt32(WORK, Math.min(0, this.view.getInt32(WORK, true) + rounds), true);
  }

  private grow(wanted: number): number {
    if (wanted > this.maxBytes) return 0;
    const size = Math.min(this.maxBytes, Math.max(wanted, this.u8.length * GROWTH));
    try {
      this.emscripten.memory.grow(Math.ceil((size - this.u8.length) / PAGE));
    } catch {
      return 0; // the system is out of memory
    }
    this.refreshViews();
    return 1;
  }

  private refreshViews(): void {
    this.u8 = Buffer.from(this.emscripten.memory.buffer);
    this.view = new DataView(this.emscripten.memory.buffer);
  }

  private put(fn: unknown): number {
    const table = this.emscripten.__indirect_function_table;
    const place = table.grow(1);
    table.set(place, resolve(fn, this.emscripten));
    this.added.push(fn);
    return place;
  }

  // ── native functions ──────────────────────────────────────────────────────

  /**
   * Dispatches a call from Lua to a native function. The closure's first upvalue is the function's index in `natives`.
   */
  private run(state: Address): number {
    const { view } = this;
    const call = view.getUint32(state + STATE_CALL, true);
    const closure = view.getUint32(view.getUint32(call + CALL_FUNCTION, true), true);
    return this.natives[view.getFloat64(closure + CLOSURE_UPVALUES, true)]!(state);
  }

  /** Registers a native function and returns its index in `natives`. Several closures can share one index. */
  register(native: Native): number {
    return this.natives.push(native) - 1;
  }

  /** Returns the C function at stack index `i`. A native wrapper can call it directly to forward the Lua arguments. */
  nativeAt(state: Address, i: number): Native {
    const fn = this.api.lua_tocfunction(state, i);
    return (thread) => this.functionAt(fn)(thread);
  }

  /** Registers a native function and pushes a Lua closure that calls it. */
  pushNative(state: Address, native: Native): void {
    this.api.lua_pushnumber(state, this.register(native));
    this.api.lua_pushcclosure(state, this.enter, 1);
  }

  /** Pops `upvalues` values and pushes a closure of a C function that the binary exports. */
  pushExported(state: Address, name: string, upvalues = 0): void {
    if (!this.exported.has(name)) this.exported.set(name, this.put(name));
    this.api.lua_pushcclosure(state, this.exported.get(name)!, upvalues);
  }

  /** Pushes a closure for a registered function, with the value at index `i` as its `SHARED` upvalue. */
  pushSharing(state: Address, registered: number, i: number): void {
    this.api.lua_pushvalue(state, i);
    this.api.lua_pushnumber(state, registered);
    this.api.lua_insert(state, -2);
    this.api.lua_pushcclosure(state, this.enter, 2);
  }

  /** Pushes a table of native functions. */
  pushNatives(state: Address, natives: Readonly<Record<string, Native>>): void {
    this.api.lua_createtable(state, 0, Object.keys(natives).length);
    for (const [name, native] of Object.entries(natives)) {
      this.pushNative(state, native);
      this.api.lua_setfield(state, -2, this.name(name));
    }
  }

  /** Registers a debug hook and returns its function pointer. The hook receives a lua_State and a lua_Debug. */
  hookOf(hook: (state: Address, record: Address) => void): number {
    return this.put(wasmFunction(hook, TAKES_STATE_AND_RECORD));
  }

  /** Sets whether a table refuses all changes, like Redis' `lua_enablereadonlytable`. */
  setReadOnly(table: Address, isReadOnly: boolean): void {
    const at = table + TABLE_COLOR;
    this.u8[at] = isReadOnly ? this.u8[at]! | READ_ONLY : this.u8[at]! & ~READ_ONLY;
  }

  /** Raises a Lua error prefixed with the caller's source location, like `luaL_error`. */
  raise(state: Address, text: string): never {
    this.api.luaL_where(state, 1);
    const where = this.text(state, -1);
    this.pushText(state, where + text);
    return this.api.lua_error(state);
  }

  /** Pushes a frequently used string, which is cached in the registry. */
  pushName(state: Address, text: string): void {
    let ref = this.kept.get(text);
    if (ref === undefined) {
      this.pushText(state, text);
      this.kept.set(text, (ref = this.api.luaL_ref(state, REGISTRY)));
    }
    this.api.lua_rawgeti(state, REGISTRY, ref);
  }

  // ── strings ───────────────────────────────────────────────────────────────

  /**
   * Allocates memory that is never freed. It comes from a block reserved in advance, so this works even when Lua's
   * memory is full.
   */
  allocateStatic(bytes: number): Address {
    const at = this.staticAt;
    this.staticAt += (bytes + 3) & ~3;
    if (this.staticAt > this.staticEnd) throw new Error('STATIC_BYTES is too small');
    return at;
  }

  /** Returns the address of a cached C string, for API functions that take a `const char *`. */
  name(text: string): Address {
    let at = this.names.get(text);
    if (at === undefined) {
      at = this.allocateStatic(text.length + 1);
      this.u8.write(`${text}\0`, at, 'latin1');
      this.names.set(text, at);
    }
    return at;
  }

  /**
   * Returns the address of the string at stack index `i` and sets `lastLength`. A number is first converted to a string
   * in place. Returns 0 for any other type.
   */
  stringAt(state: Address, i: number): Address {
    return this.api.lua_tolstring(state, i, this.lengthAt);
  }

  /** Returns the address of a string argument, or raises a script error if the argument has another type. */
  stringArgument(state: Address, i: number): Address {
    const { view } = this;
    const value = view.getUint32(state + STATE_BASE, true) + (i - 1) * VALUE_BYTES;
    const isPresent = i > 0 && value < view.getUint32(state + STATE_TOP, true);
    if (!isPresent || view.getInt32(value + VALUE_TYPE, true) !== TYPE.STRING)
      return this.api.luaL_checklstring(state, i, this.lengthAt);
    const string = view.getUint32(value, true);
    view.setUint32(this.lengthAt, view.getUint32(string + STRING_LENGTH, true), true);
    return string + STRING_DATA;
  }

  /**
   * The length of the string last returned by `stringAt` or `stringArgument`. Reading this property adds the length to
   * the hook's work counter, because the caller is about to process the string.
   */
  get lastLength(): number {
    const length = this.view.getUint32(this.lengthAt, true);
    this.addWork(length);
    return length;
  }

  /** Returns the string at index `i` as latin1, or '' if the value is not a string or number. */
  text(state: Address, i: number): string {
    const at = this.stringAt(state, i);
    return at === 0 ? '' : this.u8.toString('latin1', at, at + this.lastLength);
  }

  /** Reads a NUL-terminated string from Lua's memory. */
  cText(at: Address): string {
    return this.u8.toString('latin1', at, this.u8.indexOf(0, at));
  }

  pushText(state: Address, text: string): void {
    if (text.length > SCRATCH_BYTES) return this.pushLong(state, Buffer.from(text, 'latin1'), 0, text.length);
    writeLatin1(this.u8, this.scratch, text);
    this.api.lua_pushlstring(state, this.scratch, text.length);
  }

  /** Pushes a string of `length` bytes. Raises a script error if memory runs out. */
  pushBytes(state: Address, bytes: Uint8Array, offset: number, length: number): void {
    if (length > SCRATCH_BYTES) return this.pushLong(state, bytes, offset, length);
    const { u8, scratch } = this;
    if (length <= SHORT_BYTES) for (let i = 0; i < length; i++) u8[scratch + i] = bytes[offset + i]!;
    else u8.set(bytes.subarray(offset, offset + length), scratch);
    this.api.lua_pushlstring(state, scratch, length);
  }

  /** Like `pushBytes`, but copies several bytes at a time through a DataView of `buf`. */
  pushRange(state: Address, buf: Buffer, view: DataView, offset: number, length: number): void {
    if (length > SCRATCH_BYTES) return this.pushLong(state, buf, offset, length);
    copyBytes(this.u8, this.view, this.scratch, buf, view, offset, length);
    this.api.lua_pushlstring(state, this.scratch, length);
  }

  private pushLong(state: Address, bytes: Uint8Array, offset: number, length: number): void {
    const at = this.api.malloc(length);
    if (at === 0) return this.raise(state, 'not enough memory');
    this.u8.set(length === bytes.length ? bytes : bytes.subarray(offset, offset + length), at);
    try {
      this.api.lua_pushlstring(state, at, length);
    } finally {
      this.api.free(at); // free our copy even if Lua fails to allocate the string
    }
  }

  // ── compilation and memory ────────────────────────────────────────────────

  /** Returns the bytecode that the build has stored in the binary (wasm/precompile.ts), or null. */
  precompiled(name: string): Uint8Array | null {
    const [section] = WebAssembly.Module.customSections(this.module, name);
    return section === undefined ? null : new Uint8Array(section);
  }

  /** Compiles a chunk and pushes the function. Returns null or an error message. Callers must reject bytecode. */
  load(code: Uint8Array, name: string): string | null {
    const { api, state } = this;
    const at = api.malloc(code.length + 1);
    if (at === 0) return 'not enough memory';
    this.u8.set(code, at);
    const failed = api.luaL_loadbuffer(state, at, code.length, this.name(name));
    api.free(at);
    if (failed === 0) return null;
    const error = this.text(state, -1);
    api.lua_settop(state, -2);
    return error;
  }

  /**
   * Runs a full garbage collection if the last script may have left a lot of garbage. Lua 5.1 does not collect when an
   * allocation fails, so the garbage could otherwise make later scripts run out of memory.
   */
  collectGarbage(allowedBytes = GARBAGE_BYTES): void {
    if (!this.hasRunOutOfMemory) {
      const threshold = this.liveBytes * GROWTH + allowedBytes;
      if (this.u8.length < threshold || this.usedBytes < threshold) return;
    }
    this.collectAll();
  }

  collectAll(): void {
    this.peakBytes = Math.max(this.peakBytes, this.usedBytes);
    this.wasFull = this.hasRunOutOfMemory;
    this.releaseBuffers();
    // Collect repeatedly, because each collection shrinks Lua's string concatenation buffer only by half.
    do {
      this.liveBytes = this.usedBytes;
      this.protect(() => this.api.lua_gc(this.state, GC_COLLECT, 0));
    } while (this.liveBytes - this.usedBytes > SCRATCH_BYTES);
    this.hasRunOutOfMemory = false;
  }

  /**
   * Called when long-lived data has been released. If memory was full at the last collection, the next `collectGarbage`
   * call runs a full collection to free that data.
   */
  expectGarbage(): void {
    this.hasRunOutOfMemory ||= this.wasFull;
  }

  /** Memory in use according to Lua's collector, for INFO used_memory_lua. */
  get usedBytes(): number {
    return this.api.lua_gc(this.state, GC_COUNT, 0) * 1024;
  }

  /** The part of the WebAssembly memory that may be resident. */
  get heldBytes(): number {
    return Math.max(this.u8.length - (this.freeMemory?.untouchedBytes(this.view) ?? 0), this.peakBytes);
  }

  /**
   * WebAssembly memory never shrinks, so this copies the parts that are in use to the same addresses of a new instance.
   * All Lua state survives. No script may be running. Does nothing if the system refuses a second instance.
   */
  releaseFreeMemory(): void {
    const { api, module, u8 } = this;
    let next: Emscripten;
    try {
      next = new WebAssembly.Instance(module, this.importsOf(module)).exports as unknown as Emscripten;
      next.memory.grow((u8.length - next.memory.buffer.byteLength) / PAGE);
    } catch {
      return;
    }
    next.emscripten_stack_init();
    next.stackRestore(this.stackBase);
    const table = next.__indirect_function_table;
    for (const fn of this.added) table.set(table.grow(1), resolve(fn, next));
    this.mayGrow = false;
    this.freeMemory = new FreeMemory(api, u8.length);
    this.mayGrow = true;
    this.freeMemory.copyRest(u8, new Uint8Array(next.memory.buffer));
    Object.assign(api, next);
    this.called = [];
    this.refreshViews();
    this.freeMemory.free(api);
    this.peakBytes = 0;
  }
}
