/**
 * The state of one connection of a client: its name and rights, its requests, its wait.
 *
 *   ready ──▶ waiting (BLPOP, MIGRATE) ─▶ ready          later requests stay in its own parser
 *     │         waiting, postponed (a pause)               the current request with them: it will be run again
 *     └─────▶ closing                                     QUIT, a protocol error, CLIENT KILL, a limit
 */
import type { User } from '../../acl/user.js';
import { viewOf } from '../../base/bytes.js';
import type { NodeApi, Session, Transaction } from '../../commands/handler.js';
import type { Wait } from '../../commands/blocking.js';
import type { TrackingState } from '../../commands/connection/tracking-api.js';
import type { RequestParser } from '../../resp/reader.js';
import type { Access } from '../acl/access.js';
import type { Blocking } from '../blocking/blocking.js';
import type { ClientClass } from '../config/fields.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Addressee, ReplyLink } from './reply-queue.js';
import type { ApplyGuard } from '../replication/apply-guard.js';
import type { ReplicaState } from '../../replication/primary.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { Tracking } from '../tracking/tracking.js';
import type { WatchedKeys } from '../key-events/watched-keys.js';

/** Approximate memory of a watched key, in the books of both sides. */
const WATCH_BYTES = 100;
/** A queued command, beside the bytes of its arguments. */
const QUEUED_BYTES = 400;
/** Bytes that must lie behind the last name, since names are read in words. */
const MARGIN = 8;
const LEAST_ROOM = 256;
const MOST_ROOM = 64 * 1024;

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

/** Clients without TLS are told other ports of a cluster with it. */
export function transportOf({ link }: Client): 'plain' | 'tls' {
  return link.isSecure === true ? 'tls' : 'plain';
}

/** The connection of a client without a peer: its commands come from a file or a script. */
export const NOWHERE: Connection = {
  kind: 'unix',
  remote: '',
  local: '',
  descriptor: -1,
  unsentBytes: 0,
  write: () => {},
  queuedBytes: () => 0,
  end: () => {},
  close: () => {},
};

/** The node, as far as a client needs it. */
export interface ClientOwner extends NodeApi {
  readonly access: Access;
  backlogGrew(client: Client, bytes: number): void;
  readonly pubsub: PubSub;
  readonly tracking: Tracking;
  readonly watchedKeys: WatchedKeys<Client>;
  watch(client: Client, request: Request, i: number): void;
  readonly blocking: Blocking;
  /** Dense id of ASKING. */
  readonly askingId: number;
  /** Connections of the cluster bus, which count as clients. */
  readonly peerConnections: number;
}

/** An EXEC that waits in its middle (migration/held-exec.ts). */
export interface StoppedExec {
  /** The command that it waits for: it will be called again. */
  readonly next: number;
  /** The replies written so far. */
  answered: Buffer;
}

const NOTHING = Buffer.alloc(0);
const NO_VIEW = viewOf(NOTHING);

/** The commands that MULTI gathers: copies, since the read buffer is reused. */
class QueuedCommands implements Transaction {
  readonly queued: Request[] = [];
  flags = 0;
  hasErrors = false;
  /** Bytes of all arguments: CLIENT LIST's multi-mem. */
  bytes = 0;
  /** Where the next copies go: many commands share a buffer, since each one takes time to be freed. */
  private room = NOTHING;
  private view = NO_VIEW;
  private taken = 0;

  constructor(
    private readonly flagsOf: Int32Array,
    private readonly client: Client,
  ) {}

  /** Keeps a request for EXEC, unless EXEC will refuse anyway: a client that reads no replies may send much of it. */
  queue(request: Request): void {
    if (this.hasErrors || this.client.watchBroken) return;
    const bytes = request.totalBytes();
    if (this.taken + bytes + MARGIN > this.room.length) this.addRoom(bytes + MARGIN);
    this.queued.push(request.copyTo(this.room, this.view, this.taken));
    this.taken += bytes;
    this.bytes += Math.max(MARGIN, bytes);
    this.flags |= this.flagsOf[request.command] ?? 0;
  }

  private addRoom(bytes: number): void {
    this.room = Buffer.allocUnsafe(Math.max(bytes, LEAST_ROOM, Math.min(this.room.length * 2, MOST_ROOM)));
    this.view = viewOf(this.room);
    this.taken = 0;
  }
}

