/** Shows keys and values in reports: UTF-8 as text, and everything else with the escapes of redis-cli. */
import { isUtf8 } from 'node:buffer';
import { quote } from '../base/quoting.js';

/** Includes control characters, and the invisible ones that reorder a line. */
const NEEDS_QUOTES = /[\p{C}\p{Z}"\\]/gu;

export function showBytes(bytes: Uint8Array): string {
  if (bytes.length === 0 || !isUtf8(bytes)) return quote(bytes);
  const text = Buffer.from(bytes).toString();
  if (text.search(NEEDS_QUOTES) < 0) return text;
  return `"${text.replace(NEEDS_QUOTES, (character) => quote(Buffer.from(character)).slice(1, -1))}"`;
}

/** Moves an offset back to the start of its UTF-8 character, so that text stays text when it is cut there. */
export function characterStart(bytes: Uint8Array, offset: number): number {
  return [offset, offset - 1, offset - 2, offset - 3].find((at) => ((bytes[at] ?? 0) & 0xc0) !== 0x80) ?? offset;
}
