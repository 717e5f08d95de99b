/**
 * Uses node-redis' JSON and Bloom clients against a cluster of six processes while a primary is killed, and accounts
 * for every acknowledged write. The killed node then returns and must receive the same data by a full sync.
 *
 *   node test/conformance/modules/node-redis.mjs [--server real]
 */
import { deepStrictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createCluster } from 'redis';
import { printSummary } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { startCluster, untilAgreed } from '../../support/cluster.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { clusterNodes, withTempDir } from '../cluster/nodes.mjs';
import { finish } from '../../support/harness.mjs';
import { realModulePath } from './real-modules.mjs';

const { values: options } = parseArgs({ options: { server: { type: 'string', default: 'ours' } } });

const USERS = Array.from({ length: 60 }, (_, i) => `{user${i}}`);
const NODE_TIMEOUT_MS = 2_000;
const WAIT = { timeoutMs: 60_000 };

async function startWithModules(folder) {
  const [json, bloom] =
    options.server === 'ours' ? ['rejson.so', 'redisbloom.so'] : [realModulePath('json'), realModulePath('bloom')];
  const args = ['--loadmodule', json, '--loadmodule', bloom];
  const { nodes } = await startCluster({
    replicas: 1,
    kind: options.server,
    args,
    dir: folder,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
  });
  return nodes;
}

/** Waits until every replica has all writes of its primary. */
async function untilReplicated(nodes) {
  const isCurrent = async ({ port }) => {
    const [role, host, primaryPort, state, offset] = await callOnce(port, 'ROLE');
    if (role === 'master') return true;
    return state === 'connected' && offset === (await callOnce({ host, port: primaryPort }, 'ROLE'))[1];
  };
  for (const node of nodes) await until(() => isCurrent(node), WAIT);
}

/** node-redis queues commands without a time limit while it reconnects. This turns such a wait into a failure. */
function limited(step) {
  return (client, round) => {
    const timeout = sleep(WAIT.timeoutMs, null, { ref: false }).then(() => {
      const states = client.masters.map(({ port, client }) => `${port} ${client?.isReady ? 'ready' : 'not ready'}`);
      throw new Error(`${step.name} of round ${round} did not finish. Connections: ${states.join(', ')}`);
    });
    return Promise.race([step(client, round), timeout]);
  };
}

async function writeRound(client, round) {
  for (const user of USERS) {
    if (round === 1) await client.json.set(`${user}:profile`, '$', { name: user, visits: 0, rounds: [], more: {} });
    deepStrictEqual(await client.json.numIncrBy(`${user}:profile`, '$.visits', 1), [round]);
    deepStrictEqual(await client.json.arrAppend(`${user}:profile`, '$.rounds', round), [round]);
    await client.json.merge(`${user}:profile`, '$.more', { [`round${round}`]: 'é', [`round${round - 1}`]: null });
    deepStrictEqual(await client.bf.add(`${user}:seen`, `item${round}`), true);
  }
}

async function verify(client, round) {
  const rounds = Array.from({ length: round }, (_, i) => i + 1);
  const items = [...rounds.map((n) => `item${n}`), 'absent'];
  for (const user of USERS) {
    const expected = { name: user, visits: round, rounds, more: { [`round${round}`]: 'é' } };
    deepStrictEqual(await client.json.get(`${user}:profile`), expected);
    deepStrictEqual(await client.json.get(`${user}:profile`, { path: `$.rounds[?(@ >= ${round})]` }), [round]);
    deepStrictEqual(await client.bf.mExists(`${user}:seen`, items), [...rounds.map(() => true), false]);
  }
}

const [write, check] = [writeRound, verify].map(limited);

/**
 * The name prevents a hang in node-redis 5.9. A killed process can close its connections before its listener, so the
 * client's immediate reconnect is accepted and then reset. The default handshake is only CLIENT SETINFO, whose errors
 * node-redis ignores: it marks the dead socket as ready and never reconnects. It does not ignore a failed SETNAME.
 */
async function connect(nodes) {
  const rootNodes = nodes.map(({ port }) => ({ url: `redis://127.0.0.1:${port}` }));
  const client = createCluster({ rootNodes, defaults: { name: 'modules' } });
  client.on('error', () => {}); // the connection to the killed node fails until it returns
  return client.connect();
}

async function untilPrimary(observer, isWanted) {
  const primaries = async () => (await clusterNodes(observer.port)).filter((row) => row.slots.length > 0);
  await until(async () => isWanted((await primaries()).map((row) => row.id)), WAIT);
}

async function scenario(folder, passed) {
  const nodes = await startWithModules(folder);
  const [victim, ...survivors] = nodes;
  const client = await connect(nodes);
  try {
    await write(client, 1);
    await check(client, 1);
    passed('documents and filters are written and read on three primaries');

    await untilReplicated(nodes);
    await victim.kill();
    for (const node of survivors) await untilPrimary(node, (ids) => !ids.includes(victim.id));
    // node-redis learns of a failover only from a MOVED reply, so the old primary has to answer again.
    await victim.start();
    await untilAgreed(nodes);
    await check(client, 1);
    await write(client, 2);
    passed('the promoted replica has every write, and the same client continues on it');

    await until(async () => (await callOnce(victim.port, 'ROLE'))[0] === 'slave', WAIT);
    await untilReplicated(nodes);
    await callOnce(victim.port, 'CLUSTER', 'FAILOVER');
    for (const node of nodes) await untilPrimary(node, (ids) => ids.includes(victim.id));
    await check(client, 2);
    await write(client, 3);
    await check(client, 3);
    passed('the returned node has every write after its full sync and a manual failover');
  } finally {
    client.destroy();
    await stopAll();
  }
}

await finish(async () => {
  let count = 0;
  await withTempDir((folder) => scenario(folder, (what) => console.log(`ok ${++count}: ${what}`)));
  printSummary(count, 0);
}, stopAll);
