/**
 * The metatable with which `cjson.decode_array_with_array_mt` marks arrays, so that an empty one is encoded as `[]`.
 *
 * It is created empty. The sandbox sets its `__is_cjson_array` and makes it read-only.
 */
import { type Lua, REGISTRY } from '../lua.js';

export class ArrayMetatable {
  private readonly reference: number;

  constructor(
    private readonly lua: Lua,
    state: number,
  ) {
    lua.api.lua_createtable(state, 0, 0);
    this.reference = lua.api.luaL_ref(state, REGISTRY);
  }

  push(state: number): void {
    this.lua.api.lua_rawgeti(state, REGISTRY, this.reference);
  }

  /** Marks the table on top of the stack. */
  mark(state: number): void {
    this.push(state);
    this.lua.api.lua_setmetatable(state, -2);
  }

  /** Whether the table on top of the stack has a metatable with a true `__is_cjson_array`. */
  isMarked(state: number): boolean {
    const { lua } = this;
    const { api } = lua;
    if (api.lua_getmetatable(state, -1) === 0) return false;
    lua.pushName(state, '__is_cjson_array');
    api.lua_rawget(state, -2); // a metamethod could change the tables that are being encoded
    const hasFlag = api.lua_toboolean(state, -1) !== 0;
    api.lua_settop(state, -3);
    return hasFlag;
  }
}
