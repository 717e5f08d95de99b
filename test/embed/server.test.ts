/** In-process servers: the virtual clock, restarts and start-up errors. */
import { Redis } from 'ioredis';
import { afterEach, expect, test } from 'vitest';
import { startServer } from '../../src/package/start.js';
import type { EmbeddedServer } from '../../src/embed/in-process/server.js';
import { nextIteration } from '../../src/embed/in-process/virtual-clock.js';
import type { Server, ServerOptions } from '../../src/embed/public.js';

const servers: Server[] = [];

async function start(options?: ServerOptions): Promise<Server> {
  const server = await startServer(options);
  servers.push(server);
  return server;
}

afterEach(async () => {
  for (const server of servers.splice(0)) await server.close();
});

test('command() and a TCP client see the same keys', async () => {
  const server = await start();
  const client = new Redis(server.port, server.host);
  await client.set('k', 'naïve');
  expect(await server.command('GET', 'k')).toBe('naïve');
  expect(await server.command('LRANGE', 'none', 0, -1)).toEqual([]);
  await expect(server.command('INCR', 'k')).rejects.toThrow('ERR value is not an integer or out of range');
  await server.clear();
  expect(await client.get('k')).toBeNull();
  client.disconnect();
});

test('the data option and fill() write strings, lists, hashes and sets', async () => {
  const server = await start({ data: { 'user:1': 'alice', queue: ['a', 'b'], none: [] } });
  await server.fill({ cart: { apples: 3 }, tags: new Set(['x', 'y']), 'user:1': 7 });
  expect(await server.command('GET', 'user:1')).toBe('7');
  expect(await server.command('LRANGE', 'queue', 0, -1)).toEqual(['a', 'b']);
  expect(await server.command('HGETALL', 'cart')).toEqual(['apples', '3']);
  expect(await server.command('SCARD', 'tags')).toBe(2);
  expect(await server.command('DBSIZE')).toBe(4);
});

test('advance() expires keys and times out BLPOP without closing connections', async () => {
  const server = await start();
  const client = new Redis(server.port, server.host);
  await client.set('session', 'x', 'EX', 3600);
  const blocked = client.blpop('queue', 60);
  await client.duplicate().quit(); // after this round trip, the server has received the BLPOP
  await server.advance(60_000);
  expect(await blocked).toBeNull();
  expect(await client.ttl('session')).toBeLessThanOrEqual(3540);
  await server.advance(3_540_000);
  expect(await client.exists('session')).toBe(0);
  client.disconnect();
});

test('advance() expires a key when the clock advances by exactly its TTL', async () => {
  const server = await start();
  const left: unknown[] = [];
  for (let i = 0; i < 50; i++) {
    await server.command('SET', 'k', 'v', 'PX', 1000);
    await server.advance(1000);
    left.push(await server.command('GET', 'k'));
  }
  expect(left).toEqual(Array(50).fill(null));
});

test('kill() loses writes unless the AOF is enabled, and restart() of a running server keeps them', async () => {
  const [withoutAof, withAof] = [await start(), await start({ config: { appendonly: true } })];
  for (const server of [withoutAof, withAof]) {
    await server.command('SET', 'k', 'v');
    server.kill();
    expect(server.isRunning).toBe(false);
    await expect(server.command('PING')).rejects.toThrow('is not running');
    await server.restart();
  }
  expect(await withoutAof.command('GET', 'k')).toBeNull();
  expect(await withAof.command('GET', 'k')).toBe('v');
  await withoutAof.command('SET', 'k', 'v');
  await withoutAof.restart();
  expect(await withoutAof.command('GET', 'k')).toBe('v');
});

test('the config option applies redis.conf directives, and startServer() rejects an unknown directive', async () => {
  const server = await start({
    config: {
      maxmemory: '10mb',
      'client-output-buffer-limit': ['pubsub 1mb 0 0', 'replica 2mb 0 0'],
      requirepass: 's',
    },
  });
  expect(await server.command('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '10485760']);
  const [, limits] = (await server.command('CONFIG', 'GET', 'client-output-buffer-limit')) as string[];
  expect(limits).toContain('slave 2097152 0 0 pubsub 1048576 0 0');
  await expect(startServer({ config: { 'max-memory': 1 } })).rejects.toThrow(/max-memory 1'\nBad directive/);
});

test('restart() rejects when the AOF is corrupt', async () => {
  const server = (await start({ config: { appendonly: true } })) as EmbeddedServer;
  await server.command('SET', 'k', 'v');
  server.kill();
  server.files.append('appendonlydir/appendonly.aof.1.incr.aof', Buffer.from('no command'));
  await expect(server.restart()).rejects.toThrow(/stopped while loading its data\n.*Bad file format/s);
  expect(server.isRunning).toBe(false);
});

test('while a server loads its dataset, isRunning is true and commands fail with LOADING', async () => {
  const server = await start({
    config: { 'key-load-delay': 60_000_000, 'loading-process-events-interval-bytes': 1024 },
  });
  await server.fill(Object.fromEntries(Array.from({ length: 99 }, (_, i) => [`k${i}`, 'x'.repeat(i)])));
  const restarted = server.restart();
  while (!server.log.some((line) => line.includes('Loading RDB'))) await nextIteration();
  expect(server.isRunning).toBe(true);
  await expect(server.command('GET', 'k1')).rejects.toThrow('LOADING Redis is loading the dataset in memory');
  await server.advance(200 * 60_000);
  await restarted;
  expect(await server.command('GET', 'k1')).toBe('x');
});

test('command() is subject to maxclients and reconnects after CLIENT KILL', async () => {
  const server = await start({ config: { maxclients: 1 } });
  const client = new Redis(server.port);
  await client.ping();
  await expect(server.command('PING')).rejects.toThrow('ERR max number of clients reached');
  await client.config('SET', 'maxclients', 2);
  expect(await server.command('PING')).toBe('PONG');
  await client.client('KILL', 'TYPE', 'normal');
  expect(await server.command('PING')).toBe('PONG');
  client.disconnect();
});

test('kill() rejects a pending command() call on a paused server that has requirepass set', async () => {
  const server = await start({ config: { requirepass: 's' } });
  server.pause();
  const blocked = server.command('PING');
  server.kill();
  await expect(blocked).rejects.toThrow('The server has stopped');
});

test('startServer() leaks no resources when the initial data cannot be written', async () => {
  const before = process.getActiveResourcesInfo().length;
  await expect(startServer({ config: { maxmemory: 1 }, data: { k: 'v' } })).rejects.toThrow('OOM');
  expect(process.getActiveResourcesInfo().length).toBeLessThanOrEqual(before);
});

test('startServer() rejects when the port is in use', async () => {
  const { port } = await start();
  await expect(startServer({ port })).rejects.toThrow('Address already in use');
});

test('SHUTDOWN stops the server and disconnects its clients', async () => {
  const server = await start();
  const client = new Redis(server.port, server.host, { retryStrategy: () => null });
  await client.ping();
  const ended = new Promise((resolve) => client.once('end', resolve));
  await expect(server.command('SHUTDOWN', 'NOSAVE')).rejects.toThrow('The server has stopped');
  await ended;
  expect(server.isRunning).toBe(false);
});
