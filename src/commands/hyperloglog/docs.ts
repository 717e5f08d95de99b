/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const hyperloglogDocs = (): readonly DocRow[] => [
  ['pfadd', 'O(1) to add every element.', 'key#0 element?*'],
  [
    'pfcount',
    'O(1) with a very small average constant time when called with a single key. O(N) with N being the number of keys, and much bigger constant times, when called with multiple keys.',
    'key#0*',
    {
      keyNote: 'RW because it may change the internal representation of the key, and propagate to replicas',
    },
  ],
  ['pfdebug', 'N/A', 'subcommand key#0', { system: true }],
  ['pfmerge', 'O(N) to merge N HyperLogLogs, but with high constant times.', 'destkey#0 sourcekey#1*'],
  ['pfselftest', 'N/A', '', { system: true }],
];
