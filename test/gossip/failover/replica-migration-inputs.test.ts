/** What the replica b2 collects for `judgeMigration`. */
import { expect, test } from 'vitest';
import { migration, trackOrphans } from '../../../src/gossip/failover/replica-migration.js';
import { FAILED, ID, NOW, SUSPECTED, viewFrom } from '../stage/one-view.js';

test.each([
  ['healthy nodes', {}, { siblings: 3, maxSiblings: 3, firstId: ID.b1, before: 1, orphan: null }],
  ['a cluster that is down', { state: { health: { state: 'fail' } } }, { clusterIsOk: false }],
  ['a failed sibling', { b1: FAILED }, { siblings: 2, firstId: ID.b2, before: 0 }],
  ['a failed primary', { b: FAILED }, { siblings: 0, maxSiblings: 1 }],
  ['a suspected last replica', { c1: SUSPECTED }, { orphan: null }],
  ['a failed last replica', { c1: FAILED }, { orphan: { id: ID.c, forMs: 0 } }],
  ['a failed shard', { c: FAILED, c1: FAILED }, { orphan: null }],
  ['a primary without slots', { empty: { canBeOrphaned: true } }, { orphan: null }],
])('the inputs with %s', (_, changes, expected) => {
  expect(migration(viewFrom('b2').change(changes).state, NOW)).toMatchObject(expected);
});

test.each([
  ['its replica has worked', { c1: { health: 'ok' } }],
  ['it has failed itself', { c: FAILED }],
])('the time of an orphan starts again after %s', (_, interruption) => {
  const view = viewFrom('b2');
  const orphaned = { c: { health: 'ok' }, c1: FAILED };
  for (const changes of [orphaned, interruption, orphaned, orphaned]) {
    view.change(changes).step(trackOrphans);
    view.now += 100;
  }
  expect(migration(view.state, view.now).orphan.forMs).toBe(200);
});
