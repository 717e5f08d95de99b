/** SCRIPT HELP and FUNCTION HELP. The syntax lines match Redis. */
import type { Handler } from '../handler.js';
import { helpHandler, helpLines } from '../help.js';

// biome-ignore format: a table
const SCRIPT_HELP = [
  'SCRIPT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'DEBUG (YES|SYNC|NO)',
  "    Step through this connection's next EVAL. YES discards its writes; SYNC keeps them.",
  'EXISTS <sha1> [<sha1> ...]',
  '    Reply 1 for each digest that EVALSHA can run, and 0 for the others.',
  'FLUSH [ASYNC|SYNC]',
  '    Forget every script, so that EVALSHA answers NOSCRIPT.',
  'KILL',
  '    Stop a busy script, unless it has written.',
  'LOAD <script>',
  '    Compile a script and reply with its digest for EVALSHA.',
];

// biome-ignore format: a table
const FUNCTION_HELP = [
  'FUNCTION <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'LOAD [REPLACE] <FUNCTION CODE>',
  '    Register the functions of a library, whose first line is #!lua name=<name>.',
  'DELETE <LIBRARY NAME>',
  '    Remove a library with its functions.',
  'LIST [LIBRARYNAME PATTERN] [WITHCODE]',
  '    Show the libraries and their functions. LIBRARYNAME takes a glob; WITHCODE adds the source.',
  'STATS',
  '    Show the busy function, if any, and count the libraries and functions.',
  'KILL',
  '    Stop a busy function, unless it has written.',
  'FLUSH [ASYNC|SYNC]',
  '    Remove every library.',
  'DUMP',
  '    Export every library as one binary string.',
  'RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]',
  '    Import the result of DUMP. If a library exists already:',
  '    * APPEND: fail. This is the default.',
  '    * REPLACE: overwrite it. Function names must still be unique.',
  '    * FLUSH: remove it and all others first.',
];

export const functionHelp = helpHandler(FUNCTION_HELP);

export const scriptHelp: Handler = (_request, reply, _db, { node }) =>
  reply.lines(helpLines(node.table, SCRIPT_HELP, [['SHOW <sha1>', 'Return the source of a cached script.']]));
