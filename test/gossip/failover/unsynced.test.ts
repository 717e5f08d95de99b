/** Elections with replicas that never synced, or whose data is from another shard or an earlier primary. */

import { expect, test } from 'vitest';
import type { GossipSim } from '../stage/gossip-sim.js';
import { accept, follow, healthOf, FEW_SEEDS, sixNodes, traceOf } from '../stage/fixtures.js';

/** 7005 now replicates 7001 but cannot sync, so it still has the data and the higher offset of 7002. */
function withForeignData(seed: number): GossipSim {
  const sim = sixNodes(seed);
  for (const key of 'abc') sim.writeKey(7001, key);
  for (const key of 'defghijklm') sim.writeKey(7002, key);
  sim.run(1500);
  sim.data(7005).held = true;
  follow(sim, 7005, 7001);
  sim.run(3000);
  return sim;
}

test.each(FEW_SEEDS)(
  'seed %i: the synced replica is promoted, not a replica whose higher offset comes from another shard',
  (seed) => {
    const sim = withForeignData(seed);
    expect(sim.data(7005).offset).toBeGreaterThan(sim.data(7004).offset);
    sim.kill(7001);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 10_000)).toBe(true);
    expect(sim.data(7004).writes.join('')).toBe('abc');
  },
);

test('a replica that never synced is not promoted, even if it is the only one', () => {
  const sim = withForeignData(1);
  sim.kill(7004);
  sim.kill(7001);
  expect(sim.runUntil(() => healthOf(sim, 7005, 7001) === 'failed', 10_000)).toBe(true);
  sim.run(15_000);
  expect(sim.cluster(7005).role).toBe('replica');
  expect(sim.cluster(7005).explain(sim.clocks()).join()).toContain('has never synced with its primary');
  expect(traceOf(sim)).toContain('Currently unable to failover: Disconnected from master for longer than allowed.');
});

test('with cluster-replica-validity-factor 0, an unsynced replica is promoted if no synced replica is left', () => {
  const sim = withForeignData(2);
  sim.configure(7005, { replicaValidityFactor: 0 });
  sim.kill(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 10_000)).toBe(true);
  sim.kill(7004); // 7005 is the only node left in the shard
  sim.data(7005).held = true;
  expect(sim.runUntil(() => sim.cluster(7005).role === 'primary', 20_000)).toBe(true);
});

test('a replica with data from the previous primary is promoted if its new primary fails before the first sync', () => {
  const sim = sixNodes(3);
  follow(sim, 7005, 7001);
  for (const key of 'abc') sim.writeKey(7001, key);
  sim.run(3000);
  sim.kill(7001);
  sim.onStep = (port, effects) => {
    const won = port !== 7001 && effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary');
    if (won) for (const other of [7004, 7005]) if (other !== port) sim.data(other).held = true;
  };
  expect(sim.runUntil(() => [7004, 7005].some((port) => sim.cluster(port).role === 'primary'), 10_000)).toBe(true);
  sim.run(1000);
  const winner = sim.cluster(7004).role === 'primary' ? 7004 : 7005;
  const other = winner === 7004 ? 7005 : 7004;
  expect(sim.cluster(other).explain(sim.clocks()).join()).toContain('the primary is not marked FAIL');
  sim.kill(winner);
  expect(sim.runUntil(() => sim.cluster(other).role === 'primary', 15_000)).toBe(true);
  expect(sim.data(other).writes.join('')).toBe('abc');
});

test('a manual failover waits until the replica has synced', () => {
  const sim = withForeignData(4);
  accept(sim.admin(7005, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(sim.cluster(7005).role).toBe('replica');
  expect(traceOf(sim)).toContain('7001  PAUSE writes');
});
