/**
 * Handles SYNC and PSYNC on the primary: accepts partial resyncs and schedules full syncs (Redis: syncCommand).
 *
 *   PSYNC ──▶ verdict (replication/psync.ts) ─┬─ partial ──▶ online
 *                                             └─ full ──▶ waiting ──▶ verdict (replication/primary.ts) ──▶ FullSync
 */
import type { PsyncRequest } from '../../replication/psync.js';
import { describePsync, decidePsync } from '../../replication/psync.js';
import { ReplicaState, decideFullSync } from '../../replication/primary.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { syncAux, writerFor } from '../persistence/rdb-file.js';
import { FileSync } from './file-sync.js';
import type { FullSync } from './full-sync.js';
import { SocketSync } from './socket-sync.js';
import {
  formatOfDataset,
  isReadByServer,
  type RdbVersion,
  versionForBackup,
  versionForReplica,
} from '../../persistence/versions/formats.js';

const CANNOT_ATTACH = 'The running snapshot does not suit this replica.';

export class SyncScheduler {
  /** The INFO counters sync_full, sync_partial_ok and sync_partial_err. */
  readonly counts = { full: 0, partial: 0, refused: 0 };
  /** The full sync whose snapshot is being generated. */
  private sync: FullSync | null = null;
  /**
   * Full syncs that have finished their snapshot and are still sending the file. These do not prevent a new snapshot
   * from starting.
   */
  private readonly sending = new Set<FullSync>();
  /** The replication offset of the current snapshot. */
  private syncOffset = 0;
  /** The RDB version that the replicas of the current snapshot asked for. */
  private syncVersion: RdbVersion = 10;
  /** True if the profile's real server can open the current snapshot. */
  private isSyncNative = true;

  constructor(private readonly node: Node) {}

  /** True while a snapshot is being saved to a file. The waiting replicas are sent keepalives meanwhile. */
  get isSavingToFile(): boolean {
    return this.sync?.isSavingToFile ?? false;
  }

  /** True while a snapshot for replicas is being generated. */
  get isGenerating(): boolean {
    return this.sync?.isGenerating ?? false;
  }

  /** True while any full sync is in progress. */
  get isBusy(): boolean {
    return this.sync !== null || this.sending.size > 0;
  }

  /** Returns the client's replica state, which is created on first use (usually by REPLCONF). */
  stateOf(client: Client): ReplicaState {
    return (client.replicaState ??= new ReplicaState());
  }

  /** Handles PSYNC, or SYNC if `request` is null. Returns the immediate reply, or '' if there is none. */
  handleRequest(client: Client, request: PsyncRequest | null): string {
    const { history, replicas } = this.node.replication;
    const feed = this.stateOf(client);
    this.log('notice', `Replica ${replicas.nameOf(client)} asks for synchronization`);
    if (request !== null) {
      const { backlog } = this.node.replication;
      const range = backlog === null ? null : { first: backlog.first, end: backlog.end };
      const verdict = decidePsync(request, history, range);
      for (const { level, text } of describePsync(verdict, request, history, range, replicas.nameOf(client)))
        this.log(level, text);
      if (verdict.partial) return this.acceptPartialResync(client, feed, verdict.from);
      if (verdict.why !== 'requested') this.counts.refused++;
    }
    feed.isPrePsync = request === null;
    this.queueFullSync(client, feed);
    return '';
  }

  private acceptPartialResync(client: Client, feed: ReplicaState, from: number): string {
    const { replication } = this.node;
    this.counts.partial++;
    feed.stage = 'online';
    feed.sendOffset = from;
    feed.ackedAt = this.node.host.monotonicMs();
    replication.replicas.add(client);
    replication.replicas.wake();
    return feed.supportsPsync2 ? `+CONTINUE ${replication.history.id}\r\n` : '+CONTINUE\r\n';
  }

  private queueFullSync(client: Client, feed: ReplicaState): void {
    const { node } = this;
    this.counts.full++;
    feed.stage = 'waiting';
    feed.requestedAt = node.host.monotonicMs();
    if (node.config.replDisableTcpNodelay) client.link.enableNagle?.();
    node.replication.replicas.add(client);
    node.replication.openBacklog();
    if (this.sync !== null) this.joinOrWait(client, feed, this.sync);
    else if (node.storage.saving.isBusy) this.log('notice', this.delayMessage);
    else if (this.startIfDue() === 'delayed')
      this.log('notice', 'The full sync waits repl-diskless-sync-delay for more replicas');
  }

  private joinOrWait(client: Client, feed: ReplicaState, sync: FullSync): void {
    const { withoutKeys, withoutFunctions } = feed.filter;
    const wantsAll = !withoutKeys && !withoutFunctions;
    const isReadable = this.versionFor(client, 'disk') === this.syncVersion && (this.isSyncNative || !feed.isBackup);
    if (wantsAll && isReadable && sync.join(client)) {
      this.attach(client, feed);
      return this.log('notice', 'The replica shares the snapshot that is being saved');
    }
    const why = sync instanceof FileSync ? CANNOT_ATTACH : 'Current BGSAVE has socket target.';
    this.log('notice', `${why} Waiting for next BGSAVE for SYNC`);
  }

  /** The log line for a replica that has to wait for a BGSAVE or an AOF rewrite. */
  private get delayMessage(): string {
    if (this.node.storage.saving.isSaving) return `${CANNOT_ATTACH} Waiting for next BGSAVE for SYNC`;
    return 'The full sync starts after the running background job';
  }

