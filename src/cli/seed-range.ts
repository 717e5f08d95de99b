/** Runs the seeds of `sextet sim --sentinel` and `sextet sim --copy`, and prints their results. */
import type { Violation } from '../sim/simulation/simulation.js';
import { counted } from '../tools/user-error.js';
import type { Terminal } from './terminal.js';

export interface SeedRange {
  /** The one seed whose trace to print, or null to run `count` seeds. */
  readonly seed: number | null;
  readonly from: number;
  readonly count: number;
  readonly chaosMs: number | null;
}

export interface SeedResult {
  readonly violation: Violation | null;
  readonly virtualMs: number;
  readonly trace: readonly string[];
}

const PROGRESS_EVERY = 50;

/** `describeTotals` is called after the last seed. Returns the exit code. */
export async function runSeedRange(
  range: SeedRange,
  terminal: Terminal,
  runSeed: (seed: number, isTraced: boolean) => SeedResult | Promise<SeedResult>,
  describeTotals: () => string,
): Promise<number> {
  const isTraced = range.seed !== null;
  const [from, count] = range.seed === null ? [range.from, range.count] : [range.seed, 1];
  let [virtualMs, failed] = [0, 0];
  for (let seed = from; seed < from + count && !terminal.isStdoutClosed; seed++) {
    const { violation, trace, ...result } = await runSeed(seed, isTraced);
    virtualMs += result.virtualMs;
    if (isTraced) terminal.print(trace.join('\n'));
    if (violation !== null) {
      failed++;
      terminal.print(`seed ${seed}: invariant ${violation.invariant} violated: ${violation.message}`);
    }
    if ((seed - from + 1) % PROGRESS_EVERY === 0) terminal.printError(`${seed - from + 1} of ${count} seeds`);
  }
  const minutes = (virtualMs / 60_000).toFixed(1);
  terminal.print(`${counted(count, 'seed', 'seeds')}, ${minutes} minutes of virtual time: ${describeTotals()}`);
  terminal.print(`${count - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
