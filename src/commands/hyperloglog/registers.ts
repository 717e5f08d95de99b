/**
 * The 16384 registers of a HyperLogLog. Each register holds the highest rank among the elements that hash to it. See
 * hash.ts for the definition of rank.
 *
 * The dense encoding packs four 6-bit registers into three bytes, least significant bit first:
 *
 *   byte        0         1         2
 *   register    11000000  22221111  33333322
 *
 * HOT path (benchmarks: PFADD, PFCOUNT).
 */

export const REGISTER_BITS = 14;
export const REGISTER_COUNT = 1 << REGISTER_BITS;
/** The size of all registers in the dense encoding. */
export const PACKED_BYTES = (REGISTER_COUNT / 4) * 3;
const HIGHEST = 63;
/** The number of values that a register can hold, and so the length of a histogram. */
export const RANK_COUNT = HIGHEST + 1;

/** Reads register `index` from the dense registers that start at `from`. */
export function registerAt(bytes: Uint8Array, from: number, index: number): number {
  const p = from + (index >> 2) * 3;
  return (((bytes[p] | (bytes[p + 1] << 8) | (bytes[p + 2] << 16)) >> ((index & 3) * 6)) & HIGHEST) as number;
}

/**
 * Sets a register in the dense encoding to `rank` if its current value is lower. Returns 1 if it changed, otherwise 0.
 */
export function raise(bytes: Uint8Array, from: number, index: number, rank: number): number {
  if (registerAt(bytes, from, index) >= rank) return 0;
  putRegister(bytes, from, index, rank);
  return 1;
}

export function putRegister(bytes: Uint8Array, from: number, index: number, rank: number): void {
  const p = from + (index >> 2) * 3;
  const shift = (index & 3) * 6;
  const before = bytes[p] | (bytes[p + 1] << 8) | (bytes[p + 2] << 16);
  const word = (before & ~(HIGHEST << shift)) | (rank << shift);
  bytes[p] = word;
  bytes[p + 1] = word >> 8;
  bytes[p + 2] = word >> 16;
}

/** Converts an array with one byte per register to the dense encoding. */
export function pack(registers: Uint8Array, bytes: Uint8Array, from: number): void {
  for (let i = 0, p = from; i < REGISTER_COUNT; i += 4, p += 3) {
    const word = registers[i] | (registers[i + 1] << 6) | (registers[i + 2] << 12) | (registers[i + 3] << 18);
    bytes[p] = word;
    bytes[p + 1] = word >> 8;
    bytes[p + 2] = word >> 16;
  }
}

/** Merges the dense registers at `from` into `registers` (one byte each), keeping the larger value of each pair. */
export function raiseToPacked(registers: Uint8Array, bytes: Uint8Array, from: number): void {
  for (let i = 0, p = from; i < REGISTER_COUNT; p += 3) {
    const word = bytes[p] | (bytes[p + 1] << 8) | (bytes[p + 2] << 16);
    for (let shift = 0; shift < 24; shift += 6, i++) {
      const rank = (word >> shift) & HIGHEST;
      if (rank > registers[i]) registers[i] = rank;
    }
  }
}

/** Adds the dense registers to a histogram of ranks. */
export function countPacked(histogram: Int32Array, bytes: Uint8Array, from: number): void {
  for (let p = from, end = from + PACKED_BYTES; p < end; p += 3) {
    const word = bytes[p] | (bytes[p + 1] << 8) | (bytes[p + 2] << 16);
    histogram[word & HIGHEST]++;
    histogram[(word >> 6) & HIGHEST]++;
    histogram[(word >> 12) & HIGHEST]++;
    histogram[word >> 18]++;
  }
}

/**
 * Like `countPacked`, for an array with one byte per register. Zero words are counted in a local variable, because
 * repeatedly incrementing the same memory location stalls the CPU.
 */
export function countUnpacked(histogram: Int32Array, byFours: Int32Array): void {
  let zeros = 0;
  for (let i = 0; i < REGISTER_COUNT / 4; i++) {
    const word = byFours[i];
    if (word === 0) zeros += 4;
    else {
      histogram[word & HIGHEST]++;
      histogram[(word >> 8) & HIGHEST]++;
      histogram[(word >> 16) & HIGHEST]++;
      histogram[word >> 24]++;
    }
  }
  histogram[0] += zeros;
}
