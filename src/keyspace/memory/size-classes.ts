/**
 * The size classes of the arena's small blocks: four per doubling, in slabs of 1 to 8 pages.
 *
 *   8 16 24 … 128 160 192 224 256 320 … 14336
 *
 * Each class uses the smallest slab whose waste is close to the minimum.
 */

export const PAGE_BYTES = 4096;
export const SMALL_MAX = 14336;

const classBytes: number[] = [0];
for (let s = 8; s <= 128; s += 8) classBytes.push(s);
for (let base = 128; base < SMALL_MAX; base *= 2) {
  for (let q = 1; q <= 4; q++) if (base + (base >> 2) * q <= SMALL_MAX) classBytes.push(base + (base >> 2) * q);
}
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
    if (n * PAGE_BYTES >= classBytes[c] && waste < bestWaste - 0.01) {
      best = n;
      bestWaste = waste;
    }
  }
  CLASS_PAGES[c] = best;
  CLASS_CAP[c] = Math.floor((best * PAGE_BYTES) / classBytes[c]);
  for (let u = classBytes[c - 1] / 8 + 1; u <= classBytes[c] / 8; u++) CLASS_OF[u] = c;
}
