/**
 * `--parts durable`: one shard of six nodes under `durability quorum`, beside the plain mode and beside Valkey with one
 * WAIT 1 after each batch of SETs. redis-benchmark cannot send such batches, so all three get this file's client.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { startCluster } from '../../test/support/cluster.mjs';
import { stopAll } from '../../test/support/launcher.mjs';
import { encode } from '../../test/support/resp.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed, median, sum, thousands } from '../numbers.mjs';

const CLIENTS = 50;
const NODE_TIMEOUT_MS = 5000;
const SETUPS = {
  quorum: { profile: 'valkey-9', config: { durability: 'quorum' } },
  plain: { profile: 'valkey-9' },
  valkey: { kind: 'valkey' },
};

function batchOf(setup, command, depth, client) {
  const reads = command === 'GET' && setup !== 'valkey';
  const keys = Array.from({ length: depth }, (_, i) => `{b}${client}:${i}`);
  const pairs = keys.map((key) => (reads ? [['GET', key], '$3\r\nabc\r\n'] : [['SET', key, 'abc'], '+OK\r\n']));
  if (setup === 'valkey') pairs.push([['WAIT', 1, 0], ':1\r\n']);
  return {
    request: Buffer.concat(pairs.map(([args]) => encode(...args))),
    reply: pairs.map(([, text]) => text).join(''),
  };
}

/** Repeats a batch until `endAt`, and resolves to the number of batches. */
async function repeat(port, { request, reply }, endAt) {
  let [count, received] = [0, ''];
  const callback = (length, buffer) => {
    received += buffer.latin1Slice(0, length);
    if (received.length < reply.length && reply.startsWith(received)) return;
    if (received !== reply) return socket.destroy(new Error(`Unexpected reply: ${received}`));
    received = '';
    if (++count % 16 === 0 && performance.now() > endAt) socket.destroy();
    else socket.write(request);
  };
  const socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer: Buffer.alloc(4096), callback } });
  socket.write(request);
  await once(socket, 'close');
  return count;
}

async function rateOf({ name, primary }, { command, depth, clients }, ms) {
  const startedAt = performance.now();
  const run = (_, i) => repeat(primary.port, batchOf(name, command, depth, i), startedAt + ms);
  const batches = sum(await Promise.all(Array.from({ length: clients }, run)));
  return (batches * depth * 1000) / (performance.now() - startedAt);
}

async function failoverMs({ primary, replica }) {
  const killedAt = performance.now();
  await primary.kill();
  await until(async () => (await replica.client.tryCall('SET', '{b}', 1)) === 'OK', { intervalMs: 5 });
  return performance.now() - killedAt;
}

export async function measureDurable({ rounds, scale }, verdicts) {
  const clusters = [];
  for (const [name, options] of Object.entries(SETUPS)) {
    const [[primary, replica]] = (await startCluster({ replicas: 1, nodeTimeoutMs: NODE_TIMEOUT_MS, ...options }))
      .shards;
    await until(async () => (await primary.field('replication', 'in_sync_replicas')) !== '0');
    clusters.push({ name, primary, replica });
  }
  const rates = async (load) => {
    const samples = clusters.map(() => []);
    for (let round = 0; round <= rounds; round++)
      for (const [i, cluster] of clusters.entries()) samples[i].push(await rateOf(cluster, load, 1000 * scale));
    return samples.map((each) => median(each.slice(1))); // the first round warms up
  };
  const figures = {};
  const print = (label, cells) => console.log(label.padEnd(26) + cells.map((cell) => cell.padStart(14)).join(''));
  const row = (label, values) => {
    figures[label] = values;
    print(label, [...values.map(thousands), fixed(values[0] / values[1]), fixed(values[0] / values[2])]);
  };
  print('\nDurability', ['quorum', 'plain', 'valkey WAIT', '/ plain', '/ valkey']);
  for (const command of ['SET', 'GET'])
    for (const depth of [1, 16]) {
      const label = `${command} P=${depth}`;
      const [quorum, plain, valkey] = await rates({ command, depth, clients: CLIENTS });
      row(`${label}, per second`, [quorum, plain, valkey]);
      verdicts.judge('quorum beside WAIT', label, quorum / valkey);
      verdicts.judge('quorum beside plain', label, quorum / plain);
    }
  row(
    'SET of a lone client, µs',
    (await rates({ command: 'SET', depth: 1, clients: 1 })).map((rate) => 1e6 / rate),
  );
  row('kill to next write, ms', await Promise.all(clusters.map(failoverMs)));
  await stopAll();
  return figures;
}
