/** The progress bar and the results of `copy`, `compare`, `backup` and `restore`. */
import type { Plan } from '../../copy/core/plan.js';
import type { Comparison, Difference } from '../../copy/compare.js';
import { type Job, type Problem, Report } from '../../copy/job.js';
import { counted } from '../../system/user-error.js';
import { formatKey } from '../../terminal/key-text.js';
import type { ProgressIndicator, Terminal } from '../../terminal/terminal.js';

const KEY_COLUMNS = 80;
const MAX_PRINTED_PROBLEMS = 100;
const REFRESH_MS = 200;

/** A report that prints its problems and shows its counts as a progress bar. The caller must call `done`. */
export class Meter {
  readonly report: Report;
  /** A text to show instead of the bar, or null. */
  status: string | null = null;
  private readonly progress: ProgressIndicator;
  private readonly timer = setInterval(() => this.draw(), REFRESH_MS).unref();
  private readonly startedAt = performance.now();
  private countingSince = this.startedAt;

  constructor(
    private readonly terminal: Terminal,
    private readonly label: string,
  ) {
    this.progress = terminal.progress();
    this.report = new Report({
      note: (text) => this.progress.note(text),
      problem: (problem) => {
        if (this.report.problems <= MAX_PRINTED_PROBLEMS) this.progress.note(describeProblem(problem));
        else this.report.noteOnce('Further problems are only counted.');
      },
    });
  }

  get seconds(): string {
    return `${((performance.now() - this.startedAt) / 1000).toFixed(2)} s`;
  }

  private draw(): void {
    const { read, estimate: expected } = this.report;
    const now = performance.now();
    if (read === 0) this.countingSince = now;
    if (this.status !== null) this.progress.step(this.status);
    else if (read === 0 || expected === 0) this.progress.step(`${this.label}: ${counted(read, 'key', 'keys')}`);
    else {
      const secondsLeft = Math.ceil(((now - this.countingSince) * Math.max(0, expected - read)) / read / 1000);
      const estimate = secondsLeft < 120 ? `${secondsLeft} s` : `${Math.round(secondsLeft / 60)} min`;
      const label = this.terminal.isTTY ? `${this.label}, ${estimate} left` : this.label;
      this.progress.bar(label, Math.min(read, expected), expected);
    }
  }

  done(): void {
    clearInterval(this.timer);
    this.progress.done();
  }
}

export function describeProblem({ database, key, reason }: Problem): string {
  return `Not copied: ${key === null ? '' : `${describeKey(database, key)}: `}${reason}`;
}

function describeKey(database: number, key: Uint8Array): string {
  return formatKey(key, KEY_COLUMNS) + (database === 0 ? '' : ` (database ${database})`);
}

export function printPlan(terminal: Terminal, { steps }: Pick<Plan, 'steps'>): void {
  terminal.print(['Plan:', ...steps.map((step, i) => `  ${i + 1}. ${step}`)].join('\n'));
}

/** Prints what a copy did, and returns its exit code. */
export function printSummary(
  terminal: Terminal,
  { report, isDryRun }: Job,
  seconds: string,
  problems = report.problems,
): number {
  const { copied, libraries, skipped, deleted } = report;
  const what =
    counted(copied, 'key', 'keys') +
    (libraries > 0 ? ` and ${counted(libraries, 'function library', 'function libraries')}` : '');
  const more = [skipped > 0 ? `; skipped ${skipped} that exist` : '', deleted > 0 ? `; deleted ${deleted}` : ''].join(
    '',
  );
  terminal.print(isDryRun ? `Would copy ${what}${more}.` : `Copied ${what} in ${seconds}${more}.`);
  if (problems > 0) terminal.printError(`${problems} ${isDryRun ? 'would not be' : 'could not be'} copied.`);
  return problems > 0 ? 1 : 0;
}

const DIFFERENCES: Record<Difference['kind'], string> = {
  'only-in-a': 'only in A',
  'only-in-b': 'only in B',
  type: 'other type',
  value: 'other value',
  ttl: 'other TTL',
  function: 'function library',
};

/** Prints the first `limit` differences and a summary, and returns the exit code. */
export function printComparison(
  terminal: Terminal,
  { keys, differences, unlisted }: Comparison,
  limit: number,
): number {
  const rows = differences
    .slice(0, limit)
    .map(({ database, key, kind, detail }) => [DIFFERENCES[kind], describeKey(database, key), detail]);
  if (rows.length > 0) terminal.print(terminal.table(['difference', 'key', 'detail'], rows));
  const total = differences.length + unlisted;
  const shown = total > rows.length ? `, ${rows.length} shown` : '';
  terminal.print(
    `Compared ${counted(keys, 'key', 'keys')}: ${total === 0 ? 'equal' : counted(total, 'difference', 'differences')}${shown}.`,
  );
  return total === 0 ? 0 : 1;
}
