/**
 * A lesson on replica migration, in which a spare replica moves to an orphaned primary. The scene texts do not name the
 * replica, because the choice depends on the random node IDs.
 */
import type { NodeSnapshot, Snapshot } from '../playback/types.js';
import type { Lesson } from './lesson.js';
import { allServe, nodeOf, THREE_PRIMARIES, until, visit } from './helpers.js';

const KILLED_REPLICAS = ['7004', '7007'] as const;

function replicasOf({ nodes }: Snapshot, primary: string): NodeSnapshot[] {
  return nodes.filter((node) => node.life === 'runs' && node.primary === primary);
}

export const SPARE: Lesson = {
  name: 'spare',
  title: 'Replica migration',
  summary: 'A primary that has lost its replicas receives a spare replica from a primary that has two.',
  setup: { ...THREE_PRIMARIES, replicasEach: 2 },
  scenes: [
    {
      text: 'Each primary has two replicas. 7001 stores a key and replicates it to 7004 and 7007.',
      actions: [visit('7001', 'SET moon full')],
      ...until((snapshot) => KILLED_REPLICAS.every((name) => nodeOf(snapshot, name).keys === 1), 3000),
    },
    {
      text: 'Both replicas of 7001 are killed. 7001 keeps serving, but it is orphaned: it has the only copy of its data.',
      actions: KILLED_REPLICAS.map((node) => ({ kind: 'kill', node })),
      ...until((snapshot) => KILLED_REPLICAS.every((name) => nodeOf(snapshot, '7001').failed.includes(name)), 8000),
    },
    {
      text: 'The other primaries have two replicas each and need only one. After five seconds, a spare replica migrates to 7001.',
      actions: [],
      ...until((snapshot) => replicasOf(snapshot, '7001').length > 0, 12_000),
    },
    {
      text: 'The replica discards its old data and does a full sync from 7001.',
      actions: [],
      ...until((snapshot) => replicasOf(snapshot, '7001').some(({ keys }) => keys === 1), 6000),
    },
    {
      text: '7001 is killed too. Its new replica is promoted, and no data is lost.',
      actions: [{ kind: 'kill', node: '7001' }],
      ...until((snapshot) => nodeOf(snapshot, '7002').failed.includes('7001') && allServe(snapshot), 12_000),
    },
  ],
  task: 'Start 7001, 7004 and 7007. Which node do they replicate?',
};
