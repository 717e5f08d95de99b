/**
 * Shows how heartbeats propagate a new node and a change of slot ownership. The key `opal` is in slot 5, one of the
 * migrated slots.
 */
import type { Lesson } from './lesson.js';
import { GLANCE, owns, THREE, type, until } from './see.js';

export const GOSSIP: Lesson = {
  name: 'gossip',
  title: 'Heartbeats and gossip',
  shows: 'PING and PONG packets carry gossip: every node discovers a new node that met only one of them.',
  ground: { ...THREE, replicasEach: 1 },
  scenes: [
    {
      text: 'The nodes exchange heartbeats even without clients. One node sends a PING, and the other replies with a PONG.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: 'Pause and click a PING. Its header has the sender’s role, slots and epochs. Its gossip section describes other nodes.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: 'The new node 7007 meets only one node. The others discover it through gossip, one after another.',
      deeds: [{ kind: 'add' }],
      ...until(({ nodes }) => nodes.length === 7 && nodes.every(({ knows }) => knows.length === 6), 12_000),
    },
    {
      text: '7001 migrates slots 5 and 6 to 7007. At first, only these two nodes know about the change.',
      deeds: [{ kind: 'move', from: '7001', to: '7007', slots: [5, 6] }],
      ...until((picture) => owns(picture, '7007', 6) && !owns(picture, '7001', 6), 12_000),
    },
    {
      text: 'Every heartbeat from 7007 lists the slots that it owns. Each receiver updates its slot map.',
      deeds: [],
      ...GLANCE,
    },
    {
      text: '7003 took no part in the migration. It still redirects a request for opal, a key in slot 5, to 7007.',
      deeds: [type('7003', 'GET opal')],
      ...GLANCE,
    },
  ],
  task: 'Pause 7003 for one second, and then for four. When do the other nodes mark it PFAIL?',
};
