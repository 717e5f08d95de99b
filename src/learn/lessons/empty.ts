/**
 * A lesson in which a primary without persistence restarts empty before any node detects the failure. Redis loses the
 * data in this case, and the final exercise reproduces that loss.
 */
import type { Lesson } from './lesson.js';
import { correct, incorrect, wasKilled } from './checks.js';
import {
  inFlight,
  isServingPrimary,
  kill,
  lastReplyIs,
  nodeOf,
  start,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';

export const EMPTY: Lesson = {
  name: 'empty',
  title: 'A primary restarts empty',
  summary: 'A primary restarts without its data. Its replica refuses to sync with it and takes over.',
  terms: [
    { term: 'persistence', definition: 'Saving the data to disk, as an RDB snapshot or an append-only file.' },
    { term: 'full sync', definition: 'A replica replaces all its data with a copy of the primary’s data.' },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: '7001 and its replica 7004 hold three keys, in memory only.',
      detail: 'Persistence is off, so a restart erases a node’s data.',
      focus: ['7001', '7004'],
      key: '{tea}:white',
      facts: ['keys'],
      actions: ['green 3', 'black 5', 'white 8'].map((tea) => visit('7001', `SET {tea}:${tea}`)),
      ...until((snapshot) => nodeOf(snapshot, '7004').keys === 3 && lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: '7001 crashes and restarts at once, without its keys.',
      detail: 'No node had time to mark it PFAIL, so it is still the primary.',
      focus: ['7001', '7004'],
      facts: ['keys'],
      actions: [kill('7001'), start('7001')],
      ...until((snapshot) => nodeOf(snapshot, '7001').role === 'primary' && nodeOf(snapshot, '7001').keys === 0, 1000),
    },
    {
      leadIn: '7004 reconnects and finds that its primary is empty.',
      text: '7004 refuses to copy the empty primary and requests votes.',
      detail: 'A full sync would erase the last copy. A Redis 7.0 replica does sync here, and loses the data.',
      focus: ['7004', '7001'],
      facts: ['keys'],
      actions: [],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 6000),
      shows: inFlight(({ look }) => look === 'vote-request'),
    },
    {
      leadIn: '7004 is promoted, and 7001 becomes its replica.',
      text: '7004 is promoted, and 7001 gets its keys back.',
      detail: 'The primaries, including 7001, voted for 7004.',
      focus: ['7004', '7001'],
      facts: ['keys'],
      actions: [],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys === 3, 6000),
    },
  ],
  question: {
    text: 'Reproduce what Redis 7.0 does: make both nodes lose the three keys with one restart.',
    given: 'CONFIG SET cluster-replica-no-failover yes keeps a node from taking over.',
    hint: 'Enter CONFIG SET cluster-replica-no-failover yes on the replica. Then kill and start its primary.',
    goal: 'one restart that leaves both 7001 and 7004 empty',
    check(attempt) {
      const { history, now } = attempt;
      if (wasKilled(attempt, '7001')) return incorrect('7001 is the replica, and it must keep running.');
      if (isServingPrimary(now, '7001')) return incorrect('7001 took over and saved the keys.');
      const isEmpty = (name: string): boolean => nodeOf(now, name).life === 'runs' && nodeOf(now, name).keys === 0;
      if (!isEmpty('7001') || !isEmpty('7004')) return null;
      if (!history.kills.some(({ name, before }) => name === '7004' && nodeOf(before, name).keys > 0))
        return incorrect('The keys are gone, but no restart erased them.');
      return correct('The replica copied the empty primary. Replication does not replace persistence.');
    },
    solution: () => [type('7001', 'CONFIG SET cluster-replica-no-failover yes'), kill('7004'), start('7004')],
  },
};
