/** The network is cut in two, and both halves have a primary for some slots: for how long, and who gives way. */

import { expect, test } from 'vitest';
import type { World } from './stage/mini-world.js';
import { agree, FEW_SEEDS, isOk, NODE_TIMEOUT, SIX, sixNodes, storyOf } from './stage/scenes.js';

const MINORITY = [7001, 7005];
const MAJORITY = SIX.filter((port) => !MINORITY.includes(port));

/** When each side took a write for a slot of 7001's shard, as long as the cut lasts. */
function writesWhileCut(sim: World, ms: number): { old: number[]; heir: number[] } {
  const taken = { old: [] as number[], heir: [] as number[] };
  for (let at = 0; at < ms; at += 20) {
    if (sim.writeKey(7001, `old${at}`)) taken.old.push(at);
    if (sim.writeKey(7004, `heir${at}`)) taken.heir.push(at);
    sim.run(20);
  }
  return taken;
}

test.each(FEW_SEEDS)('seed %i: the minority stops in time, and never do both sides write after that', (seed) => {
  const sim = sixNodes(seed);
  sim.divide(MINORITY, MAJORITY);
  const { old, heir } = writesWhileCut(sim, 10_000);
  expect(old.at(-1)).toBeLessThanOrEqual(NODE_TIMEOUT * 1.5 + 200); // the last contact was before the cut
  expect(heir[0]).toBeGreaterThan(old.at(-1)!);
  sim.heal();
  const after = writesWhileCut(sim, 4000);
  expect(after.old).toEqual([]);
  expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
  sim.run(500);
  // What the minority took in its window is gone, and nothing else.
  expect(sim.copy(7001).writes).toEqual(sim.copy(7004).writes);
  expect(sim.copy(7004).writes.filter((key) => key.startsWith('heir'))).toHaveLength(heir.length + after.heir.length);
});

test('story 10: a split brain, and how it ends', async () => {
  const sim = sixNodes(4);
  const write = (port: number, key: string) =>
    sim.note(port, `a client writes ${key}: ${sim.writeKey(port, key) ? 'taken' : 'refused'}`);
  write(7001, 'a');
  sim.run(500);
  sim.divide(MINORITY, MAJORITY);
  sim.run(1000);
  write(7001, 'b, which is going to be lost');
  sim.runUntil(() => !isOk(sim, 7001), 5000);
  write(7001, 'c');
  sim.ask('why not?', 7001);
  sim.runUntil(() => sim.cluster(7004).role === 'primary', 8000);
  write(7004, 'd');
  sim.run(1000);
  sim.heal();
  sim.run(600);
  write(7001, 'e');
  sim.runUntil(() => agree(sim, SIX), 8000);
  sim.run(300);
  sim.note(7001, `has now: ${sim.copy(7001).writes.join(', ')}`);
  expect(sim.copy(7001).writes).toEqual(['a', 'd']);
  await expect(storyOf(sim)).toMatchFileSnapshot('../stories/10-split-brain.txt');
});
