/** The command table rows for string commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { delex, delifeq, digest } from './conditions.js';
import { decr, decrby, incr, incrby, incrbyfloat } from './counters.js';
import { get, getdel, getrange, getset, strlen } from './get.js';
import { increx } from './increx.js';
import { lcs } from './lcs.js';
import { mget, mset, msetex, msetnx } from './multi-key.js';
import { getex, psetex, set, setex, setnx } from './set.js';
import { append, setrange } from './splice.js';

// biome-ignore format: a table
export const STRING_ROWS: readonly Row[] = [
  // name         arity flags and categories          keys                                  since    handler
  // summary
  ['append',      3,    'write denyoom fast @string', 'RW insert @1',                       '2.0.0', append,      'Appends to a string, creating the key if needed.'],
  ['decr',        2,    'write denyoom fast @string', 'RW access update @1',                '1.0.0', decr,        'Subtracts 1 from an integer value.'],
  ['decrby',      3,    'write denyoom fast @string', 'RW access update @1',                '1.0.0', decrby,      'Subtracts a given amount from an integer value.'],
  ['get',         2,    'readonly fast @string',      'RO access @1',                       '1.0.0', get,         'Returns the string stored at a key.'],
  ['getdel',      2,    'write fast @string',         'RW access delete @1',                '6.2.0', getdel,      'Returns a string and deletes it.'],
  ['getex',       -2,   'write fast @string',         'RW access update @1',                '6.2.0', getex,       'Returns a string and optionally sets or removes its TTL.'],
  ['getrange',    4,    'readonly @string',           'RO access @1',                       '2.4.0', getrange,    'Returns the bytes of a string between two offsets.'],
  ['getset',      3,    'write denyoom fast @string', 'RW access update @1',                '1.0.0', getset,      'Sets a string and returns the old value.'],
  ['incr',        2,    'write denyoom fast @string', 'RW access update @1',                '1.0.0', incr,        'Adds 1 to an integer value.'],
  ['incrby',      3,    'write denyoom fast @string', 'RW access update @1',                '1.0.0', incrby,      'Adds a given amount to an integer value.'],
  ['incrbyfloat', 3,    'write denyoom fast @string', 'RW access update @1',                '2.6.0', incrbyfloat, 'Adds a floating-point amount to a numeric value.'],
  ['lcs',         -3,   'readonly @string',           'RO access @1..+1',                   '7.0.0', lcs,         'Finds the longest common subsequence of two strings.'],
  ['mget',        -2,   'readonly fast @string',      'RO access @1..-1',                   '1.0.0', mget,        'Returns the strings stored at several keys.'],
  ['mset',        -3,   'write denyoom @string',      'OW update @1..-1/2',                 '1.0.1', mset,        'Sets several keys atomically.'],
  ['msetnx',      -3,   'write denyoom @string',      'OW insert @1..-1/2',                 '1.0.1', msetnx,      'Sets several keys atomically, unless any of them exists.'],
  ['psetex',      4,    'write denyoom @string',      'OW update @1',                       '2.6.0', psetex,      'Sets a string with a TTL in milliseconds.'],
  ['set',         -3,   'write denyoom @string',      'RW access update variable_flags @1', '1.0.0', set,         'Stores a string at a key, replacing a value of any type.'],
  ['setex',       4,    'write denyoom @string',      'OW update @1',                       '2.0.0', setex,       'Sets a string with a TTL in seconds.'],
  ['setnx',       3,    'write denyoom fast @string', 'OW insert @1',                       '1.0.0', setnx,       'Sets a string unless the key exists.'],
  ['setrange',    4,    'write denyoom @string',      'RW update @1',                       '2.2.0', setrange,    'Overwrites part of a string at an offset, padding with zero bytes if needed.'],
  ['strlen',      2,    'readonly fast @string',      'RO @1',                              '2.2.0', strlen,      'Returns the length of a string in bytes.'],
  ['substr',      4,    'readonly @string',           'RO access @1',                       '1.0.0', getrange,    'Deprecated alias of GETRANGE.'],

  ['delex',       -2,   'write fast redis-8 @string',             'RW delete variable_flags @1', '8.4.0', delex,   'Deletes a key if its value or digest meets a condition.'],
  ['delifeq',     3,    'write fast valkey-9 @string',            'RM delete @1',                '9.0.0', delifeq, 'Deletes a string if it has a given value.'],
  ['digest',      2,    'readonly fast redis-8 @string',          'RO access @1',                '8.4.0', digest,  'Computes the XXH3 checksum that IFDEQ and IFDNE compare.'],
  ['increx',      -2,   'write denyoom fast redis-8 @string',     'RW access update @1',         '8.8.0', increx,  'Increments a number within bounds and sets its TTL.'],
  ['msetex',      -4,   'write denyoom valkey-9 redis-8 @string', 'OW update @1..+0/2:numkeys',      '8.4.0', msetex,  'Sets several keys atomically, with one TTL.'],
];
