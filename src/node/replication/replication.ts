/**
 * The replication state of a node: its role, its replication ID and offset, the backlog, and role changes.
 *
 *   primary ──▶ PrimaryLink ──▶ keyspace          (as a replica)
 *                      └──▶ backlog ──▶ Replicas ──▶ sockets
 *   commands ──▶ Propagation ──▶ backlog ──┘      (as a primary)
 *
 * A node has one history (`replication/history.ts`), one backlog, and at most one running snapshot. The I/O-free code
 * in `src/replication` makes the decisions, and this directory performs them.
 */
import { viewOf } from '../../base/bytes.js';
import type { LogLevel } from '../../base/host.js';
import type { ChangeSink } from '../../commands/propagation-targets.js';
import { randomId } from '../../gossip/cluster-state.js';
import type { Replicated } from '../../gossip/step.js';
import { Backlog } from '../../replication/backlog.js';
import { History } from '../../replication/history.js';
import { WaitList } from '../../replication/wait.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { AofWaits } from './aof-waits.js';
import { Failover } from './failover.js';
import { Replicas } from './replicas.js';
import { SyncScheduler } from './sync-scheduler.js';
import type { Loading } from './sync-loader.js';
import { PrimaryLink } from './primary-link.js';
import type { Slice } from '../../base/slice.js';

const ID_DIGITS = 40;
const SECOND_MS = 1000;
const FAILOVER_TICK_MS = 100;
const DISK_WARNING_INTERVAL_MS = 10_000;
const SYNTHESIZED = 'Keeping the replication ID and offset, in case the new primary can continue from them.';
const NEW_TERMS: Record<string, string> = { master: 'primary', Master: 'Primary', MASTER: 'PRIMARY', slave: 'replica' };
const OLD_TERM = /(?<=^| )(?:master|slave)\b/gi;

