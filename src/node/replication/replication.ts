/**
 * The primary that this node copies, and the replicas that copy it: the roles, the stream's history, and what each
 * change of role brings.
 *
 *   our primary ──▶ Upstream ──▶ keys           (replica)
 *                      └──▶ backlog ──▶ Replicas ──▶ their links
 *   commands ──▶ Propagation ──▶ backlog ──┘      (primary)
 *
 * There is one history (`replication/history.ts`), one backlog, and one snapshot at a time. Decisions are made in
 * `replication/`, and carried out here.
 */
import { viewOf } from '../../base/bytes.js';
import type { ChangeSink } from '../../commands/propagation-targets.js';
import { randomId } from '../../gossip/cluster-state.js';
import type { Replicated } from '../../gossip/turn.js';
import { Backlog } from '../../replication/backlog.js';
import { History } from '../../replication/history.js';
import { WaitList } from '../../replication/wait.js';
import type { Client } from '../connections/client.js';
import type { Node } from '../node.js';
import { Handover } from './failover.js';
import { Replicas } from './replicas.js';
import { SyncScheduler } from './sync-scheduler.js';
import type { Loading } from './sync-loader.js';
import { PrimaryLink } from './primary-link.js';

const ID_DIGITS = 40;
const SECOND_MS = 1000;
const HANDOVER_TICK_MS = 100;
const TELL_TROUBLE_MS = 10_000;
const SYNTHESIZED =
  'Before turning into a replica, using my own master parameters to synthesize a cached master: ' +
  'I may be able to synchronize with the new master with just a partial transfer.';

