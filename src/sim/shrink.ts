/**
 * Shrinks a failing run to a small set of faults that violates the same invariant.
 *
 * The algorithm is delta debugging: it tries removing half of the faults, then a quarter, and finally single faults.
 * Each attempt is a full run, so the number of attempts is limited.
 */
import type { Fault } from './faults/fault.js';
import { type RunResult, type RunOptions, run } from './run.js';

const MAX_RUNS = 80;

export function shrink(options: RunOptions, found: RunResult): RunResult {
  const invariant = found.violation?.invariant;
  if (invariant === undefined) return found;
  let best = found;
  let runs = 0;
  const tryWith = (faults: readonly Fault[]): boolean => {
    if (runs++ >= MAX_RUNS) return false;
    const result = run({ ...options, faults, isTraced: false });
    if (result.violation?.invariant !== invariant) return false;
    best = result;
    return true;
  };
  if (tryWith([])) return best;
  for (let parts = 2; ; ) {
    const size = Math.ceil(best.faults.length / parts);
    const shorter = leaveOutOne(best.faults, size, tryWith);
    if (shorter) parts = Math.max(2, parts - 1);
    else if (size <= 1 || runs >= MAX_RUNS) return best;
    else parts = Math.min(parts * 2, best.faults.length);
  }
}

/**
 * Tries to remove each group of `size` faults in turn. Returns true as soon as the violation still occurs without one
 * of the groups.
 */
function leaveOutOne(faults: readonly Fault[], size: number, tryWith: (faults: readonly Fault[]) => boolean): boolean {
  for (let at = 0; at < faults.length; at += size)
    if (tryWith([...faults.slice(0, at), ...faults.slice(at + size)])) return true;
  return false;
}
