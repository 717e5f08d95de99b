/**
 * Shrinks a failing run to a small set of features and faults that violates the same invariant.
 *
 * The algorithm is delta debugging: it tries removing half of the faults, then a quarter, and finally single faults.
 * Each attempt is a full run, so the number of attempts is limited.
 */
import { type RunOptions, type RunResult, runSeed, type SeededSimulation, type Steps } from './runner.js';

const MAX_RUNS = 120;

/** Returns the options of the smallest run that was found. */
export function* shrink(simulation: SeededSimulation, given: RunOptions, found: RunResult): Steps<RunOptions> {
  let best: RunOptions = { ...given, features: found.features, isTraced: false };
  let ids = found.faults.map(({ id }) => id);
  let runs = 0;
  function* tryWith(change: Partial<RunOptions>): Steps<boolean> {
    if (runs++ >= MAX_RUNS) return false;
    const options = { ...best, ...change };
    const { violation, faults } = yield* runSeed(simulation, options);
    if (violation?.invariant !== found.violation?.invariant) return false;
    best = options;
    ids = faults.map(({ id }) => id);
    return true;
  }
  function* leaveOutGroup(size: number): Steps<boolean> {
    for (let at = 0; at < ids.length; at += size)
      if (yield* tryWith({ keptFaults: new Set([...ids.slice(0, at), ...ids.slice(at + size)]) })) return true;
    return false;
  }

  // Features go first, because each one that is left out takes its faults along and makes the later runs cheaper.
  for (const name of found.features) yield* tryWith({ features: best.features!.filter((each) => each !== name) });
  for (let parts = 1; ids.length > 0 && runs < MAX_RUNS; ) {
    const size = Math.ceil(ids.length / parts);
    if (yield* leaveOutGroup(size)) parts = Math.max(2, parts - 1);
    else if (size === 1) break;
    else parts = Math.min(parts * 2, ids.length);
  }
  return best;
}
