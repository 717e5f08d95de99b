/** Keys loaded from disk in slots that nodes.conf does not assign to this node. */

import { expect, test } from 'vitest';
import { reconcile } from '../../../src/gossip/members/loaded-slots.js';
import { idOf } from '../stage/lone-node.js';
import { sixNodes, traceOf, threePrimaries } from '../stage/fixtures.js';
import { ID, runningView } from '../stage/one-view.js';

const OWNERS = new Map([
  [1, 'me'],
  [2, 'other'],
  [4, 'other'],
]);
const RECORD = {
  ownerOf: (slot: number) => OWNERS.get(slot) ?? null,
  importingFrom: (slot: number) => (slot === 4 ? 'other' : null),
};

// biome-ignore format: a table
test.each([
  ['owned by this node',           1, { take: [],  import: [] }],
  ['owned by another node',        2, { take: [],  import: [{ slot: 2, from: 'other' }] }],
  ['unassigned',                   3, { take: [3], import: [] }],
  ['already being imported',       4, { take: [],  import: [] }],
])('reconcile() decides whether to claim or import a slot that has keys and is %s', (_, slot, adoption) => {
  expect(reconcile([slot], 'me', RECORD)).toEqual(adoption);
});

test('at startup, a primary claims or imports the slots of its loaded keys, with the same log lines as Redis', () => {
  const sim = threePrimaries(1);
  sim.admin(7001, { name: 'DELSLOTS', slots: [100] });
  const effects = sim.inject(7001, { kind: 'Loaded', populatedSlots: [5, 100, 16000] });
  expect(effects[0]).toMatchObject({ kind: 'Save', durability: 'durable' });
  expect(sim.cluster(7001).slots.ownerOf(100)).toBe(idOf(7001));
  expect(sim.cluster(7001).moves.importingFrom(16000)).toBe(idOf(7003));
  expect(traceOf(sim)).toContain('Claiming slot 100: it has no owner, and the loaded data has keys in it.');
  expect(traceOf(sim)).toContain(
    'The loaded data has keys in slot 16000, which another node owns. The slot is marked as importing.',
  );
});

test.each([
  ['redis-7.0', undefined, ID.b],
  ['valkey-9', { kind: 'SlotsLost', slots: [2], needsBackup: true }, null],
])('%s: at startup, keys are kept in unassigned, own and importing slots', (profile, deletion, source) => {
  const { state, handle } = runningView('a', profile);
  state.moves.import(3, ID.c);
  expect(handle({ kind: 'Loaded', populatedSlots: [0, 1, 2, 3] }).find('SlotsLost')).toEqual(deletion);
  expect([state.slots.slotsOf(ID.a), state.moves.importingFrom(2)]).toEqual([[0, 1], source]);
});

test('at startup, a replica does not claim or import the slots of its loaded keys', () => {
  const sim = sixNodes(1);
  expect(sim.inject(7004, { kind: 'Loaded', populatedSlots: [16000] })).toEqual([]);
});