export class Replication implements ChangeSink {
  readonly history: History;
  /** The last bytes of the stream; null while there never was a replica. */
  backlog: Backlog | null = null;
  /** The primary that this node copies; null if this node is a primary. */
  primary: { readonly host: string; readonly port: number } | null = null;
  readonly primaryLink: PrimaryLink;
  readonly replicas: Replicas;
  readonly desk: SyncScheduler;
  readonly handover: Handover;
  readonly waits = new WaitList<Client>();
  /** INFO: bytes of the stream and of snapshots. */
  readonly traffic = { sent: 0, received: 0 };
  /** INFO unexpected_error_replies. */
  unexpectedErrors = 0;
  private tickedAt = Number.NEGATIVE_INFINITY;
  private seconds = 0;
  private wantsAcks = false;
  private mayConnect = false;
  private troubleToldAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly node: Node) {
    this.history = new History(() => randomId(() => node.host.random()));
    this.primaryLink = new PrimaryLink(node, {
      reached: (offset) => (this.history.offset = offset),
      applied: (bytes, from, to) => this.passOn(bytes, from, to),
      broken: (reason) => this.primaryLink.streamBroken(reason),
      halted: (write) => this.primaryLink.haltAt(write),
    });
    this.replicas = new Replicas(node);
    this.desk = new SyncScheduler(node);
    this.handover = new Handover(node);
    node.memory.heldBy.backlog = () => this.backlog?.bytes ?? 0;
    node.config.onAct('repl-backlog', () => {
      if (this.backlog !== null) {
        this.backlog.limit = node.config.replBacklogSize;
        this.pass(this.backlog);
      }
      return null;
    });
  }

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    const { counts } = this.desk;
    counts.full = counts.partial = counts.refused = 0;
    this.traffic.sent = this.traffic.received = this.unexpectedErrors = 0;
  }

  /** Counts bytes of the stream or of a snapshot that were written to a replica. */
  sent(bytes: number): void {
    this.traffic.sent += bytes;
  }

  received(bytes: number): void {
    this.traffic.received += bytes;
  }

  /** Counts an error that a primary or replica should not have answered. */
  erred(): void {
    this.unexpectedErrors++;
  }

  get isReplica(): boolean {
    return this.primary !== null;
  }

  /** True while the stream of our primary is running. */
  get isConnected(): boolean {
    return this.primaryLink.follower.state === 'connected';
  }

  get loading(): Loading | null {
    return this.primaryLink.intake?.loading ?? this.node.loading.facts;
  }

  // ── the stream ────────────────────────────────────────────────────────────

  /** Adds the changes of our own commands to the stream. */
  append(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    const { backlog } = this;
    if (backlog === null) return;
    backlog.append(bytes, from, to, view);
    this.history.offset = backlog.end;
    this.pass(backlog);
  }

  /** Adds what our primary sent, and this node has applied, to the stream. */
  private passOn(bytes: Uint8Array, from: number, to: number): void {
    if (this.backlog === null) return;
    this.backlog.append(bytes, from, to);
    this.pass(this.backlog);
  }

  /** Passes the stream on to the replicas. Without any, the backlog is cut here, since nothing else keeps it short. */
  private pass(backlog: Backlog): void {
    if (this.replicas.size > 0) this.replicas.wake();
    else backlog.trim(backlog.end);
  }

  /** Logs now and then that a command of our primary was run although it cannot be kept. */
  obeysInTrouble(): void {
    const now = this.node.host.monotonicMs();
    if (now - this.troubleToldAt <= TELL_TROUBLE_MS) return;
    this.troubleToldAt = now;
    this.node.log('warning', 'Replica is applying a command even though it is unable to write to disk.');
  }

  /** Begins to keep the stream, when the first replica asks for it. */
  openBacklog(): void {
    if (this.backlog !== null) return;
    this.history.renew();
    this.createBacklog();
    const { id, secondId } = this.history;
    this.node.log('notice', `Replication backlog created, my new replication IDs are '${id}' and '${secondId}'`);
  }

  private createBacklog(): void {
    this.backlog = new Backlog(this.node.config.replBacklogSize, this.history.offset, this.node.requestHandler.spares);
    this.onRoleChange();
  }

  private dropBacklog(): void {
    this.backlog = null;
    this.onRoleChange();
  }

  // ── roles ─────────────────────────────────────────────────────────────────

  follow(host: string, port: number, isHandover: boolean): void {
    const { node, primaryLink } = this;
    const wasPrimary = this.primary === null;
    this.primary = { host, port };
    primaryLink.isSynced = false;
    node.blocking.endAll();
    if (wasPrimary) {
      node.log('notice', SYNTHESIZED);
      primaryLink.canResume = true;
      primaryLink.standAtDatabase(0);
    }
    this.onRoleChange();
    node.server.oomScore.follow();
    if (this.mayConnect) primaryLink.step({ kind: 'Follow', host, port, isHandover });
  }

  /** Takes the role from the configuration file, before the data file is loaded. */
  takeRole(): void {
    const { replicaof } = this.node.config;
    if (replicaof === null) return;
    this.primary = replicaof;
    this.onRoleChange();
  }

  /** Connects to the primary, after our own file was loaded: what that lacks may be asked for. */
  begin(): void {
    this.mayConnect = true;
    if (this.primary !== null) this.primaryLink.step({ kind: 'Follow', ...this.primary, isHandover: false });
  }

  /** Makes this replica a primary; false if it is one already. */
  promote(): boolean {
    if (this.primary === null) return false;
    const { primaryLink } = this;
    this.primary = null;
    primaryLink.step({ kind: 'Leave' });
    primaryLink.forgetPlace();
    primaryLink.downAt = null;
    // A halted replica may hold part of a transaction, so no other server shares its history.
    if (primaryLink.halt === null) this.branch();
    else this.history.renew();
    primaryLink.halt = null;
    this.replicas.disconnectAll();
    this.replicas.noneSince = this.node.host.monotonicMs();
    this.node.dispatcher.propagation.forceSelect('stream');
    this.onRoleChange();
    this.node.server.oomScore.follow();
    this.node.storage.aof.restart(); // a sync that came to nothing may have ended it
    return true;
  }

  /** Takes the role that the cluster has decided. */
  roleChanged(primary: { readonly ip: string; readonly port: number } | null): void {
    if (primary === null) this.promote();
    else this.follow(primary.ip, primary.port, false);
  }

  private branch(): void {
    const { history, node } = this;
    history.branch();
    const { id, secondId, secondEnd } = history;
    const past = `Setting secondary replication ID to ${secondId}, valid up to offset: ${secondEnd}`;
    node.log('warning', `${past}. New replication ID is ${id}`);
  }

  /** Adapts all parts of the node that depend on its role. */
  private onRoleChange(): void {
    const { node } = this;
    node.dispatcher.propagation.setSink('stream', this.primary === null && this.backlog !== null ? this : null);
    node.followExpiry();
    this.keepDirective();
    node.writeGuard.review();
  }

  /** Keeps the directive `replicaof` up to date: CONFIG GET and REWRITE show the current primary, which this node
   *  follows after a restart. */
  private keepDirective(): void {
    const { config } = this.node;
    const directive = config.find('replicaof');
    const words = this.primary === null ? ['no', 'one'] : [this.primary.host, String(this.primary.port)];
    if (directive !== undefined) config.take(directive, words, { inFile: false });
  }

  // ── history ───────────────────────────────────────────────────────────────

  /**
   * Ends the old stream, since our data is about to be replaced by that of a primary: no replica can continue from it.
   */
  beginNewHistory(): void {
    this.primaryLink.forgetPlace();
    this.primaryLink.isSynced = false;
    this.replicas.disconnectAll();
    this.desk.abandon(); // a file of the old keys would take the place of the new ones
    this.dropBacklog();
  }

  /** Takes over the history of data that was loaded: it is this stream, up to this offset. */
  adoptHistory(id: string | null, offset: number): void {
    if (id === null) this.history.renew();
    else this.history.adopt(id, offset);
    this.createBacklog();
  }

  /** Continues the history after a partial sync was accepted. If it has a new id, our own replicas have to be told. */
  continueHistory(id: string | null): void {
    if (id !== null && this.history.continueAs(id)) {
      this.node.log('warning', `Master replication ID changed to ${id}`);
      this.replicas.disconnectAll();
    }
    if (this.backlog === null) this.createBacklog();
  }

  // ── through files ─────────────────────────────────────────────────────────

  /** The database a file has to name, so that the stream can go on behind it; null where there is no stream. */
  get savedDatabase(): number | null {
    if (this.primary === null) return this.backlog === null ? null : this.node.dispatcher.propagation.selectedDatabase;
    return this.primaryLink.canResume ? this.primaryLink.streamDatabase : null;
  }

  /** Takes over the place in a stream that the loaded file names: a replica continues there, and so may the replicas of
   *  a primary. */
  restore(aux: ReadonlyMap<string, string>): void {
    const id = aux.get('repl-id') ?? '';
    const offset = Number(aux.get('repl-offset') ?? -1);
    const database = Number(aux.get('repl-stream-db') ?? -1);
    const isSaid = id.length === ID_DIGITS && Number.isSafeInteger(offset) && offset >= 0;
    if (!isSaid || !(database >= 0 && database < this.node.engine.databaseCount) || this.backlog !== null) return;
    const { history, primaryLink, node } = this;
    if (node.isReplica) {
      history.adopt(id, offset);
      primaryLink.canResume = true;
      primaryLink.standAtDatabase(database);
      return;
    }
    history.secondId = id;
    history.secondEnd = offset + 1;
    history.offset = offset;
    this.replicas.noneSince = node.host.monotonicMs();
    this.createBacklog();
  }

  /** Tells replicas of an expired key that a primary drops while it loads its file: those that continue its stream have
   *  to drop it, too. */
  expiredWhileLoading(database: number, key: Uint8Array, aux: ReadonlyMap<string, string>): void {
    this.restore(aux);
    const { propagation } = this.node.dispatcher;
    if (this.backlog === null || propagation.sinkOf('stream') === null) return;
    propagation.removed(database, key, viewOf(key), 0, key.length, false);
    propagation.endDeletions();
  }

  // ── WAIT ──────────────────────────────────────────────────────────────────

  wait(client: Client, offset: number, replicas: number): void {
    this.waits.add(client, offset, replicas);
    this.requestAcks();
  }

  /** Asks replicas for their offsets, once for all clients that began to wait in this turn. */
  private requestAcks(): void {
    if (this.wantsAcks) return;
    this.wantsAcks = true;
    this.node.host.endOfIteration(() => {
      this.wantsAcks = false;
      this.askReplicas();
    });
  }

  /** Asks replicas for their offsets; not in a pause, in which our offset must stay as it is. */
  askReplicas(): void {
    if (this.primary === null && this.node.checks.pause === null)
      this.node.dispatcher.propagation.command('REPLCONF', 'GETACK', '*');
  }

  acked(): void {
    if (this.waits.size === 0) return;
    for (const { client, replicas } of this.waits.satisfied((offset) => this.replicas.countAcks(offset)))
      this.node.blocking.answer(client, (reply) => reply.integer(replicas));
  }

  // ── time ──────────────────────────────────────────────────────────────────

  forget(client: Client): void {
    this.waits.forget(client);
    this.desk.forget(client);
    this.replicas.forget(client);
  }

  /** Ten times a second; what follows is done once a second, or as often while our role is handed over. */
  tick(): void {
    const now = this.node.host.monotonicMs();
    const period = this.handover.isOn ? HANDOVER_TICK_MS : SECOND_MS;
    if (now - this.tickedAt < period - HANDOVER_TICK_MS / 2) return;
    this.tickedAt = now;
    this.handover.tick();
    this.primaryLink.step({ kind: 'Tick' });
    this.primaryLink.sendAck();
    this.primaryLink.showLife();
    if (this.seconds++ % this.node.config.replPingReplicaPeriod === 0) this.pingReplicas();
    this.replicas.tick(this.desk.isSpooling);
    this.freeUnusedBacklog(now);
    this.desk.review();
  }

  /** Sends pings, by which replicas can tell silence from a broken link. While our role is handed over, offsets stay as
   *  they are. */
  private pingReplicas(): void {
    const isPaused = this.node.checks.isPausedFor('failover');
    if (this.primary === null && this.replicas.size > 0 && !isPaused) this.node.dispatcher.propagation.command('PING');
  }

  /** Drops a backlog without replicas after its time. Without it our offset stands still while data changes, so the
   *  history ends with it. */
  private freeUnusedBacklog(now: number): void {
    const seconds = this.node.config.replBacklogTtl;
    if (this.backlog === null || this.primary !== null || this.replicas.size > 0 || seconds === 0) return;
    if (now - this.replicas.noneSince <= seconds * 1000) return;
    this.history.renew();
    this.dropBacklog();
    this.node.log('notice', `Replication backlog freed after ${seconds} seconds without connected replicas.`);
  }

  /** Facts about our data for the cluster. */
  get facts(): Omit<Replicated, 'kind'> {
    const { history, primaryLink } = this;
    const keysHeld = this.node.engine.size;
    if (this.primary === null) return { offset: history.offset, ageMs: 0, synced: true, keysHeld };
    const now = this.node.host.monotonicMs();
    const since = primaryLink.stream === null ? primaryLink.downAt : primaryLink.heardAt;
    return {
      offset: primaryLink.canResume ? history.offset : 0,
      ageMs: since === null ? Number.POSITIVE_INFINITY : now - since,
      synced: primaryLink.isSynced,
      keysHeld,
      ...(primaryLink.halt === null ? {} : { halt: primaryLink.halt }),
    };
  }
}
