/**
 * The state of a client connection, on any kind of server.
 *
 *   ready ──▶ waiting (BLPOP, MIGRATE) ─▶ ready     later requests stay in the client's own parser
 *     │       waiting and postponed (a pause)       the current request also stays there, and runs on resume
 *     └─────▶ closing                               after QUIT, a protocol error, CLIENT KILL or an exceeded limit
 */
import type { User } from '../../acl/user.js';
import type { TrackingState } from '../../commands/connection/tracking-api.js';
import type { ConnectionApi, ConnectionSession, Transaction } from '../../commands/handler.js';
import type { RequestParser } from '../../resp/reader.js';
import type { Access } from '../acl/access.js';
import type { ClientClass } from '../config/fields.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { Recipient, ReplyLink } from './reply-queue.js';

/** The fixed memory overhead of a connection, excluding its buffers. */
const CLIENT_BYTES = 2048;
/**
 * The heap size of one write in a socket's queue: a Buffer object and its queue entry. The Buffer's contents are
 * outside the heap.
 */
export const QUEUED_WRITE_BYTES = 200;

export interface Connection extends ReplyLink {
  /** An address such as `127.0.0.1:51234`, or the path of a Unix socket followed by `:0`. */
  readonly remote: string;
  readonly local: string;
  readonly kind: 'tcp' | 'unix';
  /** True for a TLS connection. */
  readonly isSecure?: boolean;
  /** True for a connection of the REST endpoint. Its token takes the place of a password in protected mode. */
  readonly requiresToken?: boolean;
  /** True if the latest request on a connection of the REST endpoint had the read-only token. */
  readonly hasReadOnlyToken?: boolean;
  /** Returns the values of a field in the client's verified certificate. */
  certificateNames?(field: 'CN' | 'URI'): readonly string[];
  /** The file descriptor for CLIENT LIST, or -1 if there is none. */
  readonly descriptor: number;
  /** The number of bytes that the kernel has not accepted yet. It decreases as long as the peer reads, even slowly. */
  readonly unsentBytes: number;
  /** The bytes of a request that the transport has not passed on yet: the body of a REST request. */
  readonly uploadBytes?: number;
  /** Enables Nagle's algorithm, so that the kernel merges small writes. */
  enableNagle?(): void;
  /** Stops or resumes reading, to apply backpressure to the client. */
  setReading?(isReading: boolean): void;
  /** Like `close`, but the client gets ECONNRESET where the transport has such an error. */
  reset?(): void;
}

/** Parses input in place of the request handler: the replication stream, a slot migration or the debugger. */
export interface InputReader {
  /** The size of its buffers. */
  readonly capacity: number;
  readonly unparsedBytes: number;
}

export interface BaseClientOwner extends ConnectionApi {
  readonly access: Access;
  readonly pubsub: PubSub;
  onOutputQueued(client: BaseClient, bytes: number): void;
}

export class BaseClient implements ConnectionSession, Recipient {
  name = '';
  resp = 2;
  /** The client's ACL user. Null for the primary's connection and for internal clients, which may run any command. */
  user: User | null = null;
  isUnrestricted = true;
  authenticated = true;
  /**
   * True if the client authenticated, or connected when no password was required. Such a client stays authenticated
   * when a password is set later.
   */
  private hasAuthenticated = true;
  /** True for a connection of the embedded API, which the rules of a managed service do not bind. */
  isOwn = false;
  ignoresRenames = false;
  noEvict = false;
  replies: ConnectionSession['replies'] = 'on';
  libraryName = '';
  libraryVersion = '';
  takesRedirects = false;
  /** Totals for CLIENT LIST. */
  receivedBytes = 0;
  sentBytes = 0;
  readCount = 0;
  commandCount = 0;
  /**
   * The client's own parser, used while a request spans several socket reads or the client is blocked. Usually null.
   */
  parser: RequestParser | null = null;
  reader: InputReader | null = null;
  waiting = false;
  blockedMicros = 0;
  /** True if the current request has not run yet and will run when the client is resumed. */
  postponed = false;
  /** True if a postponed request waits for a reason of sextet's own, and not for a pause that Redis has too. */
  isHeld = false;
  /** How the input has ended, if that happened while the client was delayed. Its requests run first. */
  deferredEnd: 'ended' | 'disconnected' | null = null;
  pushed: Buffer[] | null = null;
  pushedBytes = 0;
  /** The output that an `OutputGate` withholds. */
  heldBytes = 0;
  /** True if the gate must close the connection once it has released that output. */
  isCloseDeferred = false;
  /**
   * The number of writes since the socket's queue was last empty. This is an upper bound on the writes that are still
   * queued.
   */
  private backlogWrites = 0;
  isSubscribed = false;
  closing = false;
  gone = false;
  /** When the connection was created, as a monotonic timestamp in ms. `lastActiveAt` uses the same clock. */
  readonly createdAt: number;
  lastActiveAt: number;
  /** The value of `link.unsentBytes` at the last idle check. */
  unsentBefore = 0;
  /** The time at which the output exceeded the soft limit, or 0 while it is below that limit. */
  softLimitAt = 0;
  /** The ID of the last command, or -1 before the first command. */
  lastCommand = -1;

  // CLIENT LIST reports the following fields on every kind of server. They keep their defaults unless the server has
  // commands that set them.
  database = 0;
  readOnly = false;
  monitor = false;
  noTouch = false;
  isImportSource = false;
  /** This node's role in the atomic slot migration that uses the connection, and the flag for CLIENT LIST. */
  migration: { readonly side: 'source' | 'target'; readonly flag: string } | null = null;
  tracking: TrackingState | null = null;
  fromPrimary = false;
  inExec = false;
  transaction: Transaction | null = null;
  /** The transaction that EXEC is running. No further commands are queued to it. */
  runningTransaction: Transaction | null = null;
  /** True if a watched key was modified, which makes EXEC fail. */
  isWatchDirty = false;

