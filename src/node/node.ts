/**
 * A node, on any Host. Nothing here knows whether time, sockets and files are real.
 *
 *                 ┌──────────────── Node ────────────────┐
 *   Host ◀──────▶ │ clients ▸ intake ▸ dispatcher ▸ keys │   the data plane
 *                 │ gate · cron · config · cluster       │   the control plane
 *                 └──────────────────────────────────────┘
 *
 * A node is an object without globals: six of them run in one process as well as in six.
 */
import type { Host, LogLevel } from '../base/host.js';
import { Dispatcher } from '../commands/dispatch.js';
import { GROUPS } from '../commands/groups.js';
import { CommandTable } from '../commands/table.js';
import { Engine } from '../keyspace/engine.js';
import { Dumps } from '../persistence/dump.js';
import type { Request } from '../resp/request.js';
import { ReplyWriter } from '../resp/writer.js';
import { Access } from './acl/access.js';
import { UserList } from './acl/user-list.js';
import { Administration } from './admin/administration.js';
import { Blocking } from './blocking/blocking.js';
import type { Client, ClientOwner, Connection } from './connections/client.js';
import { ClientEviction } from './connections/client-eviction.js';
import { ClientList } from './connections/client-list.js';
import { Clients, isLocal } from './connections/clients.js';
import type { Config } from './config/config.js';
import { watchClusterConfig, NodeCluster } from './cluster/api.js';
import { NodeConfig } from './config/api.js';
import { NodeCommandChecks, type PauseCause } from './command-checks.js';
import { Diagnosis } from './diagnosis/diagnosis.js';
import { ClientLimits } from './connections/client-limits.js';
import { RequestHandler } from './connections/request-handler.js';
import { KeyEvents } from './key-events/key-events.js';
import { Membership } from './cluster/membership.js';
import { NO_MACHINE, NO_SUPERVISOR } from './machine.js';
import { Memory } from './memory.js';
import { Migration } from './migration/migration.js';
import { ReplyQueue } from './connections/reply-queue.js';
import type { ClusterHooks } from './cluster/effect-runner.js';
import { Redirector } from './cluster/redirector.js';
import { PubSub } from './pubsub/pubsub.js';
import { NodeSurroundings } from './pubsub/surroundings.js';
import { StartLoading } from './persistence/loading.js';
import { Storage } from './persistence/storage.js';
import { NodeReplication } from './replication/api.js';
import { Replication } from './replication/replication.js';
import { Tracking } from './tracking/tracking.js';
import { Scripting } from './scripting/scripting.js';
import { WriteGuard } from './replication/refusals.js';
import { WallClock } from './time/wall-clock.js';

const CRON_MS = 100;
const TICKS_A_SECOND = 1000 / CRON_MS;

export class Node implements ClientOwner, ClusterHooks {
  readonly engine: Engine;
  readonly dumps: Dumps;
  readonly table = new CommandTable(GROUPS);
  readonly out = new ReplyWriter();
  readonly replyQueue: ReplyQueue;
  readonly requestHandler: RequestHandler;
  readonly dispatcher: Dispatcher<Client>;
  readonly access: Access;
  readonly acl: UserList;
  readonly clients: Clients;
  readonly checks: NodeCommandChecks;
  readonly configApi: NodeConfig;
  readonly askingId: number;
  readonly clock: WallClock;
  private ticks = 0;
  readonly memory: Memory;
  readonly clientEviction: ClientEviction;
  readonly storage: Storage;
  readonly writeGuard: WriteGuard;
  /** Read by commands alone. */
  readonly server: Administration;
  machine = NO_MACHINE;
  supervisor = NO_SUPERVISOR;
  readonly diagnosis: Diagnosis;
  readonly clientsApi: ClientList;
  readonly clientLimits = new ClientLimits(this);
  membership: Membership | null = null;
  clusterApi: NodeCluster | null = null;
  redirector: Redirector | null = null;
  /** Ends the process: what it serves could be wrong from now on. */
  fatal: (reason: string) => void = (reason) => {
    throw new Error(reason);
  };
  readonly loading = new StartLoading(this);
  readonly replication: Replication;
  readonly replicationApi: NodeReplication;
  readonly migration = new Migration(this);
  readonly tracking: Tracking;
  readonly scripting: Scripting;
  readonly pubsub = new PubSub(new NodeSurroundings(this));
  readonly keyEvents: KeyEvents;
  readonly blocking = new Blocking(this);

