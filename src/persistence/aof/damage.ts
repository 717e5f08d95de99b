/** The rules by which a server loads or refuses a damaged AOF file. `sextet up` predicts a load with the same rules. */
import type { AofError } from './aof-reader.js';

/** The read size when searching backwards for the last non-zero byte. */
const ZEROS_BYTES = 4096;

/** The directives of these names. */
export interface DamageLimits {
  readonly aofLoadTruncated: boolean;
  readonly aofLoadCorruptTailMaxSize: number;
}

/** Returns the size of a file without the zero bytes at its end, which a power failure can leave. */
export function sizeWithoutZeros(size: number, read: (offset: number, length: number) => Uint8Array): number {
  for (let end = size; end > 0; ) {
    const from = Math.max(0, end - ZEROS_BYTES);
    const chunk = read(from, end - from);
    let count = chunk.length;
    while (count > 0 && chunk[count - 1] === 0) count--;
    if (count > 0) return from + count;
    end = from;
  }
  return 0;
}

/** True if the last file of an AOF is loaded without its `tailBytes`, which follow the last whole command. */
export function mayDropTail(why: AofError['why'], tailBytes: number, limits: DamageLimits): boolean {
  if (why === 'truncated') return limits.aofLoadTruncated;
  return tailBytes > 0 && tailBytes <= limits.aofLoadCorruptTailMaxSize;
}
