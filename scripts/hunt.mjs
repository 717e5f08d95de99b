/**
 * `npm run hunt`: runs all simulations and differential fuzzers on unused seeds, on all cores, and prints each failure
 * as a command. Ends with the line `N passed, N failed`, in which a batch of a fuzzer counts as one.
 *
 *   --minutes N    start no seed after this time. Default: 10, or no limit with --seeds
 *   --seeds N      stop after this many consecutive seeds of the simulations
 *   --from N       the first seed. Default: a random one above all seeds that the tests use
 *   --only NAMES   some simulations or fuzzers, separated by commas; `sim` and `diff` select all of their kind
 *   --jobs N       Default: one per CPU core
 *
 * The simulations take turns, seed by seed. The fuzzers need the programs that `.ci/run` installs. They get a seventh
 * of the time, but each runs at least once. Ctrl-C prints the summary so far.
 */
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { SIMULATIONS } from '../src/cli/sim/simulations.ts';
import { Totals } from '../src/cli/sim/totals.ts';
import { SeedWorker } from '../src/cli/sim/worker.ts';
import { FUZZERS, SEEDS_PER_BATCH } from '../test/fuzzers.mjs';
import { printSummary } from '../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from './command-line.mjs';
import { runParts, stopParts } from './part-runner.mjs';
import { findMissing } from './release/prerequisites.mjs';

const ROOT = join(import.meta.dirname, '..');
/** Some fuzzers keep their seed in 31 bits. */
const FIRST_SEEDS = { from: 100_000_000, to: 2_000_000_000 };
const MAX_SEED = 2 ** 31 - 1;
const FUZZER_SHARE = 1 / 7;
/** These limits only end a hang. */
const SEED_LIMIT_MS = 300_000;
const BATCH_LIMIT_SECONDS = 900;
const PROGRESS_EVERY = 250;
const FLAGS = { cluster: '', durability: ' --durability quorum' };

function readOptions() {
  const text = { type: 'string' };
  const options = { minutes: text, seeds: text, from: text, only: text, jobs: text };
  const { values } = parseCommandLine(import.meta.filename, { options });
  const number = (name, fallback) => {
    if (values[name] === undefined) return fallback;
    if (/^[1-9]\d*$/.test(values[name]) && Number(values[name]) <= MAX_SEED) return Number(values[name]);
    return exitWithUsageError(`--${name} must be a whole number from 1 to ${MAX_SEED}`);
  };
  const all = [...Object.keys(SIMULATIONS).map((kind) => `sim-${kind}`), ...Object.keys(FUZZERS)];
  const wanted = values.only?.split(',') ?? [];
  const unknown = wanted.find((name) => !['sim', 'diff', ...all].includes(name));
  if (unknown !== undefined)
    exitWithUsageError(`No simulation or fuzzer is named "${unknown}". There are ${all.join(', ')}`);
  const names = all.filter(
    (name) => wanted.length === 0 || wanted.includes(name) || wanted.includes(name.split('-')[0]),
  );
  const kinds = names.flatMap((name) => (name.startsWith('sim-') ? name.slice('sim-'.length) : []));
  if (kinds.length === 0 && values.seeds !== undefined) exitWithUsageError('--seeds needs a simulation in --only');
  return {
    kinds,
    fuzzers: names.filter((name) => name in FUZZERS),
    minutes: number('minutes', values.seeds === undefined ? 10 : Number.POSITIVE_INFINITY),
    seeds: number('seeds', Number.POSITIVE_INFINITY),
    from: number('from', randomInt(FIRST_SEEDS.from, FIRST_SEEDS.to)),
    jobs: number('jobs', availableParallelism()),
  };
}

