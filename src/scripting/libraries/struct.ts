/**
 * The `struct` library, compatible with Redis 7.0: converts between Lua values and C structures.
 *
 *   pack('>hs', 258, 'ab')  "\1\2ab\0"       unpack('>hs', "\1\2ab\0")  258, 'ab', 6       size('!4 b i')  8
 */
import type { Lua, Native } from '../lua.js';
import { LuaValues } from '../lua-values.js';
import { HALVES, join, joinUnsigned, split, splitUnsigned, truncated } from './int64.js';
import type { Output } from './output.js';
import { OPTION, StructFormat } from './struct-format.js';

const TOO_SHORT = 'data string too short';
/** Lua stack slots for one result and the final position. */
const STACK_SLOTS = 2;

export class Struct {
  private readonly format: StructFormat;
  private readonly values: LuaValues;

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
  ) {
    this.format = new StructFormat(lua);
    this.values = new LuaValues(lua);
  }

  push(state: number): void {
    const natives: Record<string, Native> = {
      pack: (thread) => this.pack(thread),
      unpack: (thread) => this.unpack(thread),
      size: (thread) => this.size(thread),
    };
    this.lua.pushNatives(state, natives);
  }

  private size(state: number): number {
    const { format, lua } = this;
    const { api } = lua;
    let total = 0;
    format.begin(state);
    while (format.next(state)) {
      total += format.paddingAt(total);
      if (format.option === OPTION.STRING) api.luaL_argerror(state, 1, lua.name("option 's' has no fixed size"));
      if (format.option === OPTION.CHARACTERS && format.size === 0) {
        api.luaL_argerror(state, 1, lua.name("option 'c0' has no fixed size"));
      }
      if (!format.isLetter) format.applyControl(state);
      total += format.size;
    }
    api.lua_pushnumber(state, total);
    return 1;
  }

  // ── values to bytes ───────────────────────────────────────────────────────

  private pack(state: number): number {
    const { format, lua, output } = this;
    let argument = 2;
    format.begin(state);
    lua.api.lua_pushnil(state); // makes errors describe a missing argument as nil, as in Redis
    output.restart();
    while (format.next(state)) {
      for (let n = format.paddingAt(output.length); n > 0; n--) output.byte(state, 0);
      if (format.option === OPTION.PADDING) output.byte(state, 0);
      else if (format.isInteger) this.packInteger(state, argument++);
      else if (format.option === OPTION.FLOAT || format.option === OPTION.DOUBLE) this.packFraction(state, argument++);
      else if (format.option === OPTION.CHARACTERS || format.option === OPTION.STRING) {
        this.packString(state, argument++);
      } else format.applyControl(state);
    }
    output.push(state);
    return 1;
  }

  private packInteger(state: number, i: number): void {
    const { format, lua, output } = this;
    const n = lua.api.luaL_checknumber(state, i);
    if (n < 0) split(n);
    else splitUnsigned(n);
    const { high, low } = HALVES;
    const { size, isLittle } = format;
    output.reserve(state, size);
    for (let k = 0; k < size; k++) {
      const byte = isLittle ? k : size - 1 - k;
      lua.u8[output.end++] = byte < 4 ? low >>> (byte * 8) : byte < 8 ? high >>> (byte * 8 - 32) : 0;
    }
  }

  private packFraction(state: number, i: number): void {
    const { format, lua, output } = this;
    const n = lua.api.luaL_checknumber(state, i);
    output.reserve(state, format.size);
    if (format.option === OPTION.FLOAT) lua.view.setFloat32(output.end, n, format.isLittle);
    else lua.view.setFloat64(output.end, n, format.isLittle);
    output.end += format.size;
  }

  /** Packs a string. The option `c0` writes the whole string, and `s` writes the whole string followed by a NUL. */
  private packString(state: number, i: number): void {
    const { format, lua, output } = this;
    const at = lua.stringArgument(state, i);
    const length = lua.lastLength;
    const size = format.size === 0 ? length : format.size;
    // Redis increments the argument index before this check, so the error names the next argument.
    if (length < size) lua.api.luaL_argerror(state, i + 1, lua.name('string too short'));
    output.copy(state, at, size);
    if (format.option === OPTION.STRING) output.byte(state, 0);
  }

  // ── bytes to values ───────────────────────────────────────────────────────

  /**
   * Implements struct.unpack. Redis treats the start position as unsigned, so a negative position is past the end of
   * the data.
   */
  private unpack(state: number): number {
    const { format, lua, values } = this;
    const { api } = lua;
    format.begin(state);
    const data = lua.stringArgument(state, 2);
    const length = lua.lastLength;
    let position = 0;
    if (values.count(state) > 2) {
      if (api.lua_type(state, 3) > 0) position = truncated(api.luaL_checknumber(state, 3)) - 1;
      if (position === -1) api.luaL_argerror(state, 3, lua.name('offset must be 1 or greater'));
      api.lua_settop(state, 2);
    }
    while (format.next(state)) {
      position += format.paddingAt(position);
      this.mustHold(state, position, format.size, length);
      if (!values.reserve(state, STACK_SLOTS)) api.luaL_checkstack(state, STACK_SLOTS, lua.name('too many results'));
      position += this.unpackOne(state, data + position, length - position);
    }
    values.pushNumber(state, position + 1);
    return values.count(state) - 2;
  }

  private mustHold(state: number, position: number, size: number, length: number): void {
    if (position >= 0 && position + size <= length) return;
    this.lua.api.luaL_argerror(state, 2, this.lua.name(TOO_SHORT));
  }

  /**
   * Decodes the current option's value at address `at` and pushes it. `left` is the number of bytes available. Returns
   * the number of bytes consumed.
   */
  private unpackOne(state: number, at: number, left: number): number {
    const { format, values } = this;
    const { view } = this.lua;
    if (format.option === OPTION.STRING) return this.unpackString(state, at, left);
    if (format.option === OPTION.CHARACTERS) return this.unpackCharacters(state, at, left);
    if (format.isInteger) values.pushNumber(state, this.integerAt(at));
    else if (format.option === OPTION.FLOAT) values.pushNumber(state, view.getFloat32(at, format.isLittle));
    else if (format.option === OPTION.DOUBLE) values.pushNumber(state, view.getFloat64(at, format.isLittle));
    else if (format.option !== OPTION.PADDING) format.applyControl(state);
    return format.size;
  }

  private unpackString(state: number, at: number, left: number): number {
    const { lua } = this;
    const end = lua.u8.indexOf(0, at);
    if (end >= at + left) lua.raise(state, 'unfinished string in data');
    lua.api.lua_pushlstring(state, at, end - at);
    return end - at + 1;
  }

  /** Unpacks a fixed-length string. For `c0`, the previously unpacked value is popped and used as the length. */
  private unpackCharacters(state: number, at: number, left: number): number {
    const { format, lua } = this;
    const { api } = lua;
    let { size } = format;
    if (size === 0) {
      if (api.lua_gettop(state) === 2 || api.lua_isnumber(state, -1) === 0) {
        lua.raise(state, "format 'c0' needs a previous size");
      }
      splitUnsigned(api.lua_tonumber(state, -1));
      size = joinUnsigned(HALVES.high, HALVES.low);
      api.lua_settop(state, -2);
      this.mustHold(state, 0, size, left);
    }
    api.lua_pushlstring(state, at, size);
    return size;
  }

  /**
   * Reads an integer. Only its low eight bytes are used. For wider integers, the position of the sign bit is taken
   * modulo 64, as an x86 shift instruction does.
   */
  private integerAt(at: number): number {
    const { format, lua } = this;
    const { size, isLittle } = format;
    let high = 0;
    let low = 0;
    for (let k = Math.min(size, 8) - 1; k >= 0; k--) {
      const byte = lua.u8[isLittle ? at + k : at + size - 1 - k]!;
      if (k < 4) low |= byte << (k * 8);
      else high |= byte << (k * 8 - 32);
    }
    if (!format.isSigned) return joinUnsigned(high, low);
    const sign = (size * 8 - 1) & 63;
    const highMask = sign < 32 ? -1 : -1 << (sign - 32);
    const lowMask = sign < 32 ? -1 << sign : 0;
    if ((high & highMask) === 0 && (low & lowMask) === 0) return join(high, low);
    return join(high | highMask, low | lowMask);
  }
}
