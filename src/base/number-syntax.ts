/**
 * Splits a number in the syntax of C's `strtod` and `strtold` into its parts.
 *
 *   "-12.5e3"   → decimal  negative  digits "125"  places 1  exponent 3
 *   "0x1.8p4"   → hex                digits "18"   places 1  exponent 4     exponents of hex numbers are powers of 2
 *   "+Infinity" → infinite
 *
 * The dot is optional, and at least one digit is required. `strtod` also accepts "nan", but every caller rejects it, so
 * it is not recognised here. This is a COLD path, so it may allocate.
 */

export interface NumberParts {
  readonly shape: 'decimal' | 'hex' | 'infinite';
  readonly negative: boolean;
  /** All digits, without the dot. */
  readonly digits: string;
  /** The number of digits after the dot. */
  readonly places: number;
  /** The exponent after `e` or `p`, clamped to ±1,000,000, which is far outside any floating-point range. */
  readonly exponent: number;
  /** True if all digits are 0. */
  readonly isZero: boolean;
}

const MAX_EXPONENT = 1_000_000;

/** Returns the parts of a number, or null unless the whole string is a number. */
export function splitNumber(text: string): NumberParts | null {
  const lower = text.toLowerCase();
  const negative = lower[0] === '-';
  const at = negative || lower[0] === '+' ? 1 : 0;
  const rest = lower.slice(at);
  if (rest === 'inf' || rest === 'infinity') {
    return { shape: 'infinite', negative, digits: '', places: 0, exponent: 0, isZero: false };
  }
  return rest.startsWith('0x') ? readDigits(rest.slice(2), 'hex', negative) : readDigits(rest, 'decimal', negative);
}

function readDigits(text: string, shape: 'decimal' | 'hex', negative: boolean): NumberParts | null {
  let dot = -1;
  let isZero = true;
  let p = 0;
  for (; p < text.length; p++) {
    const c = text.charCodeAt(p);
    const digit = (c >= 48 && c <= 57) || (shape === 'hex' && c >= 97 && c <= 102);
    if (digit) isZero &&= c === 48;
    else if (c === 46 && dot < 0) dot = p;
    else break;
  }
  const integerPart = dot < 0 ? text.slice(0, p) : text.slice(0, dot);
  const fraction = dot < 0 ? '' : text.slice(dot + 1, p);
  if (integerPart.length + fraction.length === 0) return null;
  const exponent = readExponent(text.slice(p), shape === 'hex' ? 'p' : 'e');
  if (exponent === null) return null;
  return { shape, negative, digits: integerPart + fraction, places: fraction.length, exponent, isZero };
}

/**
 * Parses an exponent suffix: `mark`, an optional sign and digits. Returns 0 if `text` is empty, and null if it is
 * malformed.
 */
function readExponent(text: string, mark: string): number | null {
  if (text === '') return 0;
  if (text[0] !== mark) return null;
  const negative = text[1] === '-';
  let p = negative || text[1] === '+' ? 2 : 1;
  if (p === text.length) return null;
  let n = 0;
  for (; p < text.length; p++) {
    const d = text.charCodeAt(p) - 48;
    if (!(d >= 0 && d <= 9)) return null;
    n = Math.min(MAX_EXPONENT, n * 10 + d);
  }
  return negative ? -n : n;
}
