/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const RESTORE_COMPLEXITY = 'O(N) for N bytes; up to O(N log N) if the value has an ordered index';
export const RESTORE_SYNTAX =
  'key#0 ttl:integer serialized-value REPLACE?@3.0.0 ABSTTL?@5.0.0 IDLETIME=seconds:integer?@5.0.0 FREQ=frequency:integer?@5.0.0';
export const RESTORE_HISTORY: readonly (readonly [string, string])[] = [
  ['3.0.0', 'Adds the REPLACE option.'],
  ['5.0.0', 'Adds the ABSTTL option.'],
  ['5.0.0', 'Adds the IDLETIME and FREQ options.'],
];

const SORT_COST = 'O(N log N) for N elements, or O(N) if BY has no *';
const SORT_SYNTAX =
  'key#0 BY=pattern:pattern#1? LIMIT=offset_count{offset:integer count:integer}? GET=pattern:pattern#1?*+ ' +
  'order(ASC | DESC)? ALPHA!sorting?';
const UNKNOWN_KEYS = 'BY and GET build key names from the elements, so the request does not show them';
const UNKNOWN_STORE = 'STORE has no fixed position';

export const keyDocs = (): readonly DocRow[] => [
  ['copy', 'O(N) for a value of size N', 'source#0 destination#1 DB=destination-db:integer? REPLACE?'],
  [
    'del',
    'O(N) for N keys and elements freed',
    'key#0*',
    { tips: 'request_policy:multi_shard response_policy:agg_sum' },
  ],
  ['dump', 'O(N) for a value of size N', 'key#0', { tips: 'nondeterministic_output' }],
  [
    'exists',
    'O(K) for K keys',
    'key#0*',
    { history: [['3.0.3', 'Accepts multiple keys.']], tips: 'request_policy:multi_shard response_policy:agg_sum' },
  ],
  [
    'expire',
    'O(1)',
    'key#0 seconds:integer condition(NX | XX | GT | LT)?@7.0.0',
    { history: [['7.0.0', 'Adds the NX, XX, GT and LT options.']] },
  ],
  [
    'expireat',
    'O(1)',
    'key#0 unix-time-seconds:unix-time condition(NX | XX | GT | LT)?@7.0.0',
    { history: [['7.0.0', 'Adds the NX, XX, GT and LT options.']] },
  ],
  ['expiretime', 'O(1)', 'key#0'],
  [
    'keys',
    'O(N) pattern matches for N stored keys',
    'pattern:pattern',
    { tips: 'request_policy:all_shards nondeterministic_output_order' },
  ],
  ['move', "O(1) for a collection; a string's bytes are copied", 'key#0 db:integer'],
  ['object', 'See each subcommand.', ''],
  ['object|encoding', 'O(1)', 'key#0', { tips: 'nondeterministic_output' }],
  ['object|freq', 'O(1)', 'key#0', { tips: 'nondeterministic_output' }],
  ['object|help', 'O(1)', ''],
  ['object|idletime', 'O(1)', 'key#0', { tips: 'nondeterministic_output' }],
  ['object|refcount', 'O(1)', 'key#0', { tips: 'nondeterministic_output' }],
  ['persist', 'O(1)', 'key#0'],
  [
    'pexpire',
    'O(1)',
    'key#0 milliseconds:integer condition(NX | XX | GT | LT)?@7.0.0',
    { history: [['7.0.0', 'Adds the NX, XX, GT and LT options.']] },
  ],
  [
    'pexpireat',
    'O(1)',
    'key#0 unix-time-milliseconds:unix-time condition(NX | XX | GT | LT)?@7.0.0',
    { history: [['7.0.0', 'Adds the NX, XX, GT and LT options.']] },
  ],
  ['pexpiretime', 'O(1)', 'key#0'],
  ['pttl', 'O(1)', 'key#0', { history: [['2.8.0', 'Returns -2 for a missing key.']], tips: 'nondeterministic_output' }],
  ['randomkey', 'O(1)', '', { tips: 'request_policy:all_shards nondeterministic_output' }],
  ['rename', "O(1) for a collection; a string's bytes are copied", 'key#0 newkey#1'],
  [
    'renamenx',
    "O(1) for a collection; a string's bytes are copied",
    'key#0 newkey#1',
    { history: [['3.2.0', 'The new name may equal the old one.']] },
  ],
  ['restore', RESTORE_COMPLEXITY, RESTORE_SYNTAX, { history: RESTORE_HISTORY }],
  [
    'scan',
    'O(COUNT) per call',
    'cursor:integer MATCH=pattern:pattern? COUNT=count:integer? TYPE=type?@6.0.0',
    { history: [['6.0.0', 'Adds the TYPE option.']], tips: 'nondeterministic_output request_policy:special' },
  ],
  ['sort', SORT_COST, `${SORT_SYNTAX} STORE=destination#2?`, { keyNote: `; ${UNKNOWN_KEYS}; ${UNKNOWN_STORE}` }],
  ['sort_ro', SORT_COST, SORT_SYNTAX, { keyNote: `; ${UNKNOWN_KEYS}` }],
  ['touch', 'O(K) for K keys', 'key#0*', { tips: 'request_policy:multi_shard response_policy:agg_sum' }],
  ['ttl', 'O(1)', 'key#0', { history: [['2.8.0', 'Returns -2 for a missing key.']], tips: 'nondeterministic_output' }],
  ['type', 'O(1)', 'key#0'],
  [
    'unlink',
    'O(K) for K keys; large values are freed later, in steps',
    'key#0*',
    { tips: 'request_policy:multi_shard response_policy:agg_sum' },
  ],
];
