/** Turns the bytes of a file into text. A file is UTF-8, unless its byte order mark (BOM) says that it is UTF-16. */
import { FileError } from './host.js';

const UTF_16_MARKS: Readonly<Record<string, string>> = { '255,254': 'UTF-16LE', '254,255': 'UTF-16BE' };

export function encodingOf(bytes: Uint8Array): string {
  return UTF_16_MARKS[`${bytes[0]},${bytes[1]}`] ?? 'UTF-8';
}

/** Returns the text without its BOM. Invalid bytes throw a FileError, or become U+FFFD if `fatal` is false. */
export function fileText(bytes: Uint8Array, { fatal } = { fatal: true }): string {
  refuseUnmarkedUtf16(bytes);
  const encoding = encodingOf(bytes);
  const decoder = new TextDecoder(encoding, { fatal });
  try {
    return decoder.decode(bytes);
  } catch {
    throw new FileError('EILSEQ', `The text is not valid ${encoding}. Save the file as UTF-8`);
  }
}

/** Like `fileText`, but returns UTF-8 as a byte string and does not validate it: Redis' files can contain any byte. */
export function fileByteString(bytes: Uint8Array): string {
  refuseUnmarkedUtf16(bytes);
  const utf8 = encodingOf(bytes) === 'UTF-8' ? Buffer.from(bytes) : Buffer.from(fileText(bytes));
  return withoutBom(utf8).toString('latin1');
}

export function withoutBom(utf8: Buffer): Buffer {
  return utf8.toString('hex', 0, 3) === 'efbbbf' ? utf8.subarray(3) : utf8;
}

/** Such a file is often valid UTF-8. As a redis.conf it would load as empty, because a zero byte ends a line. */
function refuseUnmarkedUtf16(bytes: Uint8Array): void {
  const zeros = Array.from(bytes.subarray(0, 4), (byte) => (byte === 0 ? '0' : 'x')).join('');
  if (zeros === 'x0x0' || zeros === '0x0x')
    throw new FileError('EILSEQ', 'The text has zero bytes like UTF-16 without a BOM. Save the file as UTF-8');
}
