/**
 * Replica migration: a spare replica moves to an orphaned primary. The texts do not name the replica, because the
 * choice depends on the random node IDs.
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
  title: 'Replica migration',
  shows: 'A primary that has lost its replicas gets one from a primary that has two.',
  ground: { ...THREE, replicasEach: 2 },
  scenes: [
    {
      text: 'Each primary has two replicas. 7001 stores a key and replicates it to 7004 and 7007.',
      deeds: [visit('7001', 'SET moon full')],
      ...until((picture) => DYING.every((name) => nodeOf(picture, name).keys === 1), 3000),
    },
    {
      text: 'Both replicas of 7001 are killed. 7001 keeps serving, but it is orphaned: it has the only copy of its data.',
      deeds: DYING.map((node) => ({ kind: 'kill', node })),
      ...until((picture) => DYING.every((name) => nodeOf(picture, '7001').failed.includes(name)), 8000),
    },
    {
      text: 'The other primaries have two replicas each and need only one. After five seconds, a spare replica migrates to 7001.',
      deeds: [],
      ...until((picture) => replicasOf(picture, '7001').length > 0, 12_000),
    },
    {
      text: 'The replica discards its old data and does a full sync from 7001.',
      deeds: [],
      ...until((picture) => replicasOf(picture, '7001').some(({ keys }) => keys === 1), 6000),
    },
    {
      text: '7001 is killed too. Its new replica is promoted, and no data is lost.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...until((picture) => nodeOf(picture, '7002').failed.includes('7001') && allServe(picture), 12_000),
    },
  ],
  task: 'Start 7001, 7004 and 7007. Which node do they replicate?',
};
