/**
 * The replica's connection to its primary. Drives the state machine in `replication/replica.ts` and performs its I/O.
 *
 *   socket ─▶ reply lines (handshake) ─▶ RDB (SyncLoader) ─▶ replication stream (PrimaryStream)
 *
 * One chunk can contain the end of one phase and the start of the next.
 */
import { byteString } from '../../base/text.js';
import type { ByteLink } from '../../base/host.js';
import type { ReplicationHalt } from '../../gossip/failover/election.js';
import { ConnectionError, RespConnection } from '../../resp/connection.js';
import { type Reply, ReplyError, encodeRequest } from '../../resp/reply-reader.js';
import { type FollowEffect, type FollowEvent, Follower } from '../../replication/replica.js';
import type { Node } from '../node.js';
import type { UnappliedWrite } from './apply-guard.js';
import { HaltFile } from './halt-file.js';
import { PrimaryStream, type StreamListener } from './primary-stream.js';
import { SyncLoader, type SyncOutcome } from './sync-loader.js';
import { ReadBatching } from './read-batching.js';
import { ReadThrottle } from './read-throttle.js';

const LF = 10;
const NEWLINE = Buffer.from('\n');
const SYNC_FINISHED = 'MASTER <-> REPLICA sync: Finished with success';

export class PrimaryLink {
  readonly follower: Follower;
  /** True if the dataset matches the replication ID and offset in `history`, so a partial resync is possible. */
  canResume = false;
  /** True if a sync with the current primary has completed and the dataset has not been replaced since. */
  isSynced = false;
  /** Monotonic time at which the link went down. Null while it is up, or if it has never been up. */
  downAt: number | null = null;
  /** Monotonic time at which the link last came up. */
  upAt = 0;
  /** The duration of the finished interruptions, and the start of the current one. A promotion does not end it. */
  private readonly interruptions: { totalMs: number; startedAt: number | null } = { totalMs: 0, startedAt: null };
  /** The replicated write that could not be applied, or null. Cleared only by a completed full sync or a promotion. */
  halt: ReplicationHalt | null = null;
  loader: SyncLoader | null = null;
  stream: PrimaryStream | null = null;
  /** Only a server process sets this. On a virtual clock, the timer of a batch might never fire. */
  mayBatchReads = false;
  /** Null unless the stream is open and its reads can be batched. */
  batching: ReadBatching | null = null;
  private readonly haltFile: HaltFile;
  private connection: RespConnection | null = null;
  private throttle: ReadThrottle | null = null;
  /** Identifies the current connection, so that events from closed connections are ignored. */
  private serial = 0;
  private database = 0;
  /** False if the primary does not support PSYNC, in which case we do not send REPLCONF ACK. */
  private sendsAcks = true;
  private syncOffset = 0;
  private syncId: string | null = null;
  /** Stream bytes received while the RDB is still loading. */
  private pendingStream: Buffer[] = [];
  /** Why the link went down after the whole RDB had arrived. That is reported once the RDB is loaded. */
  private pendingDown: string | null = null;

  constructor(
    private readonly node: Node,
    private readonly listener: StreamListener,
  ) {
    const { config } = node;
    this.haltFile = new HaltFile(node);
    config.onChange(() => {
      if (this.halt !== null) this.haltFile.write(this.halt); // `dir` or `dbfilename` may have changed
    });
    this.follower = new Follower(() => ({
      listeningPort:
        config.replicaAnnouncePort || (config.tlsReplication && config.tlsPort ? config.tlsPort : config.port),
      announcedAddress: config.replicaAnnounceIp,
      user: config.masteruser,
      password: config.masterauth,
      timeoutMs: config.replTimeout * 1000,
      version: config.profile.replconfVersion ? config.profile.version : undefined,
      nodeId: node.membership?.cluster.myId,
      primaryId: node.membership?.cluster.view.following?.id,
      resume: this.canResume ? node.replication.history : null,
    }));
  }

  /** Monotonic time of the last byte from the primary. */
  get lastIoAt(): number {
    return this.follower.lastIoAt;
  }

  /** The total time without a link since the first sync (INFO total_disconnect_time_sec). */
  get disconnectedMs(): number {
    const { totalMs, startedAt } = this.interruptions;
    return totalMs + (startedAt === null ? 0 : this.node.host.monotonicMs() - startedAt);
  }

  step(event: FollowEvent): void {
    const effects = this.follower.step(event, this.node.host.monotonicMs());
    for (const effect of effects) this.perform(effect);
  }

  private perform(effect: FollowEffect): void {
    switch (effect.kind) {
      case 'Connect':
        return this.connect(effect.host, effect.port);
      case 'Close':
        return this.close();
      case 'Send':
        for (const args of effect.requests) this.connection?.send(args, this.onReply);
        return this.connection?.flush();
      case 'Log':
        return this.node.replication.log(effect.level, effect.text);
      case 'Transfer':
        return this.beginSync(effect.id, effect.offset);
      case 'Resume':
        return this.resume(effect.id);
      case 'VerifyPrimary':
        return this.node.membership?.verifyPrimary();
      case 'Lost':
        return this.closeStream();
      case 'FailoverResult':
        return this.node.replication.failover.onPsyncReply(effect.accepted);
      default:
        return effect satisfies never;
    }
  }

