/** Runs a range of seeds in parallel. Results are printed in the order of the seeds, whichever finishes first. */
import type { Terminal } from '../../terminal/terminal.js';
import { type SeedReport, type SeedSetting, SIMULATIONS } from './simulations.js';
import { Totals } from './totals.js';
import { SeedWorker } from './worker.js';

export interface SeedRange {
  readonly setting: SeedSetting;
  readonly from: number;
  readonly count: number;
  readonly jobs: number;
  /** Returns the command that prints the trace of a seed. */
  commandFor(seed: number): string;
}

const PROGRESS_EVERY = 50;
const INTERRUPTED = 130;

/** Returns the exit code. */
export async function runSeedRange(range: SeedRange, terminal: Terminal, root: string): Promise<number> {
  const { setting, from, count, jobs } = range;
  const results = new Results(range, terminal);
  const workers = Array.from({ length: Math.min(jobs, count) }, () => new SeedWorker(root));
  let next = from;
  let isInterrupted = false;
  const interrupt = (): void => {
    isInterrupted = true;
    for (const worker of workers) worker.stop();
  };
  const work = async (worker: SeedWorker): Promise<void> => {
    while (next < from + count && !isInterrupted && !terminal.isStdoutClosed) {
      const seed = next++;
      const report = await worker.run({ seed, setting, details: 'shrunk' });
      if (!isInterrupted) results.add(seed, report);
    }
    worker.stop();
  };
  process.once('SIGINT', interrupt);
  await Promise.all(workers.map(work));
  process.off('SIGINT', interrupt);
  if (isInterrupted)
    terminal.printError(`Interrupted. To continue, use --from ${from + results.done} --seeds ${count - results.done}.`);
  results.printSummary();
  if (isInterrupted) return INTERRUPTED;
  return results.totals.failed.length === 0 ? 0 : 1;
}

class Results {
  /** The number of consecutive seeds that have finished, from the first one on. */
  done = 0;
  readonly totals = new Totals();
  /** The reports that wait for an earlier seed. */
  private readonly early = new Map<number, SeedReport>();

  constructor(
    private readonly range: SeedRange,
    private readonly terminal: Terminal,
  ) {}

  add(finished: number, report: SeedReport): void {
    this.early.set(finished, report);
    for (let seed = this.range.from + this.done; this.early.has(seed); seed++) {
      this.record(seed, this.early.get(seed) as SeedReport);
      this.early.delete(seed);
    }
  }

  private record(seed: number, report: SeedReport): void {
    const { range, terminal } = this;
    this.totals.add(seed, report);
    if (report.hasFailed) terminal.print(`${report.text}\nfull trace with all faults: ${range.commandFor(seed)}\n`);
    if (++this.done % PROGRESS_EVERY === 0) terminal.printError(`${this.done} of ${range.count} seeds`);
  }

  printSummary(): void {
    const { done, totals, terminal } = this;
    for (const line of totals.describeAllowances()) terminal.print(line);
    terminal.print(totals.describe(SIMULATIONS[this.range.setting.kind].labels));
    terminal.print(`${done - totals.failed.length} passed, ${totals.failed.length} failed`);
  }
}
