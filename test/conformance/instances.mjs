/**
 * Runs Redis' cluster test suite (`./runtest-cluster`), which starts, kills and restarts twenty servers.
 *
 *    node test/conformance/instances.mjs [--unit 02,10] [--server ours|real|alternate] [--update] [--show] [--keep]
 *
 * By default it runs the units on the baseline; `--update` runs all. Each unit gets new servers and a time limit,
 * because a failed test aborts the unit and a lost server would fail all later units. The baselines are
 * `passing-runtest-cluster.txt` and, for a mixed cluster, `…-alternate.txt`. `npm run conformance -- --cluster` calls
 * this runner. baseline.mjs defines what counts as a failure, and unit-queue.mjs has more options.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing, needPrograms } from '../../scripts/apt.mjs';
import { endRuns, finish, runGroup } from './harness.mjs';
import { installWrapper, WRAPPERS } from './server-wrapper.mjs';
import { countNames, describeProblems, grown, readList, readReasons, writeList } from './baseline.mjs';
import { getSuite, makeInstancesDir } from './suite.mjs';
import { queueOptions, runUnits, summarize } from './unit-queue.mjs';
import { readInstances } from './unit.mjs';

const HERE = import.meta.dirname;
const LIMIT_MS = 900_000;

const { values: options } = parseArgs({
  options: {
    unit: { type: 'string', default: '' },
    server: { type: 'string', default: 'ours' },
    ...queueOptions(1),
    update: { type: 'boolean', default: false },
    show: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  },
});

/** Unit 03 kills random nodes, so test names with a node number vary and are kept off the baselines. */
const isDrawn = (unit, name) => unit === 'cluster/03-failover-loop' && name.includes('#');

async function runUnit(tests, worker, unit) {
  const workDir = makeInstancesDir(tests, worker, 'cluster');
  installWrapper(workDir, options.server);
  const args = ['tests/cluster/run.tcl', '--single', `${unit}.tcl`, ...(options.keep ? ['--dont-clean'] : [])];
  const hear = options.show ? (chunk) => process.stderr.write(chunk) : undefined;
  const { text, seconds } = await runGroup('tclsh', args, { cwd: workDir, limitMs: LIMIT_MS, hear });
  return { unit: `cluster/${unit}`, ...readInstances(text), seconds };
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    process.exit(1);
  });

async function main() {
  if (!WRAPPERS.includes(options.server)) throw new Missing(`--server is one of ${WRAPPERS.join(', ')}`);
  needPrograms('redis-server', 'redis-cli', 'tclsh');
  const tests = getSuite();
  const known = readdirSync(join(tests, 'cluster/tests'))
    .filter((name) => name.endsWith('.tcl'))
    .map((name) => name.slice(0, -'.tcl'.length))
    .sort();
  const path = join(HERE, `passing-runtest-cluster${options.server === 'alternate' ? '-alternate' : ''}.txt`);
  const list = options.server === 'real' ? new Map() : readList(path);
  const listed = (unit) => [...list.keys()].some((name) => name.startsWith(`cluster/${unit} :: `));
  const wanted = (unit) => options.unit.split(',').some((prefix) => unit.startsWith(prefix));
  const units = known.filter(options.unit !== '' ? wanted : options.update ? () => true : listed);
  const lists = { baseline: list, retries: readReasons(join(HERE, 'retry.txt')) };
  const prepare = (worker) => (unit) => runUnit(tests, worker, unit);
  const results = await runUnits({ suite: 'redis-7.0 cluster', units, options, lists, prepare });
  for (const { name, why } of results.flatMap(({ failed }) => failed))
    console.log(`    ${name}\n        ${why.trim().split('\n').slice(-6).join('\n        ')}`);
  const kept = ({ unit, passed }) => passed.filter((name) => !isDrawn(unit, name));
  const passing = new Map(results.flatMap((result) => [...countNames(result.unit, kept(result))]));
  for (const line of results.flatMap(describeProblems)) console.log(line);
  if (options.update && options.server !== 'real')
    writeList(path, grown(list, passing), ['Checks of the official cluster suite that pass.']);
  return summarize(results);
}

if (!existsSync(join(HERE, '../../dist'))) throw new Error('build first: npm run build');
await finish(main);
