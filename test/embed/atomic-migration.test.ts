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
