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
  if (index < size) return index;
  return typeof index === 'number' && typeof size === 'number' ? index % size : indexOf(BigInt(index) % BigInt(size));
}

/** The halves are signed, as in an Int32Array, so that V8 does not box them. */
export function highOf(index: Index): number {
  if (typeof index === 'number' && (index | 0) === index) return index >> 31;
  return typeof index === 'number' ? Math.floor(index / 0x1_0000_0000) | 0 : Number(index >> 32n) | 0;
}

export function lowOf(index: Index): number {
  return typeof index === 'number' ? index | 0 : Number(index & 0xffff_ffffn) | 0;
}

export function fromHalves(high: number, low: number): Index {
  if (high === 0) return low >>> 0;
  return high >>> 21 === 0 ? high * 0x1_0000_0000 + (low >>> 0) : (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
