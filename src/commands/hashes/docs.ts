/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const hashDocs = (): readonly DocRow[] => [
  [
    'hdel',
    'O(N) where N is the number of fields to be removed.',
    'key#0 field*',
    { history: [['2.4.0', 'Accepts multiple fields.']] },
  ],
  ['hexists', 'O(1)', 'key#0 field'],
  ['hget', 'O(1)', 'key#0 field'],
  ['hgetall', 'O(N) where N is the size of the hash.', 'key#0', { tips: 'nondeterministic_output_order' }],
  ['hincrby', 'O(1)', 'key#0 field increment:integer'],
  ['hincrbyfloat', 'O(1)', 'key#0 field increment:double'],
  ['hkeys', 'O(N) where N is the size of the hash.', 'key#0', { tips: 'nondeterministic_output_order' }],
  ['hlen', 'O(1)', 'key#0'],
  ['hmget', 'O(N) where N is the number of fields being requested.', 'key#0 field*'],
  [
    'hmset',
    'O(N) where N is the number of fields being set.',
    'key#0 field_value{field value}*',
    { deprecated: ['4.0.0', '`HSET` with multiple field-value pairs'] },
  ],
  [
    'hrandfield',
    'O(N) where N is the number of fields returned',
    'key#0 options{count:integer WITHVALUES?}?',
    { tips: 'nondeterministic_output' },
  ],
  [
    'hscan',
    'O(1) for every call. O(N) for a complete iteration, including enough command calls for the cursor to return back to 0. N is the number of elements inside the collection..',
    'key#0 cursor:integer MATCH=pattern:pattern? COUNT=count:integer?',
    { tips: 'nondeterministic_output' },
  ],
  [
    'hset',
    'O(1) for each field/value pair added, so O(N) to add N field/value pairs when the command is called with multiple field/value pairs.',
    'key#0 field_value{field value}*',
    { history: [['4.0.0', 'Accepts multiple field-value pairs.']] },
  ],
  ['hsetnx', 'O(1)', 'key#0 field value'],
  ['hstrlen', 'O(1)', 'key#0 field'],
  ['hvals', 'O(N) where N is the size of the hash.', 'key#0', { tips: 'nondeterministic_output_order' }],
  [
    'hexpire',
    'O(N) where N is the number of specified fields.',
    'key#0 seconds:integer condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hexpireat',
    'O(N) where N is the number of specified fields.',
    'key#0 unix-time-seconds:unix-time condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hpexpire',
    'O(N) where N is the number of specified fields.',
    'key#0 milliseconds:integer condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hpexpireat',
    'O(N) where N is the number of specified fields.',
    'key#0 unix-time-milliseconds:unix-time condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  ['hexpiretime', 'O(N) where N is the number of specified fields.', 'key#0 FIELDS=fields{numfields:integer field*}'],
  ['hpexpiretime', 'O(N) where N is the number of specified fields.', 'key#0 FIELDS=fields{numfields:integer field*}'],
  [
    'hpttl',
    'O(N) where N is the number of specified fields.',
    'key#0 FIELDS=fields{numfields:integer field*}',
    { tips: 'nondeterministic_output' },
  ],
  [
    'httl',
    'O(N) where N is the number of specified fields.',
    'key#0 FIELDS=fields{numfields:integer field*}',
    { tips: 'nondeterministic_output' },
  ],
  ['hpersist', 'O(N) where N is the number of specified fields.', 'key#0 FIELDS=fields{numfields:integer field*}'],
  ['hgetdel', 'O(N) where N is the number of specified fields.', 'key#0 FIELDS=fields{numfields:integer field*}'],
  [
    'hgetex',
    'O(N) where N is the number of specified fields.',
    'key#0 expiration(EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time | PERSIST)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hsetex',
    'O(N) where N is the number of specified fields.',
    'key#0 condition(FNX | FXX)? expiration(EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time | KEEPTTL)? FIELDS=fields{numfields:integer data{field value}*}',
  ],
];
