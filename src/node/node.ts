/**
 * A Redis server node. It does all I/O through its Host, so time, sockets and files may be real or simulated.
 *
 *                 ┌──────────────────── Node ────────────────────┐
 *   Host ◀──────▶ │ clients ▸ requests ▸ dispatcher ▸ keyspace   │   data plane
 *                 │ cron · config · replication · cluster        │   control plane
 *                 └──────────────────────────────────────────────┘
 *
 * A node uses no global state, so several nodes can run in one process.
 */
import { InterruptedReplies } from './cluster/interrupted-replies.js';
import { DurableMode } from './durable/durable-mode.js';
import { latin1Of } from '../base/bytes.js';
import type { Host } from '../base/host.js';
import { sha256 } from '../base/sha256.js';
import type { CommandGroup } from '../commands/table.js';
import { Engine } from '../keyspace/engine.js';
import { groupsWith } from '../modules/groups.js';
import { Dumps } from '../persistence/dump.js';
import type { Request } from '../resp/request.js';
import { Administration } from './admin/administration.js';
import { Blocking } from './blocking/blocking.js';
import { Client, type ClientOwner } from './client.js';
import type { Connection } from './connections/base-client.js';
import { startsWithMark } from '../base/services/own-connection.js';
import { isLocal } from './connections/clients.js';
import type { Config } from './config/config.js';
import { watchClusterConfig, NodeCluster } from './cluster/api.js';
import { NodeConfig } from './config/api.js';
import { NodeCommandChecks, type PauseCause } from './command-checks.js';
import { ClusterCompatibility } from './diagnosis/cluster-compatibility.js';
import { NewerCommands } from './diagnosis/newer-commands.js';
import { Diagnosis } from './diagnosis/diagnosis.js';
import { KeyEvents } from './key-events/key-events.js';
import { Membership } from './cluster/membership.js';
import { NO_MACHINE, NO_SUPERVISOR } from './machine.js';
import { RunningModules } from './running-modules.js';
import { Compaction } from './compaction.js';
import { Memory } from './memory.js';
import { Migration } from './migration/migration.js';
import type { ClusterHooks } from './cluster/effect-runner.js';
import { Redirector } from './cluster/redirector.js';
import { StartupLoader } from './persistence/loading.js';
import { Storage } from './persistence/storage.js';
import { saveUnownedKeys } from './persistence/unowned-keys.js';
import { NodeReplication } from './replication/api.js';
import { Replication } from './replication/replication.js';
import { Tracking } from './tracking/tracking.js';
import type { LocalState } from '../gossip/members/restart.js';
import { Scripting } from './scripting/scripting.js';
import { acceptsKeyLocking } from './scripting/key-locks.js';
import { ServiceRules } from './service/service-rules.js';
import { WriteGuard } from './replication/refusals.js';
import { WallClock } from './time/wall-clock.js';
import type { ClientControlApi } from '../commands/connection/client-api.js';
import type { ConnectionSession, Handler } from '../commands/handler.js';
import { KeyspaceDispatcher } from '../commands/keyspace-dispatcher.js';
import type { HeapLog } from './connections/client-eviction.js';
import { CRON_MS, RespServer } from './connections/resp-server.js';
import type { MessageScope } from './pubsub/pubsub.js';
import type { ShardView } from './pubsub/shard-slots.js';
import { serveReplica } from './replication/peer-errors.js';
import { wordingOf } from '../gossip/text/wording.js';

