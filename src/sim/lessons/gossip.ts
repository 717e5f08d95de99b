/**
 * Shows how heartbeats propagate a new node and a change of slot ownership. The key `opal` is in slot 5, one of the
 * migrated slots.
 */
import type { Lesson } from './lesson.js';
import { FIXED_DURATION, owns, THREE_PRIMARIES, type, until } from './helpers.js';

export const GOSSIP: Lesson = {
  name: 'gossip',
  title: 'Heartbeats and gossip',
  summary: 'PING and PONG packets carry gossip, so a new node that meets one member becomes known to all members.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: 'The nodes exchange heartbeats even without clients. One node sends a PING, and the other replies with a PONG.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: 'Pause and click a PING. Its header has the sender’s role, slots and epochs. Its gossip section describes other nodes.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: 'The new node 7007 meets only one node. The others discover it through gossip, one after another.',
      actions: [{ kind: 'add' }],
      ...until(({ nodes }) => nodes.length === 7 && nodes.every(({ knows }) => knows.length === 6), 12_000),
    },
    {
      text: '7001 migrates slots 5 and 6 to 7007. At first, only these two nodes know about the change.',
      actions: [{ kind: 'move', from: '7001', to: '7007', slots: [5, 6] }],
      ...until((snapshot) => owns(snapshot, '7007', 6) && !owns(snapshot, '7001', 6), 12_000),
    },
    {
      text: 'Every heartbeat from 7007 lists the slots that it owns. Each receiver updates its slot map.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: '7003 took no part in the migration. Even so, it redirects a request for the key “opal” (slot 5) to 7007.',
      actions: [type('7003', 'GET opal')],
      ...FIXED_DURATION,
    },
  ],
  task: 'Pause 7003 for one second, and then for four seconds. When do the other nodes mark it PFAIL?',
};
