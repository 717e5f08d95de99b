/**
 * Splits an inline request, as typed into telnet, into arguments: `set greeting "hello\r\n"`.
 *
 *    a b c      separated by ASCII whitespace; vertical tab and form feed do not end an argument
 *    "a \x41"   escapes: \n \r \t \b \a \xHH; any other escaped character stands for itself
 *    'it\'s'    only \' is an escape
 *    "a"b       invalid: a closing quote must be followed by whitespace or the end of the line
 *               (Valkey reads `ab`, as a shell does)
 *
 * Escapes only shorten the text, so arguments are decoded in place and a line can be parsed only once. base/quoting.ts
 * implements the same rules for configuration files, and favours clarity over speed.
 *
 * HOT path (benchmark: PING_INLINE).
 */
import type { Request } from './request.js';

/** Parses the line buf[p, stop) into a request. Returns false for unbalanced quotes. `joins` is Valkey's rule. */
export function parseInlineArguments(buf: Buffer, p: number, stop: number, request: Request, joins: boolean): boolean {
  for (;;) {
    while (p < stop && isSpace(buf[p])) p++;
    if (p >= stop) return true;
    p = parseArgument(buf, p, stop, request, joins);
    if (p < 0) return false;
  }
}

/** Parses the argument that starts at p. Returns the offset after it, or -1 for unbalanced quotes. */
function parseArgument(buf: Buffer, p: number, stop: number, request: Request, joins: boolean): number {
  const start = p;
  let w = p,
    quote = 0;
  for (; ; p++) {
    if (p >= stop) {
      if (quote !== 0) return -1;
      break;
    }
    const c = buf[p];
    if (quote === 0) {
      if (isSpace(c) && c !== 11 && c !== 12) break; // VT and FF do not end an argument
      if (c === 34 || c === 39) quote = c;
      else buf[w++] = c;
    } else if (c === quote && joins) quote = 0;
    else if (c === quote) {
      if (p + 1 < stop && !isSpace(buf[p + 1])) return -1;
      p++;
      break;
    } else if (c === 92 && quote === 34 && p + 1 < stop) {
      const hi = hex(buf[p + 2]),
        lo = hex(buf[p + 3]);
      if (buf[p + 1] === 120 && p + 3 < stop && hi >= 0 && lo >= 0) {
        buf[w++] = hi * 16 + lo;
        p += 3;
      } else buf[w++] = escaped(buf[++p]);
    } else if (c === 92 && quote === 39 && p + 1 < stop && buf[p + 1] === 39) buf[w++] = buf[++p];
    else buf[w++] = c;
  }
  request.push(start, w - start);
  return p;
}

function isSpace(c: number): boolean {
  return c === 32 || (c >= 9 && c <= 13);
}

function hex(c: number): number {
  if (c >= 48 && c <= 57) return c - 48;
  const l = c | 32;
  return l >= 97 && l <= 102 ? l - 87 : -1;
}

function escaped(c: number): number {
  switch (c) {
    case 110:
      return 10;
    case 114:
      return 13;
    case 116:
      return 9;
    case 98:
      return 8;
    case 97:
      return 7;
    default:
      return c;
  }
}
