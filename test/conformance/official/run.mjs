/**
 * `npm run conformance`: runs the official test suite of Redis 7.0.15 against sextet and checks the baselines.
 *
 * By default the suite runs in its external mode, with a new server for each unit. The run fails if a test fails or is
 * missing without a listed reason; baseline.mjs describes the lists. unit-queue.mjs has more options.
 *
 *    --unit a,b          only these units             --except a,b         all units but these
 *    --update            adds new names to the list   --server real|ours   `real` is Debian's redis-server
 *    --cluster-mode      external mode with one cluster node that serves all slots
 *    --spawned           the suite starts its own servers: replication, restarts, config files, signals
 *    --tls               with --spawned: TLS everywhere, as in `./runtest --tls`. Needs openssl and tcl-tls
 *    --cluster           only `./runtest-cluster`, with sextet alone and mixed with redis-server (instances.mjs)
 *    --json              prints the results as JSON   --failures           prints the message of each failed test
 *    --causes            groups the failures by their message
 *    --no-skip           also runs skipped tests      --command "node x.js {conf}"   another server
 *
 * SIGTERM stops the units that are running and starts no others. Their tests count as failed.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Missing } from '../../../scripts/apt.mjs';
import { parseCommandLine } from '../../../scripts/command-line.mjs';
import { printSummary } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { crashReportsIn, findCrashReports } from './crash-reports.mjs';
import { endRuns, finish } from '../../support/harness.mjs';
import { generateCertificates, installWrapper } from './server-wrapper.mjs';
import {
  countNames,
  describeProblems,
  grown,
  readList,
  readReasons,
  reasonFor,
  unitOf,
  writeList,
} from './baseline.mjs';
import { getSuite, makeWorkDir, unitsOf } from './suite.mjs';
import { printCauses, printFailures, printTable } from './table.mjs';
import { queueOptions, runUnits, summarize } from './unit-queue.mjs';
import { runUnit } from './unit.mjs';

const HERE = import.meta.dirname;

/** The configuration that Redis' own CI uses for external mode. */
const CONFIG = {
  'enable-protected-configs': 'yes',
  'enable-debug-command': 'yes',
  'enable-module-command': 'yes',
};
const CLUSTER_CONFIG = { 'cluster-enabled': 'yes', 'cluster-config-file': 'nodes.conf' };

const INSTANCES_LIMIT_MS = 7_200_000;
/** The suite does not define this test in TLS mode. */
const TEST_WITHOUT_TLS = 'integration/redis-cli :: Non-interactive non-TTY CLI: ASK redirect test';
/** This unit is tagged tls:skip. */
const UNIT_WITHOUT_TLS = 'unit/cluster';
const MAX_REPORTED = 60;

