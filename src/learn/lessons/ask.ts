/**
 * A lesson on migrating a slot while clients use it. The first half uses individual commands, so that the student can
 * inspect the intermediate state. The `move` action finishes the migration.
 */
import type { Lesson } from './lesson.js';
import { correct, incorrect } from './checks.js';
import { FIXED_DURATION, inFlight, lastReplyIs, nodeOf, owns, THREE_PRIMARIES, type, until, visit } from './helpers.js';

const SLOT = 3216;

export const ASK: Lesson = {
  name: 'ask',
  title: 'Slot migration and ASK',
  summary: 'During a migration, a slot is split between two nodes. ASK redirects one request; MOVED is permanent.',
  terms: [
    { term: 'MIGRATING', definition: 'The state of a slot on the node that gives it away.' },
    { term: 'IMPORTING', definition: 'The state of a slot on the node that receives it.' },
    {
      term: 'ASK',
      definition: 'A redirection for one request. Unlike MOVED, it does not change the client’s slot map.',
    },
  ],
  setup: THREE_PRIMARIES,
  scenes: [
    {
      text: '7001 owns slot 3216 and stores two keys in it.',
      detail: 'Both keys have the hash tag {tea}, so they share the slot.',
      focus: ['7001'],
      key: '{tea}:black',
      facts: ['keys'],
      actions: [visit('7001', 'SET {tea}:green 3'), visit('7001', 'SET {tea}:black 5')],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys === 2 && lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: 'The slot is MIGRATING on 7001 and IMPORTING on 7002.',
      detail: 'The keys are still on 7001, which still serves them.',
      focus: ['7001', '7002'],
      key: '{tea}:green',
      facts: ['keys'],
      actions: [
        type('7002', `CLUSTER SETSLOT ${SLOT} IMPORTING ‹7001›`),
        type('7001', `CLUSTER SETSLOT ${SLOT} MIGRATING ‹7002›`),
        type('7001', 'GET {tea}:green'),
      ],
      ...FIXED_DURATION,
    },
    {
      text: 'For a key that it does not have, 7001 replies with ASK.',
      detail: '{tea}:white may already have migrated, so this one request must go to 7002.',
      focus: ['7001', '7002'],
      key: '{tea}:white',
      facts: ['keys'],
      actions: [type('7001', 'GET {tea}:white')],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'A cluster client sends a SET for a new key to 7001.',
      text: 'The client follows ASK, so new keys are created on 7002.',
      detail: 'It sends ASKING and then the command. The keys of the slot are now on two nodes.',
      focus: ['7001', '7002'],
      key: '{tea}:white',
      facts: ['keys'],
      actions: [visit('7001', 'SET {tea}:white 8')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 4000),
    },
    {
      leadIn: 'A tool asks 7001 to migrate the remaining keys.',
      text: 'MIGRATE moves the remaining keys to 7002.',
      detail: 'The keys move in batches. The slot changes its owner when 7001 has none left.',
      focus: ['7001', '7002'],
      key: '{tea}:green',
      facts: ['keys'],
      actions: [{ kind: 'move', from: '7001', to: '7002', slots: [SLOT, SLOT] }],
      ...until((snapshot) => owns(snapshot, '7002', SLOT) && !owns(snapshot, '7001', SLOT), 8000),
      shows: inFlight(({ name }) => name === 'RESTORE-ASKING'),
    },
    {
      text: '7002 now owns the slot, so 7001 replies with MOVED.',
      detail: 'Clients update their slot map and send later requests directly to 7002.',
      focus: ['7001', '7002'],
      key: '{tea}:green',
      facts: ['keys'],
      actions: [type('7001', 'GET {tea}:green')],
      ...FIXED_DURATION,
    },
  ],
  question: {
    text: 'Move the three {tea} keys to 7003 by migrating a single slot.',
    hint: `Click the node that owns the keys now, and move slot ${SLOT} from its panel.`,
    goal: `slot ${SLOT} and its keys on 7003, with no other slot moved`,
    check(attempt) {
      const { history, actions, now } = attempt;
      if (history.actions.some((action) => action.kind === 'move' && action.slots.some((slot) => slot !== SLOT)))
        return incorrect(`You have migrated other slots, but all {tea} keys are in slot ${SLOT}.`);
      const move = actions.findLast((action) => action.kind === 'move');
      if (move !== undefined && move.to !== '7003') return incorrect(`The slot goes to ${move.to}, not to 7003.`);
      if (!owns(now, '7003', SLOT) || nodeOf(now, '7003').keys < 3) return null;
      return correct('Keys move with their slot, so keys with the same hash tag end up on the same node.');
    },
    solution: () => [{ kind: 'move', from: '7002', to: '7003', slots: [SLOT, SLOT] }],
  },
};
