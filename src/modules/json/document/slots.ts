/**
 * The representation of a JSON value: a slot of 8 bytes in the arena.
 *
 * JSON has no NaN and no infinity, so a slot is a double unless its exponent bits are all set. The remaining bit
 * patterns hold the other types (NaN boxing):
 *
 *              high 16 bits   next 16 bits    low 32 bits
 *   string     7FF0 + length  up to 6 bytes, in the slot itself
 *   string     FFF0 + type    length          address of the bytes; from 65,535 bytes, the length precedes them
 *   integer    FFF0 + type    a signed 48-bit integer
 *   integer    FFF0 + type                    address of a signed or unsigned 64-bit integer
 *   container  FFF0 + type    flags           address of the header (arrays.ts), or 0 if empty
 *
 * A zeroed slot is the double 0.0 and owns no memory. The `set…` methods overwrite a slot without freeing its value.
 *
 * HOT path (benchmark: modules). Variables: `s` is the address of a slot. It is valid until its container is resized.
 */
import { copyBytes, sameBytes } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';

export const NULL = 0;
export const BOOLEAN = 1;
export const DOUBLE = 2;
/** An integer of at most 48 bits. */
export const INTEGER = 3;
/** The types from here on may own a block. */
export const INT64 = 4;
/** An integer above 2^63 - 1. It keeps its digits, but arithmetic and RESP replies treat it as a double. */
export const UINT64 = 5;
export const STRING = 6;
export const ARRAY = 7;
export const OBJECT = 8;

/** The names that JSON.TYPE replies with, by type. */
export const TYPE_NAMES = ['null', 'boolean', 'number', 'integer', 'integer', 'integer', 'string', 'array', 'object'];

/** The deepest nesting of arrays and objects that RedisJSON parses, and therefore loads from a dump. */
export const MAX_DEPTH = 127;
export const SLOT_BYTES = 8;
export const INTEGER_LIMIT = 2 ** 47;

const TAGGED = 0xfff00000 | 0;
const EXPONENT = 0x7ff00000;
export const INLINE_BYTES = 6;
export const LONG_STRING = 0xffff;
const TWO_32 = 2 ** 32;
/** A growing string gains at most this much spare capacity, as an sds string does. */
const MAX_PREALLOC = 1 << 20;

export function isNumber(type: number): boolean {
  return type >= DOUBLE && type <= UINT64;
}

/** Whether arithmetic on the type is exact. */
export function isSignedInteger(type: number): boolean {
  return type === INTEGER || type === INT64;
}

export function isContainer(type: number): boolean {
  return type >= ARRAY;
}

/** The high word of a slot that is neither a double nor a string in the slot itself. */
export function taggedWord(type: number, extra: number): number {
  return TAGGED | (type << 16) | extra;
}

/** The high word of a string in the slot itself, without its fifth and sixth bytes. */
export function inlineStringWord(length: number): number {
  return EXPONENT | (length << 16);
}

/** Bits 32 to 47 of an integer. */
export function integerBits(value: number): number {
  return Math.floor(value / TWO_32) & 0xffff;
}

export class JsonSlots {
  private readonly i32: Int32Array[];

  constructor(readonly arena: Arena) {
    this.i32 = arena.i32;
  }

  low(s: number): number {
    return this.i32[s >>> SEG_SHIFT][(s & SEG_MASK) << 1];
  }

  high(s: number): number {
    return this.i32[s >>> SEG_SHIFT][((s & SEG_MASK) << 1) + 1];
  }

  setWords(s: number, low: number, high: number): void {
    const w = this.i32[s >>> SEG_SHIFT];
    const i = (s & SEG_MASK) << 1;
    w[i] = low;
    w[i + 1] = high;
  }

  setTagged(s: number, type: number, low: number, extra = 0): void {
    this.setWords(s, low, taggedWord(type, extra));
  }

  /** Transfers a value and its blocks. The source slot is left zeroed. */
  move(from: number, to: number): void {
    this.setWords(to, this.low(from), this.high(from));
    this.setWords(from, 0, 0);
  }

  type(s: number): number {
    const high = this.high(s);
    if ((high & EXPONENT) !== EXPONENT) return DOUBLE;
    return high > 0 ? STRING : (high >>> 16) & 15;
  }

  /** The address of the block that the slot owns, or 0. */
  block(s: number): number {
    const high = this.high(s);
    return (high & TAGGED) === TAGGED && ((high >>> 16) & 15) >= INT64 ? this.low(s) : 0;
  }

  // ── booleans and numbers ──────────────────────────────────────────────────

  boolean(s: number): boolean {
    return this.low(s) !== 0;
  }

  setBoolean(s: number, value: boolean): void {
    this.setTagged(s, BOOLEAN, value ? 1 : 0);
  }

