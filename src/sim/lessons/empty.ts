/**
 * A lesson in which a primary without persistence restarts empty before any node detects the failure. Redis loses the
 * data in this case, and the final exercise reproduces that loss.
 */
import type { Lesson } from './lesson.js';
import { isServingPrimary, nodeOf, THREE_PRIMARIES, until, visit, lastReplyIs } from './helpers.js';

export const EMPTY: Lesson = {
  name: 'empty',
  title: 'A primary restarts empty',
  summary: 'A primary restarts without its data. Its replica refuses to sync with it and takes over.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: '7001 stores three keys and replicates them to 7004. Persistence is off, so the keys exist only in memory.',
      actions: ['green 3', 'black 5', 'white 8'].map((tea) => visit('7001', `SET {tea}:${tea}`)),
      ...until((snapshot) => nodeOf(snapshot, '7004').keys === 3 && lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: '7001 crashes and restarts before any node marks it PFAIL. It is still a primary, but it has no keys.',
      actions: [
        { kind: 'kill', node: '7001' },
        { kind: 'start', node: '7001' },
      ],
      ...until((snapshot) => nodeOf(snapshot, '7001').role === 'primary' && nodeOf(snapshot, '7001').keys === 0, 1000),
    },
    {
      text: 'A full sync would erase the data on 7004. Instead, 7004 keeps its three keys and requests votes.',
      actions: [],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 6000),
    },
    {
      text: 'The primaries, including 7001, voted for 7004. 7001 becomes a replica of 7004 and gets its keys back.',
      actions: [],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys === 3, 6000),
    },
  ],
  task:
    'In Redis 7.0 the replica loses its data too. To see that, run CONFIG SET cluster-replica-no-failover yes on 7001. ' +
    'Then kill 7004 and restart it immediately. How many keys are left?',
};