  constructor(
    readonly host: Host,
    readonly config: Config,
  ) {
    this.clock = new WallClock(host);
    const random = (): number => (host.random() * 0x1_0000_0000) | 0;
    this.engine = new Engine({
      databaseCount: config.clusterEnabled ? 1 : config.databases,
      hashKey: [random(), random()],
      random: () => host.random(),
    });
    this.dumps = new Dumps(this.engine, config);
    this.keyEvents = new KeyEvents(this.engine, this.pubsub, () => this.blocking.keyReady());
    this.access = new Access(this);
    this.acl = new UserList(this);
    this.clients = new Clients(this, config);
    this.memory = new Memory(this.engine, host, config, this.clients);
    this.clientEviction = new ClientEviction(this.clients, config, {
      bytesOf: (client) => this.memory.bytesOf(client),
      describe: (client) => this.clientsApi.describe(client, null),
      drop: (client) => this.drop(client),
      heap: host.process.heap,
      logs: () => [this.diagnosis.slowlog, this.access.denials],
      onHeapShort: () => this.checks.set('heap', true),
      endOfIteration: (run) => host.endOfIteration(run),
      log: (level, text) => this.log(level, text),
    });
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
    this.replyQueue = new ReplyQueue(this.out, host);
    this.dispatcher = new Dispatcher(this.table, this.out, this, this.checks, this.engine.ahead);
    this.requestHandler = new RequestHandler(
      this.out,
      this.replyQueue,
      this.dispatcher,
      config,
      this.clientLimits,
      (client) => this.close(client),
    );
    this.tracking = new Tracking(this);
    this.replication = new Replication(this);
    this.replicationApi = new NodeReplication(this, this.replication);
    this.scripting = new Scripting(this);
    this.storage = new Storage(this);
    this.writeGuard = new WriteGuard(this);
    this.server = new Administration(this);
    this.diagnosis = new Diagnosis(this);
    this.clientsApi = new ClientList(this);
    this.memory.heldBy.busLinks = () => this.membership?.linkBytes ?? 0;
    this.memory.expiryCycle.mustRest = () => this.migration.isAmidExec || this.loading.facts !== null;
    this.memory.onWatch = (isOn) => this.checks.set('memory', isOn);
    config.onAct('maxmemory', () => this.memory.limitChanged());
    config.onChange(() => this.applyConfig());
    this.applyConfig();
    this.writeGuard.update();
    this.noteTime(host.monotonicMs());
    for (const [from, to] of config.renamedCommands)
      this.table.rename(Buffer.from(from, 'latin1'), Buffer.from(to, 'latin1'));
  }

  private applyConfig(): void {
    this.memory.applyConfig();
    this.clientEviction.applyConfig();
    this.checks.latencyTracking = this.config.latencyTracking;
    this.keyEvents.applyConfig(this.config.notifyKeyspaceEvents);
    this.followExpiry();
    this.clients.followAccess();
  }

  log(level: LogLevel, text: string): void {
    this.host.log.log(level, text);
  }

  /** Starts the node: loads the data from disk, then begins the regular tasks, and serves clients. */
  start(ready: () => void = () => {}): void {
    this.replication.applyConfiguredRole();
    this.loading.begin(ready);
    this.tick();
    this.host.every(CRON_MS, () => this.tick());
  }

