/**
 * Runs the cluster core on a host: connects it to the bus links, the clock and nodes.conf.
 *
 *   bus link ──▶ PacketSplitter ──▶ decodePacket ──▶ Cluster.step ──▶ EffectRunner ──▶ nodes.conf, links, keys, log
 *   every 100 ms, CONFIG SET, CLUSTER … ──────────────────┤
 *   PUBLISH ──▶ MessageOutbox ────────────────────────────┘
 *
 * The core makes all protocol decisions. This layer only executes its effects, in order.
 */
import type { DurableInput } from '../../gossip/durable/protocol.js';
import { savedModeConflict } from '../config/durability.js';
import type { BusSwitch } from '../../commands/cluster/api.js';
import { decodeLightPacket, LIGHT_BIT, LIGHT_HEADER_SIZE } from '../../gossip/bus/light-packet.js';
import type { MessageBatch, PublishArguments } from '../../gossip/bus/message-batch.js';
import { MessageRun } from '../../gossip/bus/message-run.js';
import type { NodeDetails } from '../../gossip/node-details.js';
import { beginProbe, type Handoff, type Probe } from '../../gossip/slot-handoff.js';
import { type ByteLink, FileError, type Host, type LinkEvents } from '../../base/host.js';
import { Cluster } from '../../gossip/cluster.js';
import type { ClusterOptions } from '../../gossip/cluster-state.js';
import type { ResyncOffer } from '../../gossip/failover/rescue.js';
import { hasRestartFlag } from '../../gossip/members/restart.js';
import { isTickOverdue } from '../../gossip/members/stall.js';
import type { LinkId } from '../../gossip/node-table.js';
import { describeConfFault } from '../../gossip/nodes-conf.js';
import type { AdminCommand, AdminReply } from '../../gossip/operator/admin-command.js';
import { decodePacket, LastHeader, type Malformed, typeNumberOf } from '../../gossip/bus/packet-codec.js';
import { HEADER_SIZE, MESSAGES } from '../../gossip/bus/packet-layout.js';
import { describeBroken, PacketSplitter } from '../../gossip/bus/packet-splitter.js';
import type { Clocks, Effect, Event, Replicated } from '../../gossip/step.js';
import { clusterRulesOf } from '../../gossip/rules.js';
import type { Config } from '../config/config.js';
import { busPortOf, checkAnnounceIp, isAnnounceable, mainPortOf } from '../config/announced.js';
import { MessageOutbox } from './message-outbox.js';
import { NodesFile } from './nodes-file.js';
import { type ClusterHooks, EffectRunner, type Links } from './effect-runner.js';

/** The estimated memory usage of an idle link, in bytes. Clients use the same estimate. */
const LINK_BYTES = 2048;

/**
 * The two clocks do not begin a millisecond together, so their distance varies by less than this. Following
 * that variation would make the ping and pong times in CLUSTER NODES differ from one reply to the next.
 */
const CLOCK_STEP_MS = 2;

/** Valkey's value of the packet filter that matches every type. */
const DROP_ALL = -2;

export type OpenResult = { ok: true; membership: Membership } | { ok: false; log: readonly string[] };

/** The event handlers shared by all bus links. */
interface Listener {
  up(peer: PeerLink): void;
  bytes(peer: PeerLink, bytes: Uint8Array): void;
  down(peer: PeerLink, reason: string): void;
}

/**
 * A bus link and its packet splitter. The event handlers are methods instead of closures to save memory, because a
 * simulation of 500 nodes has half a million links.
 */
class PeerLink implements LinkEvents {
  readonly link: ByteLink;
  /** The module that has taken over the link, or null. Undefined until the first byte arrives. */
  diverted: LinkEvents | null | undefined;

  constructor(
    readonly id: LinkId,
    private readonly listener: Listener,
    readonly splitter: PacketSplitter,
    open: (events: LinkEvents) => ByteLink,
  ) {
    this.link = open(this);
  }

  onUp(): void {
    this.listener.up(this);
  }

  onBytes(bytes: Uint8Array): void {
    this.listener.bytes(this, bytes);
    this.diverted?.onBytes(bytes);
  }

  onDown(reason: string): void {
    this.listener.down(this, reason);
    this.diverted?.onDown(reason);
  }
}

