/**
 * A lesson on WAIT, which reports how many replicas have a write. A failover then shows why that number matters. Only
 * the link to the replica is cut, so the primary is not marked FAIL before it is killed.
 */
import type { Lesson } from './lesson.js';
import { FIXED_DURATION, isServingPrimary, THREE_PRIMARIES, type, until, visit } from './helpers.js';

export const WAIT: Lesson = {
  name: 'wait',
  title: 'Asynchronous replication and WAIT',
  summary: 'OK means that the primary has applied a write. WAIT reports how many replicas have acknowledged it.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: '7001 replies with OK without waiting for its replica. WAIT returns the number of replicas that have the write: 1.',
      actions: [type('7001', 'SET moon full'), type('7001', 'WAIT 1 500')],
      ...FIXED_DURATION,
    },
    {
      text: 'The link from 7001 to its replica 7004 is cut. The next write still gets OK, but WAIT returns 0.',
      actions: [
        { kind: 'cut', from: ['7001'], to: ['7004'] },
        type('7001', 'SET moon new'),
        type('7001', 'WAIT 1 500'),
      ],
      ...FIXED_DURATION,
    },
    {
      text: '7001 is killed. 7004 is promoted with the data that it has received.',
      actions: [{ kind: 'kill', node: '7001' }],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 8000),
    },
    {
      text: 'GET moon returns “full”. The write that WAIT confirmed has survived, but the unconfirmed write is lost.',
      actions: [visit('7002', 'GET moon')],
      ...FIXED_DURATION,
    },
  ],
  task: 'Start 7001 and restore the link from 7001 to 7004. Then run SET and WAIT on 7004. What does WAIT return?',
};
