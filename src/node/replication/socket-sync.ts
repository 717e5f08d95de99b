/**
 * Implements a diskless full sync. The RDB is generated incrementally and streamed to the replicas while commands keep
 * running. The payload starts with `$EOF:<mark>` and ends with the same mark. A replica goes online when it sends its
 * first ACK.
 *
 * The slowest replica sets the speed: generation pauses while any socket is full, which bounds memory use. Writes made
 * after the snapshot started wait in the backlog until the replica is online.
 */
import { randomId } from '../../gossip/cluster-state.js';
import type { RdbWriter } from '../../persistence/rdb-writer.js';
import { Snapshot } from '../../persistence/snapshot.js';
import type { RdbFilter } from '../../replication/primary.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { KeyThrottle } from '../persistence/key-throttle.js';
import { type Aux, writeLibraries } from '../persistence/rdb-file.js';
import { TimeShare } from '../persistence/time-share.js';
import { FullSync, MAX_QUEUED_BYTES, RETRY_MS } from './full-sync.js';

/** Bytes generated and sent per step. */
const STEP_BYTES = 32 * 1024;

export class SocketSync extends FullSync {
  readonly isSavingToFile = false;
  private readonly mark: Buffer;
  private readonly writer: RdbWriter;
  /** The snapshot of the keyspace, or null if the RDB filter excludes keys. */
  private readonly snapshot: Snapshot | null;
  private readonly throttle: KeyThrottle;
  private readonly timeShare: TimeShare;
  /** Why a replica could not load the snapshot. A client's write can set it, so only the next slice may act on it. */
  private unloadable: string | null = null;

  constructor(node: Node, clients: Set<Client>, filter: RdbFilter, writer: RdbWriter, aux: Aux, done: () => void) {
    super(node, clients, done);
    const { config, engine, host } = node;
    node.storage.saving.snapshotStarted();
    this.throttle = new KeyThrottle(host, () => config.rdbKeySaveDelay);
    this.timeShare = new TimeShare(host, node.dispatcher);
    this.mark = Buffer.from(
      randomId(() => host.random()),
      'latin1',
    );
    this.writer = writer;
    writer.onUnloadable((reason) => (this.unloadable = reason));
    this.snapshot = filter.withoutKeys ? null : new Snapshot(engine, this.writer, aux, node.host.process.heap);
    if (this.snapshot === null) this.writer.begin(aux);
    else node.runningModules.saveAux(this.writer);
    if (!filter.withoutFunctions) writeLibraries(node, this.writer);
    if (this.snapshot === null) this.writer.end();
    this.broadcast(Buffer.concat([Buffer.from('$EOF:'), this.mark, Buffer.from('\r\n')]));
    node.log('notice', `Background RDB transfer started by pid ${host.process.pid}`);
    host.endOfIteration(this.run);
  }

  /**
   * Always returns false. A replica cannot join a diskless sync, because the start of the RDB has already been sent.
   */
  join(): boolean {
    return false;
  }

  protected onLastReplicaGone(): void {
    this.node.log('warning', 'Diskless rdb transfer, last replica dropped, killing fork child.');
    this.cleanUp();
    this.finish();
  }

  protected cleanUp(): void {
    this.snapshot?.cancel();
  }

  private get stepBytes(): number {
    return this.throttle.isEnabled ? 1 : STEP_BYTES;
  }

  private aheadMs(): number {
    return this.snapshot === null ? 0 : this.throttle.aheadMs(this.snapshot.progress.keys);
  }

  /**
   * Resets the sync timeout of each replica whose socket is not full, so that a slow snapshot does not get healthy
   * replicas disconnected.
   */
  private recordProgress(): void {
    const now = this.node.host.monotonicMs();
    for (const { link, replicaState } of this.clients)
      if (replicaState !== null && link.queuedBytes() <= MAX_QUEUED_BYTES) replicaState.progressAt = now;
  }

  protected slice(): void {
    const { isOutOfTime } = this.timeShare;
    this.recordProgress();
    this.timeShare.beginSlice();
    do {
      if (this.isCongested) return this.scheduleSlice(RETRY_MS);
      const aheadMs = this.aheadMs();
      if (aheadMs > 0) return this.scheduleSlice(aheadMs);
      const state = this.snapshot?.run(this.stepBytes, isOutOfTime) ?? 'done';
      if (this.unloadable !== null) return this.fail(this.unloadable);
      this.broadcast(this.writer.take());
      if (state === 'done') return this.allSent();
    } while (!isOutOfTime());
    this.timer = this.timeShare.endSlice(this.run);
  }

  /** Ends the transfer without the end mark, so that no replica replaces its RDB file with this one. */
  private fail(reason: string): void {
    this.node.log('warning', `Sending the snapshot failed: ${reason}`);
    this.cleanUp();
    this.finish();
    this.disconnectReplicas();
  }

  private get isCongested(): boolean {
    for (const { link } of this.clients) if (link.queuedBytes() > MAX_QUEUED_BYTES) return true;
    return false;
  }

  private broadcast(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    for (const { link } of this.clients) {
      link.write(buffer);
      this.node.replication.sent(buffer.length);
    }
  }

  private allSent(): void {
    const { node, clients } = this;
    this.broadcast(this.mark);
    node.log('warning', `Diskless rdb transfer, done reading from pipe, ${clients.size} replicas still up.`);
    node.log('notice', 'Background RDB transfer terminated with success');
    for (const client of [...clients]) {
      const name = node.replication.replicas.nameOf(client);
      const feed = node.replication.scheduler.stateOf(client);
      feed.stage = 'sent';
      feed.ackedAt = node.host.monotonicMs(); // the ACK timeout starts now
      if (feed.rdbOnly) node.replication.scheduler.closeRdbOnly(client);
      else
        node.replication.log(
          'notice',
          `Replica ${name} was sent the whole snapshot. New writes follow after its first REPLCONF ACK`,
        );
    }
    this.finish();
  }
}
