/**
 * Creates a cluster step by step, like `redis-cli --cluster create`. The machines have the addresses 10.0.0.1, 10.0.0.2
 * and so on.
 */
import type { Lesson } from './lesson.js';
import {
  allServe,
  replicates,
  FIXED_DURATION,
  nodeOf,
  THREE_PRIMARIES,
  type,
  until,
  visit,
  lastReplyIs,
} from './helpers.js';

export const MEETING: Lesson = {
  name: 'meeting',
  title: 'Creating a cluster',
  summary: 'Four nodes meet and form a cluster. Three divide the hash slots, and the fourth becomes a replica.',
  setup: { ...THREE_PRIMARIES, primaries: 0, loners: 4 },
  scenes: [
    {
      text: 'Four nodes are running, but they do not know each other. 7001 rejects a SET because no node owns a hash slot.',
      actions: [type('7001', 'SET city Rome')],
      ...FIXED_DURATION,
    },
    {
      text: 'CLUSTER MEET makes 7001 send a MEET packet to 7002. From then on, the two nodes exchange heartbeats.',
      actions: [type('7001', 'CLUSTER MEET 10.0.0.2 7002')],
      ...until((snapshot) => ['7001', '7002'].every((name) => nodeOf(snapshot, name).knows.length === 1), 3000),
    },
    {
      text: '7001 also meets 7003 and 7004. 7002 needs no command: it discovers them through gossip.',
      actions: [type('7001', 'CLUSTER MEET 10.0.0.3 7003'), type('7001', 'CLUSTER MEET 10.0.0.4 7004')],
      ...until(({ nodes }) => nodes.every(({ knows }) => knows.length === 3), 8000),
    },
    {
      text: 'Keys are divided into 16384 hash slots. Three nodes take a third each. Once every slot has an owner, the cluster is up.',
      actions: [
        type('7001', 'CLUSTER ADDSLOTSRANGE 0 5460'),
        type('7002', 'CLUSTER ADDSLOTSRANGE 5461 10922'),
        type('7003', 'CLUSTER ADDSLOTSRANGE 10923 16383'),
      ],
      ...until(allServe, 8000),
    },
    {
      text: '7004 has no slots. CLUSTER REPLICATE makes it a replica of 7001, so it keeps a copy of that node’s data.',
      actions: [type('7004', 'CLUSTER REPLICATE ‹7001›')],
      ...until((snapshot) => replicates(snapshot, '7004', '7001'), 3000),
    },
    {
      text: 'A client repeats the SET. 7001 redirects it to 7003, which owns the slot and stores the key.',
      actions: [visit('7001', 'SET city Rome')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 3000),
    },
  ],
  task: 'Kill 7001. Which node owns its slots when the cluster is up again?',
};
