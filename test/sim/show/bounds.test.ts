/** Untrusted scenarios: an invalid one is rejected with a message, and no sequence of actions breaks a run. */
import { expect, it, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Show } from '../../../src/sim/playback/show.js';
import type { Deed, Plot } from '../../../src/sim/playback/terms.js';
import { seeds } from '../../support/tries.js';

const PROPS = { lessons: [], lua: null };
const PLOT: Plot = { seed: 3, primaries: 3, replicasEach: 0, loners: 0, clients: 0, conf: [], lesson: null, steps: [] };

test.each<[string, Partial<Plot>]>([
  ['a run must have 1 to 30 nodes, not 2003', { loners: 2000 }],
  ['the seed and the numbers of nodes and clients must be non-negative integers', { primaries: Number.NaN }],
  ['there is no lesson "magic"', { lesson: 'magic' }],
  ['"port 1" cannot be set in the lab', { conf: ['port 1'] }],
  ['actions must be in chronological order and within the first hour', { steps: [{ atMs: 1e9, deed: { kind: 'add' } }] }],
])('an invalid scenario is rejected: %s', (words, change) => {
  expect(() => new Show({ ...PLOT, ...change }, PROPS)).toThrow(words);
});

test('an invalid directive value is rejected with the error of the config parser', () => {
  expect(() => new Show({ ...PLOT, conf: ['cluster-node-timeout soon'] }, PROPS)).toThrow('argument couldn');
});

const LINES = [
  'SET a 1',
  'MULTI',
  'EXEC',
  'CLUSTER RESET HARD',
  'SHUTDOWN NOSAVE',
  'SUBSCRIBE x',
  'FLUSHALL',
  'GET "',
  '',
];

function drawDeed(dice: Random): Deed {
  const [node, other] = [String(7001 + dice.below(5)), String(7001 + dice.below(5))];
  return dice.pick<Deed>([
    { kind: 'kill', node },
    { kind: 'start', node },
    { kind: 'pause', node },
    { kind: 'resume', node },
    { kind: 'cut', from: [node], to: [other] },
    { kind: 'mend', from: [node], to: [other] },
    { kind: 'delay', from: node, to: other, ms: dice.below(900) },
    { kind: 'lose', from: node, to: other, share: dice.next() },
    { kind: 'clock', node, byMs: dice.below(9000) - 4500 },
    { kind: 'disk', node, isFull: dice.chance(0.5) },
    { kind: 'add' },
    { kind: 'move', from: node, to: other, slots: [0, dice.below(300)] },
    { kind: 'failover', node, how: dice.pick(['PLAIN', 'FORCE', 'TAKEOVER']) },
    { kind: 'type', node, line: dice.pick(LINES) },
    { kind: 'clients', count: dice.below(4) },
    { kind: 'visit', node, line: dice.pick(LINES) },
  ]);
}

it.each(seeds(4))('random actions with seed %i give the same run when replayed', (seed) => {
  const dice = new Random(seed, 77);
  const show = new Show({ ...PLOT, seed, clients: 2 }, PROPS);
  let plot = PLOT;
  for (let i = 0, atMs = 0; i < 25; i++, atMs += dice.below(500)) {
    plot = show.act(atMs, drawDeed(dice));
    show.look(atMs + dice.below(300));
  }
  const end = 9000;
  const live = show.look(end).picture;
  const again = new Show(plot, PROPS);
  expect(again.look(end).picture).toEqual(live);
  expect(again.checksum(end)).toBe(show.checksum(end));
  expect(again.look(end).marks.filter(({ text }) => text.includes('undefined'))).toEqual([]);
});
