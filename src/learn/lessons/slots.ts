/**
 * A lesson on hash slots and redirection. 7002 owns both `user:1` and `user:2`, so the MSET fails only because their
 * slots differ.
 */
import type { Lesson } from './lesson.js';
import { correct, errorCode, incorrect, lastCommand, redirectTarget } from './checks.js';
import { FIXED_DURATION, lastReplyIs, nodeOf, THREE_PRIMARIES, type, until, visit } from './helpers.js';

export const SLOTS: Lesson = {
  name: 'slots',
  title: 'Hash slots',
  summary: 'Each key maps to a hash slot, and each slot to a node. This lesson covers MOVED, CROSSSLOT and hash tags.',
  terms: [
    {
      term: 'hash slot',
      definition: 'One of 16384 groups of keys. A key’s slot is the CRC16 of its name modulo 16384.',
    },
    { term: 'MOVED', definition: 'The reply that names the node that owns a key’s slot.' },
    { term: 'hash tag', definition: 'The part of a key between braces. If a key has one, only the tag is hashed.' },
  ],
  setup: THREE_PRIMARIES,
  scenes: [
    {
      text: 'Every key belongs to one of 16384 hash slots.',
      detail: 'The slot is computed from the key’s name: user:1 maps to slot 10778, which 7002 owns.',
      focus: ['7002'],
      key: 'user:1',
      actions: [type('7001', 'CLUSTER KEYSLOT user:1')],
      ...FIXED_DURATION,
    },
    {
      text: '7001 does not own the slot, so it replies with MOVED.',
      detail: '7001 stores nothing and forwards nothing. The reply names the owner, 7002.',
      focus: ['7001', '7002'],
      key: 'user:1',
      actions: [type('7001', 'SET user:1 Ada')],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'A cluster client sends the same SET to 7001.',
      text: 'A cluster client follows MOVED and retries on 7002.',
      detail: '7002 stores the value. The client remembers the owner for its next request.',
      focus: ['7001', '7002'],
      key: 'user:1',
      facts: ['keys'],
      actions: [visit('7001', 'SET user:1 Ada')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: 'One command cannot use keys from two slots.',
      detail: '7002 owns both user:1 and user:2, but their slots differ, so it replies with CROSSSLOT.',
      focus: ['7002'],
      key: 'user:2',
      actions: [type('7002', 'MSET user:1 Ada user:2 Grace')],
      ...FIXED_DURATION,
    },
    {
      text: 'A hash tag puts related keys in the same slot.',
      detail: 'Only the part in braces is hashed, so one MSET can set {user:1}:city and {user:1}:pet.',
      focus: ['7002'],
      key: '{user:1}:city',
      facts: ['keys'],
      actions: [type('7002', 'MSET {user:1}:city London {user:1}:pet cat')],
      ...until((snapshot) => nodeOf(snapshot, '7002').keys === 3, 3000),
    },
  ],
  question: {
    text: 'MSET cart full total 20 fails with CROSSSLOT. Rename the keys so that one MSET sets both.',
    hint: 'Click a node and enter the command in its console. Both keys need the same hash tag.',
    goal: 'one MSET that sets two keys',
    check(attempt) {
      const mset = lastCommand(attempt, /^mset\s/i);
      if (mset === undefined) return null;
      const code = errorCode(mset);
      if (code === 'CROSSSLOT') return incorrect('The keys are in different slots. Give both the same tag in braces.');
      if (code === 'MOVED') return incorrect(`Nearly: ${redirectTarget(mset)} owns that slot. Send the command there.`);
      if (mset.reply !== 'OK') return null;
      const [, ...pairs] = mset.line.match(/"[^"]*"|'[^']*'|\S+/g) ?? [];
      const keys = new Set(pairs.filter((_, i) => i % 2 === 0).map((key) => key.replace(/^["']|["']$/g, '')));
      if (keys.size < 2) return incorrect('That MSET set only one key.');
      return correct('Both keys hash to the same slot, so one node can set them atomically.');
    },
    solution: () => [type('7002', 'MSET {user:1}:cart full {user:1}:total 20')],
  },
};
