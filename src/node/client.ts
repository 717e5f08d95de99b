/** A client of a node. It adds transactions, WATCH, blocking, tracking and replication to the connection state. */
import { viewOf } from '../base/bytes.js';
import type { NodeApi, Session, Transaction } from '../commands/handler.js';
import type { Wait } from '../commands/blocking.js';
import type { Access } from './acl/access.js';
import type { Blocking } from './blocking/blocking.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import type { ApplyGuard } from './replication/apply-guard.js';
import type { ReplicaState } from '../replication/primary.js';
import type { PubSub } from './pubsub/pubsub.js';
import type { Tracking } from './tracking/tracking.js';
import type { WatchedKeys } from './key-events/watched-keys.js';
import type { Dispatcher } from '../commands/dispatch.js';
import { BaseClient, type BaseClientOwner, type Connection } from './connections/base-client.js';

/** Approximate memory of a watched key, in the books of both sides. */
const WATCH_BYTES = 100;
/** A queued command, beside the bytes of its arguments. */
const QUEUED_BYTES = 400;
/** Bytes that must lie behind the last name, since names are read in words. */
const MARGIN = 8;
const LEAST_ROOM = 256;
const MOST_ROOM = 64 * 1024;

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
export interface ClientOwner extends NodeApi, BaseClientOwner {
  readonly access: Access;
  readonly dispatcher: Dispatcher<Client>;
  readonly out: ReplyWriter;
  readonly pubsub: PubSub;
  readonly tracking: Tracking;
  readonly watchedKeys: WatchedKeys<Client>;
  watch(client: Client, request: Request, i: number): void;
  readonly blocking: Blocking;
  /** Dense id of ASKING. */
  readonly askingId: number;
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

export class Client extends BaseClient implements Session {
  declare readonly node: ClientOwner;
  asking = false;
  /** Memory of the prefixes that it tracks. */
  prefixBytes = 0;
  /** Set for the replication stream and the AOF: a transaction stops at the first write that fails. */
  applyGuard: ApplyGuard | null = null;
  isScript = false;
  stopped: StoppedExec | null = null;

  /** The state of the client as a replica of this node; null for nearly all. */
  feed: ReplicaState | null = null;
  /** Offset of the stream behind its last command, even if that was a read: WAIT waits for this offset. */
  hasSeen = 0;

  constructor(id: number, node: ClientOwner, link: Connection, now: number) {
    super(id, node, link, now);
  }

  protected override get heldBytes(): number {
    const { blocking, watchedKeys } = this.node;
    const commands = ((this.transaction ?? this.running)?.bytes ?? 0) + (this.waiting ? blocking.bytesOf(this) : 0);
    return super.heldBytes + commands + watchedKeys.countOf(this) * WATCH_BYTES + this.prefixBytes;
  }

  override get heapBytes(): number {
    const { blocking, watchedKeys } = this.node;
    const queued = ((this.transaction ?? this.running)?.queued.length ?? 0) * QUEUED_BYTES;
    return super.heapBytes + queued + watchedKeys.heapBytesOf(this) + blocking.heapBytesOf(this) + this.prefixBytes;
  }

  override get isReplica(): boolean {
    return this.feed?.isReplica === true;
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
      this.runQueued(queued[i]!);
      if (this.waiting) return void (this.stopped = { next: i, answered: NOTHING });
      if (this.applyGuard?.check(queued[i]!) === false) break;
    }
    this.inExec = false;
    this.running = null;
  }

  /** Runs a queued command unless the user lost the permission after MULTI queued it. */
  private runQueued(request: Request): void {
    const { access, dispatcher, out } = this.node;
    const error = this.isUnrestricted ? null : access.checkQueued(request, this);
    if (error === null) return dispatcher.call(request, this);
    dispatcher.countBlockedError(error);
    if (this.replies !== 'off') out.raw(`-${error}\r\n`);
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

  mayReadAllKeys(request: Request): boolean {
    return this.isUnrestricted || this.node.access.readsAllKeys(request, this);
  }

  override reset(): void {
    this.discardTransaction();
    super.reset();
    this.database = 0;
    this.readOnly = this.asking = this.noTouch = this.monitor = false;
    this.node.tracking.end(this);
  }

  override release(): void {
    super.release();
    this.node.tracking.forget(this);
    this.discardTransaction();
  }
}
