/**
 * The tokenizer for cjson.decode. It accepts the same input as Redis' cjson.
 *
 *   {"a":  1.5e3 ,…      OBJECT   STRING   COLON   NUMBER   COMMA
 *
 * HOT path (benchmark: scripts). The input is in Lua's memory and ends at the first NUL. A string without escapes is
 * returned as a range of the input. Any other string is unescaped into the output buffer.
 */
import { parseBound } from '../../base/numbers.js';
import type { Lua } from '../lua.js';
import type { Output } from './output.js';

export const TOKEN = {
  OBJECT: 0,
  OBJECT_END: 1,
  LIST: 2,
  LIST_END: 3,
  STRING: 4,
  NUMBER: 5,
  BOOLEAN: 6,
  NULL: 7,
  COLON: 8,
  COMMA: 9,
  END: 10,
  ERROR: 11,
} as const;

/** Token names for error messages. */
const NAMES = ['OBJ_BEGIN', 'OBJ_END', 'ARR_BEGIN', 'ARR_END', 'STRING', 'NUMBER', 'BOOLEAN', 'NULL', 'COLON', 'COMMA'];

const [NUL, SPACE, QUOTE, PLUS, MINUS, DOT, ZERO, BACKSLASH] = [0, 32, 34, 43, 45, 46, 48, 92];
const [LETTER_E, LETTER_P, LETTER_U, LETTER_X] = [101, 112, 117, 120];
const LOWER = 32;
/** The length of a Unicode escape: `\u` and four hexadecimal digits. */
const ESCAPE_CHARS = 6;

/** Maps single characters to their tokens. */
const SIGNS = new Int8Array(256).fill(-1);
for (const [i, sign] of [...'{}[]'].entries()) SIGNS[sign.charCodeAt(0)] = i;
SIGNS[58] = TOKEN.COLON;
SIGNS[44] = TOKEN.COMMA;
SIGNS[NUL] = TOKEN.END;

/** 1 for the bytes that end a run of plain characters in a string. */
const ENDS_RUN = new Uint8Array(256);
ENDS_RUN[QUOTE] = ENDS_RUN[BACKSLASH] = ENDS_RUN[NUL] = 1;

/** Maps the character after a backslash to the byte that it represents. */
const ESCAPED = new Uint8Array(256);
for (const [letter, byte] of Object.entries({ '"': 34, '\\': 92, '/': 47, b: 8, t: 9, n: 10, f: 12, r: 13 })) {
  ESCAPED[letter.charCodeAt(0)] = byte;
}

export class JsonTokens {
  private start = 0;
  private length = 0;
  /** The address at which scanning continues, just past the last token read. */
  at = 0;
  private allowsInvalid = true;

