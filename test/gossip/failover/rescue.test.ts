/** A primary comes back without its data: the truth table of the refused sync, then the rescue. */

import { expect, test } from 'vitest';
import { judgeResync, type ResyncInput } from '../../../src/gossip/failover/rescue.js';
import { agree, follow, FEW_SEEDS, SIX, sixNodes, storyOf } from '../stage/scenes.js';

const P = { id: 'p', slotCount: 5461, failed: false };
const FAILED = { ...P, failed: true };
const EMPTY: ResyncInput = {
  history: 'unknown',
  keysOffered: 0,
  keysHeld: 100,
  offsetOffered: 0,
  offsetHeld: 5000,
  emptiedEpoch: 0,
  primary: P,
  syncedWith: 'p',
  data: 'synced',
  dataEpoch: 3,
  noFailover: false,
};
/** It replaced us, or our primary, and we were never in step with it. */
const HEIR: ResyncInput = { ...EMPTY, syncedWith: null, data: 'of-shard' };
const but = (change: Partial<ResyncInput>): ResyncInput => ({ ...EMPTY, ...change });

// biome-ignore format: a table
test.each<[string, ResyncInput, string]>([
  // what is special                              facts                                         verdict
  ['an empty primary',                            EMPTY,                                        'primary-is-empty'],
  ['I am no replica',                             but({ primary: null }),                       'not-a-replica'],
  ['its history is ours: it was flushed',         but({ history: 'shared' }),                   'history-shared'],
  ['it has one key: it loaded a file',            but({ keysOffered: 1 }),                      'keys-offered'],
  ['we have no key either',                       but({ keysHeld: 0 }),                         'nothing-to-lose'],
  ['it was elected meanwhile',                    but({ syncedWith: 'q' }),                     'another-primary'],
  ['an operator told us to follow it',            but({ syncedWith: null }),                    'another-primary'],
  ['an empty heir of ours',                       HEIR,                                         'primary-is-empty'],
  ['an heir, it goes on from where we were',      { ...HEIR, offsetOffered: 5000 },             'another-primary'],
  ['an heir whose clients deleted everything',    { ...HEIR, emptiedEpoch: 4 },                 'rightly-empty'],
  ['an heir that was empty before we led',        { ...HEIR, emptiedEpoch: 2 },                 'primary-is-empty'],
  ['a primary whose newer keys may be ours',      but({ emptiedEpoch: 4 }),                     'primary-is-empty'],
  ['an heir with an older file',                  { ...HEIR, keysOffered: 1 },                  'keys-offered'],
  ['an heir that failed, with an older file',     { ...HEIR, primary: FAILED, keysOffered: 1 }, 'another-primary'],
  ['an empty heir that failed',                   { ...HEIR, primary: FAILED },                 'primary-has-failed'],
  ['a primary of another shard',                  { ...HEIR, data: 'none' },                    'another-primary'],
  ['it serves no slot: it was reset',             but({ primary: { ...P, slotCount: 0 } }),     'primary-has-no-slots'],
  ['we may not be elected',                       but({ noFailover: true }),                    'failover-switched-off'],
  ['it failed, and has an older file',            but({ primary: FAILED, keysOffered: 1 }),     'primary-has-failed'],
  ['it failed, but its history goes on',          but({ primary: FAILED, history: 'shared' }),  'history-shared'],
  ['it failed, and we have nothing',              but({ primary: FAILED, keysOffered: 1, keysHeld: 0 }), 'nothing-to-lose'],
  ['it failed, and we may not be elected',        but({ primary: FAILED, keysOffered: 1, noFailover: true }), 'failover-switched-off'],
])('%s', (_, facts, expected) => {
  const verdict = judgeResync(facts);
  expect(verdict.may ? verdict.because : verdict.why).toBe(expected);
});

test.each(FEW_SEEDS)('seed %i: an empty restarted primary does not wipe its replica', (seed) => {
  const sim = sixNodes(seed);
  for (const key of 'abc') expect(sim.writeKey(7001, key)).toBe(true);
  sim.run(1000);
  sim.kill(7001);
  sim.run(200); // long before anybody suspects it
  sim.restart(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && agree(sim, SIX), 15_000)).toBe(true);
  sim.run(500);
  expect(sim.copy(7004).writes.join('')).toBe('abc');
  expect(sim.copy(7001).writes.join('')).toBe('abc'); // it has them back
  expect(storyOf(sim)).not.toContain('Marking node');
});

