/**
 * The command table rows for cluster commands. See row.ts for the columns.
 *
 * Only CLUSTERSCAN has a key spec. The others are never redirected, not even CLUSTER KEYSLOT.
 */
import type { Row } from '../row.js';
import { asking, readOnly, readWrite } from './connection.js';
import { clusterScan } from './cluster-scan.js';
import { flushSlot, trimSlots } from './drop-slots.js';
import { cancelSlotMigrations, getSlotMigrations, migrateSlots, syncSlots } from './migrate-slots.js';
import { migration } from './migration.js';
import { slotStats } from './slot-stats.js';
import { explain } from './explain.js';
import { help } from './help.js';
import { info } from './info.js';
import { countKeysInSlot, getKeysInSlot, slotOfKey } from './keys-in-slot.js';
import { bumpEpoch, failover, forget, meet, replicate, reset, saveConfig, setConfigEpoch } from './membership.js';
import { countFailureReports, links, myId, nodes, replicas } from './nodes.js';
import { myShardId, shards, slots } from './shards.js';
import { addSlots, addSlotsRange, deleteSlots, deleteSlotsRange, flushSlots, setSlot } from './slot-assignment.js';

// biome-ignore format: a table
export const CLUSTER_ROWS: readonly Row[] = [
  // name                           arity flags and categories              keys since    handler
  // summary
  ['asking',                        1,    'fast @connection',               '',  '3.0.0', asking,                     'Lets the next command access a slot that this node is importing.'],
  ['cluster',                       -2,   '',                               '',  '3.0.0', null,                       'Groups the subcommands that inspect and administer the cluster.'],
  ['cluster|addslots',              -3,   'admin stale no_async_loading',   '',  '3.0.0', addSlots,                   'Assigns unowned slots to this node.'],
  ['cluster|addslotsrange',         -4,   'admin stale no_async_loading',   '',  '7.0.0', addSlotsRange,              'Assigns ranges of unowned slots to this node.'],
  ['cluster|bumpepoch',             2,    'admin stale no_async_loading',   '',  '3.0.0', bumpEpoch,                  'Makes the config epoch of this node the highest in the cluster.'],
  ['cluster|cancelslotmigrations',  2,    'admin stale no_async_loading valkey-9', '',  '9.0.0', cancelSlotMigrations,       'Cancels the atomic slot migrations from this node.'],
  ['cluster|count-failure-reports', 3,    'admin stale',                    '',  '3.0.0', countFailureReports,        'Counts the nodes that report a node as failing.'],
  ['cluster|countkeysinslot',       3,    'stale',                          '',  '3.0.0', countKeysInSlot,            'Counts the keys that this node stores in a slot.'],
  ['cluster|delslots',              -3,   'admin stale no_async_loading',   '',  '3.0.0', deleteSlots,                'Marks slots as unassigned, on this node only.'],
  ['cluster|delslotsrange',         -4,   'admin stale no_async_loading',   '',  '7.0.0', deleteSlotsRange,           'Marks slot ranges as unassigned, on this node only.'],
  ['cluster|explain',               -2,   'loading stale extension',        '',  '7.0.15', explain,                    'Reports why the cluster is down, a node is failing or a replica is not promoted.'],
  ['cluster|failover',              -2,   'admin stale no_async_loading',   '',  '3.0.0', failover,                   'Starts a manual failover that promotes this replica.'],
  ['cluster|flushslot',             -3,   'write admin no_async_loading valkey-9 @keyspace', '',  '9.0.0', flushSlot,                  'Deletes all keys of a slot.'],
  ['cluster|flushslots',            2,    'admin stale no_async_loading',   '',  '3.0.0', flushSlots,                 'Unassigns all slots of this node, which must have no keys.'],
  ['cluster|forget',                3,    'admin stale no_async_loading',   '',  '3.0.0', forget,                     'Removes a node from the node table and bans it for 60 seconds.'],
  ['cluster|getkeysinslot',         4,    'stale',                          '',  '3.0.0', getKeysInSlot,              'Lists up to a given number of keys in a slot.'],
  ['cluster|getslotmigrations',     2,    'admin stale no_async_loading valkey-9', '',  '9.0.0', getSlotMigrations,          'Lists the running and recent atomic slot migrations.'],
  ['cluster|help',                  2,    'loading stale',                  '',  '5.0.0', help,                       'Lists the CLUSTER subcommands.'],
  ['cluster|info',                  2,    'stale',                          '',  '3.0.0', info,                       'Reports the cluster state as seen by this node.'],
  ['cluster|keyslot',               3,    'stale',                          '',  '3.0.0', slotOfKey,                  'Computes the hash slot of a key.'],
  ['cluster|links',                 2,    'stale',                          '',  '7.0.0', links,                      'Lists the cluster bus links of this node.'],
  ['cluster|meet',                  -4,   'admin stale no_async_loading',   '',  '3.0.0', meet,                       'Starts a handshake with another node to join its cluster.'],
  ['cluster|migrateslots',          -4,   'admin stale no_async_loading valkey-9', '',  '9.0.0', migrateSlots,               'Starts atomic migrations of slot ranges to other nodes.'],
  ['cluster|migration',             -4,   'admin stale no_async_loading redis-8', '',  '8.4.0', migration,                  'Starts, lists or cancels atomic imports of slot ranges.'],
  ['cluster|myid',                  2,    'stale',                          '',  '3.0.0', myId,                       'Returns the ID of this node.'],
  ['cluster|myshardid',             2,    'loading stale valkey-9 redis-8',   '',  '7.2.0', myShardId,                  "Returns the ID of this node's shard."],
  ['cluster|nodes',                 2,    'stale',                          '',  '3.0.0', nodes,                      'Lists all known nodes in the format of nodes.conf.'],
  ['cluster|replicas',              3,    'admin stale',                    '',  '5.0.0', replicas,                   'Lists the replicas of a primary.'],
  ['cluster|replicate',             3,    'admin stale no_async_loading redis-7.0 redis-8', '',  '3.0.0', replicate,                  'Makes this node a replica of the given primary.'],
  ['cluster|replicate',             -3,   'admin stale no_async_loading valkey-9', '',  '3.0.0', replicate,                  'Makes this node a replica of the given primary, or an empty primary.'],
  ['cluster|reset',                 -2,   'admin noscript stale',           '',  '3.0.0', reset,                      'Forgets all other nodes and slot assignments. HARD also changes the node ID.'],
  ['cluster|saveconfig',            2,    'admin stale no_async_loading',   '',  '3.0.0', saveConfig,                 'Writes nodes.conf to disk.'],
  ['cluster|set-config-epoch',      3,    'admin stale no_async_loading',   '',  '3.0.0', setConfigEpoch,             'Sets the initial config epoch of a new node.'],
  ['cluster|setslot',               -4,   'admin stale no_async_loading redis-7.0 redis-8', '',  '3.0.0', setSlot,                    'Starts, completes or cancels the migration of a slot.'],
  ['cluster|setslot',               -4,   'admin stale no_async_loading may_replicate valkey-9', '',  '3.0.0', setSlot,                    'Starts, completes or cancels the migration of a slot.'],
  ['cluster|shards',                2,    'stale',                          '',  '7.0.0', shards,                     'Lists the slots and nodes of each shard.'],
  ['cluster|slaves',                3,    'admin stale',                    '',  '3.0.0', replicas,                   'Deprecated alias of CLUSTER REPLICAS.'],
  ['cluster|slot-stats',            -4,   'loading stale valkey-9 redis-8',   '',  '8.0.0', slotStats,                  "Reports the usage of this shard's slots."],
  ['cluster|slots',                 2,    'stale',                          '',  '3.0.0', slots,                      'Lists slot ranges with the nodes that serve them.'],
  ['cluster|syncslots',             -3,   'admin stale no_async_loading may_replicate valkey-9 redis-8', '',  '9.0.0', syncSlots,                  'Internal: carries an atomic slot migration.'],
  ['clusterscan',                   -2,   'readonly touches_arbitrary_keys valkey-9 @keyspace', 'NOT_KEY @1', '9.1.0', clusterScan,                'Iterates over the keys of the whole cluster.'],
  ['readonly',                      1,    'loading stale fast @connection', '',  '3.0.0', readOnly,                   'Allows this connection to read from a replica.'],
  ['readwrite',                     1,    'loading stale fast @connection', '',  '3.0.0', readWrite,                  'Cancels READONLY, so a replica redirects reads to its primary.'],
  ['trimslots',                     -5,   'write redis-8 @keyspace @dangerous', '',  '8.4.0', trimSlots,                  'Deletes the keys of slots that this node does not serve.'],
];
