/**
 * Makes `tonumber(text, base)` return 64-bit results, as it does in Redis. For a base other than 10, Lua calls strtoul,
 * whose `unsigned long` result has only 32 bits in WebAssembly.
 *
 * The C function still validates the arguments and decides whether the text is a number. Only the value is recomputed.
 *
 * A plain decimal integer is parsed here, because the C library's strtod emulates `long double` arithmetic.
 */
import { parseInteger } from '../../base/numbers.js';
import { GLOBALS, type Lua, TYPE } from '../lua.js';
import { LuaValues } from '../lua-values.js';

const ULONG_MAX = 2n ** 64n - 1n;
const SPACE = 32;
const PLUS = 43;
const MINUS = 45;
const ZERO = 48;
const LETTER_A = 97;
const LETTER_X = 120;
const LOWER_CASE = 32;

export function replaceToNumber(lua: Lua, state: number): void {
  const { api } = lua;
  const values = new LuaValues(lua);
  api.lua_getfield(state, GLOBALS, lua.name('tonumber'));
  const original = lua.nativeAt(state, -1);
  api.lua_settop(state, -2);
  lua.pushNative(state, (thread) => {
    if (values.count(thread) === 1 && pushInteger(lua, values, thread)) return 1;
    const base = values.count(thread) < 2 ? 10 : api.luaL_optinteger(thread, 2, 10);
    original(thread);
    if (base !== 10 && api.lua_type(thread, -1) === TYPE.NUMBER) {
      const at = lua.stringAt(thread, 1);
      api.lua_pushnumber(thread, Number(strtoul(lua.u8, at, base)));
    }
    return 1;
  });
  api.lua_setfield(state, GLOBALS, lua.name('tonumber'));
}

/** If the first argument is a string with a safe integer, pushes that integer and returns true. */
function pushInteger(lua: Lua, values: LuaValues, state: number): boolean {
  const text = values.argument(state, 1);
  if (values.type(text) !== TYPE.STRING) return false;
  const n = parseInteger(lua.u8, values.bytes(text), values.length(text));
  if (!Number.isFinite(n)) return false;
  values.pushNumber(state, n);
  return true;
}

/** Parses already validated text like C's strtoul. An overflow gives ULONG_MAX, and a negative number wraps around. */
function strtoul(bytes: Uint8Array, from: number, base: number): bigint {
  let at = from;
  while (bytes[at] !== 0 && bytes[at] <= SPACE) at++;
  const isNegative = bytes[at] === MINUS;
  if (isNegative || bytes[at] === PLUS) at++;
  if (base === 16 && bytes[at] === ZERO && (bytes[at + 1] | LOWER_CASE) === LETTER_X) at += 2;
  while (bytes[at] === ZERO) at++;
  let value = 0n;
  for (; bytes[at] > SPACE; at++) {
    const char = bytes[at] | LOWER_CASE;
    value = value * BigInt(base) + BigInt(char < LETTER_A ? char - ZERO : char - LETTER_A + 10);
    if (value > ULONG_MAX) return ULONG_MAX;
  }
  return isNegative ? BigInt.asUintN(64, -value) : value;
}
