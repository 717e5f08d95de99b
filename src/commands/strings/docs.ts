/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const TIMES =
  'EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time';

export const stringDocs = (): readonly DocRow[] => [
  ['append', 'O(K) for K new bytes, plus a copy if the string outgrows its block', 'key#0 value'],
  ['decr', 'O(1)', 'key#0'],
  ['decrby', 'O(1)', 'key#0 decrement:integer'],
  [
    'delex',
    'O(1) for IFEQ and IFNE, O(N) for a digest of N bytes',
    'key#0 condition(IFEQ=ifeq-value | IFNE=ifne-value | IFDEQ=ifdeq-digest:integer | IFDNE=ifdne-digest:integer)?',
  ],
  ['delifeq', 'O(1)', 'key#0 value'],
  ['digest', 'O(N) for N bytes', 'key#0'],
  [
    'increx',
    'O(1)',
    `key#0 increment(BYFLOAT=float:double | BYINT=integer:integer)? SATURATE? LBOUND=lowerbound? UBOUND=upperbound? expiration(${TIMES} | PERSIST)? ENX?`,
  ],
  [
    'msetex',
    'O(K) for K keys',
    `numkeys:integer data{key#0 value}* condition(NX | XX)? expiration(${TIMES} | KEEPTTL)?`,
    { tips: 'request_policy:multi_shard response_policy:all_succeeded' },
  ],
  ['get', 'O(1)', 'key#0'],
  ['getdel', 'O(1)', 'key#0'],
  [
    'getex',
    'O(1)',
    'key#0 expiration(EX=seconds:integer | PX=milliseconds:integer | EXAT=unix-time-seconds:unix-time | PXAT=unix-time-milliseconds:unix-time | PERSIST)?',
    { keyNote: 'Setting an expiry time is a write' },
  ],
  ['getrange', 'O(K) for K bytes returned', 'key#0 start:integer end:integer'],
  ['getset', 'O(1)', 'key#0 value', { deprecated: ['6.2.0', '`SET ... GET`'] }],
  ['incr', 'O(1)', 'key#0'],
  ['incrby', 'O(1)', 'key#0 increment:integer'],
  ['incrbyfloat', 'O(1)', 'key#0 increment:double'],
  ['lcs', 'O(A*B) for strings of A and B bytes', 'key1#0 key2#0 LEN? IDX? MINMATCHLEN=len:integer? WITHMATCHLEN?'],
  ['mget', 'O(K) for K keys', 'key#0*', { tips: 'request_policy:multi_shard' }],
  [
    'mset',
    'O(K) for K keys',
    'key_value{key#0 value}*',
    { tips: 'request_policy:multi_shard response_policy:all_succeeded' },
  ],
  [
    'msetnx',
    'O(K) for K keys',
    'key_value{key#0 value}*',
    { tips: 'request_policy:multi_shard response_policy:agg_min' },
  ],
  ['psetex', 'O(1)', 'key#0 milliseconds:integer value'],
  [
    'set',
    'O(1)',
    'key#0 value condition(NX | XX)?@2.6.12 GET?@6.2.0 expiration(EX=seconds:integer@2.6.12 | PX=milliseconds:integer@2.6.12 | EXAT=unix-time-seconds:unix-time@6.2.0 | PXAT=unix-time-milliseconds:unix-time@6.2.0 | KEEPTTL@6.0.0)?',
    {
      history: [
        ['2.6.12', 'Adds the EX, PX, NX and XX options.'],
        ['6.0.0', 'Adds the KEEPTTL option.'],
        ['6.2.0', 'Adds the GET, EXAT and PXAT options.'],
        ['7.0.0', 'NX and GET can be combined.'],
      ],
      keyNote: 'With GET, the old value is read',
    },
  ],
  ['setex', 'O(1)', 'key#0 seconds:integer value'],
  ['setnx', 'O(1)', 'key#0 value'],
  ['setrange', 'O(K) for K new bytes, plus a copy if the string outgrows its block', 'key#0 offset:integer value'],
  ['strlen', 'O(1)', 'key#0'],
  ['substr', 'O(K) for K bytes returned', 'key#0 start:integer end:integer', { deprecated: ['2.0.0', '`GETRANGE`'] }],
];
