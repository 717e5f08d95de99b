/**
 * A lesson in which a partitioned primary accepts writes until the node timeout and then loses them. The clients can
 * reach both sides of the partition, so they keep writing to the isolated primary as long as it replies with OK.
 */
import type { NodeSnapshot } from '../playback/types.js';
import type { Lesson } from './lesson.js';
import { correct, incorrect, reaches, standingKills } from './checks.js';
import {
  after,
  FIXED_DURATION,
  isServingPrimary,
  join,
  lastReplyIs,
  nodeOf,
  replicates,
  split,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';

const SHARD = ['7001', '7004'];
export const MINORITY = ['7001'];
export const MAJORITY = ['7002', '7003', '7004', '7005', '7006'];

export const SPLIT_BRAIN: Lesson = {
  name: 'split-brain',
  title: 'Split brain',
  summary: 'A partitioned primary accepts writes for a while. Those writes are lost when the partition heals.',
  terms: [
    { term: 'partition', definition: 'A network fault that separates groups of running nodes.' },
    { term: 'split brain', definition: 'A state in which two primaries claim the same slots.' },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 4 },
  scenes: [
    {
      text: 'The score is 10 on 7001 and on its replica 7004.',
      detail: 'Four other clients keep writing in the background.',
      focus: ['7001', '7004'],
      key: 'score',
      facts: ['value'],
      actions: [type('7001', 'SET score 10')],
      ...FIXED_DURATION,
      shows: after(900),
    },
    {
      text: 'A partition isolates 7001, but it still accepts writes.',
      detail: 'Clients can reach 7001, and it replies to SET score 11 with OK. 7004 never receives this write.',
      focus: ['7001', '7004'],
      key: 'score',
      facts: ['value'],
      actions: [...split(MINORITY, MAJORITY), type('7001', 'SET score 11')],
      ...until((snapshot) => nodeOf(snapshot, '7001').state === 'fail', 8000),
      shows: after(500),
    },
    {
      leadIn: '7001 stops accepting writes.',
      text: '7001 has stopped serving, and the majority elects 7004.',
      detail: 'After the node timeout, 7001 detects that it is in the minority and rejects SET score 12.',
      focus: ['7001', '7004'],
      key: 'score',
      facts: ['value'],
      actions: [type('7001', 'SET score 12')],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 8000),
    },
    {
      text: 'Split brain: 7001 and 7004 claim the same slots.',
      detail: 'Only 7004 serves them, and there the key score is still 10.',
      focus: ['7001', '7004'],
      key: 'score',
      facts: ['value', 'configEpoch'],
      actions: [type('7004', 'GET score')],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'The partition heals.',
      text: 'The higher config epoch wins, so 7001 steps down.',
      detail: '7001 becomes a replica of 7004 and discards its own data.',
      focus: ['7001', '7004'],
      facts: ['configEpoch'],
      actions: join(MINORITY, MAJORITY),
      ...until((snapshot) => replicates(snapshot, '7001', '7004'), 8000),
    },
    {
      leadIn: 'A client reads the score.',
      text: 'The score is 10: an acknowledged write is lost.',
      detail: 'Every write that 7001 accepted during the partition is gone, including those of the other clients.',
      focus: ['7001', '7004'],
      key: 'score',
      facts: ['value'],
      actions: [visit('7002', 'GET score')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, '"10"') && nodeOf(snapshot, '7001').value === '10',
    },
  ],
  question: {
    text: 'Partition the network so that 7004 is cut off and the majority cannot replace it.',
    hint: 'Drag a line across the diagram. The majority can only promote a replica that is on its side.',
    goal: 'a partition that leaves 7004 in a minority, with no node to replace it',
    check(attempt) {
      const { now } = attempt;
      if (standingKills(attempt).length > 0) return incorrect('Use a partition, and keep all nodes running.');
      if (!now.ways.some(({ isCut }) => isCut)) return null;
      if (isServingPrimary(now, '7001')) return incorrect('7001 was on the side of the majority, which elected it.');
      if (nodeOf(now, '7004').state === 'ok' || SHARD.some((name) => nodeOf(now, name).life !== 'runs')) return null;
      const hasLostShard = ({ name, failed }: NodeSnapshot): boolean =>
        isServingPrimary(now, name) && SHARD.every((node) => failed.includes(node) && !reaches(now, name, node));
      if (!now.nodes.some(hasLostShard)) return null;
      return correct('7004 and its replica are a minority, and the majority has no copy. No node serves their slots.');
    },
    solution: () => split(SHARD, ['7002', '7003', '7005', '7006']),
  },
};
