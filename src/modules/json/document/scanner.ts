/**
 * Reads the strings, numbers and keywords of a JSON text, and pushes values onto the parser's stack. The error texts
 * and their positions are RedisJSON's.
 *
 * RedisJSON does not round a decimal number correctly: it takes the first 19 or 20 digits, converts them to a double,
 * and multiplies or divides that by a power of ten. With more than 15 digits or a large exponent, the result can be off
 * in the last place. Commands do the same, so that a RedisJSON primary and its replica store the same number. Dumps are
 * read with `isExact`, so that saving and loading never changes a number.
 *
 * HOT path (benchmark: modules). A method that returns false has set `error`. Rare values are built in the
 * slot `spare`, which owns nothing before or after.
 */
import { Slice } from '../../../base/slice.js';
import type { SlotStack } from './slot-stack.js';
import { INTEGER_LIMIT, type JsonSlots, LONG_STRING } from './slots.js';
import { TextBuffer } from './text-buffer.js';
import { writeCodePoint } from './utf8.js';

export const END = -1;
export const QUOTE = 34;
export const MINUS = 45;
export const EOF_IN_VALUE = 'EOF while parsing a value';

const EOF_IN_STRING = 'EOF while parsing a string';
const INVALID_ESCAPE = 'invalid escape';
const INVALID_NUMBER = 'invalid number';
const LONE_SURROGATE = 'lone leading surrogate in hex escape';
const OUT_OF_RANGE = 'number out of range';

const NEWLINE = 10;
const PLUS = 43;
const DOT = 46;
const ZERO = 48;
const BACKSLASH = 92;
const LOWER_E = 101;
const LOWER_U = 117;
const LOWER_CASE = 32;
const TWO_32 = 2 ** 32;
const MAX_EXPONENT = 2 ** 31 - 1;
const MAX_POWER = 308;
/** The letters that may follow a backslash, and the bytes that they stand for. */
const ESCAPE_LETTERS = '"\\/bfnrt';
const ESCAPED_BYTES = '"\\/\b\f\n\r\t';
/** A dump never holds a longer number. A longer one is not converted to a JavaScript string. */
const MAX_EXACT_CHARS = 400;

export function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

export class JsonScanner {
  error = '';
  /** The offset of the next byte. */
  p = 0;
  /** Whether a string had a byte above 127, so that the text needs UTF-8 validation. */
  hasHighBytes = false;
  private readonly source = new Slice();
  private u8 = this.source.u8;
  private end = 0;
  private isExact = false;
  private readonly unescaped = new TextBuffer();
  /** The digits of the current number as a 64-bit integer, in two halves. */
  private high = 0;
  private low = 0;
  /** `10 ** n` is not always the nearest double. */
  private readonly powers = Float64Array.from({ length: MAX_POWER + 1 }, (_, n) => Number(`1e${n}`));

  constructor(
    private readonly slots: JsonSlots,
    private readonly stack: SlotStack,
  ) {}

  start({ u8, view, off, len }: Slice, isExact: boolean): void {
    this.source.set(u8, view, off, len);
    this.u8 = u8;
    this.p = off;
    this.end = off + len;
    this.isExact = isExact;
    this.hasHighBytes = false;
  }

  /** Drops the references to the text, which may be large. */
  stop(): void {
    const { unescaped } = this;
    unescaped.clear();
    this.u8 = this.source.set(unescaped.u8, unescaped.view, 0, 0).u8;
  }

  /** Skips white space and returns the next byte, or END. */
  peekToken(): number {
    const { u8, end } = this;
    for (; this.p < end; this.p++) {
      const byte = u8[this.p];
      if (byte > 32) return byte;
      if (byte !== 32 && byte !== NEWLINE && byte !== 9 && byte !== 13) return byte;
    }
    return END;
  }

  /** Records an error at the next byte. */
  failAhead(reason: string): false {
    this.next();
    return this.fail(reason);
  }

  keyword(word: string): boolean {
    for (let i = 0; i < word.length; i++) {
      const byte = this.next();
      if (byte !== word.charCodeAt(i)) return this.fail(byte === END ? EOF_IN_VALUE : 'expected ident');
    }
    return true;
  }

