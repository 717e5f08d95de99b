/**
 * Bucket and cursor arithmetic for the linear hashing in slot-table.ts.
 *
 *   n = 6, half = 4      │ 0 │ 1 │ 2 │ 3 │ 4 │ 5 │       4 was split off 0, and 5 off 1
 *   scan order             0       2       1       3     reverse binary; 4 and 5 are visited with 0 and 1
 *
 * HOT path (benchmarks: SET, GET).
 */

/** The largest power of two that is at most `n`, the number of buckets. */
export function halfOf(n: number): number {
  return 0x40000000 >>> (Math.clz32(n) - 1);
}

/** Buckets from `n` on do not exist yet. A branch for them would often be mispredicted, so a mask is used. */
export function bucketOf(hash: number, n: number): number {
  const half = halfOf(n);
  const i = hash & (half * 2 - 1);
  return i - (half & ((n - 1 - i) >> 31));
}

/** Returns the next scan cursor for a table of `half` buckets, or 0 when the scan is complete. */
export function nextCursor(cursor: number, half: number): number {
  return reverse(reverse(cursor | ~(half - 1)) + 1) >>> 0;
}

/** Reverses the bits of a 32-bit integer. */
export function reverse(x: number): number {
  x = ((x >>> 1) & 0x55555555) | ((x & 0x55555555) << 1);
  x = ((x >>> 2) & 0x33333333) | ((x & 0x33333333) << 2);
  x = ((x >>> 4) & 0x0f0f0f0f) | ((x & 0x0f0f0f0f) << 4);
  x = ((x >>> 8) & 0x00ff00ff) | ((x & 0x00ff00ff) << 8);
  return (x >>> 16) | (x << 16);
}
