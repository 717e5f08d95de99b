/** `sextet sim --copy`: runs `sextet copy` between simulated deployments. */
import { DEFAULT_CHAOS_MS, runCopy } from '../../tools/copy/simulation/run.js';
import { runSeedRange, type SeedRange, type SeedResult } from '../seed-range.js';
import type { Terminal } from '../terminal.js';

export function runCopySeeds(range: SeedRange, terminal: Terminal): Promise<number> {
  const sums = { follow: 0, cutover: 0, once: 0, refusal: 0, faults: 0 };
  const runSeed = async (seed: number, isTraced: boolean): Promise<SeedResult> => {
    const result = await runCopy({ seed, chaosMs: range.chaosMs ?? DEFAULT_CHAOS_MS, isTraced });
    sums[result.script]++;
    sums.faults += result.faults;
    return result;
  };
  const describeTotals = (): string =>
    `${sums.follow} followers, ${sums.cutover} cutovers, ${sums.once} single copies, ${sums.refusal} refusals, ` +
    `${sums.faults} faults`;
  return runSeedRange(range, terminal, runSeed, describeTotals);
}