  /** Records an error at the last byte that was read. */
  private fail(reason: string): false {
    let line = 1;
    let lineStart = this.source.off;
    for (let i = lineStart; i < this.p; i++) {
      if (this.u8[i] !== NEWLINE) continue;
      line++;
      lineStart = i + 1;
    }
    this.error = `${reason} at line ${line} column ${this.p - lineStart}`;
    return false;
  }

  private peek(): number {
    return this.p < this.end ? this.u8[this.p] : END;
  }

  private next(): number {
    return this.p < this.end ? this.u8[this.p++] : END;
  }

  // ── strings ───────────────────────────────────────────────────────────────

  /** Reads the string at the opening quote. */
  string(spare: number): boolean {
    const { u8, end, unescaped } = this;
    const { view } = this.source;
    unescaped.length = 0;
    for (let from = this.p + 1; ; from = this.p) {
      let p = from;
      let bits = 0;
      for (; p < end; p++) {
        const byte = u8[p];
        if (byte === QUOTE || byte === BACKSLASH || byte < 32) break;
        bits |= byte;
      }
      if (bits > 127) this.hasHighBytes = true;
      this.p = p;
      const last = this.next();
      if (last === QUOTE && unescaped.length === 0) return this.pushString(spare, u8, view, from, p - from);
      if (last === END) return this.fail(EOF_IN_STRING);
      if (last < 32) return this.fail('control character (\\u0000-\\u001F) found while parsing a string');
      unescaped.bytes(u8, view, from, p - from);
      if (last === QUOTE) break;
      if (!this.escape()) return false;
    }
    return this.pushString(spare, unescaped.u8, unescaped.view, 0, unescaped.length);
  }

  private pushString(spare: number, u8: Uint8Array, view: DataView, off: number, length: number): true {
    if (length < LONG_STRING) this.stack.pushString(u8, view, off, length);
    else {
      this.slots.setString(spare, new Slice().set(u8, view, off, length));
      this.stack.pushFrom(spare);
    }
    return true;
  }

  private escape(): boolean {
    const { unescaped } = this;
    const letter = this.next();
    if (letter === END) return this.fail(EOF_IN_STRING);
    if (letter !== LOWER_U) {
      const known = ESCAPE_LETTERS.indexOf(String.fromCharCode(letter));
      if (known < 0) return this.fail(INVALID_ESCAPE);
      unescaped.byte(ESCAPED_BYTES.charCodeAt(known));
      return true;
    }
    let code = this.hexUnit();
    if (code < 0) return false;
    if (code >= 0xdc00 && code <= 0xdfff) return this.fail(LONE_SURROGATE);
    if (code >= 0xd800 && code <= 0xdbff) {
      if (!this.escapeContinues(BACKSLASH) || !this.escapeContinues(LOWER_U)) return false;
      const second = this.hexUnit();
      if (second < 0) return false;
      if (second < 0xdc00 || second > 0xdfff) return this.fail(LONE_SURROGATE);
      code = 0x10000 + ((code - 0xd800) << 10) + (second - 0xdc00);
    }
    unescaped.reserve(4);
    unescaped.length = writeCodePoint(unescaped.u8, unescaped.length, code);
    return true;
  }

  private escapeContinues(wanted: number): boolean {
    const byte = this.next();
    return byte === wanted || this.fail(byte === END ? EOF_IN_STRING : 'unexpected end of hex escape');
  }

  /** Reads four hexadecimal digits. Returns -1 after an error. */
  private hexUnit(): number {
    if (this.p + 4 > this.end) {
      this.p = this.end;
      this.fail(EOF_IN_STRING);
      return -1;
    }
    let unit = 0;
    for (let i = 0; i < 4; i++) {
      const byte = this.next();
      const letter = (byte | LOWER_CASE) - 97;
      if (!isDigit(byte) && (letter < 0 || letter > 5)) {
        this.fail(INVALID_ESCAPE);
        return -1;
      }
      unit = unit * 16 + (isDigit(byte) ? byte - ZERO : letter + 10);
    }
    return unit;
  }

  // ── numbers ───────────────────────────────────────────────────────────────

