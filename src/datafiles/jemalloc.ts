/** Returns jemalloc's size class for `n` bytes: multiples of 16 up to 128, then four classes per power of two. */
export function blockBytes(n: number): number {
  if (n <= 8) return 8;
  if (n <= 128) return Math.ceil(n / 16) * 16;
  const step = 2 ** (Math.floor(Math.log2(n - 1)) - 2);
  return Math.ceil(n / step) * step;
}
