/** Split brain: a partition leaves a primary for the same slots on each side. */

import { expect, test } from 'vitest';
import type { GossipSim } from './stage/gossip-sim.js';
import { agree, FEW_SEEDS, isOk, NODE_TIMEOUT, SIX, sixNodes, traceOf } from './stage/fixtures.js';

const MINORITY = [7001, 7005];
const MAJORITY = SIX.filter((port) => !MINORITY.includes(port));

/** Tries a write on both nodes of 7001's shard every 20 ms, and returns the times at which each node accepted one. */
function writesWhileCut(sim: GossipSim, ms: number): { old: number[]; promoted: number[] } {
  const taken = { old: [] as number[], promoted: [] as number[] };
  for (let at = 0; at < ms; at += 20) {
    if (sim.writeKey(7001, `old${at}`)) taken.old.push(at);
    if (sim.writeKey(7004, `promoted${at}`)) taken.promoted.push(at);
    sim.run(20);
  }
  return taken;
}

test.each(FEW_SEEDS)(
  'seed %i: in a partition, the old primary stops accepting writes before the promoted replica accepts any',
  (seed) => {
    const sim = sixNodes(seed);
    sim.partition(MINORITY, MAJORITY);
    const { old, promoted } = writesWhileCut(sim, 10_000);
    expect(old.at(-1)).toBeLessThanOrEqual(NODE_TIMEOUT * 1.5 + 200); // the last contact was before the partition
    expect(promoted[0]).toBeGreaterThan(old.at(-1)!);
    sim.heal();
    const after = writesWhileCut(sim, 4000);
    expect(after.old).toEqual([]);
    expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
    sim.run(500);
    // Only the writes that the minority accepted during the partition are lost.
    expect(sim.data(7001).writes).toEqual(sim.data(7004).writes);
    expect(sim.data(7004).writes.filter((key) => key.startsWith('promoted'))).toHaveLength(
      promoted.length + after.promoted.length,
    );
  },
);

test('trace 10: writes accepted by the minority side of a partition are lost when the partition heals', async () => {
  const sim = sixNodes(4);
  const write = (port: number, key: string) =>
    sim.note(port, `a client writes ${key}: ${sim.writeKey(port, key) ? 'accepted' : 'refused'}`);
  write(7001, 'a');
  sim.run(500);
  sim.partition(MINORITY, MAJORITY);
  sim.run(1000);
  write(7001, 'b, which will be lost');
  sim.runUntil(() => !isOk(sim, 7001), 5000);
  write(7001, 'c');
  sim.explain('why was the write refused?', 7001);
  sim.runUntil(() => sim.cluster(7004).role === 'primary', 8000);
  write(7004, 'd');
  sim.run(1000);
  sim.heal();
  sim.run(600);
  write(7001, 'e');
  sim.runUntil(() => agree(sim, SIX), 8000);
  sim.run(300);
  sim.note(7001, `now has: ${sim.data(7001).writes.join(', ')}`);
  expect(sim.data(7001).writes).toEqual(['a', 'd']);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/10-split-brain.txt');
});
