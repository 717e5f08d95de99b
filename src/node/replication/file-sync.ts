/**
 * Implements a disk-based full sync. The primary saves the RDB to a temp file as BGSAVE does, then sends the file to
 * each replica at that replica's own pace. Afterwards, the file is renamed to dbfilename if persistence is enabled, no
 * newer save exists, and the profile's real server can open its format. Otherwise it is deleted.
 */
import { FileError, messageOf } from '../../base/host.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { type Aux, discard } from '../persistence/rdb-file.js';
import { type SnapshotFileResult, SnapshotFile } from '../persistence/snapshot-file.js';
import { FullSync, MAX_QUEUED_BYTES, RETRY_MS } from './full-sync.js';
import { keepsFiles, syncFileName } from './temp-rdb-file.js';
import type { RdbWriter } from '../../persistence/rdb-writer.js';

const CHUNK_BYTES = 128 * 1024;
/** Maximum time spent sending before yielding to the event loop. */
const SLICE_MS = 1;

interface Written {
  readonly path: string;
  /** The value of the keyspace change counter when the snapshot was taken. */
  readonly changes: number;
}

export class FileSync extends FullSync {
  private readonly file: SnapshotFile;
  /** The finished RDB file. Set while the file is being sent. */
  private written: Written | null = null;
  private length = 0;
  /** Bytes of the file sent to each replica. */
  private readonly sent = new Map<Client, number>();

  constructor(
    node: Node,
    clients: Set<Client>,
    writer: RdbWriter,
    aux: Aux,
    private readonly isNative: boolean,
    done: () => void,
  ) {
    super(node, clients, done);
    const { host, storage } = node;
    storage.saving.fileSaveStarted();
    const syncsIncrementally = node.config.rdbSaveIncrementalFsync;
    const nameOf = (pid: number): string => syncFileName(host, pid);
    const options = { writer, aux: () => aux, nameOf, syncsIncrementally };
    this.file = new SnapshotFile(node, options, (end) => this.onSaved(end));
    node.log('notice', `Background saving started by pid ${this.file.pid}`);
  }

  get isSavingToFile(): boolean {
    return this.isGenerating;
  }

  /**
   * Adds a replica to the running snapshot. Returns false if the snapshot has finished, or if the replica needs the
   * replication stream and the backlog may have been trimmed past the snapshot's offset.
   */
  join(client: Client): boolean {
    if (!this.isGenerating || (!this.isStreamKept && client.replicaState?.rdbOnly !== true)) return false;
    this.clients.add(client);
    return true;
  }

  /**
   * True if the backlog is guaranteed to still contain the snapshot's offset. Any replica in this sync guarantees that,
   * except an rdb-only replica.
   */
  private get isStreamKept(): boolean {
    for (const { replicaState } of this.clients)
      if (replicaState !== null && replicaState.sendOffset !== null) return true;
    return false;
  }

  /**
   * Called when the last replica has disconnected. If save points are configured, an unfinished snapshot continues and
   * counts as a regular save.
   */
  protected onLastReplicaGone(): void {
    if (this.written !== null) this.releaseFile(this.written);
    else if (this.node.config.save.length === 0) {
      this.cleanUp();
      this.finish();
    }
  }

  protected cleanUp(): void {
    if (this.written === null) this.file.abandon();
    else discard(this.node, this.written.path);
  }

  private onSaved(end: SnapshotFileResult): void {
    const { node } = this;
    this.endGeneration();
    if (end.kind !== 'written') {
      node.storage.saving.notSaved(end);
      this.finish();
      return this.disconnectReplicas();
    }
    node.log('notice', 'Background saving terminated with success');
    this.written = end;
    this.tryFile(() => this.sendHeader(end.path));
    if (this.isFinished) return;
    node.replication.scheduler.onFileSaved(this);
    this.run();
  }

  private sendHeader(path: string): void {
    const { node } = this;
    this.length = node.host.files.size(path) ?? 0;
    const header = Buffer.from(`$${this.length}\r\n`);
    for (const client of this.clients) {
      client.link.write(header);
      node.replication.scheduler.stateOf(client).stage = 'sending';
      this.sent.set(client, 0);
    }
  }

  protected slice(): void {
    this.tryFile(() => this.sendSome());
  }

  /**
   * Runs `work` and fails the sync if it throws. The RDB file is then deleted instead of being renamed to dbfilename,
   * because a file that is unreadable now could not be loaded at startup either.
   */
  private tryFile(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.node.log('warning', `SYNC failed. ${messageOf(error)}`);
      this.cleanUp();
      this.finish();
      this.disconnectReplicas();
    }
  }

  private sendSome(): void {
    const { clients, node, written } = this;
    if (written === null) throw new Error('the RDB file has not been written yet');
    const deadline = node.host.monotonicMs() + SLICE_MS;
    let isAnyReady = clients.size > 0;
    while (isAnyReady && node.host.monotonicMs() <= deadline) {
      isAnyReady = false;
      for (const client of [...clients]) if (this.sendChunk(client, written.path)) isAnyReady = true;
    }
    if (clients.size === 0) this.releaseFile(written);
    else if (isAnyReady) node.host.endOfIteration(this.run);
    else this.scheduleSlice(RETRY_MS);
  }

  /** Sends the next chunk. Returns false if the replica's socket is full or the whole file has been sent. */
  private sendChunk(client: Client, path: string): boolean {
    const { node, sent } = this;
    if (client.link.queuedBytes() > MAX_QUEUED_BYTES) return false;
    const offset = sent.get(client) ?? 0;
    const chunk = node.host.files.readPart(path, offset, CHUNK_BYTES);
    if (chunk.length === 0) throw new FileError('', 'Short read');
    client.link.write(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
    node.replication.sent(chunk.length);
    sent.set(client, offset + chunk.length);
    if (offset + chunk.length < this.length) return true;
    this.clients.delete(client);
    node.replication.scheduler.putOnline(client);
    return false;
  }

  /** Finishes the sync once no replica needs the file any more. The file is renamed to dbfilename or deleted. */
  private releaseFile({ path, changes }: Written): void {
    const { node } = this;
    const { saving } = node.storage;
    if (this.isNative && keepsFiles(node.config) && saving.isLatest(changes)) saving.adopt(path, changes);
    else discard(node, path);
    this.finish();
  }
}
