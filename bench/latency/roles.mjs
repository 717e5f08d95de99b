/**
 * Compares sextet with Redis in realistic roles. The default tests use only a standalone server with free memory and
 * small values.
 *
 *   a cache that is full       every write evicts
 *   a primary of a cluster     with a replica and a third node; writes go to the replica, messages to both
 *
 * CPU time is that of the node that receives the requests.
 */
import { callOnce } from '../../test/support/client.mjs';
import { until } from '../../test/support/until.mjs';
import { whenWarm, withPair } from './pairs.mjs';

const LONG_SETS = [4000, '-d', 100_000, '-r', 1000, '-t', 'set'];

function untilReply({ port }, request, text) {
  const reply = () => callOnce(port, ...request.split(' ')).catch(String);
  return until(async () => (await reply()).includes(text), { describe: reply });
}

async function startPrimary(start, kind) {
  const nodes = [];
  while (nodes.length < 3) nodes.push(await start(kind, { 'cluster-enabled': 'yes', 'repl-diskless-sync-delay': 0 }));
  const [primary, replica, third] = nodes;
  await untilReply(primary, 'CLUSTER ADDSLOTSRANGE 0 16383', 'OK');
  for (const node of [replica, third]) await untilReply(primary, `CLUSTER MEET 127.0.0.1 ${node.port}`, 'OK');
  const id = await callOnce(primary.port, 'CLUSTER', 'MYID');
  await untilReply(replica, `CLUSTER REPLICATE ${id}`, 'OK');
  await untilReply(replica, 'INFO replication', 'master_link_status:up');
  for (const node of nodes) await untilReply(node, 'CLUSTER INFO', 'cluster_state:ok');
  return { ...primary, stop: () => Promise.all(nodes.map((node) => node.stop())) };
}

const ROLES = {
  'a cache that is full': {
    begin: (start, kind) => start(kind, { maxmemory: '20mb', 'maxmemory-policy': 'allkeys-lru' }),
    runs: { 'SET at P=16': [200_000, '-P', 16, '-d', 200, '-t', 'set'] },
  },
  alone: { begin: (start, kind) => start(kind), runs: { 'SET of 100 KB': LONG_SETS } },
  'a primary of a cluster': {
    begin: startPrimary,
    runs: {
      'SET at P=1': [60_000, '-t', 'set'],
      'SET at P=16': [400_000, '-P', 16, '-t', 'set'],
      'SET of 100 KB': LONG_SETS,
      PUBLISH: [40_000, 'PUBLISH', 'news', 'hello'],
    },
  },
};

export async function measureRoles({ rounds, scale, start }) {
  const found = {};
  console.log();
  for (const [role, { begin, runs }] of Object.entries(ROLES)) {
    const measure = async (servers) => {
      for (const [name, [requests, ...words]] of Object.entries(runs))
        found[`${role}, ${name}`] = await whenWarm(`${role}, ${name}`, rounds, servers, [requests * scale, ...words]);
    };
    await withPair((kind) => begin(start, kind), measure);
  }
  return found;
}
