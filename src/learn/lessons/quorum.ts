/** The partition of the split brain lesson under `durability quorum`, beside the same run without it. */
import type { Mark } from '../playback/types.js';
import { correct, incorrect, reaches } from './checks.js';
import {
  after,
  FIXED_DURATION,
  isServingPrimary,
  join,
  kill,
  lastReplyIs,
  nodeOf,
  replicates,
  split,
  type,
  until,
  visit,
} from './helpers.js';
import type { Lesson, Measure, Scene } from './lesson.js';
import { MAJORITY, MINORITY, SPLIT_BRAIN } from './split-brain.js';

const ON_SCORE = { focus: ['7001', '7004'], key: 'score', facts: ['value'] } as const;

/** Each scene, and its headline in the run without the mode. */
const SCENES: readonly (Scene & { readonly without: string })[] = [
  {
    ...ON_SCORE,
    leadIn: 'The split brain lesson again, with durability quorum.',
    text: '7001 replies OK only when 7004 has the score too.',
    without: '7001 replies OK at once.',
    detail: 'With durability quorum, an experimental mode that Redis lacks, a reply waits for the whole in-sync set.',
    actions: [type('7001', 'SET score 10')],
    ...FIXED_DURATION,
    shows: after(900),
  },
  {
    ...ON_SCORE,
    text: 'A partition isolates 7001, and it withholds its replies.',
    without: '7001 replies OK to writes that will be lost.',
    detail: 'SET score 11 runs but gets no reply. 7001 cannot drop 7004 from the set without a majority of all nodes.',
    actions: [...split(MINORITY, MAJORITY), type('7001', 'SET score 11')],
    ...FIXED_DURATION,
  },
  {
    ...ON_SCORE,
    leadIn: '7004 asks all nodes for their votes.',
    text: 'The majority elects 7004, which has every acknowledged write.',
    without: 'The primaries elect 7004, which lacks those writes.',
    detail: 'A candidate must be in sync in the shard record, and needs four of six votes. 7001 gets only its own.',
    actions: [],
    ...until((snapshot) => isServingPrimary(snapshot, '7004'), 8000),
  },
  {
    ...ON_SCORE,
    leadIn: 'The partition heals.',
    text: '7001 follows 7004 and discards the unacknowledged 11.',
    without: '7001 discards acknowledged writes.',
    detail:
      '7001 closed the waiting connection, which means “outcome unknown”. An error reply would mean “not written”.',
    actions: join(MINORITY, MAJORITY),
    ...until((snapshot) => replicates(snapshot, '7001', '7004') && nodeOf(snapshot, '7001').value === '10', 12_000),
  },
  {
    ...ON_SCORE,
    leadIn: 'A client reads the score.',
    text: 'The score is 10, and no acknowledged write is lost.',
    without: 'The score is 10, although 11 was acknowledged.',
    detail: 'No client was ever told that the score is 11. Reads wait too, so none has seen it.',
    actions: [visit('7002', 'GET score')],
    until: after(3000),
    withinMs: 3100,
    shows: (snapshot, sinceMs) => sinceMs >= 1000 && lastReplyIs(snapshot, '"10"'),
  },
  {
    ...ON_SCORE,
    leadIn: 'The replica 7001 is paused.',
    text: 'The cost: a silent replica stalls its shard.',
    without: 'A silent replica delays nothing.',
    detail:
      'SET score 12 waits half a node timeout, until 7001 is out of the in-sync set. Normally a reply waits one round trip.',
    actions: [{ kind: 'pause', node: '7001' }, type('7004', 'SET score 12')],
    until: after(2500),
    withinMs: 2600,
  },
];

function replyTime(label: string, line: string): Measure {
  const of = (marks: readonly Mark[]): number | null => {
    const at = marks.findIndex(({ kind, text }) => kind === 'typed' && text === line);
    const reply = at < 0 ? undefined : marks.slice(at).find(({ kind }) => kind === 'answer');
    return reply === undefined ? null : reply.atMs - marks[at]!.atMs;
  };
  return { label, unit: 'ms', of };
}

export const QUORUM: Lesson = {
  name: 'quorum',
  title: 'Keeping every write',
  summary: 'With sextet’s experimental durability quorum, replies take longer, and acknowledged writes survive.',
  terms: [
    { term: 'in-sync set', definition: 'The nodes of a shard that have every acknowledged write.' },
    { term: 'shard record', definition: 'A shard’s primary and in-sync set, as a majority of all nodes stores them.' },
  ],
  setup: { ...SPLIT_BRAIN.setup, conf: ['durability quorum'] },
  scenes: SCENES,
  comparison: {
    title: 'Quorum',
    counterpart: {
      ...SPLIT_BRAIN,
      title: 'Default',
      scenes: SCENES.map(({ without, leadIn, detail, ...scene }) => ({ ...scene, text: without })),
    },
    measures: [
      {
        label: 'Reports of lost writes',
        unit: 'count',
        of: (marks) => marks.filter(({ kind }) => kind === 'loss').length,
      },
      replyTime('Reply to SET', 'SET score 10'),
      replyTime('With a silent replica', 'SET score 12'),
    ],
  },
  question: {
    text: 'Make the shard stop serving, with 7001 running and able to reach a majority.',
    hint: '7001 has left the in-sync set. Kill 7004 before you resume 7001.',
    goal: 'a shard without a primary, while 7001 runs and reaches a majority',
    check(attempt) {
      const { now } = attempt;
      const replica = nodeOf(now, '7001');
      if (replica.life === 'dead') return incorrect('7001 is down.');
      if (replica.life === 'paused') return null;
      if (replica.role === 'primary') return incorrect('7001 has become the primary.');
      // After its pause, 7001 can have an old record.
      const [record] = now.nodes
        .flatMap(({ records = [] }) => records.filter(({ shard }) => shard === replica.shard))
        .sort((a, b) => b.term - a.term || b.version - a.version);
      if (record?.inSync.includes('7001'))
        return incorrect('7001 has caught up with 7004 and rejoined the in-sync set, so it can be elected.');
      const reached = now.nodes.filter(({ name }) => reaches(now, '7001', name)).map(({ name }) => name);
      if (reached.includes('7004') || reached.length <= now.nodes.length / 2) return null;
      if (!replica.failed.includes('7004') || replica.election !== null) return null;
      return correct(
        '7001 is not in the in-sync set, so it cannot be elected. The shard stops rather than lose a write.',
      );
    },
    solution: () => [kill('7004'), { kind: 'resume', node: '7001' }],
  },
};
