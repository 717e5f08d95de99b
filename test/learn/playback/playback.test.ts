/**
 * Tests that playback is deterministic, that it can be rewound, and that an action inserted in the past changes later
 * events.
 */
import { expect, test } from 'vitest';
import { Playback } from '../../../src/learn/playback/playback.js';
import type { Scenario } from '../../../src/learn/playback/types.js';

const SCENARIO: Scenario = {
  seed: 7,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 0,
  conf: [],
  lesson: null,
  steps: [],
};
const OPTIONS = { lessons: [], lua: null };

test('replaying a recorded scenario produces the same state as the interactive session', () => {
  const live = new Playback(SCENARIO, OPTIONS);
  live.view(1500);
  live.act(1500, { kind: 'kill', node: '7002' });
  live.view(3000);
  const scenario = live.act(3000, { kind: 'start', node: '7002' });
  const linked = new Playback(JSON.parse(JSON.stringify(scenario)), OPTIONS);
  expect(linked.view(5000)).toEqual({ ...live.view(5000), marks: expect.any(Array) });
  expect(linked.checksum(5000)).toBe(live.checksum(5000));
});

test('view() returns the same snapshots when seeking forward and backward', () => {
  const playback = new Playback(SCENARIO, OPTIONS);
  const forth = [0, 333, 1000, 1050, 2500].map((atMs) => playback.view(atMs).picture);
  const back = [2500, 1050, 1000, 333, 0].map((atMs) => playback.view(atMs).picture);
  expect(back.reverse()).toEqual(forth);
  expect(forth.some(({ flights }) => flights.length > 0)).toBe(true);
});

test('an action inserted in the past changes later snapshots but not earlier ones', () => {
  const playback = new Playback(SCENARIO, OPTIONS);
  const [past, future] = [playback.view(1000).picture, playback.view(3000).picture];
  playback.act(2000, { kind: 'kill', node: '7001' });
  expect(playback.view(1000).picture).toEqual(past);
  const other = playback.view(3000).picture;
  expect(other.nodes[0]?.life).toBe('dead');
  expect(other.flights).not.toEqual(future.flights);
});

test('the timeline records each step of a failover', () => {
  const playback = new Playback(SCENARIO, OPTIONS);
  playback.act(1000, { kind: 'kill', node: '7002' });
  const { picture, marks } = playback.view(9000);
  expect(picture.nodes[4]).toMatchObject({ name: '7005', role: 'primary', state: 'ok', slots: [[5461, 10_922 - 1]] });
  const turns = marks.filter(({ kind }) => kind === 'turn').map(({ who, text }) => `${who} ${text}`);
  expect(turns).toContain('7002 is down');
  expect(turns).toContain('7003 marks 7002 as PFAIL');
  expect(turns).toContain('7005 requests votes in epoch 7');
  expect(turns).toContain('7005 is elected primary in epoch 7');
});
