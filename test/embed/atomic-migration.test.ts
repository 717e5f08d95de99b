import { expect, test } from 'vitest';
import { startTestCluster } from './scenarios/helpers.js';

test.each([
  ['valkey-9', ['CLUSTER', 'GETSLOTMIGRATIONS'], 'success'],
  ['redis-8', ['CLUSTER', 'MIGRATION', 'STATUS', 'ALL'], 'completed'],
])(
  'under %s, moveSlot migrates atomically, and key by key if the slot is half moved',
  async (compat, status, state) => {
    const cluster = await startTestCluster({
      primaries: 2,
      password: 'secret',
      modules: ['json', 'bloom'],
      config: { compat },
    });
    await cluster.command('SET', 'b', 'v');
    await cluster.command('JSON.SET', '{b}json', '$', '{"a":[1]}');
    await cluster.command('BF.ADD', '{b}bloom', 'x');
    const [from, to] = [cluster.primaryOf('b'), cluster.primaryOf('a')];
    await cluster.moveSlot('b', to);
    expect(await to.command(...(status as [string]))).toEqual([expect.arrayContaining([state])]);
    expect(await to.command('GET', 'b')).toBe('v');
    expect(await to.command('JSON.GET', '{b}json')).toBe('{"a":[1]}');
    expect(await to.command('BF.MEXISTS', '{b}bloom', 'x', 'y')).toEqual([1, 0]);

    await cluster.halfMoveSlot('b', from);
    await cluster.moveSlot('b', from);
    expect(await to.command(...(status as [string]))).toHaveLength(1);
    expect(await from.command('GET', 'b')).toBe('v');
  },
);

test.each([
  ['valkey-9', ['CLUSTER', 'GETSLOTMIGRATIONS'], 'success'],
  ['redis-8', ['CLUSTER', 'MIGRATION', 'STATUS', 'ALL'], 'completed'],
])('under %s, a slot migrates atomically over TLS with a password', async (compat, status, state) => {
  const cluster = await startTestCluster({ primaries: 2, password: 'secret', tls: true, config: { compat } });
  const value = 'v'.repeat(200_000); // many TLS records, and more output than a client without a login may have
  await cluster.command('SET', 'b', value);
  const [from, to] = [cluster.primaryOf('b'), cluster.primaryOf('a')];
  await cluster.moveSlot('b', to);
  expect(await to.command(...(status as [string]))).toEqual([expect.arrayContaining([state])]);
  expect(await to.command('STRLEN', 'b')).toBe(value.length);
  expect(await from.command('DBSIZE')).toBe(0);
});

test.each(['valkey-9', 'redis-8'])(
  'under %s, a slot that has just arrived key by key can go back atomically, and has one owner',
  async (compat) => {
    const cluster = await startTestCluster({ primaries: 2, clock: 'manual', config: { compat } });
    await cluster.command('SET', 'b', 'v');
    const [first, second] = [cluster.primaryOf('b'), cluster.primaryOf('a')];
    await cluster.halfMoveSlot('b', second);
    await cluster.moveSlot('b', second);
    const movedAt = Number((await first.command('TIME'))[0]);
    await cluster.moveSlot('b', first);
    await expect(second.command('SET', 'b', 'lost')).rejects.toThrow('MOVED');
    expect(await first.command('GET', 'b')).toBe('v');
    // On the virtual clock: the source has not waited for its distrust of the former owner's claims to end.
    expect(Number((await first.command('TIME'))[0]) - movedAt).toBeLessThan(5);
  },
);
