/**
 * Compares the verdicts of `explore`, case by case, with those of redis-server behind a relay:
 * `node test/integration/explore/run.mjs`.
 *
 * `--only` selects `ioredis`, `node-redis`, `redis-py`, `cluster`, `lasting`, `lasting-cluster`, `exec` or `alone`.
 * `--cases N --seed S` selects N programs of each.
 * A case passes, fails an assertion (`wrong`), or ends with an error of the client (`error`).
 */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import sextet from '../../../lib/sextet.cjs';
import { expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { installWheel, run } from '../installed.mjs';
import { fetchForNode } from '../packages/install.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { alone } from './alone.mjs';
import { ioredis, ioredisCluster, nodeRedis } from './clients.mjs';
import { fetchRateLimiters, ON_CLUSTER, ON_SERVER } from './lasting-programs.mjs';
import { IOREDIS, NODE_REDIS, REDIS_PY, SEED } from './programs.mjs';
import { CLUSTER_FAULTS, searchCluster, searchServer } from './real.mjs';
import { realCluster, realServer, searchLasting } from './real-lasting.mjs';

/** Long enough that a busy machine does not change a verdict. */
const timeoutMs = 60_000;
const CLUSTER_SAMPLE = IOREDIS.filter(({ name }) => /^(counter|transfer, (script|MULTI)|lock|queue)/.test(name));

/** The programs that need no `inspect`, which another process lacks. */
const EXEC_SAMPLE = /rate-limit|one retry|^(silence|dead-primary): ioredis$|MGET/;

const testOf = (program, connect) => async (target) => {
  const client = await connect(target);
  await program.run(client, target.inspect).finally(() => client.disconnect());
};

async function searchSextet(handle, test, options) {
  const target = { port: (handle.nodes?.[0] ?? handle).port, inspect: (...args) => handle.command(...args) };
  try {
    for (const command of SEED) await handle.command(...command);
    return await sextet.explore(handle, () => test(target), { timeoutMs, ...options });
  } catch (error) {
    if (!error.failures?.length) throw error;
    return { failures: error.failures };
  } finally {
    await handle.close();
  }
}

function verdictsOf({ failures = [] }) {
  const verdicts = failures.map((each) => `${each.case} ${each.error.name === 'AssertionError' ? 'wrong' : 'error'}`);
  return verdicts.sort().join(', ') || 'all pass';
}

function compare(ours, real) {
  expectSame(verdictsOf(ours), verdictsOf(real), 'sextet (found) differs from Redis (expected)');
  if (!ours.failures) expectSame(ours.commands, real.commands, 'the number of commands differs');
  return `${real.cases} cases; ${verdictsOf(real)}`;
}

async function checkOnServer(program, ours, test) {
  const real = await searchServer(test);
  expectSame(real.failures.length === 0, program.isRight, 'whether the program survives on Redis');
  return compare(ours, real);
}

const serverSuite = (title, programs, connect) => async (checks, _, slice) => {
  fetchForNode();
  checks.heading(title);
  for (const program of sliceOf(programs, slice))
    await checks.check(program.name, async () => {
      const test = testOf(program, connect);
      return checkOnServer(program, await searchSextet(await sextet.startServer(), test), test);
    });
};

async function redisPy(checks, slice, dir) {
  checks.heading('redis-py');
  await installWheel(dir);
  for (const name of ['programs.py', 'test_search.py']) cpSync(join(import.meta.dirname, name), join(dir, name));
  const python = (args, variables) => run(dir, join(dir, 'venv/bin/python'), args, { variables });
  for (const program of sliceOf(REDIS_PY, slice))
    await checks.check(program.name, async () => {
      await python(['-m', 'pytest', 'test_search.py'], { PROGRAM: program.name, SEED: JSON.stringify(SEED) });
      const ours = JSON.parse(readFileSync(join(dir, 'result.json'), 'utf8'));
      return checkOnServer(program, ours, async ({ port }) => {
        const name = (await python(['programs.py', program.name, String(port)])).trim();
        if (name !== '') throw Object.assign(new Error(`${program.name} failed`), { name });
      });
    });
}

async function cluster(checks, _, slice) {
  checks.heading('ioredis on a cluster');
  for (const program of sliceOf(CLUSTER_SAMPLE, slice))
    await checks.check(program.name, async () => {
      // The other faults need a write or a key, which the relay cannot recognize inside a transaction.
      const faults = program.name.includes('MULTI') ? ['failover'] : Object.keys(CLUSTER_FAULTS);
      const test = testOf(program, ioredisCluster);
      const ours = await searchSextet(await sextet.startCluster({ replicas: 1 }), test, { faults });
      return compare(ours, await searchCluster(test, faults));
    });
}

const lastingSuite = (title, programs, startOurs, startReal) => async (checks, _, slice) => {
  fetchForNode();
  fetchRateLimiters();
  checks.heading(`Lasting faults on ${title}`);
  for (const program of sliceOf(programs, slice))
    await checks.check(program.name, async () => {
      const test = testOf(program, program.connect);
      // Both searches mostly wait.
      const [ours, real] = await Promise.all([
        searchSextet(await startOurs(), test, { faults: [program.fault] }),
        searchLasting(test, program.fault, startReal),
      ]);
      const verdicts = compare(ours, real);
      expectSame(real.failures.length === 0, program.isRight, `whether the program survives on Redis (${verdicts})`);
      const errors = [real, ours].flatMap(({ failures }) => failures?.[0]?.error.message.slice(0, 80) ?? []);
      return [verdicts, ...new Set(errors)].join('; ');
    });
};

/** Each case is a new process. An exit code does not tell `wrong` from `error`, so only the cases are compared. */
async function exec(checks, _, slice) {
  fetchRateLimiters();
  checks.heading('Lasting faults in sextet exec');
  const programs = [...ON_SERVER, ...ON_CLUSTER].filter(({ name }) => EXEC_SAMPLE.test(name));
  for (const program of sliceOf(programs, slice))
    await checks.check(program.name, async () => {
      const { name, fault, connect } = program;
      const [start, flags] = ON_CLUSTER.includes(program)
        ? [realCluster, ['--cluster', '--replicas=1']]
        : [realServer, []];
      const child = [process.execPath, join(import.meta.dirname, 'child.mjs'), name];
      const args = [
        join(PROJECT, 'bin/sextet.js'),
        'exec',
        ...flags,
        '--explore',
        '--explore-faults',
        fault,
        '--',
        ...child,
      ];
      const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 });
      const output = stdout + stderr;
      const report = output.slice(output.search(/ ran \d+ case/)).replace(/^Note: .*/gm, '');
      const failed = new Set(report.match(/[a-z-]+@\d+/g));
      const real = await searchLasting(testOf(program, connect), fault, start);
      expectSame([...failed].sort().join(), real.failures.map((each) => each.case).join(), output);
      expectSame(status === 0, program.isRight, output);
      return verdictsOf(real);
    });
}

await runSuites('explore', ['redis-server', 'python3'], {
  ioredis: serverSuite('ioredis', IOREDIS, ioredis),
  'node-redis': serverSuite('node-redis', NODE_REDIS, nodeRedis),
  'redis-py': (checks, _, slice) => withTempDir((dir) => redisPy(checks, slice, dir)),
  cluster,
  lasting: lastingSuite('a server', ON_SERVER, () => sextet.startServer(), realServer),
  'lasting-cluster': lastingSuite('a cluster', ON_CLUSTER, () => sextet.startCluster({ replicas: 1 }), realCluster),
  exec,
  alone,
});
