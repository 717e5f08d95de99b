/**
 * Parses `struct` format strings, one option at a time.
 *
 *   <  >  little-endian, big-endian    b h l T   8, 16, 64, 64 bits; lower case is signed   s   NUL-terminated string
 *   !n    align to n bytes             in        n-byte integer (default 4)                 cn  n characters
 *   x     one padding byte             f d       float, double
 */
import type { Lua } from '../lua.js';

export const OPTION = {
  END: 0,
  SPACE: 32,
  ALIGN: 33,
  LITTLE: 60,
  BIG: 62,
  CHARACTERS: 99,
  DOUBLE: 100,
  FLOAT: 102,
  STRING: 115,
  PADDING: 120,
} as const;

/** The size in bytes of each fixed-size format option, indexed by character code. */
const SIZES = new Uint8Array(128);
for (const [option, size] of Object.entries({ b: 1, B: 1, h: 2, H: 2, l: 8, L: 8, T: 8, f: 4, d: 8, x: 1 })) {
  SIZES[option.charCodeAt(0)] = size;
}
const [ZERO, LETTER_I, CAPITAL_I] = [48, 105, 73];
const LOWER = 32;
const INT_BYTES = 4;
const MAX_INT_BYTES = 32;
const DEFAULT_ALIGNMENT = 8;
const INT_MAX = 2 ** 31 - 1;

export class StructFormat {
  private at = 0;
  private alignment = 1;
  isLittle = true;
  /** The character code of the format option that `next` read last. */
  option = 0;
  size = 0;

  constructor(private readonly lua: Lua) {}

  /** Starts parsing the format string in the first Lua argument. Parsing stops at the first NUL. */
  begin(state: number): void {
    this.at = this.lua.stringArgument(state, 1);
    this.alignment = 1;
    this.isLittle = true;
  }

  /** Reads the next option. Returns false at the end of the format. */
  next(state: number): boolean {
    const option = this.lua.u8[this.at]!;
    if (option === OPTION.END) return false;
    this.at++;
    this.option = option;
    if (option === OPTION.CHARACTERS) this.size = this.count(state, 1);
    else if (option === LETTER_I || option === CAPITAL_I) this.size = this.intSize(state);
    else this.size = SIZES[option] ?? 0;
    return true;
  }

  private intSize(state: number): number {
    const size = this.count(state, INT_BYTES);
    if (size > MAX_INT_BYTES) {
      this.lua.raise(state, `integral size ${size} is larger than limit of ${MAX_INT_BYTES}`);
    }
    return size;
  }

  private count(state: number, otherwise: number): number {
    const { u8 } = this.lua;
    let digit = u8[this.at]! - ZERO;
    if (!(digit >= 0 && digit <= 9)) return otherwise;
    let n = 0;
    for (; digit >= 0 && digit <= 9; digit = u8[++this.at]! - ZERO) {
      n = n * 10 + digit;
      if (n > INT_MAX) this.lua.raise(state, 'integral size overflow');
    }
    return n;
  }

  get isInteger(): boolean {
    const { option } = this;
    if (option === LETTER_I || option === CAPITAL_I) return true;
    return (SIZES[option] ?? 0) > 0 && option !== OPTION.FLOAT && option !== OPTION.DOUBLE && option !== OPTION.PADDING;
  }

  get isSigned(): boolean {
    return (this.option & LOWER) !== 0;
  }

  get isLetter(): boolean {
    const lower = this.option | LOWER;
    return (lower >= 97 && lower <= 122) || (this.option >= ZERO && this.option <= ZERO + 9);
  }

  /** Returns the alignment padding that the current option needs at `position`. */
  paddingAt(position: number): number {
    if (this.size === 0 || this.option === OPTION.CHARACTERS) return 0;
    const size = Math.min(this.size, this.alignment);
    return (size - (position & (size - 1))) & (size - 1);
  }

  /** Applies an option that sets endianness or alignment instead of describing a value. */
  applyControl(state: number): void {
    const { lua, option } = this;
    if (option === OPTION.LITTLE || option === OPTION.BIG) this.isLittle = option === OPTION.LITTLE;
    else if (option === OPTION.ALIGN) {
      const n = this.count(state, DEFAULT_ALIGNMENT);
      if (n === 0 || (n & (n - 1)) !== 0) lua.raise(state, `alignment ${n} is not a power of 2`);
      this.alignment = n;
    } else if (option !== OPTION.SPACE) {
      lua.pushText(state, `invalid format option '${String.fromCharCode(option)}'`);
      lua.api.luaL_argerror(state, 1, lua.stringAt(state, -1));
    }
  }
}
