/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const ON_ALL_NODES = 'request_policy:all_nodes response_policy:all_succeeded';
const EVERYWHERE = 'request_policy:all_shards response_policy:all_succeeded';

const DEPENDS = 'The cost of the Lua code and its commands';
const ARGUMENTS = 'numkeys:integer key#0?* arg?*';
const UNKNOWN_USE = 'Lua code may do anything that its command allows: ';

export const scriptDocs = (): readonly DocRow[] => [
  ['eval', DEPENDS, `script ${ARGUMENTS}`, { keyNote: `${UNKNOWN_USE}RW and UPDATE` }],
  ['eval_ro', DEPENDS, `script ${ARGUMENTS}`, { keyNote: `${UNKNOWN_USE}RO and ACCESS` }],
  ['evalsha', DEPENDS, `sha1 ${ARGUMENTS}`],
  ['evalsha_ro', DEPENDS, `sha1 ${ARGUMENTS}`],
  ['script', 'See each subcommand.', ''],
  ['script|debug', 'O(1)', 'mode(YES | SYNC | NO)'],
  [
    'script|exists',
    'O(K) for K digests',
    'sha1*',
    { tips: 'request_policy:all_shards response_policy:agg_logical_and' },
  ],
  [
    'script|flush',
    'O(N) for N scripts',
    'async(ASYNC | SYNC)?@6.2.0',
    { tips: ON_ALL_NODES, history: [['6.2.0', 'Adds the ASYNC and SYNC options.']] },
  ],
  ['script|show', 'O(1)', 'sha1'],
  ['script|help', 'O(1)', ''],
  ['script|kill', 'O(1)', '', { tips: 'request_policy:all_shards response_policy:one_succeeded' }],
  ['script|load', 'O(N) for N bytes of source', 'script', { tips: ON_ALL_NODES }],
  [
    'fcall',
    'The cost of the Lua code and its commands',
    `function ${ARGUMENTS}`,
    { keyNote: `${UNKNOWN_USE}RW and UPDATE` },
  ],
  [
    'fcall_ro',
    'The cost of the Lua code and its commands',
    `function ${ARGUMENTS}`,
    { keyNote: `${UNKNOWN_USE}RO and ACCESS` },
  ],
  ['function|help', 'O(1)', ''],
  ['function|kill', 'O(1)', '', { tips: 'request_policy:all_shards response_policy:one_succeeded' }],
  ['function|stats', 'O(1)', '', { tips: 'nondeterministic_output request_policy:all_shards response_policy:special' }],
  ['function', 'See each subcommand.', ''],
  ['function|dump', 'O(N) for N bytes of source', ''],
  ['function|flush', 'O(N) for N functions', 'async(ASYNC | SYNC)?', { tips: EVERYWHERE }],
  [
    'function|list',
    'O(N) for N functions',
    'LIBRARYNAME=library-name-pattern? WITHCODE?',
    { tips: 'nondeterministic_output_order' },
  ],
  ['function|delete', 'O(1)', 'library-name', { tips: EVERYWHERE }],
  [
    'function|load',
    'O(N) for N bytes of source, plus running its top level',
    'REPLACE? function-code',
    { tips: EVERYWHERE },
  ],
  [
    'function|restore',
    'O(N) for N bytes of source, plus running its top level',
    'serialized-value policy(FLUSH | APPEND | REPLACE)?',
    { tips: EVERYWHERE },
  ],
];
