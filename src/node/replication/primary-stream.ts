/**
 * Applies the primary's replication stream. Its commands run as a special client whose replies are discarded, and
 * which only CLIENT PAUSE can block. The link is still read then, so it does not time out. The commands that wait are
 * not acknowledged, and are dropped with the link.
 *
 *   link ──▶ parser ──▶ dispatcher ──▶ keyspace
 *     └── the same bytes, once applied ──▶ backlog ──▶ sub-replicas
 *
 * The replication offset advances only past complete commands and never into a transaction. A partial resync continues
 * from that offset. The stream ends at the first write that cannot be applied.
 */
import type { ByteLink } from '../../base/host.js';
import { FLAG } from '../../commands/row.js';
import { Backlog } from '../../replication/backlog.js';
import { PROTOCOL_ERROR, RequestParser } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { InputReader } from '../connections/base-client.js';
import { OutboundConnection } from '../connections/outbound-connection.js';
import type { Node } from '../node.js';
import { ApplyGuard, type UnappliedWrite } from './apply-guard.js';
import { reportErrorToPeer } from './peer-errors.js';
import { diskError } from './refusals.js';

const BUFFER_BYTES = 64 * 1024;
/** A parser buffer that has grown beyond this size is released once it is idle. */
const MAX_IDLE_BUFFER_BYTES = 4 << 20;
const EMPTY = Buffer.alloc(0);
/**
 * Logged when the primary sends an inline command. A primary sends only RESP arrays and newlines, so the stream must be
 * corrupt.
 */
const INLINE_PROTOCOL_WARNING =
  'Got inline protocol from master, so the position in the stream is lost. Reconnecting for a full sync.';

/** Callbacks for applied commands and for errors in the replication stream. */
export interface StreamListener {
  /** Called when the stream has been applied up to `offset`. */
  reached(offset: number): void;
  /** Called with the raw bytes of the applied commands, in stream order. */
  applied(bytes: Uint8Array, from: number, to: number): void;
  /** Called when the stream contains a protocol error. */
  protocolError(reason: string): void;
  /** Called when a write could not be applied. No later command has been applied. */
  halted(write: UnappliedWrite): void;
}

export class PrimaryStream implements InputReader {
  readonly client: Client;
  /**
   * The monotonic time at which this node closed the link, for example through CLIENT KILL. It is recorded here because
   * the link's close event may arrive much later.
   */
  endedAt: number | null = null;
  private parser: RequestParser;
  private readonly guard: ApplyGuard;
  /** The offset after the last byte received. */
  private readOffset: number;
  /** The offset up to which bytes have been forwarded to the backlog. */
  private forwardedOffset: number;
  private appliedOffset: number;
  /**
   * Holds the bytes of an open transaction that the parser has discarded, until they are forwarded to the backlog. It
   * is trimmed in whole blocks, so it may still start with bytes that were already forwarded.
   */
  private readonly pending: Backlog;

  constructor(
    private readonly node: Node,
    link: ByteLink,
    readonly startOffset: number,
    database: number,
    private readonly listener: StreamListener,
  ) {
    this.readOffset = this.forwardedOffset = this.appliedOffset = startOffset;
    this.parser = this.createParser();
    this.pending = new Backlog(0, 0, node.requestHandler.bufferPool);
    const connection = new OutboundConnection(link, () => (this.endedAt ??= node.host.monotonicMs()));
    this.client = node.clients.adopt(connection, node.host.monotonicMs());
    this.client.fromPrimary = true;
    this.client.reader = this;
    this.client.database = database;
    this.guard = this.client.applyGuard = new ApplyGuard(node, {
      allowsConflicts: () => !node.config.replicaReadOnly,
      onError: (commandId, error) => reportErrorToPeer(node, this.client, commandId, error),
    });
  }

  private createParser(): RequestParser {
    const { config, requestHandler } = this.node;
    return new RequestParser(requestHandler.bufferPool.take(BUFFER_BYTES), config, requestHandler.bufferPool);
  }

  /** The offset after the last byte received, whether applied or not. */
  get received(): number {
    return this.readOffset;
  }

  get capacity(): number {
    return this.parser.capacity + this.pending.bytes;
  }

  /** As in Redis, this includes the commands of an open transaction. */
  get unparsedBytes(): number {
    return this.readOffset - this.appliedOffset;
  }

  get database(): number {
    return this.client.database;
  }

