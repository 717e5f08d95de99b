/** The latency modes of `sextet cli`. The figures include the pauses of this process, such as garbage collection. */
import { realMonotonicMs } from '../server/real-timers.js';
import type { OutputFormat } from './session/format-reply.js';
import { pause } from '../system/wait.js';
import type { Terminal } from '../terminal/terminal.js';
import type { CommandRunner } from './command-runner.js';

const SAMPLE_PAUSE_MS = 10;
const WINDOW_MS = 1000;
const HISTORY_WINDOW_MS = 15_000;
const BUCKET_LIMITS_MS = [0.125, 0.25, 0.5, 1, 2, 5, 10, 50, 100, 1000, Number.POSITIVE_INFINITY];
const ROWS_PER_HEADER = 20;

/** Yields the round-trip times of PING in milliseconds, at least one. */
async function* sample(runner: CommandRunner, durationMs: number): AsyncGenerator<number> {
  const endsAt = realMonotonicMs() + durationMs;
  do {
    yield await (runner.deployment?.timePing(runner.terminal) ?? timePing(runner));
    await pause(SAMPLE_PAUSE_MS);
  } while (realMonotonicMs() < endsAt && !runner.terminal.isStdoutClosed);
}

async function timePing(runner: CommandRunner): Promise<number> {
  const sentAt = realMonotonicMs();
  await runner.poll(['PING']);
  return realMonotonicMs() - sentAt;
}

class Summary {
  private min = Number.POSITIVE_INFINITY;
  private max = 0;
  private sum = 0;
  private count = 0;

  add(ms: number): void {
    this.min = Math.min(this.min, ms);
    this.max = Math.max(this.max, ms);
    this.sum += ms;
    this.count++;
  }

  /** Scripts expect whole milliseconds for the extremes. Rounding outwards keeps the average between them. */
  format(format: OutputFormat): string {
    const { count } = this;
    const [min, max, avg] = [Math.floor(this.min), Math.ceil(this.max), (this.sum / count).toFixed(2)];
    if (format === 'terminal') return `min: ${min}, max: ${max}, avg: ${avg} (${count} samples)`;
    if (format === 'raw' || format === 'csv') return [min, max, avg, count].join(format === 'csv' ? ',' : ' ');
    return `{"min": ${min}, "max": ${max}, "avg": ${avg}, "count": ${count}}`;
  }
}

/** Without history, a terminal shows one line that changes, and a pipe gets one line after the interval. */
export async function runLatency(runner: CommandRunner, hasHistory: boolean): Promise<number> {
  const { terminal, options } = runner;
  const isLive = options.format === 'terminal';
  const windowMs = options.intervalMs || (hasHistory ? HISTORY_WINDOW_MS : WINDOW_MS);
  await runner.session.connect();
  do {
    const [summary, startedAt] = [new Summary(), realMonotonicMs()];
    for await (const ms of sample(runner, isLive && !hasHistory ? Number.POSITIVE_INFINITY : windowMs)) {
      summary.add(ms);
      if (isLive) terminal.rewriteLine(summary.format(options.format));
      else if (hasHistory) terminal.print(summary.format(options.format));
    }
    const seconds = ((realMonotonicMs() - startedAt) / 1000).toFixed(2);
    terminal.print(hasHistory ? ` -- ${seconds} seconds range` : summary.format(options.format));
  } while (hasHistory && !terminal.isStdoutClosed);
  return runner.deployment?.hasMissedNodes ? 1 : 0;
}

/** Prints a histogram as one row for each interval. */
export async function runLatencyDistribution(runner: CommandRunner): Promise<number> {
  const { terminal, options } = runner;
  const printRow = (cells: readonly unknown[]) => terminal.print(cells.map((cell) => `${cell}`.padStart(7)).join(''));
  await runner.session.connect();
  terminal.print('The number of replies by their latency in milliseconds');
  for (let row = 0; !terminal.isStdoutClosed; row++) {
    if (row % ROWS_PER_HEADER === 0) printRow(BUCKET_LIMITS_MS.map((ms) => (Number.isFinite(ms) ? `<${ms}` : 'more')));
    const counts = BUCKET_LIMITS_MS.map(() => 0);
    for await (const ms of sample(runner, options.intervalMs || WINDOW_MS))
      counts[BUCKET_LIMITS_MS.findIndex((limit) => ms < limit)]!++;
    printRow(counts.map((count) => count || '.'));
  }
  return 0;
}

/** Reads the clock in a loop. A gap between two readings is a time in which this process could not run. */
export function runIntrinsicLatency(terminal: Terminal, seconds: number): number {
  const startedAt = realMonotonicMs();
  const endsAt = startedAt + seconds * 1000;
  let [longestUs, runs] = [0, 0];
  for (let readAt = startedAt; runs === 0 || readAt < endsAt; runs++) {
    const previousAt = readAt;
    readAt = realMonotonicMs();
    const gapUs = Math.floor((readAt - previousAt) * 1000);
    if (gapUs <= longestUs) continue;
    longestUs = gapUs;
    terminal.print(`Max latency so far: ${gapUs} microseconds.`);
    readAt = realMonotonicMs(); // printing is not a gap
  }
  const averageUs = ((realMonotonicMs() - startedAt) * 1000) / runs;
  const [us, ns] = [averageUs.toFixed(4), (averageUs * 1000).toFixed(2)];
  terminal.print(`\n${runs} total runs (avg latency: ${us} microseconds / ${ns} nanoseconds per run).`);
  terminal.print(`The longest gap between ${runs} readings of the clock was ${longestUs} microseconds.`);
  return 0;
}
