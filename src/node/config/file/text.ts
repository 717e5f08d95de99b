/**
 * Decodes a configuration file into byte strings, whichever editor saved it.
 *
 *   EF BB BF p o r t        a byte order mark (BOM) is removed
 *   FF FE p 00 o 00 …       UTF-16 is detected by its BOM, or by a zero in every other byte
 *   p o r t \r b i n d      in a file without any LF, CR ends a line (classic Mac OS)
 *   x 00 …                  a zero byte hides the rest of its line
 */
import { trim } from '../../../base/quoting.js';
import { cText } from '../setting.js';

/**
 * UTF-16 without a BOM is detected only in files with at least this many code units. In a shorter file, the zero bytes
 * could be a coincidence.
 */
const PAIRS_MIN = 4;

type Order = 'low byte first' | 'high byte first';

/** Returns the file's text as a byte string, with one character per UTF-8 byte. */
export function textOf(bytes: Uint8Array): string {
  const text = inUtf8(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)).toString('latin1');
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Returns the file's lines, each truncated at its first zero byte and trimmed. */
export function linesOf(bytes: Uint8Array): string[] {
  return textOf(bytes)
    .split('\n')
    .map((line) => trim(cText(line)));
}

const BOM = Buffer.from([0xef, 0xbb, 0xbf]);

function inUtf8(bytes: Buffer): Buffer {
  const order = orderOf(bytes);
  const utf8 = order === null ? bytes : Buffer.from(decodeUtf16(bytes, order), 'utf8');
  return utf8.subarray(0, BOM.length).equals(BOM) ? utf8.subarray(BOM.length) : utf8;
}

function decodeUtf16(bytes: Buffer, order: Order): string {
  const raw = Buffer.from(bytes.subarray(0, bytes.length & ~1)); // a copy, because swap16 works in place
  return (order === 'low byte first' ? raw : raw.swap16()).toString('utf16le');
}

/** Returns the byte order of UTF-16 text, or null if the text is not UTF-16. */
function orderOf(bytes: Buffer): Order | null {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'low byte first';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'high byte first';
  const zeros = [0, 0];
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === 0) zeros[at & 1]!++;
  const pairs = bytes.length >> 1;
  const [high, low] = [zeros[0]!, zeros[1]!];
  if (pairs < PAIRS_MIN || Math.max(high, low) < pairs / 2 || Math.min(high, low) > 0) return null;
  return low > high ? 'low byte first' : 'high byte first';
}