export class Client implements Session, Addressee {
  name = '';
  database = 0;
  resp = 2;
  /** Null for our primary, and for commands of the node's own: they may do everything. */
  user: User | null = null;
  isUnrestricted = true;
  authenticated = true;
  /** True if the client stays authenticated when a password is set later: it logged in, or connected while no login was
   *  needed. */
  private isKnown = true;
  readOnly = false;
  asking = false;
  noEvict = false;
  replies: Session['replies'] = 'on';
  monitor = false;
  libraryName = '';
  libraryVersion = '';
  noTouch = false;
  tracking: TrackingState | null = null;
  /** Memory of the prefixes that it tracks. */
  prefixBytes = 0;
  fromPrimary = false;
  /** Set for the replication stream and the AOF: a transaction stops at the first write that fails. */
  applyGuard: ApplyGuard | null = null;
  inExec = false;
  isScript = false;
  transaction: Transaction | null = null;
  /** The transaction that EXEC is running: no more commands are queued to it. */
  running: Transaction | null = null;
  stopped: StoppedExec | null = null;
  /** A key watched by this client was touched: EXEC will refuse. */
  watchBroken = false;

  /** The parser of a command split over reads, or of a client that waits; null most of the time. */
  parser: RequestParser | null = null;
  waiting = false;
  /** True if the client waits to run its current request, not for the answer to it. */
  postponed = false;
  pushed: Buffer[] | null = null;
  pushedBytes = 0;
  isSubscribed = false;
  /** The state of the client as a replica of this node; null for nearly all. */
  feed: ReplicaState | null = null;
  /** Offset of the stream behind its last command, even if that was a read: WAIT waits for this offset. */
  hasSeen = 0;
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

  constructor(
    readonly id: number,
    readonly node: ClientOwner,
    readonly link: Connection,
    now: number,
  ) {
    this.createdAt = this.usedAt = now;
  }

  /** Bytes kept for this client beside its own state: unparsed requests, queued and waiting commands, unsent replies,
   *  watches, subscriptions. */
  get heldBytes(): number {
    const watched = this.node.watchedKeys.countOf(this) * WATCH_BYTES;
    const listens = this.node.pubsub.bytesOf(this) + this.prefixBytes;
    const asked =
      ((this.transaction ?? this.running)?.bytes ?? 0) + (this.waiting ? this.node.blocking.bytesOf(this) : 0);
    const waits = this.isReplica ? 0 : this.waitingBytes; // of a replica it is a part of the backlog, which is counted
    return (this.parser?.capacity ?? 0) + asked + waits + watched + listens;
  }

  /** Estimates the JavaScript heap bytes of its commands, watches, subscriptions and names. Not constant time. */
  get heapBytes(): number {
    const { blocking, pubsub, watchedKeys } = this.node;
    const queued = ((this.transaction ?? this.running)?.queued.length ?? 0) * QUEUED_BYTES;
    const keys = watchedKeys.heapBytesOf(this) + blocking.heapBytesOf(this) + pubsub.bytesOf(this) + this.prefixBytes;
    return queued + keys + this.name.length + this.libraryName.length + this.libraryVersion.length;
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

  get isReplica(): boolean {
    return this.feed?.isReplica === true;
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

  block(request: Request, wait: Wait): void {
    this.node.blocking.block(this, request, wait);
  }

  beginTransaction(): void {
    this.transaction = new QueuedCommands(this.node.table.flags, this);
  }

  discardTransaction(): void {
    this.transaction = null;
    this.unwatch();
  }

  runTransaction(transaction: Transaction): void {
    this.runFrom(transaction, 0);
  }

  private runFrom(transaction: Transaction, first: number): void {
    const { queued } = transaction;
    this.inExec = true;
    this.running = transaction;
    for (let i = first; i < queued.length; i++) {
      this.node.access.runQueued(queued[i]!, this);
      if (this.waiting) return void (this.stopped = { next: i, answered: NOTHING });
      if (this.applyGuard?.check(queued[i]!) === false) break;
    }
    this.inExec = false;
    this.running = null;
  }

  resumeTransaction(reply: ReplyWriter): boolean {
    const { stopped, running } = this;
    if (stopped === null || running === null) return false;
    this.stopped = null;
    reply.rawBytes(stopped.answered);
    this.runFrom(running, stopped.next);
    return true;
  }

  watch(request: Request, i: number): void {
    this.node.watch(this, request, i);
  }

  unwatch(): void {
    this.node.watchedKeys.unwatch(this);
    this.watchBroken = false;
  }

  watchesTouched(): boolean {
    if (!this.watchBroken) this.node.watchedKeys.lookAtAll(this);
    return this.watchBroken;
  }

  commandDone(id: number): void {
    if (id !== this.node.askingId && this.transaction === null) this.asking = false; // said for a whole transaction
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

  mayReadAllKeys(request: Request): boolean {
    return this.isUnrestricted || this.node.access.readsAllKeys(request, this);
  }

  reset(): void {
    this.discardTransaction();
    this.node.pubsub.forget(this);
    this.name = '';
    this.database = 0;
    this.resp = 2;
    this.readOnly = this.asking = this.noEvict = this.noTouch = this.monitor = false;
    this.node.tracking.end(this);
    this.arrive();
    if (this.replies !== 'skip') this.replies = 'on'; // `skip` concerns the answer to this very command
  }
}
