/**
 * A manual failover while clients write, with no lost writes. The old primary is then stopped for maintenance, which is
 * the usual purpose of a manual failover.
 */
import type { Lesson } from './lesson.js';
import { allServe, follows, GLANCE, leads, nodeOf, THREE, type, until } from './see.js';

export const HANDOVER: Lesson = {
  name: 'handover',
  title: 'Manual failover',
  shows: 'CLUSTER FAILOVER swaps a primary and its replica while clients write, without losing a write.',
  ground: { ...THREE, replicasEach: 1, clients: 6 },
  scenes: [
    {
      text: 'Six clients are writing. 7001 must be stopped for maintenance, so its replica 7004 will take over first.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: '7004 receives CLUSTER FAILOVER and asks 7001 to pause writes. Once it has caught up with 7001, it requests votes.',
      deeds: [{ kind: 'failover', node: '7004', how: 'PLAIN' }],
      ...until((picture) => nodeOf(picture, '7004').election !== null || leads(picture, '7004'), 5000),
    },
    {
      text: 'A client sends a SET to 7001. Writes are paused, so the client gets no reply yet.',
      deeds: [type('7001', 'SET score 12')],
      ...until((picture) => leads(picture, '7004'), 5000),
    },
    {
      text: '7004 is promoted. 7001 becomes its replica and replies with MOVED, so the client can retry on 7004.',
      deeds: [],
      ...until((picture) => follows(picture, '7001', '7004') && allServe(picture), 5000),
    },
    {
      text: '7001 is stopped, and the cluster keeps serving. The client counters show no lost writes.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...GLANCE,
    },
    {
      text: '7001 restarts after the maintenance and does a full sync from 7004.',
      deeds: [{ kind: 'start', node: '7001' }],
      ...until((picture) => nodeOf(picture, '7001').keys > 0, 6000),
    },
  ],
  task: 'Make 7001 the primary again with a manual failover. How many writes do the clients lose?',
};