const { kinds, fuzzers, minutes, seeds, from, jobs } = readOptions();
// A single fuzzer needs only some of the tools, and reports those itself.
const missing = fuzzers.length === Object.keys(FUZZERS).length ? findMissing(['hunt']) : [];
if (missing.length > 0) {
  console.error(['hunt: this machine lacks:', ...missing, 'The simulations run anywhere: --only sim'].join('\n'));
  process.exit(1);
}
const endAt = Date.now() + minutes * 60_000;
const totals = new Map([...kinds, 'all'].map((kind) => [kind, new Totals()]));
const workers = Array.from({ length: jobs }, () => new SeedWorker(ROOT));
const started = { seeds: 0, batches: 0 };
const spentMs = { seeds: 0, batches: 0 };
const batches = { passed: 0, failed: 0 };
let isInterrupted = false;

async function runSeed(worker) {
  const seed = from + started.seeds++;
  const kind = kinds[seed % kinds.length];
  const timer = setTimeout(() => {
    console.log(`Stopping seed ${seed} after ${SEED_LIMIT_MS / 1000} s: it hangs, or the machine is overloaded.`);
    worker.stop();
  }, SEED_LIMIT_MS);
  const report = await worker.run({ seed, setting: { kind }, details: 'none' });
  clearTimeout(timer);
  if (isInterrupted) return;
  for (const name of [kind, 'all']) totals.get(name).add(seed, report);
  if (report.hasFailed) {
    console.log(`FAILED npm run sim --${FLAGS[kind] ?? ` --${kind}`} --from ${seed} --seeds 1`);
    console.log(`    ${report.text.split('\n')[0].slice(0, 300)}`);
  }
  if (totals.get('all').seeds % PROGRESS_EVERY === 0) console.error(`${totals.get('all').seeds} seeds`);
}

async function runBatch() {
  const number = started.batches++;
  const name = fuzzers[number % fuzzers.length];
  const seed = from + Math.floor(number / fuzzers.length) * SEEDS_PER_BATCH;
  const command = FUZZERS[name].replace('SEED', seed);
  const logDirectory = join(ROOT, 'build', 'hunt');
  const options = { cwd: ROOT, logDirectory, print: () => {}, limitSeconds: BATCH_LIMIT_SECONDS };
  const { failed } = await runParts([{ name: `${name}-${seed}`, commands: [command] }], options);
  if (isInterrupted) return;
  batches[failed > 0 ? 'failed' : 'passed']++;
  if (failed > 0) console.log(`FAILED node ${command}\n    output in build/hunt/${name}-${seed}.txt`);
}

/** Returns what a free core runs next, or null. */
function nextWork() {
  if (isInterrupted) return null;
  if (Date.now() >= endAt || started.seeds >= seeds) return started.batches < fuzzers.length ? 'batches' : null;
  const areFuzzersBehind = spentMs.batches < FUZZER_SHARE * (spentMs.batches + spentMs.seeds);
  return kinds.length === 0 || (fuzzers.length > 0 && areFuzzersBehind) ? 'batches' : 'seeds';
}

async function work(worker) {
  for (let next = nextWork(); next !== null; next = nextWork()) {
    const startedAt = Date.now();
    await (next === 'seeds' ? runSeed(worker) : runBatch());
    spentMs[next] += Date.now() - startedAt;
  }
  worker.stop();
}

function interrupt() {
  isInterrupted = true;
  stopParts();
  for (const worker of workers) worker.stop();
}

console.log(`The hunt starts at seed ${from}.`);
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, interrupt);
await Promise.all(workers.map(work));

const all = totals.get('all');
console.log('');
for (const kind of kinds) console.log(`${kind}: ${totals.get(kind).describe(SIMULATIONS[kind].labels)}`);
for (const line of all.describeAllowances()) console.log(line);
if (kinds.length > 0) console.log(`simulations, from seed ${from}: ${all.describe({})}`);
if (fuzzers.length > 0) console.log(`fuzzers: ${batches.passed + batches.failed} batches, ${batches.failed} failed`);
// `printSummary` counts a run without any case as a failure.
if (!isInterrupted || all.seeds + batches.passed + batches.failed > 0)
  printSummary(all.seeds - all.failed.length + batches.passed, all.failed.length + batches.failed);
if (isInterrupted) process.exitCode = 130;
