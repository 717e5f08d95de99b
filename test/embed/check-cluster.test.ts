/** The option `checkCluster`. test/integration/packages/check-commands.mjs compares its verdicts with real clusters. */
import { createHash } from 'node:crypto';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { byteString } from '../../src/base/text.js';
import { Findings } from '../../src/embed/check/findings.js';
import type { Occurrence } from '../../src/embed/check/kinds.js';
import type { EmbeddedServer } from '../../src/embed/in-process/server.js';
import type { ServerOptions } from '../../src/embed/public.js';
import { startCluster, startSentinel, startServer } from '../../src/package/start.js';

async function start(options: ServerOptions = {}) {
  const server = (await startServer({ checkCluster: true, ...options })) as EmbeddedServer;
  const client = new Redis(server.port, server.host).on('error', () => {});
  onTestFinished(() => {
    client.disconnect();
    return server.close();
  });
  const take = (): string[] => {
    const { errors, notes } = server.findings!.takeReport();
    return [...errors, ...notes].map(({ id, count }) => `${count} ${id}`);
  };
  return { server, client, take };
}

function mget(...names: string[]): Occurrence {
  return { kind: 'cross-slot', command: 'MGET', keys: names.map((name, slot) => ({ name, slot })) };
}

test('close() stops the server and rejects with a grouped report that has no values', async () => {
  const { server, client } = await start();
  for (const id of [1, 2]) await client.mset(`user:${id}:name`, 'secret', `user:${id}:cart`, 'secret');
  const error = await server.close().catch((thrown) => thrown);
  expect([error.code, server.isRunning]).toEqual(['CLUSTER_CHECK_FAILED', false]);
  expect(error.message).toContain('error: cross-slot MSET user:*:cart user:*:name (2 times)');
  expect(error.message).toContain('"{user:1}:name", "{user:1}:cart"');
  expect(error.message).not.toContain('secret');
});

test("findings survive restarts and restores, and the AOF and the server's methods add none", async () => {
  const { server, client, take } = await start({ data: { a: '1', b: ['x'] }, config: { appendonly: true } });
  await server.snapshot();
  await client.mset('a', 1, 'b', 2);
  await server.restart();
  await client.mset('a', 1, 'b', 2);
  await server.command('EVAL', "redis.call('MGET', 'a', 'b')", 0);
  await server.keys();
  await server.clear();
  await server.restore();
  expect(take()).toEqual(['2 cross-slot MSET a b']);
});

test('REST requests and module commands are checked', async () => {
  const { server, client, take } = await start({ rest: true, modules: ['json'] });
  const { url, token } = server.rest!;
  const body = '[["GET","a"],["GET","b"]]';
  await fetch(`${url}/multi-exec`, { method: 'POST', headers: { authorization: `Bearer ${token}` }, body });
  await client.call('JSON.MSET', 'a', '$', '1', 'b', '$', '2');
  await client.call('JSON.MGET', 'a', 'b', '$');
  expect(take()).toEqual(['1 transaction EXEC a b', '1 cross-slot JSON.MSET a b', '1 one-node JSON.MGET a']);
});

test.each(['redis-7.0', 'redis-8'] as const)('%s: a command that blocks counts once', async (compat) => {
  const { server, client, take } = await start({ compat });
  const popped = client.blpop('a', 'b', 0);
  await expect.poll(() => server.command('INFO', 'clients')).toContain('blocked_clients:1');
  await server.command('RPUSH', 'b', 'x');
  await popped;
  expect(take()).toEqual(['1 cross-slot BLPOP a b']);
});

test.each([
  ['redis-7.0', 'DB 1 DB 0', {}, 0],
  ['redis-7.0', 'DB 0 DB 1', {}, 1],
  ['redis-8', 'DB 1 DB 0', {}, 1],
  ['valkey-9', 'DB 1 DB 0', {}, 1],
  ['valkey-9', 'DB 1 DB 0', { 'cluster-databases': 2 }, 0],
  ['valkey-9', 'DB 1 DB 2', { 'cluster-databases': 2 }, 1],
] as const)('%s: COPY with %s and %j has %i findings', async (compat, options, config, count) => {
  const { client, take } = await start({ compat, config });
  await client.call('COPY', '{a}1', '{a}2', ...options.split(' '));
  expect(take()).toHaveLength(count);
});

test('each note is reported once', async () => {
  const { client, take } = await start();
  await client.keys('*');
  await client.eval("redis.call('MGET', KEYS[1], '{q}:7')", 1, '{q}:id');
  expect(take()).toEqual(['1 one-node KEYS', '1 undeclared-key EVAL {q}:*']);
  await client.keys('*');
  await client.subscribe('__keyevent@0__:expired');
  expect(take()).toEqual(['1 one-node SUBSCRIBE']);
});

test.each([
  ['cross-slot', 1],
  ['cross-slot mget', 1],
  ['cross-slot MGET user:* cart:*', 1],
  ['cross-slot MGET user:*', 0],
  ['cross-slot DEL', 0],
  ['transaction', 0],
])('the rule %j accepts %d occurrences', (rule, count) => {
  const findings = new Findings([rule]);
  findings.add(mget('user:1', 'cart:1'));
  expect(findings.takeReport().accepted).toBe(count);
});

