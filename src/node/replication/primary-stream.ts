/**
 * The stream of our primary: its commands are run as those of a client that nothing holds back and that gets no
 * answers.
 *
 *   link ──▶ parser ──▶ dispatcher ──▶ keys
 *     └── the very same bytes, as far as they were applied ──▶ backlog ──▶ our own replicas
 *
 * Only applied commands count: up to the last whole command, and not into a transaction. From there the stream goes
 * on when the link breaks. The stream ends at the first write that cannot be applied.
 */
import type { ByteLink } from '../../base/host.js';
import { FLAG } from '../../commands/row.js';
import { Backlog } from '../../replication/backlog.js';
import { PROTOCOL_ERROR, RequestParser } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { Client, Connection } from '../connections/client.js';
import type { Node } from '../node.js';
import { ApplyGuard, type UnappliedWrite } from './apply-guard.js';
import { errorToPeer } from './peer-errors.js';
import { diskTrouble } from './refusals.js';

const BUFFER_BYTES = 64 * 1024;
/** Size of a buffer that does not outlast the command for which it has grown. */
const LONGEST_KEPT = 4 << 20;
const NOTHING = Buffer.alloc(0);
/** A primary sends arrays, and nothing but line ends beside them: other text shows that the stream is broken. */
const TYPED =
  'WARNING: Receiving inline protocol from master, master stream corruption? Closing the master connection and ' +
  'discarding the cached master.';

/** The receiver of all that the stream brings. */
export interface StreamKeeper {
  /** The stream is applied up to this offset. */
  reached(offset: number): void;
  /** Bytes that were applied, in order. */
  applied(bytes: Uint8Array, from: number, to: number): void;
  /** The bytes that came are no stream of commands. */
  broken(reason: string): void;
  /** A write failed. Nothing after it was applied. */
  halted(write: UnappliedWrite): void;
}

/** The link as a connection: the primary stands among the clients. */
class PrimaryConnection implements Connection {
  readonly kind = 'tcp';
  readonly descriptor = -1;
  readonly unsentBytes = 0;

  constructor(
    private readonly link: ByteLink,
    private readonly onClose: () => void,
  ) {}

  get remote(): string {
    return `${this.link.remoteHost}:${this.link.remotePort}`;
  }
  get local(): string {
    return `${this.link.localHost}:${this.link.localPort}`;
  }
  write(bytes: Buffer): void {
    this.link.write(bytes);
  }
  queuedBytes(): number {
    return this.link.queuedBytes();
  }
  end(): void {
    this.close();
  }
  close(): void {
    this.onClose();
    this.link.close();
  }
}

export class PrimaryStream {
  readonly client: Client;
  /** Monotonic ms when the link was ended from here (CLIENT KILL): the link reports that later, maybe much later. */
  endedAt: number | null = null;
  private parser: RequestParser;
  private readonly guard: ApplyGuard;
  /** Offset of the stream behind the last byte that came. */
  private readOffset: number;
  /** Offset up to which the bytes were passed on. */
  private passedOffset: number;
  private reachedOffset: number;
  /** Has at its end the bytes that came and are not passed on. */
  private readonly kept: Backlog;

  constructor(
    private readonly node: Node,
    link: ByteLink,
    readonly startOffset: number,
    database: number,
    private readonly keeper: StreamKeeper,
  ) {
    this.readOffset = this.passedOffset = this.reachedOffset = startOffset;
    this.parser = this.freshParser();
    this.kept = new Backlog(0, 0, node.requestHandler.spares);
    const connection = new PrimaryConnection(link, () => (this.endedAt ??= node.host.monotonicMs()));
    this.client = node.clients.adopt(connection, node.host.monotonicMs());
    this.client.fromPrimary = true;
    this.client.database = database;
    this.guard = this.client.applyGuard = new ApplyGuard(node, {
      allowsConflicts: () => !node.config.replicaReadOnly,
      onError: (commandId, error) => errorToPeer(node, this.client, commandId, error),
    });
  }

