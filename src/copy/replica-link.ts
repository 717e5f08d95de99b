/**
 * Connects to a primary as a replica. It reads only as fast as its caller, so a slow target slows the source.
 *
 *   PSYNC ─▶ +CONTINUE ──────────────────────────────▶ the command stream
 *        └─▶ +FULLRESYNC ─▶ $length or $EOF:mark ─▶ RDB ─┘
 */
import type { Timer } from '../base/host.js';
import type { Address } from '../parsers/address.js';
import type { StreamPosition } from './core/follow-state.js';
import { acknowledgedOffset } from './core/lineage.js';
import { ReplyError } from '../resp/reply-parser.js';
import { encodeCommand } from '../client/batch.js';
import type { ClientHost } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, Interrupted, isTransient } from '../client/errors.js';
import type { ShardProgress } from './progress.js';
import type { RdbScanner } from './rdb-scanner.js';
import type { Entry } from './value.js';

const EOF_MARK_BYTES = 40;
const KEEPALIVE_MS = 1000;
const SILENCE_MS = 60_000;
const DURING_SNAPSHOT =
  ' during the snapshot. If that repeats, raise client-output-buffer-limit replica and repl-timeout at the source';
/** Valkey sends field TTLs only to a replica that names a version which has them. */
const VALKEY_VERSION = '9.1.0';

/** The server does not allow PSYNC, as is usual for managed services. */
export class PsyncRefused extends Error {}

export class ReplicaLink {
  /** The position of the first byte of the command stream. */
  position!: StreamPosition;
  hasSnapshot = false;
  /** The database that the stream has selected after the snapshot. A replica's stream does not start with SELECT. */
  database = 0;
  streamBytes = 0;
  /** The offset to acknowledge, or null while the snapshot is being read. WAIT at the source counts it. */
  private acknowledged: number | null = null;
  private unread: Buffer | null = null;
  private keepalive: Timer | null = null;

  /** A primary closes a snapshot-only link at the end. A write would then reset it, and discard the unread bytes. */
  private constructor(
    private readonly link: Connection,
    private readonly isSilent: boolean,
    private readonly progress: ShardProgress,
  ) {
    link.detach();
  }

  get host(): ClientHost {
    return this.link.host;
  }

  /**
   * Must not start before the reply to PSYNC. A primary measures `repl-diskless-sync-delay` from the last byte that the
   * replica has sent, so it would never begin the snapshot.
   */
  private keepAlive(): void {
    this.keepalive = this.link.host.after(KEEPALIVE_MS, () => {
      this.acknowledge();
      this.keepAlive();
    });
  }

  /** Asks for the stream after `from`, or for a snapshot. With 'snapshot only', the primary buffers no stream. */
  static async open(
    source: Pick<Deployment, 'connect'>,
    address: Address,
    from: StreamPosition | 'start' | 'snapshot only',
    progress: ShardProgress,
    command = 'PSYNC',
  ): Promise<ReplicaLink> {
    const link = await source.connect(address);
    const settings = [
      ['capa', 'eof', 'capa', 'psync2'],
      ['version', VALKEY_VERSION],
      ...(from === 'snapshot only' ? [['rdb-only', '1']] : []),
    ];
    await Promise.all(settings.map((args) => link.ask('REPLCONF', ...args))); // servers refuse what they lack
    const replica = new ReplicaLink(link, from === 'snapshot only', progress);
    try {
      await replica.handshake(command, typeof from === 'string' ? null : from);
      replica.keepAlive();
      return replica;
    } catch (error) {
      replica.close();
      throw error;
    }
  }

