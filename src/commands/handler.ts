/**
 * The command handler signature, and the interfaces that handlers use to access the node. Tests replace the node with a
 * fake.
 *
 *   handler(request, reply, db, session)
 *           │        │      │   └ the client's connection, and the node as `session.node`
 *           │        │      └ the selected database
 *           │        └ the reply writer, set to the client's protocol version (resp/writer.ts)
 *           └ the arguments as offsets into a buffer, valid until the handler returns (resp/request.ts)
 *
 * Before a handler runs, the dispatcher has checked the command name, arity, ACL, memory and slot ownership. A handler
 * is a module-level function and allocates nothing on the hot path.
 */
import type { LogLevel } from '../base/host.js';
import type { LoadedModule } from '../base/modules.js';
import type { Feature, Profile } from '../base/profiles.js';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import type { Dumps } from '../persistence/dump.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import type { AclApi } from './acl/api.js';
import type { ClusterApi } from './cluster/api.js';
import type { AuthApi } from './connection/auth-api.js';
import type { ClientControlApi, ClientsApi } from './connection/client-api.js';
import type { TrackingApi, TrackingState } from './connection/tracking-api.js';
import type { MigrationApi } from './migration/api.js';
import type { PubSubApi } from './pubsub/api.js';
import type { ReplicationApi } from './replication/api.js';
import type { ScriptingApi } from './scripts/api.js';
import type { ConfigApi } from './server/config.js';
import type { HotKeysApi } from './server/hotkeys.js';
import type { ServerApi } from './server/api.js';
import type { CommandTable } from './table.js';
import type { Wait } from './blocking.js';

export type Handler = (request: Request, reply: ReplyWriter, db: Database, session: Session) => void;

/** A handler that needs no keyspace, so it can run on any server. This type is assignable to `Handler`. */
export type ConnectionHandler<S = ConnectionSession> = (
  request: Request,
  reply: ReplyWriter,
  db: unknown,
  session: S,
) => void;

/** The client state that the connection, ACL and Pub/Sub commands use. */
export interface ConnectionSession {
  readonly node: ConnectionApi;
  readonly id: number;
  /** The name from CLIENT SETNAME as a byte string, or '' if there is none. */
  name: string;
  /** The protocol version: 2 or 3. */
  resp: number;
  /** True if the client has authenticated or does not need to. */
  readonly authenticated: boolean;
  /** The time that the blocked command ran before it blocked, in profiles that count a call when it is unblocked. */
  blockedMicros?: number;
  /** True if the client is authenticated as an unrestricted user, so ACL checks can be skipped. */
  readonly isUnrestricted: boolean;
  /** Set by CLIENT NO-EVICT. */
  noEvict: boolean;
  /** The client library's name from CLIENT SETINFO as a byte string, or '' if not set. */
  libraryName: string;
  libraryVersion: string;
  /** Set by CLIENT CAPA redirect: a replica outside a cluster sends this client to its primary. */
  takesRedirects: boolean;
  /** The CLIENT REPLY mode. CLIENT REPLY SKIP sets `skip-next`, which becomes `skip` for the next command. */
  replies: 'on' | 'off' | 'skip-next' | 'skip';
  /** True while the client has at least one subscription. A subscribed RESP2 client may run only a few commands. */
  readonly isSubscribed: boolean;
  /** True if the client is a replica of this node. It receives the replication stream and no replies. */
  readonly isReplica: boolean;
  /** True if the client is this node's primary. Commands from the primary skip the usual checks and get no reply. */
  readonly fromPrimary: boolean;
  /** True for a connection with which sextet manages the node. It reaches renamed commands by their original names. */
  readonly ignoresRenames?: boolean;
  /**
   * True while EXEC runs the queued commands. During that time, only MIGRATE may block, and each command must write
   * exactly one reply.
   */
  readonly inExec: boolean;
  /** True while the client is blocked on its current request. */
  readonly waiting: boolean;
  /**
   * The command ID of the client's last request, even if it was rejected or postponed; negative for an unknown command.
   * Commands run by EXEC do not count.
   */
  lastCommand: number;
  /** Closes the connection after the current reply is sent. */
  closeAfterReply(): void;
  /** Implements RESET: restores the state of a new connection, except for the ID and the protocol limits. */
  reset(): void;
}

/**
 * Returns true if the session may use a command option that only some profiles have. Commands from a primary or an AOF
 * may use the options of every profile.
 */
export function allows(session: ConnectionSession, option: Feature): boolean {
  return session.node.profile[option] || session.fromPrimary;
}

/** How the server introduces itself in HELLO and INFO. */
export interface Identity {
  readonly server: Profile['server'];
  readonly version: string;
  /** The value of `availability-zone`, or ''. */
  readonly zone: string;
}

