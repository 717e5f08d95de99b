/** A lesson in which two replicas request votes in the same epoch and each gets half of the votes. */
import type { Snapshot } from '../playback/types.js';
import type { Lesson } from './lesson.js';
import { correct, electedAfter, incorrect, standingKills } from './checks.js';
import {
  after,
  FIXED_DURATION,
  inFlight,
  isServingPrimary,
  kill,
  nodeOf,
  replicasOf,
  THREE_PRIMARIES,
  until,
} from './helpers.js';

const CANDIDATES = ['7004', '7007'] as const;
/**
 * Few runs split the vote, and the time of the kill selects one that does. The seed cannot, because existing links
 * contain it. If a change to the traffic removes the tie, the lesson's test prints a new value.
 */
const KILL_AT_MS = 800;

function isTie(snapshot: Snapshot): boolean {
  const [one, other] = CANDIDATES.map((name) => nodeOf(snapshot, name).election);
  return one != null && other != null && one.epoch === other.epoch && one.votes === 1 && other.votes === 1;
}

export const TIE: Lesson = {
  name: 'tie',
  title: 'A split vote',
  summary: 'Two replicas request votes in the same epoch and get one vote each. A new election picks the winner.',
  terms: [
    { term: 'split vote', definition: 'An election in which no replica gets a majority.' },
    { term: 'epoch', definition: 'The number of an election. A primary votes at most once in each epoch.' },
  ],
  setup: { ...THREE_PRIMARIES, seed: 7, replicasEach: 2, conf: ['cluster-node-timeout 1000'] },
  scenes: [
    {
      text: '7001 has two replicas, 7004 and 7007.',
      detail: 'Both are fully in sync, so either could replace it.',
      focus: ['7001', '7004', '7007'],
      facts: ['offset'],
      actions: [],
      ...FIXED_DURATION,
      until: after(KILL_AT_MS),
      withinMs: KILL_AT_MS,
    },
    {
      leadIn: '7001 is killed, and the others wait for its PONG.',
      text: '7001 has failed, and both replicas want to replace it.',
      detail: 'Each waits for a random delay, which usually keeps their requests apart.',
      focus: ['7004', '7007'],
      actions: [kill('7001')],
      ...until(isTie, 5000),
      shows: (snapshot) =>
        CANDIDATES.every((name) => nodeOf(snapshot, name).timers?.some(({ kind }) => kind === 'election-delay')),
    },
    {
      text: 'A split vote: each replica gets one vote, but needs two.',
      detail: 'The requests overlapped. 7002 voted for one replica, and 7003 voted for the other.',
      focus: ['7004', '7007'],
      facts: ['currentEpoch'],
      actions: [],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'Nobody wins, so the election times out.',
      text: 'A replica tries again in a new epoch.',
      detail: 'A primary votes only once per epoch. Two replicas can therefore never both win.',
      focus: ['7004', '7007'],
      facts: ['currentEpoch'],
      isLong: true,
      actions: [],
      ...until((snapshot) => CANDIDATES.some((name) => isServingPrimary(snapshot, name)), 12_000),
      shows: inFlight(({ look }) => look === 'vote-request'),
    },
    {
      leadIn: 'This time, one replica gets both votes.',
      text: 'The winner is promoted, and the other replica follows it.',
      detail: 'It asked first, so both primaries voted for it.',
      focus: ['7004', '7007'],
      actions: [],
      ...until(
        (snapshot) =>
          CANDIDATES.some((name) => CANDIDATES.some((candidate) => nodeOf(snapshot, name).primary === candidate)),
        4000,
      ),
      shows: after(90),
    },
  ],
  question: {
    text: 'Kill one node to cause an election that cannot end in a split vote.',
    hint: 'A split vote needs two candidates. Count the running replicas of each primary.',
    goal: 'one kill that starts an election with a single candidate',
    check(attempt) {
      const [only, another] = standingKills(attempt);
      if (only === undefined) return null;
      if (another !== undefined) return incorrect(`Both ${only.name} and ${another.name} are down.`);
      const { length } = replicasOf(only.before, only.name);
      if (length === 0) return incorrect(`${only.name} has no replica to elect.`);
      if (length > 1) return incorrect(`${only.name} has several replicas, which can split the vote.`);
      const winner = electedAfter(only, attempt);
      return winner === undefined ? null : correct(`${winner} was the only candidate, so it got every vote.`);
    },
    solution: (snapshot) => CANDIDATES.filter((name) => isServingPrimary(snapshot, name)).map(kill),
  },
};