  feed(bytes: Buffer): void {
    const { parser, node } = this;
    if (!parser.append(bytes, bytes.length)) return this.listener.protocolError('command too large');
    this.readOffset += bytes.length;
    if (node.migration.isExecSuspended || this.client.postponed) return;
    node.selectClient(this.client);
    const isValid = this.runAll();
    this.forward();
    if (this.guard.unapplied !== null) this.listener.halted(this.guard.unapplied);
    else if (!isValid) this.listener.protocolError('Master using the inline protocol. Desync?');
    else if (parser.status === PROTOCOL_ERROR) this.listener.protocolError(parser.error);
    else if (parser.capacity > MAX_IDLE_BUFFER_BYTES && parser.idle) this.parser = this.createParser();
  }

  unpause(): void {
    this.client.waiting = this.client.postponed = false;
    this.resume();
  }

  /** Runs the commands that arrived during a pause, or while an EXEC was suspended. */
  resume(): void {
    if (this.appliedOffset < this.readOffset) this.feed(EMPTY);
  }

  /** Runs all complete commands. Stops and returns false at an inline command, which a primary never sends. */
  private runAll(): boolean {
    const { node } = this;
    node.engine.suspendExpiry(true);
    const isValid = this.runBatches();
    node.engine.suspendExpiry(false);
    if (!isValid) node.log('warning', INLINE_PROTOCOL_WARNING);
    return isValid;
  }

  private runBatches(): boolean {
    const { parser, client, node } = this;
    const { dispatcher } = node;
    const hasDiskError = diskError(node) !== null;
    const isPaused = node.checks.isPausedFor('command');
    do {
      const n = parser.batch();
      if (parser.isInline) return false;
      dispatcher.prepare(parser.reqs, n, client);
      for (let k = 0; k < n && !client.gone; k++) {
        if (isPaused && node.checks.postponeFromPrimary(parser.reqs[k]!, client)) {
          parser.rewind(k);
          break;
        }
        if (hasDiskError) this.checkDiskError(parser.reqs[k]!);
        if (!this.runOne(parser.reqs[k]!)) break;
        if (client.transaction === null) {
          this.appliedOffset = this.readOffset - parser.bytesAfter(k);
          this.listener.reached(this.appliedOffset);
        }
      }
      dispatcher.flushTimings();
    } while (parser.status === 1 && !client.gone && this.guard.unapplied === null);
    return true;
  }

  /**
   * Handles a replicated command while the disk is failing. A write causes a panic unless
   * replica-ignore-disk-write-errors is set.
   */
  private checkDiskError({ command }: Request): void {
    const { node } = this;
    if (((node.table.commands[command]?.flags ?? 0) & FLAG.WRITE) === 0) return;
    if (!node.config.replicaIgnoreDiskWriteErrors)
      return node.fatal('The disk has failed, and replica-ignore-disk-write-errors is off.');
    node.replication.warnAboutDiskError();
  }

  /** Executes one command and discards its reply. Returns false if the command is a write that could not be applied. */
  private runOne(request: Request): boolean {
    const { node } = this;
    const { out } = node;
    const mark = out.mark();
    this.guard.begin();
    node.dispatcher.execute(request, this.client);
    out.dropFrom(mark);
    return this.guard.check(request);
  }

  /** Forwards the bytes of the applied commands to the backlog, directly from the parser's buffer where possible. */
  private forward(): void {
    const { buffered, pendingBytes } = this.parser;
    const start = this.readOffset - buffered.length;
    if (this.forwardedOffset < start && this.forwardedOffset < this.appliedOffset) this.forwardPending(start);
    if (this.forwardedOffset < this.appliedOffset) {
      this.listener.applied(buffered, this.forwardedOffset - start, this.appliedOffset - start);
      this.forwardedOffset = this.appliedOffset;
    }
    const from = Math.max(0, this.forwardedOffset - start);
    const to = buffered.length - pendingBytes;
    if (from < to) this.pending.append(buffered, from, to);
  }

  /** Forwards all of `pending`, which ends at the stream offset `end`. */
  private forwardPending(end: number): void {
    const { pending } = this;
    while (this.forwardedOffset < end) {
      const part = pending.read(pending.end - (end - this.forwardedOffset));
      this.listener.applied(part, 0, part.length);
      this.forwardedOffset += part.length;
    }
    pending.trim(pending.end);
  }

  end(): void {
    if (!this.client.gone) this.node.gone(this.client);
  }
}
