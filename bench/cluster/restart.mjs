/**
 * The time of `sextet up --detach` on the directory of a stopped cluster, beside six nodes of Redis 7.0 from their
 * spawn until all report `cluster_state:ok`. Both have an AOF and 1,000 keys.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { run, withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { callOnce } from '../../test/support/client.mjs';
import { startCluster } from '../../test/support/cluster.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { until } from '../../test/support/until.mjs';
import { freeRange, NODES } from './cluster.mjs';
import { fixed, median } from '../numbers.mjs';
import { withVariable } from '../server/start.mjs';

const KEYS = 1000;

async function fill(port) {
  const client = new Cluster([{ host: '127.0.0.1', port }]);
  await Promise.all(Array.from({ length: KEYS }, (_, i) => client.set(`key:${i}`, 'x'.repeat(100))));
  client.disconnect();
}

async function areOk(ports) {
  const infos = await Promise.all(ports.map((port) => callOnce(port, 'CLUSTER', 'INFO')));
  return infos.every((info) => String(info).includes('cluster_state:ok'));
}

async function timeRounds(rounds, stop, start) {
  const times = [];
  for (let round = 0; round < rounds; round++) {
    await stop();
    const startedAt = performance.now();
    await start();
    times.push(performance.now() - startedAt);
  }
  return median(times);
}

async function timeOurs(rounds, dir) {
  const sextet = async (...args) => {
    const result = await run(process.execPath, [join(PROJECT, 'bin', 'sextet.js'), ...args], { cwd: dir });
    assert.equal(result.code, 0, JSON.stringify(result));
  };
  const first = await freeRange();
  const [up, down] = [() => sextet('up', '--detach', '--port', String(first)), () => sextet('down')];
  await up();
  try {
    await fill(first);
    const ms = await timeRounds(rounds, down, up);
    assert(await areOk(Array.from({ length: NODES }, (_, i) => first + i)));
    return ms;
  } finally {
    await down();
  }
}

async function timeReal(rounds, dir) {
  const { nodes } = await startCluster({ replicas: 1, kind: 'real', dir, config: { appendonly: 'yes' } });
  const stop = () => Promise.all(nodes.map((node) => node.server.stop()));
  const start = async () => {
    await Promise.all(nodes.map((node) => node.start()));
    await until(() => areOk(nodes.map(({ port }) => port)), { intervalMs: 10 });
  };
  try {
    await fill(nodes[0].port);
    return await timeRounds(rounds, stop, start);
  } finally {
    await stop();
  }
}

export async function measureRestart({ rounds }, verdicts) {
  const ours = await withVariable('NODE_EXTRA_CA_CERTS', undefined, () => withTempDir((dir) => timeOurs(rounds, dir)));
  const real = await withTempDir((dir) => timeReal(rounds, dir));
  const verdict = verdicts.judge('cluster restart', '', ours / real);
  console.log('\nrestart of six nodes');
  console.log(`  sextet up ${fixed(ours, 0)} ms, redis ${fixed(real, 0)} ms: ${fixed(ours / real)} ${verdict}`);
  return { ours, real };
}
