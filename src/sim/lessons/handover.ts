/**
 * A lesson on a manual failover that loses no writes while clients keep writing. The old primary is then stopped for
 * maintenance, which is the usual purpose of a manual failover.
 */
import type { Lesson } from './lesson.js';
import {
  allServe,
  replicates,
  FIXED_DURATION,
  isServingPrimary,
  nodeOf,
  THREE_PRIMARIES,
  type,
  until,
} from './helpers.js';

export const HANDOVER: Lesson = {
  name: 'handover',
  title: 'Manual failover',
  summary: 'CLUSTER FAILOVER swaps a primary and its replica while clients write, without losing a write.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 6 },
  scenes: [
    {
      text: 'Six clients are writing. 7001 must be stopped for maintenance, so its replica 7004 will take over first.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: '7004 receives CLUSTER FAILOVER and asks 7001 to pause writes. Once 7004 has caught up, it requests votes.',
      actions: [{ kind: 'failover', node: '7004', how: 'PLAIN' }],
      ...until((snapshot) => nodeOf(snapshot, '7004').election !== null || isServingPrimary(snapshot, '7004'), 5000),
    },
    {
      text: 'A client sends a SET to 7001. Writes are paused, so the client gets no reply yet.',
      actions: [type('7001', 'SET score 12')],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 5000),
    },
    {
      text: '7004 is promoted. 7001 becomes its replica and replies with MOVED, so the client can retry on 7004.',
      actions: [],
      ...until((snapshot) => replicates(snapshot, '7001', '7004') && allServe(snapshot), 5000),
    },
    {
      text: '7001 is stopped, and the cluster keeps serving. The client counters show no lost writes.',
      actions: [{ kind: 'kill', node: '7001' }],
      ...FIXED_DURATION,
    },
    {
      text: '7001 restarts after the maintenance and does a full sync from 7004.',
      actions: [{ kind: 'start', node: '7001' }],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys > 0, 6000),
    },
  ],
  task: 'Make 7001 the primary again with a manual failover. How many writes do the clients lose?',
};
