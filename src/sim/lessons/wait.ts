/**
 * WAIT reports how many replicas have a write, and a failover shows why that matters. Only the link to the replica is
 * cut, so the primary is not marked FAIL before it is killed.
 */
import type { Lesson } from './lesson.js';
import { GLANCE, leads, THREE, type, until, visit } from './see.js';

export const WAIT: Lesson = {
  name: 'wait',
  title: 'Asynchronous replication and WAIT',
  shows: 'OK means that the primary has a write. WAIT reports how many replicas have it too.',
  ground: { ...THREE, replicasEach: 1 },
  scenes: [
    {
      text: '7001 replies with OK without waiting for its replica. WAIT returns the number of replicas that have the write: 1.',
      deeds: [type('7001', 'SET moon full'), type('7001', 'WAIT 1 500')],
      ...GLANCE,
    },
    {
      text: 'The link from 7001 to its replica 7004 is cut. The next write still gets OK, but WAIT returns 0.',
      deeds: [{ kind: 'cut', from: ['7001'], to: ['7004'] }, type('7001', 'SET moon new'), type('7001', 'WAIT 1 500')],
      ...GLANCE,
    },
    {
      text: '7001 is killed. 7004 is promoted with the data that it has received.',
      deeds: [{ kind: 'kill', node: '7001' }],
      ...until((picture) => leads(picture, '7004'), 8000),
    },
    {
      text: 'GET moon returns “full”. The write that WAIT confirmed has survived, and the other one is lost.',
      deeds: [visit('7002', 'GET moon')],
      ...GLANCE,
    },
  ],
  task: 'Start 7001 and restore the link from 7001 to 7004. Then run SET and WAIT on 7004. What does WAIT return?',
};
