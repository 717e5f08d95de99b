/** The steps of the Sentinel lesson in a cluster with the same timeout, and the durations that the lesson compares. */
import type { Mark } from '../playback/types.js';
import { ELECTION } from './election.js';
import {
  allServe,
  FIXED_DURATION,
  isServingPrimary,
  kill,
  replicates,
  start,
  THREE_PRIMARIES,
  until,
  visit,
} from './helpers.js';
import type { Comparison, Measure } from './lesson.js';

/** Measures the time from an action to the first state transition that follows it and matches. */
function duration(label: string, action: RegExp, transition: RegExp): Measure {
  const of = (marks: readonly Mark[]): number | null => {
    const from = marks.find(({ kind, text }) => kind === 'deed' && action.test(text));
    const to =
      from && marks.find(({ kind, text, atMs }) => kind === 'turn' && atMs >= from.atMs && transition.test(text));
    return from && to ? to.atMs - from.atMs : null;
  };
  return { label, unit: 'ms', of };
}

export const SENTINEL_AND_CLUSTER: Comparison = {
  title: 'Sentinel',
  measures: [
    duration('Kill to SDOWN or PFAIL', /killed/, /as (SDOWN|PFAIL)$/),
    duration('Kill to ODOWN or FAIL', /killed/, /as (ODOWN|FAIL)$/),
    duration('Kill to new primary', /killed/, /^is (now a|elected) primary/),
    duration('Restart to demotion', /started/, /^is now a replica/),
  ],
  counterpart: {
    ...ELECTION,
    title: 'Cluster',
    setup: { ...THREE_PRIMARIES, replicasEach: 1 },
    scenes: [
      {
        text: 'Each primary holds the keys of its own slots.',
        focus: ['7001'],
        facts: ['keys'],
        actions: [visit('7001', 'SET moon full')],
        ...FIXED_DURATION,
      },
      {
        text: 'A client asks any node and follows MOVED.',
        focus: ['7001'],
        actions: [visit('7002', 'GET moon')],
        ...FIXED_DURATION,
      },
      {
        text: 'The other nodes mark 7001 PFAIL.',
        focus: ['7001'],
        actions: [kill('7001')],
        ...until(({ nodes }) => nodes.some(({ suspects }) => suspects.includes('7001')), 6000),
      },
      {
        text: 'A majority of the primaries turns PFAIL into FAIL.',
        focus: ['7001'],
        actions: [],
        ...until(({ nodes }) => nodes.some(({ failed }) => failed.includes('7001')), 4000),
      },
      {
        text: 'The replica collects votes and promotes itself.',
        focus: ['7004'],
        actions: [],
        ...until((snapshot) => isServingPrimary(snapshot, '7004') && allServe(snapshot), 6000),
      },
      {
        text: 'MOVED now leads the client to 7004.',
        focus: ['7004'],
        actions: [visit('7002', 'GET moon')],
        ...FIXED_DURATION,
      },
      {
        text: '7001 steps down after its first heartbeats.',
        focus: ['7001'],
        actions: [start('7001')],
        ...until(
          (snapshot) =>
            replicates(snapshot, '7001', '7004') && snapshot.nodes.every(({ failed }) => failed.length === 0),
          6000,
        ),
      },
    ],
  },
};