  type: number = TOKEN.END;
  /** The address of the current token's first byte. For an error token, this is where the error was found. */
  private from = 0;
  private error = '';
  number = 0;
  /** For a string token, the address of its bytes in Lua's memory. */
  stringAt = 0;
  stringLength = 0;

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
  ) {}

  /**
   * Starts reading a new input. If `allowsInvalid` is true, numbers that are not valid JSON are accepted, such as 0x10,
   * 007, inf and nan.
   */
  begin(start: number, length: number, allowsInvalid: boolean): void {
    this.start = this.at = start;
    this.length = length;
    this.allowsInvalid = allowsInvalid;
  }

  /** The number of input bytes consumed so far. */
  get offset(): number {
    return this.at - this.start;
  }

  /** Describes the last token and its position for an error message. */
  get found(): string {
    const name = this.type === TOKEN.ERROR ? this.error : `T_${NAMES[this.type] ?? 'END'}`;
    return `${name} at character ${this.from - this.start + 1}`;
  }

  next(state: number): void {
    const { u8 } = this.lua;
    let p = this.at;
    let byte = u8[p]!;
    while (byte === SPACE || byte === 10 || byte === 13 || byte === 9) byte = u8[++p]!;
    this.at = this.from = p;
    const sign = SIGNS[byte]!;
    if (sign >= 0) {
      this.type = sign;
      if (sign !== TOKEN.END) this.at++;
    } else if (byte === QUOTE) this.readString(state);
    else if (byte === MINUS || isDigit(byte)) this.readNumber(u8);
    else this.readWord(u8);
  }

  private fail(at: number, error: string): void {
    this.type = TOKEN.ERROR;
    this.from = at;
    this.error = error;
  }

  // ── literals and numbers ──────────────────────────────────────────────────

  private readWord(u8: Buffer): void {
    if (this.is(u8, 'true')) this.endWord(TOKEN.BOOLEAN, 1, 4);
    else if (this.is(u8, 'false')) this.endWord(TOKEN.BOOLEAN, 0, 5);
    else if (this.is(u8, 'null')) this.endWord(TOKEN.NULL, 0, 4);
    else if (this.allowsInvalid && isInvalidNumber(u8, this.at)) this.readNumber(u8);
    else this.fail(this.at, 'invalid token');
  }

  private is(u8: Buffer, word: string): boolean {
    for (let i = 0; i < word.length; i++) if (u8[this.at + i] !== word.charCodeAt(i)) return false;
    return true;
  }

  private endWord(type: number, value: number, length: number): void {
    this.type = type;
    this.number = value;
    this.at += length;
  }

  private readNumber(u8: Buffer): void {
    const end = !this.allowsInvalid && isInvalidNumber(u8, this.at) ? this.at : endOfNumber(u8, this.at);
    if (end === this.at) return this.fail(end, 'invalid number');
    this.type = TOKEN.NUMBER;
    this.number = parseBound(u8, this.at, end - this.at);
    this.at = end;
  }

  // ── strings ───────────────────────────────────────────────────────────────

  private readString(state: number): void {
    const { u8 } = this.lua;
    const from = this.at + 1;
    let p = from;
    while (ENDS_RUN[u8[p]!] === 0) p++;
    if (u8[p] === QUOTE) this.endString(from, p - from, p);
    else if (u8[p] === BACKSLASH) this.readEscaped(state, from, p);
    else this.fail(p, 'unexpected end of string');
  }

  private endString(at: number, length: number, quote: number): void {
    this.type = TOKEN.STRING;
    this.stringAt = at;
    this.stringLength = length;
    this.at = quote + 1;
  }

  /**
   * Reads a string that contains escapes. The result is never longer than the input, so the output space is reserved
   * only once.
   */
  private readEscaped(state: number, from: number, firstEscape: number): void {
    const { lua, output } = this;
    output.restart();
    output.reserve(state, this.length);
    output.copy(state, from, firstEscape - from);
    const { u8 } = lua;
    const start = output.end - (firstEscape - from);
    let to = output.end;
    let p = firstEscape;
    for (let byte = u8[p]!; byte !== QUOTE; byte = u8[p]!) {
      if (byte === NUL) return this.fail(p, 'unexpected end of string');
      if (byte !== BACKSLASH) {
        u8[to++] = byte;
        p++;
      } else if (u8[p + 1] === LETTER_U) {
        const code = codePointAt(u8, p);
        if (code < 0) return this.fail(p, 'invalid unicode escape code');
        to = writeUtf8(u8, to, code);
        p += code > 0xffff ? 2 * ESCAPE_CHARS : ESCAPE_CHARS;
      } else {
        const escaped = ESCAPED[u8[p + 1]!]!;
        if (escaped === 0) return this.fail(p, 'invalid escape code');
        u8[to++] = escaped;
        p += 2;
      }
    }
    this.endString(start, to - start, p);
  }
}

/** Returns the code point of the `\u…` escape or surrogate pair at `p`, or -1 if it is invalid. */
function codePointAt(u8: Buffer, p: number): number {
  const code = hexAt(u8, p + 2);
  if (code < 0 || (code & 0xf800) !== 0xd800) return code;
  const isPair = (code & 0x400) === 0 && u8[p + ESCAPE_CHARS] === BACKSLASH && u8[p + ESCAPE_CHARS + 1] === LETTER_U;
  const low = isPair ? hexAt(u8, p + ESCAPE_CHARS + 2) : -1;
  if (low < 0 || (low & 0xfc00) !== 0xdc00) return -1;
  return 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
}

