import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../src/package/start.js';

test('cluster-node-timeout limits a query without a timeout', async () => {
  const cluster = await startCluster({ primaries: 1, replicas: 0, modules: ['search'] });
  onTestFinished(() => cluster.close());
  const run = (line) => cluster.primaries[0].command(...line.split(' '));
  await run('FT.CREATE idx SCHEMA n NUMERIC');
  await cluster.command('EVAL', "for i = 1, 2000 do redis.call('HSET', '{a}' .. i, 'n', i) end", 1, '{a}');
  const query = `FT.AGGREGATE idx * TIMEOUT 0 LOAD 1 @n ${'APPLY timefmt(@n) AS t '.repeat(10)}SORTBY 1 @t`;
  await run(query);
  await run('CONFIG SET cluster-node-timeout 4');
  await expect(run(query)).rejects.toThrow('Timeout limit was reached');
});