  /** The value of any number. Integers beyond 2^53 are rounded. */
  number(s: number): number {
    const type = this.type(s);
    if (type === INTEGER) return ((this.high(s) << 16) >> 16) * TWO_32 + (this.low(s) >>> 0);
    return type === DOUBLE ? this.arena.f64[s >>> SEG_SHIFT][s & SEG_MASK] : Number(this.bigInteger(s));
  }

  /** The exact value of any integer. */
  bigInteger(s: number): bigint {
    const type = this.type(s);
    if (type === INTEGER) return BigInt(this.number(s));
    const block = this.low(s);
    const bits = this.arena.view[block >>> SEG_SHIFT].getBigInt64((block & SEG_MASK) << 3, true);
    return type === INT64 ? bits : BigInt.asUintN(64, bits);
  }

  /** `value` must be finite. */
  setDouble(s: number, value: number): void {
    this.arena.f64[s >>> SEG_SHIFT][s & SEG_MASK] = value;
  }

  /** The magnitude of `value` must be below INTEGER_LIMIT. */
  setInteger(s: number, value: number): void {
    this.setTagged(s, INTEGER, value | 0, integerBits(value));
  }

  setBigInteger(s: number, value: bigint): void {
    if (Math.abs(Number(value)) < INTEGER_LIMIT) return this.setInteger(s, Number(value));
    const block = this.arena.alloc(8);
    this.arena.view[block >>> SEG_SHIFT].setBigUint64((block & SEG_MASK) << 3, BigInt.asUintN(64, value), true);
    this.setTagged(s, value === BigInt.asIntN(64, value) ? INT64 : UINT64, block);
  }

  // ── strings ───────────────────────────────────────────────────────────────

  stringLength(s: number): number {
    const high = this.high(s);
    if (high > 0) return (high >>> 16) & 15;
    return (high & LONG_STRING) === LONG_STRING ? this.low(this.low(s)) : high & LONG_STRING;
  }

  /** The address of the first byte of a string. */
  stringAddress(s: number): number {
    const high = this.high(s);
    if (high > 0) return s;
    return (high & LONG_STRING) === LONG_STRING ? this.low(s) + 1 : this.low(s);
  }

  /** Points `out` at the UTF-8 bytes of a string. */
  string(s: number, out: Slice): Slice {
    const at = this.stringAddress(s);
    const segment = at >>> SEG_SHIFT;
    return out.set(this.arena.u8[segment], this.arena.view[segment], (at & SEG_MASK) << 3, this.stringLength(s));
  }

  stringEquals(s: number, text: Slice): boolean {
    if (this.stringLength(s) !== text.len) return false;
    const at = this.stringAddress(s);
    return sameBytes(this.arena.u8[at >>> SEG_SHIFT], (at & SEG_MASK) << 3, text.u8, text.off, text.len);
  }

  setString(s: number, text: Slice): void {
    const { len } = text;
    if (len <= INLINE_BYTES) this.setWords(s, 0, inlineStringWord(len));
    else this.setStringBlock(s, this.arena.alloc(stringBytes(len)), len);
    this.writeString(s, 0, text);
  }

  /** Appends to the string in `s`. `spare` is overwritten. */
  appendString(s: number, text: Slice, spare: Slice): void {
    const { arena } = this;
    const block = this.block(s);
    const before = this.string(s, spare).len;
    const length = before + text.len;
    if (length <= INLINE_BYTES) this.setWords(s, this.low(s), this.high(s) + (text.len << 16));
    else if (block !== 0 && stringBytes(length) <= arena.capacity(block) && isLong(before) === isLong(length)) {
      this.setStringBlock(s, block, length);
    } else {
      const fresh = arena.alloc(stringBytes(length) + (isLong(length) ? Math.min(length, MAX_PREALLOC) : 0));
      this.writeBytes(isLong(length) ? fresh + 1 : fresh, 0, spare);
      this.setStringBlock(s, fresh, length);
      if (block !== 0) arena.free(block);
    }
    this.writeString(s, before, text);
  }

  private setStringBlock(s: number, block: number, length: number): void {
    if (isLong(length)) this.setWords(block, length, 0);
    this.setTagged(s, STRING, block, Math.min(length, LONG_STRING));
  }

  private writeString(s: number, offset: number, text: Slice): void {
    this.writeBytes(this.stringAddress(s), offset, text);
  }

  private writeBytes(at: number, offset: number, { u8, view, off, len }: Slice): void {
    const segment = at >>> SEG_SHIFT;
    copyBytes(this.arena.u8[segment], this.arena.view[segment], ((at & SEG_MASK) << 3) + offset, u8, view, off, len);
  }
}

function isLong(length: number): boolean {
  return length >= LONG_STRING;
}

function stringBytes(length: number): number {
  return isLong(length) ? length + SLOT_BYTES : length;
}
