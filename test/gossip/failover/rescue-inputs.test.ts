/** What a replica concludes about an empty primary, and when a primary records that its shard was emptied. */
import { expect, test } from 'vitest';
import { followsEmptyPrimary, onResyncOffered, recordEmptied } from '../../../src/gossip/failover/rescue.js';
import { FAILED, ID, NOW, viewFrom } from '../stage/one-view.js';

const RESCUING = { state: { rescue: { since: 5 } } };

test.each([
  ['has had keys', {}, { heldKeys: true }, true],
  ['has never had keys', {}, { heldKeys: false, knowsHistory: false }, false],
  ['does not say, and has another history', {}, {}, false],
  ['does not say, while we have no history', {}, { knowsHistory: false }, true],
  ['has had keys only during our rescue', RESCUING, { heldKeys: true }, false],
  ['has had keys, but is marked FAIL', { b: FAILED }, { heldKeys: true }, false],
  ['is marked FAIL, but continues our stream', { b: FAILED }, { isDescendant: true }, true],
])('a replica decides whether to follow an empty primary that %s', (_, changes, facts, follows) => {
  const { state } = viewFrom('b2').change(changes);
  expect(followsEmptyPrimary(state, { heldKeys: null, knowsHistory: true, ...facts })).toBe(follows);
});

test.each([
  ['starts a rescue', {}, 0, 'primary-is-empty', NOW],
  ['does not restart a rescue', RESCUING, 0, 'primary-is-empty', 5],
  ['ends a rescue if it has keys', RESCUING, 1, undefined, undefined],
  ['from a failed primary is refused without a rescue', { b: FAILED }, 1, 'primary-has-failed', undefined],
])('a snapshot with an unknown history %s', (_, changes, keysOffered, why, since) => {
  const { step, state } = viewFrom('b2')
    .change({ state: { syncedWith: ID.b } })
    .change(changes);
  const [{ verdict }] = step(onResyncOffered, { history: 'unknown', keysOffered, keysHeld: 3 }).effects;
  expect([verdict.why, state.rescue?.since]).toEqual([why, since]);
});

test.each([
  ['taken', [1, 1, 0, 0], [2]],
  ['taken', [0, 1, 0], []],
  ['unproven', [1, 0], []],
])(
  'a primary whose data is %s, with the key counts %j, records its emptying at the ticks %j',
  (inheritance, counts, ticks) => {
    const { step } = viewFrom('b').change({ state: { inheritance } });
    expect(counts.flatMap((count, tick) => (step(recordEmptied, count).saved ? [tick] : []))).toEqual(ticks);
  },
);

test.each([
  ['its last contact with the primary', { replicatedAt: NOW - 5, demotedAt: 1 }],
  ['its demotion, if it has not replicated since', { replicatedAt: 1, demotedAt: NOW - 5 }],
])("the age of a rescuer's data counts from %s", (_, times) => {
  const { step, state } = viewFrom('b2').change({ state: { syncedWith: ID.b, ...times } });
  step(onResyncOffered, { history: 'unknown', keysOffered: 0, keysHeld: 3 });
  expect(state.rescue.dataAt).toBe(NOW - 5);
});
