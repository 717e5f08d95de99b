/** A client connected to a node. Extends `BaseClient` with transactions, WATCH, blocking, tracking and replication. */
import type { NodeApi, Session, Transaction } from '../commands/handler.js';
import type { Wait } from '../commands/blocking.js';
import type { Waiter } from './blocking/blocking.js';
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
import { QueuedCommands } from './queued-commands.js';

/** The approximate memory overhead per watched key, covering both the by-key and the by-client index. */
const WATCH_BYTES = 100;
/** The heap size of a queued command, excluding its arguments. */
const QUEUED_BYTES = 400;

/** A no-op connection for internal clients, whose commands come from the AOF or a script. */
export const NO_CONNECTION: Connection = {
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

export interface ClientOwner extends NodeApi, BaseClientOwner {
  readonly access: Access;
  readonly dispatcher: Dispatcher<Client>;
  readonly out: ReplyWriter;
  readonly pubsub: PubSub;
  readonly tracking: Tracking;
  readonly watchedKeys: WatchedKeys<Client>;
  watch(client: Client, request: Request, i: number): void;
  readonly blocking: Blocking;
  readonly replication: { readonly backlog: { readonly end: number } | null };
  /** The command ID of ASKING. */
  readonly askingId: number;
}

/** The state of a suspended EXEC (migration/suspended-exec.ts). */
export interface ExecSuspension {
  /** The index of the suspended command, which is called again on resume. */
  readonly next: number;
  /** The replies written so far. */
  replies: Buffer;
}

const EMPTY = Buffer.alloc(0);

export class Client extends BaseClient implements Session {
  declare readonly node: ClientOwner;
  asking = false;
  /** Set while the client is blocked on keys or replicas. */
  waiter: Waiter | null = null;
  /** The copy of a small request that blocked this client. The next blocked request reuses it. */
  blockedRequest: Request | null = null;
  /** The memory used by the client's CLIENT TRACKING prefixes. */
  prefixBytes = 0;
  /**
   * Stops a transaction at the first write that fails. Set only on the clients that apply the replication stream and
   * the AOF.
   */
  applyGuard: ApplyGuard | null = null;
  isScript = false;
  scriptDebug: Session['scriptDebug'] = 'no';
  suspension: ExecSuspension | null = null;
  /** Set once an atomic slot migration or the Lua debugger has taken over the connection and all its input. */
  peerChannel: { receive(bytes: Uint8Array): void; down(reason: string): void } | null = null;

  /** The replication state if this client is, or is about to become, a replica of this node. */
  replicaState: ReplicaState | null = null;
  /**
   * The replication offset after the client's last command, even if that command was read-only. WAIT waits for replicas
   * to reach this offset.
   */
  waitOffset = 0;
  /** The same position in the AOF, for WAITAOF. */
  aofPosition = 0;
  /** True if the client's next output may depend on the data. See durable/held-output.ts. */
  hasUsedData = false;

  constructor(id: number, node: ClientOwner, link: Connection, now: number) {
    super(id, node, link, now);
  }

  protected override get dynamicBytes(): number {
    const { blocking, watchedKeys } = this.node;
    const commands =
      ((this.transaction ?? this.runningTransaction)?.bytes ?? 0) + (this.waiting ? blocking.bytesOf(this) : 0);
    return super.dynamicBytes + commands + watchedKeys.countOf(this) * WATCH_BYTES + this.prefixBytes;
  }

  override get heapBytes(): number {
    const { blocking, watchedKeys } = this.node;
    const queued = ((this.transaction ?? this.runningTransaction)?.queued.length ?? 0) * QUEUED_BYTES;
    return super.heapBytes + queued + watchedKeys.heapBytesOf(this) + blocking.heapBytesOf(this) + this.prefixBytes;
  }

  override get watchCount(): number {
    return this.node.watchedKeys.countOf(this);
  }

  override get isReplica(): boolean {
    return this.replicaState?.isReplica === true;
  }

  override get streamBytes(): number {
    const from = this.replicaState?.sendOffset ?? null;
    const { backlog } = this.node.replication;
    return from === null || backlog === null ? 0 : backlog.end - from;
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
    this.runningTransaction = transaction;
    for (let i = first; i < queued.length; i++) {
      this.runQueued(queued[i]!);
      if (this.waiting) return void (this.suspension = { next: i, replies: EMPTY });
      if (this.applyGuard?.check(queued[i]!) === false) break;
    }
    this.inExec = false;
    this.runningTransaction = null;
    transaction.release();
  }

  /**
   * Runs a queued command. ACL permissions are checked again, because they may have changed since the command was
   * queued.
   */
  private runQueued(request: Request): void {
    const { access, dispatcher, out } = this.node;
    const error = this.isUnrestricted ? null : access.checkQueued(request, this);
    if (error === null) return dispatcher.call(request, this);
    dispatcher.countBlockedError(error);
    if (this.replies !== 'off') out.raw(`-${error}\r\n`);
  }

  resumeTransaction(reply: ReplyWriter): boolean {
    const { suspension, runningTransaction } = this;
    if (suspension === null || runningTransaction === null) return false;
    this.suspension = null;
    reply.rawBytes(suspension.replies);
    this.runFrom(runningTransaction, suspension.next);
    return true;
  }

  watch(request: Request, i: number): void {
    this.node.watch(this, request, i);
  }

  unwatch(): void {
    this.node.watchedKeys.unwatch(this);
    this.isWatchDirty = false;
  }

  watchesTouched(): boolean {
    return this.isWatchDirty || this.node.watchedKeys.hasExpiredKey(this);
  }

  commandDone(id: number): void {
    if (id !== this.node.askingId && this.transaction === null) this.asking = false; // ASKING lasts for a whole MULTI
  }

  mayReadAllKeys(request: Request): boolean {
    return this.isUnrestricted || this.node.access.readsAllKeys(request, this);
  }

  override get isDelayed(): boolean {
    return super.isDelayed && !this.fromPrimary && (this.waiter === null || this.waiter.wait.isDelay === true);
  }

  override updateAccess(): void {
    super.updateAccess();
    if (this.tracking !== null) this.node.tracking.broadcasts.updateAccess(this);
  }

  override reset(): void {
    this.discardTransaction();
    super.reset();
    this.database = 0;
    this.readOnly = this.asking = this.noTouch = this.monitor = this.isImportSource = false;
    this.node.tracking.end(this);
  }

  override release(): void {
    super.release();
    this.node.tracking.forget(this);
    this.discardTransaction();
  }
}
