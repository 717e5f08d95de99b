/**
 * Two replicas request votes in the same epoch and split them. About one seed in five produces this. If a change to the
 * simulator removes the tie from this seed, use the next seed that has one.
 */
import type { Picture } from '../playback/terms.js';
import type { Lesson } from './lesson.js';
import { GLANCE, leads, nodeOf, THREE, until } from './see.js';

const HEIRS = ['7004', '7007'] as const;

function isTie(picture: Picture): boolean {
  const [one, other] = HEIRS.map((name) => nodeOf(picture, name).election);
  return one != null && other != null && one.epoch === other.epoch && one.votes === 1 && other.votes === 1;
}

export const TIE: Lesson = {
  name: 'tie',
  title: 'A split vote',
  shows: 'Two replicas request votes in the same epoch and get one each. The next epoch decides.',
  ground: { ...THREE, seed: 7, replicasEach: 2, conf: ['cluster-node-timeout 1000'] },
  scenes: [
    {
      text: '7001 has two replicas, 7004 and 7007. Both are fully in sync.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: '7001 is killed. Each replica waits for a random delay, which usually keeps them from requesting votes together.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...until(isTie, 5000),
    },
    {
      text: 'This time the requests overlap. 7002 voted for one replica and 7003 for the other, but the quorum is two.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: 'A primary votes only once per epoch, so this election has no winner. The replicas wait and retry in a new epoch.',
      deeds: [],
      ...until((picture) => HEIRS.some((name) => leads(picture, name)), 12_000),
    },
    {
      text: 'This time one replica was first and got both votes. The other one becomes its replica.',
      deeds: [],
      ...until((picture) => HEIRS.some((name) => HEIRS.some((heir) => nodeOf(picture, name).primary === heir)), 4000),
    },
  ],
  task: 'Kill the new primary too. Can the vote be split again?',
};