test.each([
  ['cross-slot EVALSHA', 'EVAL', 1],
  ['cross-slot evalsha_ro a', 'EVAL_RO', 1],
  ['cross-slot EVAL', 'EVAL_RO', 0],
  ['one-node SCRIPT LOAD', 'SCRIPT|LOAD', 1],
  ['one-node SCRIPT|LOAD', 'SCRIPT|LOAD', 1],
  ['one-node script', 'SCRIPT|LOAD', 1],
  ['one-node SCRIPT FLUSH', 'SCRIPT|LOAD', 0],
  ['one-node json.mget', 'JSON.MGET', 1],
  ['cross-slot MSETEX', 'MSETEX', 1], // only in the newer profiles
])('the rule %j accepts %s %d times', (rule, command, count) => {
  const findings = new Findings([rule]);
  findings.add({ kind: rule.split(' ')[0] as Occurrence['kind'], command, keys: [] });
  expect(findings.takeReport().accepted).toBe(count);
});

test.each([
  ['app:cart:7 app:user:7', '"app:cart:{7}", "app:user:{7}".'],
  ['v1:cart:1 v1:user:1', '"v1:cart:{1}", "v1:user:{1}".'],
  ['u:1:a:x u:1:b:x', '"{u:1}:a:x", "{u:1}:b:x".'],
  ['cart:art user:art', '"cart:{art}", "user:{art}". All keys with this tag share one node.'],
  ['u:1:a u:1:b u:2:a', '"{u}:1:a", "{u}:1:b". All keys with this tag share one node.'],
  [':a :b', '"{tag}:a", "{tag}:b". All keys with this tag share one node.'],
  ['u:1:a u:1:b {x}', undefined],
])('the suggested hash tag fits all of %s', (keys, hint) => {
  const findings = new Findings();
  findings.add(mget(...keys.split(' ')));
  expect(findings.takeReport().errors[0]!.fix.split('With a tag: ')[1]).toBe(hint);
});

test.each([
  ['MGET', true],
  ['DEL', true],
  ['RENAME', false],
  ['MSETNX', false],
  ['EVAL', false],
])('the advice for %s is to send one command per slot: %s', (command, isSplittable) => {
  const findings = new Findings();
  findings.add({ ...mget('a', 'b'), command });
  expect(findings.takeReport().errors[0]!.fix.includes('one command per slot')).toBe(isSplittable);
});

test('keys with random IDs make one finding', () => {
  const findings = new Findings();
  for (let i = 0; i < 1000; i++)
    findings.add(mget(`session:${createHash('md5').update(String(i)).digest('base64url')}:lastSeenAt`));
  expect(findings.takeReport().errors.map(({ id }) => id)).toEqual(['cross-slot MGET session:*:lastSeenAt']);
});

test.each([
  ['session:alice', 'session:*'],
  ['user:jo.doe@example.com:cart', 'user:*:cart'],
  ['session_xQ-7b', 'session_*'],
  ['cart:{17}', 'cart:{*}'],
  ['task-meta-9f3a', 'task-meta-*'],
  ['{user:17}:cart', '{user:*}:cart'],
  ['a:b:c:d:e:f:g', 'a:b:c:d:e:*'],
  [byteString('é:\u202e'), 'é:*'],
  ['k:\x1b[2J\n\xff "$(x)\\', 'k:*'],
  [`${'a'.repeat(20)}-${'b'.repeat(999)}`, `${'a'.repeat(20)}-*`],
  ['', '*'],
])('key %# is escaped, and its finding is accepted by its own ID', (name, pattern) => {
  const findings = new Findings();
  findings.add(mget(name));
  const { id, example } = findings.takeReport().errors[0]!;
  expect(id).toBe(`cross-slot MGET ${pattern}`);
  expect(example[0]!.key).toMatch(/^[ -~é]{0,103}$/);
  const accepting = new Findings([id]);
  accepting.add(mget(name));
  expect(accepting.takeVerdict()).toBeNull();
});

test('the number of findings is bounded, and notes do not hide errors', () => {
  const findings = new Findings();
  for (const kind of ['one-node', 'database'] as const)
    for (let i = 0; i < 150; i++) findings.add({ kind, command: `C${i}`, keys: [] });
  const { errors, notes, omitted } = findings.takeReport();
  expect([errors.length, notes.length, omitted]).toEqual([100, 100, 100]);
});

test.each([
  [startServer, { isolation: 'process' }, "isolation: 'process'"],
  [startServer, { config: { 'cluster-enabled': true } }, 'standalone'],
  [startServer, { checkCluster: { accept: ['MGET'] } }, 'starts with one of cross-slot'],
  [startServer, { checkCluster: { accept: ['cross-slot user:*'] } }, 'must be a command'],
  [startServer, { checkCluster: { accept: ['cross-slot MGTE'] } }, 'There is no command MGTE. Did you mean MGET?'],
  [startServer, { checkCluster: { accept: ['one-node script laod'] } }, 'Did you mean SCRIPT LOAD?'],
  [startServer, { checkCluster: { accept: ['one-node SCRIPT|LAOD'] } }, 'There is no command SCRIPT LAOD'],
  [startServer, { checkCluster: { accept: ['one-node SCRIPT *'] } }, 'There is no command SCRIPT *'],
  [startServer, { checkCluster: { acept: [] } }, 'acept'],
  [startCluster, {}, 'checkCluster'],
  [startSentinel, {}, 'checkCluster'],
])('unusable options %# are refused', async (starter, options, text) => {
  await expect(starter({ checkCluster: true, ...options } as never)).rejects.toThrow(text);
});
