/**
 * The settings of one cjson table, stored as ints in a userdata block that the table's functions share as an upvalue.
 * `cjson.new()` creates a new block, and Lua frees a block when its functions are collected.
 */
import type { Lua } from '../lua.js';

/** The byte offset of each setting within the block. `DEFAULTS` lists the initial values in the same order. */
export const SETTING = {
  SPARSE_CONVERT: 0,
  SPARSE_RATIO: 4,
  SPARSE_SAFE: 8,
  ENCODE_DEPTH: 12,
  ENCODE_INVALID: 16,
  PRECISION: 20,
  KEEP_BUFFER: 24,
  DECODE_INVALID: 28,
  DECODE_DEPTH: 32,
  ARRAY_METATABLE: 36,
} as const;
const DEFAULTS = [0, 2, 10, 1000, 0, 14, 1, 1, 1000, 0];

/** The number of significant digits that Lua's `tostring` prints. */
export const DEFAULT_PRECISION = 14;
/** The value stored when `encode_invalid_numbers` is set to `null`. No other setting accepts `null`. */
export const AS_NULL = 2;

const OFF_ON = ['off', 'on'];
const OFF_ON_NULL = ['off', 'on', 'null'];
const INT_MAX = 2 ** 31 - 1;

/** Pushes a new settings block with the default values. */
export function pushSettings(lua: Lua, state: number): void {
  const at = lua.api.lua_newuserdata(state, DEFAULTS.length * 4);
  DEFAULTS.forEach((value, i) => void lua.view.setInt32(at + i * 4, value, true));
}

/** Implements cjson's functions that get and set settings. */
export class SettingFunctions {
  private readonly names = new Map<readonly string[], number>();

  constructor(private readonly lua: Lua) {}

  /** Pads the arguments with nil up to `count`, and rejects extra ones. */
  fill(state: number, count: number): void {
    const { api } = this.lua;
    if (api.lua_gettop(state) > count) api.luaL_argerror(state, count + 1, this.lua.name('found too many arguments'));
    api.lua_settop(state, count);
  }

  /**
   * Stores argument `i` in the integer setting at address `at`, unless the argument is nil. Pushes the setting's value.
   */
  integer(state: number, i: number, at: number, min: number, max: number): void {
    const { lua } = this;
    const { api } = lua;
    if (api.lua_type(state, i) !== 0) {
      const value = asInt(api.luaL_checknumber(state, i));
      // Redis always reports argument 1, whichever argument is out of range.
      if (value < min || value > max) {
        api.luaL_argerror(state, 1, lua.name(`expected integer between ${min} and ${max}`));
      }
      lua.view.setInt32(at, value, true);
    }
    api.lua_pushnumber(state, lua.view.getInt32(at, true));
  }

  atMost(state: number, i: number, at: number, min: number): void {
    this.integer(state, i, at, min, INT_MAX);
  }

  /**
   * Stores argument `i` (`on`, `off` or a boolean) in the flag at address `at`, unless the argument is nil. Pushes the
   * flag's value.
   */
  offOn(state: number, i: number, at: number): void {
    this.choice(state, i, at, OFF_ON);
  }

  offOnNull(state: number, i: number, at: number): void {
    this.choice(state, i, at, OFF_ON_NULL);
  }

  private choice(state: number, i: number, at: number, names: readonly string[]): void {
    const { lua } = this;
    const { api } = lua;
    const type = api.lua_type(state, i);
    if (type === 1) lua.view.setInt32(at, api.lua_toboolean(state, i), true);
    else if (type !== 0) lua.view.setInt32(at, api.luaL_checkoption(state, i, 0, this.listOf(names)), true);
    const value = lua.view.getInt32(at, true);
    if (value === AS_NULL) lua.pushText(state, 'null');
    else api.lua_pushboolean(state, value);
  }

  /** Converts `names` to a NULL-terminated array of C strings and returns its address. The array is cached. */
  private listOf(names: readonly string[]): number {
    let list = this.names.get(names);
    if (list === undefined) {
      const texts = names.map((name) => this.lua.name(name));
      list = this.lua.allocateStatic((names.length + 1) * 4);
      for (const [i, at] of [...texts, 0].entries()) this.lua.view.setUint32(list + i * 4, at, true);
      this.names.set(names, list);
    }
    return list;
  }
}

/** Converts a double like the C expression `(int)(int64_t)n`. Values outside the int64 range become 0. */
export function asInt(n: number): number {
  return Math.abs(n) < 2 ** 63 ? n | 0 : 0;
}
