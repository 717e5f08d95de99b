/** The seeded simulations of `sextet sim`. Settings and reports are plain data, because they pass between threads. */
import type { ProfileName } from '../../base/profiles.js';
import { runDurable } from '../../sim/durable/run.js';
import { runProxy } from '../../sim/proxy/run.js';
import { describeFaults, type RunOptions, type RunResult, run } from '../../sim/run.js';
import { runSearch } from '../../sim/search/run.js';
import { runSentinels } from '../../sim/sentinel/run.js';
import { usualFor } from '../../sim/setting.js';
import { shrink } from '../../sim/shrink.js';
import { runCopy } from '../../tools/copy/simulation/run.js';

/** The options that the user gave. Each simulation draws the others from the seed, or has a default. */
export interface SeedSetting {
  readonly kind: 'cluster' | 'sentinel' | 'copy' | 'proxy' | 'search' | 'durability';
  readonly primaries?: number;
  readonly replicasEach?: number;
  readonly chaosMs?: number;
  readonly compat?: ProfileName;
}

export interface SeedReport {
  readonly hasFailed: boolean;
  /** The verdict, with the trace if it was requested. */
  readonly text: string;
  readonly virtualMs: number;
  readonly counts: Readonly<Record<string, number>>;
}

interface SeededSimulation {
  /** The words that follow the total of each count in the summary. */
  readonly labels: Readonly<Record<string, string>>;
  run(seed: number, setting: SeedSetting, isTraced: boolean): SeedReport | Promise<SeedReport>;
}

const LAST_LINES = 60;

export const SIMULATIONS: Readonly<Record<SeedSetting['kind'], SeededSimulation>> = {
  cluster: {
    labels: {
      acknowledged: 'writes acknowledged',
      replicated: 'of them on all replicas',
      excused: 'lost as asynchronous replication allows',
    },
    run(seed, setting, isTraced) {
      const options = { ...usualFor(seed), ...setting, isTraced };
      const result = run(options);
      const report = reportOf(seed, result, result.writes);
      return report.hasFailed && !isTraced ? { ...report, text: describeShrunk(options, result) } : report;
    },
  },
  sentinel: {
    labels: { elections: 'elections won', promotions: 'promotions', writes: 'writes acknowledged during handovers' },
    run(seed, setting, isTraced) {
      const { elections, promotions, writes, ...result } = runSentinels({ seed, ...setting, isTraced });
      return reportOf(seed, result, { elections, promotions, writes });
    },
  },
  proxy: {
    labels: {
      acknowledged: 'writes acknowledged',
      refused: 'refused',
      unknown: 'with an unknown outcome',
      abandoned: 'abandoned',
    },
    run(seed, setting, isTraced) {
      const result = runProxy({ seed, ...setting, isTraced });
      return reportOf(seed, result, result.writes);
    },
  },
  search: {
    labels: { answered: 'queries answered', failed: 'refused', changes: 'definitions changed' },
    run(seed, setting, isTraced) {
      const result = runSearch({ seed, ...setting, isTraced });
      return reportOf(seed, result, result.counts);
    },
  },
  durability: {
    labels: {
      acknowledged: 'writes acknowledged',
      refused: 'refused',
      unknown: 'with an unknown outcome',
      reads: 'reads',
      faults: 'faults',
      elections: 'elections',
      handoffs: 'slot handoffs',
      stranded: 'shards left without a listed copy or a majority',
    },
    run(seed, setting, isTraced) {
      const result = runDurable({ seed, ...setting, isTraced });
      return reportOf(seed, result, result.counts);
    },
  },
  copy: {
    labels: { follow: 'followers', cutover: 'cutovers', once: 'single copies', refusal: 'refusals', faults: 'faults' },
    async run(seed, setting, isTraced) {
      const result = await runCopy({ seed, ...setting, isTraced });
      return reportOf(seed, result, { [result.script]: 1, faults: result.faults });
    },
  },
};

type Outcome = Pick<RunResult, 'violation' | 'virtualMs' | 'trace' | 'checksum'>;

function reportOf(seed: number, outcome: Outcome, counts: SeedReport['counts']): SeedReport {
  const { violation, virtualMs, trace, checksum } = outcome;
  const verdict = describeVerdict(seed, outcome);
  const text = trace.length === 0 ? verdict : `${trace.join('\n')}\n\n${verdict} (checksum ${checksum})`;
  return { hasFailed: violation !== null, text, virtualMs, counts };
}

function describeVerdict(seed: number, { violation }: Outcome): string {
  if (violation === null) return `seed ${seed}: all invariants hold`;
  return `seed ${seed}: invariant ${violation.invariant} violated: ${violation.message}`;
}

/** Describes the violated invariant, the minimized list of faults, and the end of the trace. */
function describeShrunk(options: RunOptions, found: RunResult): string {
  const { faults } = shrink(options, found);
  const traced = run({ ...options, faults, isTraced: true });
  return [
    describeVerdict(options.seed, traced),
    'minimal faults:',
    ...describeFaults(faults),
    'end of the trace:',
    ...traced.trace.slice(-LAST_LINES),
  ].join('\n');
}
