/**
 * Splits and quotes argument lines, as used in config files, inline commands and nodes.conf (`sdssplitargs`).
 *
 *    set "a b" c              arguments are separated by whitespace
 *    "\x00\n\"" 'a\'b'        double quotes support escapes; single quotes support only \'
 *    foo"bar baz"             a quote may open inside an argument, but the closing quote must end it
 *
 * `splitArguments` reads back what `quote` writes. As in Redis, a NUL byte ends the line.
 */
import { isSpace } from './numbers.js';

const DOUBLE = 0x22;
const SINGLE = 0x27;
const BACKSLASH = 0x5c;
const LETTER_X = 0x78;

/** Maps the letter of each escape (\n \r \t \b \a) to its byte. */
const ESCAPES = new Map([
  [0x6e, 0x0a],
  [0x72, 0x0d],
  [0x74, 0x09],
  [0x62, 0x08],
  [0x61, 0x07],
]);

const ESCAPED = new Map([...ESCAPES].map(([letter, byte]) => [byte, letter]));

/** Removes leading and trailing spaces, tabs, CR and LF. */
export function trim(line: string): string {
  let [from, to] = [0, line.length];
  const isBlank = (at: number) => ' \t\r\n'.includes(line[at]!);
  while (from < to && isBlank(from)) from++;
  while (to > from && isBlank(to - 1)) to--;
  return line.slice(from, to);
}

/**
 * Splits a line into arguments, each in a new buffer. Returns null if a quote is unbalanced, or if a closing quote is
 * not followed by whitespace or the end of the line.
 */
export function splitArguments(line: Uint8Array): Buffer[] | null {
  const zero = line.indexOf(0);
  const end = zero < 0 ? line.length : zero;
  const arg = Buffer.alloc(end); // no argument is longer than the line
  const args: Buffer[] = [];
  for (let at = 0; ; ) {
    while (at < end && isSpace(line[at])) at++;
    if (at === end) return args;
    const scanner = new ArgumentScanner(line, at, end, arg);
    if (!scanner.scan()) return null;
    args.push(Buffer.from(arg.subarray(0, scanner.length)));
    at = scanner.at;
  }
}

class ArgumentScanner {
  length = 0;

  constructor(
    private readonly line: Uint8Array,
    public at: number,
    private readonly end: number,
    private readonly arg: Buffer,
  ) {}

  /** Reads one argument. Returns false if its quoting is invalid. */
  scan(): boolean {
    for (; this.at < this.end; this.at++) {
      const byte = this.line[this.at];
      if (byte === DOUBLE) return this.scanQuoted(() => this.escapeInDouble(), DOUBLE);
      if (byte === SINGLE) return this.scanQuoted(() => this.escapeInSingle(), SINGLE);
      if (endsArgument(byte)) return true;
      this.put(byte);
    }
    return true;
  }

  /**
   * Reads a quoted section. Returns false if the closing quote is missing or is not the last character of the argument.
   */
  private scanQuoted(readEscape: () => boolean, quote: number): boolean {
    for (this.at++; this.at < this.end; this.at++) {
      const byte = this.line[this.at];
      if (byte === quote) {
        this.at++;
        return this.at === this.end || isSpace(this.line[this.at]);
      }
      if (byte !== BACKSLASH || !readEscape()) this.put(byte);
    }
    return false;
  }

  private escapeInDouble(): boolean {
    const { line, at, end } = this;
    if (at + 1 >= end) return false;
    if (line[at + 1] === LETTER_X && at + 3 < end) {
      const byte = hexDigit(line[at + 2]) * 16 + hexDigit(line[at + 3]);
      if (byte >= 0) {
        this.put(byte);
        this.at += 3;
        return true;
      }
    }
    this.put(ESCAPES.get(line[at + 1]) ?? line[at + 1]);
    this.at++;
    return true;
  }

  private escapeInSingle(): boolean {
    if (this.at + 1 >= this.end || this.line[this.at + 1] !== SINGLE) return false;
    this.put(SINGLE);
    this.at++;
    return true;
  }

  private put(byte: number): void {
    this.arg[this.length++] = byte;
  }
}

/**
 * The escaped length of each byte value: 1 if it needs no escape, 2 for escapes such as `\n`, and 4 for hex escapes
 * such as `\x00`.
 */
const QUOTED_BYTES = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (byte === BACKSLASH || byte === DOUBLE || ESCAPED.has(byte)) return 2;
  return isPrintable(byte) ? 1 : 4;
});
const HEX = Buffer.from('0123456789abcdef');

/** Encloses bytes in double quotes and escapes the non-printable ones (`sdscatrepr`). */
export function quote(bytes: Uint8Array): string {
  const quoted = Buffer.allocUnsafe(quotedLength(bytes, 0, bytes.length));
  writeQuoted(quoted, 0, bytes, 0, bytes.length);
  return quoted.toString('latin1');
}

/** Returns the number of bytes that `writeQuoted` would write for the same input, including the quotes. */
export function quotedLength(src: Uint8Array, off: number, n: number): number {
  let length = 2;
  for (let i = off; i < off + n; i++) length += QUOTED_BYTES[src[i]];
  return length;
}

/**
 * Quotes the `n` bytes at offset `off` of `src` and writes the result to `dst` at offset `p`. Returns the offset after
 * the closing quote.
 */
export function writeQuoted(dst: Uint8Array, p: number, src: Uint8Array, off: number, n: number): number {
  dst[p++] = DOUBLE;
  for (let i = off; i < off + n; i++) {
    const byte = src[i];
    const width = QUOTED_BYTES[byte];
    if (width > 1) dst[p++] = BACKSLASH;
    if (width === 4) {
      dst[p++] = LETTER_X;
      dst[p++] = HEX[byte >> 4];
      dst[p++] = HEX[byte & 15];
    } else dst[p++] = width === 1 ? byte : (ESCAPED.get(byte) ?? byte);
  }
  dst[p++] = DOUBLE;
  return p;
}

/** Returns true if the bytes must be quoted to be read back unchanged. The empty string needs quotes too. */
export function needsQuotes(bytes: Uint8Array): boolean {
  if (bytes.length === 0) return true;
  return bytes.some((byte) => byte === BACKSLASH || byte === DOUBLE || !isPrintable(byte) || isSpace(byte));
}

function isPrintable(byte: number): boolean {
  return byte >= 0x20 && byte <= 0x7e;
}

/**
 * Returns true if `byte` ends an unquoted argument. As in Redis, vertical tab and form feed do not, although they are
 * skipped between arguments.
 */
function endsArgument(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}

/**
 * Returns the value of a hex digit. For any other byte it returns a large negative number, so that `high * 16 + low` is
 * negative if either digit is invalid.
 */
function hexDigit(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const letter = byte | 0x20;
  return letter >= 0x61 && letter <= 0x66 ? letter - 0x61 + 10 : -1000;
}