  // ── connection ────────────────────────────────────────────────────────────

  private connect(host: string, port: number): void {
    const { node } = this;
    const from = node.config.bindSourceAddr;
    this.close();
    const target = { host, port, isSecure: node.config.tlsReplication, ...(from === '' ? {} : { from }) };
    const serial = ++this.serial;
    this.connection = new RespConnection(node.host, target, {
      onConnect: () => this.step({ kind: 'Up' }),
      onData: (bytes) => this.onData(bytes),
      onPush: this.onReply,
      onClose: ({ kind, reason }) => {
        if (serial !== this.serial) return;
        if (kind === 'protocol') this.drop(reason);
        else this.down(reason);
      },
    });
    node.service?.markAsOwn(this.connection.link);
    this.throttle = new ReadThrottle(node.host, this.connection.link);
  }

  private get link(): ByteLink | null {
    return this.connection?.link ?? null;
  }

  /** Forwards every reply to the state machine, which matches replies to requests and handles timeouts itself. */
  private readonly onReply = (reply: Reply | ConnectionError): void => {
    if (!(reply instanceof ConnectionError)) this.step({ kind: 'Reply', line: lineOf(reply) });
  };

  private down(reason: string): void {
    // If the primary has failed, this RDB may be the only copy of its keys. Redis ignores the link during a load too.
    if (this.loader?.isComplete) return void (this.pendingDown = reason);
    const wasLoading = this.loader?.loading != null;
    this.connection = null;
    this.abortSync();
    this.step({ kind: 'Down', reason, wasLoading });
  }

  /** Closes the link and reports it to the state machine as a lost connection. */
  private drop(reason: string): void {
    this.close();
    this.step({ kind: 'Down', reason });
  }

  private close(): void {
    this.serial++;
    const { connection } = this;
    this.connection = null;
    this.abortSync();
    connection?.close();
  }

  private abortSync(): void {
    this.loader?.abort();
    this.loader = null;
    this.pendingStream = [];
    this.pendingDown = null;
  }

  // ── input ─────────────────────────────────────────────────────────────────

  private onData(bytes: Buffer): void {
    const { serial, throttle } = this;
    const { host, replication } = this.node;
    const since = host.monotonicMs();
    replication.received(bytes.length);
    for (let at = 0; at < bytes.length && serial === this.serial; ) at += this.consume(bytes.subarray(at));
    if (serial === this.serial) throttle?.addTime(host.monotonicMs() - since);
  }

  private consume(bytes: Buffer): number {
    if (this.stream !== null) {
      this.step({ kind: 'Received' });
      this.batching?.onRead(bytes.length);
      this.stream.feed(bytes);
      return bytes.length;
    }
    if (this.loader !== null) {
      const { serial } = this;
      this.step({ kind: 'Received' });
      const used = this.loader.feed(bytes);
      if (serial !== this.serial) return bytes.length; // the sync failed and its link is closed
      if (used < bytes.length && this.stream === null) this.pendingStream.push(Buffer.from(bytes.subarray(used)));
      return this.stream === null ? bytes.length : used;
    }
    const { connection } = this;
    if (connection === null) return bytes.length;
    if (bytes[0] !== LF || connection.isInsideReply) return connection.parseReply(bytes);
    this.step({ kind: 'Received' }); // a newline between replies is a keepalive
    return 1;
  }

  // ── RDB and replication stream ────────────────────────────────────────────

  private beginSync(id: string | null, offset: number): void {
    const { throttle } = this;
    if (this.link === null || throttle === null) return;
    if (this.node.durable?.acceptsFullSync() === false) return this.step({ kind: 'SyncRefused' });
    this.syncId = id;
    this.syncOffset = offset;
    this.sendsAcks = id !== null;
    this.loader = new SyncLoader(this.node, throttle, { id, offset }, (outcome) => this.synced(outcome));
  }

  private synced(outcome: SyncOutcome): void {
    const { node, link } = this;
    this.loader = null;
    if (!outcome.ok && outcome.unapplied !== undefined) this.recordHalt(outcome.unapplied, this.syncOffset);
    if (!outcome.ok) return this.step({ kind: outcome.isRefused ? 'SyncRefused' : 'SyncFailed' });
    if (link === null) throw new Error('a full sync completed without a link to the primary');
    this.clearHalt();
    node.replication.adoptHistory(this.syncId, this.syncOffset);
    this.openStream(link, outcome.database);
    this.step({ kind: 'Synced' });
    node.replication.log('notice', SYNC_FINISHED);
    node.supervisor.notify(`STATUS=${SYNC_FINISHED}. Ready to accept connections`);
    if (outcome.wantsAck) this.sendAck();
    if (outcome.isOnDisk) node.storage.aof.restartWithBase(node.config.dbfilename);
    node.storage.aof.restart();
    for (const bytes of this.pendingStream.splice(0)) this.stream?.feed(bytes);
    if (this.pendingDown !== null) this.down(this.pendingDown);
  }

