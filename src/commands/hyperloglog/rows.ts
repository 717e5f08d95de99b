/** The command table rows for HyperLogLog commands. See row.ts for the columns. HyperLogLogs are ordinary strings. */
import type { Row } from '../row.js';
import { pfdebug, pfselftest } from './debug.js';
import { pfadd, pfcount, pfmerge } from './hyperloglog.js';

// biome-ignore format: a table
export const HYPERLOGLOG_ROWS: readonly Row[] = [
  // name        arity flags and categories                 keys                                        since    handler     summary
  ['pfadd',      -2,   'write denyoom fast @hyperloglog',   'RW insert @1',                             '2.8.9', pfadd,      'Records elements in a HyperLogLog, creating the key if needed.'],
  ['pfcount',    -2,   'readonly may_replicate @hyperloglog', 'RW access @1..-1',                       '2.8.9', pfcount,    'Estimates the number of distinct elements in one or more HyperLogLogs.'],
  ['pfdebug',    3,    'write denyoom admin @hyperloglog',  'RW access @2',                             '2.8.9', pfdebug,    'Shows or converts the encoding of a HyperLogLog.'],
  ['pfmerge',    -2,   'write denyoom @hyperloglog',        'RW access insert @1; RO access @2..-1',    '2.8.9', pfmerge,    'Merges HyperLogLogs into a destination key.'],
  ['pfselftest', 1,    'admin @hyperloglog',                '',                                         '2.8.9', pfselftest, 'Runs the self-test of the HyperLogLog implementation.'],
];
