/** Measures `explore` over ten requests: faults on a server and on six nodes, and two actors, also with Postgres. */
import assert from 'node:assert/strict';
import { Cluster, Redis } from 'ioredis';
import { startPostgres } from '../../test/support/databases.mjs';
import { fixed, median } from '../numbers.mjs';

const COMMANDS = 10;

/** Survives every fault, including a lost write. The keys are spread over the shards. */
async function fillCache(client, count = COMMANDS) {
  for (let i = 0; i < count; i++) assert.equal(await client.set(`page:${i}`, 'html'), 'OK');
}

/** Two actors with five commands each, in all orders up to the default depth. */
function racing(clients) {
  const fill = (client) => () => fillCache(client, COMMANDS / clients.length);
  return ({ together }) => together(...clients.map(fill));
}

async function timeSearch(explore, target, ...clients) {
  try {
    for (const client of clients) await client.on('error', () => {}).ping();
    const startedAt = performance.now();
    const { commands, cases } = await explore(
      target,
      clients.length > 1 ? racing(clients) : () => fillCache(clients[0]),
    );
    assert.equal(commands, COMMANDS);
    return { ms: performance.now() - startedAt, cases };
  } finally {
    for (const client of clients) client.disconnect();
    await target.close();
  }
}

/** Two requests with five round trips each, which contend for a row lock. */
async function timeRowLock(rounds) {
  const { exploreCounter, pg, withPool } = await import('../../test/integration/relay/drivers.mjs');
  const database = await startPostgres();
  const trials = [];
  try {
    while (trials.length < rounds)
      await withPool(database, pg, async (pool) => {
        const startedAt = performance.now();
        const { cases, text } = await exploreCounter(pool, 'FOR UPDATE');
        assert.match(text, /was complete/);
        trials.push({ ms: performance.now() - startedAt, cases });
      });
    return trials;
  } finally {
    await database.stop();
  }
}

export async function measureExplore({ rounds }, verdicts) {
  const { explore, startCluster, startServer } = await import('../../lib/sextet.cjs');
  const runs = { server: [], 'server, immediate reconnect': [], cluster: [], 'two actors': [] };
  for (let round = 0; round < rounds; round++) {
    const server = await startServer();
    runs.server.push(await timeSearch(explore, server, new Redis(server.url)));
    // By default, ioredis waits before it reconnects. Without that delay, the row shows the cost of the search itself.
    const second = await startServer();
    const eager = new Redis(second.url, { retryStrategy: () => 0 });
    runs['server, immediate reconnect'].push(await timeSearch(explore, second, eager));
    const cluster = await startCluster({ replicas: 1 });
    runs.cluster.push(await timeSearch(explore, cluster, new Cluster(cluster.addresses)));
    const third = await startServer();
    runs['two actors'].push(await timeSearch(explore, third, new Redis(third.url), new Redis(third.url)));
  }
  runs['row lock'] = await timeRowLock(rounds);
  console.log(`\nexplore() over ${COMMANDS} commands, median of ${rounds}`);
  const medians = {};
  for (const [name, trials] of Object.entries(runs)) {
    medians[name] = median(trials.map(({ ms }) => ms));
    const verdict = verdicts.judge(`explore ${name}`, '', medians[name]);
    console.log(`${name.padEnd(28)} ${trials[0].cases} cases  ${fixed(medians[name], 0)} ms  ${verdict}`);
  }
  return medians;
}