  private freshParser(): RequestParser {
    const { config, requestHandler } = this.node;
    return new RequestParser(requestHandler.spares.take(BUFFER_BYTES), config, requestHandler.spares);
  }

  /** Offset behind the last byte that came, applied or not. */
  get received(): number {
    return this.readOffset;
  }

  get database(): number {
    return this.client.database;
  }

  feed(bytes: Buffer): void {
    const { parser, node } = this;
    if (!parser.append(bytes, bytes.length)) return this.keeper.broken('too big a command');
    this.readOffset += bytes.length;
    if (node.migration.isAmidExec) return this.kept.append(bytes, 0, bytes.length);
    node.turnOf(this.client);
    const isStream = this.runAll();
    this.passOn(bytes);
    if (this.guard.unapplied !== null) this.keeper.halted(this.guard.unapplied);
    else if (!isStream) this.keeper.broken('Master using the inline protocol. Desync?');
    else if (parser.status === PROTOCOL_ERROR) this.keeper.broken(parser.error);
    else if (parser.capacity > LONGEST_KEPT && parser.idle) this.parser = this.freshParser();
  }

  /** Runs the commands that came in the middle of an EXEC, after it. */
  goOn(): void {
    if (this.reachedOffset < this.readOffset) this.feed(NOTHING);
  }

  /** Runs all complete commands. False if something came that no primary sends: nothing from there on is run. */
  private runAll(): boolean {
    const { node } = this;
    node.engine.suspendExpiry(true);
    const isStream = this.runBatches();
    node.engine.suspendExpiry(false);
    if (!isStream) node.log('warning', TYPED);
    return isStream;
  }

  private runBatches(): boolean {
    const { parser, client, node } = this;
    const { dispatcher } = node;
    const isInTrouble = diskTrouble(node) !== null;
    do {
      const n = parser.batch();
      if (parser.isTyped) return false;
      dispatcher.prepare(parser.reqs, n, client);
      for (let k = 0; k < n && !client.gone; k++) {
        if (isInTrouble) this.askDisk(parser.reqs[k]!);
        if (!this.runOne(parser.reqs[k]!)) break;
        if (client.transaction === null) {
          this.reachedOffset = this.readOffset - parser.bytesBehind(k);
          this.keeper.reached(this.reachedOffset);
        }
      }
      dispatcher.flushTimings();
    } while (parser.status === 1 && !client.gone && this.guard.unapplied === null);
    return true;
  }

  /** Deals with a command that cannot be kept on disk: it is run nevertheless, or the process ends. */
  private askDisk({ command }: Request): void {
    const { node } = this;
    if (((node.table.commands[command]?.flags ?? 0) & FLAG.WRITE) === 0) return;
    if (!node.config.replicaIgnoreDiskWriteErrors) return node.fatal('Replica was unable to write command to disk.');
    node.replication.obeysInTrouble();
  }

  /** Returns false if the command is a write that was not applied. */
  private runOne(request: Request): boolean {
    const { node } = this;
    const { out } = node;
    const mark = out.mark();
    this.guard.begin();
    node.dispatcher.execute(request, this.client);
    out.dropFrom(mark);
    return this.guard.check(request);
  }

  /** Passes applied bytes on. New bytes are copied only if a part of them has to wait. */
  private passOn(bytes: Buffer): void {
    if (this.passedOffset + bytes.length === this.readOffset && this.reachedOffset === this.readOffset) {
      this.keeper.applied(bytes, 0, bytes.length);
      this.passedOffset = this.readOffset;
      return;
    }
    const { kept } = this;
    kept.append(bytes, 0, bytes.length);
    const skipped = this.readOffset - kept.end;
    while (this.passedOffset < this.reachedOffset) {
      const first = kept.read(this.passedOffset - skipped);
      const count = Math.min(first.length, this.reachedOffset - this.passedOffset);
      this.keeper.applied(first, 0, count);
      this.passedOffset += count;
    }
    kept.trim(this.passedOffset - skipped);
  }

  end(): void {
    if (!this.client.gone) this.node.gone(this.client);
  }
}
