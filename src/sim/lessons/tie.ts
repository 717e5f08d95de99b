/**
 * A lesson in which two replicas request votes in the same epoch and each gets half of the votes. About one seed in
 * five produces such a tie. If a simulator change removes the tie from this seed, use the next seed that produces a
 * tie.
 */
import type { Snapshot } from '../playback/types.js';
import type { Lesson } from './lesson.js';
import { FIXED_DURATION, isServingPrimary, nodeOf, THREE_PRIMARIES, until } from './helpers.js';

const CANDIDATES = ['7004', '7007'] as const;

function isTie(snapshot: Snapshot): boolean {
  const [one, other] = CANDIDATES.map((name) => nodeOf(snapshot, name).election);
  return one != null && other != null && one.epoch === other.epoch && one.votes === 1 && other.votes === 1;
}

export const TIE: Lesson = {
  name: 'tie',
  title: 'A split vote',
  summary: 'Two replicas request votes in the same epoch and get one vote each. A new election picks the winner.',
  setup: { ...THREE_PRIMARIES, seed: 7, replicasEach: 2, conf: ['cluster-node-timeout 1000'] },
  scenes: [
    {
      text: '7001 has two replicas, 7004 and 7007. Both are fully in sync.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: '7001 is killed. Each replica waits for a random delay, which usually keeps them from requesting votes at the same time.',
      actions: [{ kind: 'kill', node: '7001' }],
      ...until(isTie, 5000),
    },
    {
      text: 'This time the requests overlap. 7002 voted for one replica and 7003 for the other, but a replica needs two votes.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: 'A primary votes only once per epoch, so this election has no winner. The replicas wait and retry in a new epoch.',
      actions: [],
      ...until((snapshot) => CANDIDATES.some((name) => isServingPrimary(snapshot, name)), 12_000),
    },
    {
      text: 'This time one replica sent its request first and got both votes. The other replica now replicates the winner.',
      actions: [],
      ...until(
        (snapshot) =>
          CANDIDATES.some((name) => CANDIDATES.some((candidate) => nodeOf(snapshot, name).primary === candidate)),
        4000,
      ),
    },
  ],
  task: 'Kill the new primary too. Can the vote be split again?',
};
