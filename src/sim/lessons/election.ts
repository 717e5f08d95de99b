/**
 * A primary fails and its replica is elected. One scene ends when the replica requests votes, so that the requests are
 * visible in flight.
 */
import type { Lesson } from './lesson.js';
import { allServe, follows, GLANCE, leads, nodeOf, THREE, until, visit } from './see.js';

export const ELECTION: Lesson = {
  name: 'election',
  title: 'An election',
  shows: 'A primary fails. Its replica requests votes from the other primaries and is promoted.',
  ground: { ...THREE, replicasEach: 1, clients: 2 },
  scenes: [
    {
      text: 'Two clients are writing. A third sets user:1 on 7002, which replicates the write to its replica, 7005.',
      deeds: [visit('7002', 'SET user:1 Ada')],
      ...GLANCE,
    },
    {
      text: '7002 is killed and stops replying to pings. When two of the three primaries agree, it is marked FAIL.',
      deeds: [{ kind: 'kill', node: '7002' }],
      ...until((picture) => nodeOf(picture, '7005').failed.includes('7002'), 8000),
    },
    {
      text: '7005 prepares to replace its primary. It first waits for a short random delay.',
      deeds: [],
      ...until((picture) => nodeOf(picture, '7005').election !== null || leads(picture, '7005'), 4000),
    },
    {
      text: '7005 increments the current epoch and requests votes. Only primaries vote, and the quorum is two of three.',
      deeds: [],
      ...until((picture) => leads(picture, '7005'), 3000),
    },
    {
      text: '7001 and 7003 granted their votes. 7005 announces that it is the new primary, and the clients switch to it.',
      deeds: [],
      ...until(allServe, 4000),
    },
    {
      text: '7002 restarts and claims its old slots. It learns that 7005 has a higher config epoch and becomes its replica.',
      deeds: [{ kind: 'start', node: '7002' }],
      ...until((picture) => follows(picture, '7002', '7005') && nodeOf(picture, '7002').keys > 0, 6000),
    },
  ],
  task: 'Kill 7005. Which node takes over, and in which epoch?',
};
