/**
 * Checks popular packages that depend on Redis: `node test/integration/packages/run.mjs`.
 *
 * Each program exercises one package, including rare events: a worker dies during a job, a server goes down, a replica
 * takes over. Each program gets new servers. Those that support clusters run again in the `cluster` suite, on six
 * shared nodes. The `proxy` suite runs those whose keys fit a cluster through `sextet proxy`, as standalone clients.
 *
 * `check-commands` and `check-jobs` compare the verdicts of the cluster check with real clusters.
 *
 * `--only redlock,cluster` selects suites. `--server real` runs against Redis, to validate the checks themselves. The
 * first run installs the packages from npm and PyPI (`install.mjs`).
 */
import { startCluster } from '../../support/cluster.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { endRuns, runGroup } from '../../support/harness.mjs';
import { runSuites } from '../../support/suites.mjs';
import { checkCommands } from './check-commands.mjs';
import { checkJobs } from './check-jobs.mjs';
import { fetchForNode, fetchForPython, PYTHON_DIR } from './install.mjs';

// biome-ignore format: a table
const PROGRAMS = [
  // name          program             servers  cluster support
  ['bullmq',       'bullmq.mjs',       1,       true],
  ['bull',         'bull.mjs',         1,       false],
  ['bee-queue',    'bee-queue.mjs',    1,       false],
  ['redlock',      'redlock.mjs',      3,       false],
  ['rate-limiter', 'rate-limiter.mjs', 1,       true],
  ['socket-io',    'socket-io.mjs',    1,       true],
  ['celery',       'celery_jobs.py',   1,       false],
  ['rq',           'rq_jobs.py',       1,       false],
  ['django',       'django_jobs.py',   1,       false],
];

const PROGRAM_LIMIT_MS = 120_000;
const NODE_TIMEOUT_MS = 5_000;

async function checkStandalone(checks, kind, program, count) {
  const servers = await Promise.all(Array.from({ length: count }, () => startServer({ kind })));
  await runProgram(checks, program, ['alone', ...servers.map(({ port }) => port)]).finally(stopAll);
}

function checkInCluster(checks, kind, usesProxy) {
  return withTempDir((folder) => checkAll(checks, kind, folder, usesProxy).finally(stopAll));
}

async function checkAll(checks, kind, folder, usesProxy) {
  const { nodes } = await startCluster({ replicas: 1, kind, dir: folder, nodeTimeoutMs: NODE_TIMEOUT_MS });
  const proxy = usesProxy ? await startProxy(nodes[0].port, ['--enable-cross-slot']) : null;
  const target = proxy === null ? ['cluster', nodes[0].port] : ['alone', proxy.port];
  for (const [, program, , knowsClusters] of PROGRAMS) if (knowsClusters) await runProgram(checks, program, target);
}

/** Runs a program, forwards its output, and adds its totals to `checks`. */
async function runProgram(checks, program, sim) {
  const isPython = program.endsWith('.py');
  if (isPython) fetchForPython();
  else fetchForNode();
  checks.heading([program, ...sim].join(' '));
  const { text, timedOut } = await runGroup(isPython ? 'python3' : process.execPath, [program, ...sim.map(String)], {
    cwd: import.meta.dirname,
    env: { ...process.env, PYTHONPATH: PYTHON_DIR, PYTHONDONTWRITEBYTECODE: 'yes' },
    limitMs: PROGRAM_LIMIT_MS,
  });
  const [sum, passed, failed] = /^(\d+) passed, (\d+) failed$/m.exec(text) ?? [];
  if (sum === undefined)
    throw new Error(`${program} ${timedOut ? 'was not done in time' : 'ended too early'}\n${text}`);
  checks.say(text.replace(sum, '').trimEnd());
  checks.passed += Number(passed);
  checks.failed += Number(failed);
}

const alone = PROGRAMS.map(([name, program, servers]) => {
  return [name, (checks, kind) => checkStandalone(checks, kind, program, servers)];
});

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('packages', ['redis-server', 'redis-cli'], {
  ...Object.fromEntries(alone),
  cluster: (checks, kind) => checkInCluster(checks, kind, false),
  proxy: (checks, kind) => checkInCluster(checks, kind, true),
  'check-commands': checkCommands,
  'check-jobs': checkJobs,
});
