/** All lessons, in teaching order. */
import { ASK } from './ask.js';
import { ATOMIC } from './atomic.js';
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

export const LESSONS: readonly Lesson[] = [
  MEETING,
  SLOTS,
  GOSSIP,
  SUSPICION,
  ELECTION,
  TIE,
  HANDOVER,
  SPLIT_BRAIN,
  WAIT,
  ASK,
  ATOMIC,
  SPARE,
  EMPTY,
  SENTINEL,
  PROXY,
];
