/** The command table rows for hash commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { hdel, hexists, hget, hincrby, hincrbyfloat, hlen, hmget, hmset, hset, hsetnx, hstrlen } from './fields.js';
import { hgetall, hkeys, hrandfield, hscan, hvals } from './iterate.js';
import {
  hexpire,
  hexpireat,
  hexpiretime,
  hgetdel,
  hgetex,
  hpersist,
  hpexpire,
  hpexpireat,
  hpexpiretime,
  hpttl,
  hsetex,
  httl,
} from './ttls.js';

// biome-ignore format: a table
export const HASH_ROWS: readonly Row[] = [
  // name          arity flags and categories        keys                            since    handler       summary
  ['hdel',         -3,   'write fast @hash',         'RW delete @1 member@2',        '2.0.0', hdel,         'Removes fields from a hash, and deletes the key if none remain.'],
  ['hexists',      3,    'readonly fast @hash',      'RO @1 member@2',               '2.0.0', hexists,      'Checks whether a hash has a field.'],
  ['hget',         3,    'readonly fast @hash',      'RO access @1 member@2',        '2.0.0', hget,         'Reads one field of a hash.'],
  ['hgetall',      2,    'readonly @hash',           'RO access @1',                 '2.0.0', hgetall,      'Returns every field of a hash with its value.'],
  ['hincrby',      4,    'write denyoom fast @hash', 'RW access update @1 member@2', '2.0.0', hincrby,      'Adds an integer amount to a hash field.'],
  ['hincrbyfloat', 4,    'write denyoom fast @hash', 'RW access update @1 member@2', '2.6.0', hincrbyfloat, 'Adds a floating-point amount to a hash field.'],
  ['hkeys',        2,    'readonly @hash',           'RO access @1',                 '2.0.0', hkeys,        'Lists the field names of a hash.'],
  ['hlen',         2,    'readonly fast @hash',      'RO @1',                        '2.0.0', hlen,         'Counts the fields of a hash.'],
  ['hmget',        -3,   'readonly fast @hash',      'RO access @1 member@2',        '2.0.0', hmget,        'Reads several fields of a hash.'],
  ['hmset',        -4,   'write denyoom fast @hash', 'RW update @1 member@2',        '2.0.0', hmset,        'Sets several hash fields. Deprecated in favor of HSET.'],
  ['hrandfield',   -2,   'readonly @hash',           'RO access @1',                 '6.2.0', hrandfield,   'Returns random fields without removing them.'],
  ['hscan',        -3,   'readonly @hash',           'RO access @1',                 '2.8.0', hscan,        'Iterates incrementally over the fields of a hash.'],
  ['hset',         -4,   'write denyoom fast @hash', 'RW update @1 member@2',        '2.0.0', hset,         'Sets hash fields, creating the key if needed.'],
  ['hsetnx',       4,    'write denyoom fast @hash', 'RW insert @1 member@2',        '2.0.0', hsetnx,       'Sets a hash field unless it exists.'],
  ['hstrlen',      3,    'readonly fast @hash',      'RO @1 member@2',               '3.2.0', hstrlen,      "Returns the length of a field's value in bytes."],
  ['hvals',        2,    'readonly @hash',           'RO access @1',                 '2.0.0', hvals,        'Lists the values of a hash.'],

  // Field TTLs
  ['hexpire',      -6,   'write fast valkey-9 redis-8 @hash',         'RW update @1',         '7.4.0', hexpire,      'Sets the TTL of hash fields in seconds.'],
  ['hexpireat',    -6,   'write fast valkey-9 redis-8 @hash',         'RW update @1',         '7.4.0', hexpireat,    'Sets the expiry time of hash fields in Unix seconds.'],
  ['hpexpire',     -6,   'write fast valkey-9 redis-8 @hash',         'RW update @1',         '7.4.0', hpexpire,     'Sets the TTL of hash fields in milliseconds.'],
  ['hpexpireat',   -6,   'write fast valkey-9 redis-8 @hash',         'RW update @1',         '7.4.0', hpexpireat,   'Sets the expiry time of hash fields in Unix milliseconds.'],
  ['hexpiretime',  -5,   'readonly fast valkey-9 redis-8 @hash',      'RO access @1',         '7.4.0', hexpiretime,  'Returns the expiry time of hash fields in Unix seconds.'],
  ['hpexpiretime', -5,   'readonly fast valkey-9 redis-8 @hash',      'RO access @1',         '7.4.0', hpexpiretime, 'Returns the expiry time of hash fields in Unix milliseconds.'],
  ['hpttl',        -5,   'readonly fast valkey-9 redis-8 @hash',      'RO access @1',         '7.4.0', hpttl,        'Returns the TTL of hash fields in milliseconds.'],
  ['httl',         -5,   'readonly fast valkey-9 redis-8 @hash',      'RO access @1',         '7.4.0', httl,         'Returns the TTL of hash fields in seconds.'],
  ['hpersist',     -5,   'write fast valkey-9 redis-8 @hash',         'RW update @1',         '7.4.0', hpersist,     'Removes the TTL of hash fields.'],
  ['hgetdel',      -5,   'write fast valkey-9 redis-8 @hash',         'RW access delete @1',  '8.0.0', hgetdel,      'Returns hash fields and deletes them.'],
  ['hgetex',       -5,   'write fast valkey-9 @hash',                 'RW access update @1',  '9.0.0', hgetex,       'Returns hash fields and optionally changes their TTL.'],
  ['hgetex',       -5,   'write fast redis-8 @hash',                  'RW access update @1',  '8.0.0', hgetex,       'Returns hash fields and optionally changes their TTL.'],
  ['hsetex',       -6,   'write denyoom fast valkey-9 @hash',         'RW insert @1',         '9.0.0', hsetex,       'Sets hash fields and optionally their TTL.'],
  ['hsetex',       -6,   'write denyoom fast redis-8 @hash',          'RW update @1',         '8.0.0', hsetex,       'Sets hash fields and optionally their TTL.'],
];
