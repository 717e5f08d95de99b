// @ts-check
/** The options with which a size and a seed select a slice of a runner's work. */

/** `parseArgs` options of runners whose cases are the rows of a table. Without `--cases`, all rows run. */
export const SLICE_OPTIONS = /** @type {const} */ ({
  cases: { type: 'string' },
  seed: { type: 'string', default: '1' },
});

/**
 * Selects `cases` consecutive rows. Seed 1 starts at the first row and each further seed continues after the previous
 * one, so consecutive seeds cover the table.
 * @template T
 * @param {readonly T[]} rows
 * @param {{ cases?: string, seed: string }} options
 */
export function sliceOf(rows, { cases, seed }) {
  const count = cases === undefined ? rows.length : Math.min(rows.length, wholeNumber(cases));
  const first = (wholeNumber(seed) + rows.length - 1) * count;
  return Array.from({ length: count }, (_, i) => rows[(first + i) % rows.length]);
}

/** @param {string} text */
export function wholeNumber(text) {
  if (!/^\d+$/.test(text)) throw new RangeError(`A size or seed must be a whole number, not "${text}".`);
  return Number(text);
}