  private async handshake(command: string, from: StreamPosition | null): Promise<void> {
    this.link.send(from === null ? [command, '?', -1] : [command, from.replid, from.offset + 1]);
    const line = await this.readLine();
    const [status, replid = from?.replid ?? '', offset] = line.split(' ');
    this.hasSnapshot = status === '+FULLRESYNC';
    if (!this.hasSnapshot && (status !== '+CONTINUE' || from === null)) {
      const error = new ReplyError(line.slice(1));
      const failure = errorOf(`${this.link.name} refused PSYNC`, error);
      throw isTransient(error) ? failure : new PsyncRefused(failure.message);
    }
    this.position = { replid, offset: this.hasSnapshot ? Number(offset) : (from as StreamPosition).offset };
    if (!this.hasSnapshot) this.acknowledged = acknowledgedOffset(this.position.offset, false);
    this.progress.phase = this.hasSnapshot ? 'waiting' : 'stream';
    this.progress.stream.received = this.progress.stream.sent = this.position.offset;
  }

  /** Yields the keys of each chunk of the snapshot, and the chunk's part of the RDB file. */
  async *snapshot(scanner: RdbScanner): AsyncGenerator<{ entries: Entry[]; bytes: Buffer }> {
    const header = await this.readLine();
    if (!header.startsWith('$')) throw new Interrupted(`${this.link.name} did not send its snapshot: ${header}`);
    const progress = Object.assign(this.progress.snapshot, {
      bytes: Number(header.slice(1)) || 0,
      received: 0,
      sent: 0,
    });
    this.progress.phase = 'snapshot';
    while (scanner.rest === null) {
      const chunk = await this.read();
      const entries = scanner.feed(chunk);
      const bytes = chunk.subarray(0, chunk.length - ((scanner.rest as Buffer | null)?.length ?? 0));
      progress.received += bytes.length;
      yield { entries, bytes };
      progress.sent = progress.received;
    }
    progress.bytes = progress.received;
    this.progress.phase = 'stream';
    this.database = Math.max(0, Number(scanner.aux.get('repl-stream-db') ?? 0));
    let rest: Buffer = scanner.rest;
    const markBytes = header.startsWith('$EOF:') ? EOF_MARK_BYTES : 0;
    while (rest.length < markBytes) rest = Buffer.concat([rest, await this.read()]);
    this.unread = rest.subarray(markBytes);
    // Nothing is confirmed in the target yet. After a diskless transfer, the primary waits for some acknowledgement.
    this.acknowledged = 0;
    this.acknowledge();
  }

  /** Returns the next bytes of the command stream. */
  async readStream(): Promise<Buffer> {
    const chunk = await this.read();
    this.streamBytes += chunk.length;
    this.progress.stream.bytes += chunk.length;
    this.progress.stream.received += chunk.length;
    return chunk;
  }

  /** Notes that the target has the stream up to an offset, and acknowledges it to the source. */
  confirm(offset: number, acknowledged = acknowledgedOffset(offset, false)): void {
    this.progress.stream.sent = offset;
    if (acknowledged === this.acknowledged) return;
    this.acknowledged = acknowledged;
    this.acknowledge();
  }

  private async read(): Promise<Buffer> {
    const { unread } = this;
    this.unread = null;
    if (unread !== null && unread.length > 0) return unread;
    // A primary sends an empty line every second while it prepares a snapshot. Only the stream itself may be idle.
    const isOwed = this.acknowledged === null;
    const timer = isOwed ? this.host.after(SILENCE_MS, () => this.link.close()) : null;
    try {
      return await this.link.read();
    } catch {
      throw new Interrupted(`${this.link.name}: the replication link was closed${isOwed ? DURING_SNAPSHOT : ''}`);
    } finally {
      timer?.cancel();
    }
  }

  /** Skips the empty lines that a primary sends while it prepares a snapshot. */
  private async readLine(): Promise<string> {
    for (let text = ''; ; ) {
      const chunk = await this.read();
      const end = chunk.indexOf(10);
      text += chunk.toString('latin1', 0, end < 0 ? chunk.length : end);
      if (end < 0) continue;
      this.unread = chunk.subarray(end + 1);
      if (text.trim() !== '') return text.trim();
    }
  }

  private acknowledge(): void {
    if (this.isSilent) return;
    this.link.write(
      this.acknowledged === null ? Buffer.from('\n') : encodeCommand(['REPLCONF', 'ACK', this.acknowledged]),
    );
  }

  close(): void {
    this.keepalive?.cancel();
    this.link.close();
  }
}
