/**
 * Writes short strings as plain arguments. Most keys are such strings, and SET or MSET costs both sides far less than
 * building and checking a payload for RESTORE.
 *
 * HOT path (benchmark: copy).
 */
import { lzfDecompress } from '../base/lzf.js';
import { LENGTH_32, STRING_ENCODING, TYPE } from '../persistence/rdb-layout.js';
import type { Batch } from '../client/batch.js';
import type { Value } from './value.js';
import { CorruptData } from './value-layout.js';

/** The longest length that the RDB format encodes in two bytes. */
const MAX_SHORT_BYTES = 0x3fff;

/** The size of the length that starts with this byte, which must be below LENGTH_32. */
function lengthSize(first: number): number {
  return first < 64 ? 1 : 2;
}

export function isShortString({ type, bytes, from }: Value): boolean {
  if (type !== TYPE.STRING || !(bytes instanceof Buffer)) return false;
  const first = bytes[from] as number;
  if (first !== STRING_ENCODING.LZF) return first < LENGTH_32 || first >= STRING_ENCODING.INT8;
  const compressed = bytes[from + 1] as number;
  return compressed < LENGTH_32 && (bytes[from + 1 + lengthSize(compressed)] as number) < LENGTH_32;
}

export class ShortStrings {
  private readonly decompressed = Buffer.alloc(MAX_SHORT_BYTES);

  /** Adds the text of a value for which `isShortString` is true as the next argument. */
  add(batch: Batch, { bytes, from, to }: Value): void {
    const buffer = bytes as Buffer;
    const first = buffer[from] as number;
    if (first < LENGTH_32) return batch.bytes(buffer, from + lengthSize(first), to);
    if (first !== STRING_ENCODING.LZF) return batch.text(String(buffer.readIntLE(from + 1, to - from - 1)));
    const lengthAt = from + 1 + lengthSize(buffer[from + 1] as number);
    const high = buffer[lengthAt] as number;
    const length = high < 64 ? high : buffer.readUInt16BE(lengthAt) & MAX_SHORT_BYTES;
    const dataAt = lengthAt + lengthSize(high);
    if (!lzfDecompress(buffer, dataAt, to - dataAt, this.decompressed, length))
      throw new CorruptData('invalid LZF data');
    batch.bytes(this.decompressed, 0, length);
  }
}
