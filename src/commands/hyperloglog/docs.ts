/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const hyperloglogDocs = (): readonly DocRow[] => [
  ['pfadd', 'O(K) for K given elements', 'key#0 element?*'],
  [
    'pfcount',
    'O(K) for K keys of 16,384 registers; the count of a single key is cached',
    'key#0*',
    {
      keyNote: 'Caching the count writes to the value',
    },
  ],
  ['pfdebug', 'O(N) for N registers', 'subcommand key#0', { system: true }],
  ['pfmerge', 'O(K) for K keys of 16,384 registers', 'destkey#0 sourcekey#1*'],
  ['pfselftest', 'A fixed, large amount of work', '', { system: true }],
];
