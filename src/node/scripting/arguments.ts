/**
 * Builds the KEYS and ARGV tables of scripts and functions.
 *
 * A script cannot keep references after it returns, so the next script reuses the tables if they are still plain arrays
 * of the right length. Reuse matters because allocating and collecting two tables takes longer than many commands.
 * An element that already has the right value stays, which saves copying and hashing a key that every call names.
 * Functions can keep references, so they always get new tables.
 *
 * HOT path (benchmark: scripts).
 */
import type { Request } from '../../resp/request.js';
import type { Interpreter } from '../../scripting/interpreter.js';
import { type Lua, TYPE } from '../../scripting/lua.js';
import { LuaValues } from '../../scripting/lua-values.js';
import { VALUE_BYTES } from '../../scripting/wasm/lua-layout.js';

/** Manages one of the Lua global tables KEYS and ARGV. */
export class ScriptArguments {
  private readonly lua: Lua;
  private readonly values: LuaValues;
  /** The table's index on the main thread's stack. */
  private readonly index: number;

  constructor(
    private readonly interpreter: Interpreter,
    private readonly name: 'KEYS' | 'ARGV',
  ) {
    const { lua } = interpreter;
    this.lua = lua;
    this.values = new LuaValues(lua);
    lua.api.lua_pushnil(lua.state);
    this.index = lua.api.lua_gettop(lua.state);
  }

  /** Fills the table with the request's arguments from `from` up to, but excluding, `to`. */
  set(request: Request, from: number, to: number): void {
    const { lua, values, index } = this;
    const { buf, view, off, len } = request;
    if (!this.isList(to - from)) this.make(to - from);
    const items = values.inArray(values.argument(lua.state, index), 1); // the array part does not move
    for (let i = from; i < to; i++) {
      if (values.isString(items + (i - from) * VALUE_BYTES, view, off[i]!, len[i]!)) continue;
      lua.pushRange(lua.state, buf, view, off[i]!, len[i]!);
      lua.api.lua_rawseti(lua.state, index, i - from + 1);
    }
  }

  private isList(length: number): boolean {
    const { values, lua } = this;
    const table = values.argument(lua.state, this.index);
    return values.type(table) === TYPE.TABLE && values.isPlainList(table, length);
  }

  private make(length: number): void {
    const { api, state } = this.lua;
    api.lua_createtable(state, length, 0);
    api.lua_pushvalue(state, -1);
    api.lua_replace(state, this.index);
    this.interpreter.setGlobal(this.name);
  }
}

/** Pushes a new table with the request's arguments from `from` up to, but excluding, `to`. */
export function pushArguments(lua: Lua, state: number, request: Request, from: number, to: number): void {
  lua.api.lua_createtable(state, to - from, 0);
  for (let i = from; i < to; i++) {
    lua.pushRange(state, request.buf, request.view, request.off[i]!, request.len[i]!);
    lua.api.lua_rawseti(state, -2, i - from + 1);
  }
}
