/**
 * Our way to our primary on a host: the state machine of `replication/replica.ts` with its link.
 *
 *   bytes of the link ─▶ lines (handshake) ─▶ snapshot (SyncIntake) ─▶ stream of commands (PrimaryStream)
 *
 * One chunk may hold the end of one and the beginning of the next.
 */
import { byteString } from '../../base/text.js';
import type { ByteLink, LinkEvents } from '../../base/host.js';
import type { ReplicationHalt } from '../../gossip/failover/election.js';
import { type Reply, ReplyError, ReplyReader, encodeRequest } from '../../resp/reply-reader.js';
import { type FollowEffect, type FollowEvent, Follower } from '../../replication/replica.js';
import type { Node } from '../node.js';
import type { UnappliedWrite } from './apply-guard.js';
import { PrimaryStream, type StreamKeeper } from './primary-stream.js';
import { SyncLoader, type SyncOutcome } from './sync-loader.js';
import { ReadThrottle } from './read-throttle.js';

const LF = 10;
const NEWLINE = Buffer.from('\n');
const SYNC_FINISHED = 'MASTER <-> REPLICA sync: Finished with success';

export class PrimaryLink {
  readonly follower: Follower;
  /** True if our data is the stream of `history` up to its offset: a partial sync may go on there. */
  canResume = false;
  /** True if a sync with our current primary was completed, and nothing has replaced its data since. */
  isSynced = false;
  /** Monotonic ms since when there is no stream; null while there is one, or if there never was one. */
  downAt: number | null = null;
  /** The write that is missing from our data. Only a completed full sync or a promotion clears it. */
  halt: ReplicationHalt | null = null;
  intake: SyncLoader | null = null;
  stream: PrimaryStream | null = null;
  private link: ByteLink | null = null;
  private throttle: ReadThrottle | null = null;
  private reader: ReplyReader | null = null;
  /** True if a chunk ended within a line: a line end that follows belongs to that line, and is no sign of life. */
  private isAmidLine = false;
  /** Number of the current link: events of links that were closed are ignored. */
  private serial = 0;
  private database = 0;
  /** False for a primary that knows no PSYNC: it gets no offsets. */
  private takesAcks = true;
  private syncOffset = 0;
  private syncId: string | null = null;
  /** Bytes of the stream that came behind a snapshot which is still being loaded. */
  private behind: Buffer[] = [];

  constructor(
    private readonly node: Node,
    private readonly keeper: StreamKeeper,
  ) {
    const { config } = node;
    this.follower = new Follower(() => ({
      listeningPort:
        config.replicaAnnouncePort || (config.tlsReplication && config.tlsPort ? config.tlsPort : config.port),
      announcedAddress: config.replicaAnnounceIp,
      user: config.masteruser,
      password: config.masterauth,
      timeoutMs: config.replTimeout * 1000,
      primaryId: config.clusterVerifyPrimaryId ? node.membership?.cluster.facts.following?.id : undefined,
      resume: this.canResume ? node.replication.history : null,
    }));
  }

