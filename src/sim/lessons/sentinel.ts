/** A lesson on a failover by Sentinel. Each scene names the corresponding step of a cluster's failover. */
import type { NodeSnapshot, Snapshot } from '../playback/types.js';
import { correct, incorrect } from './checks.js';
import { FIXED_DURATION, kill, nodeOf, start, THREE_PRIMARIES, until, visit } from './helpers.js';
import type { Lesson } from './lesson.js';

const SENTINELS = ['26379', '26380', '26381'];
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
      actions: [visit('6379', 'SET moon full')],
      ...FIXED_DURATION,
    },
    {
      text: 'A client asks a sentinel for the address of the primary.',
      detail: 'The reply is 6379. In a cluster, the client would ask any node and follow MOVED.',
      focus: ['26379', '6379'],
      actions: [ASK_FOR_PRIMARY],
      ...FIXED_DURATION,
    },
    {
      text: '6379 is killed, and a sentinel marks it SDOWN.',
      detail:
        'Its PING has had no reply for 2.5 seconds. In a cluster, the nodes watch each other and call this PFAIL.',
      focus: ['6379'],
      actions: [kill('6379')],
      ...until(
        anySentinel(({ suspects, failed }) => [...suspects, ...failed].includes('6379')),
        6000,
      ),
    },
    {
      text: 'A quorum of two sentinels turns SDOWN into ODOWN.',
      detail: 'The sentinels ask each other. In a cluster, a majority of the primaries turns PFAIL into FAIL.',
      focus: SENTINELS,
      actions: [],
      ...until(
        anySentinel(({ failed }) => failed.includes('6379')),
        4000,
      ),
    },
    {
      text: 'The sentinels elect a leader, which promotes a replica.',
      detail: 'The leader sends REPLICAOF NO ONE. In a cluster, the replica requests the votes and promotes itself.',
      focus: [...SENTINELS, '6380', '6381'],
      actions: [],
      ...until((snapshot) => runningSentinels(snapshot).every(({ monitors }) => monitors !== '6379'), 15_000),
    },
    {
      text: 'The client asks again and gets the new primary.',
      detail: 'No server sends MOVED here. A client must ask a sentinel whenever it loses its connection.',
      focus: ['26379', '6380', '6381'],
      actions: [ASK_FOR_PRIMARY],
      ...FIXED_DURATION,
    },
    {
      text: '6379 restarts as a primary, until a sentinel demotes it.',
      detail: 'That takes several seconds. A cluster node learns from its first heartbeats that it was replaced.',
      focus: ['6379'],
      actions: [start('6379')],
      ...until((snapshot) => nodeOf(snapshot, '6379').keys === 1, 30_000),
    },
  ],
  question: {
    text: 'Kill the primary and as few sentinels as it takes to prevent a failover.',
    hint: 'Kill the sentinels first. Each step of a failover needs two of the three.',
    check({ now }) {
      const [primary, sentinels] = [primaryOf(now), runningSentinels(now)];
      if (sentinels.length === 0) return incorrect('You do not need to kill all three. Start one and try again.');
      if (sentinels.length > 1 && sentinels.some(({ failed }) => failed.length > 0))
        return incorrect('Two sentinels are a quorum, so a failover begins. Rewind and try again.');
      const isBlocked = sentinels.length === 1 && sentinels.every(({ suspects }) => suspects.includes(primary));
      if (!isBlocked || nodeOf(now, primary).life !== 'dead') return null;
      return correct('The last sentinel sees SDOWN but has no quorum, although both replicas are healthy.');
    },
    solution: (snapshot) => ['26380', '26381', primaryOf(snapshot)].map(kill),
  },
};
