/** The text of numbers. Like layout.ts, this file has no imports. */
export const PLUS = 0x2b;
export const MINUS = 0x2d;
export const DOT = 0x2e;
export const ZERO = 0x30;
export const NINE = 0x39;
/** A double tells all decimal numbers of this many digits apart. */
export const MAX_DECIMAL_BYTES = 15;
/** The longest safe integer, with its sign. */
export const MAX_INTEGER_BYTES = 17;
