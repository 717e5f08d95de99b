/**
 * Compares the verdicts of `explore`, case by case, with those of redis-server behind a relay:
 * `node test/conformance/explore/run.mjs`.
 *
 * `--only` selects `ioredis`, `node-redis`, `redis-py` or `cluster`. `--cases N --seed S` selects N programs of each.
 * A case passes, fails an assertion (`wrong`), or ends with an error of the client (`error`).
 */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { createClient } from 'redis';
import sextet from '../../../lib/sextet.cjs';
import { expectSame } from '../../support/checks.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { installWheel, run } from '../installed.mjs';
import { fetchForNode } from '../packages/install.mjs';
import { sliceOf } from '../slice.mjs';
import { runSuites } from '../suites.mjs';
import { IOREDIS, NODE_REDIS, REDIS_PY, SEED } from './programs.mjs';
import { CLUSTER_FAULTS, searchCluster, searchServer } from './real.mjs';

const host = '127.0.0.1';
/** Long enough that a busy machine does not change a verdict. */
const timeoutMs = 60_000;
const CLUSTER_SAMPLE = IOREDIS.filter(({ name }) => /^(counter|transfer, (script|MULTI)|lock|queue)/.test(name));

const ignore = () => {};
const ioredis = ({ port }) => new Redis(port, host).on('error', ignore);
const ioredisCluster = ({ port, natMap }) => new Cluster([{ host, port }], { natMap }).on('error', ignore);
const nodeRedis = ({ port }) => createClient({ socket: { host, port } }).on('error', ignore).connect();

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

await runSuites('explore', ['redis-server', 'python3'], {
  ioredis: serverSuite('ioredis', IOREDIS, ioredis),
  'node-redis': serverSuite('node-redis', NODE_REDIS, nodeRedis),
  'redis-py': (checks, _, slice) => withTempDir((dir) => redisPy(checks, slice, dir)),
  cluster,
});
