/**
 * The faults that last, on redis-server processes. The processes are killed and restarted, and the cluster holds its
 * own election. The relay only finds the command, and refuses connections while its server is down.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../support/client.mjs';
import { moveKeys, startCluster } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { SEED, TAG } from './programs.mjs';
import { attempt, search } from './real.mjs';
import { Relay } from './relay.mjs';

const RESTART_MS = 300;
const NODE_TIMEOUT_MS = 3000;
const OPEN_SLOT_MS = 3000;

/** Each is a fault of the relay. It sets `shard.healed` to the part that goes on while the program runs. */
const FAULTS = {
  async silence({ closed }) {
    await closed;
    return null;
  },
  async restart({ relay, shard, port }) {
    const node = shard.nodes.find((each) => each.port === port);
    await node.call('SAVE');
    const reopen = relay.refuse(port);
    shard.healed = (async () => {
      await Promise.all([node.kill(), sleep(RESTART_MS)]);
      await node.start();
      await reopen();
    })();
    return null;
  },
  async 'dead-primary'({ relay, shard }) {
    const { primary, replica } = shard;
    await replica.untilSynced(primary);
    await primary.kill();
    relay.refuse(primary.port);
    shard.primary = replica;
    shard.healed = until(async () => (await replica.field('replication', 'role')) === 'master');
    return null;
  },
  async 'open-slot'({ forward, shard, args }) {
    const { primary, others } = shard;
    const [target] = others;
    const slot = await primary.call('CLUSTER', 'KEYSLOT', TAG);
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', primary.id);
    await primary.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    const keys = await primary.call('COMMAND', 'GETKEYS', ...args);
    if (keys.length > 1) await primary.call('MIGRATE', '127.0.0.1', target.port, keys[0], 0, 60_000);
    shard.primary = target;
    shard.healed = sleep(OPEN_SLOT_MS).then(async () => {
      await moveKeys(slot, primary, target);
      for (const node of [...others, primary]) await node.call('CLUSTER', 'SETSLOT', slot, 'NODE', target.id);
    });
    return forward();
  },
};

export async function realServer(dir) {
  let server;
  let client;
  const node = {
    async start() {
      server = await startServer({ kind: 'real', dir, port: node.port });
      node.port = server.port;
      client = new Client(server.port);
    },
    kill: () => server.stop('SIGKILL'),
    call: (...args) => client.call(...args),
  };
  await node.start();
  return { nodes: [node], primary: node };
}

export async function realCluster(dir) {
  const layout = [[{}], [{}, {}], [{}]];
  const { nodes, shards } = await startCluster({ kind: 'real', dir, layout, nodeTimeoutMs: NODE_TIMEOUT_MS });
  const [[first], [primary, replica], [third]] = shards;
  return { nodes, primary, replica, others: [first, third] };
}

/** `start` is `realServer` or `realCluster`. */
export function searchLasting(test, name, start) {
  const runCase = (at, fault) => withTempDir(async (dir) => runOn(await start(dir), test, at, fault));
  return search({ [name]: FAULTS[name] }, runCase, name === 'restart' ? 0 : 1);
}

async function runOn(shard, test, at, fault) {
  try {
    for (const command of SEED) await shard.primary.call(...command);
    const relay = new Relay({ at, fault: (forward, _, request) => fault({ ...request, forward, relay, shard }) });
    const natMap = await relay.listenToAll(shard.nodes);
    if (at === 0) await fault({ relay, shard, port: shard.nodes[0].port });
    const inspect = async (...args) => {
      await shard.healed;
      return shard.primary.call(...args);
    };
    const untilHealed = (target) => test(target).finally(() => shard.healed);
    const result = await attempt(relay, untilHealed, { port: Object.values(natMap)[0].port, natMap, inspect });
    await shard.healed; // its failure must not be taken for the program's
    return result;
  } finally {
    await Promise.all(shard.nodes.map((node) => node.kill()));
  }
}
