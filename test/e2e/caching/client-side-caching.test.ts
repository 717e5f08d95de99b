/**
 * Tests client-side caching against a six-node cluster: node-redis with its built-in cache over RESP3, and ioredis and
 * Debian's redis-py over RESP2, where a second connection receives the invalidations.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { BasicPooledClientSideCache, createCluster } from 'redis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../../../src/system/wait.js';
import { type SixProcesses, startSixProcesses } from '../six-processes.js';
import { needProgram, PYTHON } from '../../support/programs.mjs';

const CHANNEL = '__redis__:invalidate';
/** Hashes to slot 12182, on the third primary. */
const KEY = 'foo';
const SOON = { everyMs: 20, atMostMs: 20_000 };

let six: SixProcesses;

beforeAll(async () => {
  six = await startSixProcesses();
});

afterAll(() => six.stop());

const open = (i = 2): Redis => new Redis(six.ports[i] ?? 0, '127.0.0.1', { retryStrategy: () => null });

async function openCaching(cache: BasicPooledClientSideCache) {
  const url = `redis://127.0.0.1:${six.ports[0]}`;
  const client = createCluster({ rootNodes: [{ url }], RESP: 3, clientSideCache: cache });
  client.on('error', () => {}); // connections are closed on purpose
  await client.connect();
  return client;
}

test('node-redis: the cluster client serves a key from its cache until the key changes', async () => {
  const cache = new BasicPooledClientSideCache();
  const client = await openCaching(cache);
  const other = open();
  const keys = Array.from({ length: 50 }, (_, i) => `copied:${i}`);
  for (const value of ['old', 'new']) {
    await Promise.all(keys.map((key) => client.set(key, value)));
    const areAll = async () => (await Promise.all(keys.map((key) => client.get(key)))).every((got) => got === value);
    expect(await until(async () => ((await areAll()) ? true : null), SOON)).toBe(true);
  }
  const { hitCount } = cache.stats();
  expect(await client.get('copied:1')).toBe('new');
  expect(cache.stats().hitCount).toBe(hitCount + 1);
  await other.set(KEY, '1');
  expect(await client.get(KEY)).toBe('1');
  await other.set(KEY, '2');
  expect(await until(async () => ((await client.get(KEY)) === '2' ? true : null), SOON)).toBe(true);
  client.destroy();
  other.disconnect();
});

test('ioredis: invalidations are redirected to a second connection', async () => {
  const [reader, listener, writer] = [open(), open(), open()];
  const received: string[] = [];
  const id = await listener.client('ID');
  await listener.subscribe(CHANNEL);
  listener.on('message', (channel, keys) => received.push(`${channel} ${keys}`));
  await reader.client('TRACKING', 'ON', 'REDIRECT', id);
  await reader.get(KEY);
  await writer.set(KEY, 'changed');
  expect(await until(async () => received[0] ?? null, SOON)).toBe(`${CHANNEL} ${KEY}`);
  for (const client of [reader, listener, writer]) client.disconnect();
});

test('redis-py: invalidations are redirected to a second connection', async (context) => {
  needProgram(context, 'redis-py');
  const program = join(import.meta.dirname, 'redis-py.py');
  const { stdout } = await promisify(execFile)(PYTHON, [program, String(six.ports[2]), KEY]);
  expect(stdout).toBe(`[b'${KEY}'] None\n`);
});

test('node-redis: a cached stream is invalidated by XADD', async () => {
  const cache = new BasicPooledClientSideCache();
  const client = await openCaching(cache);
  const other = open();
  const key = `{${KEY}}:stream`;
  const entries = [{ id: '1-1', message: { n: '1' } }];
  await other.xadd(key, '1-1', 'n', '1');
  for (const hits of [0, 2]) {
    expect([await client.xRange(key, '-', '+'), await client.xLen(key)]).toEqual([entries, 1]);
    expect(cache.stats().hitCount).toBe(hits);
  }
  await other.xadd(key, '1-2', 'n', '2');
  expect(await until(async () => ((await client.xLen(key)) === 2 ? true : null), SOON)).toBe(true);
  expect(await client.xRange(key, '-', '+')).toEqual([...entries, { id: '1-2', message: { n: '2' } }]);
  client.destroy();
  other.disconnect();
});

test('node-redis: cached keys are still invalidated after a failover', async () => {
  const client = await openCaching(new BasicPooledClientSideCache());
  const successor = open(5);
  await client.set(KEY, 'before');
  expect(await client.get(KEY)).toBe('before');
  expect(await successor.call('CLUSTER', 'FAILOVER')).toBe('OK');
  const isPrimary = async () => ((await successor.info('replication')).includes('role:master') ? true : null);
  expect(await until(isPrimary, SOON)).toBe(true);
  for (const value of ['by the new primary', 'and again']) {
    await successor.set(KEY, value);
    expect(await until(async () => ((await client.get(KEY)) === value ? true : null), SOON)).toBe(true);
  }
  client.destroy();
  successor.disconnect();
});
