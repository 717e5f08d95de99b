/**
 * A stream entry ID: a 64-bit Unix time in ms and a 64-bit sequence number.
 *
 *   1700000000000-5      │ msHigh │ msLow │ seqHigh │ seqLow │      four unsigned 32-bit words
 *
 * Clients may use all 64 bits of both parts, so doubles are not enough. Instances are mutable and are reused.
 *
 * HOT path (benchmark: XADD). The result of `text` is valid until the next call on the same instance.
 */
import { viewOf, writeDigits } from '../../base/bytes.js';
import type { Slice } from '../../base/slice.js';

const TWO_32 = 0x100000000;
const WORD_MAX = 0xffffffff;
/** A 64-bit number can be represented exactly as a double if its high word is below this value. */
const SAFE_HIGH = 0x200000;
const MINUS = 45;
const PLUS = 43;
const ZERO = 48;
const SPACE = 32;
/** The maximum length of a formatted ID: two 20-digit numbers and a dash. */
const TEXT_BYTES = 41;
/** The maximum length of an ID that Redis parses. */
const PARSE_MAX = 127;
/** Any integer with at most this many digits can be represented exactly as a double. */
const SAFE_DIGITS = 15;
const UINT64_MAX = 2n ** 64n - 1n;
/** The magnitude of the smallest signed 64-bit integer. */
const INT64_MIN_MAGNITUDE = 2n ** 63n;

export class StreamId {
  msHigh = 0;
  msLow = 0;
  seqHigh = 0;
  seqLow = 0;
  private readonly digits = new Uint8Array(TEXT_BYTES);
  private readonly digitsView = viewOf(this.digits);
  /** `parseHalf` stores its 64-bit result in `high` and `low`. */
  private high = 0;
  private low = 0;

  set(msHigh: number, msLow: number, seqHigh: number, seqLow: number): this {
    this.msHigh = msHigh;
    this.msLow = msLow;
    this.seqHigh = seqHigh;
    this.seqLow = seqLow;
    return this;
  }

  setFrom(other: StreamId): this {
    return this.set(other.msHigh, other.msLow, other.seqHigh, other.seqLow);
  }

  /** Sets this ID to 0-0, the lowest possible value. */
  min(): this {
    return this.set(0, 0, 0, 0);
  }

  max(): this {
    return this.set(WORD_MAX, WORD_MAX, WORD_MAX, WORD_MAX);
  }

  /** Sets this ID to `<ms>-0`, the first ID of the given millisecond. */
  time(ms: number): this {
    return this.set(Math.floor(ms / TWO_32), ms % TWO_32, 0, 0);
  }

  /** The millisecond part as a double. Values above 2^53 are rounded. */
  get ms(): number {
    return this.msHigh * TWO_32 + this.msLow;
  }

  get isZero(): boolean {
    return this.seqLow === 0 && this.msLow === 0 && this.msHigh === 0 && this.seqHigh === 0;
  }

  get isMax(): boolean {
    return this.msHigh === WORD_MAX && this.msLow === WORD_MAX && this.seqHigh === WORD_MAX && this.seqLow === WORD_MAX;
  }

  /** Returns a negative number, zero or a positive number if this ID is less than, equal to or greater than `other`. */
  compare(other: StreamId): number {
    if (this.msHigh !== other.msHigh) return this.msHigh - other.msHigh;
    if (this.msLow !== other.msLow) return this.msLow - other.msLow;
    return this.seqHigh !== other.seqHigh ? this.seqHigh - other.seqHigh : this.seqLow - other.seqLow;
  }

  /** Advances to the next ID. Returns false and changes nothing if this is the highest ID. */
  increment(): boolean {
    if (this.isMax) return false;
    if (this.seqLow !== WORD_MAX) this.seqLow++;
    else {
      this.seqLow = 0;
      if (this.seqHigh !== WORD_MAX) this.seqHigh++;
      else {
        this.seqHigh = 0;
        this.shiftMs(1);
      }
    }
    return true;
  }

  /** Steps back to the previous ID. Returns false and changes nothing if this is 0-0. */
  decrement(): boolean {
    if (this.isZero) return false;
    if (this.seqLow !== 0) this.seqLow--;
    else {
      this.seqLow = WORD_MAX;
      if (this.seqHigh !== 0) this.seqHigh--;
      else {
        this.seqHigh = WORD_MAX;
        this.shiftMs(-1);
      }
    }
    return true;
  }

