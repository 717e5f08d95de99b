/**
 * A replica that is not needed where it is moves to a primary that has none. Which one moves is chance or rank, so the
 * texts do not name it.
 */
import type { NodePicture, Picture } from '../playback/terms.js';
import type { Lesson } from './lesson.js';
import { allServe, nodeOf, THREE, until, visit } from './see.js';

const DYING = ['7004', '7007'] as const;

function replicasOf({ nodes }: Picture, primary: string): NodePicture[] {
  return nodes.filter((node) => node.life === 'runs' && node.primary === primary);
}

export const SPARE: Lesson = {
  name: 'spare',
  title: 'A replica changes sides',
  shows: 'A primary that has lost its replicas gets one from a primary that has two.',
  ground: { ...THREE, replicasEach: 2 },
  scenes: [
    {
      text: 'Each primary has two replicas. 7001 keeps a key, and 7004 and 7007 have copies of it.',
      deeds: [visit('7001', 'SET moon full')],
      ...until((picture) => DYING.every((name) => nodeOf(picture, name).keys === 1), 3000),
    },
    {
      text: 'Both replicas of 7001 are killed. 7001 goes on. But nobody else has its data now.',
      deeds: DYING.map((node) => ({ kind: 'kill', node })),
      ...until((picture) => DYING.every((name) => nodeOf(picture, '7001').failed.includes(name)), 8000),
    },
    {
      text: 'The other primaries have two replicas each, and need one. After five seconds one of these moves to 7001.',
      deeds: [],
      ...until((picture) => replicasOf(picture, '7001').length > 0, 12_000),
    },
    {
      text: 'It throws its old data away, and copies that of 7001.',
      deeds: [],
      ...until((picture) => replicasOf(picture, '7001').some(({ keys }) => keys === 1), 6000),
    },
    {
      text: 'Now 7001 is killed, too. Its new replica takes its place, and nothing is lost.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...until((picture) => nodeOf(picture, '7002').failed.includes('7001') && allServe(picture), 12_000),
    },
  ],
  task: 'Start 7001, 7004 and 7007. Whom do they follow?',
};
