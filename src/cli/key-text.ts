/**
 * Formats key names, which are arbitrary bytes, so that they cannot break a table or a parser or control the terminal.
 * Printable UTF-8 characters are shown unchanged. Control characters, bidirectional marks, zero-width spaces and
 * invalid UTF-8 are escaped. The result is unambiguous and can be pasted into redis-cli between double quotes.
 *
 *   JSON    "key": "größe"                       valid UTF-8
 *           "key": null, "keyBase64": "/wA="     any other bytes
 *   CSV     "größe ""a"" \xff"                   Redis escapes, then CSV quoting
 *   tables  größe\xff                            Redis escapes, truncated if too long
 */
import { quote } from '../base/quoting.js';
import { widthOf } from './text-width.js';

const UTF_8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const CUT_MARK = '…';
/** Characters that start a spreadsheet formula, including their full-width forms. */
const FORMULA_BEGINS = new Set('=+-@＝＋－＠');
/** The maximum length of a UTF-8 sequence. */
const LETTER_BYTES = 4;
const CONTINUES = 0x80;

/** Matches a printable character. U+FFFD is excluded because it replaces invalid bytes. */
const PRINTS = /^(?![\ufffd\p{C}\p{Z}\p{Default_Ignorable_Code_Point}])./u;
const COLOUR = '\ufe0f';

function prints(letter: string): boolean {
  return letter === ' ' || letter === COLOUR || PRINTS.test(letter);
}

/** Returns the JSON properties for a key name. */
export function jsonKey(key: Uint8Array): string {
  const text = asText(key);
  if (text !== null) return `"key":${jsonText(text)}`;
  return `"key":null,"keyBase64":"${Buffer.from(key.buffer, key.byteOffset, key.length).toString('base64')}"`;
}

/** Like `JSON.stringify`, but also escapes the non-ASCII characters that terminals or line readers interpret. */
export function jsonText(text: string): string {
  const json = JSON.stringify(text);
  return isAscii(json) ? json : json.replace(/[^\x20-\x7e]/gu, (letter) => (prints(letter) ? letter : units(letter)));
}

/** Escapes the non-printable characters of a message, which may contain key or file names. */
export function printable(text: string): string {
  if (isAscii(text)) return text;
  return text.replace(/[^\x20-\x7e]/gu, (letter) => {
    if (prints(letter)) return letter;
    return letter > '\xff' ? units(letter) : hex(letter.charCodeAt(0));
  });
}

/** Formats bytes given as a latin1 string: as text if they are valid UTF-8, otherwise with hex escapes. */
export function printableBytes(latin1: string): string {
  if (isAscii(latin1)) return latin1;
  const text = asText(Buffer.from(latin1, 'latin1'));
  return text === null ? latin1.replace(/[^\x20-\x7e]/g, (unit) => hex(unit.charCodeAt(0))) : printable(text);
}

function isAscii(text: string): boolean {
  return /^[\x20-\x7e]*$/.test(text);
}

function hex(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

function units(letter: string): string {
  return Array.from({ length: letter.length }, (_, i) => {
    return `\\u${letter.charCodeAt(i).toString(16).padStart(4, '0')}`;
  }).join('');
}

function asText(bytes: Uint8Array): string | null {
  try {
    return UTF_8.decode(bytes);
  } catch {
    return null;
  }
}

/** Formats a key as a CSV cell. A first character that would start a spreadsheet formula is hex-escaped. */
export function csvKey(key: Uint8Array): string {
  const text = escaped(key);
  const [first = ''] = text;
  const harmless = FORMULA_BEGINS.has(first) ? hexOf(first) + text.slice(first.length) : text;
  return `"${harmless.replaceAll('"', '""')}"`;
}

function hexOf(letter: string): string {
  return Array.from(Buffer.from(letter), hex).join('');
}

/** Returns a prefix of the key that is long enough for `formatKey` to fill `columns` and detect truncation. */
export function headOf(key: Uint8Array, columns: number): Uint8Array {
  return key.subarray(0, LETTER_BYTES * (columns + 2));
}

/** Formats a key for a table. A key wider than `columns` is truncated after a complete character or escape. */
export function shownKey(key: Uint8Array, columns: number): string {
  const head = headOf(key, columns);
  let text = '';
  let width = 0;
  for (let at = 0; at < head.length; ) {
    const bytes = letterBytes(head, at);
    const piece = shownPiece(head, at, bytes);
    width += widthOf(piece);
    if (width > columns) return text + CUT_MARK;
    text += piece;
    at += bytes;
  }
  return head.length < key.length ? text + CUT_MARK : text;
}

/** Escapes a key as redis-cli does, but without the surrounding quotes, so inner quotes are not escaped. */
function escaped(key: Uint8Array): string {
  if (key.every((byte) => byte < CONTINUES)) return quoted(key);
  let text = '';
  for (let at = 0; at < key.length; ) {
    const bytes = letterBytes(key, at);
    text += shownPiece(key, at, bytes);
    at += bytes;
  }
  return text;
}

function quoted(bytes: Uint8Array): string {
  return quote(bytes).slice(1, -1).replaceAll('\\"', '"');
}

/** Returns the length of the UTF-8 sequence that starts at `at`, or 1 if the byte does not start one. */
function letterBytes(key: Uint8Array, at: number): number {
  const first = key[at] ?? 0;
  if (first < 0xc2 || first > 0xf4) return 1;
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : LETTER_BYTES;
}

function shownPiece(key: Uint8Array, at: number, bytes: number): string {
  const piece = key.subarray(at, at + bytes);
  if (bytes === 1) return quoted(piece);
  const letter = Buffer.from(piece).toString('utf8');
  return prints(letter) && Buffer.byteLength(letter) === bytes && [...letter].length === 1 ? letter : quoted(piece);
}
