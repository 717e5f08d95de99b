/**
 * KEYS and ARGV: the lists of words that scripts and functions are called with.
 *
 *   the last call  KEYS = {'a', 'b'}      this one, with c and d ─▶ the same table: {'c', 'd'}
 *
 * Nothing of a script outlives it, so the next one can have its tables, if it left them as lists of the same length:
 * making two of them, and cleaning up behind them, takes longer than many a command. Functions can keep theirs, and get
 * new ones.
 *
 * HOT. bench: scripts
 */
import type { Request } from '../../resp/request.js';
import type { Interpreter } from '../../scripting/interpreter.js';
import { type Lua, TYPE } from '../../scripting/lua.js';
import { LuaValues } from '../../scripting/lua-values.js';

/** A global of scripts that is a list of words. */
export class ScriptArguments {
  private readonly lua: Lua;
  private readonly values: LuaValues;
  /** The place of the table on the stack of the main thread. */
  private readonly place: number;

  constructor(
    private readonly interpreter: Interpreter,
    private readonly name: 'KEYS' | 'ARGV',
  ) {
    const { lua } = interpreter;
    this.lua = lua;
    this.values = new LuaValues(lua);
    lua.api.lua_pushnil(lua.state);
    this.place = lua.api.lua_gettop(lua.state);
  }

  /** Sets the list to the arguments of a request from `from` to before `to`. */
  set(request: Request, from: number, to: number): void {
    const { lua, place } = this;
    if (!this.isList(to - from)) this.make(to - from);
    fill(lua, lua.state, place, request, from, to);
  }

  private isList(length: number): boolean {
    const { values, lua } = this;
    const table = values.argument(lua.state, this.place);
    return values.type(table) === TYPE.TABLE && values.isPlainList(table, length);
  }

  private make(length: number): void {
    const { api, state } = this.lua;
    api.lua_createtable(state, length, 0);
    api.lua_pushvalue(state, -1);
    api.lua_replace(state, this.place);
    this.interpreter.setGlobal(this.name);
  }
}

/** Pushes a new list of the arguments from `from` to before `to`. */
export function pushArguments(lua: Lua, state: number, request: Request, from: number, to: number): void {
  lua.api.lua_createtable(state, to - from, 0);
  fill(lua, state, -2, request, from, to);
}

/** Fills the table that is at `place` when one value more is on the stack. */
function fill(lua: Lua, state: number, place: number, request: Request, from: number, to: number): void {
  for (let i = from; i < to; i++) {
    lua.pushArgument(state, request, i);
    lua.api.lua_rawseti(state, place, i - from + 1);
  }
}