export class Membership {
  /** Only a step changes the cluster's state, so what was derived from it holds while this count stays the same. */
  stepCount = 0;
  private readonly links = new Map<LinkId, PeerLink>();
  /** The port on which the bus listens. It does not change when CONFIG SET changes the client port. */
  readonly busPort: number;
  private readonly effectRunner: EffectRunner;
  private readonly lastHeader = new LastHeader();
  private readonly outbox: MessageOutbox;
  private accepted = 0;
  /** The wall clock minus the monotonic clock. */
  private wallOffsetMs = Number.POSITIVE_INFINITY;
  /** True if the reply to the last admin command must wait for an fsync. */
  private mustConfirm = false;
  /** The packet type set by DEBUG DROP-CLUSTER-PACKET-FILTER, -1 for none, or DROP_ALL. */
  droppedType = -1;
  readonly switches: Record<BusSwitch, boolean> = {
    skipsRandomPings: false,
    skipsReconnects: false,
    closesOnDrop: false,
  };
  /** The deadline for the next tick. Missing it means that the process stalled (gossip/members/stall.ts). */
  private lateAt = Number.POSITIVE_INFINITY;
  /**
   * Called with each event and its effects, before the effects run. The simulator uses this hook to check invariants.
   */
  onStep: ((event: Event, effects: readonly Effect[]) => void) | null = null;
  /** Lets a module take over an inbound link that does not carry bus packets (modules/shards/channel.ts). */
  divertLink: (firstByte: number, link: ByteLink) => LinkEvents | null = () => null;

  /** Returns true if published messages must wait, in which case it calls `send` later. */
  withholdsMessages: ((bytes: Uint8Array, send: () => void) => boolean) | null = null;

  private constructor(
    readonly cluster: Cluster,
    private readonly host: Host,
    private readonly config: Config,
    file: NodesFile,
    private readonly hooks: ClusterHooks,
  ) {
    this.outbox = new MessageOutbox(host, (batch, isLast) => this.sendMessages(batch, isLast));
    this.busPort = busPortOf(config);
    const links: Links = {
      connect: (id, ip, busPort) => this.connect(id, ip, busPort),
      close: (id) => this.close(id),
      linkOf: (id) => this.links.get(id)?.link ?? null,
    };
    this.effectRunner = new EffectRunner(host, config, file, hooks, links, () => cluster.saved(this.clocks));
    this.effectRunner.retriesSaves = () => config.durability === 'quorum' && !file.requiresLog(true);
  }

  /**
   * Locks and reads nodes.conf, then starts the cluster core. On failure, returns the error messages to log, worded as
   * in Redis.
   */
  static open(host: Host, config: Config, hooks: ClusterHooks): OpenResult {
    const path = config.clusterConfigFile;
    const locked = attempt(() => host.files.lock(path));
    if (locked instanceof FileError) return refuse(`Can't lock ${path}: ${locked.message}`);
    if (!locked) return refuse(alreadyUsed(path));
    const file = new NodesFile(host, path);
    // The log protects the votes, so a durable node waits for space or exits. Without `appendfsync always`, an exit
    // would cost the data, which is a greater risk than a torn file.
    file.requiresLog = (isLastTry) =>
      config.durability === 'quorum' && (!isLastTry || (config.appendonly && config.appendfsync === 'always'));
    const read = attempt(() => file.read());
    if (read instanceof FileError) return refuse(`Can't read the cluster state in ${path}: ${read.message}`);
    if (read !== null && !read.ok) {
      const where = `${path}, line ${read.line}: ${describeConfFault(read.fault)}`;
      return refuse("Can't start with a corrupted cluster config file.", where);
    }
    const conflict = read && savedModeConflict(config, read.saved);
    if (conflict) return refuse(conflict);
    const clocks = { nowMs: host.monotonicMs(), wallMs: host.wallMs() };
    const cluster = new Cluster(optionsOf(config, busPortOf(config)), read?.saved ?? null, () => host.random(), clocks);
    for (const line of read?.warnings ?? []) host.log.log('warning', line);
    if (!isAnnounceable(config))
      host.log.log('warning', `WARNING: cluster-announce-ip is ignored. ${checkAnnounceIp(config)}.`);
    const membership = new Membership(cluster, host, config, file, hooks);
    const [first] = membership.step({ kind: 'Start' });
    if (read !== null && first?.kind === 'Save') membership.finish(); // the core has corrected the file's content
    return { ok: true, membership };
  }

