/**
 * The time to migrate 4,096 slots atomically while redis-benchmark writes to the cluster, beside Valkey 9.1. Each round
 * moves the slots to the second of two primaries and back. The first use downloads Valkey.
 */
import { spawn } from 'node:child_process';
import { migrate, startMixedCluster } from '../../test/conformance/cluster/modern/mixed-cluster.mjs';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { untilAgreed } from '../../test/support/cluster.mjs';
import { encode } from '../../test/support/resp.mjs';
import { fixed, median, thousands } from '../numbers.mjs';

const SLOTS = 4096;
const VALUE = 'x'.repeat(100);
const BATCH = 10_000;
/** Hash tags of slot 3300, which migrates, and of slot 7365, which stays. */
const TAGS = ['b', 'c'];

/** Sends every key to the first primary, which stores those of its own half. One key in ten is a small hash. */
async function fill(node, keys) {
  for (let first = 0; first < keys; first += BATCH) {
    const commandOf = (i) =>
      i % 10 === 0 ? encode('HSET', `key:${i}`, 'a', VALUE, 'b', i) : encode('SET', `key:${i}`, VALUE);
    await node.client.exchange(Buffer.concat(Array.from({ length: BATCH }, (_, i) => commandOf(first + i))));
  }
}

/**
 * Writes to a slot that stays. redis-benchmark ends at its first MOVED, so the load on the migrating slot ends there.
 */
function startLoad(node, tag) {
  const args = ['-p', node.port, '-c', 25, '-n', 2e9, '-r', 1000, '-q', 'SET', `{${tag}}:__rand_int__`, VALUE];
  return spawn('redis-benchmark', args.map(String), { stdio: 'ignore' });
}

async function timeOneMove(source, target, first) {
  const loads = [startLoad(source, TAGS[0]), startLoad(first, TAGS[1])];
  try {
    const before = Number(await source.field('stats', 'total_commands_processed'));
    while (Number(await source.field('stats', 'total_commands_processed')) < before + 20_000);
    const startedAt = performance.now();
    await migrate(source, target, 0, SLOTS - 1);
    return performance.now() - startedAt;
  } finally {
    for (const load of loads) load.kill();
    await untilAgreed([source, target]);
  }
}

export async function measureSlotMigration({ keys, rounds }, verdicts) {
  return withTempDir(async (dir) => {
    const clusters = [];
    for (const program of ['valkey-9', 'real']) {
      const nodes = (
        await startMixedCluster('valkey-9', `${dir}/${program}`, [[program], [program]], { loglevel: 'warning' })
      ).flat();
      await fill(nodes[0], keys);
      clusters.push({ nodes, times: [] });
    }
    for (let round = 0; round < rounds; round++)
      for (const { nodes, times } of clusters) {
        const [first, second] = nodes;
        times.push(await timeOneMove(first, second, first), await timeOneMove(second, first, first));
      }
    for (const { nodes } of clusters) await Promise.all(nodes.map((node) => node.server.stop()));
    const [oursMs, valkeyMs] = clusters.map(({ times }) => median(times));
    const verdict = verdicts.judge('slot migration', '', oursMs / valkeyMs);
    console.log(`\n${thousands(SLOTS)} slots with about ${thousands(keys / 4)} keys, under load`);
    console.log(
      `sextet ${fixed(oursMs, 0)} ms, Valkey ${fixed(valkeyMs, 0)} ms: ${fixed(oursMs / valkeyMs)} ${verdict}`,
    );
    return { oursMs, valkeyMs };
  });
}
