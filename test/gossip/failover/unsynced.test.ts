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
  expect(traceOf(sim)).toContain('Currently unable to failover: The link to the primary has been down');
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

/** 7004 has replaced 7001. 7005 and 7006 follow it without a sync, and `behind` lacks the last two of five writes. */
function afterFailover(seed: number, behind: number): GossipSim {
  const sim = sixNodes(seed);
  for (const port of [7005, 7006]) follow(sim, port, 7001);
  for (const key of 'abc') sim.writeKey(7001, key);
  sim.run(3000);
  sim.data(behind).held = true;
  for (const key of 'de') sim.writeKey(7001, key);
  sim.run(1500);
  for (const port of [7001, 7005, 7006]) sim.data(port).held = true;
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'force' }));
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 5000)).toBe(true);
  sim.run(1500);
  return sim;
}

function nextWinner(sim: GossipSim): number | undefined {
  const winner = () => [7001, 7005, 7006].find((port) => sim.cluster(port).role === 'primary');
  sim.kill(7004);
  sim.runUntil(() => winner() !== undefined, 15_000);
  return winner();
}

test.each([7005, 7006])('replicas with data from the previous primary are ranked by offset: %i is behind', (behind) => {
  const sim = afterFailover(1, behind);
  sim.kill(7001);
  expect(nextWinner(sim)).toBe(behind === 7005 ? 7006 : 7005);
});

test('writes that the new primary never had do not rank a replica above a synced one', () => {
  const sim = afterFailover(1, 7005);
  for (const port of [7001, 7006]) sim.data(port).writes.push(...'xyz');
  sim.data(7005).held = false;
  sim.writeKey(7004, 'f');
  sim.run(1500);
  expect(sim.data(7006).offset).toBeGreaterThan(sim.data(7005).offset);
  expect(nextWinner(sim)).toBe(7005);
});

test('a manual failover waits until the replica has synced', () => {
  const sim = withForeignData(4);
  accept(sim.admin(7005, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(sim.cluster(7005).role).toBe('replica');
  expect(traceOf(sim)).toContain('7001  PAUSE writes');
});
