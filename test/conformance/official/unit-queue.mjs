/**
 * Selects and schedules the units of an official suite. Every runner of such a suite takes these options:
 *
 *    --jobs n       units in parallel
 *    --shard i/n    only the i-th of n groups of units, which take about equally long according to durations.json
 *    --limit s      seconds per unit. Default: 900 plus three times its duration in durations.json
 *    --times n      runs each unit n times, to find flaky tests; a failure then gets no second run
 *    --time         records the duration of each unit in durations.json
 *
 * Each job is a worker with its own number and ports, so any runners can run at the same time.
 *
 * Many official tests depend on short timeouts, and fail on a busy machine with the real server too. So when all units
 * have ended, each failed unit runs once more, alone, and only that run counts. A crash, a hang or a difference in
 * data can be a rare fault that a second run would miss, so its unit fails at once.
 *
 * A rare failure may not come again, so the logs of each failed run are kept in build/parts/failed-units.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { Missing } from '../../../scripts/apt.mjs';
import { printSummary } from '../../support/checks.mjs';
import { PORT_RANGES, reserve } from '../../support/ports.mjs';
import { PROJECT } from '../../support/programs.mjs';
import { failureOf, findProblems, unitOf } from './baseline.mjs';
import { findLogs } from './crash-reports.mjs';

const DURATIONS = join(import.meta.dirname, 'durations.json');
const FAILED_UNITS = join(PROJECT, 'build/parts/failed-units');
const DEFAULT_SECONDS = 30;
const PORTS_PER_WORKER = 128;
/** The harness itself listens on one of the ports below its base port. */
const HARNESS_PORTS = 32;
/** How Tcl reports a server that is gone. A process that a signal has killed writes no crash report. */
const LOST_SERVER = /I\/O error reading reply|connection refused|connection reset|broken pipe/i;
/** How the suites report that a replica, or a server that has loaded its files, has other data than the original. */
const DIFFERENT_DATA = [
  // Many assertions print only the two results of DEBUG DIGEST.
  /\b[0-9a-f]{40}'? (eq|to be equal to|is not equal to) '?[0-9a-f]{40}\b/,
  /digest|inconsisten|not consistent|different data|data integrity|Replica desync|but actual content is/i,
];

export const queueOptions = (jobs) => ({
  jobs: { type: 'string', default: String(jobs) },
  shard: { type: 'string', default: '1/1' },
  times: { type: 'string', default: '1' },
  limit: { type: 'string' },
  time: { type: 'boolean', default: false },
});

const readDurations = () => JSON.parse(readFileSync(DURATIONS, 'utf8'));

/** A limit only ends a hang. It allows for a machine three times slower, and for TLS or forced compaction. */
export const limitSecondsOf = (unit, durations = {}) => 900 + 3 * (durations[unit] ?? DEFAULT_SECONDS);

/** Returns the units of one shard, the longest first, so that parallel jobs finish together. */
export function shardOf(units, shard, durations = {}) {
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (!(index >= 1 && index <= count)) throw new Missing(`--shard must be i/n with i from 1 to n, not "${shard}"`);
  const secondsOf = (unit) => durations[unit] ?? DEFAULT_SECONDS;
  const shards = Array.from({ length: count }, () => ({ seconds: 0, units: [] }));
  for (const unit of units.toSorted().sort((a, b) => secondsOf(b) - secondsOf(a))) {
    const shortest = shards.reduce((a, b) => (b.seconds < a.seconds ? b : a));
    shortest.seconds += secondsOf(unit);
    shortest.units.push(unit);
  }
  return shards[index - 1].units;
}

function recordDuration(suite, unit, seconds) {
  const all = readDurations();
  all[suite] = Object.fromEntries(Object.entries({ ...all[suite], [unit]: Math.ceil(seconds) }).sort());
  writeFileSync(DURATIONS, `${JSON.stringify(all, null, 2)}\n`);
}

/** The reservation lasts until the process exits. */
export async function reserveWorker() {
  const { first, count } = PORT_RANGES.officialSuites;
  const workers = Math.floor(count / PORTS_PER_WORKER);
  for (let number = 0; number < workers; number++) {
    const basePort = first + number * PORTS_PER_WORKER + HARNESS_PORTS;
    if (await reserve(basePort)) return { number, basePort, portCount: PORTS_PER_WORKER - HARNESS_PORTS };
  }
  throw new Missing(`a machine has ports for ${workers} jobs of the official suites. Use fewer --jobs`);
}

function checkSelection(units, tested, options) {
  if (!/^[1-9]\d*$/.test(options.jobs)) throw new Missing('--jobs must be a whole number above 0');
  const omitted = options.except?.split(',') ?? [];
  const absent = [...tested].filter((unit) => !units.includes(unit) && !omitted.includes(unit));
  if (absent.length > 0 && !options.unit)
    throw new Missing(`these units are on the baseline, but would not run: ${absent.join(', ')}`);
}