  /** Starts a full sync for the waiting replicas if one is due. */
  startIfDue(): string {
    const { node } = this;
    const { config, replication, engine, migration } = node;
    if (this.sync !== null || engine.snapshot !== null || engine.mustSweep || migration.isExecSuspended) return 'busy';
    const options = {
      diskless: config.replDisklessSync,
      delayMs: config.replDisklessSyncDelay * 1000,
      maxReplicas: config.replDisklessSyncMaxReplicas,
    };
    const verdict = decideFullSync(replication.replicas.states, options, node.host.monotonicMs());
    if (!verdict.start) return verdict.why;
    const chosen = new Set(verdict.replicas);
    this.start(
      [...replication.replicas.clients].filter(({ replicaState }) => replicaState !== null && chosen.has(replicaState)),
      verdict.target,
    );
    return 'begun';
  }

  private versionFor(client: Client, target: 'sockets' | 'disk'): RdbVersion {
    const { engine, profile } = this.node;
    const { isBackup, version } = this.stateOf(client);
    return isBackup ? versionForBackup(engine, version, target === 'sockets') : versionForReplica(profile, version);
  }

  /** Refuses a backup that the profile's real server could not open. Returns true if the client was refused. */
  private refuseBackup(client: Client): boolean {
    const { engine, profile, replication } = this.node;
    const { isBackup, filter } = this.stateOf(client);
    const { because } = formatOfDataset(engine, profile.rdbVersion);
    if (!isBackup || filter.withoutKeys || because === null) return false;
    const reason =
      `${profile.title} ${profile.version} could not open this backup, because RDB version ${profile.rdbVersion} ` +
      `cannot hold ${because}. Use BGSAVE for a file that sextet can open.`;
    this.log('warning', `SYNC failed. ${reason}`);
    client.link.write(Buffer.from(`-ERR ${reason}\r\n`));
    replication.replicas.remove(client);
    client.link.end();
    return true;
  }

  /** Starts a snapshot for the first replica and all that read the same RDB version. The others wait for the next. */
  private start(candidates: readonly Client[], target: 'sockets' | 'disk'): void {
    const { node } = this;
    const waiting = candidates.filter((client) => !this.refuseBackup(client));
    if (waiting.length === 0) return;
    const version = (this.syncVersion = this.versionFor(waiting[0] as Client, target));
    const clients = waiting.filter((client) => this.versionFor(client, target) === version);
    this.isSyncNative = isReadByServer(node.profile, formatOfDataset(node.engine, version).format.version);
    const { history } = node.replication;
    this.log('notice', `Starting BGSAVE for SYNC with target: ${target === 'disk' ? 'disk' : 'replicas sockets'}`);
    const filter = this.stateOf(clients[0] as Client).filter;
    this.syncOffset = history.offset;
    for (const client of clients) this.attach(client, this.stateOf(client));
    node.dispatcher.propagation.forceSelect('stream');
    const recipients = new Set(clients);
    const aux = syncAux(node);
    const writer = writerFor(node, version);
    const done = (): void => this.ended(sync);
    const sync: FullSync =
      target === 'disk'
        ? new FileSync(node, recipients, writer, aux, this.isSyncNative, done)
        : new SocketSync(node, recipients, filter, writer, aux, done);
    this.sync = sync;
  }

  /**
   * Called when the current snapshot has been saved to a file. The next snapshot can start while that file is being
   * sent.
   */
  onFileSaved(sync: FullSync): void {
    this.sync = null;
    this.sending.add(sync);
    this.startIfDue();
  }

  private ended(sync: FullSync): void {
    if (!this.sending.delete(sync)) this.sync = null;
    this.startIfDue();
  }

  /** Attaches a replica to the current snapshot (Redis: replicationSetupSlaveForFullResync). */
  private attach({ link }: Client, feed: ReplicaState): void {
    const { host, replication } = this.node;
    feed.stage = 'loading';
    feed.progressAt = host.monotonicMs();
    feed.sendOffset = feed.rdbOnly ? null : this.syncOffset;
    if (!feed.isPrePsync) link.write(Buffer.from(`+FULLRESYNC ${replication.history.id} ${this.syncOffset}\r\n`));
  }

  // ── end of a full sync ────────────────────────────────────────────────────

  /** Puts a replica online after the RDB file has been sent or, in a diskless sync, after its first ACK. */
  putOnline(client: Client): void {
    const { replication } = this.node;
    const feed = this.stateOf(client);
    if (feed.rdbOnly) return this.closeRdbOnly(client);
    feed.stage = 'online';
    feed.ackedAt = this.node.host.monotonicMs();
    this.log('notice', `Synchronization with replica ${replication.replicas.nameOf(client)} succeeded`);
    this.node.clusterApi?.setSlot.sendOpenSlots();
    if (this.node.config.profile.pingsEmptyStream && replication.history.offset === 0) replication.pingReplicas();
    replication.replicas.wake();
  }

  /** Closes the connection of an rdb-only replica. */
  closeRdbOnly(client: Client): void {
    const { replicas } = this.node.replication;
    const name = replicas.nameOf(client);
    this.log('notice', `Replica ${name} wanted only the snapshot, and has it now`);
    replicas.remove(client);
    client.link.end();
  }

  remove(client: Client): void {
    for (const sync of this.all) sync.remove(client);
  }

  private get all(): FullSync[] {
    return this.sync === null ? [...this.sending] : [this.sync, ...this.sending];
  }

  /** Aborts all full syncs. */
  abortAll(): void {
    for (const sync of this.all) sync.abort();
    this.sync = null;
    this.sending.clear();
  }

  /** Aborts all full syncs at shutdown. */
  abortForShutdown(): void {
    if (this.isSavingToFile) this.log('warning', 'Canceling the running snapshot.');
    this.abortAll();
  }

  private log(level: 'notice' | 'warning', text: string): void {
    this.node.log(level, text);
  }
}
