/**
 * LZF compression for RDB strings. `LzfCompressor` makes the same choices as liblzf, so the output is identical.
 *
 *   000LLLLL  L+1 bytes                     a literal run of 1 to 32 bytes
 *   LLLooooo oooooooo                       copy L+2 bytes (3 to 8) from o+1 bytes back
 *   111ooooo LLLLLLLL oooooooo              copy L+9 bytes (9 to 264) from o+1 bytes back
 *
 * A hash table maps each three-byte sequence to its most recent position. The table is not cleared between calls:
 * positions keep increasing, and entries from before the current input are treated as empty.
 *
 * HOT path. Variables: `p` is the input offset, `q` is the output offset, and `run` is the number of pending literal
 * bytes before `q`.
 */
import { viewOf } from './bytes.js';
import { createLzfKernel, KERNEL_MAX_BYTES, type LzfKernel } from './lzf-kernel.js';

const HASH_SLOTS = 1 << 16;
const MAX_RUN = 32;
const MAX_DISTANCE = 1 << 13;
const MAX_MATCH = 264;
const UNBOUNDED = 16;
/** For a shorter output, creating two views costs more than copying by words saves. */
const WORDS_FROM = 512;
/**
 * Before the positions in the hash table exceed this value, the table is cleared and they restart from zero. This keeps
 * them within 31 bits.
 */
const MAX_POSITION = 1 << 30;

/** The maximum expansion ratio: three compressed bytes decompress to at most 264. */
export const LZF_MAX_RATIO = 88;

const NO_BYTES = new Uint8Array(0);
const NO_TABLE = new Int32Array(0);

/** The kernel takes time to start and reserves address space, so it is used only after this many bytes. */
const KERNEL_AFTER_BYTES = 256 << 10;
/** For a shorter output, the copies to and from the kernel cost more than it saves. */
const KERNEL_DECOMPRESSES_FROM = 128;

let kernel: LzfKernel | null | undefined;
let decompressedBytes = 0;

/** Returns the kernel if it is available, can take `n` bytes, and pays off for a caller that has had `totalBytes`. */
export function lzfKernelFor(n: number, totalBytes: number): LzfKernel | null {
  if (n > KERNEL_MAX_BYTES || totalBytes <= KERNEL_AFTER_BYTES) return null;
  if (kernel === undefined) kernel = createLzfKernel();
  return kernel;
}

export class LzfCompressor {
  /** The output of the last `compress` call, starting at offset 0. */
  out: Uint8Array = NO_BYTES;
  outView = viewOf(NO_BYTES);
  /** Allocated on first use, because many writers never compress anything. */
  private table = NO_TABLE;
  private base = 0;

  /** Compresses `n` bytes at `off` into `out`. Returns the length, or 0 if it would exceed `maxLength`. */
  compress(src: Uint8Array, view: DataView, off: number, n: number, maxLength: number): number {
    if (n === 0 || maxLength <= 0) return 0;
    if (this.table === NO_TABLE) this.table = new Int32Array(HASH_SLOTS);
    if (this.out.length < maxLength) {
      this.out = new Uint8Array(Math.max(maxLength, this.out.length * 2));
      this.outView = viewOf(this.out);
    }
    if (this.base > MAX_POSITION - n) {
      this.table.fill(0);
      this.base = 0;
    }
    const written = this.encode(src, view, off, n, maxLength);
    this.base += n;
    return written;
  }

  private encode(src: Uint8Array, view: DataView, off: number, n: number, maxLength: number): number {
    const { table, out } = this;
    /** Added to an input offset to get the position stored in the table. */
    const bias = this.base - off;
    const end = off + n;
    let p = off;
    let q = 1;
    let run = 0;
    let three = (src[p] << 8) | src[p + 1];
    while (p < end - 2) {
      three = ((three << 8) | src[p + 2]) & 0xffffff;
      const slot = slotOf(three);
      const ref = table[slot] - bias;
      table[slot] = p + bias;
      const back = p - ref - 1;
      if (ref > off && back < MAX_DISTANCE && view.getInt32(ref) >>> 8 === three) {
        if (q + 4 >= maxLength && q - (run === 0 ? 1 : 0) + 4 >= maxLength) return 0;
        if (run === 0) q--;
        else out[q - run - 1] = run - 1;
        const length = matchLength(view, ref, p, end);
        q = writeMatch(out, q, back, length);
        run = 0;
        q++;
        p += length;
        if (p >= end - 2) break;
        // For speed, only the last two positions of a match are added to the table.
        three = view.getInt32(p - 2);
        table[slotOf(three >>> 8)] = p - 2 + bias;
        table[slotOf(three & 0xffffff)] = p - 1 + bias;
        continue;
      }
      if (q >= maxLength) return 0;
      run++;
      out[q++] = src[p++];
      if (run === MAX_RUN) {
        out[q - run - 1] = run - 1;
        run = 0;
        q++;
      }
    }
    return q + 3 > maxLength ? 0 : finish(src, p, end, out, q, run);
  }
}