export class Node extends RespServer<Client, Handler> implements ClientOwner, ClusterHooks {
  readonly engine: Engine;
  readonly dumps: Dumps;
  readonly dispatcher: KeyspaceDispatcher<Client>;
  readonly checks: NodeCommandChecks;
  readonly configApi: NodeConfig;
  readonly clientControl: ClientControlApi = {
    pause: (kind, ms) => this.pause('command', kind, this.host.monotonicMs() + ms),
    unpause: () => this.unpause('command'),
    isImporting: () => this.config.importMode,
    unblock: (id, withError, by) => this.blocking.unblock(id, withError, by),
  };
  readonly askingId: number;
  readonly runningModules: RunningModules;
  readonly clock: WallClock;
  readonly memory: Memory;
  readonly compaction: Compaction;
  readonly storage: Storage;
  readonly writeGuard: WriteGuard;
  /** Implements the server commands, such as INFO, ROLE and SHUTDOWN, for the command handlers. */
  readonly server: Administration;
  machine = NO_MACHINE;
  supervisor = NO_SUPERVISOR;
  readonly diagnosis: Diagnosis;
  readonly compatibility: ClusterCompatibility;
  /** Null unless `managed-service` is set. */
  readonly service: ServiceRules | null;
  membership: Membership | null = null;
  /**
   * Other nodes list a replica only once they know that its offset is not 0. Redis leaves that to the next heartbeats.
   * `sextet up` and `startCluster` wait for it, so their replicas tell all nodes at once.
   */
  announcesFirstOffset = false;
  clusterApi: NodeCluster | null = null;
  redirector: Redirector | null = null;
  /** Null unless `durability quorum` is set. */
  durable: DurableMode | null = null;
  /** Null outside cluster mode, and under `durability quorum`. */
  private interruptedReplies: InterruptedReplies | null = null;
  internalAuth: ((session: ConnectionSession, secret: string) => boolean) | null = null;
  /** Stops the process after an error that could make the node serve incorrect data. */
  fatal: (reason: string) => void = (reason) => {
    throw new Error(reason);
  };
  readonly loading = new StartupLoader(this);
  readonly replication: Replication;
  readonly replicationApi: NodeReplication;
  readonly migration = new Migration(this);
  readonly tracking: Tracking;
  readonly scripting: Scripting;
  readonly keyEvents: KeyEvents;
  readonly blocking = new Blocking(this);
  /** A sibling shares it, because this node's redirector caches hashes in the sibling's requests. */
  private readonly hashKey: readonly [number, number];

  /** `extraGroups` are commands that the program around the node adds, such as the controls of an embedded server. */
  constructor(
    host: Host,
    config: Config,
    private readonly extraGroups: readonly CommandGroup[] = [],
    hashKey?: readonly [number, number],
  ) {
    super(host, config, groupsOf(config, extraGroups));
    this.clock = new WallClock(host);
    const random = (): number => (host.random() * 0x1_0000_0000) | 0;
    this.hashKey = hashKey ?? (config.hashSeed === '' ? [random(), random()] : hashKeyOf(config.hashSeed));
    this.engine = new Engine({
      databaseCount: config.clusterEnabled ? config.clusterDatabases : config.databases,
      hashKey: this.hashKey,
      random: () => host.random(),
      profile: this.profile,
      modules: config.builtinModules,
      moduleSettings: config,
      compileRegex: host.compileRegex,
    });
    this.runningModules = new RunningModules(this);
    this.dumps = new Dumps(this.engine, config);
    this.keyEvents = new KeyEvents(
      this.engine,
      this.pubsub,
      () => this.blocking.keyReady(),
      (text) => this.log('warning', text),
    );
    this.memory = new Memory(this.engine, host, config, this.clients);
    this.compaction = this.createCompaction();
    this.checks = new NodeCommandChecks(this);
    this.askingId = this.table.byName(Buffer.from('asking'))?.id ?? -1;
    this.configApi = new NodeConfig(config, {
      users: () => this.access.users.all().map((user) => `${user.name} ${user.describe()}`),
      files: host.files,
      log: (level, text) => this.log(level, text),
      isLocal: (session) => isLocal(session as Client),
      isLoading: () => this.replication.loading !== null,
      resetStatistics: () => this.server.resetStatistics(),
    });
    this.dispatcher = new KeyspaceDispatcher(this.table, this.out, this.checks, this.engine);
    this.tracking = new Tracking(this);
    this.replication = new Replication(this);
    this.replicationApi = new NodeReplication(this, this.replication);
    this.scripting = new Scripting(this);
    this.storage = new Storage(this);
    this.writeGuard = new WriteGuard(this);
    this.server = new Administration(this);
    this.diagnosis = new Diagnosis(this);
    this.compatibility = new ClusterCompatibility(this);
    this.service = config.managedService === 'none' ? null : new ServiceRules(this);
    if (config.warnNewerThan !== 'none') this.checks.inspectWith(new NewerCommands(this, config.warnNewerThan));
    this.memory.usageOf.modules = () => this.runningModules.memoryBytes();
    this.memory.usageOf.migrations = () => this.clusterApi?.migrations.memoryBytes ?? 0;
    this.memory.usageOf.busLinks = () => this.membership?.linkBytes ?? 0;
    this.memory.expiryCycle.isPaused = () => this.migration.isExecSuspended || this.loading.progress !== null;
    this.memory.expiryCycle.beforeSlice = () => this.membership?.noticeStall();
    this.memory.onCheckChange = (isOn) => this.checks.set('memory', isOn);
    config.onAct('maxmemory', () => this.memory.limitChanged());
    config.onChange(() => this.applyConfig());
    this.applyConfig();
    this.writeGuard.update();
    this.updateTime(host.monotonicMs());
    for (const [from, to] of config.renamedCommands)
      this.table.rename(Buffer.from(from, 'latin1'), Buffer.from(to, 'latin1'));
  }

