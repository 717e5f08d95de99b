/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const transactionDocs = (): readonly DocRow[] => [
  ['discard', 'O(N), when N is the number of queued commands', ''],
  ['exec', 'Depends on commands in the transaction', ''],
  ['multi', 'O(1)', ''],
  ['unwatch', 'O(1)', ''],
  ['watch', 'O(1) for every key.', 'key#0*'],
];
