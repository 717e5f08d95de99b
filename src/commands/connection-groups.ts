/** The command groups that need no keyspace. A server without a keyspace combines these with its own groups. */
import { aclDocs } from './acl/docs.js';
import { ACL_ROWS } from './acl/rows.js';
import { connectionDocs } from './connection/docs.js';
import { BASIC_CONNECTION_ROWS } from './connection/rows.js';
import type { ConnectionHandler } from './handler.js';
import { pubsubDocs } from './pubsub/docs.js';
import { PUBSUB_ROWS } from './pubsub/rows.js';
import { COMMAND_ROWS } from './server/command-rows.js';
import { serverDocs } from './server/docs.js';
import type { CommandGroup } from './table.js';

export const CONNECTION_GROUPS: readonly CommandGroup<ConnectionHandler>[] = [
  { name: 'pubsub', rows: PUBSUB_ROWS, docs: pubsubDocs },
  { name: 'connection', rows: BASIC_CONNECTION_ROWS, docs: connectionDocs },
  { name: 'server', rows: COMMAND_ROWS, docs: serverDocs },
  { name: 'server', rows: ACL_ROWS, docs: aclDocs },
];
