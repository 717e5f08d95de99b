/**
 * A lesson on replica migration, in which a spare replica moves to an orphaned primary. The scene texts do not name the
 * replica, because the choice depends on the random node IDs.
 */
import type { Lesson } from './lesson.js';
import { correct, errorCode, incorrect, lastCommand } from './checks.js';
import { after, allServe, kill, nodeOf, owns, replicasOf, THREE_PRIMARIES, type, until, visit } from './helpers.js';

const KILLED_REPLICAS = ['7004', '7007'] as const;

export const SPARE: Lesson = {
  name: 'spare',
  title: 'Replica migration',
  summary: 'A primary that has lost its replicas receives a spare replica from a primary that has two.',
  terms: [
    { term: 'orphaned', definition: 'A primary is orphaned when it has no working replica.' },
    { term: 'replica migration', definition: 'A spare replica leaves its primary and replicates an orphaned one.' },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 2 },
  scenes: [
    {
      text: 'Each primary has two replicas.',
      detail: '7001 stores a key and replicates it to 7004 and 7007.',
      focus: ['7001', '7004', '7007'],
      key: 'moon',
      facts: ['value'],
      actions: [visit('7001', 'SET moon full')],
      ...until((snapshot) => KILLED_REPLICAS.every((name) => nodeOf(snapshot, name).keys === 1), 3000),
    },
    {
      text: 'Both replicas of 7001 are killed, so it is orphaned.',
      detail: '7001 keeps serving, but it has the only copy of its data.',
      focus: ['7001', '7004', '7007'],
      key: 'moon',
      facts: ['value'],
      actions: KILLED_REPLICAS.map(kill),
      ...until((snapshot) => KILLED_REPLICAS.every((name) => nodeOf(snapshot, '7001').failed.includes(name)), 8000),
      shows: after(200),
    },
    {
      leadIn: 'The other shards notice that 7001 has no replica.',
      text: 'Replica migration: a spare replica moves to 7001.',
      detail: 'The other primaries have two replicas each and need only one. The move starts after five seconds.',
      focus: ['7001'],
      isLong: true,
      actions: [],
      ...until((snapshot) => replicasOf(snapshot, '7001').length > 0, 12_000),
    },
    {
      text: 'The new replica copies the data of 7001.',
      detail: 'It discards the data of its old primary and does a full sync.',
      focus: ['7001'],
      key: 'moon',
      facts: ['value'],
      actions: [],
      ...until((snapshot) => replicasOf(snapshot, '7001').some(({ keys }) => keys === 1), 6000),
    },
    {
      leadIn: '7001 is killed too.',
      text: 'The replica that migrated is promoted, so no data is lost.',
      detail: 'Without replica migration, the slots of 7001 would now be offline.',
      focus: [],
      key: 'moon',
      facts: ['value'],
      actions: [kill('7001')],
      ...until((snapshot) => nodeOf(snapshot, '7002').failed.includes('7001') && allServe(snapshot), 12_000),
    },
  ],
  question: {
    text: 'Which node has the key moon now? Read it there, without a redirection.',
    hint: 'Find the replica that changed its shard, and enter GET moon in its console.',
    goal: 'a GET moon that returns the value without a redirection',
    check(attempt) {
      const get = lastCommand(attempt, /^get\s+["']?moon["']?$/i);
      if (get === undefined) return null;
      if (get.via === 'redirected') return incorrect('The client was redirected to another node.');
      if (errorCode(get) === 'MOVED') return incorrect(`${get.node} does not serve this key. Read its reply.`);
      if (!get.reply.startsWith('"')) return null;
      return correct('The key survived on a replica from another shard. Without replica migration, it would be lost.');
    },
    solution: (snapshot) =>
      snapshot.nodes.filter(({ name }) => owns(snapshot, name, 0)).map(({ name }) => type(name, 'GET moon')),
  },
};
