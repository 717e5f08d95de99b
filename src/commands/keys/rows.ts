/** The command table rows for commands on keys of any type. See row.ts for the columns. */
import type { Row } from '../row.js';
import { dump, restore } from './dump.js';
import { del, exists, touch, type, unlink } from './exist.js';
import { expire, expireat, expiretime, persist, pexpire, pexpireat, pexpiretime, pttl, ttl } from './expire.js';
import { objectEncoding, objectFreq, objectHelp, objectIdletime, objectRefcount } from './object.js';
import { copy, move, rename, renamenx } from './rename.js';
import { sort, sortReadOnly } from './sort.js';
import { keys, randomkey, scan } from './scan.js';

// biome-ignore format: a table
export const KEY_ROWS: readonly Row[] = [
  // name             arity flags and categories                         keys                                 since    handler         summary
  ['copy',            -3,   'write denyoom @keyspace',                   'RO access @1; OW update @2',        '6.2.0', copy,           'Copies a value to another key, optionally in another database.'],
  ['del',             -2,   'write @keyspace',                           'RM delete @1..-1',                  '1.0.0', del,            'Deletes keys and frees their memory synchronously.'],
  ['dump',            2,    'readonly @keyspace',                        'RO access @1',                      '2.6.0', dump,           "Serializes a key's value for RESTORE."],
  ['exists',          -2,   'readonly fast @keyspace',                   'RO @1..-1',                         '1.0.0', exists,         'Counts the given keys that exist, including duplicates.'],
  ['expire',          -3,   'write fast @keyspace',                      'RW update @1',                      '1.0.0', expire,         "Sets a key's TTL in seconds."],
  ['expireat',        -3,   'write fast @keyspace',                      'RW update @1',                      '1.2.0', expireat,       "Sets a key's expire time as a Unix timestamp in seconds."],
  ['expiretime',      2,    'readonly fast @keyspace',                   'RO access @1',                      '7.0.0', expiretime,     "Returns a key's expire time as a Unix timestamp in seconds."],
  ['keys',            2,    'readonly @keyspace @dangerous',             '',                                  '1.0.0', keys,           'Scans the whole database for keys that match a glob pattern.'],
  ['move',            3,    'write fast @keyspace',                      'RW access update @1',               '1.0.0', move,           'Moves a key from the selected database to another one.'],
  ['object',          -2,   '',                                          '',                                  '2.2.3', null,           'Groups the subcommands that inspect how a value is stored.'],
  ['object|encoding', 3,    'readonly @keyspace',                        'RO @2',                             '2.2.3', objectEncoding, "Returns the name of a value's encoding."],
  ['object|freq',     3,    'readonly @keyspace',                        'RO @2',                             '4.0.0', objectFreq,     "Returns a key's LFU access counter."],
  ['object|help',     2,    'loading stale @keyspace',                   '',                                  '6.2.0', objectHelp,     'Lists the OBJECT subcommands.'],
  ['object|idletime', 3,    'readonly @keyspace',                        'RO @2',                             '2.2.3', objectIdletime, 'Returns the seconds since a key was last accessed.'],
  ['object|refcount', 3,    'readonly @keyspace',                        'RO @2',                             '2.2.3', objectRefcount, "Returns a value's reference count."],
  ['persist',         2,    'write fast @keyspace',                      'RW update @1',                      '2.2.0', persist,        "Removes a key's TTL."],
  ['pexpire',         -3,   'write fast @keyspace',                      'RW update @1',                      '2.6.0', pexpire,        "Sets a key's TTL in milliseconds."],
  ['pexpireat',       -3,   'write fast @keyspace',                      'RW update @1',                      '2.6.0', pexpireat,      "Sets a key's expire time as a Unix timestamp in milliseconds."],
  ['pexpiretime',     2,    'readonly fast @keyspace',                   'RO access @1',                      '7.0.0', pexpiretime,    "Returns a key's expire time as a Unix timestamp in milliseconds."],
  ['pttl',            2,    'readonly fast @keyspace',                   'RO access @1',                      '2.6.0', pttl,           "Returns a key's remaining TTL in milliseconds."],
  ['randomkey',       1,    'readonly touches_arbitrary_keys @keyspace', '',                                  '1.0.0', randomkey,      'Returns a randomly chosen key.'],
  ['rename',          3,    'write @keyspace',                           'RW access delete @1; OW update @2', '1.0.0', rename,         'Renames a key, replacing any key with the new name.'],
  ['renamenx',        3,    'write fast @keyspace',                      'RW access delete @1; OW insert @2', '1.0.0', renamenx,       'Renames a key unless the new name exists.'],
  ['restore',         -4,   'write denyoom @keyspace @dangerous',        'OW update @1',                      '2.6.0', restore,        'Creates a key from a DUMP payload.'],
  ['scan',            -2,   'readonly touches_arbitrary_keys @keyspace', '',                                  '2.8.0', scan,           'Returns the next batch of key names, and a cursor to continue from.'],
  ['sort',            -2,   'write denyoom @set @sortedset @list @dangerous', 'RO access @1; RO access @?; OW update @?', '1.0.0', sort, 'Sorts the elements of a list, set or sorted set, and may store them.'],
  ['sort_ro',         -2,   'readonly @set @sortedset @list @dangerous', 'RO access @1; RO access @?', '7.0.0', sortReadOnly, 'Runs SORT without STORE, so replicas accept it.'],
  ['touch',           -2,   'readonly fast @keyspace',                   'RO @1..-1',                         '3.2.1', touch,          'Updates the access time of keys and counts those that exist.'],
  ['ttl',             2,    'readonly fast @keyspace',                   'RO access @1',                      '1.0.0', ttl,            "Returns a key's remaining TTL in seconds."],
  ['type',            2,    'readonly fast @keyspace',                   'RO @1',                             '1.0.0', type,           'Returns the data type of a key.'],
  ['unlink',          -2,   'write fast @keyspace',                      'RM delete @1..-1',                  '4.0.0', unlink,         'Deletes keys immediately and frees their memory in the background.'],
];