  private tick(): void {
    if (this.server.debug.cronPaused) return;
    const now = this.host.monotonicMs();
    this.noteTime(now);
    if (++this.ticks % TICKS_A_SECOND === 0) this.clientLimits.makeRounds(now);
    for (const cause of this.checks.pausesRanOut()) this.unpause(cause);
    if (this.migration.isAmidExec) return this.membership?.tick();
    if (this.loading.facts !== null) return this.server.shutdown.tick();
    this.memory.tick(CRON_MS);
    if (this.memory.expiry.enabled) this.keyEvents.ownMortals?.expire();
    this.clientEviction.tick();
    this.server.tick();
    this.storage.tick();
    this.replication.tick();
    this.migration.tick(now);
    this.scripting.tick();
    this.membership?.replicated(this.replication.clusterInfo);
    this.membership?.tick();
    this.blocking.redirect(this.redirector);
    this.tracking.keepLimit();
  }

  /**
   * Sets the wall time in which the next commands run: that of this monotonic moment. The time that keys expire by
   * stands still during a script or a transaction, including while it is suspended.
   */
  noteTime(now: number, inExec = false): void {
    this.engine.setClock(Math.floor(this.clock.at(now)), inExec || this.migration.isAmidExec);
  }

  // ── clients ───────────────────────────────────────────────────────────────

  /** Accepts a connection; null if it was refused. */
  accept(link: Connection): Client | null {
    const client = this.clients.accept(link, this.host.monotonicMs());
    if (client !== null) this.clientLimits.welcomed(client);
    return client;
  }

  /** `length` bytes of this client stand at the start of `intake.shared`. */
  received(client: Client, length: number): void {
    this.turnOf(client);
    if (client.feed !== null) client.feed.ackedAt = client.usedAt; // even by an empty line, from one that loads
    try {
      this.clientEviction.relieveIfDue();
      this.requestHandler.received(client, length);
      this.clientEviction.noteRead(client, length);
    } catch (error) {
      this.survive(client, error);
    }
  }

  /** Begins the turn of a client: time is read, and the next replies are in its protocol. */
  turnOf(client: Client): void {
    const now = this.host.monotonicMs();
    this.noteTime(now, client.inExec);
    this.membership?.wakeIfLate(now);
    this.dispatcher.begin(now);
    client.usedAt = now;
    if (client.noTouch === this.engine.touchesKeys) this.engine.setTouchKeys(!client.noTouch);
    this.out.resp = client.resp;
  }

  /** Survives a mistake of ours outside of any command by ending that connection alone. Within a command it is thrown
   *  on: nobody knows what is half done. */
  private survive(client: Client, error: unknown): void {
    if (this.dispatcher.inCommand) throw error;
    this.log('warning', `Closing client id=${client.id} after an unexpected error: ${String(error)}`);
    client.link.close();
  }

  /** Called when the client will send nothing more: open requests are answered, then its connection ends. */
  ended(client: Client): void {
    this.clientLimits.left(client);
    this.close(client);
  }

  gone(client: Client): void {
    this.checks.forget(client);
    this.blocking.forget(client);
    this.replication.forget(client);
    this.diagnosis.monitors.forget(client);
    this.clientEviction.forget(client);
    this.clients.forget(client);
  }

  /** Ends a connection at once; what waits to be sent is dropped. */
  drop(client: Client): void {
    this.gone(client);
    client.link.close();
  }

  pause(cause: PauseCause, kind: 'all' | 'writes', untilMs: number): void {
    this.checks.pauseClients(cause, kind, untilMs);
    this.followExpiry();
  }

  unpause(cause: PauseCause): void {
    const waiting = this.checks.endPause(cause);
    this.followExpiry();
    // Not in the middle of the replies to another client.
    if (waiting.length > 0) this.host.endOfIteration(() => this.blocking.letGoOn(waiting));
  }

