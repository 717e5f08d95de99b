import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../src/package/start.js';

test('under redis-8, TS.MGET returns a series on both nodes of a migration once, if the user may read it', async () => {
  const cluster = await startCluster({ compat: 'redis-8', modules: ['timeseries'], replicas: 0, clock: 'manual' });
  onTestFinished(() => cluster.close());
  const [source, target] = [cluster.primaryOf('a'), cluster.primaryOf('b')];
  await cluster.command('TS.ADD', 'a', 1, 5, 'LABELS', 'room', 'hall');
  await cluster.halfMoveSlot('a', target);
  await source.command('MIGRATE', target.host, target.port, 'a', 0, 5000, 'COPY');
  const select = () => source.command('TS.MGET', 'FILTER', 'room=hall');
  expect(await select()).toEqual([['a', [], [1, '5']]]);

  await source.command('ACL', 'SETUSER', 'reader', 'on', 'nopass', '+@all', '~a');
  await source.command('ACL', 'SETUSER', 'stranger', 'on', 'nopass', '+@all', '~b');
  const selectAs = (username: string) => {
    const client = new Redis(source.port, source.host, { username, password: 'any' });
    return client.call('TS.MGET', 'FILTER', 'room=hall').finally(() => client.disconnect());
  };
  expect(await selectAs('reader')).toHaveLength(1);
  await expect(selectAs('stranger')).rejects.toThrow('NOPERM');
});