  get clocks(): Clocks {
    const nowMs = this.host.monotonicMs();
    const offsetMs = this.host.wallMs() - Math.floor(nowMs);
    if (Math.abs(offsetMs - this.wallOffsetMs) >= CLOCK_STEP_MS) this.wallOffsetMs = offsetMs;
    return { nowMs, wallMs: Math.floor(nowMs) + this.wallOffsetMs };
  }

  // ── ticks, admin commands, configuration ──────────────────────────────────

  /**
   * Runs an overdue tick. Called before a client command is executed, so that the node detects a stall before it
   * replies.
   */
  wakeIfLate(now: number): void {
    if (now > this.lateAt) this.tick();
  }

  /** Like `wakeIfLate`, for background work that changes keys. */
  noticeStall(): void {
    if (isTickOverdue(this.cluster.view, Math.floor(this.host.monotonicMs()))) this.step({ kind: 'Resumed' });
  }

  tick(): void {
    this.lateAt = this.host.monotonicMs() + this.config.clusterNodeTimeout / 2;
    const limit = this.config.clusterLinkSendbufLimit;
    if (limit > 0)
      for (const [link, { link: bytes }] of this.links)
        if (bytes.queuedBytes() > limit) this.step({ kind: 'LinkCongested', link, queuedBytes: bytes.queuedBytes() });
    this.step({ kind: 'Tick' });
    this.effectRunner.tick(this.config.clusterNodeTimeout / 2);
  }

  /** `inExec` is true in a transaction or script, whose commands share one save. */
  adminCommand(adminCommand: AdminCommand, inExec = false): AdminReply {
    // As in Redis, a transaction that deletes slots and adds them again does not take the cluster down in between.
    const isInterim = inExec && adminCommand.name === 'DELSLOTS';
    if (isInterim) this.host.endOfIteration(() => this.step({ kind: 'Resumed' }));
    const mayDefer = inExec || adminCommand.name === 'SETSLOT';
    const effects = this.step(
      { kind: 'AdminCommand', command: adminCommand, ...(isInterim && { isInterim }) },
      mayDefer,
    );
    this.mustConfirm = effects.some((effect) => 'durability' in effect && effect.durability === 'confirmed');
    if (adminCommand.name === 'SAVECONFIG' && this.config.clusterConfigSaveBehavior === 'best-effort') {
      this.syncNow(); // a failure does not stop the node, so the reply must report it
      const reason = this.effectRunner.saveError;
      if (reason !== null) return { ok: false, refusal: { why: 'save-failed', reason } };
    }
    for (const effect of effects) if (effect.kind === 'Reply') return effect.reply;
    throw new Error(`the cluster core did not reply to ${adminCommand.name}`);
  }

  /**
   * Returns true if the reply to the last admin command must wait for an fsync. `run` is then called after the fsync.
   */
  isConfirmedLater(run: () => void): boolean {
    if (!this.mustConfirm || this.effectRunner.isSynced) return false;
    this.effectRunner.whenSynced(run);
    return true;
  }

  /** Like `isConfirmedLater`, for a reply that cannot be postponed. */
  confirmBeforeReplies(): void {
    if (this.mustConfirm) this.effectRunner.syncBeforeReplies();
  }

  /** Fsyncs the pending cluster state changes synchronously, blocking the event loop. */
  syncNow(): void {
    this.effectRunner.syncNow();
  }

  /** The client may be a tool that has finished a resharding. It can also close during a step, so this one follows. */
  clientClosed(): void {
    if (this.cluster.view.importBurst.isOwed) this.host.endOfIteration(() => this.step({ kind: 'AnnounceImports' }));
  }

  /** Publishes a message to all nodes, or only to the nodes in our shard if `sharded` is true. */
  publish(args: PublishArguments, sharded: boolean): void {
    this.outbox.add(sharded ? 'PUBLISHSHARD' : 'PUBLISH', args);
  }

  /** Passes the published messages to the core now, so that its counters and the links' send queues include them. */
  flushMessages(): void {
    this.outbox.flush();
  }

