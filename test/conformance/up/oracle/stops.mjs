/** The ways in which a round ends: nodes stop or are killed, and their files may be restored or damaged. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DAMAGE, replace } from '../files.mjs';
import { interruptMigration } from './commands.mjs';
import { isManaged } from './sides.mjs';

const backupOf = (side) => `${side.dir}-backup`;
const down = (pair) => pair.down();
const kill = (pair, names = pair.managed) => pair.both((side) => side.kill(names));
const namesOf = (nodes) => nodes.map(({ name }) => name).filter(isManaged);

/** Returns true after a clean stop. */
async function stop(pair) {
  const how = pair.pick([down, kill]);
  await how(pair);
  return how === down;
}

/** Follows the manual, so the AOF in the backup is newer than its RDB file, and older than the last writes. */
async function backUp(pair) {
  await pair.both((side) => Promise.all(pair.managed.map((name) => side.call(name, 'SAVE'))));
  await pair.write();
  await pair.both((side) => replace(backupOf(side), side.dir, { preserveTimestamps: true }));
  await pair.write();
}

/** Like `cp -r` or `cp -a`. */
async function putBack(pair, paths) {
  const options = { preserveTimestamps: pair.pick([true, false]) };
  pair.log(`put back ${paths} with ${JSON.stringify(options)}`);
  await pair.both((side) => {
    for (const path of paths) replace(join(side.dir, path), join(backupOf(side), path), options);
  });
}

async function restore(pair, ...files) {
  await backUp(pair);
  const isClean = await stop(pair);
  const names = pair.pick([pair.managed, namesOf(pair.primaries), [pair.pick(pair.managed)]]);
  await putBack(
    pair,
    names.flatMap((name) => files.map((file) => join(name, file))),
  );
  return { isClean, names };
}

/**
 * The manual promises that a primary loads an RDB file that was put there after `down`. Redis ignores the file unless
 * the user also makes it the AOF.
 */
async function restoreDump(pair) {
  const { isClean, names } = await restore(pair, 'dump.rdb');
  if (!isClean || pair.redis.config.appendonly === 'no') return;
  for (const name of namesOf(pair.primaries).filter((one) => names.includes(one))) {
    const dir = join(pair.redis.dir, name);
    rmSync(join(dir, 'appendonlydir'), { recursive: true });
    cpSync(join(dir, 'dump.rdb'), join(dir, 'appendonly.aof'));
  }
}

/** Damages one copy of a shard that has two. */
const damage = (act) => async (pair) => {
  const shard = pair.pick(pair.replicas.filter(({ name, primary }) => isManaged(name) && isManaged(primary)));
  await stop(pair);
  if (shard === undefined) return pair.log('no shard has two managed nodes');
  const name = pair.pick([shard.name, shard.primary]);
  pair.log(`damage ${name}`);
  await pair.both((side) => act(join(side.dir, name), pair.prefix));
};

export const STOPS = {
  down,
  kill,
  'kill-one': (pair) => kill(pair, [pair.pick(pair.managed)]),
  'restore-dump': restoreDump,
  'restore-node': (pair) => restore(pair, '.'),

  async 'restore-all'(pair) {
    await backUp(pair);
    await stop(pair);
    await putBack(pair, ['.']);
  },

  async 'restore-stopped'(pair) {
    const count = pair.managed.length;
    await down(pair);
    await pair.both((side) => replace(backupOf(side), side.dir, { preserveTimestamps: true }));
    await pair.up();
    await pair.write();
    await stop(pair);
    // The whole directory would bring back a node that was removed on the advice of `up`.
    const all = pair.managed.length === count ? ['.'] : pair.managed;
    await putBack(pair, pair.pick([all, [pair.pick(pair.managed)]]));
  },
};

export const AOF_STOPS = {
  'restore-aof': (pair) => restore(pair, 'appendonlydir'),
  'restore-both': (pair) => restore(pair, 'dump.rdb', 'appendonlydir'),
  ...Object.fromEntries(Object.entries(DAMAGE).map(([name, act]) => [name, damage(act)])),
};

export const CLUSTER_STOPS = {
  'restore-nodes-conf': (pair) => restore(pair, 'nodes.conf'),

  async 'open-slot'(pair) {
    await interruptMigration(pair);
    await pair.write();
    await stop(pair);
  },
};
