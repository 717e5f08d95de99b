/** `sextet sim --sentinel`: runs seeded simulations of Sentinel deployments. */
import { DEFAULT_CHAOS_MS, runSentinels } from '../../sim/sentinel/run.js';
import { counted } from '../../tools/user-error.js';
import type { Terminal } from '../terminal.js';

export interface SentinelSimOptions {
  /** The one seed whose trace to print, or null to run `count` seeds. */
  readonly seed: number | null;
  readonly from: number;
  readonly count: number;
  readonly chaosMs: number | null;
}

const PROGRESS_EVERY = 50;

export function runSentinelSeeds(options: SentinelSimOptions, terminal: Terminal): number {
  const isTraced = options.seed !== null;
  const [from, count] = options.seed === null ? [options.from, options.count] : [options.seed, 1];
  const sums = { virtualMs: 0, elections: 0, promotions: 0, writes: 0 };
  const failed: number[] = [];
  for (let seed = from; seed < from + count && !terminal.isStdoutClosed; seed++) {
    const result = runSentinels({ seed, chaosMs: options.chaosMs ?? DEFAULT_CHAOS_MS, isTraced });
    for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += result[name];
    if (isTraced) terminal.print(result.trace.join('\n'));
    if (result.violation !== null) {
      failed.push(seed);
      terminal.print(`seed ${seed}: invariant ${result.violation.invariant} violated: ${result.violation.message}`);
    }
    if ((seed - from + 1) % PROGRESS_EVERY === 0) terminal.printError(`${seed - from + 1} of ${count} seeds`);
  }
  terminal.print(
    `${counted(count, 'seed', 'seeds')}, ${(sums.virtualMs / 60_000).toFixed(1)} minutes of virtual time: ` +
      `${sums.elections} elections won, ${sums.promotions} promotions, ${sums.writes} writes acknowledged during handovers`,
  );
  terminal.print(`${count - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0 ? 0 : 1;
}
