/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const ON_ALL_NODES = 'request_policy:all_nodes response_policy:all_succeeded';
const EVERYWHERE = 'request_policy:all_shards response_policy:all_succeeded';

const DEPENDS = 'Depends on the script that is executed.';
const ARGUMENTS = 'numkeys:integer key#0?* arg?*';
const UNKNOWN_USE = 'We cannot tell how the keys will be used so we assume the worst, ';

export const scriptDocs = (): readonly DocRow[] => [
  ['eval', DEPENDS, `script ${ARGUMENTS}`, { keyNote: `${UNKNOWN_USE}RW and UPDATE` }],
  ['eval_ro', DEPENDS, `script ${ARGUMENTS}`, { keyNote: `${UNKNOWN_USE}RO and ACCESS` }],
  ['evalsha', DEPENDS, `sha1 ${ARGUMENTS}`],
  ['evalsha_ro', DEPENDS, `sha1 ${ARGUMENTS}`],
  ['script', 'Depends on subcommand.', ''],
  ['script|debug', 'O(1)', 'mode(YES | SYNC | NO)'],
  [
    'script|exists',
    'O(N) with N being the number of scripts to check (so checking a single script is an O(1) operation).',
    'sha1*',
    { tips: 'request_policy:all_shards response_policy:agg_logical_and' },
  ],
  [
    'script|flush',
    'O(N) with N being the number of scripts in cache',
    'async(ASYNC | SYNC)?@6.2.0',
    { tips: ON_ALL_NODES, history: [['6.2.0', 'Adds the ASYNC and SYNC options.']] },
  ],
  ['script|show', 'O(1)', 'sha1'],
  ['script|help', 'O(1)', ''],
  ['script|kill', 'O(1)', '', { tips: 'request_policy:all_shards response_policy:one_succeeded' }],
  ['script|load', 'O(N) with N being the length in bytes of the script body.', 'script', { tips: ON_ALL_NODES }],
  [
    'fcall',
    'Depends on the function that is executed.',
    `function ${ARGUMENTS}`,
    { keyNote: `${UNKNOWN_USE}RW and UPDATE` },
  ],
  [
    'fcall_ro',
    'Depends on the function that is executed.',
    `function ${ARGUMENTS}`,
    { keyNote: `${UNKNOWN_USE}RO and ACCESS` },
  ],
  ['function|help', 'O(1)', ''],
  ['function|kill', 'O(1)', '', { tips: 'request_policy:all_shards response_policy:one_succeeded' }],
  ['function|stats', 'O(1)', '', { tips: 'nondeterministic_output request_policy:all_shards response_policy:special' }],
  ['function', 'Depends on subcommand.', ''],
  ['function|dump', 'O(N) where N is the number of functions', ''],
  ['function|flush', 'O(N) where N is the number of functions deleted', 'async(ASYNC | SYNC)?', { tips: EVERYWHERE }],
  [
    'function|list',
    'O(N) where N is the number of functions',
    'LIBRARYNAME=library-name-pattern? WITHCODE?',
    { tips: 'nondeterministic_output_order' },
  ],
  ['function|delete', 'O(1)', 'library-name', { tips: EVERYWHERE }],
  ['function|load', 'O(1) (considering compilation time is redundant)', 'REPLACE? function-code', { tips: EVERYWHERE }],
  [
    'function|restore',
    'O(N) where N is the number of functions on the payload',
    'serialized-value policy(FLUSH | APPEND | REPLACE)?',
    { tips: EVERYWHERE },
  ],
];