  private shiftMs(by: 1 | -1): void {
    const low = this.msLow + by;
    this.msLow = low >>> 0;
    if (low < 0 || low > WORD_MAX) this.msHigh += by;
  }

  // ── bytes ───────────────────────────────────────────────────────────────────

  /** Writes the ID as 16 big-endian bytes, so that byte order equals ID order. */
  write(view: DataView, off: number): void {
    view.setUint32(off, this.msHigh);
    view.setUint32(off + 4, this.msLow);
    view.setUint32(off + 8, this.seqHigh);
    view.setUint32(off + 12, this.seqLow);
  }

  read(view: DataView, off: number): this {
    return this.set(view.getUint32(off), view.getUint32(off + 4), view.getUint32(off + 8), view.getUint32(off + 12));
  }

  // ── text ────────────────────────────────────────────────────────────────────

  /** Points `out` at the ID formatted as `ms-seq`. Allocates only for parts above 2^53. */
  text(out: Slice): Slice {
    const { digits } = this;
    let n = writeHalf(digits, 0, this.msHigh, this.msLow);
    digits[n++] = MINUS;
    n = writeHalf(digits, n, this.seqHigh, this.seqLow);
    return out.set(digits, this.digitsView, 0, n);
  }

  toString(): string {
    return `${formatHalf(this.msHigh, this.msLow)}-${formatHalf(this.seqHigh, this.seqLow)}`;
  }

  /**
   * Parses `ms-seq`, or `ms` alone as the first or last ID of that millisecond. Returns false for anything else; the
   * command handlers deal with `-`, `+`, `(` and `*`.
   */
  parse(u8: Uint8Array, off: number, len: number, missingSeq: 'first' | 'last'): boolean {
    if (len > PARSE_MAX) return false;
    let end = off;
    let dash = -1;
    for (const stop = off + len; end < stop && u8[end] !== 0; end++) {
      if (u8[end] === MINUS && dash < 0) dash = end; // a C string ends at the first NUL
    }
    if (!this.parseHalf(u8, off, dash < 0 ? end : dash)) return false;
    const { high, low } = this;
    if (dash < 0) this.high = this.low = missingSeq === 'first' ? 0 : WORD_MAX;
    else if (!this.parseHalf(u8, dash + 1, end)) return false;
    this.set(high, low, this.high, this.low);
    return true;
  }

  /** Parses an unsigned 64-bit integer into `high` and `low`. */
  private parseHalf(u8: Uint8Array, off: number, end: number): boolean {
    if (end - off > SAFE_DIGITS || end === off) return this.parseSlow(u8, off, end);
    let n = 0;
    for (let p = off; p < end; p++) {
      const d = u8[p] - ZERO;
      if (!(d >= 0 && d <= 9)) return this.parseSlow(u8, off, end);
      n = n * 10 + d;
    }
    this.high = Math.floor(n / TWO_32);
    this.low = n % TWO_32;
    return true;
  }

  /**
   * Parses the other forms that `strtoull` accepts: leading spaces and a sign. A negative number wraps modulo 2^64,
   * unless it is a canonical signed 64-bit integer, which Redis' `string2ull` rejects first.
   */
  private parseSlow(u8: Uint8Array, off: number, end: number): boolean {
    let p = off;
    while (p < end && (u8[p] === SPACE || (u8[p] >= 9 && u8[p] <= 13))) p++;
    const isNegative = u8[p] === MINUS && p < end;
    const isCanonical = p === off && u8[p + 1] !== ZERO;
    if (p < end && (isNegative || u8[p] === PLUS)) p++;
    if (p === end) return false;
    let n = 0n;
    for (; p < end; p++) {
      const d = u8[p] - ZERO;
      if (!(d >= 0 && d <= 9)) return false;
      n = n * 10n + BigInt(d);
    }
    if (n > UINT64_MAX || (isNegative && isCanonical && n <= INT64_MIN_MAGNITUDE)) return false;
    if (isNegative) n = BigInt.asUintN(64, -n);
    this.high = Number(n >> 32n);
    this.low = Number(n & 0xffffffffn);
    return true;
  }
}

function formatHalf(high: number, low: number): string {
  return high < SAFE_HIGH ? String(high * TWO_32 + low) : ((BigInt(high) << 32n) | BigInt(low)).toString();
}

function writeHalf(u8: Uint8Array, p: number, high: number, low: number): number {
  if (high < SAFE_HIGH) return writeDigits(u8, p, high * TWO_32 + low);
  const text = formatHalf(high, low);
  for (let i = 0; i < text.length; i++) u8[p++] = text.charCodeAt(i);
  return p;
}