  /** Creates an empty node with the same command table, so that this node's ACL users apply to it. */
  createSibling(host: Host, config: Config): Node {
    const sibling = new Node(host, config, this.extraGroups, this.hashKey);
    sibling.runningModules.start();
    return sibling;
  }

  private createCompaction(): Compaction {
    const isPaused = (): boolean =>
      this.dispatcher.inCommand ||
      this.migration.isExecSuspended ||
      this.loading.progress !== null ||
      this.replication.loading !== null;
    const spent = (ms: number): void => this.memory.onCycle?.('active-defrag-cycle', ms);
    return new Compaction(this.engine, this.host, this.config, isPaused, spent);
  }

  /** A test mode that finds forgotten addresses: data moves after every command, and its old place is overwritten. */
  forceCompaction(): void {
    this.engine.arena.movesEverything = true;
    this.checks.inspectWith({ afterCommand: () => this.compaction.forceStep() });
  }

  private applyConfig(): void {
    this.memory.applyConfig();
    this.keyEvents.applyConfig(this.config.notifyKeyspaceEvents);
    this.updateExpiry();
  }

  /** Starts loading the data from disk and starts the periodic tasks. Calls `ready` when loading has finished. */
  override start(ready: () => void = () => {}): void {
    this.runningModules.start();
    this.replication.applyConfiguredRole();
    this.loading.begin(ready);
    super.start();
  }

  protected override tick(): void {
    if (this.server.debug.cronPaused) return;
    const now = this.host.monotonicMs();
    this.updateTime(now);
    this.checkClientTimeouts(now);
    for (const cause of this.checks.expiredPauses()) this.unpause(cause);
    if (this.migration.isExecSuspended) return this.membership?.tick();
    if (this.loading.progress !== null) return this.server.shutdown.tick();
    this.membership?.noticeStall(); // before a key expires or a blocked client is served
    this.memory.tick(CRON_MS);
    this.compaction.tick(CRON_MS);
    if (this.engine.mayExpire) this.blocking.poll(); // not on a replica or while writes are paused
    if (this.memory.expiry.enabled) this.keyEvents.expireReplicaKeys();
    this.clientEviction.tick();
    this.server.tick();
    this.storage.tick();
    this.replication.tick();
    this.replication.aofWaits.check();
    this.migration.tick(now);
    this.scripting.tick();
    this.runningModules.tick();
    this.offsetWanted();
    this.membership?.tick();
    this.clusterApi?.tick();
    this.blocking.redirect(this.redirector);
    this.tracking.enforceLimit();
  }

  /**
   * Updates the cached wall time from a monotonic timestamp. The time used for expiry stays frozen during a script or a
   * transaction, even while it is suspended.
   */
  updateTime(now: number, inExec = false): void {
    this.engine.setClock(Math.floor(this.clock.at(now)), inExec || this.migration.isExecSuspended);
  }

