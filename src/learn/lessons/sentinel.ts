/** A lesson on a failover by Sentinel. sentinel-comparison.ts runs the same steps in a cluster. */
import type { NodeSnapshot, Snapshot } from '../playback/types.js';
import { correct, incorrect } from './checks.js';
import { after, FIXED_DURATION, kill, nodeOf, replicasOf, start, THREE_PRIMARIES, until, visit } from './helpers.js';
import type { Lesson } from './lesson.js';
import { SENTINEL_AND_CLUSTER } from './sentinel-comparison.js';

const ASK_FOR_PRIMARY = visit('26379', 'SENTINEL GET-MASTER-ADDR-BY-NAME mymaster');

function runningSentinels({ nodes }: Snapshot): NodeSnapshot[] {
  return nodes.filter(({ kind, life }) => kind === 'sentinel' && life !== 'dead');
}

/** Returns the primary according to the first running sentinel. */
function primaryOf(snapshot: Snapshot): string {
  return runningSentinels(snapshot)[0]?.monitors ?? '';
}

function anySentinel(condition: (sentinel: NodeSnapshot) => boolean): (snapshot: Snapshot) => boolean {
  return (snapshot) => runningSentinels(snapshot).some(condition);
}

export const SENTINEL: Lesson = {
  name: 'sentinel',
  title: 'Sentinel and Cluster',
  summary: 'Without cluster mode, separate sentinel processes detect a failure and promote a replica.',
  terms: [
    { term: 'sentinel', definition: 'A process that stores no keys. It monitors a primary and runs its failover.' },
    { term: 'SDOWN', definition: 'Subjectively down: one sentinel’s own view, like PFAIL in a cluster.' },
    { term: 'ODOWN', definition: 'Objectively down: a quorum of sentinels agrees, like FAIL in a cluster.' },
  ],
  // With this seed, the first election has a winner.
  setup: { ...THREE_PRIMARIES, seed: 3, primaries: 1, replicasEach: 2, sentinels: 3 },
  scenes: [
    {
      text: 'Without cluster mode, one primary holds all keys.',
      detail: 'There are no hash slots and no cluster bus. Three sentinels monitor 6379 and its two replicas.',
      focus: ['6379'],
      facts: ['keys', 'heartbeats'],
      actions: [visit('6379', 'SET moon full')],
      ...FIXED_DURATION,
    },
    {
      text: 'A client asks a sentinel for the address of the primary.',
      detail: 'The sentinel replies with 6379, and the client then connects to that server.',
      focus: ['26379', '6379'],
      actions: [ASK_FOR_PRIMARY],
      ...FIXED_DURATION,
    },
    {
      leadIn: '6379 is killed, and the sentinels wait for its reply.',
      text: '6379 stays silent, so a sentinel marks it SDOWN.',
      detail: 'The timeout for a PING is 2.5 seconds, like the node timeout of the cluster.',
      focus: ['6379'],
      facts: ['heartbeats'],
      actions: [kill('6379')],
      ...until(
        anySentinel(({ suspects, failed }) => [...suspects, ...failed].includes('6379')),
        6000,
      ),
    },
    {
      leadIn: 'The sentinels ask each other about 6379.',
      text: 'A quorum of two sentinels turns SDOWN into ODOWN.',
      detail: 'ODOWN allows a failover to begin. A separate vote then decides which sentinel leads it.',
      hidesVotes: true,
      focus: ['6379'],
      actions: [],
      ...until(
        anySentinel(({ failed }) => failed.includes('6379')),
        4000,
      ),
    },
    {
      leadIn: 'The sentinels elect a leader.',
      text: 'The elected sentinel promotes a replica.',
      detail: 'The leader sends it REPLICAOF NO ONE. The replicas take no part in the decision.',
      focus: [],
      actions: [],
      ...until((snapshot) => runningSentinels(snapshot).every(({ monitors }) => monitors !== '6379'), 15_000),
      shows: ({ nodes }) => nodes.some(({ role }) => role === 'primary'),
    },
    {
      leadIn: 'The client asks a sentinel again.',
      text: 'The client asks again and gets the new primary.',
      detail: 'No server sends MOVED here. A client must ask a sentinel whenever it loses its connection.',
      focus: ['26379'],
      actions: [ASK_FOR_PRIMARY],
      ...FIXED_DURATION,
      shows: after(200),
    },
    {
      leadIn: '6379 restarts and acts as a second primary.',
      text: 'Seconds later, a sentinel makes 6379 a replica.',
      detail: 'Until then, 6379 accepts writes that will be lost.',
      focus: ['6379'],
      isLong: true,
      actions: [start('6379')],
      ...until((snapshot) => nodeOf(snapshot, '6379').keys === 1, 30_000),
    },
  ],
  comparison: SENTINEL_AND_CLUSTER,
  question: {
    text: 'Kill the primary and as few sentinels as it takes to prevent a failover.',
    hint: 'Kill the sentinels first. Each step of a failover needs two of the three.',
    goal: 'a dead primary, and the fewest dead sentinels that prevent its failover',
    check(attempt) {
      const { now, history } = attempt;
      const [primary, sentinels] = [primaryOf(now), runningSentinels(now)];
      if (sentinels.length === 0) return incorrect('You do not need to kill all three sentinels.');
      if (history.turns.some(({ text }) => text.endsWith('as ODOWN')))
        return incorrect('Two sentinels are a quorum, so a failover has begun.');
      const isBlocked = sentinels.length === 1 && sentinels.every(({ suspects }) => suspects.includes(primary));
      if (!isBlocked || nodeOf(now, primary).life !== 'dead' || replicasOf(now, primary).length < 2) return null;
      return correct('The last sentinel sees SDOWN but has no quorum, although both replicas are healthy.');
    },
    solution: (snapshot) => ['26380', '26381', primaryOf(snapshot)].map(kill),
  },
};
