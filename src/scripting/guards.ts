/**
 * Wraps standard Lua functions so that scripts cannot leave the sandbox or pass unsafe input to C. Each wrapper calls
 * the original C function, so error messages match Redis exactly.
 */
import { GLOBALS, type Lua, type Native, SHARED, TYPE } from './lua.js';

/** The first byte of precompiled Lua code. Lua's bytecode verifier is unsafe, so bytecode must never be loaded. */
const BYTECODE = 27;
/** Lua's error message for `setfenv` on a C function. The sandbox also uses it to protect its own functions. */
const SETFENV_REFUSED = "'setfenv' cannot change environment of given object";

export class Guards {
  /** The address of Lua's real globals table. This table is the environment of all built-in and sandbox functions. */
  private readonly outside: number;
  private getEnvironment: Native = () => 0;

  constructor(private readonly lua: Lua) {
    this.outside = lua.api.lua_topointer(lua.state, GLOBALS);
  }

  /**
   * Implements the Lua function `guard(function, shared, kind)`, which returns a wrapper for `function`. `kind` selects
   * the guard, which gets `shared` as its `SHARED` upvalue.
   */
  readonly make: Native = (state) => {
    const { lua } = this;
    const original = lua.nativeAt(state, 1);
    const how = lua.text(state, 3);
    const guards: Record<string, (state: number) => number> = {
      create: (thread) => this.create(thread, original),
      load: (thread) => this.load(thread, original),
      metatable: (thread) => this.metatable(thread, original),
      getfenv: (thread) => this.environment(thread),
      setfenv: (thread) => this.setEnvironment(thread, original),
    };
    if (how === 'getfenv') this.getEnvironment = original;
    lua.pushSharing(state, lua.register(guards[how]!), 2);
    return 1;
  };

  /** Wraps `coroutine.create`. `SHARED` maps the sandbox's functions that are C functions in Redis to a C function. */
  private create(state: number, original: Native): number {
    const { api } = this.lua;
    if (api.lua_type(state, 1) === TYPE.FUNCTION) {
      api.lua_pushvalue(state, 1);
      api.lua_rawget(state, SHARED);
      if (api.lua_type(state, -1) === TYPE.NIL) api.lua_settop(state, -2);
      else api.lua_replace(state, 1);
    }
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
   * Wraps `getmetatable` to hide the metatables of `newproxy` values. A script could set `__gc`, and Lua runs `__gc`
   * handlers where they cannot be interrupted.
   */
  private metatable(state: number, original: Native): number {
    const { api } = this.lua;
    if (api.lua_type(state, 1) !== TYPE.USERDATA) return original(state);
    api.lua_pushnil(state);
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