function hexAt(u8: Buffer, p: number): number {
  let code = 0;
  for (let i = 0; i < 4; i++) {
    const digit = hexDigit(u8[p + i]!);
    if (digit < 0) return -1;
    code = code * 16 + digit;
  }
  return code;
}

function writeUtf8(u8: Buffer, to: number, code: number): number {
  if (code < 0x80) {
    u8[to++] = code;
    return to;
  }
  if (code < 0x800) u8[to++] = 0xc0 | (code >> 6);
  else {
    if (code < 0x10000) u8[to++] = 0xe0 | (code >> 12);
    else {
      u8[to++] = 0xf0 | (code >> 18);
      u8[to++] = 0x80 | ((code >> 12) & 63);
    }
    u8[to++] = 0x80 | ((code >> 6) & 63);
  }
  u8[to++] = 0x80 | (code & 63);
  return to;
}

// ── number syntax of C's strtod ─────────────────────────────────────────────

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

function hexDigit(byte: number): number {
  if (isDigit(byte)) return byte - ZERO;
  const lower = byte | LOWER;
  return lower >= 97 && lower <= 102 ? lower - 87 : -1;
}

/** Whether the text at `from` starts a number that is invalid in JSON but that strtod may accept. */
function isInvalidNumber(u8: Buffer, from: number): boolean {
  if (u8[from] === PLUS) return true;
  const p = u8[from] === MINUS ? from + 1 : from;
  if (u8[p] === ZERO) return (u8[p + 1]! | LOWER) === LETTER_X || isDigit(u8[p + 1]!);
  return startsWith(u8, p, 'inf') || startsWith(u8, p, 'nan');
}

/** Whether `word` occurs at `p`, ignoring case. */
function startsWith(u8: Buffer, p: number, word: string): boolean {
  for (let i = 0; i < word.length; i++) if ((u8[p + i]! | LOWER) !== word.charCodeAt(i)) return false;
  return true;
}

/** Returns the end of the number at `from`, or `from` if there is no number. */
function endOfNumber(u8: Buffer, from: number): number {
  const p = u8[from] === MINUS || u8[from] === PLUS ? from + 1 : from;
  if (!isDigit(u8[p]!)) {
    if (startsWith(u8, p, 'infinity')) return p + 8;
    if (startsWith(u8, p, 'inf')) return p + 3;
    if (startsWith(u8, p, 'nan')) return endOfNan(u8, p + 3);
  }
  const isHex = u8[p] === ZERO && (u8[p + 1]! | LOWER) === LETTER_X;
  const end = isHex ? endOfDigits(u8, p + 2, true) : endOfDigits(u8, p, false);
  if (end === 0) return isHex ? p + 1 : from; // "0xyz" is read as the number 0
  return endOfExponent(u8, end, isHex ? LETTER_P : LETTER_E);
}

/** Skips the optional `(chars)` suffix that strtod accepts after `nan`, and returns the end of the number. */
function endOfNan(u8: Buffer, from: number): number {
  if (u8[from] !== 40) return from;
  let p = from + 1;
  while (isDigit(u8[p]!) || u8[p] === 95 || ((u8[p]! | LOWER) >= 97 && (u8[p]! | LOWER) <= 122)) p++;
  return u8[p] === 41 ? p + 1 : from;
}

/** Returns the end of a run of digits with an optional decimal point, or 0 if there are no digits. */
function endOfDigits(u8: Buffer, from: number, isHex: boolean): number {
  let p = from;
  let dots = 0;
  for (; ; p++) {
    const byte = u8[p]!;
    if (byte === DOT && dots === 0) dots++;
    else if (!(isHex ? hexDigit(byte) >= 0 : isDigit(byte))) break;
  }
  return p - from === dots ? 0 : p;
}

function endOfExponent(u8: Buffer, from: number, mark: number): number {
  if ((u8[from]! | LOWER) !== mark) return from;
  let p = from + 1;
  if (u8[p] === MINUS || u8[p] === PLUS) p++;
  if (!isDigit(u8[p]!)) return from;
  while (isDigit(u8[p]!)) p++;
  return p;
}
