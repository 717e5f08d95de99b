/**
 * The settings of one cjson table, each an int in a block of Lua's memory that its functions share: `cjson.new()` makes
 * another one, and Lua frees it with the last of them.
 */
import type { Lua } from '../lua.js';

/** The place of each setting; AT_FIRST has their first values. */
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
} as const;
const AT_FIRST = [0, 2, 10, 1000, 0, 14, 1, 1, 1000];

/** The digits of Lua's own tostring. */
export const USUAL_PRECISION = 14;
/** A setting of invalid numbers that only encode has. */
export const AS_NULL = 2;

const OFF_ON = ['off', 'on'];
const OFF_ON_NULL = ['off', 'on', 'null'];
const INT_MAX = 2 ** 31 - 1;

/** Pushes a new block. */
export function pushSettings(lua: Lua, state: number): void {
  const at = lua.api.lua_newuserdata(state, AT_FIRST.length * 4);
  AT_FIRST.forEach((value, i) => void lua.view.setInt32(at + i * 4, value, true));
}

/** Reads and changes settings for the functions that cjson has for that. */
export class SettingFunctions {
  private readonly names = new Map<readonly string[], number>();

  constructor(private readonly lua: Lua) {}

  /** Sees to it that an argument that was not given is nil. */
  fill(state: number, count: number): void {
    const { api } = this.lua;
    if (api.lua_gettop(state) > count) api.luaL_argerror(state, count + 1, this.lua.name('found too many arguments'));
    api.lua_settop(state, count);
  }

  /** Sets what argument i says, unless it is nil, and pushes what is set then. */
  integer(state: number, i: number, at: number, least: number, most: number): void {
    const { lua } = this;
    const { api } = lua;
    if (api.lua_type(state, i) !== 0) {
      const value = asInt(api.luaL_checknumber(state, i));
      // Whichever argument it was, Redis names the first.
      if (value < least || value > most) {
        api.luaL_argerror(state, 1, lua.name(`expected integer between ${least} and ${most}`));
      }
      lua.view.setInt32(at, value, true);
    }
    api.lua_pushnumber(state, lua.view.getInt32(at, true));
  }

  atMost(state: number, i: number, at: number, least: number): void {
    this.integer(state, i, at, least, INT_MAX);
  }

  /** Sets a switch that argument i gives as `on`, `off` or a boolean, unless it is nil, and pushes its value. */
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

  /** A C array of C strings, made once. */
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

/** Converts a double to an int as C does, by way of 64 bits: a number that does not fit them becomes 0. */
export function asInt(n: number): number {
  return Math.abs(n) < 2 ** 63 ? n | 0 : 0;
}