  /** Monotonic ms of the last byte of the primary. */
  get heardAt(): number {
    return this.follower.heardAt;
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
        this.link?.write(
          Buffer.concat(
            effect.requests.map((words) => encodeRequest(words.map((word) => Buffer.from(word, 'latin1')))),
          ),
        );
        return;
      case 'Log':
        return this.node.log(effect.level, effect.text);
      case 'Transfer':
        return this.beginSync(effect.id, effect.offset);
      case 'Resume':
        return this.resume(effect.id);
      case 'VerifyPrimary':
        return this.node.membership?.verifyPrimary();
      case 'Lost':
        return this.lose();
      case 'HandedOver':
        return this.node.replication.handover.answered(effect.accepted);
      default:
        return effect satisfies never;
    }
  }

  // ── the link ──────────────────────────────────────────────────────────────

  private connect(host: string, port: number): void {
    const { node } = this;
    const from = node.config.bindSourceAddr;
    this.close();
    this.isAmidLine = false;
    this.reader = new ReplyReader({
      onReply: (reply) => this.step({ kind: 'Reply', line: lineOf(reply) }),
      onGarbage: (reason) => this.drop(reason),
    });
    const place = { host, port, isSecure: node.config.tlsReplication, ...(from === '' ? {} : { from }) };
    this.link = node.host.connect(place, this.eventsOf(++this.serial));
    this.throttle = new ReadThrottle(node.host, this.link);
  }

  private eventsOf(serial: number): LinkEvents {
    const isPresent = (): boolean => serial === this.serial;
    return {
      onUp: () => isPresent() && this.step({ kind: 'Up' }),
      onBytes: (bytes) => isPresent() && this.take(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
      onDown: (reason) => isPresent() && this.down(reason),
    };
  }

  private down(reason: string): void {
    const wasLoading = this.intake?.loading != null;
    this.link = null;
    this.leaveSync();
    this.step({ kind: 'Down', reason, wasLoading });
  }

  /** Ends the link from this side, as if it had broken. */
  private drop(reason: string): void {
    this.close();
    this.step({ kind: 'Down', reason });
  }

  private close(): void {
    this.serial++;
    const { link } = this;
    this.link = null;
    this.leaveSync();
    link?.close();
  }

  private leaveSync(): void {
    this.intake?.abandon();
    this.intake = null;
    this.behind = [];
  }

  // ── what it brings ────────────────────────────────────────────────────────

  private take(bytes: Buffer): void {
    const { serial, throttle } = this;
    const { host, replication } = this.node;
    const since = host.monotonicMs();
    replication.received(bytes.length);
    for (let at = 0; at < bytes.length && serial === this.serial; ) at += this.takeSome(bytes.subarray(at));
    if (serial === this.serial) throttle?.spent(host.monotonicMs() - since);
  }

  private takeSome(bytes: Buffer): number {
    if (this.stream !== null) {
      this.step({ kind: 'Heard' });
      this.stream.feed(bytes);
      return bytes.length;
    }
    if (this.intake !== null) {
      const { serial } = this;
      this.step({ kind: 'Heard' });
      const used = this.intake.feed(bytes);
      if (serial !== this.serial) return bytes.length; // it came to nothing, and another link is being opened
      if (used < bytes.length && this.stream === null) this.behind.push(Buffer.from(bytes.subarray(used)));
      return this.stream === null ? bytes.length : used;
    }
    const end = bytes.indexOf(LF) + 1;
    const line = end === 0 ? bytes : bytes.subarray(0, end);
    if (line.length === 1 && end > 0 && !this.isAmidLine) this.step({ kind: 'Heard' });
    else this.reader?.feed(Buffer.from(line));
    this.isAmidLine = end === 0;
    return line.length;
  }

  // ── snapshot and stream ───────────────────────────────────────────────────

  private beginSync(id: string | null, offset: number): void {
    const { throttle } = this;
    if (this.link === null || throttle === null) return;
    this.syncId = id;
    this.syncOffset = offset;
    this.takesAcks = id !== null;
    this.intake = new SyncLoader(this.node, throttle, { id, offset }, (outcome) => this.synced(outcome));
  }

  private synced(outcome: SyncOutcome): void {
    const { node, link } = this;
    this.intake = null;
    if (!outcome.ok && outcome.unapplied !== undefined) this.noteHalt(outcome.unapplied, this.syncOffset);
    if (!outcome.ok) return this.step({ kind: outcome.isRefused ? 'SyncRefused' : 'SyncFailed' });
    if (link === null) throw new Error('a snapshot came without a link');
    this.halt = null;
    node.replication.adoptHistory(this.syncId, this.syncOffset);
    this.openStream(link, outcome.database);
    this.step({ kind: 'Synced' });
    node.log('notice', SYNC_FINISHED);
    node.supervisor.tell(`STATUS=${SYNC_FINISHED}. Ready to accept connections in read-write mode.`);
    if (outcome.wantsAck) this.sendAck();
    node.storage.aof.restart();
    for (const bytes of this.behind.splice(0)) this.stream?.feed(bytes);
  }

  private resume(id: string | null): void {
    const { node, link } = this;
    if (link === null) throw new Error('a stream goes on without a link');
    node.replication.continueHistory(id);
    this.openStream(link, this.database);
    node.storage.aof.restart(); // a sync into spare databases that broke off may have ended it
  }

  private openStream(link: ByteLink, database: number): void {
    const { node } = this;
    this.downAt = null;
    this.canResume = this.isSynced = true;
    this.stream = new PrimaryStream(node, link, node.replication.history.offset, database, this.keeper);
  }

  private lose(): void {
    const { stream } = this;
    this.stream = null;
    this.downAt = stream?.endedAt ?? this.node.host.monotonicMs();
    if (stream === null) return;
    this.database = stream.database;
    if (!this.takesAcks) this.canResume = false;
    stream.end();
  }

  /** Gives up a link that brought something else than a stream: our data may be wrong, so it is not continued from. */
  streamBroken(reason: string): void {
    this.node.log('warning', `Protocol error from the primary (${reason}): its stream is given up`);
    this.canResume = false;
    this.drop(reason);
    this.canResume = false;
  }

  /** Stops following the primary, because a write of its stream could not be applied. */
  haltAt(write: UnappliedWrite): void {
    const { offset } = this.node.replication.history;
    this.noteHalt(write, offset);
    this.step({ kind: 'Halted', offset });
  }

  /**
   * Gives up our replication offset: a partial resync would only bring the same write again, and the data may hold part
   * of a transaction. Without an offset, PSYNC, the RDB file and the cluster bus claim none.
   */
  private noteHalt(write: UnappliedWrite, offset: number): void {
    const { node } = this;
    this.halt = { ...write, offset };
    this.canResume = this.isSynced = false;
    node.replication.replicas.disconnectAll(); // they are refused until our link is up again
    node.offsetWanted(); // a vote may arrive before the next tick
  }

  /** Forgets our place in the stream, which is of no use any more. */
  forgetPlace(): void {
    if (this.canResume) this.node.log('notice', 'Discarding previously cached master state.');
    this.canResume = false;
  }

  sendAck(): void {
    if (this.stream === null || !this.takesAcks) return;
    const offset = String(this.node.replication.history.offset);
    this.node.replyQueue.prepare(); // what is acknowledged is written down
    this.link?.write(encodeRequest(['REPLCONF', 'ACK', offset]));
  }

  /** Sends a sign of life while we load: otherwise the primary would end the link. */
  showLife(): void {
    if (this.intake?.loading || this.intake?.isChecking) this.link?.write(NEWLINE);
  }

  /** The database that the stream of our data stands in. */
  get streamDatabase(): number {
    return this.stream?.database ?? this.database;
  }

  /**
   * Sets the database at which a new stream begins: a primary that becomes a replica has written in no particular
   * database.
   */
  standAtDatabase(index: number): void {
    this.database = index;
  }
}

/** A reply of the handshake as the line that it was. */
function lineOf(reply: Reply): string {
  if (reply instanceof ReplyError) return `-${byteString(reply.text)}`;
  return Buffer.isBuffer(reply) ? `+${reply.toString('latin1')}` : `:${String(reply)}`;
}
