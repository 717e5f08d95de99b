/**
 * Checks sextet in clusters with Valkey 9.1 and Redis 8.8: `node test/conformance/cluster/modern/run.mjs`.
 *
 *    --only migration,bus     the checks whose names contain one of these words
 *    --family valkey-9        or redis-8; default: both
 *    --logs                   prints the end of each node's log after a failure
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks } from '../../../support/checks.mjs';
import { ClusterNode, untilAgreed } from '../../../support/cluster.mjs';
import { serverCommand, stopAll } from '../../../support/launcher.mjs';
import { until } from '../../../support/until.mjs';
import { run, withTempDir } from '../nodes.mjs';
import { Load, migrate, pairsOf, programOf, startMixedCluster } from './mixed-cluster.mjs';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    family: { type: 'string', default: 'valkey-9,redis-8' },
    logs: { type: 'boolean' },
  },
});

const numbers = (count) => Array.from({ length: count }, (_, i) => i);
const FAR = 4_102_444_800_000;
/** Counters all over the slot space, and many in slot 3300 (`b`), which is too large to be sent in one step. */
const COUNTERS = numbers(400).map((i) => (i % 2 === 0 ? `counter:${i}` : `{b}counter:${i}`));

/** Keys of every type in slot 3300: the commands that create each, and a command that reads it. */
// biome-ignore format: a table
const SAMPLES = [
  [[['SET', '{b}s', 'x', 'PXAT', FAR]],                                        ['PEXPIRETIME', '{b}s']],
  [[['SET', '{b}binary', Buffer.from([0, 255, 13, 10])]],                      ['GET', '{b}binary']],
  [[['RPUSH', '{b}l', 'a', 'b'], ['PEXPIREAT', '{b}l', FAR]],                  ['PEXPIRETIME', '{b}l']],
  [[['RPUSH', '{b}huge', ...numbers(60_000).map((i) => `element ${i}`)]],      ['LRANGE', '{b}huge', 0, -1]],
  [[['SADD', '{b}set', 'a', 'b', 'c']],                                        ['SORT_RO', '{b}set', 'ALPHA']],
  [[['ZADD', '{b}z', ...numbers(20_000).flatMap((i) => [i / 2, `m${i}`])]],    ['ZRANGE', '{b}z', 0, -1, 'WITHSCORES']],
  [[['HSET', '{b}h', 'f', 1, 'g', 2], ['HPEXPIREAT', '{b}h', FAR, 'FIELDS', 1, 'f']],
    ['HPEXPIRETIME', '{b}h', 'FIELDS', 2, 'f', 'g']],
  [[['XADD', '{b}x', '1-1', 'f', 'v'], ['XGROUP', 'CREATE', '{b}x', 'g', 0],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', '{b}x', '>']],                ['XPENDING', '{b}x', 'g']],
  [[['MSET', ...numbers(5000).flatMap((i) => [`{b}${i}`, i])]],                ['MGET', ...numbers(5000).map((i) => `{b}${i}`)]],
];

async function readSamples(node) {
  await node.call('READONLY');
  // The redis-7.0 profile applies field TTLs, but has no command to read them.
  const reads = SAMPLES.map(([, read]) => read).filter(
    ([name]) => name !== 'HPEXPIRETIME' || node.profile !== 'redis-7.0',
  );
  const replies = await Promise.all(reads.map((read) => node.call(...read)));
  return Object.fromEntries(reads.map(([name, key], i) => [`${name} ${key}`, JSON.stringify(replies[i])]));
}

async function fill(node) {
  for (const [commands] of SAMPLES)
    for (const reply of await node.client.pipeline(commands)) assert.notEqual(String(reply)[0], '-', String(reply));
  return readSamples(node);
}

async function expectSamples([primary, ...replicas], expected) {
  for (const node of [primary, ...replicas]) {
    if (node !== primary) await node.untilSynced(primary);
    for (const [name, reply] of Object.entries(await readSamples(node)))
      assert.ok(reply === expected[name], `${name} at ${node.name}: ${reply.slice(0, 100)}`);
  }
}

async function expectNoKeysIn3300([primary, ...replicas]) {
  for (const node of [primary, ...replicas])
    await until(async () => (await node.call('CLUSTER', 'COUNTKEYSINSLOT', 3300)) === 0, {
      describe: () => `${node.name} keeps keys`,
    });
}

async function expectNoReplicationErrors(nodes) {
  for (const node of nodes)
    assert.equal(await node.field('stats', 'unexpected_error_replies'), '0', node.server.logTail());
}

/** Moves 4,096 slots from the first shard to the second and back, under load. */
async function migration(shards) {
  const nodes = shards.flat();
  const expected = await fill(shards[0][0]);
  const load = new Load(nodes, COUNTERS);
  try {
    for (const [from, to] of [shards, shards.toReversed()]) {
      const before = load.writes;
      await until(() => load.writes > before + 1000);
      await migrate(from[0], to[0], 0, 4095);
      await untilAgreed(nodes);
      await expectSamples(to, expected);
      await expectNoKeysIn3300(from);
    }
  } finally {
    await load.stop();
  }
  assert.deepEqual([load.problems, Object.keys(load.errors)], [[], ['MOVED']]);
  for (const [primary, ...replicas] of shards)
    for (const replica of replicas) {
      await replica.untilSynced(primary);
      assert.equal(await replica.call('DBSIZE'), await primary.call('DBSIZE'));
    }
  await expectNoReplicationErrors(nodes);
  return `${load.writes} writes`;
}

/** Cancels a slow migration in each direction, and checks that it leaves nothing behind. */
async function rollback(shards) {
  const [[first]] = shards;
  const expected = await fill(first);
  for (const [from, to] of [shards, shards.toReversed()]) {
    const [[source], [target]] = [from, to];
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 2000);
    if (first.profile === 'valkey-9')
      await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 3300, 3300, 'NODE', target.id);
    else await target.call('CLUSTER', 'MIGRATION', 'IMPORT', 3300, 3300);
    await until(
      async () =>
        (await target.field('keyspace', 'db0')) !== undefined ||
        /import|RDBCHANNEL|snapshot/i.test(target.server.logTail()),
    );
    for (const node of to) assert.deepEqual(await node.call('KEYS', '*'), []);
    if (first.profile === 'valkey-9') await source.call('CLUSTER', 'CANCELSLOTMIGRATIONS');
    else assert.equal(await target.call('CLUSTER', 'MIGRATION', 'CANCEL', 'ALL'), 1);
    await expectNoKeysIn3300(to);
    await expectSamples(from, expected);
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    await migrate(source, target, 3300, 3300);
    await untilAgreed(shards.flat());
    await expectNoKeysIn3300(from);
  }
}