  private sendMessages(batch: MessageBatch, isLast: boolean): void {
    if (this.withholdsMessages?.(batch.packets, () => this.step({ kind: 'Publish', batch }))) return;
    if (!isLast) for (const { id, link } of this.links.values()) if (id > 0) link.cork?.(); // the outbound links
    this.step({ kind: 'Publish', batch });
  }

  /** Reports the replication state to the core. Called before each tick, on a write pause and before a load. */
  replicated(facts: Omit<Replicated, 'kind'>, announcesFirstOffset: boolean): void {
    const { role, replOffset } = this.cluster.view.table.me;
    const isFirstOffset = role === 'replica' && replOffset === 0 && facts.offset > 0;
    this.step({ kind: 'Replicated', ...facts });
    if (announcesFirstOffset && isFirstOffset) this.step({ kind: 'AnnounceOffset' });
  }

  /**
   * Asks the core whether a full sync may replace our data. Called as soon as the replica knows whether the snapshot
   * contains any keys.
   */
  mayResync(offer: ResyncOffer): boolean {
    if (this.cluster.view.durable !== null) return true; // decided before the transfer
    const effects = this.step({ kind: 'ResyncOffered', offer });
    return effects.some((effect) => effect.kind === 'Resync' && effect.verdict.may);
  }

  /**
   * Checks over the cluster bus that our primary is still at the address that replication uses. On success, the
   * `primaryVerified` hook is called.
   */
  verifyPrimary(): void {
    this.step({ kind: 'VerifyPrimary' });
  }

  /** Reports which slots have keys after data was loaded from disk. */
  loaded(populatedSlots: readonly number[]): void {
    this.step({ kind: 'Loaded', populatedSlots });
  }

  /** Runs a step of an atomic slot migration. Returns the probe that the step has sent. */
  handoff(handoff: Handoff): Probe {
    const probe = beginProbe(this.cluster.view);
    this.step({ kind: 'Handoff', handoff });
    return probe;
  }

  durable(input: DurableInput): void {
    this.step({ kind: 'Durable', input });
  }

  reconfigure(): void {
    this.step({ kind: 'Configured', options: { ...optionsOf(this.config, this.busPort), ...this.switches } });
  }

  /** Implements CONFIG RESETSTAT. Redis keeps the counters of CLUSTER INFO. */
  resetStatistics(): void {
    if (clusterRulesOf(this.config.profile).extendedInfo) this.step({ kind: 'ResetStatistics' });
  }

  /** Writes pending changes to nodes.conf synchronously, as at shutdown. */
  finish(): void {
    this.effectRunner.finish();
  }

  /** Returns the number of bytes in a link's send queue. */
  queuedBytes(link: LinkId): number {
    return this.links.get(link)?.link.queuedBytes() ?? 0;
  }

  /** The estimated memory usage of all links in bytes, including their send queues. */
  get linkBytes(): number {
    let sum = this.outbox.queuedBytes + this.effectRunner.heldBytes;
    for (const { link, splitter } of this.links.values()) sum += LINK_BYTES + link.queuedBytes() + splitter.heldBytes;
    return sum;
  }

  /** Passes an event to the core and runs the resulting effects. */
  private step(event: Event, mayDefer = false): readonly Effect[] {
    this.outbox.flush();
    const { clocks } = this;
    if (isTickOverdue(this.cluster.view, Math.floor(clocks.nowMs))) this.hooks.stalled();
    this.stepCount++;
    const effects = this.cluster.step(event, clocks, mayDefer);
    this.onStep?.(event, effects);
    this.effectRunner.run(effects);
    return effects;
  }

  get linkCount(): number {
    return this.links.size;
  }

  // ── links ─────────────────────────────────────────────────────────────────

  /** Accepts a link that a peer opened to our bus port. */
  accept(link: ByteLink): LinkEvents {
    const id = -++this.accepted;
    const peer = new PeerLink(id, this.listener, this.newSplitter(), () => link);
    this.links.set(id, peer);
    this.step({ kind: 'LinkAccepted', link: id, remoteIp: link.remoteHost, localIp: link.localHost });
    return peer;
  }

  private connect(id: LinkId, ip: string, busPort: number): void {
    const open = (events: LinkEvents): ByteLink => this.openLink(ip, busPort, events);
    this.links.set(id, new PeerLink(id, this.listener, this.newSplitter(), open));
  }

