/** The optional fields of a scenario: the slot split, sentinels and the proxy. */
import { expect, test } from 'vitest';
import { THREE_PRIMARIES } from '../../../src/learn/lessons/helpers.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { validateScenario } from '../../../src/learn/playback/bounds.js';
import { linkOf, readLink } from '../../../src/learn/playback/link.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import type { Scenario } from '../../../src/learn/playback/types.js';

const BASE: Scenario = { ...THREE_PRIMARIES, lesson: null, steps: [] };

function lastSlotsOf(link: string): number[] {
  const read = readLink(link);
  if ('wrong' in read) throw new Error(read.wrong);
  const { nodes } = new Playback(read.scenario, { lessons: [], lua: null }).view(0).picture;
  return nodes.flatMap(({ slots }) => slots.map(([, last]) => last));
}

test('a new link splits the slots as redis-cli does, and an old link keeps its split', () => {
  expect(lastSlotsOf(linkOf(BASE, 0))).toEqual([5460, 10_922, 16_383]);
  expect(lastSlotsOf('v1/seed=1/primaries=3/atMs=0')).toEqual([5460, 10_921, 16_383]);
});

test.each(LESSONS)('the link of lesson $name restores its scenario', ({ name, setup }) => {
  const scenario = { ...setup, lesson: name, steps: [] };
  expect(readLink(linkOf(scenario, 5))).toStrictEqual({ scenario, atMs: 5 });
});

test.each<[Partial<Scenario>, string]>([
  [{ sentinels: 3 }, 'must have one primary'],
  [{ primaries: 1, sentinels: 3, proxy: true }, 'no proxy'],
  [{ primaries: 1, sentinels: 3, clients: 1 }, 'clients need a cluster'],
  [{ primaries: 1, sentinels: 30 }, 'not 31'],
  [{ primaries: 0, loners: 1, proxy: true }, 'a proxy needs a cluster'],
])('a scenario with %j is refused', (change, reason) => {
  expect(validateScenario({ ...BASE, ...change }, [])).toContain(reason);
});
