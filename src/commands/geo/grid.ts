/**
 * Converts between positions, geohash cells and sorted set scores.
 *
 *   longitude −180 … 180         ─▶  x, `step` bits  ┐   x₂ y₂ x₁ y₁ x₀ y₀      the bits are interleaved, so nearby
 *   latitude  −85.05 … 85.05     ─▶  y, `step` bits  ┘                          cells usually have close numbers
 *
 * A score has 26 bits per coordinate, so its 52 bits fit in a double. As in Redis, the upper edge of the map falls in
 * an extra cell, whose scores need up to 54 bits and are rounded. JavaScript shifts only 32 bits, so a score is
 * assembled from two halves.
 */
export const LONGITUDE_MAX = 180;
export const LATITUDE_MAX = 85.05112878;
/** The number of bits per coordinate in a score. */
export const MAX_STEP = 26;

const HALF_BITS = 13;
const HALF_MASK = (1 << HALF_BITS) - 1;
const HALF = 2 ** (2 * HALF_BITS);
const TWO_32 = 2 ** 32;

export interface Position {
  longitude: number;
  latitude: number;
}

export interface Cell {
  readonly x: number;
  readonly y: number;
}

/**
 * Divides the range from −max to max into 2^step cells, and returns the index of the cell that contains `coordinate`.
 */
export function cellOf(coordinate: number, max: number, step: number): number {
  return Math.trunc(((coordinate + max) / (max + max)) * (1 << step));
}

/** Returns the coordinate of a cell's lower edge. */
export function edgeOf(cell: number, max: number, step: number): number {
  return -max + (cell / (1 << step)) * (max + max);
}

/** Interleaves the bits of x and y into a cell number, and adds `more` before the result is rounded to a double. */
export function numberOf({ x, y }: Cell, more: number): number {
  const low = spread(x & HALF_MASK) * 2 + spread(y & HALF_MASK);
  const high = spread(x >>> HALF_BITS) * 2 + spread(y >>> HALF_BITS);
  return high * HALF + (low + more);
}

export function cellAt({ longitude, latitude }: Position, step: number): Cell {
  return { x: cellOf(longitude, LONGITUDE_MAX, step), y: cellOf(latitude, LATITUDE_MAX, step) };
}

export function scoreOf(position: Position): number {
  return numberOf(cellAt(position, MAX_STEP), 0);
}

/**
 * Formats a position's score as an exact decimal integer. The result differs from `scoreOf`, which rounds to a double,
 * only at the eastern edge of the map.
 */
export function scoreText(position: Position): string {
  const { x, y } = cellAt(position, MAX_STEP);
  const last = 2 ** MAX_STEP;
  return x < last ? String(numberOf({ x, y }, 0)) : String(BigInt(numberOf({ x: 0, y }, 0)) + 2n ** 53n);
}

/** Decodes a score to the centre of its cell. Accepts any double, because ZADD can store arbitrary scores. */
export function locate(score: number, position: Position): void {
  const truncated = Math.trunc(score);
  // Emulate C's cast to a 64-bit integer: a score below the range becomes the minimum integer, and a score above it
  // becomes 0.
  const high = truncated < -(2 ** 63) ? 0x80000000 : truncated >= 2 ** 64 ? 0 : Math.floor(truncated / TWO_32) >>> 0;
  const low = truncated < -(2 ** 63) || truncated >= 2 ** 64 ? 0 : truncated >>> 0;
  position.longitude = middleOf(squash(high >>> 1) * 65536 + squash(low >>> 1), LONGITUDE_MAX);
  position.latitude = middleOf(squash(high) * 65536 + squash(low), LATITUDE_MAX);
}

function middleOf(cell: number, max: number): number {
  const middle = (edgeOf(cell, max, MAX_STEP) + edgeOf((cell + 1) >>> 0, max, MAX_STEP)) / 2;
  return Math.max(-max, Math.min(max, middle));
}

/** Spreads 16 bits over the even bit positions. */
function spread(bits: number): number {
  let n = bits;
  n = (n | (n << 8)) & 0x00ff00ff;
  n = (n | (n << 4)) & 0x0f0f0f0f;
  n = (n | (n << 2)) & 0x33333333;
  return (n | (n << 1)) & 0x55555555;
}

/** The inverse of `spread`: collects the even bits of a 32-bit word. */
function squash(bits: number): number {
  let n = bits & 0x55555555;
  n = (n | (n >>> 1)) & 0x33333333;
  n = (n | (n >>> 2)) & 0x0f0f0f0f;
  n = (n | (n >>> 4)) & 0x00ff00ff;
  return (n | (n >>> 8)) & 0x0000ffff;
}

// ── geohash ─────────────────────────────────────────────────────────────────

const ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz';
/** The standard geohash covers latitudes up to the poles. */
const POLE = 90;

/** Returns the standard geohash: ten base-32 characters plus a final 0, because a score has only 52 bits. */
export function geohashOf({ longitude, latitude }: Position): string {
  const x = cellOf(longitude, LONGITUDE_MAX, MAX_STEP);
  const y = cellOf(latitude, POLE, MAX_STEP);
  let text = '';
  for (let bit = 2 * MAX_STEP - 1; text.length < 10; ) {
    let digit = 0;
    for (let k = 0; k < 5; k++, bit--) digit = digit * 2 + (((bit % 2 === 1 ? x : y) >>> (bit >> 1)) & 1);
    text += ALPHABET[digit];
  }
  return `${text}0`;
}
