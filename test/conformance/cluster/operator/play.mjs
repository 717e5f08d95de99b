/** Plays one sequence on a new cluster, and describes what each node knows afterwards. */
import { formCluster } from '../../../support/cluster.mjs';
import { until } from '../../../support/until.mjs';
import { withNodes } from '../nodes.mjs';
import { NODES, runCommand, writeKeys } from './commands.mjs';
import { VALKEY_MEET } from './documented.mjs';

const NODE_TIMEOUT_MS = 2000;
/** No condition shows that nothing more will happen. Retries and elections start within two node timeouts. */
const QUIET_MS = 2.5 * NODE_TIMEOUT_MS;

/** Returns one line for each node, and the logs of all nodes. */
export function play(steps, options) {
  return withNodes(NODES, { ...options, nodeTimeoutMs: NODE_TIMEOUT_MS }, async (nodes) => {
    try {
      return { views: await playOn(nodes, steps), log: nodes.map(({ server }) => server.log()).join('') };
    } catch (cause) {
      const logs = nodes.map(({ name, server }) => `${name}:\n${server.logTail()}`);
      throw new Error([cause.stack, ...logs].join('\n'), { cause });
    } finally {
      for (const node of nodes) node.disconnect();
    }
  });
}

async function playOn(nodes, steps) {
  const [a, b, c, replica, spare] = nodes;
  await formCluster([[a, replica], [b], [c], [spare]], { owners: 3 });
  for (const primary of [a, b, c]) await writeKeys(primary, 'key');
  await replica.untilSynced(a);
  const names = new Map(nodes.map(({ id }, i) => [id, String(i)]));
  for (const step of steps) {
    await (step === 'wait' ? untilQuiet(nodes, names) : runCommand(step, nodes));
    for (const [i, { id }] of nodes.entries()) if (!names.has(id)) names.set(id, `${i}'`);
  }
  return untilQuiet(nodes, names);
}

async function untilQuiet(nodes, names) {
  let [views, changedAt] = [[], 0];
  const isQuiet = async () => {
    const latest = await Promise.all(nodes.map((node) => viewOf(node, names)));
    if (String(latest) !== String(views)) [views, changedAt] = [latest, performance.now()];
    if (nodes.some(({ server }) => server.log().includes(VALKEY_MEET))) return true;
    return performance.now() - changedAt >= QUIET_MS;
  };
  await until(isQuiet, { intervalMs: 500, describe: () => views.join('\n') });
  return views;
}

/** For example `9 keys; 0 primary 0-5460; 3 replica of 0`. A node's name gets a prime after a hard reset. */
async function viewOf(node, names) {
  const [text, info] = await Promise.all([node.client.tryCall('CLUSTER', 'NODES'), node.call('INFO', 'keyspace')]);
  if (typeof text !== 'string') return text.message; // -LOADING during a full sync
  const keys = /keys=(\d+)/.exec(info)?.[1] ?? 0; // DBSIZE of Redis 8 omits the slots of other shards
  const describe = (line) => {
    const [id, , flags, primaryId, , , , , ...slots] = line.split(' ');
    const role = flags.includes('slave') ? `replica of ${names.get(primaryId) ?? '?'}` : 'primary';
    return [names.get(id) ?? 'handshake', role, ...slots.filter((slot) => !slot.startsWith('['))].join(' ');
  };
  return [`${keys} keys`, ...text.trim().split('\n').map(describe).sort()].join('; ');
}
