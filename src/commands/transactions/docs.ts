/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const transactionDocs = (): readonly DocRow[] => [
  ['discard', 'O(N) for N queued commands and watched keys', ''],
  ['exec', 'The sum of the queued commands', ''],
  ['multi', 'O(1)', ''],
  ['unwatch', 'O(N) for N watched keys', ''],
  ['watch', 'O(K) for K keys', 'key#0*'],
];
