/**
 * The CRC64 of RDB files and DUMP payloads: Jones polynomial 0xad93d23594c935a9, reflected, initial value 0.
 * "123456789" gives 0xe9c6d914c4b8d9ca.
 *
 * JavaScript numbers cannot hold 64 bits, so a CRC is two 32-bit halves: TABLE[2i] is the high half and TABLE[2i + 1]
 * the low half. Eight tables of 256 pairs process eight bytes per step (slicing-by-8).
 *
 * HOT path: every byte of a snapshot is checksummed here when the snapshot is saved or loaded.
 */
import { type CrcKernel, createCrcKernel } from './crc64-kernel.js';

/** The polynomial with its bits in reverse order. */
const POLYNOMIAL_HI = 0x95ac9329;
const POLYNOMIAL_LO = 0xac4bc9b5;
const TABLE_WORDS = 512;
const STEP = 8;
/** The kernel takes time to start and reserves address space, so a few long parts do not start it. */
const KERNEL_AFTER_BYTES = 256 << 10;
/** For a shorter part, the copy to the kernel takes more time than it saves. */
const KERNEL_PART_BYTES = 256;

let kernel: CrcKernel | null | undefined;
let bytesBeforeKernel = 0;

/** Returns the kernel for a part of `n` bytes, if it is available and pays off. */
function kernelFor(n: number): CrcKernel | null {
  if (n < KERNEL_PART_BYTES) return null;
  if (kernel === undefined) {
    bytesBeforeKernel += n;
    if (bytesBeforeKernel <= KERNEL_AFTER_BYTES) return null;
    kernel = createCrcKernel(TABLE);
  }
  return kernel;
}

/** The lookup tables. The two words at index `k * 512 + 2 * b` hold the CRC of byte `b` followed by `k` zero bytes. */
const TABLE = makeTable();

function makeTable(): Int32Array {
  const table = new Int32Array(STEP * TABLE_WORDS);
  for (let b = 0; b < 256; b++) {
    let hi = 0;
    let lo = b;
    for (let bit = 0; bit < 8; bit++) {
      const odd = (lo & 1) !== 0;
      lo = (lo >>> 1) | (hi << 31);
      hi >>>= 1;
      if (odd) {
        hi ^= POLYNOMIAL_HI;
        lo ^= POLYNOMIAL_LO;
      }
    }
    table[b * 2] = hi;
    table[b * 2 + 1] = lo;
  }
  for (let i = TABLE_WORDS; i < table.length; i += 2) {
    const hi = table[i - TABLE_WORDS];
    const lo = table[i - TABLE_WORDS + 1];
    const last = (lo & 255) * 2;
    table[i] = (hi >>> 8) ^ table[last];
    table[i + 1] = ((lo >>> 8) | (hi << 24)) ^ table[last + 1];
  }
  return table;
}

export class Crc64 {
  hi = 0;
  lo = 0;

  reset(): void {
    this.hi = this.lo = 0;
  }

  /** Adds `n` bytes at `off` to the checksum. `view` must cover the same memory as `u8`. */
  update(u8: Uint8Array, view: DataView, off: number, n: number): void {
    const fast = kernelFor(n);
    const rest = fast === null ? n : n % STEP;
    fast?.(this, view, off, n - rest);
    this.updateInHalves(u8, view, off + n - rest, rest);
  }

  private updateInHalves(u8: Uint8Array, view: DataView, off: number, n: number): void {
    const t = TABLE;
    let { hi, lo } = this;
    let p = off;
    for (const stop = off + n - (n & 7); p < stop; p += STEP) {
      const a = lo ^ view.getInt32(p, true);
      const b = hi ^ view.getInt32(p + 4, true);
      const a0 = 3584 + ((a & 255) << 1);
      const a1 = 3072 + ((a >>> 7) & 510);
      const a2 = 2560 + ((a >>> 15) & 510);
      const a3 = 2048 + ((a >>> 23) & 510);
      const b0 = 1536 + ((b & 255) << 1);
      const b1 = 1024 + ((b >>> 7) & 510);
      const b2 = 512 + ((b >>> 15) & 510);
      const b3 = (b >>> 23) & 510;
      hi = t[a0] ^ t[a1] ^ t[a2] ^ t[a3] ^ t[b0] ^ t[b1] ^ t[b2] ^ t[b3];
      lo = t[a0 + 1] ^ t[a1 + 1] ^ t[a2 + 1] ^ t[a3 + 1] ^ t[b0 + 1] ^ t[b1 + 1] ^ t[b2 + 1] ^ t[b3 + 1];
    }
    for (const stop = off + n; p < stop; p++) {
      const i = ((lo ^ u8[p]) & 255) << 1;
      lo = ((lo >>> 8) | (hi << 24)) ^ t[i + 1];
      hi = (hi >>> 8) ^ t[i];
    }
    this.hi = hi;
    this.lo = lo;
  }

  /** Writes the eight bytes of the CRC, little endian. */
  write(view: DataView, at: number): void {
    view.setInt32(at, this.lo, true);
    view.setInt32(at + 4, this.hi, true);
  }

  /** Returns true if the eight bytes at offset `at` equal this CRC. */
  isAt(view: DataView, at: number): boolean {
    return view.getInt32(at, true) === (this.lo | 0) && view.getInt32(at + 4, true) === (this.hi | 0);
  }

  toString(): string {
    const half = (n: number): string => (n >>> 0).toString(16).padStart(8, '0');
    return half(this.hi) + half(this.lo);
  }
}