/** Makes both replicas sync in full while a slow import runs on their primaries. */
async function syncDuringImport(shards) {
  const expected = await fill(shards[0][0]);
  for (const [from, to] of [shards, shards.toReversed()]) {
    const [[source], [target, replica]] = [from, to];
    await replica.server.stop();
    rmSync(join(replica.dir, 'dump.rdb'), { force: true });
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 1500);
    const moving = migrate(source, target, 3300, 3300);
    await replica.start();
    await replica.untilSynced(target);
    assert.equal(await replica.call('DBSIZE'), 0);
    await moving;
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    await untilAgreed(shards.flat());
    await expectSamples(to, expected);
    assert.equal(await replica.call('DBSIZE'), await target.call('DBSIZE'));
    await expectNoKeysIn3300(from);
  }
  await expectNoReplicationErrors(shards.flat());
}

async function databases(shards) {
  const [[source, sourceReplica], [target, targetReplica]] = shards;
  for (const database of [1, 3])
    await source.client.pipeline([
      ['SELECT', database],
      ['SET', '{b}k', database],
    ]);
  const expectValues = async (primary, replica) => {
    await replica.untilSynced(primary);
    await replica.call('READONLY');
    for (const node of [primary, replica])
      for (const database of [0, 1, 3]) {
        await node.call('SELECT', database);
        assert.equal(await node.call('GET', '{b}k'), database === 0 ? null : String(database));
      }
  };
  await expectValues(source, sourceReplica);
  for (const [from, to, replica] of [
    [source, target, targetReplica],
    [target, source, sourceReplica],
  ]) {
    await migrate(from, to, 3300, 3300);
    await untilAgreed(shards.flat());
    await expectValues(to, replica);
  }
}

