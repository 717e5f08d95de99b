/**
 * Tests streams and consumer groups on a six-node cluster with ioredis, node-redis and Debian's redis-py: routing,
 * delivery to consumers, claiming pending entries and blocking reads.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../../src/system/wait.js';
import { connectNodeRedis, type NodeRedis } from '../clients/node-redis.js';
import { type SixProcesses, startSixProcesses } from '../six-processes.js';
import { needProgram, PYTHON } from '../../support/programs.mjs';

const SOON = { everyMs: 20, atMostMs: 20_000 };

let six: SixProcesses;
/** Adds the entries that blocked clients wait for. */
let other: Cluster;

const openCluster = (): Cluster => {
  const client = new Cluster([{ host: '127.0.0.1', port: six.ports[0]! }], { clusterRetryStrategy: () => null });
  client.on('error', () => {}); // commands reject with the same error
  return client;
};

beforeAll(async () => {
  six = await startSixProcesses();
  other = openCluster();
});

afterAll(async () => {
  other.disconnect();
  await six.stop();
});

/** Adds an entry as soon as some client is blocked. */
async function wake(key: string, id: string): Promise<void> {
  const isAwaited = async () => {
    const infos = await Promise.all(other.nodes('master').map((node) => node.info('clients')));
    return infos.some((info) => info.includes('blocked_clients:1')) ? true : null;
  };
  expect(await until(isAwaited, SOON)).toBe(true);
  expect(await other.xadd(key, id, 'n', id)).toBe(id);
}

describe('ioredis', () => {
  const KEY = 'ioredis:orders';
  const entry = (id: string) => [id, ['n', id]];
  let client: Cluster;

  beforeAll(() => {
    client = openCluster();
  });

  afterAll(() => client.disconnect());

  test('a consumer group distributes entries, and XAUTOCLAIM transfers a pending entry', async () => {
    const take = (consumer: string) => client.xreadgroup('GROUP', 'shop', consumer, 'COUNT', 2, 'STREAMS', KEY, '>');
    expect(await client.xgroup('CREATE', KEY, 'shop', '$', 'MKSTREAM')).toBe('OK');
    await expect(client.xgroup('CREATE', KEY, 'shop', '$')).rejects.toThrow('BUSYGROUP');
    for (const id of ['1-1', '1-2', '1-3']) expect(await client.xadd(KEY, id, 'n', id)).toBe(id);
    expect(await take('ann')).toEqual([[KEY, [entry('1-1'), entry('1-2')]]]);
    expect(await take('bob')).toEqual([[KEY, [entry('1-3')]]]);
    expect(await take('bob')).toBe(null);
    expect(await client.xack(KEY, 'shop', '1-1', '1-9')).toBe(1);
    const shares = ['ann', 'bob'].map((name) => [name, '1']);
    expect(await client.xpending(KEY, 'shop')).toEqual([2, '1-2', '1-3', shares]);
    const claimed = await client.xautoclaim(KEY, 'shop', 'bob', 0, '-', 'COUNT', 1);
    expect(claimed).toEqual(['1-3', [entry('1-2')], []]);
    expect(await client.xpending(KEY, 'shop', '-', '+', 1)).toEqual([['1-2', 'bob', expect.any(Number), 2]]);
    const group = { name: 'shop', consumers: 2, pending: 2, 'last-delivered-id': '1-3', 'entries-read': 3, lag: 0 };
    expect(await client.xinfo('GROUPS', KEY)).toEqual([Object.entries(group).flat()]);
  });

  test('XADD wakes a blocked XREAD and a blocked XREADGROUP', async () => {
    const alone = client.xread('BLOCK', 0, 'STREAMS', KEY, '$');
    await wake(KEY, '2-1');
    expect(await alone).toEqual([[KEY, [entry('2-1')]]]);
    expect(await client.xgroup('SETID', KEY, 'shop', '$')).toBe('OK');
    const inGroup = client.xreadgroup('GROUP', 'shop', 'ann', 'BLOCK', 0, 'STREAMS', KEY, '>');
    await wake(KEY, '2-2');
    expect(await inGroup).toEqual([[KEY, [entry('2-2')]]]);
  });
});

describe('node-redis', () => {
  const KEY = 'node-redis:orders';
  const entry = (id: string) => ({ id, message: { n: id } });
  let client: NodeRedis;

  beforeAll(async () => {
    client = await connectNodeRedis(six.ports[4]);
  });

  afterAll(() => client.destroy());

  test('a consumer group distributes entries, and XAUTOCLAIM transfers a pending entry', async () => {
    const take = (consumer: string) => client.xReadGroup('shop', consumer, { key: KEY, id: '>' }, { COUNT: 2 });
    expect(await client.xGroupCreate(KEY, 'shop', '$', { MKSTREAM: true })).toBe('OK');
    await expect(client.xGroupCreate(KEY, 'shop', '$')).rejects.toThrow('BUSYGROUP');
    for (const id of ['1-1', '1-2', '1-3']) expect(await client.xAdd(KEY, id, { n: id })).toBe(id);
    expect(await take('ann')).toEqual([{ name: KEY, messages: [entry('1-1'), entry('1-2')] }]);
    expect(await take('bob')).toEqual([{ name: KEY, messages: [entry('1-3')] }]);
    expect(await take('bob')).toBe(null);
    expect(await client.xAck(KEY, 'shop', ['1-1', '1-9'])).toBe(1);
    const consumers = ['ann', 'bob'].map((name) => ({ name, deliveriesCounter: 1 }));
    expect(await client.xPending(KEY, 'shop')).toEqual({ pending: 2, firstId: '1-2', lastId: '1-3', consumers });
    const claimed = await client.xAutoClaim(KEY, 'shop', 'bob', 0, '-', { COUNT: 1 });
    expect(claimed).toEqual({ nextId: '1-3', messages: [entry('1-2')], deletedMessages: [] });
    const [first] = await client.xPendingRange(KEY, 'shop', '-', '+', 1);
    expect(first).toMatchObject({ id: '1-2', consumer: 'bob', deliveriesCounter: 2 });
    const group = { name: 'shop', consumers: 2, pending: 2, 'last-delivered-id': '1-3', 'entries-read': 3, lag: 0 };
    expect(await client.xInfoGroups(KEY)).toEqual([group]);
    expect(await client.xInfoStream(KEY)).toMatchObject({ length: 3, groups: 1, 'last-entry': entry('1-3') });
  });

  test('XADD wakes a blocked XREAD and a blocked XREADGROUP', async () => {
    const alone = client.xRead({ key: KEY, id: '$' }, { BLOCK: 0 });
    await wake(KEY, '2-1');
    expect(await alone).toEqual([{ name: KEY, messages: [entry('2-1')] }]);
    expect(await client.xGroupSetId(KEY, 'shop', '$')).toBe('OK');
    const inGroup = client.xReadGroup('shop', 'ann', { key: KEY, id: '>' }, { BLOCK: 0 });
    await wake(KEY, '2-2');
    expect(await inGroup).toEqual([{ name: KEY, messages: [entry('2-2')] }]);
  });
});

test('redis-py: consumer groups and blocking reads work', async (context) => {
  needProgram(context, 'redis-py');
  const KEY = 'redis-py:orders';
  const program = join(import.meta.dirname, 'redis-py.py');
  const running = promisify(execFile)(PYTHON, [program, String(six.ports[3]), KEY]);
  const [{ stdout }] = await Promise.all([running, wake(KEY, '2-1').then(() => wake(KEY, '2-2'))]);
  expect(stdout).toBe(`[[b'${KEY}', [(b'2-2', {b'n': b'2-2'})]]]\n`);
});
