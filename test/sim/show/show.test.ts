/** Playback is deterministic, can be rewound, and diverges after an action in the past. */
import { expect, test } from 'vitest';
import { Show } from '../../../src/sim/playback/show.js';
import type { Plot } from '../../../src/sim/playback/terms.js';

const PLOT: Plot = { seed: 7, primaries: 3, replicasEach: 1, loners: 0, clients: 0, conf: [], lesson: null, steps: [] };
const PROPS = { lessons: [], lua: null };

test('a replayed scenario gives the same run as the interactive one', () => {
  const live = new Show(PLOT, PROPS);
  live.look(1500);
  live.act(1500, { kind: 'kill', node: '7002' });
  live.look(3000);
  const plot = live.act(3000, { kind: 'start', node: '7002' });
  const linked = new Show(JSON.parse(JSON.stringify(plot)), PROPS);
  expect(linked.look(5000)).toEqual({ ...live.look(5000), marks: expect.any(Array) });
  expect(linked.checksum(5000)).toBe(live.checksum(5000));
});

test('snapshots are the same when seeking forward and backward', () => {
  const show = new Show(PLOT, PROPS);
  const forth = [0, 333, 1000, 1050, 2500].map((atMs) => show.look(atMs).picture);
  const back = [2500, 1050, 1000, 333, 0].map((atMs) => show.look(atMs).picture);
  expect(back.reverse()).toEqual(forth);
  expect(forth.some(({ flights }) => flights.length > 0)).toBe(true);
});

test('an action in the past changes only the time after it', () => {
  const show = new Show(PLOT, PROPS);
  const [past, future] = [show.look(1000).picture, show.look(3000).picture];
  show.act(2000, { kind: 'kill', node: '7001' });
  expect(show.look(1000).picture).toEqual(past);
  const other = show.look(3000).picture;
  expect(other.nodes[0]?.life).toBe('dead');
  expect(other.flights).not.toEqual(future.flights);
});

test('the timeline records each step of a failover', () => {
  const show = new Show(PLOT, PROPS);
  show.act(1000, { kind: 'kill', node: '7002' });
  const { picture, marks } = show.look(9000);
  expect(picture.nodes[4]).toMatchObject({ name: '7005', role: 'primary', state: 'ok', slots: [[5461, 10_922 - 1]] });
  const turns = marks.filter(({ kind }) => kind === 'turn').map(({ who, text }) => `${who} ${text}`);
  expect(turns).toContain('7002 is down');
  expect(turns).toContain('7003 marks 7002 as PFAIL');
  expect(turns).toContain('7005 requests votes in epoch 7');
  expect(turns).toContain('7005 is elected primary in epoch 7');
});
