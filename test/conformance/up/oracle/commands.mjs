/**
 * What the tutorials do to a running cluster: each `redis-cli --cluster` command, and the CLUSTER commands. An action
 * makes its choices once, and leaves none to redis-cli or to an election, so that both sides end in the same layout.
 */
import { mkdtempSync } from 'node:fs';
import { withServer } from '../../../support/launcher.mjs';
import { until } from '../../../support/until.mjs';
import { LONG_FLUSH } from '../deployment.mjs';
import { isManaged } from './sides.mjs';

const MOVED_SLOTS = 6;

const slotCount = ({ slots }) =>
  slots.map((range) => range.split('-')).reduce((sum, [from, to = from]) => sum + (to - from) + 1, 0);
const largePrimary = (pair) => pair.pick(pair.primaries.filter((node) => slotCount(node) > 1000));
const otherPrimary = (pair, name) => pair.pick(pair.primaries.filter((node) => node.name !== name)).name;
const entry = (side) => side.address([...side.members][0]);

async function addReplica(pair) {
  const { name: primary } = largePrimary(pair);
  const [, name] = /Added (\S+)/.exec(await pair.ours.sextet('add-node', '--replica-of', pair.ours.address(primary)));
  pair.ours.members.add(name);
  await pair.redis.addReplica(name, primary);
  await pair.settle();
  return { name, primary };
}

/** Adds a replica if earlier actions have left none. */
async function someReplica(pair) {
  const replica = pair.pick(pair.replicas.filter(({ name }) => isManaged(name))) ?? (await addReplica(pair));
  pair.log(`${replica.name} is a replica of ${replica.primary}`);
  return replica;
}

async function reshard(side, from, to) {
  const ends = ['--cluster-from', await side.id(from), '--cluster-to', await side.id(to)];
  await side.manage('reshard', entry(side), ...ends, '--cluster-slots', MOVED_SLOTS);
}

async function addOutsider(pair, primary) {
  const name = `outsider-${pair.batch}`;
  await pair.both(async (side) => {
    await side.startRedis(name);
    const role = primary ? ['--cluster-slave', '--cluster-master-id', await side.id(primary)] : [];
    await side.manage('add-node', side.address(name), entry(side), ...role);
    await side.introduce(name);
  });
  await pair.settle();
  return name;
}

async function forget(side, name, mode) {
  const id = await side.id(name);
  side.members.delete(name);
  for (const other of side.members) await side.call(other, 'CLUSTER', 'FORGET', id);
  await side.call(name, 'CLUSTER', 'RESET', mode);
}

const failover =
  (...mode) =>
  async (pair) => {
    const { name, primary } = await someReplica(pair);
    // Until a restart, a second election of the same replica or against the same primary must wait for minutes.
    if (pair.elections.some((earlier) => earlier.name === name || earlier.primary === primary)) {
      await pair.down();
      await pair.up();
    }
    pair.elections.push({ name, primary });
    await pair.both(async (side) => {
      await side.call(name, 'CLUSTER', 'FAILOVER', ...mode);
      const describe = () => `${side.title}: ${name} was not promoted`;
      await until(async () => (await side.call(name, 'ROLE'))[0] === 'master', { intervalMs: 100, describe });
    });
  };

