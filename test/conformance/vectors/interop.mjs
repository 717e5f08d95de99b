/**
 * Moves vector sets and an array to and from Redis 8.8: in files, by replication and with their slot. The
 * receiver must have the same digest, and must find the nearest elements through the graph that it was given.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Checks, expect, expectSame } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { moveSlot, startCluster } from '../../support/cluster.mjs';
import { PROJECT, startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { finish } from '../../support/harness.mjs';
import { blobOf, drawFrom, times } from './draw.mjs';

const DEBUG = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': 0 };
/** Only the first set is too large to be scanned. All keys are in the first half of the slots. */
const SETS = [
  { key: '{b}graph', count: 1800, before: [], after: ['M', 6, 'EF', 40] },
  { key: '{b}bits', count: 50, before: [], after: ['BIN'] },
  { key: '{b}reduced', count: 50, before: ['REDUCE', 5], after: ['NOQUANT', 'CAS'] },
];
const { random, below } = drawFrom(1);
const vector = () => ['FP32', blobOf(new Float32Array(times(8, () => random() - 0.5)))];
const ARRAY = '{b}array';
const LAST_INDEX = '18446744073709551614';
const digests = async (client) => [
  await client.call('DEBUG', 'DIGEST-VALUE', ...SETS.map(({ key }) => key)),
  createHash('sha1')
    .update(String(await client.call('ARSCAN', ARRAY, 0, LAST_INDEX)))
    .digest('hex'),
  await client.call('ARNEXT', ARRAY),
];

async function writeArray(client, share) {
  const values = times(2000 * share, (i) => [below(1e9) - 5e8, random() * 10 ** below(19), 'x'.repeat(i % 40)]).flat();
  await client.call('ARRING', ARRAY, 5000, ...values);
  await client.call('ARMSET', ARRAY, LAST_INDEX, 'last', below(2 ** 40), '-0.0');
  await client.call('ARDELRANGE', ARRAY, 10, 20);
  await client.call('ARINSERT', ARRAY, 'next');
}

/** Only adds new names, because Redis 8.8 does not replicate a VADD that replaces a vector. */
async function write(client, share) {
  await writeArray(client, share);
  for (const { key, count, before, after } of SETS) {
    const add = (i) => ['VADD', key, ...before, ...vector(), share === 1 ? i : random(), ...after];
    const change = (i) => (i % 2 === 0 ? ['VREM', key, below(count)] : ['VSETATTR', key, below(count), `{"n":${i}}`]);
    const replies = await client.pipeline([...times(count * share, add), ...times(count / 25, change)]);
    expect(
      replies.every((reply) => reply.toString()[0] === ':'),
      `a write to ${key} failed`,
    );
  }
}

async function expectSets(client, expected) {
  expectSame(await digests(client), expected, 'digests');
  let found = 0;
  for (const query of times(30, () => ['VSIM', SETS[0].key, ...vector(), 'EF', 40])) {
    const truth = await client.call(...query, 'TRUTH');
    found += (await client.call(...query)).filter((name) => truth.includes(name)).length;
  }
  expect(found >= 280, `the graph gave ${found} of 300 neighbors`);
}

async function start(kind, options = {}) {
  const server = await startServer({
    kind,
    ...options,
    config: { ...DEBUG, ...(kind === 'ours' ? { compat: 'redis-8' } : {}) },
  });
  return { server, client: await Client.connect(server.port) };
}

async function checkStandalone(checks, from, to) {
  const { server, client } = await start(from);
  await write(client, 1);
  await checks.check(`${to} opens a file of ${from}`, async () => {
    await client.call('SAVE');
    await expectSets((await start(to, { args: ['--dir', server.dir] })).client, await digests(client));
  });
  await checks.check(`sextet copy and compare work from ${from} to ${to}`, async () => {
    const target = await start(to);
    const run = (tool) =>
      spawnSync(process.execPath, [join(PROJECT, 'bin/sextet.js'), tool, server.port, target.server.port]).status;
    expectSame([run('copy'), run('compare')], [0, 0], 'exit codes');
    await expectSets(target.client, await digests(client));
    await target.client.call('VSETATTR', SETS[0].key, await client.call('VRANDMEMBER', SETS[0].key), 'changed');
    expectSame(run('compare'), 1, 'the exit code after a change');
  });
  await checks.check(`${to} replicates ${from}`, async () => {
    const replica = (await start(to)).client;
    await replica.call('REPLICAOF', '127.0.0.1', server.port);
    await until(async () => (await replica.call('INFO', 'replication')).includes('master_link_status:up'));
    await write(client, 0.1);
    await client.call('SET', 'done', 1);
    await until(() => replica.call('EXISTS', 'done'));
    await expectSets(replica, await digests(client));
  });
}

