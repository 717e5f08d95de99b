// @ts-check
/**
 * What all comparison runners share: a size and a seed select a slice of the work, the last line is
 * `N passed, N failed`, and the exit code is 0 only if something passed and nothing failed.
 */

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

/**
 * Prints the last line and sets the exit code. A run without any case counts as a failure.
 * @param {{ passed: number, failed: number }} totals
 */
export function printTotals({ passed, failed }) {
  const isEmpty = !(passed + failed > 0);
  if (isEmpty) console.log('No case ran. Check the size and --only.');
  console.log(isEmpty ? '0 passed, 1 failed' : `${passed} passed, ${failed} failed`);
  process.exitCode = isEmpty || failed > 0 ? 1 : 0;
}

// A runner that crashes still ends with the line that CI counts.
process.once('uncaughtExceptionMonitor', () => console.log('0 passed, 1 failed'));
