/**
 * Plays a fault on a cluster of either kind, and records what each client sees. The fault hits the first primary and
 * lasts until its replica has taken over. A phase ends on a state of the cluster, not on an expected result.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../support/until.mjs';
import * as clients from './clients.mjs';

const { ask, SET, TAG, TIMEOUTS } = clients;
const PAUSE_MS = 50;
/** The attempts of each client after the cluster has reached the state that ends a phase. */
const LAST_ATTEMPTS = 2;
const RECOVERY_LIMIT_MS = 60_000;
export const FIRST_WRITE = 'the first write';
const AT_REPLICA = 'an open socket to the replica';

const createClients = (primary, replica, nodes) => ({
  'an open socket': clients.openSocket(primary, SET),
  'an open socket, SET and WAIT': clients.openSocket(primary, SET, 'WAIT 1 500'),
  'an open socket, PING': clients.openSocket(primary, 'PING'),
  [AT_REPLICA]: clients.openSocket(replica, SET),
  'new sockets': clients.newSockets(primary),
  'new sockets without a timeout': clients.socketsWithoutTimeout(primary),
  'an open ioredis client': clients.openIoredis(primary),
  'new node-redis clients': clients.newNodeRedis(primary),
  'an ioredis Cluster': clients.ioredisCluster(nodes),
});

const isOk = async (node) => (await ask(node, 'CLUSTER', 'INFO')).includes('cluster_state:ok');
const isSynced = async (node) => (await ask(node, 'INFO', 'replication')).includes('master_link_status:up');

/** Waits until every node knows all three replicas, and returns the shard of slot 0. */
async function untilSettled(nodes) {
  let shard;
  for (const node of nodes) {
    const ranges = await until(async () => {
      const reply = await ask(node, 'CLUSTER', 'SLOTS');
      return reply.length === 3 && reply.every((range) => range.length === 4) && (await isOk(node)) && reply;
    });
    const [, , ...members] = ranges.find(([first]) => first === 0);
    shard = members.map(([host, port]) => ({ host, port }));
  }
  await until(() => isSynced(shard[1]));
  return shard;
}

/** Returns the kinds of each client's results, in order and without repetitions, until `reachEnd` has resolved. */
async function observe(all, reachEnd, { outlastsTimeouts = false } = {}) {
  let endedAt = null;
  const watch = async ([name, { attempt }]) => {
    const kinds = [];
    for (let left = LAST_ATTEMPTS; left > 0; await sleep(PAUSE_MS)) {
      const isLate = endedAt !== null;
      const kind = await attempt();
      const mayRecover = outlastsTimeouts && TIMEOUTS.includes(kind) && performance.now() - endedAt < RECOVERY_LIMIT_MS;
      if (isLate && !mayRecover) left--;
      if (kind !== kinds.at(-1)) kinds.push(kind);
    }
    return [name, kinds];
  };
  const watching = Promise.all(Object.entries(all).map(watch));
  await reachEnd().finally(() => (endedAt = performance.now()));
  return Object.fromEntries(await watching);
}

/**
 * Leaves out the results that come and go between two runs on Valkey itself. After a heal, timeouts continue until TCP
 * repeats a segment, and the old primary says CLUSTERDOWN until a peer has reached it. The replica says CLUSTERDOWN
 * between the FAIL message and its election, which can be less than the pause between two attempts.
 */
function summarize(name, { before, during, after }) {
  const isPassing = (kind) => kind === 'CLUSTERDOWN' || TIMEOUTS.includes(kind);
  const firstLasting = after[name].findIndex((kind) => !isPassing(kind));
  const phases = {
    before: before[name],
    during: during[name].filter((kind) => name !== AT_REPLICA || kind !== 'CLUSTERDOWN'),
    after: after[name].slice(Math.max(firstLasting, 0)),
  };
  return Object.entries(phases)
    .map(([phase, kinds]) => `${phase}: ${kinds.join(', ')}`)
    .join('; ');
}

/** @returns {Promise<Record<string, string>>} one line for each client */
export async function play(cluster, { fault, primaryConfig }) {
  const [primary, replica] = await untilSettled(cluster.nodes);
  await until(async () => (await ask(primary, 'INFO', 'replication')).includes('state=online'));
  if (primaryConfig) await ask(primary, 'CONFIG', 'SET', ...primaryConfig);
  const all = createClients(primary, replica, cluster.nodes);
  // One write is sent as soon as the fault is in force, and is looked for at the end.
  const single = clients.openSocket(primary, `SET ${TAG}:single 1`);
  try {
    const before = await observe(all, async () => {});
    await cluster[fault](primary);
    const firstWrite = single.attempt();
    const during = await observe(all, async () => {
      await until(async () => (await ask(replica, 'ROLE'))[0] === 'master' && (await isOk(replica)));
      if (fault === 'partition') await until(async () => !(await isOk(primary)));
    });
    const firstReply = await firstWrite;
    await cluster.heal();
    const rejoin = () => until(() => isSynced(primary)).then(() => untilSettled(cluster.nodes));
    const after = await observe(all, rejoin, { outlastsTimeouts: true });
    const isStored = (await ask(replica, 'EXISTS', `${TAG}:single`)) === 1;
    return {
      ...Object.fromEntries(Object.keys(all).map((name) => [name, summarize(name, { before, during, after })])),
      [FIRST_WRITE]: `${firstReply}, and ${isStored ? 'stored' : 'not stored'}`,
    };
  } finally {
    for (const client of [single, ...Object.values(all)]) client.close?.();
  }
}
