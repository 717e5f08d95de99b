/**
 * Runs the official Sentinel test suite (`./runtest-sentinel`), which starts five sentinels and five servers.
 *
 *    node test/conformance/sentinel/suite.mjs [--sentinel ours|real|alternate] [--server ours|real|alternate]
 *      [--profile redis-7.0|valkey-9|redis-8] [--unit 02,05] [--tls] [--update] [--show]
 *
 * Each unit gets new processes, because a failed check would otherwise fail the later units. With `alternate`, the
 * instances with an odd number are Debian's. ../official/unit-queue.mjs has more options.
 * Each profile has one baseline for every combination: `passing.txt` here, or `passing-sentinel.txt` in its directory.
 * `alternate` and `--tls` need the default profile.
 *
 * Unit 02 reads the primary's port once. If a stall of more than two seconds causes another failover, it reports "Redis
 * slave 0 is replicating from wrong master", also with Redis alone. Look for a second +switch-master in the logs.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { Missing } from '../../../scripts/apt.mjs';
import { serverCommand } from '../../support/programs.mjs';
import { countNames, describeProblems, grown, readList, reasonFor, writeList } from '../official/baseline.mjs';
import { findCrashReports } from '../official/crash-reports.mjs';
import { endRuns, finish, runGroup } from '../../support/harness.mjs';
import {
  allowSlowStarts,
  DEFAULT_PROFILE,
  familyOf,
  getSuiteOf,
  makeInstancesDir,
  profileListPath,
  readExcuses,
  selectUnits,
} from '../official/instance-suites.mjs';
import { SUITES } from '../official/profiles/suites.mjs';
import { generateCertificates } from '../official/server-wrapper.mjs';
import { replaceOnce } from '../official/suite.mjs';
import { queueOptions, runUnits, summarize } from '../official/unit-queue.mjs';
import { readInstances } from '../official/unit.mjs';

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: DEFAULT_PROFILE },
    sentinel: { type: 'string', default: 'ours' },
    server: { type: 'string', default: 'ours' },
    unit: { type: 'string', default: '' },
    ...queueOptions(1),
    tls: { type: 'boolean', default: false },
    update: { type: 'boolean', default: false },
    show: { type: 'boolean', default: false },
  },
});
const { profile } = options;
const isDefault = profile === DEFAULT_PROFILE;
const BASELINE = isDefault ? join(import.meta.dirname, 'passing.txt') : profileListPath(profile, 'passing-sentinel');

/** Reserves a loopback port that closes every connection. It stands in for the suite's unreachable addresses. */
async function openDeadPort() {
  const listener = createServer((socket) => socket.destroy()).unref();
  await new Promise((resolve) => listener.listen(0, '127.0.0.1', resolve));
  return listener.address().port;
}

/** Prepares a work directory with a private copy of the suite, in which every address belongs to this run. */
async function prepareWorkDir(tests, worker, deadPort) {
  const workDir = await makeInstancesDir(options, tests, worker, 'sentinel');
  const at = (path) => join(workDir, 'tests', path);
  replaceOnce(at('sentinel/tests/includes/sentinel.conf'), '10.0.0.1 30000', `127.0.0.1 ${deadPort}`);
  replaceOnce(at('sentinel/tests/07-down-conditions.tcl'), '127.0.0.1 34567', `127.0.0.1 ${deadPort}`);
  for (const name of readdirSync(at('sentinel/tests'))) {
    const path = at(`sentinel/tests/${name}`);
    if (name.endsWith('-reboot.tcl')) allowSlowStarts(path);
    // The other sentinels connect to the port that this unit announces.
    if (name.endsWith('-config-get.tcl')) writeFileSync(path, readFileSync(path, 'utf8').replaceAll('1234', deadPort));
  }
  await installSentinelWrapper(workDir);
  if (options.tls) generateCertificates(workDir, tests);
  return workDir;
}

async function installSentinelWrapper(workDir) {
  const compat = isDefault ? '' : ` --compat ${profile}`;
  const ours = `exec '${process.execPath}' '${join(workDir, 'product/bin/sextet-sentinel.js')}' "$@"${compat}`;
  const [program] = await serverCommand(SUITES[profile]?.server ?? 'real');
  const real = `exec '${program}' "$@" --sentinel`;
  const alternate = `case "$1" in sentinel_*[13579]/*) ${real} ;; esac\n${ours}`;
  const wrapper = join(workDir, `src/${familyOf(profile)}-sentinel`);
  writeFileSync(wrapper, `#!/bin/sh\n${{ ours, real, alternate }[options.sentinel]}\n`);
  chmodSync(wrapper, 0o755);
}

async function runUnit(workDir, unit, limitMs) {
  const tmp = join(workDir, 'tests/sentinel/tmp');
  rmSync(tmp, { recursive: true, force: true });
  mkdirSync(tmp);
  const args = ['tests/sentinel/run.tcl', '--single', `${basename(unit)}.tcl`, '--dont-clean'];
  if (options.tls) args.push('--tls');
  const hear = options.show ? (chunk) => process.stderr.write(chunk) : undefined;
  const { text, seconds, timedOut } = await runGroup('tclsh', args, { cwd: workDir, limitMs, hear });
  // Some names contain the address of the promoted replica.
  const { passed, failed } = readInstances(text.replace(/(?<=> New (master|primary)) \S+:\d+(?= )/g, ''));
  const crashReports = findCrashReports(unit, tmp);
  if (failed.length + crashReports.length === 0 && !text.includes('GOOD! No errors.'))
    failed.push({ name: 'outside of a check', why: text.slice(-600) });
  return { unit, passed, failed, crashReports, timedOut, seconds, logs: { dir: tmp, output: text } };
}

async function main() {
  if (options.tls && !isDefault) throw new Missing(`--tls needs the profile ${DEFAULT_PROFILE}`);
  const tests = getSuiteOf(profile, [options.sentinel, options.server]);
  const units = selectUnits(tests, 'sentinel', options.unit);
  const baseline = readList(BASELINE);
  const lists = { baseline, ...readExcuses(profile) };
  const prepare = async (worker) => {
    const workDir = await prepareWorkDir(tests, worker, await openDeadPort());
    return (unit, limitMs) => runUnit(workDir, unit, limitMs);
  };
  const results = await runUnits({ suite: `${profile} sentinel`, units, options, lists, prepare });
  for (const line of results.flatMap(describeProblems)) console.log(line);
  if (options.update) {
    const passing = results
      .flatMap(({ unit, passed }) => [...countNames(unit, passed)])
      .filter(([key]) => !reasonFor(lists.reasons ?? [], key));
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