test.each(FEW_SEEDS)('seed %i: an empty heir does not wipe the primary it replaced', (seed) => {
  const sim = sixNodes(seed);
  for (const key of 'abc') expect(sim.writeKey(7001, key)).toBe(true);
  sim.run(1000);
  sim.divide(
    [7001],
    SIX.filter((port) => port !== 7001),
  );
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 15_000)).toBe(true);
  expect(sim.writeKey(7004, 'd')).toBe(true); // nobody else has it
  sim.run(1000);
  sim.kill(7004);
  sim.run(200);
  sim.heal();
  expect(sim.runUntil(() => sim.cluster(7001).role === 'replica', 1000)).toBe(true);
  sim.restart(7004);
  expect(sim.runUntil(() => sim.cluster(7001).role === 'primary' && agree(sim, SIX), 15_000)).toBe(true);
  sim.run(500);
  for (const port of [7001, 7004]) expect(sim.copy(port).writes.join('')).toBe('abc');
});

test.each(FEW_SEEDS)('seed %i: what was deleted at the heir does not come back with the old primary', (seed) => {
  const sim = sixNodes(seed);
  for (const key of 'abc') expect(sim.writeKey(7001, key)).toBe(true);
  sim.run(1000);
  sim.divide(
    [7001],
    SIX.filter((port) => port !== 7001),
  );
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 15_000)).toBe(true);
  sim.run(1000);
  sim.copy(7004).writes.length = 0; // DEL
  sim.run(1000);
  sim.kill(7004);
  sim.run(200);
  sim.heal();
  expect(sim.runUntil(() => sim.cluster(7001).role === 'replica', 1000)).toBe(true);
  sim.restart(7004);
  expect(sim.runUntil(() => agree(sim, SIX), 15_000)).toBe(true);
  sim.run(3000);
  expect(sim.cluster(7004).role).toBe('primary');
  for (const port of [7001, 7004]) expect(sim.copy(port).writes).toEqual([]);
});

test('story 13: a primary comes back without its data', async () => {
  const sim = sixNodes(2);
  for (const key of 'abc') sim.writeKey(7001, key);
  sim.run(1000);
  sim.story.length = 0;
  sim.kill(7001);
  sim.run(200);
  sim.restart(7001);
  sim.run(700);
  sim.ask('what now?', 7004);
  sim.run(2500);
  sim.note(7001, `has now: ${sim.copy(7001).writes.join(' ')}`);
  await expect(storyOf(sim)).toMatchFileSnapshot('../../stories/13-an-empty-primary.txt');
});

test('of two replicas the one with more data is elected, and the other one follows it', () => {
  const sim = sixNodes(5);
  follow(sim, 7005, 7001);
  sim.writeKey(7001, 'a');
  sim.run(2000);
  sim.copy(7005).held = true;
  sim.writeKey(7001, 'b');
  sim.run(1500);
  sim.kill(7001);
  sim.restart(7001);
  sim.copy(7005).held = false;
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && agree(sim, SIX), 15_000)).toBe(true);
  sim.run(1000);
  for (const port of [7001, 7004, 7005]) expect(sim.copy(port).writes.join('')).toBe('ab');
});

test('an operator who wants the emptiness says REPLICATE once more', () => {
  const sim = sixNodes(6);
  sim.writeKey(7001, 'a');
  sim.run(1000);
  sim.kill(7001);
  sim.restart(7001);
  follow(sim, 7004, 7001);
  sim.run(5000);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(sim.copy(7004).writes).toEqual([]);
});

test('a FLUSHALL that a replica missed is not a loss', () => {
  const sim = sixNodes(7);
  sim.writeKey(7001, 'a');
  sim.run(1000);
  sim.copy(7001).writes.length = 0; // the same history goes on
  sim.run(3000);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(sim.copy(7004).writes).toEqual([]);
});
