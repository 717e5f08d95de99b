/** The command table rows for COMMAND and its subcommands, which need no keyspace. See row.ts for the columns. */
import type { ConnectionHandler } from '../handler.js';
import type { Row } from '../row.js';
import {
  commandAll,
  commandCount,
  commandDocs,
  commandGetKeys,
  commandGetKeysAndFlags,
  commandHelp,
  commandInfo,
  commandList,
} from './command.js';

// biome-ignore format: a table
export const COMMAND_ROWS: readonly Row<ConnectionHandler>[] = [
  ['command',                 -1,   'loading stale @connection',                        '',      '2.8.13', commandAll,             'Returns the arity, flags and key positions of all commands.'],
  ['command|count',           2,    'loading stale @connection',                        '',      '2.8.13', commandCount,           'Counts the commands.'],
  ['command|docs',            -2,   'loading stale @connection',                        '',      '7.0.0',  commandDocs,            'Returns the documentation of the given commands, or of all commands.'],
  ['command|getkeys',         -4,   'loading stale @connection',                        '',      '2.8.13', commandGetKeys,         'Returns the key arguments of a complete command.'],
  ['command|getkeysandflags', -4,   'loading stale @connection',                        '',      '7.0.0',  commandGetKeysAndFlags, 'Returns the key arguments of a complete command with their access flags.'],
  ['command|help',            2,    'loading stale @connection',                        '',      '5.0.0',  commandHelp,            'Lists the COMMAND subcommands.'],
  ['command|info',            -2,   'loading stale @connection',                        '',      '2.8.13', commandInfo,            'Returns the arity, flags and key positions of the given commands.'],
  ['command|list',            -2,   'loading stale @connection',                        '',      '7.0.0',  commandList,            'Lists command names, with an optional filter.'],
];