async function bus(shards) {
  const nodes = shards.flat();
  const [[real], [ours]] = shards;
  const isValkey = real.profile === 'valkey-9';
  for (const shard of shards) {
    const ids = () => Promise.all(shard.map((node) => node.call('CLUSTER', 'MYSHARDID')));
    await until(async () => new Set(await ids()).size === 1, { describe: () => 'a shard has two IDs' });
  }
  for (const [i, node] of isValkey ? nodes.entries() : [])
    await node.call(
      'CONFIG',
      'SET',
      'availability-zone',
      `zone-${i}`,
      'cluster-announce-client-ipv4',
      `192.0.2.${i}`,
      'cluster-announce-client-port',
      100 + i,
    );
  const shardsOf = async (node) =>
    (await node.call('CLUSTER', 'SHARDS'))
      .map(pairsOf)
      .map((shard) =>
        JSON.stringify({
          ...shard,
          nodes: shard.nodes
            .map((each) => JSON.stringify({ ...pairsOf(each), 'replication-offset': 0, health: '' }))
            .sort(),
        }),
      )
      .sort()
      .join('\n');
  let views = [];
  await until(async () => new Set((views = await Promise.all(nodes.map(shardsOf)))).size === 1, {
    describe: () => views.join('\n\n'),
  });
  const fieldsOf = async (node) => (await node.call('CLUSTER', 'INFO')).match(/^(?!cluster_stats_messages_\w+_)\w+/gm);
  assert.deepEqual(await fieldsOf(ours), await fieldsOf(real));

  for (const [from, to] of [
    [real, ours],
    [ours, real],
  ]) {
    const subscriber = await to.server.connect();
    await subscriber.call('SUBSCRIBE', 'ch');
    await from.call('PUBLISH', 'ch', 'hi');
    await subscriber.readUntil('$2\r\nhi\r\n');
    if (isValkey)
      assert.equal(await from.field('cluster', 'cluster_stats_pubsub_bytes_sent'), String(28 * (nodes.length - 1)));

    const extra = await new ClusterNode({ kind: real.kind }).start();
    await from.meet(extra);
    await untilAgreed([...nodes, extra]);
    await extra.server.stop();
    await from.call('CLUSTER', 'FORGET', extra.id);
    await untilAgreed(nodes);
  }
}

async function slotCountOf(node) {
  const own = (await node.call('CLUSTER', 'SLOTS')).filter(([, , [, , id]]) => id === node.id);
  return own.reduce((sum, [from, to]) => sum + to - from + 1, 0);
}

/** Moves slots with the family's own CLI, then leaves a slot open and lets the CLI fix it. */
async function reshardAndFix(shards, family, reshardFlags = []) {
  const nodes = shards.flat();
  const [[first], [second]] = shards;
  const [server] = await serverCommand(programOf(family, 'real').kind);
  const cli = async (...args) => {
    const program = join(dirname(server), family === 'valkey-9' ? 'valkey-cli' : 'redis-cli');
    const result = await run(program, ['--cluster', ...args, '--cluster-yes'], { limitMs: 300_000 });
    assert.equal(result.code, 0, JSON.stringify(result).slice(-1500));
  };
  const load = new Load(
    nodes,
    numbers(4000).map((i) => `counter:${i}`),
    2,
  );
  try {
    await until(() => load.writes > 4000);
    for (const [from, to] of [
      [first, second],
      [second, first],
    ]) {
      const before = await slotCountOf(to);
      await cli(
        'reshard',
        `127.0.0.1:${to.port}`,
        '--cluster-from',
        from.id,
        '--cluster-to',
        to.id,
        '--cluster-slots',
        '40',
        ...reshardFlags,
      );
      await untilAgreed(nodes);
      // valkey-cli exits with 0 even if an atomic migration fails.
      assert.equal(await slotCountOf(to), before + 40);
    }
    await first.call('SET', '{b}open', 'v');
    await second.call('CLUSTER', 'SETSLOT', 3300, 'IMPORTING', first.id);
    await first.call('CLUSTER', 'SETSLOT', 3300, 'MIGRATING', second.id);
    await cli('fix', `127.0.0.1:${first.port}`);
    await untilAgreed(nodes);
    assert.equal(await second.call('GET', '{b}open'), 'v');
  } finally {
    await load.stop();
  }
  assert.deepEqual(load.problems, []);
  await expectNoReplicationErrors(nodes);
}