  // ── clients ───────────────────────────────────────────────────────────────

  createClient(id: number, link: Connection, nowMs: number): Client {
    return new Client(id, this, link, nowMs);
  }

  override received(client: Client, length: number): void {
    this.replication.primaryLink.batching?.onRequest();
    this.replyQueue.beginRead();
    super.received(client, length);
    this.replyQueue.endRead();
  }

  protected override serveRead(client: Client, length: number): void {
    // A replica sends empty lines as a keepalive while it is loading, so any data from a replica resets its timeout.
    if (client.replicaState !== null) client.replicaState.ackedAt = client.lastActiveAt;
    if (client.peerChannel !== null)
      return client.peerChannel.receive(this.requestHandler.readBuffer.subarray(0, length));
    this.service?.beforeRead(client, length);
    if (client.receivedBytes === 0 && this.config.liftsRenames && isLocal(client))
      client.ignoresRenames ||= startsWithMark(this.requestHandler.readBuffer.subarray(0, length));
    super.serveRead(client, length);
  }

  override execute(request: Request, client: Client): void {
    if (this.service === null) this.dispatch(request, client);
    else this.service.execute(request, client);
  }

  /** Runs a request that no rule of a managed service refuses. */
  dispatch(request: Request, client: Client): void {
    if (this.durable !== null) this.durable.execute(request, client);
    else if (client.replicaState === null) this.dispatcher.execute(request, client);
    else serveReplica(this, client, request);
  }

  override setLargeRequest(isLarge: boolean): void {
    this.memory.setLargeRequest(isLarge);
  }

  override afterCommands(client: Client): void {
    client.waitOffset = this.replication.history.offset;
    client.aofPosition = this.storage.aof.log.position;
  }

  protected override beforeCommands(client: Client, now: number): void {
    this.updateTime(now, client.inExec);
    this.membership?.wakeIfLate(now);
    const showsExpired = (client.isImportSource && this.config.importMode) || this.server.debug.showsExpired;
    if (showsExpired !== this.engine.showsExpiredKeys) this.engine.showExpiredKeys(showsExpired);
    if (client.noTouch === this.engine.touchesKeys) this.engine.setTouchKeys(!client.noTouch);
  }

  protected override heapLogs(): readonly HeapLog[] {
    return [this.diagnosis.slowlog, this.diagnosis.largeRequests, this.diagnosis.largeReplies, ...super.heapLogs()];
  }

  protected override onHeapShort(): void {
    this.checks.set('heap', true);
  }

  /**
   * Returns false while the client's script runs, because the output buffer then holds the replies that Lua is about to
   * read.
   */
  protected override ownsOutput(client: Client): boolean {
    return super.ownsOutput(client) && this.scripting.caller !== client;
  }

  protected override defersMessageTo(client: Client): boolean {
    if (!this.profile.pushesAfterReply || !this.dispatcher.inCommand || !super.ownsOutput(client)) return false;
    this.checks.set('ready', true); // makes the dispatcher call `afterRequest`, which writes the queued messages
    return true;
  }

  /** The client may stay until its output has been sent. A command that waits must not take data for it meanwhile. */
  override close(client: Client): void {
    super.close(client);
    if (client.gone) return;
    this.checks.forget(client);
    this.blocking.forget(client);
  }

  override gone(client: Client): void {
    this.checks.forget(client);
    this.blocking.forget(client);
    this.replication.forget(client);
    this.durable?.onLinkClosed(client);
    this.clusterApi?.setSlot.forget(client);
    this.membership?.clientClosed();
    client.peerChannel?.down('');
    this.diagnosis.monitors.forget(client);
    super.gone(client);
  }

  pause(cause: PauseCause, kind: 'all' | 'writes', untilMs: number): void {
    this.checks.pauseClients(cause, kind, untilMs);
    this.updateExpiry();
  }

