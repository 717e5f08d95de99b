/**
 * The command table rows for replication commands. See row.ts for the columns.
 *
 * WAIT has its own table, because COMMAND DOCS lists it in the generic group.
 */
import type { Row } from '../row.js';
import { failover } from './failover.js';
import { psync, sync } from './psync.js';
import { replConf } from './replconf.js';
import { replicaOf } from './replicaof.js';
import { wait, waitAof } from './wait.js';

// biome-ignore format: a table
export const REPLICATION_ROWS: readonly Row[] = [
  // name       arity flags and categories                            keys since    handler    summary
  ['failover',  -1,   'admin noscript stale',                         '',  '6.2.0', failover,  'Swaps roles with a replica once that replica has caught up.'],
  ['psync',     -3,   'admin noscript no_async_loading no_multi',     '',  '2.8.0', psync,     'Requests the replication stream from a given offset.'],
  ['replconf',  -1,   'admin noscript loading stale allow_busy',      '',  '3.0.0', replConf,  'Exchanges settings and offsets over a replication link.'],
  ['replicaof', 3,    'admin noscript stale no_async_loading',        '',  '5.0.0', replicaOf, 'Starts replicating from another server, or stops with NO ONE.'],
  ['slaveof',   3,    'admin noscript stale no_async_loading',        '',  '1.0.0', replicaOf, 'Deprecated alias of REPLICAOF.'],
  ['sync',      1,    'admin noscript no_async_loading no_multi',     '',  '1.0.0', sync,      'Requests a full snapshot followed by the replication stream.'],
];

// biome-ignore format: a table
export const WAIT_ROWS: readonly Row[] = [
  ['wait',      3,    'noscript @connection',                         '',  '3.0.0', wait,      "Blocks until enough replicas have acknowledged this connection's writes."],
  ['waitaof',   4,    'blocking valkey-9 redis-8 @connection',        '',  '7.2.0', waitAof,   "Blocks until this connection's writes are fsynced locally or on replicas."],
];