const atomicReshard = (shards, family) => reshardAndFix(shards, family, ['--cluster-use-atomic-slot-migration']);

/** Replaces each node in place, with the same directory and ports, and then each one again with the real server. */
async function replacement(shards, family) {
  const nodes = shards.flat();
  const expected = await fill(shards[0][0]);
  const load = new Load(nodes, COUNTERS);
  const replace = async (replica, primary, program) => {
    await replica.call('SAVE');
    await replica.server.stop();
    const { id } = replica;
    Object.assign(replica, programOf(family, program));
    await replica.start();
    assert.equal(replica.id, id);
    await replica.untilSynced(primary);
    await untilAgreed(nodes);
  };
  try {
    for (const program of [family, 'real']) {
      for (const shard of shards) {
        const [primary, replica] = shard;
        await replace(replica, primary, program);
        await replica.call('CLUSTER', 'FAILOVER');
        await primary.untilSynced(replica);
        await untilAgreed(nodes);
        await replace(primary, replica, program);
        shard.reverse();
      }
      await expectSamples(shards[0], expected);
    }
  } finally {
    await load.stop();
  }
  assert.deepEqual(load.problems, []);
  return `${load.writes} writes`;
}

const PASSWORD = { requirepass: 'secret', masterauth: 'secret' };
const [REAL, OURS, OLD] = ['real', 'ours', 'redis-7.0'];

// biome-ignore format: a table
const CHECKS = [
  // name                                     shards, primary first                           run            config,
  // family
  ['migration between real and sextet',       [[REAL, OURS], [OURS, REAL]],                   migration],
  ['migration with passwords',                [[REAL], [OURS]],                               migration,     PASSWORD],
  ['migration between sextet nodes',          [[OURS, REAL], [OURS, OURS]],                   migration],
  ['migration seen by redis-7.0 replicas',    [[REAL, OLD], [REAL, OLD]],                     migration],
  ['migration that is cancelled',             [[REAL, OURS], [OURS, REAL]],                   rollback],
  ['migration during a full sync',            [[REAL, OURS], [OURS, REAL]],                   syncDuringImport],
  ['migration of several databases',          [[REAL, OLD], [OURS, REAL]],                    databases,     { 'cluster-databases': 4 }, 'valkey-9'],
  ['bus extensions',                          [[REAL, OURS], [OURS, REAL]],                   bus],
  ['reshard and fix',                         [[REAL, OURS], [OURS, REAL]],                   reshardAndFix],
  ['reshard and fix with redis-7.0',          [[OLD], [OLD]],                                 reshardAndFix],
  ['reshard with atomic migration',           [[REAL, OURS], [OURS, REAL]],                   atomicReshard, {}, 'valkey-9'],
  ['replacement node by node',                [[REAL, REAL], [REAL, REAL], [REAL, REAL]],     replacement],
];

const checks = new Checks();
for (const family of options.family.split(','))
  for (const [name, layout, check, config = {}, onlyIn = family] of CHECKS) {
    if (onlyIn !== family || !options.only.split(',').some((word) => name.includes(word))) continue;
    await withTempDir(async (dir) => {
      let shards = [];
      const isPassed = await checks.check(`${family}: ${name}`, async () => {
        const programs = layout.map((shard) => shard.map((program) => (program === OURS ? family : program)));
        shards = await startMixedCluster(family, dir, programs, config);
        return check(shards, family);
      });
      if (options.logs && !isPassed)
        for (const node of shards.flat()) console.log(`── ${node.name}\n${node.server.logTail()}`);
      await stopAll();
    });
  }
checks.printSummary();