/** A server that does not start fails its unit, and the other units still run. */
async function attempt(run, unit, limitMs) {
  try {
    return await run(unit, limitMs);
  } catch (error) {
    if (error instanceof Missing) throw error;
    console.error(error);
    return { unit, passed: [], failed: [], skipped: [], ignored: [], ending: String(error), seconds: 0 };
  }
}

/** Copies the logs and configuration files below `dir`, and the harness' output. Returns the new directory. */
function keepLogs(unit, { dir, output }) {
  mkdirSync(FAILED_UNITS, { recursive: true });
  const kept = mkdtempSync(join(FAILED_UNITS, `${basename(unit)}-`));
  const configs = readdirSync(dir, { recursive: true }).filter((path) => path.endsWith('.conf'));
  for (const path of [...findLogs(dir), ...configs]) cpSync(join(dir, path), join(kept, path));
  writeFileSync(join(kept, 'output.txt'), output);
  return relative(PROJECT, kept);
}

export function deservesSecondRun({ problems, failed, ending = '', hasCrashed, timedOut }) {
  const messages = [ending, ...problems.map(({ key }) => failureOf(failed, key)?.why ?? '')];
  const isFinal = (text) => [LOST_SERVER, ...DIFFERENT_DATA].some((pattern) => pattern.test(text));
  return problems.length > 0 && !hasCrashed && !timedOut && !messages.some(isFinal);
}

/**
 * Returns the results in the order of `units`, each with its `problems`. The result of a second run also has
 * `firstFailure`, the first problem of the first run.
 *
 * `suite` is the key in durations.json. `prepare(worker)` creates a work directory, and returns the function that runs
 * one unit in it: `(unit, limitMs) => result`. The result's `logs` must stay on disk until the next unit starts.
 */
export async function runUnits({ suite, units, options, lists, prepare, onResult = () => {} }) {
  // Some units have no test in a mode. A shard that got only such units would fail, because no case ran.
  const tested = new Set([...lists.baseline.keys()].map(unitOf));
  checkSelection(units, tested, options);
  const shared = options.shard === '1/1' || options.update ? units : units.filter((unit) => tested.has(unit));
  const durations = readDurations()[suite];
  const selected = shardOf(shared, options.shard, durations);
  if (options.shard !== '1/1') console.error(`shard ${options.shard}: --unit ${selected.join(',')}`);
  const results = new Map(units.map((unit) => [unit, []]));
  const runOnce = async (run, unit) => {
    const limitMs = Number(options.limit ?? limitSecondsOf(unit, durations)) * 1000;
    const { logs, ...outcome } = await attempt(run, unit, limitMs);
    const problems = findProblems(outcome, lists);
    const { passed, seconds } = outcome;
    const first = problems.length > 0 ? `\n    first: ${problems[0].key}` : '';
    console.error(`${unit}: ${passed.length} passed, ${problems.length} failed in ${Math.round(seconds)} s${first}`);
    if (problems.length > 0 && logs !== undefined) console.error(`    logs: ${keepLogs(unit, logs)}`);
    if (options.time) recordDuration(suite, unit, seconds);
    return { ...outcome, problems, hasCrashed: outcome.hasCrashed || problems.some(({ kind }) => kind === 'crashed') };
  };
  const keep = (result) => {
    results.get(result.unit).push(result);
    onResult(result);
  };
  const waiting = Array.from({ length: Number(options.times) }, () => selected).flat();
  const toRepeat = [];
  const work = async () => {
    const run = await prepare(await reserveWorker());
    for (let unit = waiting.shift(); unit !== undefined; unit = waiting.shift()) {
      const result = await runOnce(run, unit);
      if (options.times === '1' && deservesSecondRun(result)) toRepeat.push({ run, result });
      else keep(result);
    }
  };
  let isStopping = false;
  process.prependOnceListener('SIGTERM', () => (isStopping = true));
  await Promise.all(Array.from({ length: Math.min(Number(options.jobs), waiting.length) }, work));
  for (const { run, result } of toRepeat)
    keep(isStopping ? result : { ...(await runOnce(run, result.unit)), firstFailure: result.problems[0].key });
  return [...results.values()].flat();
}

/** Names the units that ran twice, prints the last line and returns the exit code. */
export function summarize(results) {
  for (const { firstFailure, problems } of results.filter((result) => result.firstFailure !== undefined))
    console.log(`SECOND RUN: ${problems.length > 0 ? 'failed again' : 'passed'} after ${firstFailure}`);
  const sum = (field) => results.reduce((total, result) => total + result[field].length, 0);
  printSummary(sum('passed'), sum('problems'));
  return process.exitCode;
}