  constructor(
    readonly id: number,
    readonly node: BaseClientOwner,
    readonly link: Connection,
    now: number,
  ) {
    this.createdAt = this.lastActiveAt = now;
  }

  /** The memory that counts towards `maxmemory` and `maxmemory-clients`. */
  get memoryBytes(): number {
    return CLIENT_BYTES + this.dynamicBytes;
  }

  /**
   * Redis allocates the room for a large argument when it reads its length. Here the buffer grows as the bytes arrive.
   * The rest counts towards `maxmemory-clients`, but not towards `maxmemory`, so that a length alone evicts no key.
   */
  get declaredBytes(): number {
    return this.parser?.missingCapacity ?? 0;
  }

  /** The memory that grows with the client's activity, such as its buffers and subscriptions. */
  protected get dynamicBytes(): number {
    // Evicting keys for a replica or a slot export would only add to its output.
    const output = this.isPeer ? 0 : this.outputBytes;
    return (this.parser?.capacity ?? 0) + output + this.node.pubsub.bytesOf(this);
  }

  /** The input that is buffered outside `parser`. It is not part of `memoryBytes`, and causes no eviction. */
  get readerBytes(): number {
    return (this.reader?.capacity ?? 0) + (this.link.uploadBytes ?? 0);
  }

  get inputCapacity(): number {
    return (this.parser?.capacity ?? 0) + this.declaredBytes + this.readerBytes;
  }

  /** The input that has not been parsed yet, which Redis calls the query buffer. */
  get queryBytes(): number {
    return (this.parser?.unparsedBytes ?? 0) + (this.reader?.unparsedBytes ?? 0) + (this.link.uploadBytes ?? 0);
  }

  /** For a replica, the part of the replication stream that has not been written to its socket. */
  get streamBytes(): number {
    return 0;
  }

  /** All memory that the client holds, including what it shares with other replicas (`tot-mem` in CLIENT LIST). */
  get totalBytes(): number {
    const output = this.isPeer ? this.outputBytes + this.streamBytes : 0;
    return this.memoryBytes + this.declaredBytes + this.readerBytes + output;
  }

  /** True for a replica or a slot migration. Their output is counted with the backlog or the migration. */
  get isPeer(): boolean {
    return this.isReplica || this.migration !== null;
  }

  /** Estimates the JavaScript heap bytes used by this client. Does not run in constant time. */
  get heapBytes(): number {
    const names = this.name.length + this.libraryName.length + this.libraryVersion.length;
    const queuedWrites = Math.min(this.backlogWrites, this.link.queuedBytes());
    return this.node.pubsub.bytesOf(this) + names + queuedWrites * QUEUED_WRITE_BYTES;
  }

  get watchCount(): number {
    return 0;
  }

  get isReplica(): boolean {
    return false;
  }

  /** The size of the replies and push messages that have not been sent yet. */
  get outputBytes(): number {
    return this.link.queuedBytes() + this.pushedBytes + this.heldBytes;
  }

  /** The class that selects the output buffer limits. As in Redis, a monitor is a normal client. */
  get class(): ClientClass {
    if (this.isReplica || this.migration?.side === 'source') return 'replica';
    return this.isSubscribed ? 'pubsub' : 'normal';
  }

  /**
   * True while the client waits where Redis would not: for a time slice, a disk, a name lookup or the end of a doubt.
   * Redis would run the client's requests before it reads the end of the connection. A client that is blocked or paused
   * in Redis too is not delayed, and its requests end with the connection.
   */
  get isDelayed(): boolean {
    return this.waiting && !this.closing && !this.gone && this.reader === null && (!this.postponed || this.isHeld);
  }

  /** Whether the idle timeout applies to this client. */
  get mayBeIdle(): boolean {
    if (this.heldBytes > 0) return false;
    return !this.waiting && !this.monitor && !this.isSubscribed && !this.isReplica && !this.fromPrimary;
  }

  onBacklog(bytes: number, writtenBytes: number): void {
    this.backlogWrites = bytes > writtenBytes ? this.backlogWrites + 1 : 1;
    this.node.onOutputQueued(this, bytes);
  }

  closeAfterReply(): void {
    this.closing = true;
    if (this.inExec) this.replies = 'off'; // The rest of the transaction still runs, but sends no replies.
  }

  /**
   * Switches to the default user. As on a new connection, the client is authenticated only if that user needs no
   * password.
   */
  resetUser(): void {
    const { requiresAuth, users } = this.node.access;
    this.setUser(users.default, !requiresAuth);
  }

  /** Switches to a user. Unless `hasAuthenticated` is true, the client may still have to run AUTH. */
  setUser(user: User, hasAuthenticated: boolean): void {
    this.user = user;
    this.hasAuthenticated = hasAuthenticated;
    this.updateAccess();
  }

  /** Recomputes the cached ACL flags after users or passwords have changed. */
  updateAccess(): void {
    this.authenticated = this.hasAuthenticated || !this.node.access.requiresAuth;
    this.isUnrestricted = this.authenticated && (this.user === null || this.user.isUnrestricted);
  }

  reset(): void {
    this.node.pubsub.forget(this);
    this.name = '';
    this.resp = 2;
    this.noEvict = false;
    this.resetUser();
    if (this.replies !== 'skip') this.replies = 'on'; // `skip` applies to the reply to RESET itself
  }

  /** Frees the client's buffers and subscriptions after its connection has closed. */
  release(): void {
    this.gone = true;
    this.parser = this.reader = null;
    this.pushed = null;
    this.pushedBytes = 0;
    this.node.pubsub.forget(this);
  }
}
