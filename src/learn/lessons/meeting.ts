/**
 * Creates a cluster step by step, like `redis-cli --cluster create`. The machines have the addresses 10.0.0.1, 10.0.0.2
 * and so on.
 */
import type { Lesson } from './lesson.js';
import { correct, electedAfter, incorrect, standingKills } from './checks.js';
import {
  after,
  allServe,
  FIXED_DURATION,
  kill,
  lastReplyIs,
  nodeOf,
  replicasOf,
  replicates,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';

export const MEETING: Lesson = {
  name: 'meeting',
  title: 'Creating a cluster',
  summary: 'Four nodes meet and form a cluster. Three divide the hash slots, and the fourth becomes a replica.',
  terms: [
    { term: 'cluster bus', definition: 'The connections over which the nodes of a cluster talk to each other.' },
    { term: 'primary', definition: 'A node that owns hash slots and accepts writes for them.' },
    { term: 'replica', definition: 'A node that keeps a copy of a primary’s data and can replace it.' },
  ],
  setup: { ...THREE_PRIMARIES, primaries: 0, loners: 4 },
  scenes: [
    {
      text: 'Four Redis nodes are running, but they are not a cluster yet.',
      detail:
        'Each is named after its port, and knows no other node. 7001 rejects a SET because no node owns a hash slot.',
      focus: ['7001'],
      actions: [type('7001', 'SET city Rome')],
      ...FIXED_DURATION,
    },
    {
      text: 'CLUSTER MEET introduces 7001 to 7002.',
      detail: 'From now on, the two nodes exchange heartbeats over the cluster bus.',
      focus: ['7001', '7002'],
      facts: ['knows', 'heartbeats'],
      actions: [type('7001', 'CLUSTER MEET 10.0.0.2 7002')],
      ...until((snapshot) => ['7001', '7002'].every((name) => nodeOf(snapshot, name).knows.length === 1), 3000),
    },
    {
      leadIn: '7001 also meets 7003 and 7004.',
      text: 'The news spreads, and every node knows the other three.',
      detail: '7002 needs no command: it discovers the new nodes through gossip.',
      focus: ['7001', '7002', '7003', '7004'],
      facts: ['knows', 'heartbeats'],
      actions: [type('7001', 'CLUSTER MEET 10.0.0.3 7003'), type('7001', 'CLUSTER MEET 10.0.0.4 7004')],
      ...until(({ nodes }) => nodes.every(({ knows }) => knows.length === 3), 8000),
    },
    {
      text: 'Three primaries take a third of the hash slots each.',
      detail:
        'Keys are divided into 16384 hash slots. Every slot now has a primary, so the cluster will be up in a moment.',
      focus: ['7001', '7002', '7003'],
      actions: [
        type('7001', 'CLUSTER ADDSLOTSRANGE 0 5460'),
        type('7002', 'CLUSTER ADDSLOTSRANGE 5461 10922'),
        type('7003', 'CLUSTER ADDSLOTSRANGE 10923 16383'),
      ],
      ...until(allServe, 8000),
      shows: after(500),
    },
    {
      text: '7004 becomes a replica of 7001.',
      detail: 'A replica owns no slots. It keeps a copy of the data of its primary.',
      focus: ['7004', '7001'],
      actions: [type('7004', 'CLUSTER REPLICATE ‹7001›')],
      ...until((snapshot) => replicates(snapshot, '7004', '7001'), 3000),
    },
    {
      leadIn: 'A client sends the SET to 7001 again.',
      text: 'The SET now works: 7001 redirects it to 7003.',
      detail: '7003 owns the hash slot of the key, so it stores the value.',
      focus: ['7001', '7003'],
      key: 'city',
      facts: ['keys'],
      actions: [visit('7001', 'SET city Rome')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 3000),
    },
  ],
  question: {
    text: 'Only one primary can fail without a permanent outage. Kill it.',
    hint: 'Click a node, then Kill. Look at which primary has a replica.',
    goal: 'the kill of a primary that the cluster survives',
    check(attempt) {
      const kills = standingKills(attempt);
      for (const { name, before } of kills) {
        if (nodeOf(before, name).role === 'replica') return incorrect(`${name} is a replica, not a primary.`);
        if (replicasOf(before, name).length === 0) return incorrect(`${name} has no replica to take its slots.`);
      }
      const [only] = kills;
      const promoted = only && electedAfter(only, attempt);
      if (!promoted) return null;
      return correct(`${only.name} was the only primary with a replica. ${promoted} has taken over its slots.`);
    },
    solution: () => [kill('7001')],
  },
};
