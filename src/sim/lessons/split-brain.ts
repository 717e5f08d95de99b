/**
 * A lesson in which a partitioned primary accepts writes until the node timeout and then loses them. The clients can
 * reach both sides of the partition, so they keep writing to the isolated primary as long as it replies with OK.
 */
import type { Lesson } from './lesson.js';
import {
  replicates,
  FIXED_DURATION,
  join,
  isServingPrimary,
  nodeOf,
  split,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';

const MINORITY = ['7001'];
const MAJORITY = ['7002', '7003', '7004', '7005', '7006'];

export const SPLIT_BRAIN: Lesson = {
  name: 'split-brain',
  title: 'Split brain',
  summary: 'A partitioned primary accepts writes for a while. Those writes are lost when the partition heals.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 4 },
  scenes: [
    {
      text: 'The score is 10. 7001 stores it and replicates it to 7004.',
      actions: [type('7001', 'SET score 10')],
      ...FIXED_DURATION,
    },
    {
      text: 'A partition separates 7001 from the other nodes, but not from the clients. 7001 still replies to SET score 11 with OK.',
      actions: [...split(MINORITY, MAJORITY), type('7001', 'SET score 11')],
      ...until((snapshot) => nodeOf(snapshot, '7001').state === 'fail', 8000),
    },
    {
      text: 'After the node timeout, 7001 detects that it is in the minority and rejects writes. The majority elects 7004.',
      actions: [type('7001', 'SET score 12')],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 8000),
    },
    {
      text: 'Two nodes now claim the same slots, but only 7004 serves them. 7004 never received SET score 11, so it returns 10.',
      actions: [type('7004', 'GET score')],
      ...FIXED_DURATION,
    },
    {
      text: 'The partition heals. 7004 has the higher config epoch, so 7001 becomes its replica and discards its own data.',
      actions: join(MINORITY, MAJORITY),
      ...until((snapshot) => replicates(snapshot, '7001', '7004'), 8000),
    },
    {
      text: 'The score is 10: SET score 11 was acknowledged but is lost. The client counters show other lost writes.',
      actions: [visit('7002', 'GET score')],
      ...FIXED_DURATION,
    },
  ],
  task: 'Partition 7001 and 7004 together from the other nodes. Which node accepts writes for their slots five seconds later?',
};
