/**
 * Increments counters through the proxy during failovers and a reshard: `node test/conformance/proxy/counters.mjs`.
 *
 * Each counter belongs to one client, which pipelines INCRs and never reconnects. From one reply to the next, a counter
 * may grow by one, plus one for each UNKNOWNOUTCOME in between. More means that a write was applied twice, or after the
 * proxy said that it was not. Less means that the cluster lost writes in a crash, which is counted but allowed.
 *
 *    --failovers 50    alternately by SIGKILL and by CLUSTER FAILOVER
 *    --slots 1000      the number of slots that the reshard moves
 *    --server real     ours, real, valkey or redis8
 *    --threads 2       of the proxy
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { startCluster } from '../../support/cluster.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { until } from '../../support/until.mjs';
import { addressOf, manageOk, untilAgreed } from '../cluster/managed.mjs';
import { cli, untilOk, withTempDir } from '../cluster/nodes.mjs';

const { values } = parseArgs({
  options: {
    slots: { type: 'string', default: '1000' },
    failovers: { type: 'string', default: '50' },
    server: { type: 'string', default: 'ours' },
    threads: { type: 'string', default: '1' },
  },
});
const [CLIENTS, COUNTERS_EACH, DEPTH] = [4, 25, 3];
const NODE_TIMEOUT_MS = 2000;
const WAIT = { timeoutMs: 120_000, intervalMs: 100 };
/** A manual failover times out after five seconds. */
const FAILOVER_WAIT = { timeoutMs: 6000, intervalMs: 100 };
const totals = { acknowledged: 0, unknown: 0, notExecuted: 0, lost: 0, twice: 0 };
let isDone = false;

function account(counter, reply) {
  if (reply instanceof Error) {
    if (!/^(UNKNOWNOUTCOME|(CLUSTERDOWN|TRYAGAIN) The command was not)/.test(reply.message)) throw reply;
    const isUnknown = reply.message.startsWith('UNKNOWNOUTCOME');
    totals[isUnknown ? 'unknown' : 'notExecuted']++;
    if (isUnknown) counter.unknown++;
    return;
  }
  totals.acknowledged++;
  totals.twice += Math.max(0, reply - (counter.value + 1 + counter.unknown));
  totals.lost += Math.max(0, counter.value + 1 - reply);
  Object.assign(counter, { value: reply, unknown: 0 });
}

async function increment(proxy, index) {
  const client = await proxy.connect();
  const counters = Array.from({ length: COUNTERS_EACH }, (_, i) => ({ key: `n:${index}:${i}`, value: 0, unknown: 0 }));
  const batch = counters.flatMap((counter) => Array(DEPTH).fill(counter));
  for (let isLast = false; !isLast; await sleep(2)) {
    isLast = isDone;
    const replies = await Promise.all(batch.map(({ key }) => client.call('INCR', key).catch((error) => error)));
    for (const [i, reply] of replies.entries()) account(batch[i], reply);
  }
  client.close();
}

async function untilSynced(nodes) {
  await until(async () => {
    const roles = await Promise.all(nodes.map(({ port }) => cli(port, 'role')));
    return roles.filter((role) => role.includes('\nconnected\n')).length === nodes.length / 2;
  }, WAIT);
  await untilOk(nodes, WAIT.timeoutMs);
  await untilAgreed(nodes);
}

async function failOver(nodes, round) {
  const roles = await Promise.all(nodes.map(async ({ port }) => (await cli(port, 'role')).split('\n')));
  const replica = nodes.filter((_, i) => roles[i][0] === 'slave')[round % 3];
  const primary = nodes.find(({ port }) => port === Number(roles[nodes.indexOf(replica)][2]));
  const isPromoted = async () => (await cli(replica.port, 'role')).startsWith('master');
  if (round % 2 === 0) {
    await primary.kill();
    await until(isPromoted, WAIT);
    await primary.start();
  }
  while (!(await isPromoted())) {
    await cli(replica.port, 'cluster', 'failover');
    await until(isPromoted, FAILOVER_WAIT).catch(() => {});
  }
  await untilSynced(nodes);
}

async function reshard(nodes) {
  const roles = await Promise.all(nodes.map(({ port }) => cli(port, 'role')));
  const [from, to] = nodes.filter((_, i) => roles[i].startsWith('master'));
  const move = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', values.slots];
  await manageOk(['reshard', addressOf(from), ...move, '--cluster-yes']);
  await untilSynced(nodes);
}

async function disturb(nodes, failovers) {
  for (let round = 0; round < failovers; round++) {
    if (round === Math.floor(failovers / 2)) await reshard(nodes);
    await failOver(nodes, round);
    console.log(`failover ${round + 1}: ${JSON.stringify(totals)}`);
  }
  isDone = true;
}

async function main(folder) {
  const { nodes } = await startCluster({
    replicas: 1,
    kind: values.server,
    dir: folder,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
  });
  const proxy = await startProxy(nodes[0].port, ['--threads', values.threads]);
  const clients = Array.from({ length: CLIENTS }, (_, i) => increment(proxy, i));
  await Promise.all([disturb(nodes, Number(values.failovers)), ...clients]);
  console.log((await cli(proxy.port, 'info', 'proxy')).replaceAll('\r\n', ' '));
}

await withTempDir((folder) => main(folder).finally(stopAll));
const isPassed = totals.twice === 0 && totals.acknowledged > 0;
console.log(JSON.stringify(totals));
printSummary(Number(isPassed), Number(!isPassed));
process.exit();
