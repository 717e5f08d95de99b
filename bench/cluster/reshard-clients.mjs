/**
 * What clients notice while slots move: their errors and their longest wait, under `sextet rebalance` and under
 * `redis-cli --cluster rebalance`. Both tools run against Redis 7.0, three primaries with a replica each and a fourth
 * without slots. ioredis, node-redis and BullMQ have their default retries, and use only slots that move.
 *
 * The delay is added by a proxy in front of each port, which the nodes announce. It applies between all programs.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run, withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { fetchForNode, requirePackage } from '../../test/integration/packages/install.mjs';
import { formCluster, SLOTS, startNodes } from '../../test/support/cluster.mjs';
import { freePort, PROJECT, stopAll } from '../../test/support/launcher.mjs';

/** `weight` is that of the new primary. With a delay, redis-cli needs a second for each slot. */
const SCENARIOS = {
  'even keys': { weight: 1, keys: 100_000, hotKeys: 0, roundTripMs: 0 },
  'hot hash tag': { weight: 1, keys: 100_000, hotKeys: 300_000, roundTripMs: 0 },
  '50 ms between hosts': { weight: 0.012, keys: 100_000, hotKeys: 0, roundTripMs: 50 },
};
const TOOLS = {
  sextet: {
    command: (address, id, weight) => [
      process.execPath,
      [join(PROJECT, 'bin', 'sextet.js'), 'rebalance', address, '--weight', `${id}=${weight}`],
    ],
    movedSlot: (i) => Math.round(SLOTS / 3) - 1 - i,
  },
  'redis-cli': {
    command: (address, id, weight) => [
      'redis-cli',
      `--cluster rebalance ${address} --cluster-use-empty-masters --cluster-weight ${id}=${weight}`.split(' '),
    ],
    movedSlot: (i) => i,
  },
};
const LOOPS = 4;
const THINK_MS = 5;

/** Listens on a free port, and forwards both directions to `port` after `delayMs`. */
async function startDelay(port, delayMs) {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs));
      from.on('close', () => setTimeout(() => to.destroy(), delayMs)).on('error', () => {});
    }
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

async function optionsOfNode(roundTripMs) {
  const port = await freePort();
  if (roundTripMs === 0) return { port };
  const [client, bus] = await Promise.all([port, port + 10_000].map((one) => startDelay(one, roundTripMs / 2)));
  const announced = { ip: '127.0.0.1', port: client, 'bus-port': bus };
  return { port, config: Object.fromEntries(Object.entries(announced).map(([k, v]) => [`cluster-announce-${k}`, v])) };
}

/** Returns a hash tag for each slot. */
function tagsBySlot() {
  const [slotOf, tags] = [requirePackage('cluster-key-slot'), new Map()];
  for (let i = 0; tags.size < SLOTS; i++) tags.set(slotOf(`t${i}`), `{t${i}}`);
  return tags;
}

async function fill(primaries, tags, hotTag, { keys, hotKeys }) {
  const each = Math.round(keys / SLOTS);
  const write = (node, tag, from, count) =>
    node.call('MSET', ...Array.from({ length: count }, (_, i) => [`${tag}${from + i}`, 'x'.repeat(100)]).flat());
  const ownerOf = (slot) => primaries[[1, 2, 3].findIndex((i) => slot < Math.round((SLOTS * i) / 3))];
  await Promise.all([...tags].map(([slot, tag]) => write(ownerOf(slot), tag, 0, each)));
  for (let from = 0; from < hotKeys; from += 1000) await write(primaries[0], hotTag, from, 1000);
}

/** Each client returns its operations, and a function that closes it. */
const CLIENTS = {
  async ioredis(seed) {
    const client = new (requirePackage('ioredis').Cluster)([seed]).on('error', () => {});
    await once(client, 'ready');
    const operations = [
      (tag, n) => client.set(`${tag}new:${n}`, 'v'),
      (tag) => client.get(`${tag}0`),
      (tag) => client.mset(`${tag}0`, 'v', `${tag}1`, 'v'),
      (tag) => client.multi().incr(`${tag}counter`).get(`${tag}2`).exec(),
    ];
    return { operations, close: () => client.disconnect() };
  },
  async 'node-redis'({ host, port }) {
    const client = requirePackage('redis').createCluster({ rootNodes: [{ socket: { host, port } }] });
    await client.on('error', () => {}).connect();
    const operations = [
      (tag, n) => client.set(`${tag}other:${n}`, 'v'),
      (tag) => client.get(`${tag}0`),
      (tag) => client.mSet({ [`${tag}0`]: 'v', [`${tag}1`]: 'v' }),
    ];
    return { operations, close: () => client.destroy() };
  },
  async BullMQ(seed, queueTag) {
    const { Queue, Worker } = requirePackage('bullmq');
    const open = () =>
      new (requirePackage('ioredis').Cluster)([seed], { redisOptions: { maxRetriesPerRequest: null } });
    const connections = [open(), open()].map((one) => one.on('error', () => {}));
    const [queue, workerErrors] = [new Queue('jobs', { connection: connections[0], prefix: queueTag }), []];
    const options = {
      connection: connections[1],
      prefix: queueTag,
      concurrency: 4 * LOOPS,
      removeOnComplete: { count: 0 },
    };
    const worker = new Worker('jobs', async () => {}, options).on('error', (error) => workerErrors.push(error));
    await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
    const close = async () => {
      await Promise.all([worker.close(true), queue.close()]);
      for (const connection of connections) connection.disconnect();
    };
    return { operations: [() => queue.add('job', {})], close, otherErrors: workerErrors };
  },
};