/** The mask is HASH_SLOTS − 1. The bundle would load a named constant for each byte. */
function slotOf(three: number): number {
  return ((three >> 8) - Math.imul(three, 5)) & 0xffff;
}

/** The length of the match between `p` and `ref`. The first three bytes are known to be equal. */
function matchLength(view: DataView, ref: number, p: number, end: number): number {
  const bound = Math.min(end - p - 2, MAX_MATCH);
  // liblzf's unrolled loop compares UNBOUNDED bytes without a bounds check, so a match can exceed `bound` by two bytes.
  // Do the same to produce identical output.
  const maxLength = bound > UNBOUNDED ? Math.max(bound, UNBOUNDED + 3) : bound;
  let length = 3;
  for (; length + 4 <= maxLength; length += 4) {
    const difference = view.getInt32(ref + length) ^ view.getInt32(p + length);
    if (difference !== 0) return length + (Math.clz32(difference) >> 3);
  }
  while (length < maxLength && view.getUint8(ref + length) === view.getUint8(p + length)) length++;
  return length;
}

function writeMatch(out: Uint8Array, q: number, back: number, length: number): number {
  const short = length - 2;
  if (short < 7) out[q++] = (back >> 8) + (short << 5);
  else {
    out[q++] = (back >> 8) + 0xe0;
    out[q++] = short - 7;
  }
  out[q++] = back & 255;
  return q;
}

/** Writes the remaining input as literals and returns the output length. */
function finish(src: Uint8Array, p: number, end: number, out: Uint8Array, q: number, run: number): number {
  while (p < end) {
    run++;
    out[q++] = src[p++];
    if (run === MAX_RUN) {
      out[q - run - 1] = run - 1;
      run = 0;
      q++;
    }
  }
  if (run === 0) return q - 1;
  out[q - run - 1] = run - 1;
  return q;
}

/**
 * Copies eight bytes at a time, and lets the next item overwrite the excess. Returns the offsets at which it stopped:
 * near the end of either buffer, or at an invalid match.
 */
function decompressWords(src: DataView, off: number, end: number, out: DataView, length: number) {
  const lastInput = (end - MAX_RUN - 1) | 0;
  const lastOutput = (length - MAX_MATCH) | 0;
  let p = off | 0;
  let q = 0;
  while (p <= lastInput && q <= lastOutput) {
    const control = src.getUint8(p);
    if (control >> 5 === 0) {
      for (let i = 0; i <= control; i += 8) copyEight(out, q + i, src, p + 1 + i);
      p += control + 2;
      q += control + 1;
      continue;
    }
    const isLong = (control + 32) >> 8;
    const count = (control >> 5) + 2 + (src.getUint8(p + 1) & -isLong);
    const ref = q - ((control & 31) << 8) - src.getUint8(p + 1 + isLong) - 1;
    if (ref < 0) break;
    if (q - ref >= 4) for (let i = 0; i < count; i += 8) copyEight(out, q + i, out, ref + i);
    else for (let i = 0; i < count; i++) out.setUint8(q + i, out.getUint8(ref + i));
    p += 2 + isLong;
    q += count;
  }
  return { p, q };
}

function copyEight(to: DataView, q: number, from: DataView, p: number): void {
  to.setInt32(q, from.getInt32(p, true), true);
  to.setInt32(q + 4, from.getInt32(p + 4, true), true);
}

/**
 * Decompresses `n` bytes into `out`. Returns false if the input is corrupt or does not yield exactly `length` bytes.
 */
export function lzfDecompress(src: Uint8Array, off: number, n: number, out: Uint8Array, length: number): boolean {
  if (decompressedBytes <= KERNEL_AFTER_BYTES) decompressedBytes += length;
  const fast = length < KERNEL_DECOMPRESSES_FROM ? null : lzfKernelFor(Math.max(n, length), decompressedBytes);
  return fast === null ? decompressInJs(src, off, n, out, length) : fast.decompress(src, off, n, out, length);
}

export function decompressInJs(src: Uint8Array, off: number, n: number, out: Uint8Array, length: number): boolean {
  const end = off + n;
  let p = off;
  let q = 0;
  if (length >= WORDS_FROM) ({ p, q } = decompressWords(viewOf(src), off, end, viewOf(out), length));
  while (p < end) {
    const control = src[p++];
    if (control < MAX_RUN) {
      const stop = q + control + 1;
      if (stop > length || p + control + 1 > end) return false;
      while (q < stop) out[q++] = src[p++];
      continue;
    }
    let more = control >> 5;
    if (more === 7) {
      if (p >= end) return false;
      more += src[p++];
    }
    if (p >= end) return false;
    let ref = q - ((control & 31) << 8) - src[p++] - 1;
    const stop = q + more + 2;
    if (ref < 0 || stop > length) return false;
    while (q < stop) out[q++] = out[ref++];
  }
  return q === length;
}
