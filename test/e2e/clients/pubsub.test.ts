/**
 * Tests pub/sub with ioredis and node-redis on a six-node cluster: delivery between all nodes, and shard channels whose
 * slot is migrated.
 */
import { Cluster, Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../../src/system/wait.js';
import { connectNodeRedis } from './node-redis.js';
import { type SixProcesses, startSixProcesses } from '../six-processes.js';

/** Hashes to slot 12182, on the third primary. */
const CHANNEL = 'foo';
const SLOT = 12182;
const QUIET = { retryStrategy: () => null };

let six: SixProcesses;

beforeAll(async () => {
  six = await startSixProcesses();
});

afterAll(() => six.stop());

/** Collects messages and lets a test wait for a given number of them. */
class Inbox {
  readonly texts: string[] = [];
  private check = (): void => {};

  readonly note = (text: string): void => {
    this.texts.push(text);
    this.check();
  };

  until(count: number): Promise<string[]> {
    return new Promise((resolve) => {
      this.check = () => this.texts.length >= count && resolve(this.texts);
      this.check();
    });
  }
}

/**
 * Publishes repeatedly until every listener has the message, because a bus link can drop messages on an overloaded
 * machine. No listener may receive it more often than it was published.
 */
async function publishUntilReceived(
  publish: () => Promise<unknown>,
  text: string,
  listeners: readonly Inbox[],
): Promise<void> {
  let published = 0;
  const countFor = (listener: Inbox) => listener.texts.filter((one) => one === text).length;
  const look = async () => {
    if (published > 0 && listeners.every((listener) => countFor(listener) > 0)) return true;
    await publish();
    published++;
    return null;
  };
  expect(await until(look, { everyMs: 100, atMostMs: 50_000 })).toBe(true);
  for (const listener of listeners) expect(countFor(listener)).toBeLessThanOrEqual(published);
}

const clusterCommand = async (i: number, ...args: (string | number)[]): Promise<unknown> => {
  const node = new Redis(six.ports[i] ?? 0, '127.0.0.1', QUIET);
  try {
    return await node.call('CLUSTER', ...args);
  } finally {
    node.disconnect();
  }
};

async function moveSlot(from: number, to: number): Promise<void> {
  const [fromId, toId] = (await Promise.all([clusterCommand(from, 'MYID'), clusterCommand(to, 'MYID')])).map(String);
  await clusterCommand(to, 'SETSLOT', SLOT, 'IMPORTING', fromId ?? '');
  await clusterCommand(from, 'SETSLOT', SLOT, 'MIGRATING', toId ?? '');
  for (const i of [to, from]) await clusterCommand(i, 'SETSLOT', SLOT, 'NODE', toId ?? '');
}

describe('ioredis', () => {
  test('a subscriber on one node receives messages published on every node', async () => {
    const nodes = six.ports.map((port) => new Redis(port, '127.0.0.1', QUIET));
    const [listener, patterns] = [nodes[0]?.duplicate(), nodes[5]?.duplicate()] as [Redis, Redis];
    const [received, fitting] = [new Inbox(), new Inbox()];
    listener.on('message', (channel, text) => received.note(`${channel}: ${text}`));
    patterns.on('pmessage', (_, channel, text) => fitting.note(`${channel}: ${text}`));
    await listener.subscribe('news');
    await patterns.psubscribe('n*');
    for (const [i, node] of nodes.entries())
      await publishUntilReceived(() => node.publish('news', `from ${i}`), `news: from ${i}`, [received, fitting]);
    const expected = nodes.map((_, i) => `news: from ${i}`);
    for (const { texts } of [received, fitting]) expect([...new Set(texts)].sort()).toEqual(expected);
    for (const node of [...nodes, listener, patterns]) node.disconnect();
  });

  test('the cluster client subscribes and publishes', async () => {
    const client = new Cluster([{ host: '127.0.0.1', port: six.ports[0] ?? 0 }]);
    const received = new Inbox();
    client.on('message', (channel, text) => received.note(`${channel} ${text}`));
    await client.subscribe('sports');
    await publishUntilReceived(() => client.publish('sports', 'goal'), 'sports goal', [received]);
    client.disconnect();
  });
});

describe('node-redis', () => {
  const open = () => connectNodeRedis(six.ports[0]);

  test('the cluster client subscribes to channels and patterns, and publishes', async () => {
    const client = await open();
    const [received, fitting] = [new Inbox(), new Inbox()];
    await client.subscribe('weather', received.note);
    await client.pSubscribe('wea*', fitting.note);
    await publishUntilReceived(() => client.publish('weather', 'rain'), 'rain', [received, fitting]);
    await client.unsubscribe('weather');
    await client.pUnsubscribe('wea*');
    client.destroy();
  });

  test('migrating a slot unsubscribes its shard channels, and clients can subscribe on the new owner', async () => {
    const [client, speaker] = [await open(), await open()];
    const received = new Inbox();
    await client.sSubscribe(CHANNEL, received.note);
    expect(await speaker.sPublish(CHANNEL, 'before')).toBe(1);
    expect(await received.until(1)).toEqual(['before']);
    await moveSlot(2, 0);
    const old = new Redis(six.ports[2] ?? 0, '127.0.0.1', QUIET);
    expect(await old.call('PUBSUB', 'SHARDCHANNELS')).toEqual([]);
    old.disconnect();
    expect(await speaker.sPublish(CHANNEL, 'between')).toBe(0);
    const another = await open();
    await another.sSubscribe(CHANNEL, received.note);
    expect(await speaker.sPublish(CHANNEL, 'after')).toBe(1);
    expect(await received.until(2)).toEqual(['before', 'after']);
    await moveSlot(0, 2);
    for (const each of [client, speaker, another]) each.destroy();
  });

  test('a subscribed RESP3 connection can also run commands', async () => {
    const client = await createClient({ url: `redis://127.0.0.1:${six.ports[2]}`, RESP: 3 }).connect();
    const received = new Inbox();
    await client.subscribe('both', received.note);
    await client.set(CHANNEL, '1');
    expect(await client.publish('both', 'x')).toBe(1);
    expect(await client.get(CHANNEL)).toBe('1');
    expect(await received.until(1)).toEqual(['x']);
    await client.del(CHANNEL);
    client.destroy();
  });
});
