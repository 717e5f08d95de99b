import { expect, test } from 'vitest';
import { adaptLimits, FIRST_LIMITS, firstSlotOf, nextGroup } from '../../src/admin/groups.js';

const SLOTS = Array.from({ length: 4096 }, (_, slot) => slot);
const even = (keys) => new Map(SLOTS.map((slot) => [slot, keys]));

/** Moves all slots in a model of the network, and returns the groups with the time for which each was open. */
function groupsOf(counts, roundTripMs) {
  const groups = [];
  for (let [left, limits] = [SLOTS, FIRST_LIMITS]; left.length > 0; ) {
    const slots = nextGroup(left, counts, limits);
    const keys = slots.flatMap((slot) => counts.get(slot) ?? []);
    const keysMs = keys.reduce((sum, count) => sum + Math.ceil(count / 100) * 2 * roundTripMs + count / 100, 0);
    const marksMs = 5 * roundTripMs + 5 + slots.length / 50;
    groups.push({ slots, withKeys: keys.length, openMs: keysMs + marksMs });
    limits = adaptLimits(limits, slots, counts, { keysMs, marksMs }, true);
    left = left.slice(slots.length);
  }
  return groups;
}

test.each([1, 20, 500])('on a local network, slots of %i keys are open for about 100 ms', (keys) => {
  const groups = groupsOf(even(keys), 0.2);
  expect(groups.flatMap(({ slots }) => slots)).toEqual(SLOTS);
  expect(Math.max(...groups.map(({ withKeys }) => withKeys))).toBeLessThanOrEqual(128);
  expect(Math.max(...groups.map(({ openMs }) => openMs))).toBeLessThan(120);
  expect(groups.length).toBeLessThan(keys === 500 ? 500 : 45);
});

test('on a slow network, a group is open for about ten round trips', () => {
  expect(Math.max(...groupsOf(even(20), 50).map(({ openMs }) => openMs))).toBeLessThan(11 * 50);
});

test('empty slots move in large groups', () => expect(groupsOf(new Map(), 0.2).length).toBeLessThan(8));

test('a large slot moves alone', () => {
  const groups = groupsOf(even(5).set(2000, 300_000), 0.2);
  expect(groups.find(({ slots }) => slots.includes(2000)).slots).toEqual([2000]);
});

test('a new primary first takes a small slot', () => {
  expect(firstSlotOf(SLOTS, even(5))).toBe(0);
  expect(firstSlotOf(SLOTS, even(5).set(0, 300_000))).toBe(1);
  expect(firstSlotOf(SLOTS, even(5000).set(7, 1000))).toBe(7);
});
