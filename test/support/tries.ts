/**
 * Sizes and seeds of randomized tests. A test states its full size, which `npm run test:long` uses (`SEXTET_LONG=1`);
 * `npm test` and `npm run check` run a fraction of it.
 *
 * fast-check starts from the same seed in every run, so a commit always gives the same result. Set `SEXTET_SEED` to try
 * other inputs.
 */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.SEXTET_SEED ?? 1) });

/** True in the full-length run. Use `test.runIf(LONG)` for a test that is slow at any size. */
export const LONG = Boolean(process.env.SEXTET_LONG);

/** True if data should move after every step of a test. */
export const FORCES_COMPACTION = process.env.SEXTET_FORCE_COMPACTION === '1';

const DIVISOR = LONG ? 1 : 4;

/** The number of iterations: `full` in the full-length run, otherwise `short` (default: a quarter). */
export function tries(full: number, short = Math.ceil(full / DIVISOR)): number {
  return LONG ? full : short;
}

/** The seeds 1, 2, 3, ... up to `tries(full, short)`. */
export function seeds(full: number, short?: number): number[] {
  return Array.from({ length: tries(full, short) }, (_, i) => i + 1);
}

/** Samples a list of similar cases: all of them in the full-length run, otherwise one in `step`. */
export function some<T>(cases: readonly T[], step = DIVISOR): T[] {
  return cases.filter((_, i) => LONG || i % step === 0);
}