/** The services that the connection, ACL and Pub/Sub commands use. Every server provides them. */
export interface ConnectionApi {
  /** The `mode` field of the HELLO reply. */
  readonly mode: string;
  readonly profile: Profile;
  readonly identity: Identity;
  readonly databaseCount: number;
  /** The built-in modules that are on. */
  readonly modules: readonly LoadedModule[];
  readonly table: CommandTable<unknown>;
  readonly isReplica: boolean;
  /** Used by AUTH and HELLO. */
  readonly access: AuthApi;
  /** Checks the secret of `AUTH "internal connection"`. Absent or null unless nodes of this server log in that way. */
  readonly internalAuth?: ((session: ConnectionSession, secret: string) => boolean) | null;
  readonly acl: AclApi;
  readonly clientsApi: ClientsApi;
  readonly pubsub: PubSubApi;
  log(level: LogLevel, text: string): void;
}

/** The state of a client connection that commands can read and change. */
export interface Session extends ConnectionSession {
  readonly node: NodeApi;
  /** The index of the selected database. */
  database: number;
  /**
   * Returns true if the user's ACL rules allow this request and grant read access to all keys, not only the named ones.
   */
  mayReadAllKeys(request: Request): boolean;
  /** Set by READONLY: a replica may serve reads for its primary's slots. */
  readOnly: boolean;
  /** Set by ASKING. The flag applies only to the next command. */
  asking: boolean;
  /** Set by CLIENT NO-TOUCH. The client's reads then do not update the keys' LRU/LFU data. */
  noTouch: boolean;
  /** Set by CLIENT IMPORT-SOURCE. In import mode, the client then sees expired keys. */
  isImportSource: boolean;
  /** The CLIENT TRACKING state, or null while tracking is off. */
  readonly tracking: TrackingState | null;
  /** Set by SCRIPT DEBUG. */
  scriptDebug: 'no' | 'yes' | 'sync';
  /** Set by MONITOR. */
  monitor: boolean;
  /** True for the internal client through which scripts call commands. */
  readonly isScript: boolean;
  /** The open transaction between MULTI and EXEC, or null if there is none. */
  transaction: Transaction | null;
  /**
   * Blocks the client on this request. The client's later requests wait until this one is answered. Must not be called
   * inside EXEC.
   */
  block(request: Request, wait: Wait): void;
  beginTransaction(): void;
  /** Discards the transaction and unwatches all keys. */
  discardTransaction(): void;
  /**
   * Runs the queued commands. The caller must have written the array header. A queued MIGRATE can suspend the
   * transaction.
   */
  runTransaction(transaction: Transaction): void;
  /** Resumes a suspended transaction. Returns false if there is none. */
  resumeTransaction(reply: ReplyWriter): boolean;
  /** Watches the key in argument i: EXEC fails if the key changes from now on. */
  watch(request: Request, i: number): void;
  unwatch(): void;
  /** Whether a watched key has changed or expired. */
  watchesTouched(): boolean;
  /** Clears ASKING after a command ran or was rejected, unless the command was ASKING or a MULTI is open. */
  commandDone(id: number): void;
}

/** An open transaction, which holds the commands queued since MULTI. */
export interface Transaction {
  readonly queued: Request[];
  /** The union of the queued commands' flags. */
  flags: number;
  queue(request: Request): void;
  /** Called after the last command has run. The next transaction may then overwrite `queued`. */
  release(): void;
  /** The total size of the queued arguments, in bytes. */
  readonly bytes: number;
  /** True if a command was rejected while queuing. EXEC then fails with EXECABORT. */
  hasErrors: boolean;
  /** The database of the last queued SELECT. The ACL check of the commands after it uses this database. */
  database?: number;
}

/** The services that the node provides to command handlers, with one property per command group. */
export interface NodeApi extends ConnectionApi {
  readonly engine: Engine;
  readonly isCluster: boolean;
  /** True on a node behind a REST endpoint, where some commands accept what Upstash does and Redis does not. */
  readonly hasUpstashSyntax: boolean;
  /** Null unless cluster mode is enabled. */
  readonly clusterApi: ClusterApi | null;
  readonly clientControl: ClientControlApi;
  readonly configApi: ConfigApi;
  readonly tracking: TrackingApi;
  /** Used by REPLICAOF, PSYNC and WAIT. */
  readonly replicationApi: ReplicationApi;
  /** Used by DUMP, RESTORE and MIGRATE. */
  readonly dumps: Dumps;
  /** Used by EVAL and SCRIPT. */
  readonly scripting: ScriptingApi;
  readonly diagnosis: HotKeysApi;
  readonly migration: MigrationApi;
  /** Used by MODULE LOAD. `load` returns the reason for a failure, or null. */
  readonly runningModules: { load(line: readonly string[], values: ReadonlyMap<string, string>): string | null };
  /** Used by INFO, DEBUG, SAVE and the other server commands. */
  readonly server: ServerApi;
}

/** Returns true on a cluster node that rejects every use of another database with an error about cluster mode. */
export function hasOneDatabase({ node }: Session): boolean {
  return node.isCluster && node.engine.databaseCount === 1 && !node.profile.clusterDatabases;
}
