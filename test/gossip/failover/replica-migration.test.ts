/** Replica migration: the truth table for `judgeMigration`, followed by simulated clusters. */

import { expect, test } from 'vitest';
import {
  describeNotMigrating,
  judgeMigration,
  type Migration,
} from '../../../src/gossip/failover/replica-migration.js';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import { follow, healthOf, FEW_SEEDS, sixNodes, traceOf } from '../stage/fixtures.js';

const BASE: Migration = {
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
const but = (change: Partial<Migration>): Migration => ({ ...BASE, ...change });

// biome-ignore format: a table
test.each<[string, Migration, string]>([
  // case                                  input                                        verdict
  ['a spare replica and an orphaned primary', BASE,                                        'go'],
  ['this node is a primary',               but({ isReplica: false }),                   'not-a-replica'],
  ['no primary is orphaned',               but({ orphan: null }),                       'nobody-is-orphaned'],
  ['migration is disabled',                but({ isAllowed: false }),                   'switched-off'],
  ['the cluster is down',                  but({ clusterIsOk: false }),                 'cluster-is-down'],
  ['no primary has two replicas',          but({ siblings: 1, maxSiblings: 1 }),         'nobody-to-spare'],
  ['another primary has more replicas',    but({ maxSiblings: 3 }),                     'others-have-more'],
  ['two replicas, migration barrier of 2', but({ barrier: 2 }),                         'too-few-would-stay'],
  ['three replicas, migration barrier of 2', but({ barrier: 2, siblings: 3, maxSiblings: 3 }), 'go'],
  ['a sibling has a smaller ID',           but({ firstId: 'b', before: 1 }),            'another-goes'],
  ['the chosen sibling never migrated',    but({ firstId: 'b', before: 1, orphan: { id: 'p', forMs: 7001 } }), 'go'],
  ['the primary was orphaned only 5 s ago', but({ orphan: { id: 'p', forMs: 5000 } }),   'not-orphaned-for-long'],
])('judgeMigration() returns the expected verdict: %s', (_, facts, expected) => {
  const verdict = judgeMigration(facts);
  expect(verdict.go ? 'go' : verdict.because.why).toBe(expected);
  if (!verdict.go) expect(describeNotMigrating(verdict.because)).not.toBe('');
});

function primaryOf(sim: GossipSim, observer: number, port: number): string | null | undefined {
  return sim.view(observer).nodes.find((node) => node.id === idOf(port))?.primaryId;
}

/** 7001 has replicas 7004 and 7007, 7003 has 7006, and 7002 is orphaned. The nodes in `staying` may not migrate. */
function withOrphan(seed: number, staying: readonly number[] = []): GossipSim {
  const sim = sixNodes(seed);
  for (const key of 'abc') sim.writeKey(7001, key);
  for (const key of 'xy') sim.writeKey(7002, key);
  sim.kill(7005); // the replica of 7002
  sim.run(8000);
  sim.addNode(7007);
  for (const port of staying) sim.configure(port, { allowReplicaMigration: false });
  sim.meet(7007, 7001);
  sim.run(2000);
  follow(sim, 7007, 7001);
  sim.run(1000);
  return sim;
}

test.each(FEW_SEEDS)(
  'seed %i: the spare replica with the smallest ID migrates to an orphaned primary and syncs',
  (seed) => {
    const sim = withOrphan(seed);
    expect(sim.runUntil(() => primaryOf(sim, 7004, 7004) === idOf(7002), 9000)).toBe(true);
    sim.run(2000);
    expect(traceOf(sim)).toContain('7004  Migrating to orphaned master ‹7002›');
    expect(traceOf(sim)).not.toContain('7007  Migrating');
    expect(sim.data(7004).writes.join('')).toBe('xy');
    for (const port of [7001, 7002, 7003, 7006, 7007]) expect(primaryOf(sim, port, 7004)).toBe(idOf(7002));
  },
);

test('trace 11: a replica migrates to an orphaned primary', async () => {
  const sim = sixNodes(2);
  follow(sim, 7005, 7001);
  sim.run(3000);
  follow(sim, 7005, 7002);
  follow(sim, 7006, 7001); // 7003 loses its replica on purpose, so it is not orphaned
  sim.run(3000);
  sim.trace.length = 0;
  sim.kill(7005);
  sim.runUntil(() => healthOf(sim, 7004, 7005) === 'failed', 6000);
  sim.explain('which replica migrates?', 7004, 7006);
  sim.run(7000);
  await expect(traceOf(sim)).toMatchFileSnapshot('../traces/11-replica-migration.txt');
  expect(traceOf(sim)).toContain('7004  Migrating to orphaned master ‹7002›');
});

test('no replica migrates with cluster-allow-replica-migration no', () => {
  const sim = withOrphan(1, [7004, 7006, 7007]);
  sim.run(10_000);
  expect(traceOf(sim)).not.toContain('Migrating');
});

test('a failed replica with the smallest ID does not block migration', () => {
  const sim = withOrphan(3);
  sim.addNode(7008);
  sim.meet(7008, 7001);
  sim.run(2000);
  follow(sim, 7008, 7001);
  sim.kill(7004);
  expect(sim.runUntil(() => traceOf(sim).includes('7007  Migrating to orphaned master ‹7002›'), 15_000)).toBe(true);
});

test('the next replica migrates if the replica with the smallest ID has migration disabled', () => {
  const sim = withOrphan(3, [7004]);
  expect(sim.runUntil(() => traceOf(sim).includes('7007  Migrating to orphaned master ‹7002›'), 15_000)).toBe(true);
  expect(traceOf(sim)).not.toContain('7004  Migrating');
});

test.each(FEW_SEEDS)('seed %i: the other candidates learn of a migration before their next tick', (seed) => {
  const sim = withOrphan(seed);
  expect(sim.runUntil(() => primaryOf(sim, 7004, 7004) === idOf(7002), 9000)).toBe(true);
  sim.run(50);
  for (const port of [7001, 7002, 7003, 7006, 7007]) expect(primaryOf(sim, port, 7004)).toBe(idOf(7002));
});
