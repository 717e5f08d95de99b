/** Character classes and escapes, as the C locale defines them. Bytes above 127 are always part of a word. */
import { decodeEscapes, DIGITS, isAscii, LETTERS } from '../../scanning.js';

export const BACKSLASH = 0x5c;

const isPunctuation = (code: number): boolean =>
  code > 0x20 && code < 0x7f && !(LETTERS + DIGITS).includes(String.fromCharCode(code));
const tableOf = (test: (code: number) => boolean): Uint8Array =>
  Uint8Array.from({ length: 256 }, (_, code) => Number(test(code)));

/** The bytes that end a word in a document. As in Redis, a line break is not one of them. */
export const SEPARATORS = tableOf(
  (code) =>
    code === 0 || code === 0x09 || code === 0x20 || (isPunctuation(code) && code !== 0x5f && code !== BACKSLASH),
);
export const WORD_BYTES = tableOf((code) => code === 0x5f || (code > 0x20 && code !== 0x7f && !isPunctuation(code)));
/** The bytes that a backslash escapes in a query or an expression. */
export const ESCAPABLE = tableOf((code) => isPunctuation(code) || code === 0x20 || (code >= 0x09 && code <= 0x0d));

export function removeEscapes(text: string): string {
  return decodeEscapes(text, (byte) => (ESCAPABLE[byte] === 1 ? byte : -1));
}

/** Returns the end of the word, with its escapes, that starts at `at`. */
export function wordEnd(text: string, at: number): number {
  while (at < text.length) {
    const code = text.charCodeAt(at);
    if (WORD_BYTES[code] === 1) at++;
    else if (code === BACKSLASH && ESCAPABLE[text.charCodeAt(at + 1)] === 1) at += 2;
    else break;
  }
  return at;
}

export const decodeUtf8 = (bytes: string): string => (isAscii(bytes) ? bytes : Buffer.from(bytes, 'latin1').toString());
export const encodeUtf8 = (text: string): string => (isAscii(text) ? text : Buffer.from(text).toString('latin1'));
