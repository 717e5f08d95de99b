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
const ELLIPSIS = '…';
/** Characters that make a spreadsheet treat a cell as a formula, including their full-width forms. */
const FORMULA_PREFIXES = new Set('=+-@＝＋－＠');
/** The maximum length of a UTF-8 sequence. */
const MAX_CHAR_BYTES = 4;
const FIRST_NON_ASCII = 0x80;

/** Matches a printable character. U+FFFD is excluded because the decoder substitutes it for invalid bytes. */
const PRINTABLE = /^(?![\ufffd\p{C}\p{Z}\p{Default_Ignorable_Code_Point}])./u;
const EMOJI_SELECTOR = '\ufe0f';

function isPrintable(char: string): boolean {
  return char === ' ' || char === EMOJI_SELECTOR || PRINTABLE.test(char);
}

/** Returns the JSON properties for a key name. */
export function jsonKey(key: Uint8Array): string {
  const text = decodeUtf8(key);
  if (text !== null) return `"key":${jsonText(text)}`;
  return `"key":null,"keyBase64":"${Buffer.from(key.buffer, key.byteOffset, key.length).toString('base64')}"`;
}

/**
 * Like `JSON.stringify`, but also escapes non-printable Unicode characters, which a terminal or line reader might treat
 * as control codes or line breaks.
 */
export function jsonText(text: string): string {
  const json = JSON.stringify(text);
  return isAscii(json)
    ? json
    : json.replace(/[^\x20-\x7e]/gu, (char) => (isPrintable(char) ? char : unicodeEscape(char)));
}

/** Escapes non-printable characters in a message. Key names and file names in the message may contain them. */
export function printable(text: string): string {
  if (isAscii(text)) return text;
  return text.replace(/[^\x20-\x7e]/gu, (char) => {
    if (isPrintable(char)) return char;
    return char > '\xff' ? unicodeEscape(char) : hex(char.charCodeAt(0));
  });
}

/** Formats bytes given as a latin1 string: as text if they are valid UTF-8, otherwise with hex escapes. */
export function printableBytes(latin1: string): string {
  if (isAscii(latin1)) return latin1;
  const text = decodeUtf8(Buffer.from(latin1, 'latin1'));
  return text === null ? latin1.replace(/[^\x20-\x7e]/g, (unit) => hex(unit.charCodeAt(0))) : printable(text);
}

function isAscii(text: string): boolean {
  return /^[\x20-\x7e]*$/.test(text);
}

function hex(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

function unicodeEscape(char: string): string {
  return Array.from({ length: char.length }, (_, i) => {
    return `\\u${char.charCodeAt(i).toString(16).padStart(4, '0')}`;
  }).join('');
}

function decodeUtf8(bytes: Uint8Array): string | null {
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
  const safe = FORMULA_PREFIXES.has(first) ? hexOf(first) + text.slice(first.length) : text;
  return `"${safe.replaceAll('"', '""')}"`;
}

function hexOf(char: string): string {
  return Array.from(Buffer.from(char), hex).join('');
}

/**
 * Shortens a key to the bytes that `formatKey` needs in order to fill `columns` and to tell whether the key was
 * truncated.
 */
export function keyPrefix(key: Uint8Array, columns: number): Uint8Array {
  return key.subarray(0, MAX_CHAR_BYTES * (columns + 2));
}

/**
 * Formats a key for a table. A key wider than `columns` is truncated, but never in the middle of a character or escape
 * sequence.
 */
export function formatKey(key: Uint8Array, columns: number): string {
  const head = keyPrefix(key, columns);
  let text = '';
  let width = 0;
  for (let at = 0; at < head.length; ) {
    const bytes = charLength(head, at);
    const piece = formatChar(head, at, bytes);
    width += widthOf(piece);
    if (width > columns) return text + ELLIPSIS;
    text += piece;
    at += bytes;
  }
  return head.length < key.length ? text + ELLIPSIS : text;
}

/** Escapes a key as redis-cli does, but without the surrounding quotes, so inner quotes are not escaped. */
function escaped(key: Uint8Array): string {
  if (key.every((byte) => byte < FIRST_NON_ASCII)) return quoted(key);
  let text = '';
  for (let at = 0; at < key.length; ) {
    const bytes = charLength(key, at);
    text += formatChar(key, at, bytes);
    at += bytes;
  }
  return text;
}

function quoted(bytes: Uint8Array): string {
  return quote(bytes).slice(1, -1).replaceAll('\\"', '"');
}

/** Returns the length of the UTF-8 sequence that starts at `at`, or 1 if the byte does not start one. */
function charLength(key: Uint8Array, at: number): number {
  const first = key[at] ?? 0;
  if (first < 0xc2 || first > 0xf4) return 1;
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : MAX_CHAR_BYTES;
}

function formatChar(key: Uint8Array, at: number, bytes: number): string {
  const piece = key.subarray(at, at + bytes);
  if (bytes === 1) return quoted(piece);
  const char = Buffer.from(piece).toString('utf8');
  return isPrintable(char) && Buffer.byteLength(char) === bytes && [...char].length === 1 ? char : quoted(piece);
}
