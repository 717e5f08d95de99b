/**
 * The state of a client connection, on any kind of server.
 *
 *   ready ──▶ waiting (BLPOP, MIGRATE) ─▶ ready     later requests stay in the client's own parser
 *     │       waiting and postponed (a pause)       so does the current request, which will run again
 *     └─────▶ closing                               QUIT, a protocol error, CLIENT KILL, a limit
 */
import type { User } from '../../acl/user.js';
import type { TrackingState } from '../../commands/connection/tracking-api.js';
import type { ConnectionApi, ConnectionSession, Transaction } from '../../commands/handler.js';
import type { RequestParser } from '../../resp/reader.js';
import type { Access } from '../acl/access.js';
import type { ClientClass } from '../config/fields.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { Addressee, ReplyLink } from './reply-queue.js';

/** The memory that a connection uses apart from its buffers. */
const CLIENT_BYTES = 2048;

export interface Connection extends ReplyLink {
  /** `127.0.0.1:51234`, or the path of a unix socket with `:0`. */
  readonly remote: string;
  readonly local: string;
  readonly kind: 'tcp' | 'unix';
  /** True with TLS. */
  readonly isSecure?: boolean;
  /** The descriptor, for CLIENT LIST; -1 where there is none. */
  readonly descriptor: number;
  /** Bytes that the system has not taken: goes down while the other end reads, however slowly. */
  readonly unsentBytes: number;
  /** Lets the system hold small parts back, and send them with the next ones: Nagle's algorithm. */
  gatherParts?(): void;
}

export interface BaseClientOwner extends ConnectionApi {
  readonly access: Access;
  readonly pubsub: PubSub;
  backlogGrew(client: BaseClient, bytes: number): void;
}

export class BaseClient implements ConnectionSession, Addressee {
  name = '';
  resp = 2;
  /** Null for our primary, and for commands of the node's own: they may do everything. */
  user: User | null = null;
  isUnrestricted = true;
  authenticated = true;
  /** True if the client stays authenticated when a password is set later: it logged in, or connected while no login was
   *  needed. */
  private isKnown = true;
  noEvict = false;
  replies: ConnectionSession['replies'] = 'on';
  libraryName = '';
  libraryVersion = '';
  /** The parser of a command split over reads, or of a client that waits; null most of the time. */
  parser: RequestParser | null = null;
  waiting = false;
  /** True if the client waits to run its current request, not for the answer to it. */
  postponed = false;
  pushed: Buffer[] | null = null;
  pushedBytes = 0;
  isSubscribed = false;
  closing = false;
  gone = false;
  /** Monotonic ms. */
  readonly createdAt: number;
  usedAt: number;
  /** Value of `unsentBytes` when the connection was last checked for silence. */
  unsentBefore = 0;
  /** When the soft limit of the output buffer was first passed, 0 if it is not passed now. */
  softLimitAt = 0;
  /** Dense id of the last command, -1 before the first. */
  lastCommand = -1;

  // CLIENT LIST reports these on every server. They keep their defaults unless the server has commands that set them.
  database = 0;
  readOnly = false;
  monitor = false;
  noTouch = false;
  tracking: TrackingState | null = null;
  fromPrimary = false;
  inExec = false;
  transaction: Transaction | null = null;
  /** The transaction that EXEC is running: no more commands are queued to it. */
  running: Transaction | null = null;
  /** A key watched by this client was touched: EXEC will refuse. */
  watchBroken = false;

  constructor(
    readonly id: number,
    readonly node: BaseClientOwner,
    readonly link: Connection,
    now: number,
  ) {
    this.createdAt = this.usedAt = now;
  }

  /** The memory that counts towards `maxmemory-clients`. */
  get memoryBytes(): number {
    return CLIENT_BYTES + this.heldBytes;
  }

  /** The memory that grows with the client's activity, such as its buffers and subscriptions. */
  protected get heldBytes(): number {
    const output = this.isReplica ? 0 : this.waitingBytes; // a replica's output is counted with the backlog
    return (this.parser?.capacity ?? 0) + output + this.node.pubsub.bytesOf(this);
  }

  /** Estimates the client's share of the JavaScript heap. Does not run in constant time. */
  get heapBytes(): number {
    return this.node.pubsub.bytesOf(this) + this.name.length + this.libraryName.length + this.libraryVersion.length;
  }

  get isReplica(): boolean {
    return false;
  }

  /** Bytes written or pushed for the client, and not sent yet. */
  get waitingBytes(): number {
    return this.link.queuedBytes() + this.pushedBytes;
  }

  /** The class whose output buffer limits apply. A monitor is an ordinary client, as in Redis. */
  get class(): ClientClass {
    if (this.isReplica) return 'replica';
    return this.isSubscribed ? 'pubsub' : 'normal';
  }

  /** True if silence may mean that the client is idle: it waits for nothing and nothing waits for it. */
  get mayBeIdle(): boolean {
    return !this.waiting && !this.monitor && !this.isSubscribed && !this.isReplica && !this.fromPrimary;
  }

  onBacklog(bytes: number): void {
    this.node.backlogGrew(this, bytes);
  }

  closeAfterReply(): void {
    this.closing = true;
    if (this.inExec) this.replies = 'off'; // the rest of the EXEC runs, and is not answered
  }

  /** Makes the client a stranger again, as a new connection is: authenticated only if no login is needed. */
  arrive(): void {
    const { mustLogIn, users } = this.node.access;
    this.become(users.default, !mustLogIn);
  }

  /** Makes it a client of this user; one that is not known has yet to log in. */
  become(user: User, isKnown: boolean): void {
    this.user = user;
    this.isKnown = isKnown;
    this.followAccess();
  }

  /** Applies a change of users. That of a password concerns clients that have not logged in. */
  followAccess(): void {
    this.authenticated = this.isKnown || !this.node.access.mustLogIn;
    this.isUnrestricted = this.authenticated && (this.user === null || this.user.mayDoAll);
  }

  reset(): void {
    this.node.pubsub.forget(this);
    this.name = '';
    this.resp = 2;
    this.noEvict = false;
    this.arrive();
    if (this.replies !== 'skip') this.replies = 'on'; // `skip` applies to the reply to RESET itself
  }

  /** Frees the client's buffers and subscriptions after its connection has closed. */
  release(): void {
    this.gone = true;
    this.parser = null;
    this.pushed = null;
    this.pushedBytes = 0;
    this.node.pubsub.forget(this);
  }
}