  /** Turns the expiry of keys on or off: no key changes while clients are held back, not even by time, and at a replica
   *  only its primary removes keys. */
  followExpiry(): void {
    const { isReplica } = this;
    const isPaused = this.checks.pause !== null;
    this.engine.mayExpire = !isPaused && !isReplica && !this.storage.aof.isLoading;
    this.keyEvents.onRoleChange(isReplica && !this.config.replicaReadOnly);
    this.memory.isUnlimited = isPaused || (isReplica && this.config.replicaIgnoreMaxmemory);
  }

  /** Answers a client that waited for this, which then goes on. */
  answerWaiting(client: Client, write: (reply: ReplyWriter) => void): void {
    if (client.gone) return;
    this.replyQueue.sendAll();
    this.turnOf(client);
    if (client.pushed !== null) this.replyQueue.pushFirst(client);
    write(this.out);
    this.requestHandler.resume(client);
  }

  backlogGrew(client: Client, bytes: number): void {
    if (this.clientLimits.mayHold(client, bytes)) this.clientEviction.update(client);
  }

  get watchedKeys(): ClientOwner['watchedKeys'] {
    return this.keyEvents.watchedKeys;
  }

  get peerConnections(): number {
    return this.membership?.linkCount ?? 0;
  }

  watch(client: Client, request: Request, i: number): void {
    this.keyEvents.watch(client, request, i);
  }

  get isCluster(): boolean {
    return this.config.clusterEnabled;
  }

  get isReplica(): boolean {
    return this.replication.isReplica || this.membership?.cluster.role === 'replica';
  }

  // ── the cluster ───────────────────────────────────────────────────────────

  /** Takes nodes.conf and becomes a member, in cluster mode. Null, or the lines that say why that failed. */
  join(): readonly string[] | null {
    const opening = Membership.open(this.host, this.config, this);
    if (!opening.ok) return opening.log;
    this.membership = opening.membership;
    this.clusterApi = new NodeCluster(opening.membership, this.config, (session) =>
      this.blocking.end(session as Client),
    );
    this.redirector = new Redirector(opening.membership.cluster, this.table, this.engine, this.config, this.scripting);
    this.checks.set('cluster', true);
    watchClusterConfig(this.config, opening.membership);
    this.followExpiry();
    return null;
  }

  roleChanged(primary: { ip: string; port: number } | null): void {
    this.migration.abandon();
    this.replication.roleChanged(primary);
  }

  primaryVerified(): void {
    this.replication.primaryLink.step({ kind: 'PrimaryVerified' });
  }

  /** Removes the keys of slots that another node has got. */
  slotsLost(slots: readonly number[]): void {
    this.migration.endExec();
    for (const slot of slots) this.engine.dropSlot(slot);
  }

  keysOutdated(): void {
    this.storage.emptyAll();
  }

  writesPaused(untilMs: number): void {
    this.migration.abandon(); // what is told now is where our stream ends
    this.pause('failover', 'writes', untilMs);
    this.offsetWanted();
  }

  offsetWanted(): void {
    this.membership?.replicated(this.replication.clusterInfo);
  }

  writesResumed(): void {
    this.unpause('failover');
  }

  published(channel: Uint8Array, message: Uint8Array, sharded: boolean): void {
    const topic = Buffer.from(channel).toString('latin1');
    if (sharded) this.pubsub.broadcastToShard(topic, message);
    else this.pubsub.broadcast(topic, message);
  }

  stepDone(): void {
    this.pubsub.reviewShard();
  }

  promotionPending(isUnkept: boolean): void {
    if (isUnkept) this.pause('claim', 'writes', Number.POSITIVE_INFINITY);
    else this.unpause('claim');
  }

  saveFailed(reason: string): void {
    this.log('warning', `Fatal: can't update cluster config file: ${reason}`);
    this.fatal('the cluster configuration file cannot be written');
  }

  /** Sends what is written, then ends the connection. Who has all of it is gone at once, however long the end takes. */
  close(client: Client): void {
    client.closing = true;
    this.replyQueue.sendAll();
    client.link.end();
    if (client.link.queuedBytes() === 0) this.gone(client);
  }
}
