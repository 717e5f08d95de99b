/** Unsigned 64-bit indexes. Only one that a double cannot hold is a BigInt, so ordinary indexes allocate nothing. */
export type Index = number | bigint;

/** One more than the highest index. The insert cursor can reach it. */
export const INDEX_LIMIT = 2n ** 64n - 1n;

export const indexOf = (n: bigint): Index => (n <= Number.MAX_SAFE_INTEGER ? Number(n) : n);

export function plus(index: Index, n: number): Index {
  if (typeof index === 'number' && index + n <= Number.MAX_SAFE_INTEGER) return index + n;
  return indexOf(BigInt(index) + BigInt(n));
}

export function modulo(index: Index, size: Index): Index {
  return typeof index === 'number' && typeof size === 'number' ? index % size : indexOf(BigInt(index) % BigInt(size));
}

export function highOf(index: Index): number {
  return typeof index === 'number' ? Math.floor(index / 2 ** 32) : Number(index >> 32n);
}

export function lowOf(index: Index): number {
  return typeof index === 'number' ? index >>> 0 : Number(index & 0xffff_ffffn);
}

export function fromHalves(high: number, low: number): Index {
  return high < 2 ** 21 ? high * 2 ** 32 + low : (BigInt(high) << 32n) | BigInt(low);
}