  unpause(cause: PauseCause): void {
    const waiting = this.checks.endPause(cause);
    this.updateExpiry();
    // Resume the postponed clients at the end of the iteration, because another client's replies may be partially
    // written now.
    if (waiting.length > 0) this.host.endOfIteration(() => this.blocking.resumeClients(waiting));
  }

  /**
   * Enables or disables expiry and eviction. Keys must not change during a pause or a doubt, no key is evicted during a
   * load, and a replica leaves deletions to its primary.
   */
  updateExpiry(): void {
    const { isReplica } = this;
    const isPaused = this.checks.pause !== null || this.checks.isInDoubt;
    this.engine.mayExpire = !isPaused && !isReplica && !this.config.importMode && !this.storage.aof.isLoading;
    this.keyEvents.onRoleChange(isReplica && !this.config.replicaReadOnly);
    const isLoading = this.replication.loading !== null;
    this.memory.isUnlimited = isPaused || isLoading || (isReplica && this.config.replicaIgnoreMaxmemory);
  }

  get watchedKeys(): ClientOwner['watchedKeys'] {
    return this.keyEvents.watchedKeys;
  }

  override get peerConnections(): number {
    return this.membership?.linkCount ?? 0;
  }

  watch(client: Client, request: Request, i: number): void {
    this.keyEvents.watch(client, request, i);
  }

  get mode(): string {
    return this.isCluster ? 'cluster' : 'standalone';
  }

  get hasUpstashSyntax(): boolean {
    return acceptsKeyLocking(this.config);
  }

  override get databaseCount(): number {
    return this.engine.databaseCount;
  }

  override get isCluster(): boolean {
    return this.config.clusterEnabled;
  }

  override get isReplica(): boolean {
    return this.replication.isReplica || this.membership?.cluster.role === 'replica';
  }

  // ── cluster ───────────────────────────────────────────────────────────────

  /** Opens nodes.conf and joins the cluster. Returns null on success, or the log lines that explain the failure. */
  join(): readonly string[] | null {
    const opening = Membership.open(this.host, this.config, this);
    if (!opening.ok) return opening.log;
    this.membership = opening.membership;
    this.membership.divertLink = (firstByte, link) => this.runningModules.divertLink(firstByte, link);
    const api = (this.clusterApi = new NodeCluster(opening.membership, this));
    const { cluster } = opening.membership;
    this.redirector = new Redirector(cluster, this.table, this.engine, this.config, this.scripting, api);
    if (this.profile.internalSecret)
      this.internalAuth = (session, secret) => api.migrations.authenticate(session as Client, secret);
    if (cluster.view.durable !== null) this.durable = new DurableMode(this, opening.membership, cluster.view.durable);
    else this.replyQueue.gate = this.interruptedReplies = new InterruptedReplies(this, opening.membership);
    this.checks.set('cluster', true);
    watchClusterConfig(this.config, opening.membership);
    this.updateExpiry();
    return null;
  }

  roleChanged(primary: { ip: string; port: number } | null): void {
    this.migration.abort();
    this.replication.roleChanged(primary);
    if (primary === null) this.clusterApi?.migrations.abandonFollowedImports('promoted');
  }

  primaryVerified(): void {
    this.replication.primaryLink.step({ kind: 'PrimaryVerified' });
  }

  primaryRestarted(): void {
    const { primaryLink } = this.replication;
    if (primaryLink.follower.state === 'connect') primaryLink.step({ kind: 'Tick' });
  }

  /** Deletes the keys of slots that another node now owns. */
  slotsLost(lost: readonly number[]): void {
    const slots = this.durable?.deletableAmong(lost) ?? lost;
    if (this.durable !== null && slots.length === 0) return;
    if (this.loading.defersDeletion(slots)) return;
    const { dirtySlot } = wordingOf(this.profile);
    if (dirtySlot) for (const slot of slots) if (this.hasKeysIn(slot)) this.log('notice', dirtySlot(slot));
    this.migration.finishExec();
    if (this.clusterApi !== null) this.clusterApi.trimmer.trim(slots);
    else for (const slot of slots) this.engine.dropSlot(slot);
  }

