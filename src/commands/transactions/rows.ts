/**
 * The command table rows for transaction commands. See row.ts for the columns.
 *
 * Except for UNWATCH, they run immediately inside MULTI instead of being queued.
 */
import type { Row } from '../row.js';
import { discard, exec, multi, unwatch, watch } from './transactions.js';

// biome-ignore format: a table
export const TRANSACTION_ROWS: readonly Row[] = [
  // name     arity flags and categories                                   keys         since    handler  summary
  ['discard', 1,    'noscript loading stale fast allow_busy @transaction', '',          '2.0.0', discard, 'Cancels the transaction and drops its queued commands.'],
  ['exec',    1,    'noscript loading stale skip_slowlog @transaction',    '',          '1.2.0', exec,    'Runs the queued commands atomically, unless a watched key has changed.'],
  ['multi',   1,    'noscript loading stale fast allow_busy @transaction', '',          '1.2.0', multi,   'Opens a transaction, so that later commands are queued until EXEC.'],
  ['unwatch', 1,    'noscript loading stale fast allow_busy @transaction', '',          '2.2.0', unwatch, 'Stops watching all keys.'],
  ['watch',   -2,   'noscript loading stale fast allow_busy @transaction', 'RO @1..-1', '2.2.0', watch,   'Makes the next EXEC fail if any of these keys changes.'],
];
