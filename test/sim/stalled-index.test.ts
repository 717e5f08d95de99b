/** While a shard is stalled, no query reaches its TEMPORARY indexes, so that time must not count as idle. */
import { expect, test } from 'vitest';
import { hasKey } from '../../src/sim/invariants/read-directly.js';
import { run, smallCluster } from './small-cluster.js';

test.each([
  ['the owner of slot 0, which decides', [0]],
  ['another shard', [1]],
  ['all nodes', [0, 1, 2]],
])('a TEMPORARY index outlives a stall of %s, and expires afterwards', (_, stalled) => {
  const { sim, machines, until } = smallCluster(0, 'loadmodule redisearch.so', 'cluster-node-timeout 4000');
  const [first] = machines;
  first.openConsole().send('FT.CREATE brief TEMPORARY 2 SCHEMA n NUMERIC'.split(' '));
  sim.pass(300);
  run(first, 'HSET b n 1');
  for (const i of stalled) machines[i].pause(3000);
  sim.pass(4000);
  expect(hasKey(first.node, 'b')).toBe(true);
  until(() => !hasKey(first.node, 'b'));
});
