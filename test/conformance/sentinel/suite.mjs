/**
 * Runs Redis' Sentinel test suite (`./runtest-sentinel`), which starts five sentinels and five servers.
 *
 *    node test/conformance/sentinel/suite.mjs [--sentinel ours|real|alternate] [--server ours|real|alternate]
 *      [--unit 02,05] [--tls] [--update] [--show]
 *
 * Each unit gets new processes, because a failed check would otherwise fail the later units. With `alternate`, the
 * instances with an odd number are Debian's. ../unit-queue.mjs has more options.
 * The logs of a failed unit are kept in `build/sentinel/`. The baseline is `passing.txt` for every combination.
 *
 * Unit 02 reads the primary's port once. If a stall of more than two seconds causes another failover, it reports "Redis
 * slave 0 is replicating from wrong master", also with Redis alone. Look for a second +switch-master in the logs.
 */
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing, pathOf } from '../../../scripts/apt.mjs';
import { PROJECT } from '../../support/programs.mjs';
import { countNames, describeProblems, grown, readList, readReasons, writeList } from '../baseline.mjs';
import { endRuns, finish, runGroup } from '../harness.mjs';
import { generateCertificates, installWrapper, WRAPPERS } from '../server-wrapper.mjs';
import { getSuite, makeInstancesDir, replaceOnce } from '../suite.mjs';
import { queueOptions, runUnits, summarize } from '../unit-queue.mjs';
import { readInstances } from '../unit.mjs';

const BASELINE = join(import.meta.dirname, 'passing.txt');
const LIMIT_MS = 600_000;

const { values: options } = parseArgs({
  options: {
    sentinel: { type: 'string', default: 'ours' },
    server: { type: 'string', default: 'ours' },
    unit: { type: 'string', default: '' },
    ...queueOptions(1),
    tls: { type: 'boolean', default: false },
    update: { type: 'boolean', default: false },
    show: { type: 'boolean', default: false },
  },
});

/** Reserves a loopback port that closes every connection. It stands in for the suite's unreachable addresses. */
async function openDeadPort() {
  const listener = createServer((socket) => socket.destroy()).unref();
  await new Promise((resolve) => listener.listen(0, '127.0.0.1', resolve));
  return listener.address().port;
}

/** Prepares a work directory with a private copy of the suite, in which every address belongs to this run. */
function prepareWorkDir(tests, worker, deadPort) {
  const workDir = makeInstancesDir(tests, worker, 'sentinel');
  const at = (path) => join(workDir, 'tests', path);
  replaceOnce(at('sentinel/tests/includes/sentinel.conf'), '10.0.0.1 30000', `127.0.0.1 ${deadPort}`);
  replaceOnce(at('sentinel/tests/07-down-conditions.tcl'), '127.0.0.1 34567', `127.0.0.1 ${deadPort}`);
  replaceOnce(at('instances.tcl'), 'set ::global_config {}', 'set ::global_config {bind {127.0.0.1 -::1}}');
  // The harness allows five seconds for a start, which a busy machine can exceed.
  for (const path of [at('instances.tcl'), at('sentinel/tests/12-master-reboot.tcl')])
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('$port 100]', '$port 1200]'));
  installWrapper(workDir, options.server);
  installSentinelWrapper(workDir);
  if (options.tls) generateCertificates(workDir, tests);
  return workDir;
}

function installSentinelWrapper(workDir) {
  const ours = `exec '${process.execPath}' '${join(workDir, 'product/bin/sextet-sentinel.js')}' "$@"`;
  const real = `exec '${pathOf('redis-server')}' "$@" --sentinel`;
  const alternate = `case "$1" in sentinel_*[13579]/*) ${real} ;; esac\n${ours}`;
  const wrapper = join(workDir, 'src/redis-sentinel');
  writeFileSync(wrapper, `#!/bin/sh\n${{ ours, real, alternate }[options.sentinel]}\n`);
  chmodSync(wrapper, 0o755);
}

async function runUnit(workDir, unit) {
  const tmp = join(workDir, 'tests/sentinel/tmp');
  rmSync(tmp, { recursive: true, force: true });
  mkdirSync(tmp);
  const args = ['tests/sentinel/run.tcl', '--single', `${unit}.tcl`, '--dont-clean'];
  if (options.tls) args.push('--tls');
  const hear = options.show ? (chunk) => process.stderr.write(chunk) : undefined;
  const { text, seconds } = await runGroup('tclsh', args, { cwd: workDir, limitMs: LIMIT_MS, hear });
  const { passed, failed } = readInstances(text);
  if (failed.length === 0 && !text.includes('GOOD! No errors.'))
    failed.push({ name: 'outside of a check', why: text.slice(-600) });
  if (failed.length > 0) {
    const kept = join(PROJECT, 'build/sentinel', `${unit}-${Date.now()}`);
    cpSync(tmp, kept, { recursive: true });
    writeFileSync(join(kept, 'output.txt'), text);
  }
  // Some names contain the address of the promoted replica.
  const names = passed.map((name) => name.replace(/^New master \S+ /, 'New master '));
  return { unit: `sentinel/${unit}`, passed: names, failed, seconds };
}

async function main() {
  for (const kind of [options.sentinel, options.server])
    if (!WRAPPERS.includes(kind)) throw new Missing(`--sentinel and --server are one of ${WRAPPERS.join(', ')}`);
  const tests = getSuite();
  const units = readdirSync(join(tests, 'sentinel/tests'))
    .filter((name) => name.endsWith('.tcl') && options.unit.split(',').some((prefix) => name.startsWith(prefix)))
    .map((name) => name.slice(0, -'.tcl'.length))
    .sort();
  const baseline = readList(BASELINE);
  const lists = { baseline, retries: readReasons(join(import.meta.dirname, '..', 'retry.txt')) };
  const prepare = async (worker) => {
    const workDir = prepareWorkDir(tests, worker, await openDeadPort());
    return (unit) => runUnit(workDir, unit);
  };
  const results = await runUnits({ suite: 'redis-7.0 sentinel', units, options, lists, prepare });
  for (const line of results.flatMap(describeProblems)) console.log(line);
  if (options.update) {
    const passing = new Map(results.flatMap(({ unit, passed }) => [...countNames(unit, passed)]));
    writeList(BASELINE, grown(baseline, passing), ['Checks of the official Sentinel suite that pass.']);
  }
  return summarize(results);
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    process.exit(1);
  });

await finish(main);
