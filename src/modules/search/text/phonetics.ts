import { mapBytes } from '../../scanning.js';
import { doubleMetaphone } from 'double-metaphone';

const CODE_LENGTH = 4;
/** More than enough letters for a code, so that a huge word costs no more than a long one. */
const MAX_LETTERS = 256;

/** The index term for the primary Double Metaphone code of a word, or null if the word has no code. */
export function soundOf(word: string): string | null {
  const letters = mapBytes(word.slice(0, MAX_LETTERS), (byte) => (byte < 0x80 ? byte : '?'.charCodeAt(0)));
  const code = doubleMetaphone(letters)[0].slice(0, CODE_LENGTH);
  return code === '' ? null : `<${code}`;
}