async function checkAof() {
  const { server, client } = await start('ours', { args: ['--appendonly', 'yes'] });
  await write(client, 0.1);
  // The attribute makes the set large enough for a snapshot to write the changed elements first.
  await client.call('VSETATTR', SETS[0].key, await client.call('VRANDMEMBER', SETS[0].key), 'x'.repeat(2 << 20));
  const names = await client.call('VRANDMEMBER', SETS[0].key, 5);
  await client.pipeline([['BGREWRITEAOF'], ...names.map((name) => ['VREM', SETS[0].key, name])]);
  await until(async () => (await client.call('INFO', 'persistence')).includes('aof_rewrite_in_progress:0'));
  await client.call('VADD', SETS[1].key, ...vector(), 'cas', 'CAS', 'SETATTR', 'cas', 'BIN', 'CAS');
  const reader = await start('redis8', { args: ['--appendonly', 'yes', '--dir', server.dir] });
  await expectSets(reader.client, await digests(client));
}

async function moveAtomically(slot, source, target) {
  const id = await target.call('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
  const status = async (node) => String(await node.call('CLUSTER', 'MIGRATION', 'STATUS', 'ID', id));
  for (const node of [target, source])
    await until(async () => (await status(node)).includes('completed'), { describe: () => status(node) });
  await until(async () => (await source.call('DBSIZE')) === 0);
}

async function checkCluster(checks) {
  const { nodes } = await startCluster({
    layout: [[{ kind: 'redis8' }], [{ profile: 'redis-8' }]],
    config: DEBUG,
    nodeTimeoutMs: 4000,
  });
  const slot = await nodes[0].call('CLUSTER', 'KEYSLOT', 'b');
  await write(nodes[0].client, 1);
  for (const [how, move] of Object.entries({ 'by MIGRATE': moveSlot, atomically: moveAtomically })) {
    for (const [source, target] of [nodes, nodes.toReversed()]) {
      await checks.check(`a slot moves from ${source.kind} to ${target.kind} ${how}`, async () => {
        await write(source.client, 0.1);
        const expected = await digests(source);
        await move(slot, source, target);
        await expectSets(target, expected);
      });
    }
  }
}

async function checkCommands() {
  const [ours, real] = [(await start('ours')).client, (await start('redis8')).client];
  const [a, b] = [await ours.call('COMMAND', 'LIST'), await real.call('COMMAND', 'LIST')];
  expectSame(
    a.filter((name) => !b.includes(name)),
    ['cluster|explain'],
    "sextet's own commands",
  );
  expectSame(
    b.filter((name) => !a.includes(name)),
    [],
    'missing commands',
  );
  const describe = async (client, name) => [
    await client.call('COMMAND', 'INFO', name),
    // sextet does not send `display_text`.
    String((await client.call('COMMAND', 'DOCS', name))[1].at(-1)).replace(/,display_text,[^,]*/g, ''),
  ];
  for (const name of await real.call('ACL', 'CAT', 'array'))
    expectSame(await describe(ours, name), await describe(real, name), name);
}

await finish(async () => {
  const checks = new Checks();
  await checkStandalone(checks, 'ours', 'redis8');
  await checkStandalone(checks, 'redis8', 'ours');
  await checks.check('redis8 opens an AOF of ours, after changes during its rewrite and VADD with CAS', checkAof);
  await checkCluster(checks);
  await checks.check('COMMAND LIST is the same, and so is the description of each array command', checkCommands);
  checks.printSummary();
}, stopAll);
