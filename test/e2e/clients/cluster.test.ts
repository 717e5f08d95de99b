/**
 * Tests the cluster clients of ioredis and node-redis against a six-node cluster.
 *
 * Each client starts from one node and discovers the rest. Moving a slot without its knowledge checks that it follows
 * MOVED.
 */
import { Cluster, Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { connectNodeRedis, type NodeRedis } from './node-redis.js';
import { type SixProcesses, startSixProcesses } from '../six-processes.js';

const COUNT = 1000;

let six: SixProcesses;

beforeAll(async () => {
  six = await startSixProcesses();
});

afterAll(() => six.stop());

/** Runs commands on one node with a non-cluster client. */
async function askNode<T>(i: number, ask: (node: Redis) => Promise<T>): Promise<T> {
  const node = new Redis(six.ports[i]!, '127.0.0.1', { retryStrategy: () => null });
  try {
    return await ask(node);
  } finally {
    node.disconnect();
  }
}

const clusterCommand = (i: number, ...args: (string | number)[]): Promise<unknown> =>
  askNode(i, (node) => node.call('CLUSTER', ...args));

/** Moves an empty slot with the full SETSLOT sequence, which gives the target the higher config epoch. */
async function moveSlot(slot: number, from: number, to: number): Promise<void> {
  const [fromId, toId] = (await Promise.all([clusterCommand(from, 'MYID'), clusterCommand(to, 'MYID')])).map(String);
  await clusterCommand(to, 'SETSLOT', slot, 'IMPORTING', fromId!);
  await clusterCommand(from, 'SETSLOT', slot, 'MIGRATING', toId!);
  for (const i of [to, from]) await clusterCommand(i, 'SETSLOT', slot, 'NODE', toId!);
}

const keysOf = (prefix: string): string[] => Array.from({ length: COUNT }, (_, i) => `${prefix}:${i}`);

describe('ioredis', () => {
  let client: Cluster;

  beforeAll(() => {
    client = new Cluster([{ host: '127.0.0.1', port: six.ports[0]! }], { clusterRetryStrategy: () => null });
    client.on('error', () => {}); // commands reject with the same error
  });

  afterAll(() => client.disconnect());

  test(`writes and reads ${COUNT} keys across three primaries`, async () => {
    const keys = keysOf('ioredis');
    expect(await Promise.all(keys.map((key) => client.set(key, `value of ${key}`)))).toEqual(Array(COUNT).fill('OK'));
    expect(await Promise.all(keys.map((key) => client.get(key)))).toEqual(keys.map((key) => `value of ${key}`));
    const primaries = client.nodes('master');
    expect(primaries.map(({ options }) => options.port).sort()).toEqual(six.ports.slice(0, 3));
    const sizes = await Promise.all(primaries.map((node) => node.dbsize()));
    expect(Math.min(...sizes)).toBeGreaterThan(COUNT / 10);
  });

  test('MULTI and MSET accept keys with the same hash tag', async () => {
    const done = await client.multi().set('{cart:7}:a', '1').incr('{cart:7}:a').rpush('{cart:7}:b', 'x').exec();
    expect(done).toEqual([
      [null, 'OK'],
      [null, 2],
      [null, 1],
    ]);
    expect(await client.mset('{cart:7}:c', '3', '{cart:7}:d', '4')).toBe('OK');
    expect(await client.mget('{cart:7}:a', '{cart:7}:c', '{cart:7}:d')).toEqual(['2', '3', '4']);
  });

  test('keys in different slots fail with CROSSSLOT', async () => {
    await expect(client.mget('name', 'fruits')).rejects.toThrow(
      "CROSSSLOT Keys in request don't hash to the same slot",
    );
  });

  test('follows MOVED after a slot is migrated', async () => {
    expect(await client.cluster('KEYSLOT', 'moving')).toBe(14604);
    expect(await client.get('moving')).toBe(null);
    await moveSlot(14604, 2, 0);
    await expect(askNode(2, (node) => node.get('moving'))).rejects.toThrow(`MOVED 14604 127.0.0.1:${six.ports[0]}`);
    expect(await client.set('moving', 'on')).toBe('OK');
    expect(await askNode(0, (node) => node.get('moving'))).toBe('on');
  });
});

describe('node-redis', () => {
  let client: NodeRedis;

  beforeAll(async () => {
    client = await connectNodeRedis(six.ports[4]);
  });

  afterAll(() => client.destroy());

  test(`writes and reads ${COUNT} keys with a replica as the seed node`, async () => {
    const keys = keysOf('node-redis');
    expect(await Promise.all(keys.map((key) => client.set(key, `value of ${key}`)))).toEqual(Array(COUNT).fill('OK'));
    expect(await Promise.all(keys.map((key) => client.get(key)))).toEqual(keys.map((key) => `value of ${key}`));
    expect(client.masters.map(({ port }) => port).sort()).toEqual(six.ports.slice(0, 3));
  });

  test('MULTI and MSET accept keys with the same hash tag', async () => {
    const done = await client.multi().set('{cart:8}:a', '1').incr('{cart:8}:a').hSet('{cart:8}:b', 'x', '1').exec();
    expect(done).toEqual(['OK', 2, 1]);
    expect(await client.mSet({ '{cart:8}:c': '3', '{cart:8}:d': '4' })).toBe('OK');
    expect(await client.mGet(['{cart:8}:a', '{cart:8}:c', '{cart:8}:d'])).toEqual(['2', '3', '4']);
  });

  test('keys in different slots fail with CROSSSLOT', async () => {
    await expect(client.mGet(['name', 'fruits'])).rejects.toThrow(
      "CROSSSLOT Keys in request don't hash to the same slot",
    );
  });

  test('follows MOVED after a slot is migrated', async () => {
    expect(await client.get('tramp')).toBe(null);
    await moveSlot(5159, 0, 1);
    await expect(askNode(0, (node) => node.get('tramp'))).rejects.toThrow(`MOVED 5159 127.0.0.1:${six.ports[1]}`);
    expect(await client.set('tramp', 'on')).toBe('OK');
    expect(await askNode(1, (node) => node.get('tramp'))).toBe('on');
  });
});
