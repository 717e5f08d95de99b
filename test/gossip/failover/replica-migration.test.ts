/** Replicas that move: the truth table of who goes, then orphans in the mini world. */

import { expect, test } from 'vitest';
import {
  describeNotMigrating,
  judgeMigration,
  type Migration,
} from '../../../src/gossip/failover/replica-migration.js';
import { idOf } from '../stage/lone-node.js';
import type { World } from '../stage/mini-world.js';
import { follow, healthOf, FEW_SEEDS, sixNodes, storyOf } from '../stage/scenes.js';

const FAIR: Migration = {
  myId: 'c',
  isReplica: true,
  isAllowed: true,
  clusterIsOk: true,
  barrier: 1,
  siblings: 2,
  maxSiblings: 2,
  firstId: 'c',
  before: 0,
  nodeTimeoutMs: 1000,
  orphan: { id: 'p', forMs: 5001 },
};
const but = (change: Partial<Migration>): Migration => ({ ...FAIR, ...change });

// biome-ignore format: a table
test.each<[string, Migration, string]>([
  // what is special                       facts                                        verdict
  ['nothing',                              FAIR,                                        'go'],
  ['I am a primary',                       but({ isReplica: false }),                   'not-a-replica'],
  ['everybody has a replica',              but({ orphan: null }),                       'nobody-is-orphaned'],
  ['switched off',                         but({ isAllowed: false }),                   'switched-off'],
  ['the cluster is down',                  but({ clusterIsOk: false }),                 'cluster-is-down'],
  ['one replica each at most',             but({ siblings: 1, maxSiblings: 1 }),         'nobody-to-spare'],
  ['another primary has more',             but({ maxSiblings: 3 }),                     'others-have-more'],
  ['the barrier is two',                   but({ barrier: 2 }),                         'too-few-would-stay'],
  ['the barrier is two, and three work',   but({ barrier: 2, siblings: 3, maxSiblings: 3 }), 'go'],
  ['a fellow has a smaller id',            but({ firstId: 'b', before: 1 }),            'another-goes'],
  ['that is not gone after its turn',      but({ firstId: 'b', before: 1, orphan: { id: 'p', forMs: 7001 } }), 'go'],
  ['orphaned for five seconds',            but({ orphan: { id: 'p', forMs: 5000 } }),   'not-orphaned-for-long'],
])('%s', (_, facts, expected) => {
  const verdict = judgeMigration(facts);
  expect(verdict.go ? 'go' : verdict.because.why).toBe(expected);
  if (!verdict.go) expect(describeNotMigrating(verdict.because)).not.toBe('');
});

function primaryOf(sim: World, observer: number, port: number): string | null | undefined {
  return sim.view(observer).nodes.find((node) => node.id === idOf(port))?.primaryId;
}

/** 7001 has 7004 and 7007, 7002 has none, as after a loss; 7003 has 7006. `staying`: who is not allowed to migrate. */
function withOrphan(seed: number, staying: readonly number[] = []): World {
  const sim = sixNodes(seed);
  for (const key of 'abc') sim.writeKey(7001, key);
  for (const key of 'xy') sim.writeKey(7002, key);
  sim.kill(7005); // it was the replica of 7002
  sim.run(8000);
  sim.addNode(7007);
  for (const port of staying) sim.configure(port, { allowReplicaMigration: false });
  sim.meet(7007, 7001);
  sim.run(2000);
  follow(sim, 7007, 7001);
  sim.run(1000);
  return sim;
}

test.each(FEW_SEEDS)('seed %i: an orphan gets the replica with the smallest id, and its data', (seed) => {
  const sim = withOrphan(seed);
  expect(sim.runUntil(() => primaryOf(sim, 7004, 7004) === idOf(7002), 9000)).toBe(true);
  sim.run(2000);
  expect(storyOf(sim)).toContain('7004  Migrating to orphaned master ‹7002›');
  expect(storyOf(sim)).not.toContain('7007  Migrating');
  expect(sim.copy(7004).writes.join('')).toBe('xy');
  for (const port of [7001, 7002, 7003, 7006, 7007]) expect(primaryOf(sim, port, 7004)).toBe(idOf(7002));
});

test('story 11: a replica migrates to an orphaned primary', async () => {
  const sim = sixNodes(2);
  follow(sim, 7005, 7001);
  sim.run(3000);
  follow(sim, 7005, 7002);
  follow(sim, 7006, 7001); // 7003 let its replica go of its own will: nobody owes it another one
  sim.run(3000);
  sim.story.length = 0;
  sim.kill(7005);
  sim.runUntil(() => healthOf(sim, 7004, 7005) === 'failed', 6000);
  sim.ask('who goes?', 7004, 7006);
  sim.run(7000);
  await expect(storyOf(sim)).toMatchFileSnapshot('../../stories/11-replica-migration.txt');
  expect(storyOf(sim)).toContain('7004  Migrating to orphaned master ‹7002›');
});

test('where it is switched off nobody goes', () => {
  const sim = withOrphan(1, [7004, 7006, 7007]);
  sim.run(10_000);
  expect(storyOf(sim)).not.toContain('Migrating');
});

test('a dead replica with the smallest id holds nobody up', () => {
  const sim = withOrphan(3);
  sim.addNode(7008);
  sim.meet(7008, 7001);
  sim.run(2000);
  follow(sim, 7008, 7001);
  sim.kill(7004);
  expect(sim.runUntil(() => storyOf(sim).includes('7007  Migrating to orphaned master ‹7002›'), 15_000)).toBe(true);
});

test('a replica with the smallest id that stays holds nobody up', () => {
  const sim = withOrphan(3, [7004]);
  expect(sim.runUntil(() => storyOf(sim).includes('7007  Migrating to orphaned master ‹7002›'), 15_000)).toBe(true);
  expect(storyOf(sim)).not.toContain('7004  Migrating');
});
