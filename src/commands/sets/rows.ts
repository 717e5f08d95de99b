/** The command table rows for set commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { spop, srandmember } from './random.js';
import { sdiff, sdiffstore, sinter, sintercard, sinterstore, sunion, sunionstore } from './combine.js';
import { sadd, scard, sismember, smembers, smismember, smove, srem, sscan } from './members.js';

// biome-ignore format: a table
export const SET_ROWS: readonly Row[] = [
  // name         arity flags and categories       keys                                          since    handler      summary
  ['sadd',        -3,   'write denyoom fast @set', 'RW insert @1 member@2',                      '1.0.0', sadd,        'Adds members to a set, creating the key if needed.'],
  ['scard',       2,    'readonly fast @set',      'RO @1',                                      '1.0.0', scard,       'Counts the members of a set.'],
  ['sdiff',       -2,   'readonly @set',           'RO access @1..-1',                           '1.0.0', sdiff,       'Returns the members of the first set that are in none of the others.'],
  ['sdiffstore',  -3,   'write denyoom @set',      'OW update @1; RO access @2..-1',             '1.0.0', sdiffstore,  'Stores the members of the first set that are in none of the others.'],
  ['sinter',      -2,   'readonly @set',           'RO access @1..-1',                           '1.0.0', sinter,      'Returns the members common to all given sets.'],
  ['sintercard',  -3,   'readonly @set',           'RO access @1:numkeys',                       '7.0.0', sintercard,  'Counts the members common to all given sets, up to an optional limit.'],
  ['sinterstore', -3,   'write denyoom @set',      'RW update @1; RO access @2..-1',             '1.0.0', sinterstore, 'Stores the members common to all given sets.'],
  ['sismember',   3,    'readonly fast @set',      'RO @1 member@2',                             '1.0.0', sismember,   'Checks whether a value is in a set.'],
  ['smembers',    2,    'readonly @set',           'RO access @1',                               '1.0.0', smembers,    'Lists all members of a set.'],
  ['smismember',  -3,   'readonly fast @set',      'RO access @1 member@2',                      '6.2.0', smismember,  'Checks which of several values are in a set.'],
  ['smove',       4,    'write fast @set',         'RW access delete @1; RW insert @2 member@3', '1.0.0', smove,       'Moves a member to another set atomically.'],
  ['spop',        -2,   'write fast @set',         'RW access delete @1',                        '1.0.0', spop,        'Removes and returns random members.'],
  ['srandmember', -2,   'readonly @set',           'RO access @1',                               '1.0.0', srandmember, 'Returns random members without removing them.'],
  ['srem',        -3,   'write fast @set',         'RW delete @1 member@2',                      '1.0.0', srem,        'Removes members from a set, and deletes the key if none remain.'],
  ['sscan',       -3,   'readonly @set',           'RO access @1',                               '2.8.0', sscan,       'Iterates incrementally over the members of a set.'],
  ['sunion',      -2,   'readonly @set',           'RO access @1..-1',                           '1.0.0', sunion,      'Returns the members that are in any of the given sets.'],
  ['sunionstore', -3,   'write denyoom @set',      'OW update @1; RO access @2..-1',             '1.0.0', sunionstore, 'Stores the members that are in any of the sets.'],
];
