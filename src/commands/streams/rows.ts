/**
 * The command table rows for stream commands. See row.ts for the columns.
 *
 * Unlike other collections, an empty stream is not deleted. It keeps its last ID and its groups.
 */
import type { Row } from '../row.js';
import { xadd, xdel, xsetid, xtrim } from './add.js';
import { xautoclaim, xclaim } from './claim.js';
import { xlen, xrange, xrevrange } from './entries.js';
import {
  xgroupCreate,
  xgroupCreateconsumer,
  xgroupDelconsumer,
  xgroupDestroy,
  xgroupHelp,
  xgroupSetid,
} from './groups.js';
import { xinfoConsumers, xinfoGroups, xinfoHelp, xinfoStream } from './info.js';
import { xack, xpending } from './pending.js';
import { xread } from './read.js';
import { xreadgroup } from './read-group.js';
import { xcfgset, xidmprecord } from './idempotent.js';
import { xnack } from './nack.js';
import { xackdel, xdelex } from './references.js';

// biome-ignore format: a table
export const STREAM_ROWS: readonly Row[] = [
  // name                   arity flags and categories          keys                          since    handler
  // summary
  ['xack',                  -4, 'write fast @stream',         'RW update @1',               '5.0.0', xack,                 "Acknowledges entries, removing them from a group's pending list."],
  ['xadd',                  -5, 'write denyoom fast @stream', 'RW update @1',               '5.0.0', xadd,                 'Appends an entry to a stream, creating the key if needed.'],
  ['xautoclaim',            -6, 'write fast @stream',         'RW delete @1',               '6.2.0', xautoclaim,           'Transfers pending entries that have been idle too long to a consumer.'],
  ['xclaim',                -6, 'write fast @stream',         'RW update @1',               '5.0.0', xclaim,               'Transfers the given pending entries to a consumer.'],
  ['xdel',                  -3, 'write fast @stream',         'RW delete @1',               '5.0.0', xdel,                 'Removes stream entries by ID.'],
  ['xgroup',                -2, '',                           '',                           '5.0.0', null,                 'Groups the subcommands that manage consumer groups.'],
  ['xgroup|create',         -5, 'write denyoom @stream',      'RW insert @2',               '5.0.0', xgroupCreate,         'Adds a consumer group to a stream.'],
  ['xgroup|createconsumer', 5,  'write denyoom @stream',      'RW insert @2',               '6.2.0', xgroupCreateconsumer, 'Adds a consumer to a group.'],
  ['xgroup|delconsumer',    5,  'write @stream',              'RW delete @2',               '5.0.0', xgroupDelconsumer,    'Removes a consumer and its pending entries.'],
  ['xgroup|destroy',        4,  'write @stream',              'RW delete @2',               '5.0.0', xgroupDestroy,        'Removes a consumer group from a stream.'],
  ['xgroup|help',           2,  'loading stale @stream',      '',                           '5.0.0', xgroupHelp,           'Lists the XGROUP subcommands.'],
  ['xgroup|setid',          -5, 'write @stream',              'RW update @2',               '5.0.0', xgroupSetid,          "Moves a group's last delivered ID."],
  ['xinfo',                 -2, '',                           '',                           '5.0.0', null,                 'Groups the subcommands that inspect streams and consumer groups.'],
  ['xinfo|consumers',       4,  'readonly @stream',           'RO access @2',               '5.0.0', xinfoConsumers,       'Lists the consumers of a group.'],
  ['xinfo|groups',          3,  'readonly @stream',           'RO access @2',               '5.0.0', xinfoGroups,          'Shows the position, lag and pending count of each group.'],
  ['xinfo|help',            2,  'loading stale @stream',      '',                           '5.0.0', xinfoHelp,            'Lists the XINFO subcommands.'],
  ['xinfo|stream',          -3, 'readonly @stream',           'RO access @2',               '5.0.0', xinfoStream,          'Describes a stream. FULL adds its entries, groups and pending entries.'],
  ['xlen',                  2,  'readonly fast @stream',      'RO @1',                      '5.0.0', xlen,                 'Counts the entries of a stream.'],
  ['xpending',              -3, 'readonly @stream',           'RO access @1',               '5.0.0', xpending,             'Reports the entries that were delivered but not yet acknowledged.'],
  ['xrange',                -4, 'readonly @stream',           'RO access @1',               '5.0.0', xrange,               'Returns the entries between two IDs.'],
  ['xread',                 -4, 'readonly blocking @stream',  'RO access @STREAMS>1..-1%2', '5.0.0', xread,                'Returns the entries after given IDs, optionally blocking until some arrive.'],
  ['xreadgroup',            -7, 'write blocking @stream',     'RO access @STREAMS>4..-1%2', '5.0.0', xreadgroup,           'Reads entries as a consumer of a group, optionally blocking until some arrive.'],
  ['xrevrange',             -4, 'readonly @stream',           'RO access @1',               '5.0.0', xrevrange,            'Returns the entries between two IDs, newest first.'],
  ['xsetid',                -3, 'write denyoom fast @stream', 'RW update @1',               '5.0.0', xsetid,               "Sets a stream's last ID and counters. Used internally for replication and the AOF."],
  ['xtrim',                 -4, 'write @stream',              'RW delete @1',               '5.0.0', xtrim,                'Removes the oldest entries, down to a maximum length or a minimum ID.'],

  ['xackdel',     -6, 'write fast redis-8 @stream',         'RW update delete @1', '8.2.0', xackdel,     'Acknowledges entries and deletes them from the stream.'],
  ['xcfgset',     -2, 'write fast redis-8 @stream',         'RW update @1',        '8.6.0', xcfgset,     'Sets for how long and how many idempotent IDs a stream remembers.'],
  ['xdelex',      -5, 'write fast redis-8 @stream',         'RW delete @1',        '8.2.0', xdelex,      'Removes stream entries, with regard to the groups that refer to them.'],
  ['xidmprecord', 5,  'write denyoom fast redis-8 @stream', 'RW update @1',        '8.6.2', xidmprecord, 'Records the idempotent ID of an entry. Used internally for the AOF.'],
  ['xnack',       -7, 'write fast redis-8 @stream',         'RW update @1',        '8.8.0', xnack,       'Releases pending entries, so that any consumer can claim them at once.'],
];
