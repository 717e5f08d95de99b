/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocExtras, DocRow } from '../docs-syntax.js';

const FRACTIONS: DocExtras = { history: [['6.0.0', 'Accepts a fractional timeout.']] };

export const listDocs = (): readonly DocRow[] => [
  ['blmove', 'O(1)', 'source#0 destination#1 wherefrom(LEFT | RIGHT) whereto(LEFT | RIGHT) timeout:double'],
  [
    'blmpop',
    'O(K+M) for K keys and M results',
    'timeout:double numkeys:integer key#0* where(LEFT | RIGHT) COUNT=count:integer?',
  ],
  ['blpop', 'O(K) for K keys', 'key#0* timeout:double', FRACTIONS],
  ['brpop', 'O(K) for K keys', 'key#0* timeout:double', FRACTIONS],
  [
    'brpoplpush',
    'O(1)',
    'source#0 destination#1 timeout:double',
    { ...FRACTIONS, deprecated: ['6.2.0', '`BLMOVE ... RIGHT LEFT`'] },
  ],
  ['lindex', 'O(D) at distance D from the nearer end', 'key#0 index:integer'],
  ['linsert', 'O(N) for N elements compared', 'key#0 where(BEFORE | AFTER) pivot element'],
  ['llen', 'O(1)', 'key#0'],
  ['lmove', 'O(1)', 'source#0 destination#1 wherefrom(LEFT | RIGHT) whereto(LEFT | RIGHT)'],
  ['lmpop', 'O(K+M) for K keys and M results', 'numkeys:integer key#0* where(LEFT | RIGHT) COUNT=count:integer?'],
  ['lpop', 'O(K) for K results', 'key#0 count:integer?@6.2.0', { history: [['6.2.0', 'Accepts a count.']] }],
  [
    'lpos',
    'O(N) for N elements compared',
    'key#0 element RANK=rank:integer? COUNT=num-matches:integer? MAXLEN=len:integer?',
  ],
  ['lpush', 'O(K) for K given elements', 'key#0 element*', { history: [['2.4.0', 'Accepts multiple elements.']] }],
  ['lpushx', 'O(K) for K given elements', 'key#0 element*', { history: [['4.0.0', 'Accepts multiple elements.']] }],
  ['lrange', 'O(D+K) for K results at distance D from the nearer end', 'key#0 start:integer stop:integer'],
  ['lrem', 'O(N) for N elements compared', 'key#0 count:integer element'],
  ['lset', 'O(D) at distance D from the nearer end', 'key#0 index:integer element'],
  ['ltrim', 'O(K) at most, for K elements dropped', 'key#0 start:integer stop:integer'],
  ['rpop', 'O(K) for K results', 'key#0 count:integer?@6.2.0', { history: [['6.2.0', 'Accepts a count.']] }],
  ['rpoplpush', 'O(1)', 'source#0 destination#1', { deprecated: ['6.2.0', '`LMOVE ... RIGHT LEFT`'] }],
  ['rpush', 'O(K) for K given elements', 'key#0 element*', { history: [['2.4.0', 'Accepts multiple elements.']] }],
  ['rpushx', 'O(K) for K given elements', 'key#0 element*', { history: [['4.0.0', 'Accepts multiple elements.']] }],
];