/** Runs a client's operations until `state.isRunning` is false. Every eighth round uses the first tag. */
async function observe({ operations, close, otherErrors = [] }, tags, state) {
  const result = { calls: 0, errors: 0, longestMs: 0 };
  const loop = async (_, first) => {
    for (let n = first; state.isRunning; n += LOOPS) {
      const round = Math.floor(n / LOOPS / operations.length);
      const tag = round % 8 === 0 ? tags[0] : tags[(n * 7919) % tags.length];
      const startedAt = performance.now();
      await operations[Math.floor(n / LOOPS) % operations.length](tag, n).catch(() => result.errors++);
      result.calls++;
      result.longestMs = Math.max(result.longestMs, performance.now() - startedAt);
      await sleep(THINK_MS);
    }
  };
  await Promise.all(Array.from({ length: LOOPS }, loop));
  const errors = result.errors + otherErrors.length;
  await close();
  return { ...result, errors };
}

function measureOnce(tool, scenario, kind) {
  return withTempDir(async (dir) => {
    const start = async () => {
      const members = await Promise.all([0, 1].map(() => optionsOfNode(scenario.roundTripMs)));
      return startNodes(members, { kind, dir, config: { 'cluster-migration-barrier': 9 } });
    };
    try {
      const { shards } = await formCluster(await Promise.all([0, 1, 2, 3].map(start)), { owners: 3 });
      const primaries = shards.map(([primary]) => primary);
      const tags = tagsBySlot();
      const share = Math.floor((SLOTS * scenario.weight) / (3 + scenario.weight) / 3) - 2;
      const moving = Array.from({ length: share }, (_, i) => tags.get(tool.movedSlot(i)));
      const [hotTag, queueTag] = moving.splice(Math.floor(share / 2), 2);
      await fill(primaries, tags, hotTag, scenario);
      const seed = { host: '127.0.0.1', port: primaries[0].announcedPort };
      const clients = await Promise.all(Object.values(CLIENTS).map((open) => open(seed, queueTag)));
      const state = { isRunning: true };
      const observing = Promise.all(clients.map((client) => observe(client, [hotTag, ...moving], state)));
      const startedAt = performance.now();
      const command = tool.command(`${seed.host}:${seed.port}`, primaries[3].id, scenario.weight);
      const { code } = await run(...command, { cwd: dir, limitMs: 600_000 });
      const seconds = (performance.now() - startedAt) / 1000;
      state.isRunning = false;
      const results = await observing;
      assert.equal(code, 0);
      for (const tag of [hotTag, queueTag]) assert.equal(typeof (await primaries[3].call('EXISTS', tag)), 'number');
      return { seconds, clients: Object.fromEntries(Object.keys(CLIENTS).map((name, i) => [name, results[i]])) };
    } finally {
      await stopAll();
    }
  });
}

export async function measureReshardClients({ kind = 'real', only = '' } = {}) {
  fetchForNode();
  console.log('\nclients during a rebalance: errors / calls, and the longest wait');
  const figures = {};
  for (const [name, scenario] of Object.entries(SCENARIOS).filter(([name]) => name.includes(only))) {
    figures[name] = {};
    for (const [toolName, tool] of Object.entries(TOOLS)) {
      const { seconds, clients } = (figures[name][toolName] = await measureOnce(tool, scenario, kind));
      const parts = Object.entries(clients).map(
        ([client, { errors, calls, longestMs }]) => `${client} ${errors}/${calls}, ${Math.round(longestMs)} ms`,
      );
      console.log(`${name}, ${toolName} (${seconds.toFixed(1)} s): ${parts.join('; ')}`);
    }
  }
  return figures;
}