async function openSlot(pair) {
  const { name: from, slots } = largePrimary(pair);
  const [to, slot] = [otherPrimary(pair, from), Number.parseInt(slots[0], 10)];
  await pair.both(async (side) => {
    await side.call(to, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', await side.id(from));
    await side.call(from, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', await side.id(to));
  });
  return { from, to, slot };
}

export const COMMANDS = {
  async create(pair) {
    const { replicas, primaries } = pair;
    pair.flushed = new Set(pair.keys);
    await pair.both(async (side) => {
      for (const { name } of primaries) await side.call(name, 'FLUSHALL');
      await side.settle();
      for (const { name } of [...replicas, ...primaries]) await side.call(name, 'CLUSTER', 'RESET', 'HARD');
      await side.form([...side.members].sort().reverse());
    });
  },

  async 'add-node'(pair) {
    const [from, to] = [largePrimary(pair).name, await addOutsider(pair)];
    await pair.both((side) => reshard(side, from, to));
  },

  'add-node-replica': (pair) => addOutsider(pair, largePrimary(pair).name),

  'sextet-add-node': addReplica,

  async 'del-node'(pair) {
    const { name } = await someReplica(pair);
    await pair.both(async (side) => {
      side.members.delete(name);
      await side.manage('del-node', entry(side), await side.id(name));
    });
  },

  async reshard(pair) {
    const from = largePrimary(pair).name;
    const to = otherPrimary(pair, from);
    await pair.both((side) => reshard(side, from, to));
  },

  /** The weights are slot counts, because redis-cli rounds in the order of the node IDs. */
  async rebalance(pair) {
    const from = largePrimary(pair).name;
    const change = { [from]: -MOVED_SLOTS, [otherPrimary(pair, from)]: MOVED_SLOTS };
    await pair.both(async (side) => {
      const weightOf = async (node) => `${await side.id(node.name)}=${slotCount(node) + (change[node.name] ?? 0)}`;
      const weights = await Promise.all(pair.primaries.map(weightOf));
      await side.manage('rebalance', entry(side), '--cluster-weight', ...weights, '--cluster-threshold', 0.001);
    });
  },

  async fix(pair) {
    await openSlot(pair);
    await pair.both((side) => side.manage('fix', entry(side)));
  },

  async import(pair) {
    const keys = pair.tags.map((tag) => `imported-${pair.batch}:${tag}`);
    await withServer({ kind: 'real' }, async ({ port }, client) => {
      await client.call('MSET', ...keys.flatMap((key) => [key, 'value']));
      const options = ['--cluster-from', `127.0.0.1:${port}`, '--cluster-copy'];
      await pair.both((side) => side.manage('import', entry(side), ...options));
    });
    pair.keys.push(...keys);
  },

  'check-info-backup': (pair) =>
    pair.both(async (side) => {
      await side.manage('check', entry(side));
      await side.manage('info', entry(side));
      await side.manage('backup', entry(side), mkdtempSync(`${side.dir}-rdb-`));
    }),

  async call(pair) {
    const command = pair.pick([['BGREWRITEAOF'], ['BGSAVE'], ['CLUSTER', 'SAVECONFIG']]);
    await pair.both((side) => side.manage('call', entry(side), ...command));
  },

  'set-timeout': (pair) => pair.both((side) => side.manage('set-timeout', entry(side), 45_000)),

  failover: failover(),
  'failover-force': failover('FORCE'),
  'failover-takeover': failover('TAKEOVER'),

  async replicate(pair) {
    const { name, primary } = await someReplica(pair);
    const other = otherPrimary(pair, primary);
    await pair.both((side) => side.replicate(name, other));
  },

  async forget(pair) {
    const [{ name }, mode] = [await someReplica(pair), pair.pick(['SOFT', 'HARD'])];
    await pair.both((side) => forget(side, name, mode));
  },

  async 'reset-meet'(pair) {
    const [{ name }, primary] = [await someReplica(pair), largePrimary(pair).name];
    await pair.both(async (side) => {
      await forget(side, name, 'HARD');
      await side.introduce(name);
      await side.replicate(name, primary);
    });
  },

  async setslot(pair) {
    const { from, to, slot } = await openSlot(pair);
    await pair.both(async (side) => {
      const keys = await side.call(from, 'CLUSTER', 'GETKEYSINSLOT', slot, pair.keys.length);
      if (keys.length > 0)
        await side.call(from, 'MIGRATE', '127.0.0.1', side.ports.get(to), '', 0, 60_000, 'KEYS', ...keys);
      for (const name of [to, from]) await side.call(name, 'CLUSTER', 'SETSLOT', slot, 'NODE', await side.id(to));
    });
  },

  async 'delslots-addslots'(pair) {
    const { name, slots } = largePrimary(pair);
    const slot = String(Number.parseInt(slots[0], 10));
    await pair.both(async (side) => {
      for (const command of ['DELSLOTS', 'ADDSLOTS']) await side.call(name, 'CLUSTER', command, slot);
      await side.call(name, 'CLUSTER', 'BUMPEPOCH');
    });
  },
};

export async function flushAll(pair) {
  pair.flushed = new Set(pair.keys);
  await pair.both((side) => Promise.all(pair.primaries.map(({ name }) => side.ask(name, LONG_FLUSH))));
}

/** Leaves a migration unfinished until after the next start. */
export async function interruptMigration(pair) {
  await openSlot(pair);
  pair.afterStart.push((side) => side.manage('fix', entry(side)));
}
