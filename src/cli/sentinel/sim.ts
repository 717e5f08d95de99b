/** `sextet sim --sentinel`: runs seeded simulations of Sentinel deployments. */
import { DEFAULT_CHAOS_MS, runSentinels } from '../../sim/sentinel/run.js';
import { runSeedRange, type SeedRange, type SeedResult } from '../seed-range.js';
import type { Terminal } from '../terminal.js';

export function runSentinelSeeds(range: SeedRange, terminal: Terminal): Promise<number> {
  const sums = { elections: 0, promotions: 0, writes: 0 };
  const runSeed = (seed: number, isTraced: boolean): SeedResult => {
    const result = runSentinels({ seed, chaosMs: range.chaosMs ?? DEFAULT_CHAOS_MS, isTraced });
    for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += result[name];
    return result;
  };
  const describeTotals = (): string =>
    `${sums.elections} elections won, ${sums.promotions} promotions, ${sums.writes} writes acknowledged during handovers`;
  return runSeedRange(range, terminal, runSeed, describeTotals);
}
