/** Scans byte strings in linear time and constant stack, which a regular expression does not guarantee. */

export const DIGITS = '0123456789';
export const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
export const WORD_CHARACTERS = `${LETTERS}${DIGITS}_`;
export const SPACES = ' \t\n\v\f\r';

/** Returns the index after the run of `characters` that starts at `at`. The run has at most `limit` of them. */
export function skipAny(text: string, at: number, characters: string, limit = text.length): number {
  const end = Math.min(text.length, at + limit);
  while (at < end && characters.includes(text[at])) at++;
  return at;
}

/** Returns the index of the next of `characters`, or the length of the text. */
export function skipUntil(text: string, at: number, characters: string): number {
  while (at < text.length && !characters.includes(text[at])) at++;
  return at;
}

export function skipDigits(text: string, at: number): number {
  while (at < text.length && (text.charCodeAt(at) ^ 0x30) <= 9) at++;
  return at;
}

/** True if the text consists of digits, after at most one of `signs`. */
export function isInteger(text: string, signs = ''): boolean {
  const start = skipAny(text, 0, signs, 1);
  return start < text.length && skipDigits(text, start) === text.length;
}

/** Returns the end of a number such as `-1.5e3`, or `at` if none starts there. A dot must stand between digits. */
export function skipDecimal(text: string, at: number, signs: string, exponentSigns: string): number {
  const start = skipAny(text, at, signs, 1);
  let end = skipDigits(text, start);
  if (end === start) return at;
  if (text[end] === '.' && skipDigits(text, end + 1) > end + 1) end = skipDigits(text, end + 1);
  if (text[end] !== 'e' && text[end] !== 'E') return end;
  const exponent = skipAny(text, end + 1, exponentSigns, 1);
  const last = skipDigits(text, exponent);
  return last > exponent ? last : end;
}

/** Replaces each byte. `previous` is the last byte of the result so far, and a negative result drops the byte. */
export function mapBytes(text: string, map: (byte: number, previous: number) => number): string {
  const bytes = Buffer.from(text, 'latin1');
  let length = 0;
  for (let i = 0; i < bytes.length; i++) {
    const byte = map(bytes[i], length === 0 ? -1 : bytes[length - 1]);
    if (byte >= 0) bytes[length++] = byte;
  }
  return bytes.toString('latin1', 0, length);
}

export const oneLine = (text: string): string => mapBytes(text, (byte) => (byte === 10 || byte === 13 ? 32 : byte));

/** Replaces each backslash and the byte after it with what `decode` returns for that byte, unless that is negative. */
export function decodeEscapes(text: string, decode: (byte: number) => number): string {
  if (!text.includes('\\')) return text;
  const bytes = Buffer.from(text, 'latin1');
  let length = 0;
  for (let i = 0; i < bytes.length; i++) {
    const decoded = text[i] === '\\' && i + 1 < bytes.length ? decode(bytes[i + 1]) : -1;
    bytes[length++] = decoded < 0 ? bytes[i] : decoded;
    if (decoded >= 0) i++;
  }
  return bytes.toString('latin1', 0, length);
}

/** Returns the index of the quote that closes the one at `at`, or -1. */
export function closingQuote(text: string, at: number): number {
  for (let i = at + 1; i < text.length; i++) {
    if (text[i] === text[at]) return i;
    if (text[i] === '\\') i++;
  }
  return -1;
}

export function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
