/**
 * Types for the exports of the Lua WebAssembly module that sextet uses.
 *
 * A C pointer is an `Address`: an offset into the instance's memory.
 */

export type Address = number;

/** The import through which json_decode calls the tokenizer. Only libraries that are never loaded used it. */
export const JSON_SCALAR_IMPORT = '__syscall_unlinkat';
/** The import through which luaO_str2d calls the parser of long decimal numbers. No reachable code used it. */
export const DECIMAL_IMPORT = '__syscall_dup3';
/** The deepest nesting for which json_decode and json_encode are used. Both are recursive. */
export const JSON_LEVELS = 64;

/** The import through which a long loop calls the timeout check. It was a clock function that no script can reach. */
export const TIMEOUT_IMPORT = '_emscripten_get_now_is_monotonic';
/** The addresses of the timeout counter and the work counter, which lua-loops.ts explains. */
export const COUNTER = 512;
export const WORK = 516;
/**
 * A bit of a thread's hook mask that Lua does not use. It makes the hook run once, as soon as the thread can yield
 * again. Lua's return hook would run after every comparison of table.sort.
 */
export const ON_YIELDABLE = 16;

/** Lua's C API. `state` is a lua_State pointer, and `i` is a stack index. */
export interface LuaApi {
  malloc(bytes: number): Address;
  free(at: Address): void;
  lua_atpanic(state: Address, fn: number): number;
  lua_newthread(state: Address): Address;
  lua_resume(state: Address, args: number): number;
  lua_yield(state: Address, results: number): number;
  lua_status(state: Address): number;
  lua_sethook(state: Address, hook: number, mask: number, count: number): number;
  lua_gettop(state: Address): number;
  lua_settop(state: Address, i: number): void;
  lua_pushvalue(state: Address, i: number): void;
  lua_insert(state: Address, i: number): void;
  lua_replace(state: Address, i: number): void;
  lua_remove(state: Address, i: number): void;
  lua_xmove(from: Address, to: Address, n: number): void;
  lua_checkstack(state: Address, n: number): number;
  lua_type(state: Address, i: number): number;
  lua_typename(state: Address, type: number): Address;
  lua_rawequal(state: Address, i: number, k: number): number;
  lua_isnumber(state: Address, i: number): number;
  lua_iscfunction(state: Address, i: number): number;
  lua_tocfunction(state: Address, i: number): number;
  lua_tonumber(state: Address, i: number): number;
  lua_tointeger(state: Address, i: number): number;
  lua_toboolean(state: Address, i: number): number;
  lua_tolstring(state: Address, i: number, length: Address): Address;
  lua_touserdata(state: Address, i: number): Address;
  lua_newuserdata(state: Address, bytes: number): Address;
  lua_topointer(state: Address, i: number): Address;
  lua_objlen(state: Address, i: number): number;
  lua_pushnil(state: Address): void;
  lua_pushnumber(state: Address, n: number): void;
  lua_pushboolean(state: Address, yes: number): void;
  lua_pushlstring(state: Address, at: Address, length: number): void;
  lua_pushlightuserdata(state: Address, at: Address): void;
  lua_pushthread(state: Address): number;
  lua_pushcclosure(state: Address, fn: number, upvalues: number): void;
  lua_createtable(state: Address, items: number, fields: number): void;
  lua_getfield(state: Address, i: number, name: Address): void;
  lua_setfield(state: Address, i: number, name: Address): void;
  lua_settable(state: Address, i: number): void;
  lua_rawget(state: Address, i: number): void;
  lua_rawset(state: Address, i: number): void;
  lua_rawgeti(state: Address, i: number, n: number): void;
  lua_rawseti(state: Address, i: number, n: number): void;
  lua_next(state: Address, i: number): number;
  lua_getmetatable(state: Address, i: number): number;
  lua_setmetatable(state: Address, i: number): number;
  lua_setfenv(state: Address, i: number): number;
  lua_call(state: Address, args: number, results: number): void;
  lua_pcall(state: Address, args: number, results: number, handler: number): number;
  lua_error(state: Address): never;
  lua_concat(state: Address, n: number): void;
  lua_gc(state: Address, what: number, data: number): number;
  lua_getstack(state: Address, level: number, record: Address): number;
  lua_getinfo(state: Address, what: Address, record: Address): number;
  lua_getlocal(state: Address, record: Address, n: number): Address;
  luaL_newstate(): Address;
  luaL_loadbuffer(state: Address, at: Address, length: number, name: Address): number;
  luaL_ref(state: Address, table: number): number;
  luaL_unref(state: Address, table: number, ref: number): void;
  luaL_where(state: Address, level: number): void;
  luaL_argerror(state: Address, i: number, text: Address): never;
  luaL_optinteger(state: Address, i: number, otherwise: number): number;
  luaL_checknumber(state: Address, i: number): number;
  luaL_checklstring(state: Address, i: number, length: Address): Address;
  luaL_checkoption(state: Address, i: number, otherwise: Address, names: Address): number;
  luaL_checkstack(state: Address, n: number, text: Address): void;
  /** Added by lua-json.ts. */
  json_decode(state: Address, at: Address, levels: number): Address;
  json_encode(value: Address, to: Address, limit: Address, levels: number): Address;
  /** Added by lua-sha1.ts. Returns the number of values that it pushed. */
  push_sha1(state: Address, at: Address, length: number): number;
}

/** Runtime support that Emscripten adds. */
export interface Emscripten {
  readonly memory: WebAssembly.Memory;
  readonly __indirect_function_table: WebAssembly.Table;
  stackSave(): number;
  stackRestore(at: number): void;
  emscripten_stack_init(): void;
  __wasm_call_ctors(): void;
}