  /** Reads the number at the next byte. */
  number(spare: number): boolean {
    const start = this.p;
    const isNegative = this.peek() === MINUS;
    if (isNegative) this.p++;
    const first = this.next();
    if (!isDigit(first)) return this.fail(first === END ? EOF_IN_VALUE : INVALID_NUMBER);
    if (first === ZERO && isDigit(this.peek())) return this.failAhead(INVALID_NUMBER);
    this.high = 0;
    this.low = first - ZERO;
    this.takeDigits();
    let exponent = this.skipDigits();
    const after = this.peek();
    if (exponent === 0 && after !== DOT && (after | LOWER_CASE) !== LOWER_E && this.pushInteger(spare, isNegative)) {
      return true;
    }
    if (after === DOT) {
      this.p++;
      if (!isDigit(this.peek())) return this.failAhead(this.peek() === END ? EOF_IN_VALUE : INVALID_NUMBER);
      exponent -= this.takeDigits();
      this.skipDigits();
    }
    if ((this.peek() | LOWER_CASE) === LOWER_E) exponent += this.exponent();
    if (Number.isNaN(exponent)) return false;
    const value =
      this.isExact && this.p - start <= MAX_EXACT_CHARS
        ? Number(String.fromCharCode(...this.u8.subarray(start, this.p)))
        : this.scale(exponent) * (isNegative ? -1 : 1);
    if (!Number.isFinite(value)) return this.fail(OUT_OF_RANGE);
    this.stack.pushDouble(value);
    return true;
  }

  /** Appends digits to the 64-bit significand for as long as they fit. Returns their number. */
  private takeDigits(): number {
    const { u8, end } = this;
    let { p, high, low } = this;
    for (; p < end && isDigit(u8[p]); p++) {
      const sum = low * 10 + (u8[p] - ZERO);
      const carry = sum < TWO_32 ? 0 : Math.floor(sum / TWO_32);
      if (high * 10 + carry >= TWO_32) break;
      high = high * 10 + carry;
      low = sum - carry * TWO_32;
    }
    const count = p - this.p;
    this.p = p;
    this.high = high;
    this.low = low;
    return count;
  }

  private skipDigits(): number {
    const start = this.p;
    while (isDigit(this.peek())) this.p++;
    return this.p - start;
  }

  /** Returns false for -0 and for a number below -2^63, which become doubles. */
  private pushInteger(spare: number, isNegative: boolean): boolean {
    const magnitude = this.high * TWO_32 + this.low;
    if (isNegative && magnitude === 0) return false;
    if (magnitude < INTEGER_LIMIT) this.stack.pushInteger(isNegative ? -magnitude : magnitude);
    else {
      const exact = (BigInt(this.high) << 32n) + BigInt(this.low);
      if (isNegative && exact > 1n << 63n) return false;
      this.slots.setBigInteger(spare, isNegative ? -exact : exact);
      this.stack.pushFrom(spare);
    }
    return true;
  }

  /** Reads the exponent at the letter `e`. Returns NaN after an error. */
  private exponent(): number {
    this.p++;
    const sign = this.peek() === MINUS ? -1 : 1;
    if (sign < 0 || this.peek() === PLUS) this.p++;
    if (!isDigit(this.peek())) {
      this.failAhead(this.peek() === END ? EOF_IN_VALUE : INVALID_NUMBER);
      return Number.NaN;
    }
    let exponent = 0;
    while (isDigit(this.peek()) && exponent <= MAX_EXPONENT) exponent = exponent * 10 + (this.next() - ZERO);
    if (exponent > MAX_EXPONENT && sign > 0 && this.high + this.low > 0) {
      this.fail(OUT_OF_RANGE);
      return Number.NaN;
    }
    this.skipDigits();
    return sign * exponent;
  }

  /** The significand times 10^exponent. */
  private scale(exponent: number): number {
    let value = this.high * TWO_32 + this.low;
    for (; exponent < -MAX_POWER && value !== 0; exponent += MAX_POWER) value /= this.powers[MAX_POWER];
    if (value === 0) return 0;
    if (exponent > MAX_POWER) return Number.POSITIVE_INFINITY;
    return exponent < 0 ? value / this.powers[-exponent] : value * this.powers[exponent];
  }
}
