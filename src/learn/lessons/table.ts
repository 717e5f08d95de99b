/** The course: all lessons in teaching order, grouped into chapters. */
import { QUORUM } from './quorum.js';
import { ASK } from './ask.js';
import { ATOMIC } from './atomic.js';
import { BACKLOG } from './backlog.js';
import { ELECTION } from './election.js';
import { EMPTY } from './empty.js';
import { GOSSIP } from './gossip.js';
import { HANDOVER } from './handover.js';
import type { Lesson } from './lesson.js';
import { MEETING } from './meeting.js';
import { PROXY } from './proxy.js';
import { SENTINEL } from './sentinel.js';
import { SLOTS } from './slots.js';
import { SPARE } from './spare.js';
import { SPLIT_BRAIN } from './split-brain.js';
import { SUSPICION } from './suspicion.js';
import { TIE } from './tie.js';
import { WAIT } from './wait.js';

export interface Chapter {
  readonly title: string;
  /** What the chapter teaches. */
  readonly summary: string;
  readonly lessons: readonly Lesson[];
}

export const COURSE: readonly Chapter[] = [
  {
    title: 'The basics',
    summary: 'How nodes find each other, and which node holds a key.',
    lessons: [MEETING, SLOTS, GOSSIP],
  },
  {
    title: 'Failover',
    summary: 'How the nodes agree that a primary has failed, and how they replace it.',
    lessons: [SUSPICION, ELECTION, TIE, HANDOVER],
  },
  {
    title: 'Lost writes',
    summary: 'When an acknowledged write can be lost, and what a client can do about it.',
    lessons: [SPLIT_BRAIN, WAIT, QUORUM],
  },
  {
    title: 'Resharding',
    summary: 'How keys move between nodes while clients use them.',
    lessons: [ASK, ATOMIC],
  },
  {
    title: 'Keeping a copy',
    summary: 'How a shard recovers when it loses its replicas, a connection or its data.',
    lessons: [SPARE, BACKLOG, EMPTY],
  },
  {
    title: 'Other designs',
    summary: 'What changes with Sentinel instead of a cluster, or with a proxy in front of one.',
    lessons: [SENTINEL, PROXY],
  },
];

export const LESSONS: readonly Lesson[] = COURSE.flatMap(({ lessons }) => lessons);
