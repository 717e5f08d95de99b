/**
 * A lesson on hash slots and redirection. 7002 owns both `user:1` and `user:2`, so the MSET fails only because their
 * slots differ.
 */
import type { Lesson } from './lesson.js';
import { FIXED_DURATION, nodeOf, THREE_PRIMARIES, type, until, visit, lastReplyIs } from './helpers.js';

export const SLOTS: Lesson = {
  name: 'slots',
  title: 'Hash slots',
  summary: 'Each key maps to a hash slot, and each slot to a node. This lesson covers MOVED, CROSSSLOT and hash tags.',
  setup: THREE_PRIMARIES,
  scenes: [
    {
      text: 'Three nodes share 16384 hash slots. The slot is computed from the key name: user:1 maps to slot 10778.',
      actions: [type('7001', 'CLUSTER KEYSLOT user:1')],
      ...FIXED_DURATION,
    },
    {
      text: '7001 receives a SET for user:1. It stores nothing and replies with MOVED, because 7002 owns slot 10778.',
      actions: [type('7001', 'SET user:1 Ada')],
      ...FIXED_DURATION,
    },
    {
      text: 'A cluster client follows the redirection. It gets MOVED from 7001 and retries on 7002, which stores the value.',
      actions: [visit('7001', 'SET user:1 Ada')],
      ...until((snapshot) => lastReplyIs(snapshot, 'OK'), 3000),
    },
    {
      text: 'This command has two keys. 7002 owns both, but they are in different slots, so 7002 replies with CROSSSLOT.',
      actions: [type('7002', 'MSET user:1 Ada user:2 Grace')],
      ...FIXED_DURATION,
    },
    {
      text: 'If a key has a hash tag in braces, only the tag is hashed. These two keys share a slot, so one command can set both.',
      actions: [type('7002', 'MSET {user:1}:city London {user:1}:pet cat')],
      ...until((snapshot) => nodeOf(snapshot, '7002').keys === 3, 3000),
    },
  ],
  task: 'Run CLUSTER KEYSLOT on any node, with your name as the key. Which node owns that slot? To check, SET the key there.',
};
