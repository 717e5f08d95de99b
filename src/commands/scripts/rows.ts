/** The command table rows for scripts and functions. See row.ts for the columns. */
import type { Row } from '../row.js';
import {
  evaluate,
  evaluateDigest,
  evaluateDigestReadOnly,
  evaluateReadOnly,
  scriptDebug,
  scriptExists,
  scriptFlush,
  scriptKill,
  scriptLoad,
  scriptShow,
} from './eval.js';
import {
  callFunction,
  callFunctionReadOnly,
  functionDelete,
  functionDump,
  functionKill,
  functionStats,
  functionFlush,
  functionList,
  functionLoad,
  functionRestore,
} from './functions.js';
import { functionHelp, scriptHelp } from './help.js';

/** The flags shared by all commands that run scripts. */
const RUNS = 'noscript stale skip_monitor no_mandatory_keys @scripting';

// biome-ignore format: a table
export const SCRIPT_ROWS: readonly Row[] = [
  // name             arity flags and categories                keys since    handler           summary
  ['eval',             -3,  `${RUNS} may_replicate`,          'RW access update @2:numkeys', '2.6.0', evaluate, 'Runs a Lua script.'],
  ['eval_ro',          -3,  `readonly ${RUNS}`,               'RO access @2:numkeys',        '7.0.0', evaluateReadOnly, 'Runs a Lua script that may not write.'],
  ['evalsha',          -3,  `${RUNS} may_replicate`,          'RW access update @2:numkeys', '2.6.0', evaluateDigest, 'Runs a cached Lua script, given its SHA-1.'],
  ['evalsha_ro',       -3,  `readonly ${RUNS}`,               'RO access @2:numkeys',        '7.0.0', evaluateDigestReadOnly, 'Runs a cached Lua script that may not write, given its SHA-1.'],
  ['script',           -2,  '',                               '',  '2.6.0', null,            'Groups the subcommands that manage the script cache.'],
  ['script|debug',     3,   'noscript @scripting',            '',  '3.2.0', scriptDebug,     'Sets the script debugging mode.'],
  ['script|exists',    -3,  'noscript @scripting',            '',  '2.6.0', scriptExists,    'Checks which of the given SHA-1 digests are in the script cache.'],
  ['script|flush',     -2,  'noscript @scripting',            '',  '2.6.0', scriptFlush,     'Empties the script cache.'],
  ['script|help',      2,   'loading stale @scripting',       '',  '5.0.0', scriptHelp,      'Lists the SCRIPT subcommands.'],
  ['script|kill',      2,   'noscript allow_busy @scripting', '',  '2.6.0', scriptKill,      'Stops the running script unless it has already written.'],
  ['script|load',      3,   'noscript stale @scripting',      '',  '2.6.0', scriptLoad,      'Adds a script to the cache without running it.'],
  ['script|show',      3,   'noscript stale valkey-9 @scripting', '', '8.0.0', scriptShow,    'Returns the source of a cached script.'],
  ['fcall',            -3,  `${RUNS} may_replicate`,          'RW access update @2:numkeys', '7.0.0', callFunction, 'Calls a function from a loaded library.'],
  ['fcall_ro',         -3,  `readonly ${RUNS}`,               'RO access @2:numkeys',        '7.0.0', callFunctionReadOnly, 'Calls a function that may not write.'],
  ['function',         -2,  '',                                 '',  '7.0.0', null,            'Groups the subcommands that manage function libraries.'],
  ['function|delete',  3,   'write noscript @scripting',        '',  '7.0.0', functionDelete,  'Unloads one function library.'],
  ['function|dump',    2,   'noscript @scripting',              '',  '7.0.0', functionDump,    'Serializes all libraries for FUNCTION RESTORE.'],
  ['function|flush',   -2,  'write noscript @scripting',        '',  '7.0.0', functionFlush,   'Unloads every function library.'],
  ['function|help',    2,   'loading stale @scripting',       '',  '7.0.0', functionHelp,    'Lists the FUNCTION subcommands.'],
  ['function|kill',    2,   'noscript allow_busy @scripting', '',  '7.0.0', functionKill,    'Stops the running function unless it has already written.'],
  ['function|list',    -2,  'noscript @scripting',              '',  '7.0.0', functionList,    'Lists the libraries and their functions.'],
  ['function|load',    -3,  'write denyoom noscript @scripting', '', '7.0.0', functionLoad, 'Loads a library from its source code.'],
  ['function|restore', -3,  'write denyoom noscript @scripting', '', '7.0.0', functionRestore, 'Loads libraries from a FUNCTION DUMP payload.'],
  ['function|stats',   2,   'noscript allow_busy @scripting', '',  '7.0.0', functionStats,   'Reports the running function and the number of libraries and functions.'],
];
