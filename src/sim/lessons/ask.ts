/**
 * A lesson on migrating a slot while clients use it. The first half uses individual commands, so that the student can
 * inspect the intermediate state. The `move` action finishes the migration.
 */
import type { Lesson } from './lesson.js';
import { FIXED_DURATION, nodeOf, owns, THREE_PRIMARIES, type, until, visit, lastReplyIs } from './helpers.js';

const SLOT = 3216;

export const ASK: Lesson = {
  name: 'ask',
  title: 'Slot migration and ASK',
  summary: 'During a migration, a slot is split between two nodes. ASK redirects one request; MOVED is permanent.',
  setup: THREE_PRIMARIES,
  scenes: [
    {
      text: `Keys with the hash tag {tea} map to slot ${SLOT}. 7001 owns that slot and stores two of these keys.`,
      actions: [visit('7001', 'SET {tea}:green 3'), visit('7001', 'SET {tea}:black 5')],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys === 2 && lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: 'The slot is marked IMPORTING on 7002 and MIGRATING on 7001. The keys are still on 7001, which still serves them.',
      actions: [
        type('7002', `CLUSTER SETSLOT ${SLOT} IMPORTING ‹7001›`),
        type('7001', `CLUSTER SETSLOT ${SLOT} MIGRATING ‹7002›`),
        type('7001', 'GET {tea}:green'),
      ],
      ...FIXED_DURATION,
    },
    {
      text: '7001 does not have {tea}:white, which may have migrated. 7001 replies with ASK to redirect this one request to 7002.',
      actions: [type('7001', 'GET {tea}:white')],
      ...FIXED_DURATION,
    },
    {
      text: 'After an ASK, a client sends ASKING and then the command to 7002. New keys are therefore created on 7002.',
      actions: [visit('7001', 'SET {tea}:white 8')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 4000),
    },
    {
      text: 'The remaining keys migrate. When 7001 has none left, 7002 becomes the owner of the slot and announces the change.',
      actions: [{ kind: 'move', from: '7001', to: '7002', slots: [SLOT, SLOT] }],
      ...until((snapshot) => owns(snapshot, '7002', SLOT) && !owns(snapshot, '7001', SLOT), 8000),
    },
    {
      text: '7001 now replies with MOVED. Clients update their slot map and send later requests directly to 7002.',
      actions: [type('7001', 'GET {tea}:green')],
      ...FIXED_DURATION,
    },
  ],
  task: 'Start three clients and move slots 0 to 9 from 7001 to 7003. Do the clients lose any writes?',
};
