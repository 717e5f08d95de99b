import { readFileSync } from 'node:fs';
import type { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { ACTIONS } from '../../src/embed/control/actions.js';
import { usageOf } from '../../src/faults/words.js';
import { startSentinel } from '../../src/package/start.js';
import { ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

const sextetOn = (client: Redis) => (line: string) => client.call('SEXTET', ...line.split(' '));

test('SEXTET is unknown without the control option, and needs authentication with it', async () => {
  await expect((await startTestServer()).command('SEXTET', 'HELP')).rejects.toThrow('unknown command');
  const client = ioredis(await startTestServer({ control: true, password: 'x' }), { enableReadyCheck: false });
  await expect(sextetOn(client)('ADVANCE 1')).rejects.toThrow('NOAUTH');
});

test('a client advances the clock, injects faults and restores the state, in pipeline order', async () => {
  const server = await startTestServer({ control: true, clock: 'manual', data: { seeded: 1 } });
  const client = ioredis(server);
  const sextet = sextetOn(client);
  const replies = [client.set('k', 'v', 'PX', 500), sextet('ADVANCE 200'), client.pttl('k')];
  expect(await Promise.all(replies)).toEqual(['OK', 'OK', 300]);
  await sextet('DISTURB GET ERROR BUSY KEY k TIMES 5');
  await expect(client.get('k')).rejects.toThrow('BUSY');
  await sextet('RESTORE');
  expect([await client.get('k'), await client.get('seeded')]).toEqual([null, '1']);
  await client.set('k', 'v');
  expect([await server.command('SEXTET', 'RESTORE'), await client.get('k')]).toEqual(['OK', null]);
  await ioredis(server).ping();
  expect(await sextet('DROP')).toBe(1);
  expect(await client.call('COMMAND', 'DOCS', 'SEXTET')).toHaveLength(2);
});

test('a server replies to the command that pauses, restarts or kills it', async () => {
  const server = await startTestServer({ control: true });
  const client = ioredis(server, { maxRetriesPerRequest: null });
  await client.set('k', 'v');
  for (const line of ['PAUSE FOR 5', 'RESTART', 'KILL FOR 5']) {
    expect(await sextetOn(client)(line)).toBe('OK');
    expect(await client.get('k')).toBe('v');
  }
  expect([await sextetOn(client)('KILL'), server.isRunning]).toEqual(['OK', false]);
  expect(server.log.filter((line) => line.includes('Use SEXTET STARTOUTAGE'))).toHaveLength(1);
});

test.each(['ENDOUTAGE', 'RESTORE', 'RESTART'])(
  'an outage disconnects clients until a new one sends %s',
  async (end) => {
    const server = await startTestServer({ control: true, password: 'x', data: { k: 'v' } });
    const connect = () => ioredis(server, { password: 'x', enableReadyCheck: false, retryStrategy: null });
    const [sender, subscriber] = [connect(), connect()];
    await subscriber.subscribe('news');
    const disconnected = new Promise((resolve) => subscriber.once('end', resolve));
    expect(await sextetOn(sender)('STARTOUTAGE')).toBe('OK');
    await disconnected;
    for (const client of [sender, connect()])
      await expect(client.set('k', 'lost')).rejects.toThrow('Connection is closed');
    expect(await server.command('GET', 'k')).toBe('v');
    expect(await sextetOn(connect())(end)).toBe('OK');
    expect(await connect().get('k')).toBe('v');
  },
);

test('command() gets the reply of a SEXTET command that stops its own server', async () => {
  const server = await startTestServer({ control: true });
  expect([await server.command('SEXTET', 'RESTART'), server.isRunning]).toEqual(['OK', true]);
  const blocked = server.command('BLPOP', 'none', 0).catch(({ message }) => message);
  expect([await server.command('SEXTET', 'KILL'), server.isRunning]).toEqual(['OK', false]);
  expect(await blocked).toBe('The server has stopped');
});

test.each([
  ['ADVANCE soon', 'not an integer'],
  ['ADVANCE', 'wrong number of arguments'],
  ['KILL SOON 5', 'syntax error'],
  ['PAUSE', 'Add FOR'],
  ['SETTLE', 'needs a cluster'],
  ['PARTITION node-1', 'needs a cluster'],
  ['DISTURB GTE', "unknown command 'GTE'"],
])('SEXTET %s is rejected and has no effect', async (line, message) => {
  const client = ioredis(await startTestServer({ control: true }));
  await expect(sextetOn(client)(line)).rejects.toThrow(message);
  expect(await client.ping()).toBe('PONG');
});

test('a client controls a cluster through any node', async () => {
  const cluster = await startTestCluster({ replicas: 1, control: true, config: { 'cluster-node-timeout': 2000 } });
  const sextet = sextetOn(ioredis(cluster.primaryOf('b')));
  const primary = await sextet('PRIMARY a');
  const [replica] = (await sextet(`REPLICAS ${primary}`)) as string[];
  const ownerAfter = async (...lines: string[]): Promise<unknown> => {
    for (const line of lines) expect(await sextet(line)).toBe('OK');
    return sextet('PRIMARY a');
  };
  expect(await ownerAfter(`KILL ${primary}`, 'SETTLE', `RESTART ${primary}`, 'SETTLE')).toBe(replica);
  expect(await ownerAfter(`FAILOVER ${primary}`)).toBe(primary);
  expect(await ownerAfter(`PARTITION ${primary}`, 'ADVANCE 20000', 'HEAL', 'SETTLE')).toBe(replica);
  expect(await ownerAfter(`PAUSE ${replica}`, 'SETTLE', `RESUME ${replica}`, 'SETTLE')).toBe(primary);
  const added = await sextet('ADDNODE');
  expect(await ownerAfter(`HALFMOVESLOT a ${added}`, `MOVESLOT a ${added}`)).toBe(added);
  expect(await ownerAfter(`REMOVENODE ${added}`, `CUT ${replica} ${primary}`)).not.toBe(added);
  expect(await ownerAfter('RESTORE')).toBe(primary);
  await expect(sextet('KILL 1')).rejects.toThrow("Unknown node '1'");
});

test('a client controls a Sentinel group, and RESTORE gives the keys to the promoted replica', async () => {
  const group = await startSentinel({ control: true, downAfterMs: 1000, data: { seeded: 1 } });
  onTestFinished(() => group.close());
  const { primary: former, replicas, sentinels } = group;
  const sextet = (line: string) => replicas[0]!.command('SEXTET', ...line.split(' '));
  await group.fill({ seeded: 2, added: 1 });
  for (const line of [`PARTITION ${sentinels[0]!.port}`, 'HEAL', `KILL ${former.port}`, 'SETTLE', 'RESTORE'])
    expect(await sextet(line)).toBe('OK');
  expect(group.primary).not.toBe(former);
  for (const server of group.servers) expect(await server.command('MGET', 'seeded', 'added')).toEqual(['1', null]);
  const promoted = group.primary;
  for (const line of [`STARTOUTAGE NODE ${promoted.port}`, 'SETTLE']) expect(await sextet(line)).toBe('OK');
  expect(group.primary).not.toBe(promoted);
  await expect(sextet('ADDNODE')).rejects.toThrow('needs a cluster');
});

test('docs/testing/IN-TESTS.md lists every subcommand', () => {
  const page = readFileSync(new URL('../../docs/testing/IN-TESTS.md', import.meta.url), 'utf8');
  for (const [name, , syntax] of ACTIONS) expect(page).toContain(`\`${usageOf(name, syntax)}\``);
});
