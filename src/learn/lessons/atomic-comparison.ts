/** The steps of the atomic migration lesson with a key-by-key migration, and the counts that the lesson compares. */
import type { MarkKind } from '../playback/types.js';
import { ASK } from './ask.js';
import { FIXED_DURATION, lastReplyIs, THREE_PRIMARIES, type, until, visit } from './helpers.js';
import type { Comparison, Measure } from './lesson.js';

const SETSLOT = 'CLUSTER SETSLOT 3216';

function count(label: string, kind: MarkKind, pattern: RegExp): Measure {
  return {
    label,
    unit: 'count',
    of: (marks) => marks.filter((mark) => mark.kind === kind && pattern.test(mark.text)).length,
  };
}

export const ATOMIC_AND_KEY_BY_KEY: Comparison = {
  title: 'Atomic',
  measures: [
    count('Migration commands', 'typed', /^(CLUSTER (SETSLOT|MIGRATION IMPORT)|MIGRATE) /i),
    count('ASK redirections', 'answer', /^\(error\) ASK /),
    count('MOVED redirections', 'answer', /^\(error\) MOVED /),
  ],
  counterpart: {
    ...ASK,
    title: 'Key by key',
    setup: THREE_PRIMARIES,
    scenes: [
      { ...ASK.scenes[0]!, text: 'The same slot with the same two keys.' },
      {
        text: 'A tool has to mark the slot on both nodes.',
        focus: ['7001', '7002'],
        key: '{tea}:green',
        facts: ['keys'],
        actions: [type('7002', `${SETSLOT} IMPORTING ‹7001›`), type('7001', `${SETSLOT} MIGRATING ‹7002›`)],
        ...FIXED_DURATION,
      },
      {
        text: 'The new key gets ASK, so the slot is on two nodes.',
        focus: ['7001', '7002'],
        key: '{tea}:white',
        facts: ['keys'],
        actions: [visit('7001', 'SET {tea}:white 8')],
        ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 4000),
      },
      {
        text: 'The tool moves the keys, but 7001 is still the owner.',
        focus: ['7001', '7002'],
        key: '{tea}:green',
        facts: ['keys'],
        actions: [type('7001', 'MIGRATE 10.0.0.2 7002 "" 0 2000 KEYS {tea}:green {tea}:black')],
        ...FIXED_DURATION,
      },
      {
        text: 'Two more commands change the owner.',
        focus: ['7001', '7002'],
        key: '{tea}:white',
        facts: ['keys'],
        actions: [
          type('7002', `${SETSLOT} NODE ‹7002›`),
          type('7001', `${SETSLOT} NODE ‹7002›`),
          visit('7001', 'GET {tea}:white'),
        ],
        ...FIXED_DURATION,
      },
    ],
  },
};
