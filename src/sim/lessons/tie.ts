/**
 * Two replicas ask for votes in one epoch, and split them. That is chance: about one seed in five has it. If other
 * dice take it away from this one, take the next that has it.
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
  title: 'An election without a winner',
  shows: 'Two replicas ask in the same epoch, and each gets one vote. The next epoch decides.',
  ground: { ...THREE, seed: 7, replicasEach: 2, conf: ['cluster-node-timeout 1000'] },
  scenes: [
    {
      text: '7001 has two replicas, 7004 and 7007. Both have all of its data.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: '7001 is killed. Both want to take its place. Each waits as long as chance says, so that they do not ask together.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...until(isTie, 5000),
    },
    {
      text: 'This time they did. 7002 has voted for one, 7003 for the other. Each candidate needs two votes, and has one.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: 'A primary votes once in an epoch. So nobody wins this one. Both wait, and one of them begins a new epoch.',
      deeds: [],
      ...until((picture) => HEIRS.some((name) => leads(picture, name)), 12_000),
    },
    {
      text: 'One was first this time, and got both votes. The other one follows it.',
      deeds: [],
      ...until((picture) => HEIRS.some((name) => HEIRS.some((heir) => nodeOf(picture, name).primary === heir)), 4000),
    },
  ],
  task: 'Kill the new primary as well. Can there be a tie again?',
};
