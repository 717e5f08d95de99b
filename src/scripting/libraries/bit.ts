/**
 * The `bit` library (Lua BitOp): bitwise operations on 32-bit integers. Results are signed.
 *
 *   bit.band(0xff, 15)  15     bit.bnot(0)  -1     bit.lshift(1, 33)  2     bit.tohex(255, -4)  "00FF"
 */
import type { Lua, Native } from '../lua.js';

/**
 * Adding this constant to a double rounds the double to an integer and leaves the result in the mantissa's low 32 bits.
 */
const ROUNDING_BIAS = 2 ** 52 + 2 ** 51;
const SCRATCH = new DataView(new ArrayBuffer(8));
const MAX_DIGITS = 8;

const OF_MANY: Readonly<Record<string, (a: number, b: number) => number>> = {
  band: (a, b) => a & b,
  bor: (a, b) => a | b,
  bxor: (a, b) => a ^ b,
};

const OF_ONE: Readonly<Record<string, (a: number) => number>> = {
  tobit: (a) => a,
  bnot: (a) => ~a,
  bswap: (a) => (a >>> 24) | ((a >> 8) & 0xff00) | ((a & 0xff00) << 8) | (a << 24),
};

/** The shift operations. Like BitOp, JavaScript uses only the low five bits of the shift count `n`. */
const SHIFTS: Readonly<Record<string, (a: number, n: number) => number>> = {
  lshift: (a, n) => a << n,
  rshift: (a, n) => a >>> n,
  arshift: (a, n) => a >> n,
  rol: (a, n) => (a << n) | (a >>> -n),
  ror: (a, n) => (a << -n) | (a >>> n),
};

export class Bit {
  constructor(private readonly lua: Lua) {}

  push(state: number): void {
    const natives: Record<string, Native> = { tohex: (thread) => this.toHex(thread) };
    for (const [name, operate] of Object.entries(OF_ONE)) {
      natives[name] = (thread) => this.give(thread, operate(this.bits(thread, 1)));
    }
    for (const [name, shift] of Object.entries(SHIFTS)) {
      natives[name] = (thread) => {
        const a = this.bits(thread, 1);
        return this.give(thread, shift(a, this.bits(thread, 2)));
      };
    }
    for (const [name, operate] of Object.entries(OF_MANY)) natives[name] = (thread) => this.fold(thread, operate);
    this.lua.pushNatives(state, natives);
  }

  private bits(state: number, i: number): number {
    SCRATCH.setFloat64(0, this.lua.api.luaL_checknumber(state, i) + ROUNDING_BIAS);
    return SCRATCH.getInt32(4);
  }

  private give(state: number, bits: number): number {
    this.lua.api.lua_pushnumber(state, bits | 0);
    return 1;
  }

  /**
   * Combines all arguments with `operate`. The first argument is read first and the others from right to left, so that
   * an error names the same argument as in BitOp.
   */
  private fold(state: number, operate: (a: number, b: number) => number): number {
    let result = this.bits(state, 1);
    for (let i = this.lua.api.lua_gettop(state); i > 1; i--) result = operate(result, this.bits(state, i));
    return this.give(state, result);
  }

  /** Implements bit.tohex. Returns the lowest `count` hexadecimal digits, in upper case if `count` is negative. */
  private toHex(state: number): number {
    const { lua } = this;
    const bits = this.bits(state, 1);
    const count = lua.api.lua_gettop(state) < 2 ? MAX_DIGITS : this.bits(state, 2);
    const digits = (bits >>> 0).toString(16).padStart(MAX_DIGITS, '0');
    const last = digits.slice(MAX_DIGITS - Math.min(MAX_DIGITS, Math.abs(count)));
    lua.pushText(state, count < 0 ? last.toUpperCase() : last);
    return 1;
  }
}
