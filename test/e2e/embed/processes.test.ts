/** Servers and clusters with `isolation: 'process'`: supported and unsupported methods, and cleanup. */
import { execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import type * as api from '../../../src/embed/public.js';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { until } from '../../../src/system/wait.js';
import { expectListed } from '../../embed/listed.js';
import { LONG } from '../../support/tries.js';

const LIBRARY = join(import.meta.dirname, '..', '..', '..', 'lib', 'sextet.cjs');
const { startCluster, startServer }: typeof api = createRequire(import.meta.url)(LIBRARY);
const isolation = 'process';
const onPosix = test.skipIf(process.platform === 'win32');
const slowOnPosix = test.skipIf(process.platform === 'win32' || !LONG);
const POLLING = { everyMs: 20, atMostMs: 60_000 };

async function pidOf(server: api.Server): Promise<number> {
  return Number(/process_id:(\d+)/.exec(String(await server.command('INFO', 'server')))?.[1]);
}

async function dirOf(server: api.Server): Promise<string> {
  return String(((await server.command('CONFIG', 'GET', 'dir')) as string[])[1]);
}

test('a subprocess server supports the Server API, and close() removes its process and directory', async () => {
  const server = await startServer({ isolation, config: { requirepass: 's' }, data: { k: 'v', queue: ['a', 'b'] } });
  onTestFinished(() => server.close());
  const [pid, dir] = [await pidOf(server), await dirOf(server)];
  expect(pid).not.toBe(process.pid);
  const recorded = await server.monitor();
  const client = new Redis(server.port, { password: 's' });
  await client.set('other', 1);
  await client.client('KILL', 'ID', String(await server.command('CLIENT', 'ID')));
  expect(await until(async () => server.command('PING').catch(() => null), POLLING)).toBe('PONG'); // reconnects
  client.disconnect();
  expect(await until(async () => recorded.find((line) => line.includes('other')) ?? null, POLLING)).toBe(
    '"set" "other" "1"',
  );
  await expect(server.command('INCR', 'queue')).rejects.toThrow('WRONGTYPE');
  await server.restart();
  expect(await server.command('LRANGE', 'queue', 0, -1)).toEqual(['a', 'b']);
  await server.clear();
  await server.command('SET', 'k', 'lost');
  server.kill();
  expect(server.isRunning).toBe(false);
  await expect(server.command('PING')).rejects.toThrow('is not running');
  await server.restart();
  expect(await server.command('GET', 'k')).toBe('v');
  await expect(server.command('SHUTDOWN', 'NOSAVE')).rejects.toThrow('The server has stopped');
  expect(server.isRunning).toBe(false);
  await server.close();
  expect([isAlive(pid), existsSync(dir)]).toEqual([false, false]);
  expect(server.log.filter((line) => line.includes('Ready to accept connections'))).toHaveLength(3);
});

slowOnPosix('a subprocess cluster supports pause(), failover() and moveSlot(), and rejects advance()', async () => {
  const cluster = await startCluster({ isolation, replicas: 1, config: { 'cluster-node-timeout': 3000 } });
  onTestFinished(() => cluster.close());
  await cluster.fill({ k: 'v', '{cart}:1': 'apple' });
  const first = cluster.primaryOf('k');
  const [promoted = first] = cluster.replicasOf(first);
  first.pause();
  await cluster.settle();
  expect(cluster.primaryOf('k')).toBe(promoted);
  first.resume();
  await cluster.settle();
  expect(first.role).toBe('replica');
  await cluster.failover(first);
  expect([cluster.primaryOf('k'), await first.command('GET', 'k')]).toEqual([first, 'v']);
  const to = cluster.nodes.find((node) => node.role === 'primary' && node !== cluster.primaryOf('{cart}')) ?? first;
  await cluster.moveSlot('{cart}', to);
  expect(await cluster.primaryOf('{cart}').command('GET', '{cart}:1')).toBe('apple');
  expect(cluster.primaryOf('{cart}')).toBe(to);
  await expect(cluster.advance(1)).rejects.toThrow('a child process uses the real clock');
  expect(() => cluster.partition([first])).toThrow("partition() is not supported with isolation: 'process'");
});

test.runIf(LONG)('startServer() rejects after 20 seconds if the default user is disabled', async () => {
  await expect(startServer({ isolation, config: { user: 'default off' } })).rejects.toThrow(
    'denies access to the default user',
  );
});

test('unsupported methods and invalid options are rejected', async () => {
  const server = await startServer({ isolation });
  onTestFinished(() => server.close());
  await expect(server.advance(1)).rejects.toThrow("advance() is not supported with isolation: 'process'");
  await expect(startServer({ isolation, config: { 'max-memory': 1 } })).rejects.toThrow(/max-memory 1'\nBad directive/);
  for (const config of [{}, { requirepass: 's' }])
    await expect(startServer({ isolation, port: server.port, config })).rejects.toThrow('Address already in use');
  await expect(startServer({ isolation: 'thread' as 'process' })).rejects.toThrow("'none' or 'process', not 'thread'");
});

test('the directory of a killed server is removed at exit, even without close()', () => {
  const killed = `require(process.argv[1]).startServer({ isolation: 'process' }).then(async (server) => {
    console.log((await server.command('CONFIG', 'GET', 'dir'))[1]);
    server.kill();
  });`;
  const dir = execFileSync(process.execPath, ['-e', killed, '--', LIBRARY], { encoding: 'utf8' }).trim();
  expect([basename(dir).slice(0, 7), existsSync(dir)]).toEqual(['sextet-', false]);
});

/** Leaves one running and one paused server open. */
const UNCLOSED_SERVERS = `
const { startServer } = require(process.argv[1]);
(async () => {
  const servers = [await startServer({ isolation: 'process' }), await startServer({ isolation: 'process' })];
  for (const server of servers) {
    const [, pid] = /process_id:(\\d+)/.exec(await server.command('INFO', 'server'));
    console.log(pid + ' ' + (await server.command('CONFIG', 'GET', 'dir'))[1]);
  }
  servers[1].pause();
  console.log('done');
  if (process.argv[2] === 'is killed') setInterval(() => {}, 1000);
})();`;

onPosix.each(['exits', 'is killed'])('running and paused servers exit when their parent %s', async (how) => {
  const child = spawn(process.execPath, ['-e', UNCLOSED_SERVERS, '--', LIBRARY, how], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(code ?? signal)));
  const servers: string[][] = [];
  for await (const line of createInterface(child.stdout)) {
    if (line !== 'done') servers.push(line.split(' '));
    else if (how === 'is killed') child.kill('SIGKILL');
  }
  expect([await ended, servers.length]).toEqual([how === 'is killed' ? 'SIGKILL' : 0, 2]);
  const areGone = (): boolean => servers.every(([pid, dir = '']) => !isAlive(Number(pid)) && !existsSync(dir));
  expect(await until(async () => areGone() || null, POLLING)).toBe(true);
});

test('a subprocess cluster emits a failover event without settle() or waitFor()', async () => {
  const cluster = await startCluster({ isolation, primaries: 1, replicas: 1, data: { k: 'v' } });
  onTestFinished(() => cluster.close());
  const [from, to] = cluster.nodes;
  await from?.command('WAIT', 1, 0);
  const emitted = new Promise((resolve) => cluster.on('failover', (event) => resolve([event.from.id, event.to.id])));
  await to?.command('CLUSTER', 'FAILOVER', 'TAKEOVER');
  expect(await emitted).toEqual([from?.id, to?.id]);
  await cluster.waitFor('ok');
  expect([...(await cluster.primaryOf('k').keys())]).toEqual([['k', 'string']]);
});

test('every node of a new subprocess cluster lists the replica', async () => {
  const cluster = await startCluster({ isolation, primaries: 1, replicas: 1 });
  onTestFinished(() => cluster.close());
  await expectListed(cluster);
});

test('a subprocess server on a port that is in use fails to start', async () => {
  const first = await startServer();
  onTestFinished(() => first.close());
  await expect(startServer({ isolation, port: first.port })).rejects.toMatchObject({
    code: 'START_FAILED',
    message: expect.stringContaining('Address already in use'),
  });
});

test('restore() brings a removed subprocess node back', async () => {
  const cluster = await startCluster({ isolation, primaries: 2, data: { a: 1, b: 2 } });
  onTestFinished(() => cluster.close());
  const node = cluster.primaryOf('a');
  await cluster.snapshot();
  await cluster.removeNode(node);
  await cluster.restore();
  expect([await node.command('GET', 'a'), await cluster.command('GET', 'b')]).toEqual(['1', '2']);
});
