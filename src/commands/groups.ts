/**
 * The command groups of the core, in the order in which COMMAND lists them.
 *
 * To add a group, add a line here. To add a command, add a row to its group's rows.ts and docs.ts.
 */
import { aclDocs } from './acl/docs.js';
import { ACL_ROWS } from './acl/rows.js';
import { bitDocs } from './bits/docs.js';
import { BIT_ROWS } from './bits/rows.js';
import { clusterDocs } from './cluster/docs.js';
import { CLUSTER_ROWS } from './cluster/rows.js';
import { connectionDocs } from './connection/docs.js';
import { CONNECTION_ROWS } from './connection/rows.js';
import { geoDocs } from './geo/docs.js';
import { GEO_ROWS } from './geo/rows.js';
import { hashDocs } from './hashes/docs.js';
import { HASH_ROWS } from './hashes/rows.js';
import { hyperloglogDocs } from './hyperloglog/docs.js';
import { HYPERLOGLOG_ROWS } from './hyperloglog/rows.js';
import { keyDocs } from './keys/docs.js';
import { KEY_ROWS } from './keys/rows.js';
import { listDocs } from './lists/docs.js';
import { LIST_ROWS } from './lists/rows.js';
import { migrationDocs } from './migration/docs.js';
import { MIGRATION_ROWS } from './migration/rows.js';
import { pubsubDocs } from './pubsub/docs.js';
import { PUBSUB_ROWS } from './pubsub/rows.js';
import { replicationDocs, waitDocs } from './replication/docs.js';
import { REPLICATION_ROWS, WAIT_ROWS } from './replication/rows.js';
import { scriptDocs } from './scripts/docs.js';
import { SCRIPT_ROWS } from './scripts/rows.js';
import { serverDocs } from './server/docs.js';
import { SERVER_ROWS } from './server/rows.js';
import { setDocs } from './sets/docs.js';
import { SET_ROWS } from './sets/rows.js';
import { sortedSetDocs } from './sorted-sets/docs.js';
import { SORTED_SET_ROWS } from './sorted-sets/rows.js';
import { streamDocs } from './streams/docs.js';
import { STREAM_ROWS } from './streams/rows.js';
import { stringDocs } from './strings/docs.js';
import { STRING_ROWS } from './strings/rows.js';
import type { CommandGroup } from './table.js';
import { transactionDocs } from './transactions/docs.js';
import { TRANSACTION_ROWS } from './transactions/rows.js';

// biome-ignore format: a table
export const GROUPS: readonly CommandGroup[] = [
  { name: 'string',       rows: STRING_ROWS,      docs: stringDocs },
  { name: 'bitmap',       rows: BIT_ROWS,         docs: bitDocs },
  { name: 'hyperloglog',  rows: HYPERLOGLOG_ROWS, docs: hyperloglogDocs },
  { name: 'list',         rows: LIST_ROWS,        docs: listDocs },
  { name: 'hash',         rows: HASH_ROWS,        docs: hashDocs },
  { name: 'set',          rows: SET_ROWS,         docs: setDocs },
  { name: 'sorted-set',   rows: SORTED_SET_ROWS,  docs: sortedSetDocs },
  { name: 'geo',          rows: GEO_ROWS,         docs: geoDocs },
  { name: 'stream',       rows: STREAM_ROWS,      docs: streamDocs },
  { name: 'generic',      rows: KEY_ROWS,         docs: keyDocs },
  { name: 'transactions', rows: TRANSACTION_ROWS, docs: transactionDocs },
  { name: 'pubsub',       rows: PUBSUB_ROWS,      docs: pubsubDocs },
  { name: 'scripting',    rows: SCRIPT_ROWS,      docs: scriptDocs },
  { name: 'connection',   rows: CONNECTION_ROWS,  docs: connectionDocs },
  { name: 'server',       rows: SERVER_ROWS,      docs: serverDocs },
  { name: 'server',       rows: ACL_ROWS,         docs: aclDocs },
  { name: 'server',       rows: REPLICATION_ROWS, docs: replicationDocs },
  { name: 'generic',      rows: WAIT_ROWS,        docs: waitDocs },
  { name: 'generic',      rows: MIGRATION_ROWS,   docs: migrationDocs },
  { name: 'cluster',      rows: CLUSTER_ROWS,     docs: clusterDocs },
];
