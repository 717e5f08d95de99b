/** Numbers as Search reads and prints them. */
import { formatScore } from '../../base/double-text.js';
import { parseDouble } from '../../base/numbers.js';
import { skipDecimal } from '../scanning.js';

const TIE = '5'.padEnd(31, '0');

/** How the real module prints a vector distance that is not a number: 0 / 0 has its sign bit set on x86-64. */
export const UNDEFINED_DISTANCE_TEXT = '-nan';

/** Like C's `strtod` on the whole text. Returns NaN for anything else. */
export function parseNumber(text: string): number {
  const x = text !== '' && skipDecimal(text, 0, '-', '') === text.length ? Number(text) : Number.NaN;
  return Number.isFinite(x) ? x : parseDouble(Buffer.from(text, 'latin1'), 0, text.length);
}

/** Like C's `%.{digits}g`. */
export function formatGeneral(x: number, digits: number): string {
  if (x === 0 || !Number.isFinite(x)) return formatScore(x);
  const mayBeTie = Number.isInteger(x * 2 ** 20);
  if (!mayBeTie && Math.abs(x) >= 1e-4 && Math.abs(x) < 10 ** (digits - 1))
    return String(Number(x.toPrecision(digits)));
  let [mantissa, exponent] = x.toExponential(digits - 1).split('e');
  // JavaScript rounds an exact tie up, and C rounds it to even.
  const [exact, exactExponent] = mayBeTie ? x.toExponential(digits + 30).split('e') : [''];
  if (exact.endsWith(TIE) && Number(exact.at(-TIE.length - 1)) % 2 === 0)
    [mantissa, exponent] = [exact.slice(0, -TIE.length), exactExponent];
  if (Number(exponent) >= -4 && Number(exponent) < digits) return String(Number(`${mantissa}e${exponent}`));
  return `${Number(mantissa)}e${exponent[0]}${exponent.slice(1).padStart(2, '0')}`;
}

/** Like C's `%f`. */
export function formatFixed(x: number): string {
  if (!Number.isFinite(x)) return formatScore(x);
  if (Object.is(x, -0)) return '-0.000000';
  return Math.abs(x) < 1e21 ? x.toFixed(6) : `${BigInt(x)}.000000`;
}

/** A number in a reply: all digits of a 64-bit integer, and otherwise 12 significant digits. */
export function formatNumber(x: number): string {
  if (Number.isSafeInteger(x)) return String(x);
  return Number.isInteger(x) && x < 2 ** 63 && x >= -(2 ** 63) ? String(BigInt(x)) : formatGeneral(x, 12);
}
