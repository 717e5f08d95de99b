/**
 * Scenarios are untrusted input. An invalid scenario must be rejected with a message, and no sequence of actions may
 * crash a run.
 */
import { expect, it, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import type { Action, Scenario } from '../../../src/learn/playback/types.js';
import { seeds } from '../../support/tries.js';

const OPTIONS = { lessons: [], lua: null };
const SCENARIO: Scenario = {
  seed: 3,
  primaries: 3,
  replicasEach: 0,
  loners: 0,
  clients: 0,
  conf: [],
  lesson: null,
  steps: [],
};

test.each<[string, Partial<Scenario>]>([
  ['a run must have 1 to 30 nodes, not 2003', { loners: 2000 }],
  ['the seed and the numbers of nodes and clients must be non-negative integers', { primaries: Number.NaN }],
  ['there is no lesson "magic"', { lesson: 'magic' }],
  ['"port 1" cannot be set in the lab', { conf: ['port 1'] }],
  [
    'actions must be in chronological order and within the first hour',
    { steps: [{ atMs: 1e9, action: { kind: 'add' } }] },
  ],
])('an invalid scenario is rejected with the message "%s"', (text, change) => {
  expect(() => new Playback({ ...SCENARIO, ...change }, OPTIONS)).toThrow(text);
});

test('a scenario with an invalid directive value is rejected with the error from the config parser', () => {
  expect(() => new Playback({ ...SCENARIO, conf: ['cluster-node-timeout soon'] }, OPTIONS)).toThrow('argument couldn');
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

function randomAction(random: Random): Action {
  const [node, other] = [String(7001 + random.below(5)), String(7001 + random.below(5))];
  return random.pick<Action>([
    { kind: 'kill', node },
    { kind: 'start', node },
    { kind: 'pause', node },
    { kind: 'resume', node },
    { kind: 'cut', from: [node], to: [other] },
    { kind: 'mend', from: [node], to: [other] },
    { kind: 'delay', from: node, to: other, ms: random.below(900) },
    { kind: 'lose', from: node, to: other, share: random.next() },
    { kind: 'clock', node, byMs: random.below(9000) - 4500 },
    { kind: 'disk', node, isFull: random.chance(0.5) },
    { kind: 'add' },
    { kind: 'move', from: node, to: other, slots: [0, random.below(300)] },
    { kind: 'failover', node, how: random.pick(['PLAIN', 'FORCE', 'TAKEOVER']) },
    { kind: 'type', node, line: random.pick(LINES) },
    { kind: 'clients', count: random.below(4) },
    { kind: 'visit', node, line: random.pick(LINES) },
  ]);
}

it.each(seeds(4))('replaying random actions produces the same state as the interactive session (seed %i)', (seed) => {
  const random = new Random(seed, 77);
  const playback = new Playback({ ...SCENARIO, seed, clients: 2 }, OPTIONS);
  let scenario = SCENARIO;
  for (let i = 0, atMs = 0; i < 25; i++, atMs += random.below(500)) {
    scenario = playback.act(atMs, randomAction(random));
    playback.view(atMs + random.below(300));
  }
  const end = 9000;
  const live = playback.view(end).picture;
  const again = new Playback(scenario, OPTIONS);
  expect(again.view(end).picture).toEqual(live);
  expect(again.checksum(end)).toBe(playback.checksum(end));
  expect(again.view(end).marks.filter(({ text }) => text.includes('undefined'))).toEqual([]);
});
