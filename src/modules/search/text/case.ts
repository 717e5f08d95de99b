/** Case conversion of byte strings. Only ASCII letters change, because the other bytes are parts of UTF-8 sequences. */
import { isAscii } from '../../scanning.js';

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
