/** Case conversion of byte strings. */
import { isAscii } from '../../scanning.js';

/** The letters that have a case are all below this code point. */
const CASED_LIMIT = 0x1f000;
/** The only letter whose lower case has two characters: i and a combining dot. */
const DOTTED_CAPITAL_I = 0x130;
const COMBINING_DOT = 0x307;
/** The lower case of each code point, or 0 if it has not been looked up. */
const LOWER = new Int32Array(CASED_LIMIT);

/** Changes only ASCII letters, as C's `tolower` does. */
export function lowerCase(text: string): string {
  return isAscii(text) ? text.toLowerCase() : flipCase(text, 0x41);
}

export function upperCase(text: string): string {
  return isAscii(text) ? text.toUpperCase() : flipCase(text, 0x61);
}

function flipCase(text: string, firstLetter: number): string {
  const bytes = Buffer.from(text, 'latin1');
  for (let i = 0; i < bytes.length; i++) if (bytes[i] >= firstLetter && bytes[i] < firstLetter + 26) bytes[i] ^= 0x20;
  return bytes.toString('latin1');
}

/**
 * The form in which terms and tags are compared: UTF-8 with each letter in lower case. As in Search 8, a letter's
 * neighbors do not matter, so a part of a word folds as it does in the word. Invalid UTF-8 stays as it is.
 */
export function foldCase(text: string): string {
  if (isAscii(text)) return text.toLowerCase();
  const out = Buffer.allocUnsafe(2 * text.length);
  return out.toString('latin1', 0, foldBytes(Buffer.from(text, 'latin1'), text.length, out));
}

/** HOT. Like `foldCase`. `out` must have room for twice the length. Returns the length of the result. */
export function foldBytes(bytes: Uint8Array, length: number, out: Uint8Array): number {
  let end = 0;
  for (let at = 0; at < length; ) {
    const code = codePointAt(bytes, at, length);
    if (code < 0 || code >= CASED_LIMIT) {
      out[end++] = bytes[at++];
      continue;
    }
    at += widthOf(code);
    end = writeCodePoint(out, end, (LOWER[code] ||= String.fromCodePoint(code).toLowerCase().codePointAt(0)!));
    if (code === DOTTED_CAPITAL_I) end = writeCodePoint(out, end, COMBINING_DOT);
  }
  return end;
}

const widthOf = (code: number): number => (code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4);

/** Returns -1 for a malformed or overlong sequence. */
function codePointAt(bytes: Uint8Array, at: number, length: number): number {
  const lead = bytes[at];
  if (lead < 0x80) return lead;
  const width = Math.clz32(~lead << 24);
  if (width < 2 || width > 4 || at + width > length) return -1;
  let code = lead & (0x7f >> width);
  for (let i = 1; i < width; i++) {
    if ((bytes[at + i] & 0xc0) !== 0x80) return -1;
    code = (code << 6) | (bytes[at + i] & 0x3f);
  }
  return widthOf(code) === width ? code : -1;
}

function writeCodePoint(out: Uint8Array, at: number, code: number): number {
  const width = widthOf(code);
  for (let i = width - 1; i > 0; i--, code >>= 6) out[at + i] = 0x80 | (code & 0x3f);
  out[at] = width === 1 ? code : (0xff00 >> width) | code;
  return at + width;
}
