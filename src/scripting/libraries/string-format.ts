/**
 * Makes `string.format` handle 64-bit integers, as it does in Redis. Lua uses a C `long`, which has 32 bits in
 * WebAssembly and would corrupt values such as millisecond timestamps.
 *
 *   ('%05d', 1700000000000) ─▶ ('%s', '1700000000000') ─▶ the C function
 *
 * Only the affected integers are formatted here. The C function handles everything else, including errors.
 */
import { asInt } from './json-settings.js';
import type { Output } from './output.js';
import { GLOBALS, type Lua, type Native, TYPE } from '../lua.js';

const DIGITS = '0123456789';
const BASE: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };
const LOWEST = -(2n ** 63n);

export function replaceFormat(lua: Lua, state: number): void {
  const { api } = lua;
  api.lua_getfield(state, GLOBALS, lua.name('string'));
  api.lua_getfield(state, -1, lua.name('format'));
  const original = lua.nativeAt(state, -1);
  lua.pushNative(state, (thread) => format(lua, thread, original));
  api.lua_setfield(state, -3, lua.name('format'));
  api.lua_settop(state, -3);
}

function format(lua: Lua, state: number, original: Native): number {
  const { api } = lua;
  const count = api.lua_gettop(state);
  for (let i = 2; i <= count; i++)
    if (api.lua_isnumber(state, i) !== 0 && needsMore(api.lua_tonumber(state, i)))
      return withLong(lua, state, original);
  return original(state);
}

/** Returns true if converting the number to a signed or unsigned 32-bit integer could change it. */
function needsMore(n: number): boolean {
  return !(n >= 0 && n < 2 ** 31);
}

function withLong(lua: Lua, state: number, original: Native): number {
  const { api } = lua;
  if (api.lua_type(state, 1) !== TYPE.STRING) return original(state);
  const text = lua.text(state, 1);
  let made = '';
  for (let at = 0, argument = 1; at < text.length; ) {
    const from = at++;
    if (text[from] === '%' && text[at] === '%') at++;
    else if (text[from] === '%') {
      const take = (some: string): string => {
        const begin = at;
        while (at < text.length && some.includes(text[at]!)) at++;
        return text.slice(begin, at);
      };
      const flags = take('-+ #0');
      const width = take(DIGITS);
      const digits = text[at] === '.' ? take('.') && `0${take(DIGITS)}` : '-1';
      const kind = text[at++] ?? '';
      const n = api.lua_isnumber(state, ++argument) === 0 ? 0 : api.lua_tonumber(state, argument);
      if (BASE[kind] !== undefined && needsMore(n) && width.length < 3 && digits.length < 4) {
        lua.pushText(state, written(n, kind, { flags, width: Number(width), digits: Number(digits) }));
        api.lua_replace(state, argument);
        made += '%s';
        continue;
      }
    }
    made += text.slice(from, at);
  }
  lua.pushText(state, made);
  api.lua_replace(state, 1);
  return original(state);
}

interface Shape {
  readonly flags: string;
  readonly width: number;
  /** The precision (minimum number of digits), or -1 if none is given. */
  readonly digits: number;
}

/** Formats an integer like printf. */
function written(n: number, kind: string, { flags, width, digits }: Shape): string {
  const isSigned = kind === 'd' || kind === 'i';
  const whole = isSigned ? signed(n) : BigInt.asUintN(64, n >= 2 ** 63 ? unsigned(n) : signed(n));
  let text = (whole < 0n ? -whole : whole).toString(BASE[kind]);
  if (digits === 0 && whole === 0n) text = '';
  text = text.padStart(digits, '0');
  if (kind === 'o' && flags.includes('#') && !text.startsWith('0')) text = `0${text}`;
  const plus = flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  const sign = isSigned
    ? whole < 0n
      ? '-'
      : plus
    : BASE[kind] === 16 && flags.includes('#') && whole !== 0n
      ? '0x'
      : '';
  if (flags.includes('-')) text = (sign + text).padEnd(width);
  else if (flags.includes('0') && digits < 0) text = sign + text.padStart(width - sign.length, '0');
  else text = (sign + text).padStart(width);
  return kind === 'X' ? text.toUpperCase() : text;
}

/** Converts a double like C's cast to a 64-bit `long`. An out-of-range value becomes LONG_MIN. */
function signed(n: number): bigint {
  return Math.abs(n) < 2 ** 63 ? BigInt(Math.trunc(n)) : LOWEST;
}

/** Converts a double of at least 2^63 like C's cast to `unsigned long`. */
function unsigned(n: number): bigint {
  return n < 2 ** 64 ? BigInt(n) : 0n;
}

/**
 * Replaces `string.rep` with a version that cannot stall the server. Standard Lua appends one copy at a time, which
 * takes ten seconds for a gigabyte and never calls the hook that suspends scripts. This version doubles the string in
 * each step, and fails immediately if the result cannot fit in memory.
 */
export function replaceRep(lua: Lua, state: number, output: Output): void {
  const { api } = lua;
  api.lua_getfield(state, GLOBALS, lua.name('string'));
  lua.pushNative(state, (thread) => repeat(lua, thread, output));
  api.lua_setfield(state, -2, lua.name('rep'));
  api.lua_settop(state, -2);
}

function repeat(lua: Lua, state: number, output: Output): number {
  const from = lua.stringArgument(state, 1);
  const length = lua.lastLength;
  const count = Math.max(0, asInt(lua.api.luaL_checknumber(state, 2)));
  const total = length * count;
  // Twice the size is needed, because the buffer is copied to create the Lua string.
  if (total * 2 > lua.maxBytes) lua.raise(state, 'not enough memory');
  output.restart();
  output.reserve(state, total);
  const start = output.end;
  if (total > 0) output.copy(state, from, length);
  while (output.length < total) output.copy(state, start, Math.min(output.length, total - output.length));
  output.push(state);
  return 1;
}
