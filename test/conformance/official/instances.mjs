/**
 * Runs Redis' cluster test suite (`./runtest-cluster`), which starts, kills and restarts twenty servers.
 *
 *    node test/conformance/official/instances.mjs [--profile redis-7.0|redis-8] [--unit 02,10]
 *      [--server ours|real|alternate] [--update] [--show]
 *
 * By default it runs the units on the baseline; `--update` runs all. Each unit gets new servers and a time limit,
 * because a failed test aborts the unit and a lost server would fail all later units. The baselines are
 * `passing-runtest-cluster.txt` and, for a mixed cluster, `…-alternate.txt`. `npm run conformance -- --cluster` calls
 * this runner. baseline.mjs defines what counts as a failure, and unit-queue.mjs has more options.
 */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing } from '../../../scripts/apt.mjs';
import { findCrashReports } from './crash-reports.mjs';
import { endRuns, finish, runGroup } from '../../support/harness.mjs';
import { countNames, describeProblems, grown, readList, reasonFor, writeList } from './baseline.mjs';
import {
  DEFAULT_PROFILE,
  getSuiteOf,
  makeInstancesDir,
  profileListPath,
  readExcuses,
  selectUnits,
} from './instance-suites.mjs';
import { queueOptions, runUnits, summarize } from './unit-queue.mjs';
import { readInstances } from './unit.mjs';

const HERE = import.meta.dirname;

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: DEFAULT_PROFILE },
    unit: { type: 'string', default: '' },
    server: { type: 'string', default: 'ours' },
    ...queueOptions(1),
    update: { type: 'boolean', default: false },
    show: { type: 'boolean', default: false },
  },
});

/** Unit 03 kills random nodes, so test names with a node number vary and are kept off the baselines. */
const isDrawn = (unit, name) => unit === 'cluster/03-failover-loop' && name.includes('#');

async function runUnit(tests, worker, unit, limitMs) {
  const workDir = await makeInstancesDir(options, tests, worker, 'cluster');
  const args = ['tests/cluster/run.tcl', '--single', `${basename(unit)}.tcl`, '--dont-clean'];
  const hear = options.show ? (chunk) => process.stderr.write(chunk) : undefined;
  const { text, seconds, timedOut } = await runGroup('tclsh', args, { cwd: workDir, limitMs, hear });
  const tmp = join(workDir, 'tests/cluster/tmp');
  const crashReports = findCrashReports(unit, tmp);
  return { unit, ...readInstances(text), crashReports, seconds, timedOut, logs: { dir: tmp, output: text } };
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    process.exit(1);
  });

async function main() {
  const { profile, server } = options;
  if (profile === 'valkey-9') throw new Missing("Valkey's cluster tests run with profiles/run.mjs --mode cluster");
  const tests = getSuiteOf(profile, [server]);
  const name = `passing-runtest-cluster${server === 'alternate' ? '-alternate' : ''}`;
  const path = profile === DEFAULT_PROFILE ? join(HERE, `${name}.txt`) : profileListPath(profile, name);
  const list = readList(path);
  const isListed = (unit) => [...list.keys()].some((key) => key.startsWith(`${unit} :: `));
  const units = selectUnits(tests, 'cluster', options.unit).filter(
    (unit) => options.unit !== '' || options.update || isListed(unit),
  );
  const lists = { baseline: list, ...readExcuses(profile) };
  const prepare = (worker) => (unit, limitMs) => runUnit(tests, worker, unit, limitMs);
  const results = await runUnits({ suite: `${profile} runtest-cluster`, units, options, lists, prepare });
  for (const { name, why } of results.flatMap(({ failed }) => failed))
    console.log(`    ${name}\n        ${why.trim().split('\n').slice(-6).join('\n        ')}`);
  const kept = ({ unit, passed }) =>
    passed.filter((name) => !isDrawn(unit, name) && !reasonFor(lists.reasons ?? [], `${unit} :: ${name}`));
  const passing = new Map(results.flatMap((result) => [...countNames(result.unit, kept(result))]));
  for (const line of results.flatMap(describeProblems)) console.log(line);
  if (options.update && options.server !== 'real')
    writeList(path, grown(list, passing), ['Checks of the official cluster suite that pass.']);
  return summarize(results);
}

if (!existsSync(join(HERE, '../../../dist'))) throw new Error('build first: npm run build');
await finish(main);
