/** A lesson on atomic slot migration in Redis 8. atomic-comparison.ts moves the same slot key by key. */
import type { Action } from '../playback/types.js';
import { ATOMIC_AND_KEY_BY_KEY } from './atomic-comparison.js';
import { correct, errorCode, incorrect, lastCommand } from './checks.js';
import { FIXED_DURATION, inFlight, lastReplyIs, nodeOf, owns, THREE_PRIMARIES, type, until, visit } from './helpers.js';
import type { Exchange, Lesson } from './lesson.js';

const SLOT = 3216;
const IMPORT = `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`;
const ANY_IMPORT = /^\s*cluster\s+migration\s+import/i;

function isAcceptedImport(command: Exchange): boolean {
  return command.node === '7003' && ANY_IMPORT.test(command.line) && errorCode(command) === null;
}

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
    goal: `one command that moves slot ${SLOT} to 7003`,
    check(attempt) {
      const { history, actions, now } = attempt;
      const hasArrived = owns(now, '7003', SLOT);
      const movesSlot = (action: Action): boolean =>
        action.kind === 'move' && action.to === '7003' && action.slots[0] <= SLOT && SLOT <= action.slots[1];
      if (actions.some(({ kind }) => kind === 'move') || (hasArrived && history.actions.some(movesSlot)))
        return incorrect('The Move control migrates key by key, with many commands.');
      const command = lastCommand(attempt, ANY_IMPORT);
      if (command === undefined) return null;
      if (command.node !== '7003') return incorrect('The command goes to the node that is to receive the slot.');
      if (!hasArrived || !attempt.commands.some(isAcceptedImport)) return null;
      return correct('The target starts the import. 7003 looked up the owner and fetched the keys itself.');
    },
    solution: () => [type('7003', IMPORT)],
  },
};