  backUpSlots(slots: readonly number[]): boolean {
    return saveUnownedKeys(this, slots);
  }

  keysOutdated(): void {
    this.storage.emptyAllAndLog();
  }

  hasKeysIn(slot: number): boolean {
    const { engine } = this;
    for (let i = 0; i < engine.databaseCount; i++) if (engine.database(i).keysInSlot(slot) > 0) return true;
    return false;
  }

  writesPaused(untilMs: number): void {
    this.migration.abort(); // No more writes may follow the offset reported below.
    this.pause('failover', 'writes', untilMs);
    this.offsetWanted();
  }

  offsetWanted(): void {
    this.membership?.replicated(this.replication.clusterInfo, this.announcesFirstOffset);
  }

  localState(): LocalState {
    const isLoading = !this.loading.hasBegun || this.replication.loading !== null;
    const isImporting = Boolean(this.clusterApi?.migrations.activeSlots('target').size);
    return { isLoading, holdsKeys: this.engine.size > 0, isImporting };
  }

  writesResumed(): void {
    this.unpause('failover');
  }

  hasSubscribers(sharded: boolean): boolean {
    return sharded ? this.pubsub.topicCount('shard') > 0 : this.pubsub.hasSubscribers;
  }

  published(channel: Uint8Array, message: Uint8Array, sharded: boolean): void {
    const topic = latin1Of(channel, 0, channel.length);
    if (sharded) this.pubsub.broadcastToShard(topic, message);
    else this.pubsub.broadcast(topic, message);
  }

  /**
   * In cluster mode, a message reaches other nodes over the cluster bus. Otherwise it reaches replicas through the
   * replication stream. Using both would deliver it twice on a cluster replica.
   */
  override propagateMessage(request: Request, scope: MessageScope): void {
    if (this.isCluster) this.membership?.publish(request, scope === 'shard');
    else this.engine.changes?.force('replicas');
  }

  override get shard(): ShardView | null {
    const cluster = this.membership?.cluster;
    if (cluster === undefined) return null;
    const { myId, shardPrimaryId } = cluster;
    const { promotionUnsubscribes } = this.profile;
    return { ownerOf: (slot) => cluster.slots.ownerOf(slot), myId, shardPrimaryId, promotionUnsubscribes };
  }

  beforeReplies(run: () => void): void {
    this.replyQueue.saveCluster = run;
  }

  stalled(): void {
    this.interruptedReplies?.onStall();
  }

  stepDone(): void {
    this.updateDoubt();
    this.interruptedReplies?.stepDone();
    this.pubsub.unsubscribeLostSlots();
    this.clusterApi?.clusterChanged();
    this.durable?.stepDone();
  }

  private updateDoubt(): void {
    const isInDoubt = Boolean(this.membership?.cluster.view.doubt);
    if (isInDoubt === this.checks.isInDoubt) return;
    this.checks.set('doubt', isInDoubt);
    if (isInDoubt) this.updateExpiry();
    else this.unpause('doubt');
  }

  promotionPending(isPending: boolean): void {
    if (isPending) this.pause('claim', 'writes', Number.POSITIVE_INFINITY);
    else this.unpause('claim');
  }

  saveFailed(reason: string): void {
    this.log('warning', `Fatal: can't update cluster config file: ${reason}`);
    this.storage.aof.finish();
    this.machine.exit(1);
  }
}

function groupsOf({ builtinModules }: Config, extraGroups: readonly CommandGroup[]): readonly CommandGroup[] {
  const groups = groupsWith(builtinModules);
  return extraGroups.length === 0 ? groups : [...groups, ...extraGroups];
}

/** Derives the key of the hash function from `hash-seed`, so that nodes with one seed scan in the same order. */
function hashKeyOf(seed: string): [number, number] {
  const digest = sha256(Buffer.from(seed, 'latin1'));
  return [Number.parseInt(digest.slice(0, 8), 16) | 0, Number.parseInt(digest.slice(8, 16), 16) | 0];
}
