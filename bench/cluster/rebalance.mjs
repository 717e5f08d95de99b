/**
 * The time of `sextet rebalance` onto a fourth primary, on new sextet nodes, beside `redis-cli --cluster rebalance` on
 * new nodes of Redis 7.0. It includes the start of each tool.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { run, withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { formCluster, startNodes } from '../../test/support/cluster.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';

const CASES = { 'rebalance few keys': 1000, 'rebalance many keys': 300_000 };
const TOOLS = {
  ours: (address) => [process.execPath, [join(PROJECT, 'bin', 'sextet.js'), 'rebalance', address]],
  real: (address) => ['redis-cli', ['--cluster', 'rebalance', address, '--cluster-use-empty-masters']],
};

function timeOnce(kind, keys) {
  return withTempDir(async (dir) => {
    const started = await startNodes(Array(4).fill({}), { kind, dir });
    const shards = started.map((node) => [node]);
    const { nodes } = await formCluster(shards, { owners: 3 });
    const client = new Cluster([{ host: '127.0.0.1', port: nodes[0].port }]);
    for (let first = 0; first < keys; first += 1000)
      await Promise.all(Array.from({ length: 1000 }, (_, i) => client.set(`key:${first + i}`, 'x'.repeat(100))));
    client.disconnect();
    const startedAt = performance.now();
    const { code } = await run(...TOOLS[kind](`127.0.0.1:${nodes[0].port}`), { cwd: dir });
    const ms = performance.now() - startedAt;
    assert.equal(code, 0);
    assert((await nodes[3].call('DBSIZE')) > keys / 5);
    await Promise.all(nodes.map((node) => node.kill()));
    return ms;
  });
}

export async function measureRebalance({ rounds }, verdicts) {
  const results = {};
  console.log('\nrebalance onto a fourth primary, in seconds');
  for (const [name, keys] of Object.entries(CASES)) {
    const times = { ours: [], real: [] };
    for (let round = 0; round < rounds; round++)
      for (const kind of Object.keys(times)) times[kind].push(await timeOnce(kind, keys));
    const [ours, real] = [median(times.ours) / 1000, median(times.real) / 1000];
    const verdict = verdicts.judge(name, '', ours / real);
    console.log(`${keys} keys: sextet ${fixed(ours)}, redis-cli ${fixed(real)}: ${fixed(ours / real)} ${verdict}`);
    results[keys] = { ours, real };
  }
  return results;
}
