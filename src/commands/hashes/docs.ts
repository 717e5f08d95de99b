/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const hashDocs = (): readonly DocRow[] => [
  ['hdel', 'O(K) for K given fields', 'key#0 field*', { history: [['2.4.0', 'Accepts multiple fields.']] }],
  ['hexists', 'O(1)', 'key#0 field'],
  ['hget', 'O(1)', 'key#0 field'],
  ['hgetall', 'O(N) for N fields', 'key#0', { tips: 'nondeterministic_output_order' }],
  ['hincrby', 'O(1)', 'key#0 field increment:integer'],
  ['hincrbyfloat', 'O(1)', 'key#0 field increment:double'],
  ['hkeys', 'O(N) for N fields', 'key#0', { tips: 'nondeterministic_output_order' }],
  ['hlen', 'O(1)', 'key#0'],
  ['hmget', 'O(K) for K given fields', 'key#0 field*'],
  ['hmset', 'O(K) for K given fields', 'key#0 field_value{field value}*', { deprecated: ['4.0.0', '`HSET`'] }],
  [
    'hrandfield',
    'O(K) for K results',
    'key#0 options{count:integer WITHVALUES?}?',
    { tips: 'nondeterministic_output' },
  ],
  [
    'hscan',
    'O(COUNT) per call; a compact encoding is returned whole',
    'key#0 cursor:integer MATCH=pattern:pattern? COUNT=count:integer?',
    { tips: 'nondeterministic_output' },
  ],
  [
    'hset',
    'O(K) for K given fields',
    'key#0 field_value{field value}*',
    { history: [['4.0.0', 'Accepts multiple field-value pairs.']] },
  ],
  ['hsetnx', 'O(1)', 'key#0 field value'],
  ['hstrlen', 'O(1)', 'key#0 field'],
  ['hvals', 'O(N) for N fields', 'key#0', { tips: 'nondeterministic_output_order' }],
  [
    'hexpire',
    'O(log V) per field, for V fields with a TTL',
    'key#0 seconds:integer condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hexpireat',
    'O(log V) per field, for V fields with a TTL',
    'key#0 unix-time-seconds:unix-time condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hpexpire',
    'O(log V) per field, for V fields with a TTL',
    'key#0 milliseconds:integer condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hpexpireat',
    'O(log V) per field, for V fields with a TTL',
    'key#0 unix-time-milliseconds:unix-time condition(NX | XX | GT | LT)? FIELDS=fields{numfields:integer field*}',
  ],
  ['hexpiretime', 'O(K) for K given fields', 'key#0 FIELDS=fields{numfields:integer field*}'],
  ['hpexpiretime', 'O(K) for K given fields', 'key#0 FIELDS=fields{numfields:integer field*}'],
  [
    'hpttl',
    'O(K) for K given fields',
    'key#0 FIELDS=fields{numfields:integer field*}',
    { tips: 'nondeterministic_output' },
  ],
  [
    'httl',
    'O(K) for K given fields',
    'key#0 FIELDS=fields{numfields:integer field*}',
    { tips: 'nondeterministic_output' },
  ],
  ['hpersist', 'O(log V) per field, for V fields with a TTL', 'key#0 FIELDS=fields{numfields:integer field*}'],
  ['hgetdel', 'O(K) for K given fields', 'key#0 FIELDS=fields{numfields:integer field*}'],
  [
    'hgetex',
    'O(log V) per field, for V fields with a TTL',
    'key#0 expiration(EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time | PERSIST)? FIELDS=fields{numfields:integer field*}',
  ],
  [
    'hsetex',
    'O(log V) per field, for V fields with a TTL',
    'key#0 condition(FNX | FXX)? expiration(EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time | KEEPTTL)? FIELDS=fields{numfields:integer data{field value}*}',
  ],
];