  openLink(ip: string, busPort: number, events: LinkEvents): ByteLink {
    const from = this.config.bindSourceAddr;
    const isSecure = this.config.tlsCluster;
    const address = { host: ip, port: busPort, isSecure, ...(from === '' ? {} : { from }) };
    return this.host.connect(address, events);
  }

  private newSplitter(): PacketSplitter {
    return new PacketSplitter(clusterRulesOf(this.config.profile).lightHeaders);
  }

  private readonly listener: Listener = {
    up: ({ id }) => this.links.has(id) && this.step({ kind: 'LinkUp', link: id }),
    bytes: (peer, bytes) => this.links.has(peer.id) && this.onBytes(peer, bytes),
    down: ({ id }, reason) => this.links.delete(id) && this.step({ kind: 'LinkDown', link: id, reason }),
  };

  private onBytes(peer: PeerLink, bytes: Uint8Array): void {
    if (peer.diverted === undefined && peer.id < 0) peer.diverted = this.divertLink(bytes[0]!, peer.link);
    if (peer.diverted) return this.listener.down(peer, 'taken over by a module');
    if (peer.id < 0 && this.cluster.peerOf(peer.id) !== null) peer.splitter.trust();
    const packets = peer.splitter.push(bytes);
    for (let next = 0; next < packets.length; ) {
      const packet = packets[next++]!;
      const dropsAll = this.droppedType === DROP_ALL && clusterRulesOf(this.config.profile).busSwitches;
      if (dropsAll || (typeNumberOf(packet) & ~LIGHT_BIT) === this.droppedType) {
        this.host.log.log('warning', 'DEBUG DROP-CLUSTER-PACKET-FILTER discarded a packet');
        this.countDiscarded(packet);
        if (this.switches.closesOnDrop) return peer.link.close();
        continue;
      }
      const isLight = (typeNumberOf(packet) & LIGHT_BIT) !== 0;
      const effects = isLight ? this.onLightPacket(peer, packet) : this.onPacket(peer, packet);
      if (!this.links.has(peer.id)) return;
      const published = effects.find((effect) => effect.kind === 'Published');
      if (published === undefined || next === packets.length) continue;
      const run = new MessageRun(packet, isLight ? LIGHT_HEADER_SIZE : HEADER_SIZE);
      next += this.deliverRun(run, packets, next, published.sharded);
    }
    if (peer.splitter.broken === null) return;
    this.host.log.log('warning', describeBroken(peer.splitter.broken));
    peer.link.close();
  }

  private onPacket({ id, splitter }: PeerLink, bytes: Uint8Array): readonly Effect[] {
    const decoded = decodePacket(bytes, this.lastHeader);
    if (!decoded.ok) return this.onMalformed(id, bytes, decoded.malformed);
    if (this.cluster.node(decoded.packet.sender.senderId) !== null) splitter.trust();
    const { packet } = decoded;
    const local = packet.type === 'PING' && hasRestartFlag(packet.sender) ? this.hooks.localState() : undefined;
    return this.step({ kind: 'Received', link: id, packet, byteCount: bytes.length, local });
  }

  private onLightPacket({ id }: PeerLink, bytes: Uint8Array): readonly Effect[] {
    const packet = decodeLightPacket(bytes);
    if ('why' in packet) return this.onMalformed(id, bytes, packet);
    return this.step({ kind: 'ReceivedLight', link: id, packet, byteCount: bytes.length });
  }

  /** Delivers the packets from index `from` on that belong to the run, and returns their number. */
  private deliverRun(run: MessageRun, packets: readonly Uint8Array[], from: number, sharded: boolean): number {
    const { hooks } = this;
    const isWanted = hooks.hasSubscribers(sharded);
    let count = 0;
    let byteCount = 0;
    for (; from + count < packets.length; count++) {
      const packet = packets[from + count]!;
      if (!run.includes(packet)) break;
      byteCount += packet.length;
      if (isWanted) hooks.published(run.channelOf(packet), run.messageOf(packet), sharded);
    }
    if (count > 0) this.step({ kind: 'ReceivedRun', type: sharded ? 'PUBLISHSHARD' : 'PUBLISH', count, byteCount });
    return count;
  }

