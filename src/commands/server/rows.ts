/** The command table rows for server commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { COMMAND_ROWS } from './command-rows.js';
import { commandlogGet, commandlogHelp, commandlogLen, commandlogReset } from './commandlog.js';
import { configGet, configHelp, configResetStat, configRewrite, configSet } from './config.js';
import { dbSize, flushAll, flushDb, swapDb } from './databases.js';
import { debug } from './debug/debug.js';
import { role, time } from './time-role.js';
import { info } from './info.js';
import {
  latencyDoctor,
  latencyGraph,
  latencyHelp,
  latencyHistogram,
  latencyHistory,
  latencyLatest,
  latencyReset,
} from './latency.js';
import { lolwut } from './lolwut.js';
import { memoryDoctor, memoryHelp, memoryMallocStats, memoryPurge, memoryStats, memoryUsage } from './memory.js';
import { moduleHelp, moduleList, moduleLoad, moduleUnload } from './modules.js';
import { monitor } from './monitor.js';
import { hotkeysGet, hotkeysHelp, hotkeysReset, hotkeysStart, hotkeysStop } from './hotkeys.js';
import { slowlogGet, slowlogHelp, slowlogLen, slowlogReset } from './slowlog.js';
import { restore } from '../keys/dump.js';
import { backgroundRewrite, backgroundSave, lastSave, save } from './saving.js';
import { shutdown } from './shutdown.js';

// biome-ignore format: a table
export const SERVER_ROWS: readonly Row[] = [
  // name                     arity flags and categories                                keys     since     handler
  // summary
  ['bgrewriteaof',            1,    'admin noscript no_async_loading',                  '',      '1.0.0',  backgroundRewrite,      'Starts a background rewrite of the AOF from the current data.'],
  ['bgsave',                  -1,   'admin noscript no_async_loading',                  '',      '1.0.0',  backgroundSave,         'Saves an RDB snapshot in the background.'],
  ...COMMAND_ROWS,
  ['config',                  -2,   '',                                                 '',      '2.0.0',  null,                   'Groups the subcommands that read and change the configuration at runtime.'],
  ['config|get',              -3,   'admin noscript loading stale',                     '',      '2.0.0',  configGet,              'Returns the directives that match names or glob patterns.'],
  ['config|help',             2,    'loading stale',                                    '',      '5.0.0',  configHelp,             'Lists the CONFIG subcommands.'],
  ['config|resetstat',        2,    'admin noscript loading stale',                     '',      '2.0.0',  configResetStat,        'Resets the counters that INFO reports.'],
  ['config|rewrite',          2,    'admin noscript loading stale',                     '',      '2.8.0',  configRewrite,          'Writes the current configuration to the config file.'],
  ['config|set',              -4,   'admin noscript loading stale',                     '',      '2.0.0',  configSet,              'Sets one or more directives atomically.'],
  ['dbsize',                  1,    'readonly fast @keyspace',                          '',      '1.0.0',  dbSize,                 'Counts the keys in the selected database.'],
  ['debug',                   -2,   'admin noscript loading stale protected',           '',      '1.0.0',  debug,                  'Provides subcommands for testing and debugging the server.'],
  ['flushall',                -1,   'write @keyspace @dangerous',                       '',      '1.0.0',  flushAll,               'Deletes every key in every database.'],
  ['flushdb',                 -1,   'write @keyspace @dangerous',                       '',      '1.0.0',  flushDb,                'Deletes every key in the selected database.'],
  ['info',                    -1,   'loading stale @dangerous',                         '',      '1.0.0',  info,                   'Reports server state and statistics as `name:value` lines.'],
  ['lastsave',                1,    'loading stale fast @admin @dangerous',             '',      '1.0.0',  lastSave,               'Returns the Unix time of the last successful RDB save.'],
  ['latency',                 -2,   '',                                                 '',      '2.8.13', null,                   'Groups the subcommands of the latency monitor.'],
  ['latency|doctor',          2,    'admin noscript loading stale',                     '',      '2.8.13', latencyDoctor,          'Analyzes the recorded latency spikes and suggests fixes.'],
  ['latency|graph',           3,    'admin noscript loading stale',                     '',      '2.8.13', latencyGraph,           'Plots the latency samples of an event as ASCII art.'],
  ['latency|help',            2,    'loading stale',                                    '',      '2.8.13', latencyHelp,            'Lists the LATENCY subcommands.'],
  ['latency|histogram',       -2,   'admin noscript loading stale',                     '',      '7.0.0',  latencyHistogram,       'Returns a cumulative latency histogram for each command.'],
  ['latency|history',         3,    'admin noscript loading stale',                     '',      '2.8.13', latencyHistory,         'Lists the latency samples of one event.'],
  ['latency|latest',          2,    'admin noscript loading stale',                     '',      '2.8.13', latencyLatest,          'Lists the latest and the maximum latency of each event.'],
  ['latency|reset',           -2,   'admin noscript loading stale',                     '',      '2.8.13', latencyReset,           'Clears the samples of the given events, or of all events.'],
  ['lolwut',                  -1,   'readonly fast',                                    '',      '5.0.0',  lolwut,                 'Prints ASCII art and the server version.'],
  ['memory',                  -2,   '',                                                 '',      '4.0.0',  null,                   'Groups the subcommands that report on memory usage.'],
  ['memory|doctor',           2,    '',                                                 '',      '4.0.0',  memoryDoctor,           'Reports possible memory problems.'],
  ['memory|help',             2,    'loading stale',                                    '',      '4.0.0',  memoryHelp,             'Lists the MEMORY subcommands.'],
  ['memory|malloc-stats',     2,    '',                                                 '',      '4.0.0',  memoryMallocStats,      'Reports allocator statistics, which sextet does not have.'],
  ['memory|purge',            2,    '',                                                 '',      '4.0.0',  memoryPurge,            'Returns unused memory to the operating system.'],
  ['memory|stats',            2,    '',                                                 '',      '4.0.0',  memoryStats,            'Returns a breakdown of memory usage.'],
  ['memory|usage',            -3,   'readonly',                                         'RO @2', '4.0.0',  memoryUsage,            'Estimates the bytes used by a key and its value.'],
  ['module',                  -2,   '',                                                 '',      '4.0.0',  null,                   'Groups the subcommands for modules.'],
  ['module|help',             2,    'loading stale',                                    '',      '5.0.0',  moduleHelp,             'Lists the MODULE subcommands.'],
  ['module|list',             2,    'admin noscript',                                   '',      '4.0.0',  moduleList,             'Lists the built-in modules that are on.'],
  ['module|load',             -3,   'admin noscript no_async_loading protected',        '',      '4.0.0',  moduleLoad,             'Switches a built-in module on, like the loadmodule directive.'],
  ['module|loadex',           -3,   'admin noscript no_async_loading protected',        '',      '7.0.0',  moduleLoad,             'Like MODULE LOAD, and also sets directives of the module.'],
  ['module|unload',           3,    'admin noscript no_async_loading protected',        '',      '4.0.0',  moduleUnload,           'Always fails, because the built-in modules have value types.'],
  ['monitor',                 1,    'admin noscript loading stale',                     '',      '1.0.0',  monitor,                'Streams every command that the server executes.'],
  ['restore-asking',          -4,   'write denyoom asking @keyspace @dangerous',          'OW update @1', '3.0.0', restore,           'Runs RESTORE in a slot that this node is importing. Used by MIGRATE.'],
  ['role',                    1,    'noscript loading stale fast @admin @dangerous',    '',      '2.8.12', role,                   'Returns the replication role, offset, and replicas or primary.'],
  ['save',                    1,    'admin noscript no_async_loading no_multi',         '',      '1.0.0',  save,                   'Saves an RDB snapshot and blocks the server until it is written.'],
  ['shutdown',                -1,   'admin noscript loading stale no_multi allow_busy', '',      '1.0.0',  shutdown,               'Saves the data if configured to, then stops the server.'],
  ['commandlog',              -2,   'valkey-9',                                         '',      '8.1.0',  null,                   'Groups the subcommands of the logs of slow and large commands.'],
  ['commandlog|get',          4,    'admin loading stale valkey-9',                     '',      '8.1.0',  commandlogGet,          'Returns the latest entries of a log.'],
  ['commandlog|help',         2,    'loading stale valkey-9',                           '',      '8.1.0',  commandlogHelp,         'Lists the COMMANDLOG subcommands.'],
  ['commandlog|len',          3,    'admin loading stale valkey-9',                     '',      '8.1.0',  commandlogLen,          'Returns the number of entries in a log.'],
  ['commandlog|reset',        3,    'admin loading stale valkey-9',                     '',      '8.1.0',  commandlogReset,        'Empties a log.'],
  ['hotkeys',                 -2,   'redis-8',                                          '',      '8.6.0',  null,                   'Groups the subcommands that find the most used keys.'],
  ['hotkeys|get',             2,    'admin noscript redis-8',                           '',      '8.6.0',  hotkeysGet,             'Returns the keys with the most CPU time and traffic.'],
  ['hotkeys|help',            2,    'loading stale redis-8',                            '',      '8.6.1',  hotkeysHelp,            'Lists the HOTKEYS subcommands.'],
  ['hotkeys|reset',           2,    'admin noscript redis-8',                           '',      '8.6.0',  hotkeysReset,           'Discards the results of a tracking.'],
  ['hotkeys|start',           -2,   'admin noscript redis-8',                           '',      '8.6.0',  hotkeysStart,           'Starts to track the cost of keys.'],
  ['hotkeys|stop',            2,    'admin noscript redis-8',                           '',      '8.6.0',  hotkeysStop,            'Ends the tracking and keeps its results.'],
  ['slowlog',                 -2,   '',                                                 '',      '2.2.12', null,                   'Groups the subcommands of the slow log.'],
  ['slowlog|get',             -2,   'admin loading stale',                              '',      '2.2.12', slowlogGet,             'Lists the most recent slow log entries.'],
  ['slowlog|help',            2,    'loading stale',                                    '',      '6.2.0',  slowlogHelp,            'Lists the SLOWLOG subcommands.'],
  ['slowlog|len',             2,    'admin loading stale',                              '',      '2.2.12', slowlogLen,             'Counts the slow log entries.'],
  ['slowlog|reset',           2,    'admin loading stale',                              '',      '2.2.12', slowlogReset,           'Deletes all slow log entries.'],
  ['swapdb',                  3,    'write fast @keyspace @dangerous',                  '',      '4.0.0',  swapDb,                 'Swaps the contents of two databases for all clients.'],
  ['time',                    1,    'loading stale fast',                               '',      '2.6.0',  time,                   "Returns the server's Unix time in seconds and microseconds."],
];
