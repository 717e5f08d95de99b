/**
 * Runs Redis' cluster test suite (`./runtest-cluster`), which starts, kills and restarts twenty servers.
 *
 *    node test/conformance/instances.mjs [--unit 02,10] [--server ours|real|alternate] [--update] [--show] [--keep]
 *
 * By default it runs the units on the baseline; `--update` runs all. Each unit gets new servers and a time limit,
 * because a failed test aborts the unit and a lost server would fail all later units. The baselines are
 * `passing-runtest-cluster.txt` and, for a mixed cluster, `…-alternate.txt`. `npm run conformance -- --cluster` calls
 * this runner. baseline.mjs defines what counts as a failure.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing, needPrograms } from '../../scripts/apt.mjs';
import { endRuns, finish, runGroup } from './harness.mjs';
import { installWrapper, WRAPPERS } from './server-wrapper.mjs';
import { countNames, describeProblems, grown, readList, readReasons, runWithRetries, writeList } from './baseline.mjs';
import { getSuite, makeWorkDir } from './suite.mjs';
import { readInstances } from './unit.mjs';

const HERE = import.meta.dirname;
const WORKER = 20;
const LIMIT_MS = 900_000;

const { values: options } = parseArgs({
  options: {
    unit: { type: 'string', default: '' },
    server: { type: 'string', default: 'ours' },
    worker: { type: 'string', default: String(WORKER) },
    update: { type: 'boolean', default: false },
    show: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  },
});

/** Unit 03 kills random nodes, so test names with a node number vary and are kept off the baselines. */
const isDrawn = (unit, name) => unit === 'cluster/03-failover-loop' && name.includes('#');

/** Prepares a work directory in which `tests/cluster` consists of symlinks and its own `tmp`. */
function layInstances(tests, number, kind) {
  const workDir = makeWorkDir(tests, number);
  const cluster = join(workDir, 'tests/cluster');
  rmSync(cluster, { force: true });
  mkdirSync(join(cluster, 'tmp'), { recursive: true });
  for (const name of readdirSync(join(tests, 'cluster')))
    if (name !== 'tmp') symlinkSync(join(tests, 'cluster', name), join(cluster, name));
  installWrapper(workDir, kind);
  return workDir;
}

async function runUnit(workDir, unit) {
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
  const retries = readReasons(join(HERE, 'retry.txt'));
  const results = [];
  for (const unit of units) {
    const run = () => runUnit(layInstances(tests, Number(options.worker), options.server), unit);
    const result = await runWithRetries({ baseline: list, retries }, run);
    results.push(result);
    const { failed, passed, seconds } = result;
    console.log(`${result.unit.padEnd(44)} ${passed.length} passed, ${failed.length} failed, ${seconds.toFixed(0)} s`);
    for (const { name, why } of failed)
      console.log(`    ${name}\n        ${why.trim().split('\n').slice(-6).join('\n        ')}`);
  }
  const kept = ({ unit, passed }) => passed.filter((name) => !isDrawn(unit, name));
  const passing = new Map(results.flatMap((result) => [...countNames(result.unit, kept(result))]));
  for (const line of results.flatMap(describeProblems)) console.log(line);
  if (options.update && options.server !== 'real')
    writeList(path, grown(list, passing), ['Checks of the official cluster suite that pass.']);
  const count = results.reduce((sum, { passed }) => sum + passed.length, 0);
  const failures = results.reduce((sum, { problems }) => sum + problems.length, 0);
  console.log(`${count} passed, ${failures} failed`);
  return failures === 0 ? 0 : 1;
}

if (!existsSync(join(HERE, '../../dist'))) throw new Error('build first: npm run build');
await finish(main);
