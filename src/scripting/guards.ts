/**
 * Stock functions of Lua behind a guard: scripts may neither change the tables that they share, nor make C trust in
 * what they say. The function itself stays the one in C, so that its errors are those of Redis to the letter.
 *
 *   script ─▶ guard: is the first argument a table that is only shown? ─▶ refused, or the real one instead
 *                                                                       └▶ the function in C
 */
import { GLOBALS, type Lua, type Native, SHARED, TYPE } from './lua.js';

const READ_ONLY = 'Attempt to modify a readonly table';
/** Values that fit on Lua's stack: stock Lua trusts its compiler with an overflow. */
const MOST_UNPACKED = 8000;
/** The first byte of compiled programs, which Lua trusts. */
const BYTECODE = 27;
/** The words of Lua for functions in C: those that scripts share are none of a script's business either. */
const NOT_YOURS = "'setfenv' cannot change environment of given object";

export class Guards {
  /** The globals of Lua itself, which all functions have that no script has written. */
  private readonly outside: number;
  private getEnvironment: Native = () => 0;

  constructor(private readonly lua: Lua) {
    this.outside = lua.api.lua_topointer(lua.state, GLOBALS);
  }

  /** guard(function, real, how): `real` has the real table of each that is shown; `how` is a name below. */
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
    lua.pushSharing(state, lua.enroll(guards[how]!), 2);
    return 1;
  };

  /** Pushes what stands for the first argument, a table or a function, if anything does. */
  private pushReal(state: number): boolean {
    const { api } = this.lua;
    const type = api.lua_type(state, 1);
    if (type !== TYPE.TABLE && type !== TYPE.FUNCTION) return false;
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

  /** Raises the error without a line, as Redis does in C. */
  private refuse(state: number): never {
    this.lua.pushText(state, READ_ONLY);
    return this.lua.api.lua_error(state);
  }

  private unpack(state: number, original: Native): number {
    const { api } = this.lua;
    const numberAt = (i: number, otherwise: number): number =>
      api.lua_type(state, i) <= TYPE.NIL ? otherwise : api.lua_tointeger(state, i);
    const isTable = api.lua_type(state, 1) === TYPE.TABLE;
    if (isTable && numberAt(3, api.lua_objlen(state, 1)) - numberAt(2, 1) > MOST_UNPACKED)
      this.lua.raise(state, 'too many results to unpack');
    return original(state);
  }

  /** Compiles a text that is no bytecode. In place of real tables this one has the globals of what it compiles. */
  private load(state: number, original: Native): number {
    const { api } = this.lua;
    const at = this.lua.stringArgument(state, 1);
    if (this.lua.lastLength > 0 && this.lua.u8[at] === BYTECODE) {
      api.lua_pushnil(state);
      this.lua.pushText(state, 'bytecode is not loaded');
      return 2;
    }
    const count = original(state);
    if (count !== 1) return count; // nil and a message
    api.lua_pushvalue(state, SHARED);
    api.lua_setfenv(state, -2);
    return 1;
  }

  /**
   * Metatables of shared tables are not shown: in one of them a script could leave something for the next. Nor are
   * those of `newproxy`: Lua runs their `__gc` where nothing can stop it.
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

  /** Pushes the globals of a function, or of a level of the stack; `SHARED` has those that scripts see. */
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
      if (api.lua_topointer(state, -1) === this.outside) lua.raise(state, NOT_YOURS);
      api.lua_settop(state, count);
    }
    return original(state);
  }
}
