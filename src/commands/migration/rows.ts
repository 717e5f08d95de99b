/**
 * The command table row for MIGRATE. See row.ts for the columns.
 *
 * The keys can be in either of two positions, and ../keys.ts decides which applies.
 */
import type { Row } from '../row.js';
import { migrate } from './migrate.js';

// biome-ignore format: a table
export const MIGRATION_ROWS: readonly Row[] = [
  // name    arity flags and categories           keys                                                       since    handler  summary
  ['migrate', -6,  'write @keyspace @dangerous',  'RW access delete @3; RW access delete incomplete @KEYS>-2..-1', '2.6.0', migrate, 'Moves keys to another server atomically.'],
];
