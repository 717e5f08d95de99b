/**
 * The time per slot of `redis-cli --cluster reshard` on three new primaries, beside Redis 7.0. Each round moves the
 * slots to the second node and back. The first move is also shown alone, because it runs before V8 has optimized it.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { addressOf, manageOk } from '../test/conformance/cluster/managed.mjs';
import { withTempDir } from '../test/conformance/cluster/nodes.mjs';
import { startCluster, untilAgreed } from '../test/support/cluster.mjs';
import { cpuTicks } from '../test/support/process-stats.mjs';
import { fixed, median } from './numbers.mjs';

const SLOTS = 500;
const KEYS_PER_SLOT = 5;
const TICK_MS = 10;

/** Sends the keys of all slots to the first node, which stores those of its own. */
async function fill(node) {
  const commands = Array.from({ length: 16_384 * KEYS_PER_SLOT }, (_, i) => `SET key:${i} ${'x'.repeat(100)}\r\n`);
  spawnSync('redis-cli', ['-p', String(node.port), '--pipe'], {
    input: commands.join(''),
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  assert((await node.call('DBSIZE')) > SLOTS * KEYS_PER_SLOT);
}

async function timeOneMove(nodes, from, to) {
  await untilAgreed(nodes);
  const cpuMs = () => nodes.reduce((total, { server }) => total + cpuTicks(server.pid), 0) * TICK_MS;
  const [cpuBefore, startedAt] = [cpuMs(), performance.now()];
  const args = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', String(SLOTS), '--cluster-yes'];
  await manageOk(['reshard', addressOf(to), ...args]);
  return { ms: (performance.now() - startedAt) / SLOTS, cpuMs: (cpuMs() - cpuBefore) / SLOTS };
}

export function measureResharding({ rounds }, verdicts) {
  return withTempDir(async (dir) => {
    const clusters = [];
    for (const kind of ['ours', 'real']) {
      const { nodes } = await startCluster({ primaries: 3, kind, dir });
      await fill(nodes[0]);
      clusters.push({ nodes, moves: [] });
    }
    for (let move = 0; move < rounds * 2; move++)
      for (const { nodes, moves } of clusters)
        moves.push(await timeOneMove(nodes, nodes[move % 2], nodes[1 - (move % 2)]));
    await Promise.all(clusters.flatMap(({ nodes }) => nodes.map(({ server }) => server.stop())));
    const [ours, real] = clusters.map(({ moves }) => ({
      first: moves[0].ms,
      median: median(moves.map(({ ms }) => ms)),
      CPU: median(moves.map(({ cpuMs }) => cpuMs)),
    }));
    console.log(`\nresharding ${SLOTS} slots of about ${KEYS_PER_SLOT} keys, in ms per slot`);
    for (const [name, ms] of Object.entries(ours)) {
      const verdict = name === 'median' ? verdicts.judge('resharding', '', ms / real[name]) : '';
      console.log(
        `${name.padEnd(7)} sextet ${fixed(ms)}, Redis ${fixed(real[name])}: ${fixed(ms / real[name])} ${verdict}`,
      );
    }
    return { ours, real };
  });
}