export class Replication implements ChangeSink {
  readonly history: History;
  /**
   * The replication backlog. It is null until the first sync, and is freed after repl-backlog-ttl seconds without
   * replicas.
   */
  backlog: Backlog | null = null;
  /** The address of this node's primary, or null if this node is a primary. */
  primary: { readonly host: string; readonly port: number } | null = null;
  readonly primaryLink: PrimaryLink;
  readonly replicas: Replicas;
  readonly scheduler: SyncScheduler;
  readonly failover: Failover;
  readonly waits = new WaitList<Client>();
  readonly aofWaits: AofWaits;
  /** Total replication bytes sent and received, including RDB transfers. Reported by INFO. */
  readonly traffic = { sent: 0, received: 0 };
  /** The `unexpected_error_replies` counter in INFO. */
  unexpectedErrors = 0;
  /**
   * True if the dataset has had keys, so that it can only be empty because they were deleted. It is sampled wherever a
   * key may reach a replica, and at a load.
   */
  hasHeldKeys = false;
  private isHistoryRestored = false;
  private tickedAt = Number.NEGATIVE_INFINITY;
  private seconds = 0;
  private wantsAcks = false;
  private mayConnect = false;
  private diskWarningAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly node: Node) {
    this.history = new History(() => randomId(() => node.host.random()));
    this.primaryLink = new PrimaryLink(node, {
      reached: (offset) => (this.history.offset = offset),
      applied: (bytes, from, to) => this.forward(bytes, from, to),
      protocolError: (reason) => this.primaryLink.onProtocolError(reason),
      halted: (write) => this.primaryLink.haltAt(write),
    });
    this.aofWaits = new AofWaits(node);
    this.replicas = new Replicas(node);
    this.scheduler = new SyncScheduler(node);
    this.failover = new Failover(node);
    node.memory.usageOf.backlog = () => this.backlog?.bytes ?? 0;
    node.config.onAct('repl-backlog', () => {
      if (this.backlog !== null) {
        this.backlog.limit = node.config.replBacklogSize;
        this.sendOrTrim(this.backlog);
      }
      return null;
    });
  }

  /** Resets the replication counters, for CONFIG RESETSTAT. */
  resetStatistics(): void {
    const { counts } = this.scheduler;
    counts.full = counts.partial = counts.refused = 0;
    this.traffic.sent = this.traffic.received = this.unexpectedErrors = 0;
  }

  /** Adds to the count of replication bytes sent, which covers both the stream and RDB transfers. */
  sent(bytes: number): void {
    this.traffic.sent += bytes;
  }

  received(bytes: number): void {
    this.traffic.received += bytes;
  }

  /** Increments `unexpected_error_replies` when a command from the primary or from a replica fails. */
  countUnexpectedError(): void {
    this.unexpectedErrors++;
  }

  /** Logs a line in the terms of the profile. */
  log(level: LogLevel, text: string): void {
    const { node } = this;
    node.log(level, node.profile.logsSayPrimary ? text.replace(OLD_TERM, (word) => NEW_TERMS[word] ?? word) : text);
  }

  get isReplica(): boolean {
    return this.primary !== null;
  }

  /** True while the link to the primary is up and streaming. */
  get isConnected(): boolean {
    return this.primaryLink.follower.state === 'connected';
  }

  /** False if the replication ID says nothing about the data, as after a start from an AOF. */
  get knowsHistory(): boolean {
    return this.backlog !== null || this.isHistoryRestored;
  }

  /** Updates `hasHeldKeys`. `wereDeleted` passes on what a loaded snapshot says about itself. */
  noteKeys(wereDeleted = false): void {
    this.hasHeldKeys ||= wereDeleted || this.node.engine.size > 0;
  }

  get loading(): Loading | null {
    return this.primaryLink.loader?.loading ?? this.node.loading.progress;
  }

  // ── replication stream ────────────────────────────────────────────────────

  /** Appends locally propagated commands to the replication stream. */
  append(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    const { backlog } = this;
    if (backlog === null) return;
    this.noteKeys();
    backlog.append(bytes, from, to, view);
    this.history.offset = backlog.end;
    this.sendOrTrim(backlog);
  }

  /** Advances the offset of a primary that has no backlog, for commands that were written to the AOF. */
  advanceWithoutBacklog(commands: number): void {
    if (this.backlog === null && this.primary === null) this.history.offset += commands;
  }

  /** Appends applied bytes of the primary's stream to the backlog, for sub-replicas. */
  private forward(bytes: Uint8Array, from: number, to: number): void {
    if (this.backlog === null) return;
    this.noteKeys();
    this.backlog.append(bytes, from, to);
    this.sendOrTrim(this.backlog);
  }

  /**
   * Schedules the backlog to be sent to the replicas, which also trims it. If there are no replicas, trims the backlog
   * directly.
   */
  private sendOrTrim(backlog: Backlog): void {
    if (this.replicas.size > 0) this.replicas.wake();
    else backlog.trim(backlog.end);
  }

  /** Logs a rate-limited warning that a write from the primary was applied but cannot be persisted. */
  warnAboutDiskError(): void {
    const now = this.node.host.monotonicMs();
    if (now - this.diskWarningAt <= DISK_WARNING_INTERVAL_MS) return;
    this.diskWarningAt = now;
    this.node.log('warning', "Applying the primary's writes in memory only, because the disk has failed.");
  }

  /** Creates the backlog when the first replica requests a sync. */
  openBacklog(): void {
    if (this.backlog !== null) return;
    // A halted replica that restarts without `replicaof` keeps its halt, because Sentinel makes it a replica again.
    // Once it has a replica of its own, it has been promoted.
    if (this.primary === null) this.primaryLink.clearHalt();
    this.history.renew();
    this.createBacklog();
    const { id, secondId } = this.history;
    this.node.log('notice', `Started a backlog with replication ID ${id} (previous ID ${secondId})`);
  }

  private createBacklog(): void {
    this.backlog = new Backlog(
      this.node.config.replBacklogSize,
      this.history.offset,
      this.node.requestHandler.bufferPool,
    );
    this.onRoleChange();
  }

  private dropBacklog(): void {
    this.backlog = null;
    this.onRoleChange();
  }

  // ── roles ─────────────────────────────────────────────────────────────────

  follow(host: string, port: number, isFailover: boolean): void {
    const { node, primaryLink } = this;
    const wasPrimary = this.primary === null;
    this.primary = { host, port };
    primaryLink.isSynced = false;
    if (!isFailover || !node.profile.failoverKeepsBlocked) node.blocking.endAll();
    if (wasPrimary) {
      this.log('notice', SYNTHESIZED);
      // The stream's database stays: a cluster replica that has restarted comes here with the one from its RDB file. A
      // demoted primary needs none, because its successor begins with a SELECT.
      primaryLink.canResume = true;
    }
    this.onRoleChange();
    node.server.oomScore.apply();
    if (this.mayConnect) primaryLink.step({ kind: 'Follow', host, port, isFailover });
  }

  /** Applies the `replicaof` directive and an earlier halt before the dataset is loaded. */
  applyConfiguredRole(): void {
    this.primaryLink.restoreHalt();
    const { replicaof } = this.node.config;
    if (replicaof === null) return;
    this.primary = replicaof;
    this.onRoleChange();
  }

  /** Connects to the primary. Called after the local data is loaded, so that a partial resync is possible. */
  begin(): void {
    this.mayConnect = true;
    if (this.primary !== null) this.primaryLink.step({ kind: 'Follow', ...this.primary, isFailover: false });
  }

  /** Promotes this replica to primary. Returns false if it is already a primary. */
  promote(): boolean {
    const isReplica = this.primary !== null;
    if (isReplica) this.becomePrimary();
    else this.primaryLink.clearHalt(); // it may have restarted without `replicaof`
    return isReplica;
  }

  private becomePrimary(): void {
    const { primaryLink } = this;
    this.primary = null;
    primaryLink.step({ kind: 'Leave' });
    primaryLink.discardResumeState();
    primaryLink.downAt = null;
    // A halted replica may hold part of a transaction, so its data matches no offset of the old stream. Drop the old
    // replication ID instead of keeping it as the secondary ID.
    if (primaryLink.halt === null) this.branch();
    else this.history.renew();
    primaryLink.clearHalt();
    this.replicas.disconnectAll();
    this.replicas.noneSince = this.node.host.monotonicMs();
    this.node.dispatcher.propagation.forceSelect('stream');
    this.onRoleChange();
    this.node.server.oomScore.apply();
    this.node.storage.aof.restart(); // a failed sync may have stopped the AOF
  }

  /**
   * Applies a role change decided by the cluster. A replica that has restarted follows no primary until it knows the
   * address, so `this.primary` may already be null at a promotion.
   */
  roleChanged(primary: { readonly ip: string; readonly port: number } | null): void {
    if (primary === null) this.becomePrimary();
    else this.follow(primary.ip, primary.port, false);
  }

  private branch(): void {
    const { history, node } = this;
    history.branch();
    const { id, secondId, secondOffset } = history;
    const past = `Replicas can resume history ${secondId} until offset ${secondOffset}`;
    node.log('warning', `${past}. Later writes belong to ${id}`);
  }

  /** Updates the components that depend on the role. */
  private onRoleChange(): void {
    const { node } = this;
    node.dispatcher.propagation.setSink('stream', this.primary === null && this.backlog !== null ? this : null);
    node.updateExpiry();
    this.updateDirective();
    node.writeGuard.update();
  }

  /** Keeps the `replicaof` directive current, so that CONFIG GET shows the primary and CONFIG REWRITE persists it. */
  private updateDirective(): void {
    const { config } = this.node;
    const directive = config.find('replicaof');
    const args = this.primary === null ? ['no', 'one'] : [this.primary.host, String(this.primary.port)];
    if (directive !== undefined) config.set(directive, args, { inFile: false });
  }

  // ── history ───────────────────────────────────────────────────────────────

  /**
   * Discards the backlog and the partial resync state before a full sync replaces the dataset. Sub-replicas are
   * disconnected and need a full sync too.
   */
  beginNewHistory(): void {
    this.primaryLink.discardResumeState();
    this.primaryLink.isSynced = false;
    this.hasHeldKeys = this.isHistoryRestored = false;
    this.replicas.disconnectAll();
    this.scheduler.abortAll(); // an RDB of the old dataset could overwrite the new one
    this.dropBacklog();
  }

  /** Adopts the replication ID and offset of an RDB loaded from the primary. */
  adoptHistory(id: string | null, offset: number): void {
    if (id === null) this.history.renew();
    else this.history.adopt(id, offset);
    this.createBacklog();
  }

  /**
   * Updates the replication state after a partial resync. If the replication ID changed, sub-replicas are disconnected
   * so that they learn the new ID when they reconnect.
   */
  continueHistory(id: string | null): void {
    if (id !== null && this.history.continueAs(id)) {
      this.log('warning', `The primary continues under replication ID ${id}`);
      this.replicas.disconnectAll();
    }
    if (this.backlog === null) this.createBacklog();
  }

  // ── replication state in RDB files ────────────────────────────────────────

  /** The value of the repl-stream-db aux field, or null if there is no replication stream to resume. */
  get savedDatabase(): number | null {
    if (this.primary === null) return this.backlog === null ? null : this.node.dispatcher.propagation.selectedDatabase;
    return this.primaryLink.canResume ? this.primaryLink.streamDatabase : null;
  }

  /**
   * Restores the replication ID and offset from the aux fields of an RDB file, to allow partial resyncs after a
   * restart.
   */
  restore(aux: ReadonlyMap<string, string>): void {
    const id = aux.get('repl-id') ?? '';
    const offset = Number(aux.get('repl-offset') ?? -1);
    const database = Number(aux.get('repl-stream-db') ?? -1);
    const isValid = id.length === ID_DIGITS && Number.isSafeInteger(offset) && offset >= 0;
    if (!isValid || !(database >= 0 && database < this.node.engine.databaseCount) || this.backlog !== null) return;
    const { history, primaryLink, node } = this;
    if (primaryLink.halt !== null) return; // the file is older than the halt, which only a full sync ends
    if (node.isReplica) {
      history.adopt(id, offset);
      this.isHistoryRestored = true;
      primaryLink.canResume = true;
      primaryLink.setStreamDatabase(database);
      return;
    }
    history.secondId = id;
    history.secondOffset = offset + 1;
    history.offset = offset;
    this.replicas.noneSince = node.host.monotonicMs();
    this.createBacklog();
  }

  /**
   * Propagates the deletion of an expired key that this primary skipped while loading an RDB file. Otherwise replicas
   * that reconnect with a partial resync would keep the key.
   */
  expiredWhileLoading(database: number, key: Uint8Array, aux: ReadonlyMap<string, string>, field?: Slice): void {
    this.restore(aux);
    const { propagation } = this.node.dispatcher;
    if (this.backlog === null || propagation.sinkOf('stream') === null) return;
    if (field === undefined) propagation.removed(database, key, viewOf(key), 0, key.length, false);
    else propagation.expired(database, 3).text('HDEL').bytes(key, viewOf(key), 0, key.length).slice(field);
    propagation.endDeletions();
  }

  // ── WAIT ──────────────────────────────────────────────────────────────────

  wait(client: Client, offset: number, replicas: number): void {
    this.waits.add(client, offset, replicas);
    this.requestAcks();
  }

  /** Sends one REPLCONF GETACK for all clients that called WAIT in this event-loop iteration. */
  requestAcks(): void {
    if (this.wantsAcks) return;
    this.wantsAcks = true;
    this.node.host.endOfIteration(() => {
      this.wantsAcks = false;
      this.sendGetAck();
    });
  }

  /** Sends REPLCONF GETACK, except during a client pause, when the replication offset must not change. */
  sendGetAck(): void {
    if (this.primary === null && this.node.checks.pause === null)
      this.node.dispatcher.propagation.command('REPLCONF', 'GETACK', '*');
  }

  acked(): void {
    this.aofWaits.check();
    this.node.clusterApi?.setSlot.onAck();
    this.node.clusterApi?.migrations.onAck();
    if (this.waits.size === 0) return;
    for (const { client, replicas } of this.waits.satisfied((offset) => this.replicas.countAcks(offset)))
      this.node.blocking.unblockWith(client, (reply) => reply.integer(replicas));
  }

  // ── cron ──────────────────────────────────────────────────────────────────

  forget(client: Client): void {
    this.waits.remove(client);
    this.scheduler.remove(client);
    this.replicas.remove(client);
  }

  /**
   * Runs the periodic replication work (Redis: replicationCron). Called ten times a second, but does the work only once
   * a second, or on every call during a FAILOVER.
   */
  tick(): void {
    const now = this.node.host.monotonicMs();
    this.primaryLink.batching?.tick(now);
    const period = this.failover.isInProgress ? FAILOVER_TICK_MS : SECOND_MS;
    if (now - this.tickedAt < period - FAILOVER_TICK_MS / 2) return;
    this.tickedAt = now;
    this.failover.tick();
    this.primaryLink.step({ kind: 'Tick' });
    this.primaryLink.sendAck();
    this.primaryLink.sendKeepalive();
    if (this.seconds++ % this.node.config.replPingReplicaPeriod === 0) this.pingReplicas();
    this.replicas.tick(this.scheduler.isSavingToFile);
    this.freeUnusedBacklog(now);
    this.scheduler.startIfDue();
  }

  /**
   * Sends PING to the replicas, so that they can tell an idle primary from a broken link. No PING is sent during a
   * FAILOVER, because it would advance the replication offset.
   */
  pingReplicas(): void {
    const isPaused = this.node.checks.isPausedFor('failover');
    if (this.primary === null && this.replicas.size > 0 && !isPaused) this.node.dispatcher.propagation.command('PING');
  }

  /**
   * Frees the backlog after repl-backlog-ttl seconds without replicas. Without a backlog, writes no longer advance the
   * offset, so a new replication ID is generated to prevent an incorrect partial resync.
   */
  private freeUnusedBacklog(now: number): void {
    const seconds = this.node.config.replBacklogTtl;
    if (this.backlog === null || this.primary !== null || this.replicas.size > 0 || seconds === 0) return;
    if (now - this.replicas.noneSince <= seconds * 1000) return;
    this.history.renew();
    this.dropBacklog();
    this.node.log('notice', `Dropped the backlog: no replica has needed it for ${seconds} s (repl-backlog-ttl).`);
  }

  /** The replication state that the cluster core needs. */
  get clusterInfo(): Omit<Replicated, 'kind'> {
    const { history, primaryLink } = this;
    const keysHeld = this.node.engine.size;
    if (this.primary === null) return { offset: history.offset, ageMs: 0, synced: true, keysHeld };
    const now = this.node.host.monotonicMs();
    const since = primaryLink.stream === null ? primaryLink.downAt : primaryLink.lastIoAt;
    const undeleted = this.isConnected ? [...(this.node.membership?.cluster.view.undeletedSlots.keys() ?? [])] : [];
    return {
      offset: primaryLink.canResume ? history.offset : 0,
      ageMs: since === null ? Number.POSITIVE_INFINITY : now - since,
      synced: primaryLink.isSynced,
      canResume: primaryLink.canResume,
      isLoading: primaryLink.loader?.mustFinish === true,
      keysHeld,
      emptySlots: undeleted.filter((slot) => !this.node.hasKeysIn(slot)),
      ...(primaryLink.halt === null ? {} : { halt: primaryLink.halt }),
    };
  }
}
