/**
 * Runs the official test suite of Valkey 9.1 or Redis 8.6 against sextet with the matching profile, and checks the
 * baselines in the profile's directory. ../baseline.mjs describes the lists. ../unit-queue.mjs has more options.
 *
 *    --profile valkey-9|redis-8
 *    --mode spawned      all units but unit/cluster (default)
 *    --mode cluster      the units in unit/cluster
 *    --unit a,b          only these units             --except a,b         all units but these
 *    --update            adds new names to the list   --server real|ours
 *    --failures          prints each failure          --json file          also writes the results to a file
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing } from '../../../../scripts/apt.mjs';
import { countNames, describeProblems, grown, readList, readReasons, reasonFor, writeList } from '../baseline.mjs';
import { endRuns, finish } from '../../../support/harness.mjs';
import { printFailures, printTable } from '../table.mjs';
import { queueOptions, runUnits, summarize } from '../unit-queue.mjs';
import { runUnit } from '../unit.mjs';
import { getSuite, makeWorkDir, SUITES, unitsIn } from './suites.mjs';

const DIRECTORIES = {
  spawned: ['unit', 'unit/type', 'integration'],
  cluster: ['unit/cluster'],
};

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: 'valkey-9' },
    mode: { type: 'string', default: 'spawned' },
    unit: { type: 'string' },
    except: { type: 'string' },
    server: { type: 'string', default: 'ours' },
    ...queueOptions(2),
    update: { type: 'boolean', default: false },
    failures: { type: 'boolean', default: false },
    json: { type: 'string' },
  },
});
const isOurs = options.server === 'ours';
const listPath = (name) => join(import.meta.dirname, options.profile, `${name}.txt`);

async function runOne(unit, limitMs, workDir, worker, skips) {
  const skip = skips.filter((entry) => entry.unit === unit).map(({ name }) => name);
  return { unit, ...(await runUnit({ workDir, unit, port: 0, worker, limitMs, skip })) };
}

function selectUnits(known) {
  const only = options.unit?.split(',') ?? known;
  const except = options.except?.split(',') ?? [];
  const unknown = only.filter((unit) => !known.includes(unit));
  if (unknown.length > 0) throw new Missing(`the suite has no unit ${unknown.join(', ')} in this mode`);
  return only.filter((unit) => !except.includes(unit));
}

/** Adds a unit's passing tests to the baseline at once, so that an interrupted run keeps them. */
function updateBaseline(path, { unit, passed }, reasons) {
  const added = [...countNames(unit, passed)].filter(([key]) => !isOurs || reasonFor(reasons, key) === undefined);
  writeList(path, grown(readList(path), added), [`Tests that pass with ${isOurs ? 'sextet' : 'the real server'}.`]);
}

/** A skip applies to sextet, unless its reason starts with `real:` for the real server or `both:` for both. */
function appliesToServer(reason) {
  return reason.startsWith('both:') || reason.startsWith('real:') !== isOurs;
}

async function main() {
  if (!Object.hasOwn(SUITES, options.profile)) throw new Missing('--profile must be valkey-9 or redis-8');
  if (!Object.hasOwn(DIRECTORIES, options.mode)) throw new Missing('--mode must be spawned or cluster');
  const tests = getSuite(options.profile);
  const path = listPath(`${isOurs ? 'passing' : 'real'}-${options.mode}`);
  const reference = readList(listPath(`real-${options.mode}`));
  const skips = readReasons(listPath('skip')).filter(({ reason }) => appliesToServer(reason));
  const reasons = [...readReasons(listPath('missing')), ...skips];
  const finished = [];
  const results = await runUnits({
    suite: `${options.profile} ${options.mode}`,
    units: selectUnits(unitsIn(tests, DIRECTORIES[options.mode])),
    options,
    lists: {
      baseline: readList(path),
      reference,
      reasons,
      skips,
      onlyReference: true,
    },
    async prepare(worker) {
      const workDir = await makeWorkDir(options.profile, tests, worker.number, isOurs);
      return (unit, limitMs) => runOne(unit, limitMs, workDir, worker, skips);
    },
    onResult(result) {
      finished.push(result);
      if (options.update) updateBaseline(path, result, reasons);
      if (options.json) writeFileSync(options.json, JSON.stringify(finished));
    },
  });
  printTable(results, reference);
  if (options.failures) printFailures(results);
  for (const line of results.flatMap(describeProblems)) console.log(line);
  return summarize(results);
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    process.exit(130);
  });
await finish(main);
