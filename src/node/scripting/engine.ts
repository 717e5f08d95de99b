/**
 * Creates a Lua engine: a Lua instance with its interpreter and libraries. Scripts and functions each have their own
 * engine, which is created on first use.
 */
import { EndlessLoop, Interpreter } from '../../scripting/interpreter.js';
import { pushLibraries } from '../../scripting/libraries/libraries.js';
import { Lua, LuaPanic } from '../../scripting/lua.js';
import { RedisLibrary, type ScriptApi } from '../../scripting/redis-library.js';
import { ToReply } from '../../scripting/to-reply.js';
import type { Node } from '../node.js';

/** Lua's memory limit. A script that exceeds it fails with "not enough memory". */
const LUA_BYTES = 1024 * 1024 * 1024;
/**
 * The CPU time limit for one call from Lua into a C function, which cannot be suspended. It is below the default
 * cluster node timeout. A script that has written has no limit.
 */
const HARD_LIMIT_MS = 10_000;
/** From this size on, INFO reports all the memory that Lua holds, and unused memory is released. */
export const LARGE_BYTES = 64 * 1024 * 1024;
const STACK_OVERFLOW = 'ERR the script was aborted because it overflowed the process stack';

export interface Engine {
  readonly lua: Lua;
  readonly interpreter: Interpreter;
  readonly library: RedisLibrary;
  readonly toReply: ToReply;
}

/**
 * Creates an engine and adds the properties that `extend` returns. Returns an error message if Lua cannot be started.
 */
export function makeEngine<Parts>(
  node: Node,
  api: ScriptApi,
  kind: 'scripts' | 'functions',
  extend: (engine: Engine) => Parts,
): (Engine & Parts) | string {
  try {
    const engine = assemble(node, api, kind);
    return { ...engine, ...extend(engine) };
  } catch (error) {
    if (typeof WebAssembly === 'undefined')
      return 'Cannot create the Lua interpreter: this runtime has no WebAssembly. Start Node.js without --jitless.';
    // Creation can fail under `ulimit -v`, because V8 reserves about 10 GiB of address space per WebAssembly memory.
    const reason = error instanceof Error ? error.message : String(error);
    return `Cannot create the Lua interpreter: ${reason}. Check the server's memory limits (ulimit -v).`;
  }
}

function assemble(node: Node, api: ScriptApi, kind: 'scripts' | 'functions'): Engine {
  const lua = new Lua(node.host.luaModule(), LUA_BYTES);
  const library = new RedisLibrary(lua, api, () =>
    interpreter.suspendIfDue(node.host.workMs(node.dispatcher.startedMs)),
  );
  const now = (): number => node.host.workMs();
  const { luaEnableDeprecatedApi } = node.config;
  const interpreter = new Interpreter(
    lua,
    node.scripting.random,
    now,
    () => cpuSeconds(node) * 1000,
    { ms: HARD_LIMIT_MS, mayAbort: () => node.scripting.mayAbortInC() },
    luaEnableDeprecatedApi,
    (state) => {
      pushLibraries(lua, state, node.profile);
      library.push(state, kind);
      lua.api.lua_setfield(state, -2, lua.name('redis'));
      if (node.profile.luaOs) addOsLibrary(node, lua, state);
    },
  );
  return { lua, interpreter, library, toReply: new ToReply(lua, (text) => node.dispatcher.stats.recordError(text)) };
}

function cpuSeconds({ host }: Node): number {
  const { user, system } = host.process.cpu();
  return user + system;
}

function addOsLibrary(node: Node, lua: Lua, state: number): void {
  lua.pushNatives(state, {
    clock(thread) {
      lua.api.lua_pushnumber(thread, cpuSeconds(node));
      return 1;
    },
  });
  lua.api.lua_setfield(state, -2, lua.name('os'));
}

/**
 * Returns the error reply for a script that left Lua unusable. The cause is an endless loop in C code, a Lua panic, or
 * a C stack overflow (a V8 RangeError or a WebAssembly trap). Returns null for any other exception, which indicates a
 * bug in sextet.
 */
export function causeOfBreak({ lua }: Engine, thrown: unknown): string | null {
  if (!lua.isBroken) return null;
  if (thrown instanceof EndlessLoop || thrown instanceof LuaPanic) return `ERR ${thrown.message}`;
  const isExhaustion = thrown instanceof RangeError || (thrown instanceof Error && thrown.name === 'RuntimeError');
  return isExhaustion ? STACK_OVERFLOW : null;
}

export function reportedBytes(engine: Engine | null): number {
  if (engine === null) return 0;
  const { heldBytes, usedBytes } = engine.lua;
  return heldBytes >= LARGE_BYTES ? heldBytes : usedBytes;
}

/** Call this when an instance is given up. An idle process would not collect its memory for a long time. */
export function noteRelease(node: Node, heldBytes = 0): void {
  if (heldBytes >= LARGE_BYTES) node.compaction.onRelease(heldBytes);
}
