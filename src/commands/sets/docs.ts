/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const setDocs = (): readonly DocRow[] => [
  ['sadd', 'O(K) for K given members', 'key#0 member*', { history: [['2.4.0', 'Accepts multiple members.']] }],
  ['scard', 'O(1)', 'key#0'],
  ['sdiff', 'O(N) for the N members of all sources', 'key#0*', { tips: 'nondeterministic_output_order' }],
  ['sdiffstore', 'O(N) for the N members of all sources', 'destination#0 key#1*'],
  ['sinter', 'O(S*K) for K sources, the smallest with S members', 'key#0*', { tips: 'nondeterministic_output_order' }],
  ['sintercard', 'O(S*K) for K sources, the smallest with S members', 'numkeys:integer key#0* LIMIT=limit:integer?'],
  ['sinterstore', 'O(S*K) for K sources, the smallest with S members', 'destination#0 key#1*'],
  ['sismember', 'O(1)', 'key#0 member'],
  ['smembers', 'O(N) for N members', 'key#0', { tips: 'nondeterministic_output_order' }],
  ['smismember', 'O(K) for K given members', 'key#0 member*'],
  ['smove', 'O(1)', 'source#0 destination#1 member'],
  [
    'spop',
    'O(K) for K results',
    'key#0 count:integer?@3.2.0',
    { history: [['3.2.0', 'Accepts a count.']], tips: 'nondeterministic_output' },
  ],
  [
    'srandmember',
    'O(K) for K results',
    'key#0 count:integer?@2.6.0',
    { history: [['2.6.0', 'Accepts a count.']], tips: 'nondeterministic_output' },
  ],
  ['srem', 'O(K) for K given members', 'key#0 member*', { history: [['2.4.0', 'Accepts multiple members.']] }],
  [
    'sscan',
    'O(COUNT) per call; a compact encoding is returned whole',
    'key#0 cursor:integer MATCH=pattern:pattern? COUNT=count:integer?',
    { tips: 'nondeterministic_output' },
  ],
  ['sunion', 'O(N) for the N members of all sources', 'key#0*', { tips: 'nondeterministic_output_order' }],
  ['sunionstore', 'O(N) for the N members of all sources', 'destination#0 key#1*'],
];