const { values: options } = parseCommandLine(import.meta.filename, {
  options: {
    unit: { type: 'string' },
    except: { type: 'string' },
    server: { type: 'string', default: 'ours' },
    command: { type: 'string' },
    ...queueOptions(2),
    'cluster-mode': { type: 'boolean', default: false },
    spawned: { type: 'boolean', default: false },
    tls: { type: 'boolean', default: false },
    cluster: { type: 'boolean', default: false },
    update: { type: 'boolean', default: false },
    failures: { type: 'boolean', default: false },
    causes: { type: 'boolean', default: false },
    'no-skip': { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const isOurs = options.server === 'ours';
const mode = options['cluster-mode'] ? '-cluster' : options.spawned ? '-spawned' : '';
const PASSING = join(HERE, `passing${mode}.txt`);
const REAL = join(HERE, `real${mode}.txt`);

/** Set by SIGTERM. */
let isOver = false;

/** Runs one unit in a work directory, against a new server. */
async function runFresh(unit, limitMs, workDir, worker, skips) {
  if (isOver)
    return {
      unit,
      passed: [],
      failed: [],
      skipped: [],
      ignored: [],
      ending: 'not started because of SIGTERM',
      seconds: 0,
    };
  if (options.spawned) return runSpawned(unit, limitMs, workDir, worker, skips);
  const dir = join(workDir, 'server');
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir);
  const config = options['cluster-mode'] ? { ...CONFIG, ...CLUSTER_CONFIG } : CONFIG;
  const server = await startServer({
    kind: isOurs ? 'ours' : 'real',
    dir,
    config: { ...config, logfile: join(dir, 'log.txt'), loglevel: 'notice' },
    command: options.command?.split(' '),
  });
  try {
    if (options['cluster-mode']) await takeAllSlots(server.port);
    const result = await runUnit({
      workDir,
      unit,
      port: server.port,
      worker,
      limitMs,
      skip: skips.filter((skip) => skip.unit === unit).map((skip) => skip.name),
      flags: options['cluster-mode'] ? ['--cluster-mode'] : [],
    });
    const loss = server.hasExited() && {
      ending: `the server ended: ${server.logTail()}\n${result.ending}`,
      hasCrashed: true,
    };
    await server.stop();
    const crashReports = [...findCrashReports(unit, dir), ...crashReportsIn(unit, "the server's output", server.log())];
    const logs = { dir, output: `${result.logs.output}\nThe server's output:\n${server.log()}` };
    return { unit, ...result, ...loss, crashReports, logs };
  } finally {
    await server.stop();
  }
}

/** Runs one unit in spawned mode, where the harness starts a server for each block of tests. */
async function runSpawned(unit, limitMs, workDir, worker, skips) {
  const result = await runUnit({
    workDir,
    unit,
    port: 0,
    worker,
    limitMs,
    skip: skips.filter((skip) => skip.unit === unit).map((skip) => skip.name),
    flags: options.tls ? ['--tls'] : [],
  });
  return { unit, ...result };
}

function runAll(units, skips, lists, tests) {
  const prepare = (worker) => {
    const workDir = makeWorkDir(tests, worker.number);
    if (options.spawned) installWrapper(workDir, isOurs ? 'ours' : 'real');
    if (options.tls) generateCertificates(workDir, tests);
    return (unit, limitMs) => runFresh(unit, limitMs, workDir, worker, skips);
  };
  return runUnits({ suite: `redis-7.0 ${options.spawned ? 'spawned' : 'external'}`, units, options, lists, prepare });
}

async function takeAllSlots(port) {
  await callOnce(port, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  await until(async () => (await callOnce(port, 'CLUSTER', 'INFO')).includes('cluster_state:ok'));
}

/** Runs `./runtest-cluster` twice: with sextet only, and with a mix of sextet and Redis. */
async function runInstances() {
  let [passed, failed] = [0, 0];
  for (const server of ['ours', 'alternate']) {
    const args = [join(HERE, 'instances.mjs'), '--server', server];
    for (const name of ['update', 'time']) if (options[name]) args.push(`--${name}`);
    for (const name of ['unit', 'jobs', 'shard', 'limit', 'times'])
      if (options[name]) args.push(`--${name}`, options[name]);
    const result = await runChild(args, INSTANCES_LIMIT_MS);
    passed += result.passed;
    failed += result.failed;
  }
  printSummary(passed, failed);
  return process.exitCode;
}

async function main() {
  if (options.cluster) return runInstances();
  const tests = getSuite();
  const baseline = readList(isOurs ? PASSING : REAL);
  const reference = readList(REAL);
  const skips = options['no-skip']
    ? []
    : readReasons(join(HERE, options.spawned ? 'skip-spawned.txt' : 'skip.txt')).filter(
        (skip) => isOurs || skip.reason.startsWith('both:'),
      );
  const reasons = [...readReasons(join(HERE, 'missing.txt')), ...skips];
  if (options.tls) for (const list of [baseline, reference]) list.delete(TEST_WITHOUT_TLS);
  if (options.tls) for (const key of baseline.keys()) if (unitOf(key) === UNIT_WITHOUT_TLS) baseline.delete(key);
  const units = selectUnits(unitsOf(tests));
  const results = await runAll(units, skips, { baseline, reference, reasons, skips }, tests);

  if (options.json) console.log(JSON.stringify(results));
  else printTable(results, reference);
  if (options.failures) printFailures(results);
  if (options.causes) printCauses(results);
  const lines = results.flatMap(describeProblems);
  for (const line of lines.slice(0, MAX_REPORTED)) console.log(line);
  if (lines.length > MAX_REPORTED) console.log(`and ${lines.length - MAX_REPORTED} more`);
  if (!options.tls) reportNewNames(results, baseline, isOurs ? reasons : []);

  return summarize(results);
}

function selectUnits(known) {
  const only = options.unit?.split(',') ?? known;
  const except = options.except?.split(',') ?? [];
  const unknown = [...only, ...except].filter((unit) => !known.includes(unit));
  if (unknown.length > 0) throw new Missing(`the suite has no unit ${unknown.join(', ')}`);
  return only.filter((unit) => !except.includes(unit) && !(options.tls && unit === UNIT_WITHOUT_TLS));
}

/** Counts passing tests that are not on the baseline, and adds them with `--update` unless they have a reason. */
function reportNewNames(results, baseline, reasons) {
  const added = results
    .flatMap(({ unit, passed }) => [...countNames(unit, passed)])
    .filter(([key, times]) => times > (baseline.get(key) ?? 0) && reasonFor(reasons, key) === undefined);
  console.log(`${added.length} new${added.length > 0 && !options.update ? ' (--update adds them)' : ''}`);
  const title = `Tests of the official suite that pass${isOurs ? '' : ' with redis-server'}.`;
  if (options.update) writeList(isOurs ? PASSING : REAL, grown(baseline, added), [title]);
}

/** A missing summary line counts as one failure. */
async function runChild(words, limitMs) {
  if (isOver) return { passed: 0, failed: 1 };
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const timer = setTimeout(() => child.kill('SIGTERM'), limitMs);
  let text = '';
  child.stdout.on('data', (chunk) => {
    text += chunk;
    process.stdout.write(chunk);
  });
  await new Promise((resolve) => child.once('close', resolve));
  clearTimeout(timer);
  const [, passed, failed] = /(\d+) passed, (\d+) failed\s*$/.exec(text) ?? [null, 0, 1];
  return { passed: Number(passed), failed: Number(failed) };
}

process.once('SIGINT', () => {
  endRuns();
  void stopAll().then(() => process.exit(130));
});
process.once('SIGTERM', () => {
  isOver = true;
  endRuns();
});
await finish(main, stopAll);
