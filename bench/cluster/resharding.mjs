/**
 * The times of `redis-cli --cluster` on new nodes, beside Redis 7.0. As in the tutorials, six nodes with an AOF form a
 * cluster, and then give a quarter of their slots to a seventh.
 */
import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { addressOf, manageOk } from '../../test/conformance/cluster/managed.mjs';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { startNodes, untilAgreed } from '../../test/support/cluster.mjs';
import { cpuTicks } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed, median } from '../numbers.mjs';

const KEY_COUNTS = [1000, 300_000];
const TICKS_PER_SECOND = 100;

async function fill(nodes, keys) {
  const client = new Cluster([{ host: '127.0.0.1', port: nodes[0].port }]);
  for (let first = 0; first < keys; first += 1000)
    await Promise.all(Array.from({ length: 1000 }, (_, i) => client.set(`key:${first + i}`, 'x'.repeat(100))));
  client.disconnect();
  const isLinked = async (node) => (await node.field('replication', 'master_link_status')) !== 'down';
  for (const node of nodes) await until(() => isLinked(node));
}

/** Returns the seconds of each command, and as `CPU` those that all nodes spend on the rebalance. */
export function timeCommands(keys, options) {
  return withTempDir(async (dir) => {
    const nodes = await startNodes(Array(7).fill({}), { ...options, dir, config: { appendonly: 'yes' } });
    const [six, added, entry] = [nodes.slice(0, 6), nodes[6], addressOf(nodes[0])];
    const cpuSeconds = () => nodes.reduce((sum, { server }) => sum + cpuTicks(server.pid), 0) / TICKS_PER_SECOND;
    const seconds = {};
    const time = async (command, ...args) => {
      const startedAt = performance.now();
      await manageOk([command, ...args]);
      seconds[command] = (performance.now() - startedAt) / 1000;
    };
    await time('create', ...six.map(addressOf), '--cluster-replicas', '1', '--cluster-yes');
    await untilAgreed(six);
    await fill(six, keys);
    await time('check', entry);
    await time('add-node', addressOf(added), entry);
    await untilAgreed(nodes);
    const cpuBefore = cpuSeconds();
    await time('rebalance', entry, '--cluster-use-empty-masters');
    seconds.CPU = cpuSeconds() - cpuBefore;
    assert((await added.call('DBSIZE')) > keys / 5);
    await untilAgreed(nodes);
    await time('del-node', entry, nodes[5].id);
    await Promise.all(nodes.map(({ server }) => server.stop()));
    return seconds;
  });
}

export async function measureResharding({ rounds }, verdicts) {
  const results = {};
  for (const keys of KEY_COUNTS) {
    const runs = { ours: [], real: [] };
    for (let round = 0; round < rounds; round++)
      for (const kind of Object.keys(runs)) runs[kind].push(await timeCommands(keys, { kind }));
    console.log(`\nredis-cli --cluster with ${keys} keys, in seconds`);
    results[keys] = {};
    for (const name of Object.keys(runs.ours[0])) {
      const [ours, real] = Object.values(runs).map((all) => median(all.map((seconds) => seconds[name])));
      const verdict = name === 'rebalance' ? verdicts.judge('resharding', `${keys} keys`, ours / real) : '';
      console.log(`${name.padEnd(10)} sextet ${fixed(ours)}, Redis ${fixed(real)}: ${fixed(ours / real)} ${verdict}`);
      results[keys][name] = { ours, real };
    }
  }
  return results;
}
