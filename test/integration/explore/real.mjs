/**
 * The search of `explore`, done on redis-server behind the relay. Each case gets new servers.
 *
 * A test is a function of `{ port, natMap, inspect }`. Clients connect to `port`. A search returns
 * `{ commands, cases, failures }`, with the meaning that `explore` gives them.
 */
import { expect } from '../../support/checks.mjs';
import { moveKeys, startCluster } from '../../support/cluster.mjs';
import { withServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { SEED, TAG } from './programs.mjs';
import { Relay } from './relay.mjs';

const CONNECTION_FAULTS = {
  'lost-request': async () => null,
  async 'lost-reply'(forward, unsent) {
    unsent.length = 0;
    await forward();
    return null;
  },
};

export const CLUSTER_FAULTS = {
  async failover(forward, unsent, shard) {
    unsent.length = 0;
    await forward();
    await shard.replica.untilSynced(shard.primary);
    await failOver(shard);
    return null;
  },
  async 'lost-write'(forward, _, shard) {
    await shard.replica.untilSynced(shard.primary);
    await shard.primary.call('ACL', 'SETUSER', 'default', '-psync', '-sync');
    await shard.primary.call('CLIENT', 'KILL', 'TYPE', 'replica');
    const reply = await forward();
    await failOver(shard);
    return reply;
  },
  async migration(forward, _, shard) {
    const { primary, others } = shard;
    const [target] = others;
    const slot = await primary.call('CLUSTER', 'KEYSLOT', TAG);
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', primary.id);
    await primary.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    await moveKeys(slot, primary, target);
    const reply = await forward();
    for (const node of [...others, primary]) await node.call('CLUSTER', 'SETSLOT', slot, 'NODE', target.id);
    shard.primary = target;
    return reply;
  },
};

/** FORCE starts the election without waiting for the node timeout. */
async function failOver(shard) {
  const { primary, replica, others } = shard;
  await primary.kill();
  await replica.call('CLUSTER', 'FAILOVER', 'FORCE');
  const promoted = new RegExp(`^${replica.id} .* \\d+-\\d+$`, 'm');
  for (const node of [replica, ...others]) await until(async () => promoted.test(await node.call('CLUSTER', 'NODES')));
  shard.primary = replica;
}

export function searchServer(test) {
  return search(CONNECTION_FAULTS, (at, fault) =>
    withServer({ kind: 'real' }, async ({ port }, client) => {
      for (const command of SEED) await client.call(...command);
      const relay = new Relay({ at, fault });
      const inspect = (...args) => client.call(...args);
      return attempt(relay, test, { port: await relay.listen(port), inspect });
    }),
  );
}

/** Only the second shard, which has the slot of the programs' keys, needs a replica. */
export function searchCluster(test, names) {
  const faults = Object.fromEntries(names.map((name) => [name, CLUSTER_FAULTS[name]]));
  return search(faults, async (at, fault) => {
    const { nodes, shards } = await startCluster({ kind: 'real', layout: [[{}], [{}, {}], [{}]] });
    try {
      const [[first], [primary, replica], [third]] = shards;
      const shard = { primary, replica, others: [first, third] };
      for (const command of SEED) await primary.call(...command);
      const relay = new Relay({ at, fault: (forward, unsent) => fault(forward, unsent, shard) });
      const natMap = await relay.listenToAll(nodes);
      const inspect = (...args) => shard.primary.call(...args);
      return await attempt(relay, test, { port: natMap[`127.0.0.1:${first.port}`].port, natMap, inspect });
    } finally {
      await Promise.all(nodes.map((node) => node.kill()));
    }
  });
}

export async function attempt(relay, test, target) {
  const { reason: error } = (await Promise.allSettled([test(target)]))[0];
  relay.close();
  await relay.injection;
  return { commands: relay.commands, error };
}

export async function search(faults, runCase, firstAt = 1) {
  const baseline = await runCase();
  if (baseline.error) throw baseline.error;
  const result = { commands: baseline.commands, cases: 0, failures: [] };
  for (let at = firstAt; at <= baseline.commands; at++) {
    const runs = Object.entries(faults).map(async ([name, fault]) => {
      const { commands, error } = await runCase(at, fault);
      expect(commands >= at, `${name}@${at} was not injected: ${error}`);
      result.cases++;
      if (error) result.failures.push({ case: `${name}@${at}`, error });
    });
    await Promise.all(runs);
  }
  return result;
}
