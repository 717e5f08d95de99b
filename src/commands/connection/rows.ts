/**
 * The command table rows for connection commands. See row.ts for the columns.
 *
 * Commands flagged no_auth are allowed before authentication.
 */
import type { ConnectionHandler } from '../handler.js';
import type { Row } from '../row.js';
import {
  clientCapa,
  clientHelp,
  clientImportSource,
  clientNoEvict,
  clientNoTouch,
  clientPause,
  clientReply,
  clientUnblock,
  clientUnpause,
} from './client-control.js';
import { clientKill } from './client-kill.js';
import { clientGetName, clientId, clientInfo, clientList, clientSetInfo, clientSetName } from './client-list.js';
import { auth, hello, quit, reset, select } from './handshake.js';
import { echo, ping } from './ping.js';
import { clientCaching, clientGetRedirect, clientTracking, clientTrackingInfo } from './tracking.js';

/** The commands that any server can run. */
// biome-ignore format: a table
export const BASIC_CONNECTION_ROWS: readonly Row<ConnectionHandler>[] = [
  // name             arity flags and categories                                          keys since     handler
  // summary
  ['auth',            -2,   'noscript loading stale fast no_auth allow_busy @connection', '',  '1.0.0',  auth,           'Authenticates with a password and an optional user name.'],
  ['client',          -2,   '',                                                           '',  '2.4.0',  null,           'Groups the subcommands that inspect and control client connections.'],
  ['client|getname',  2,    'noscript loading stale @connection',                         '',  '2.6.9',  clientGetName,  'Returns the name set with CLIENT SETNAME.'],
  ['client|help',     2,    'loading stale @connection',                                  '',  '5.0.0',  clientHelp,     'Lists the CLIENT subcommands.'],
  ['client|id',       2,    'noscript loading stale @connection',                         '',  '5.0.0',  clientId,       "Returns this connection's client ID."],
  ['client|info',     2,    'noscript loading stale @connection',                         '',  '6.2.0',  clientInfo,     'Returns the CLIENT LIST line of this connection.'],
  ['client|kill',     -3,   'admin noscript loading stale @connection',                   '',  '2.4.0',  clientKill,     'Closes a connection by address, or all connections that match filters.'],
  ['client|list',     -2,   'admin noscript loading stale @connection',                   '',  '2.4.0',  clientList,     'Returns one line of information per connection.'],
  ['client|no-evict', 3,    'admin noscript loading stale @connection',                   '',  '7.0.0',  clientNoEvict,  "Turns this connection's exemption from client eviction on or off."],
  ['client|reply',    3,    'noscript loading stale @connection',                         '',  '3.2.0',  clientReply,    'Turns replies on or off, or skips the next reply.'],
  ['client|setinfo',  4,    'noscript loading stale extension @connection',               '',  '7.2.0',  clientSetInfo,  'Records the name or version of the client library.'],
  ['client|setname',  3,    'noscript loading stale @connection',                         '',  '2.6.9',  clientSetName,  'Names this connection.'],
  ['echo',            2,    'loading stale fast @connection',                             '',  '1.0.0',  echo,           'Replies with its argument.'],
  ['hello',           -1,   'noscript loading stale fast no_auth allow_busy @connection', '',  '6.0.0',  hello,          'Selects the protocol version, and optionally authenticates and names the connection.'],
  ['ping',            -1,   'fast @connection',                                           '',  '1.0.0',  ping,           'Replies with PONG, or with its argument.'],
  ['quit',            -1,   'noscript loading stale fast no_auth allow_busy @connection', '',  '1.0.0',  quit,           'Replies with OK and closes the connection.'],
  ['reset',           1,    'noscript loading stale fast no_auth allow_busy @connection', '',  '6.2.0',  reset,          'Restores the connection to its initial state.'],
];

/** The commands that need a node's keyspace, tracking, blocking or pauses. */
// biome-ignore format: a table
const NODE_CONNECTION_ROWS: readonly Row[] = [
  ['client|caching',  3,    'noscript loading stale @connection',                         '',  '6.0.0',  clientCaching,  'Includes or excludes the keys of the next command from tracking.'],
  ['client|capa',     -3,   'noscript loading stale allow_busy valkey-9 @connection',     '',  '8.0.0',  clientCapa,     'Declares what the client can handle, such as redirects from a replica.'],
  ['client|import-source', 3, 'noscript loading stale valkey-9 @connection',              '',  '8.1.0',  clientImportSource, 'Lets this connection see expired keys while import-mode is on.'],
  ['client|getredir', 2,    'noscript loading stale @connection',                         '',  '6.0.0',  clientGetRedirect, "Returns the ID of the client that receives this connection's invalidation messages."],
  ['client|no-touch', 3,    'noscript loading stale extension @connection',               '',  '7.2.0',  clientNoTouch,  'Stops or resumes LRU/LFU updates for keys that this connection reads.'],
  ['client|pause',    -3,   'admin noscript loading stale @connection',                   '',  '2.9.50', clientPause,    'Pauses all commands, or only writes, for a number of milliseconds.'],
  ['client|tracking', -3,   'noscript loading stale @connection',                         '',  '6.0.0',  clientTracking, 'Turns invalidation messages for client-side caching on or off.'],
  ['client|trackinginfo', 2, 'noscript loading stale @connection',                        '',  '6.2.0',  clientTrackingInfo, "Returns this connection's tracking settings."],
  ['client|unblock',  -3,   'admin noscript loading stale @connection',                   '',  '5.0.0',  clientUnblock,  'Unblocks a blocked client with a timeout reply or an error.'],
  ['client|unpause',  2,    'admin noscript loading stale @connection',                   '',  '6.2.0',  clientUnpause,  'Ends a CLIENT PAUSE.'],
  ['select',          2,    'loading stale fast @connection',                             '',  '1.0.0',  select,         'Switches the connection to another database.'],
];

/** Sorted by name, which puts each subcommand after its container. */
export const CONNECTION_ROWS: readonly Row[] = [...BASIC_CONNECTION_ROWS, ...NODE_CONNECTION_ROWS].sort((a, b) =>
  a[0] < b[0] ? -1 : 1,
);
