/**
 * A lesson in which a primary fails and its replica is elected. One scene ends when the replica requests votes, so that
 * the student sees the requests in flight.
 */
import type { Lesson } from './lesson.js';
import { correct, electedAfter, incorrect, standingKills } from './checks.js';
import {
  after,
  allServe,
  FIXED_DURATION,
  isServingPrimary,
  kill,
  nodeOf,
  replicates,
  start,
  THREE_PRIMARIES,
  until,
  visit,
} from './helpers.js';

export const ELECTION: Lesson = {
  name: 'election',
  title: 'An election',
  summary: 'A primary fails. Its replica requests votes from the other primaries and is promoted.',
  terms: [
    { term: 'failover', definition: 'The promotion of a replica in place of its primary.' },
    { term: 'current epoch', definition: 'A cluster-wide counter. Every election uses a new value.' },
    {
      term: 'config epoch',
      definition: 'The version of a primary’s claim to its slots. The higher config epoch wins.',
    },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 2 },
  scenes: [
    {
      text: '7002 stores a key and replicates it to 7005.',
      detail: 'Two other clients keep writing in the background.',
      focus: ['7002', '7005'],
      key: 'user:1',
      facts: ['value'],
      actions: [visit('7002', 'SET user:1 Ada')],
      ...FIXED_DURATION,
      shows: after(900),
    },
    {
      leadIn: '7002 is killed, and the others wait for its PONG.',
      text: '7002 stays silent, so the other primaries mark it FAIL.',
      detail: 'Each first waits for the node timeout. FAIL needs a quorum: two of the three primaries.',
      focus: ['7002'],
      actions: [kill('7002')],
      ...until((snapshot) => nodeOf(snapshot, '7005').failed.includes('7002'), 8000),
    },
    {
      text: 'Its replica 7005 prepares a failover.',
      detail: 'It first waits for a short random delay, so that the FAIL message reaches every primary.',
      focus: ['7005'],
      actions: [],
      ...until((snapshot) => nodeOf(snapshot, '7005').election !== null || isServingPrimary(snapshot, '7005'), 4000),
      shows: after(200),
    },
    {
      text: '7005 asks the primaries for their votes.',
      detail: 'It increments the current epoch for this election. It needs a quorum of two votes.',
      focus: ['7005', '7001', '7003'],
      facts: ['currentEpoch'],
      actions: [],
      ...until((snapshot) => isServingPrimary(snapshot, '7005'), 3000),
      shows: after(30),
    },
    {
      text: '7005 wins and takes over the slots of 7002.',
      detail: 'The epoch of the election becomes its config epoch. The clients switch to 7005.',
      focus: ['7005'],
      facts: ['configEpoch'],
      actions: [],
      ...until(allServe, 4000),
      shows: after(50),
    },
    {
      leadIn: '7002 restarts and still claims its old slots.',
      text: '7002 gives way and becomes a replica of 7005.',
      detail: 'The claim of 7005 has the higher config epoch.',
      focus: ['7002', '7005'],
      facts: ['configEpoch'],
      actions: [start('7002')],
      ...until((snapshot) => replicates(snapshot, '7002', '7005') && nodeOf(snapshot, '7002').keys > 0, 6000),
    },
  ],
  question: {
    text: 'Kill one node so that 7002 is elected primary again.',
    hint: 'A replica starts an election only when its own primary is marked FAIL.',
    goal: 'one kill after which 7002 wins an election',
    check(attempt) {
      const kills = standingKills(attempt);
      const other = kills.find(({ name, before }) => !replicates(before, '7002', name));
      if (other !== undefined) return incorrect(`${other.name} is not the primary of 7002.`);
      const [only] = kills;
      if (only === undefined || electedAfter(only, attempt) !== '7002') return null;
      const [old, winner] = [nodeOf(only.before, only.name), nodeOf(attempt.now, '7002')];
      return correct(`7002 won. Its config epoch ${winner.configEpoch} beats the ${old.configEpoch} of ${old.name}.`);
    },
    solution: () => [kill('7005')],
  },
};
