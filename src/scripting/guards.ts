/**
 * Wraps standard Lua functions so that scripts cannot modify shared tables or pass unsafe input to C. Each wrapper
 * calls the original C function, so error messages match Redis exactly.
 *
 *   script ─▶ guard: is the first argument a read-only proxy? ─┬─ write: raise an error
 *                                                              └─ read: call the C function with the real table
 */
import { GLOBALS, type Lua, type Native, SHARED, TYPE } from './lua.js';
import { LuaValues } from './lua-values.js';

const READ_ONLY = 'Attempt to modify a readonly table';
/** The maximum number of values that `unpack` may return. The size check in standard Lua 5.1 can overflow. */
const MAX_UNPACKED = 8000;
/** The first byte of precompiled Lua code. Lua's bytecode verifier is unsafe, so bytecode must never be loaded. */
const BYTECODE = 27;
/** Lua's error message for `setfenv` on a C function. The sandbox also uses it to protect its own functions. */
const SETFENV_REFUSED = "'setfenv' cannot change environment of given object";

export class Guards {
  /** The address of Lua's real globals table. This table is the environment of all built-in and sandbox functions. */
  private readonly outside: number;
  private readonly values: LuaValues;
  private getEnvironment: Native = () => 0;

  constructor(private readonly lua: Lua) {
    this.values = new LuaValues(lua);
    this.outside = lua.api.lua_topointer(lua.state, GLOBALS);
  }

  /**
   * Implements the Lua function `guard(function, real, kind)`, which returns a wrapper for `function`. `real` maps
   * proxies to real tables, and `kind` selects the guard.
   */
  readonly make: Native = (state) => {
    const { lua } = this;
    const original = lua.nativeAt(state, 1);
    const how = lua.text(state, 3);
    const guards: Record<string, (state: number) => number> = {
      read: (thread) => this.withReal(thread, original),
      change: (thread) => (this.pushReal(thread) ? this.refuse(thread) : original(thread)),
      unpack: (thread) => this.unpack(thread, original),
      load: (thread) => this.load(thread, original),
      metatable: (thread) => this.metatable(thread, original),
      getfenv: (thread) => this.environment(thread),
      setfenv: (thread) => this.setEnvironment(thread, original),
    };
    if (how === 'getfenv') this.getEnvironment = original;
    lua.pushSharing(state, lua.register(guards[how]!), 2);
    return 1;
  };

  /** If the first argument is a proxy for a table or function, pushes the real value and returns true. */
  private pushReal(state: number): boolean {
    const { api } = this.lua;
    const { values } = this;
    if (values.count(state) === 0) return false;
    const value = values.argument(state, 1);
    const type = values.type(value);
    const mayBeProxy = type === TYPE.TABLE ? values.hasMetatable(value) : type === TYPE.FUNCTION;
    if (!mayBeProxy) return false;
    api.lua_pushvalue(state, 1);
    api.lua_rawget(state, SHARED);
    if (api.lua_type(state, -1) !== TYPE.NIL) return true;
    api.lua_settop(state, -2);
    return false;
  }

  private withReal(state: number, original: Native): number {
    if (this.pushReal(state)) this.lua.api.lua_replace(state, 1);
    return original(state);
  }

  /** Raises the read-only error without a line number, as Redis does. */
  private refuse(state: number): never {
    this.lua.pushText(state, READ_ONLY);
    return this.lua.api.lua_error(state);
  }

  private unpack(state: number, original: Native): number {
    const { api } = this.lua;
    const numberAt = (i: number, otherwise: number): number =>
      api.lua_type(state, i) <= TYPE.NIL ? otherwise : api.lua_tointeger(state, i);
    const isTable = api.lua_type(state, 1) === TYPE.TABLE;
    if (isTable && numberAt(3, api.lua_objlen(state, 1)) - numberAt(2, 1) > MAX_UNPACKED)
      this.lua.raise(state, 'too many results to unpack');
    return original(state);
  }

  /** Wraps `loadstring` to reject bytecode. The compiled chunk gets the `SHARED` upvalue as its environment. */
  private load(state: number, original: Native): number {
    const { api } = this.lua;
    const at = this.lua.stringArgument(state, 1);
    if (this.lua.lastLength > 0 && this.lua.u8[at] === BYTECODE) {
      api.lua_pushnil(state);
      this.lua.pushText(state, 'bytecode is not loaded');
      return 2;
    }
    const count = original(state);
    if (count !== 1) return count; // compilation failed, so the results are nil and an error message
    api.lua_pushvalue(state, SHARED);
    api.lua_setfenv(state, -2);
    return 1;
  }

  /**
   * Wraps `getmetatable`. The metatables of shared tables are hidden, because a script could use them to pass state to
   * the next script. The metatables of `newproxy` values are also hidden, because a script could set `__gc`, and Lua
   * runs `__gc` handlers where they cannot be interrupted.
   */
  private metatable(state: number, original: Native): number {
    const { api } = this.lua;
    const type = api.lua_type(state, 1);
    const isHidden = type === TYPE.USERDATA;
    const isShared = isHidden || this.pushReal(state);
    original(state);
    if (isHidden || (isShared && api.lua_toboolean(state, -1) === 0)) api.lua_pushnil(state);
    return 1;
  }

  /** Wraps `getfenv` so that it returns the scripts' globals (`SHARED`) in place of Lua's real globals. */
  private environment(state: number): number {
    const { api } = this.lua;
    this.getEnvironment(state);
    if (api.lua_topointer(state, -1) === this.outside) api.lua_pushvalue(state, SHARED);
    return 1;
  }

  private setEnvironment(state: number, original: Native): number {
    const { lua } = this;
    const { api } = lua;
    const count = api.lua_gettop(state);
    if (api.lua_type(state, 2) === TYPE.TABLE) {
      this.getEnvironment(state);
      if (api.lua_topointer(state, -1) === this.outside) lua.raise(state, SETFENV_REFUSED);
      api.lua_settop(state, count);
    }
    return original(state);
  }
}
