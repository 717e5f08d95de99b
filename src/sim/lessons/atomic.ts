/** A lesson on atomic slot migration in Redis 8. atomic-comparison.ts moves the same slot key by key. */
import { ATOMIC_AND_KEY_BY_KEY } from './atomic-comparison.js';
import { correct, errorCode, incorrect, lastCommand } from './checks.js';
import { FIXED_DURATION, inFlight, lastReplyIs, nodeOf, owns, THREE_PRIMARIES, type, until, visit } from './helpers.js';
import type { Lesson } from './lesson.js';

const SLOT = 3216;
const IMPORT = `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`;

export const ATOMIC: Lesson = {
  name: 'atomic',
  title: 'Atomic slot migration',
  summary: 'The target copies a whole slot and then takes it over in one step, so clients never see ASK.',
  terms: [
    { term: 'atomic slot migration', definition: 'Copying a slot in the background, then changing its owner at once.' },
    { term: 'handoff', definition: 'The short pause in which the target catches up and takes over the slot.' },
  ],
  setup: { ...THREE_PRIMARIES, conf: ['compat redis-8'] },
  scenes: [
    {
      text: `Again, 7001 owns slot ${SLOT} and stores two keys in it.`,
      detail: 'This time the nodes behave like Redis 8, which has atomic slot migration. So does Valkey 9.',
      focus: ['7001'],
      key: '{tea}:black',
      facts: ['keys'],
      actions: [visit('7001', 'SET {tea}:green 3'), visit('7001', 'SET {tea}:black 5')],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys === 2 && lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: 'One command tells 7002 to import the slot.',
      detail: 'The two nodes do the rest themselves.',
      focus: ['7002', '7001'],
      key: '{tea}:green',
      facts: ['keys'],
      actions: [type('7002', IMPORT)],
      ...until((snapshot) => nodeOf(snapshot, '7001').atomicMigration != null, 3000),
    },
    {
      text: '7001 sends a copy and keeps serving the whole slot.',
      detail: 'It even stores the new key {tea}:white.',
      focus: ['7001', '7002'],
      key: '{tea}:white',
      facts: ['keys'],
      actions: [type('7001', 'SET {tea}:white 8')],
      ...until((snapshot) => nodeOf(snapshot, '7002').keys > 0, 3000),
      shows: inFlight(({ to, name }) => to === '7002' && name === 'SET'),
    },
    {
      leadIn: 'The handoff: 7001 pauses the slot until 7002 has caught up.',
      text: 'After the handoff, 7002 owns the slot and all its keys.',
      detail: '7001 deletes its keys only afterwards. If the copy had failed, 7001 would simply have kept the slot.',
      focus: ['7001', '7002'],
      key: '{tea}:green',
      facts: ['keys'],
      actions: [],
      ...until((snapshot) => owns(snapshot, '7002', SLOT) && nodeOf(snapshot, '7001').keys === 0, 5000),
    },
    {
      leadIn: 'A client asks 7001 for a key of the slot.',
      text: 'Clients see one MOVED, and never ASK.',
      detail: 'All three keys are on 7002. At no time did two nodes serve parts of the slot.',
      focus: ['7001', '7002'],
      key: '{tea}:white',
      facts: ['keys'],
      actions: [visit('7001', 'GET {tea}:white')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, '"8"'),
    },
  ],
  comparison: ATOMIC_AND_KEY_BY_KEY,
  question: {
    text: `Move slot ${SLOT} on to 7003 with one command. Which node must get it?`,
    given: `The command is ${IMPORT}. Click a node to open its console.`,
    hint: 'The node that imports a slot starts the migration.',
    check(attempt) {
      if (attempt.actions.some(({ kind }) => kind === 'move'))
        return incorrect('That control migrates key by key. Rewind, and use the console.');
      const command = lastCommand(attempt, /^cluster\s+migration\s+import/i);
      if (command === undefined) return null;
      if (command.node !== '7003') return incorrect('The command goes to the node that is to receive the slot.');
      if (errorCode(command) !== null) return incorrect(`7003 refused the command. Enter ${IMPORT}.`);
      if (!owns(attempt.now, '7003', SLOT)) return null;
      return correct('The target starts the import. 7003 looked up the owner and fetched the keys itself.');
    },
    solution: () => [type('7003', IMPORT)],
  },
};
