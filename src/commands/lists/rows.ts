/** The command table rows for list commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { lmove, lmpop, lpop, lpush, lpushx, rpop, rpoplpush, rpush, rpushx } from './push-pop.js';
import { lindex, linsert, llen, lpos, lrange, lrem, lset, ltrim } from './elements.js';
import { blmove, blmpop, blpop, brpop, brpoplpush } from './blocking.js';

// biome-ignore format: a table
export const LIST_ROWS: readonly Row[] = [
  // name        arity flags and categories                   keys                                 since    handler     summary
  ['blmove',     6,  'write denyoom noscript blocking @list', 'RW access delete @1; RW insert @2', '6.2.0', blmove,     'Moves an element between lists, blocking while the source is empty.'],
  ['blmpop',     -5, 'write blocking @list',                  'RW access delete @2:numkeys',       '7.0.0', blmpop,     'Pops elements from the first non-empty list, blocking while all are empty.'],
  ['blpop',      -3, 'write noscript blocking @list',         'RW access delete @1..-2',           '2.0.0', blpop,      'Pops the head of the first non-empty list, blocking while all are empty.'],
  ['brpop',      -3, 'write noscript blocking @list',         'RW access delete @1..-2',           '2.0.0', brpop,      'Pops the tail of the first non-empty list, blocking while all are empty.'],
  ['brpoplpush', 4,  'write denyoom noscript blocking @list', 'RW access delete @1; RW insert @2', '2.2.0', brpoplpush, 'Moves the tail of one list to the head of another, blocking while the source is empty.'],
  ['lindex',     3,  'readonly @list',                        'RO access @1',                      '1.0.0', lindex,     'Returns the list element at an index.'],
  ['linsert',    5,  'write denyoom @list',                   'RW insert @1',                      '2.2.0', linsert,    'Finds the first element equal to a pivot, and adds a new one beside it.'],
  ['llen',       2,  'readonly fast @list',                   'RO @1',                             '1.0.0', llen,       'Counts the elements of a list.'],
  ['lmove',      5,  'write denyoom @list',                   'RW access delete @1; RW insert @2', '6.2.0', lmove,      'Moves the first or last element of one list to either end of another.'],
  ['lmpop',      -4, 'write @list',                           'RW access delete @1:numkeys',       '7.0.0', lmpop,      'Pops elements from the first non-empty list.'],
  ['lpop',       -2, 'write fast @list',                      'RW access delete @1',               '1.0.0', lpop,       'Pops elements from the head of a list.'],
  ['lpos',       -3, 'readonly @list',                        'RO access @1',                      '6.0.6', lpos,       'Returns the indexes of elements that equal a value.'],
  ['lpush',      -3, 'write denyoom fast @list',              'RW insert @1',                      '1.0.0', lpush,      'Pushes elements to the head of a list, creating the key if needed.'],
  ['lpushx',     -3, 'write denyoom fast @list',              'RW insert @1',                      '2.2.0', lpushx,     'Pushes elements to the head of an existing list.'],
  ['lrange',     4,  'readonly @list',                        'RO access @1',                      '1.0.0', lrange,     'Returns the list elements between two indexes.'],
  ['lrem',       4,  'write @list',                           'RW delete @1',                      '1.0.0', lrem,       'Removes elements that equal a value, from either end.'],
  ['lset',       4,  'write denyoom @list',                   'RW update @1',                      '1.0.0', lset,       'Replaces the element at an index.'],
  ['ltrim',      4,  'write @list',                           'RW delete @1',                      '1.0.0', ltrim,      'Trims a list to the elements between two indexes.'],
  ['rpop',       -2, 'write fast @list',                      'RW access delete @1',               '1.0.0', rpop,       'Pops elements from the tail of a list.'],
  ['rpoplpush',  3,  'write denyoom @list',                   'RW access delete @1; RW insert @2', '1.2.0', rpoplpush,  'Moves the tail of one list to the head of another.'],
  ['rpush',      -3, 'write denyoom fast @list',              'RW insert @1',                      '1.0.0', rpush,      'Pushes elements to the tail of a list, creating the key if needed.'],
  ['rpushx',     -3, 'write denyoom fast @list',              'RW insert @1',                      '2.2.0', rpushx,     'Pushes elements to the tail of an existing list.'],
];