  private onMalformed(link: LinkId, packet: Uint8Array, malformed: Malformed): readonly Effect[] {
    this.countDiscarded(packet);
    return this.step({ kind: 'ReceivedMalformed', link, malformed });
  }

  private countDiscarded(packet: Uint8Array): void {
    const type = MESSAGES[typeNumberOf(packet) & ~LIGHT_BIT]?.[0];
    if (type !== undefined && this.config.profile.shardIds)
      this.step({ kind: 'Discarded', type, byteCount: packet.length });
  }

  /** Simulates a network failure by closing a link. The core receives a LinkDown event. */
  cut(id: LinkId): void {
    this.links.get(id)?.link.close();
  }

  /** Closes a link that the core has already dropped, without a LinkDown event. */
  private close(id: LinkId): void {
    const peer = this.links.get(id);
    this.links.delete(id);
    peer?.link.close();
  }
}

function attempt<T>(action: () => T): T | FileError {
  try {
    return action();
  } catch (error) {
    if (error instanceof FileError) return error;
    throw error;
  }
}

function refuse(...log: string[]): OpenResult {
  return { ok: false, log };
}

function alreadyUsed(path: string): string {
  return `Another running node has locked ${path}. Give each node its own dir or cluster-config-file.`;
}

/**
 * Returns the ports to announce to other nodes. The cluster-announce-* directives override the listening ports, for
 * nodes behind a proxy or in a container.
 */
function announcedPorts(config: Config, ownBusPort: number): Pick<ClusterOptions, 'port' | 'plainPort' | 'busPort'> {
  const { tlsCluster, clusterAnnouncePort, clusterAnnounceTlsPort } = config;
  const busPort = config.clusterAnnounceBusPort || ownBusPort;
  if (config.profile.shardIds) {
    const tcpPort = clusterAnnouncePort || config.port;
    const tlsPort = clusterAnnounceTlsPort || config.tlsPort;
    return tlsCluster ? { port: tlsPort, plainPort: tcpPort, busPort } : { port: tcpPort, plainPort: tlsPort, busPort };
  }
  if (tlsCluster && clusterAnnounceTlsPort !== 0)
    return { port: clusterAnnounceTlsPort, plainPort: clusterAnnouncePort, busPort };
  return { port: clusterAnnouncePort || mainPortOf(config), plainPort: tlsCluster ? config.port : 0, busPort };
}

/** Returns the details that are configured and that the profile announces. */
function detailsOf(config: Config): NodeDetails {
  const { shardIds } = config.profile;
  const { clientDetails } = clusterRulesOf(config.profile);
  const details: Required<NodeDetails> = {
    nodename: shardIds ? config.clusterAnnounceHumanNodename : '',
    clientIpv4: clientDetails ? config.clusterAnnounceClientIpv4 : '',
    clientIpv6: clientDetails ? config.clusterAnnounceClientIpv6 : '',
    clientPort: clientDetails ? config.clusterAnnounceClientPort : 0,
    clientTlsPort: clientDetails ? config.clusterAnnounceClientTlsPort : 0,
    availabilityZone: clientDetails ? config.availabilityZone : '',
  };
  return Object.fromEntries(Object.entries(details).filter(([, value]) => value));
}

function optionsOf(config: Config, ownBusPort: number): ClusterOptions {
  return {
    profile: config.profile,
    isDurable: config.durability === 'quorum',
    ...announcedPorts(config, ownBusPort),
    announceIp: isAnnounceable(config) ? config.clusterAnnounceIp : '',
    hostname: config.clusterAnnounceHostname,
    details: detailsOf(config),
    pingIntervalMs: config.clusterPingInterval,
    gossipPercent: config.clusterMessageGossipPerc,
    usesTls: config.tlsCluster,
    forgottenForMs: config.clusterBlacklistTtl * 1000,
    manualFailoverTimeoutMs: config.clusterManualFailoverTimeout,
    nodeTimeoutMs: config.clusterNodeTimeout,
    requireFullCoverage: config.clusterRequireFullCoverage,
    allowReplicaMigration: config.clusterAllowReplicaMigration,
    noFailover: config.clusterReplicaNoFailover,
    replicaValidityFactor: config.clusterReplicaValidityFactor,
    replicaPingPeriodMs: config.replPingReplicaPeriod * 1000,
    migrationBarrier: config.clusterMigrationBarrier,
  };
}
