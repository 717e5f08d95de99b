/**
 * A lesson in which a primary fails and its replica is elected. One scene ends when the replica requests votes, so that
 * the student sees the requests in flight.
 */
import type { Lesson } from './lesson.js';
import {
  allServe,
  replicates,
  FIXED_DURATION,
  isServingPrimary,
  nodeOf,
  THREE_PRIMARIES,
  until,
  visit,
} from './helpers.js';

export const ELECTION: Lesson = {
  name: 'election',
  title: 'An election',
  summary: 'A primary fails. Its replica requests votes from the other primaries and is promoted.',
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 2 },
  scenes: [
    {
      text: 'Two clients are writing. A third client sets user:1 on 7002, which replicates the write to its replica, 7005.',
      actions: [visit('7002', 'SET user:1 Ada')],
      ...FIXED_DURATION,
    },
    {
      text: '7002 is killed and stops replying to pings. When two of the three primaries report the failure, 7002 is marked FAIL.',
      actions: [{ kind: 'kill', node: '7002' }],
      ...until((snapshot) => nodeOf(snapshot, '7005').failed.includes('7002'), 8000),
    },
    {
      text: '7005 prepares to replace its primary. It first waits for a short random delay.',
      actions: [],
      ...until((snapshot) => nodeOf(snapshot, '7005').election !== null || isServingPrimary(snapshot, '7005'), 4000),
    },
    {
      text: '7005 increments the current epoch and requests votes. Only primaries vote, and the quorum is two of three.',
      actions: [],
      ...until((snapshot) => isServingPrimary(snapshot, '7005'), 3000),
    },
    {
      text: '7001 and 7003 granted their votes. 7005 announces that it is the new primary, and the clients switch to it.',
      actions: [],
      ...until(allServe, 4000),
    },
    {
      text: '7002 restarts and claims its old slots. It learns that 7005 has a higher config epoch and becomes its replica.',
      actions: [{ kind: 'start', node: '7002' }],
      ...until((snapshot) => replicates(snapshot, '7002', '7005') && nodeOf(snapshot, '7002').keys > 0, 6000),
    },
  ],
  task: 'Kill 7005. Which node takes over, and in which epoch?',
};
