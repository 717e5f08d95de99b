/**
 * The size classes of the arena's small blocks, in slabs of 1 to 8 pages.
 *
 *   8 16 24 … 256    272 288 … 512    576 640 … 1024 1152 … 14336
 *   steps of 8       steps of 16      eight per doubling
 *
 * Most keys and small collections are shorter than 512 bytes, so the steps are finest there. Each class uses the
 * smallest slab whose waste is close to the minimum.
 */

export const PAGE_BYTES = 4096;
export const SMALL_MAX = 14336;

/** A longer slab must waste at least this much less of its size than a shorter one. */
const MIN_GAIN = 0.002;

/** The distance from a class of `bytes` bytes to the next one. */
function stepAfter(bytes: number): number {
  if (bytes < 256) return 8;
  return bytes < 512 ? 16 : 2 ** (31 - Math.clz32(bytes)) / 8;
}

const classBytes: number[] = [];
for (let bytes = 0; bytes <= SMALL_MAX; bytes += stepAfter(bytes)) classBytes.push(bytes);
export const CLASSES = classBytes.length;
export const CLASS_BYTES = Int32Array.from(classBytes);
export const CLASS_PAGES = new Int32Array(CLASSES);
export const CLASS_CAP = new Int32Array(CLASSES);
/** Maps `(bytes + 7) >>> 3` to the size class for a block of that many bytes. */
export const CLASS_OF = new Uint8Array((SMALL_MAX >> 3) + 1);
for (let c = 1; c < CLASSES; c++) {
  let best = 1,
    bestWaste = 1;
  for (let n = 1; n <= 8; n++) {
    const waste = ((n * PAGE_BYTES) % classBytes[c]) / (n * PAGE_BYTES);
    if (n * PAGE_BYTES >= classBytes[c] && waste < bestWaste - MIN_GAIN) {
      best = n;
      bestWaste = waste;
    }
  }
  CLASS_PAGES[c] = best;
  CLASS_CAP[c] = Math.floor((best * PAGE_BYTES) / classBytes[c]);
  for (let u = classBytes[c - 1] / 8 + 1; u <= classBytes[c] / 8; u++) CLASS_OF[u] = c;
}