  private resume(id: string | null): void {
    const { node, link } = this;
    if (link === null) throw new Error('a partial resync started without a link to the primary');
    node.replication.continueHistory(id);
    this.openStream(link, this.database);
    node.storage.aof.restart(); // a failed swapdb sync may have stopped the AOF
  }

  private openStream(link: ByteLink, database: number): void {
    const { node } = this;
    this.downAt = null;
    this.upAt = node.host.monotonicMs();
    this.interruptions.totalMs = this.disconnectedMs;
    this.interruptions.startedAt = null;
    this.canResume = this.isSynced = true;
    this.stream = new PrimaryStream(node, link, node.replication.history.offset, database, this.listener);
    if (this.mayBatchReads && link.readNow !== undefined && this.throttle !== null)
      this.batching = new ReadBatching(node, link, this.throttle);
    node.durable?.onRound('0:0');
  }

  private closeStream(): void {
    const { stream } = this;
    this.batching?.stop();
    this.stream = this.batching = null;
    this.downAt = stream?.endedAt ?? this.node.host.monotonicMs();
    if (stream === null) return;
    this.interruptions.startedAt = this.downAt;
    this.database = stream.database;
    if (!this.sendsAcks) this.canResume = false;
    stream.end();
  }

  /** Closes the link after a protocol error. The dataset may be wrong, so the next sync is a full sync. */
  onProtocolError(reason: string): void {
    this.node.log('warning', `Protocol error from the primary (${reason}). Closing the link; a full sync is required.`);
    this.canResume = false;
    this.drop(reason);
    this.canResume = false;
  }

  /** Stops replicating because a write from the primary could not be applied. */
  haltAt(write: UnappliedWrite): void {
    const { offset } = this.node.replication.history;
    this.recordHalt(write, offset);
    this.step({ kind: 'Halted', offset });
  }

  /**
   * Records a halt and discards the replication offset. A partial resync would only deliver the failed write again, and
   * the dataset may contain part of a transaction. From now on, PSYNC, the RDB file and the cluster bus report no
   * offset.
   */
  private recordHalt(write: UnappliedWrite, offset: number): void {
    const { node } = this;
    this.halt = { ...write, offset };
    this.haltFile.write(this.halt);
    this.canResume = this.isSynced = false;
    node.replication.replicas.disconnectAll(); // sub-replicas cannot sync until our link is up again
    node.durable?.renewCopy();
    node.offsetWanted(); // tell the cluster core now, or a vote could still promote this replica
  }

  /** Call before the data is loaded, so that INFO never shows a halted replica as eligible. */
  restoreHalt(): void {
    this.halt = this.haltFile.read();
  }

  clearHalt(): void {
    this.halt = null;
    this.haltFile.remove();
  }

  /** Discards the state needed for a partial resync (Redis: replicationDiscardCachedMaster). */
  discardResumeState(): void {
    if (this.canResume)
      this.node.replication.log('notice', 'Forgetting the position in the previous replication stream.');
    this.canResume = false;
  }

  sendAck(): void {
    this.batching?.catchUp();
    if (this.stream === null || !this.sendsAcks) return;
    const offset = String(this.node.replication.history.offset);
    this.node.replyQueue.prepare(); // flush the AOF before acknowledging
    const { aof } = this.node.storage;
    const fsynced = this.node.profile.acksFsyncs && aof.state === 'on' ? aof.log.durableOffset : -1;
    const extras = [...(fsynced < 0 ? [] : ['FACK', String(fsynced)]), ...(this.node.durable?.echoArguments() ?? [])];
    this.link?.write(encodeRequest(['REPLCONF', 'ACK', offset, ...extras]));
  }

  /** Sends a newline while the RDB is being checked or loaded, so that the primary does not time out the link. */
  sendKeepalive(): void {
    if (this.loader?.loading || this.loader?.isChecking) this.link?.write(NEWLINE);
  }

  /** The database currently selected in the replication stream. */
  get streamDatabase(): number {
    return this.stream?.database ?? this.database;
  }

  /** Sets the database in which the replication stream resumes. Called after loading an RDB file. */
  setStreamDatabase(index: number): void {
    this.database = index;
  }
}

/** Converts a parsed handshake reply back to the raw line that the state machine expects. */
function lineOf(reply: Reply): string {
  if (reply instanceof ReplyError) return `-${byteString(reply.text)}`;
  return Buffer.isBuffer(reply) ? `+${reply.toString('latin1')}` : `:${String(reply)}`;
}
