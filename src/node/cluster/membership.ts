/**
 * This node's part in a cluster, on a host: the pure core with its links, its clock and its file.
 *
 *   bus link ──▶ PacketSplitter ──▶ decodePacket ──▶ Cluster.step ──▶ Performer ──▶ nodes.conf, links, keys, log
 *   every 100 ms, CONFIG SET, CLUSTER … ──────────────────┘
 *
 * All that the core decides is done in its order, and nothing else is.
 */
import { type ByteLink, FileError, type Host, type LinkEvents } from '../../base/host.js';
import { Cluster } from '../../gossip/cluster.js';
import type { ClusterOptions } from '../../gossip/cluster-state.js';
import type { ResyncOffer } from '../../gossip/failover/rescue.js';
import type { LinkId } from '../../gossip/node-table.js';
import { describeConfFault } from '../../gossip/nodes-conf.js';
import type { Order, OrderAnswer } from '../../gossip/operator/order.js';
import { decodePacket, LastHeader, typeNumberOf } from '../../gossip/bus/packet-codec.js';
import { describeBroken, PacketSplitter } from '../../gossip/bus/packet-splitter.js';
import type { Clocks, Effect, Event, Replicated } from '../../gossip/turn.js';
import type { Config } from '../config/config.js';
import { busPortOf, checkAnnounceIp, isAnnounceable, mainPortOf } from '../config/announced.js';
import { NodesFile } from './nodes-file.js';
import { type ClusterHooks, EffectRunner } from './effect-runner.js';

/** Memory of a link with nothing in it: as much as that of a client. */
const LINK_BYTES = 2048;

export type Opening = { ok: true; membership: Membership } | { ok: false; log: readonly string[] };

/** The receiver of all that happens on links. */
interface Listener {
  up(peer: PeerLink): void;
  bytes(peer: PeerLink, bytes: Uint8Array): void;
  down(peer: PeerLink, reason: string): void;
}

/** A link with what has come of its next packet. It has no closures: 500 simulated nodes have half a million links. */
class PeerLink implements LinkEvents {
  readonly splitter = new PacketSplitter();
  readonly link: ByteLink;

  constructor(
    readonly id: LinkId,
    private readonly listener: Listener,
    open: (events: LinkEvents) => ByteLink,
  ) {
    this.link = open(this);
  }

  onUp(): void {
    this.listener.up(this);
  }

  onBytes(bytes: Uint8Array): void {
    this.listener.bytes(this, bytes);
  }

  onDown(reason: string): void {
    this.listener.down(this, reason);
  }
}

export class Membership {
  private readonly links = new Map<LinkId, PeerLink>();
  /** The port on which the bus listens. It stays when CONFIG SET changes the client port. */
  readonly busPort: number;
  private readonly effectRunner: EffectRunner;
  private readonly lastHeader = new LastHeader();
  private accepted = 0;
  /** True if the last order was one that Redis answers only after a sync. */
  private mustConfirm = false;
  /** DEBUG DROP-CLUSTER-PACKET-FILTER; -1: none. */
  droppedType = -1;
  /** Time by which a tick must come: otherwise the process was stopped, or too busy (gossip/members/stall.ts). */
  private lateAt = Number.POSITIVE_INFINITY;
  /** Sees each step with its effects, before they are done: the simulator proves rules with it. */
  witness: ((event: Event, effects: readonly Effect[]) => void) | null = null;

  private constructor(
    readonly cluster: Cluster,
    private readonly host: Host,
    private readonly config: Config,
    file: NodesFile,
    hooks: ClusterHooks,
  ) {
    this.busPort = busPortOf(config);
    this.effectRunner = new EffectRunner(host, file, hooks, {
      connect: (id, ip, busPort) => this.connect(id, ip, busPort),
      close: (id) => this.close(id),
      linkOf: (id) => this.links.get(id)?.link ?? null,
    });
  }

  /** Takes the lock of nodes.conf, reads it, and begins. Refusals in redis' words. */
  static open(host: Host, config: Config, hooks: ClusterHooks): Opening {
    const path = config.clusterConfigFile;
    const locked = attempt(() => host.files.lock(path));
    if (locked instanceof FileError) return refuse(`Can't open ${path} in order to acquire a lock: ${locked.message}`);
    if (!locked) return refuse(alreadyUsed(path));
    const file = new NodesFile(host, path);
    const read = attempt(() => file.read());
    if (read instanceof FileError) return refuse(`Loading the cluster node config from ${path}: ${read.message}`);
    if (read !== null && !read.ok) {
      const where = `${path}, line ${read.line}: ${describeConfFault(read.fault)}`;
      return refuse('Unrecoverable error: corrupted cluster config file.', where);
    }
    const clocks = { nowMs: host.monotonicMs(), wallMs: host.wallMs() };
    const cluster = new Cluster(optionsOf(config, busPortOf(config)), read?.saved ?? null, () => host.random(), clocks);
    for (const line of read?.warnings ?? []) host.log.log('warning', line);
    if (!isAnnounceable(config.clusterAnnounceIp))
      host.log.log('warning', `WARNING: cluster-announce-ip is ignored. ${checkAnnounceIp(config.clusterAnnounceIp)}.`);
    const membership = new Membership(cluster, host, config, file, hooks);
    membership.step({ kind: 'Start' });
    return { ok: true, membership };
  }

  get clocks(): Clocks {
    return { nowMs: this.host.monotonicMs(), wallMs: this.host.wallMs() };
  }

  // ── time, orders, configuration ───────────────────────────────────────────

  /** Called before a client is served: a node that stood still must know it before it answers. */
  wakeIfLate(now: number): void {
    if (now > this.lateAt) this.tick();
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

  order(order: Order): OrderAnswer {
    const effects = this.step({ kind: 'Order', order });
    this.mustConfirm = effects.some((effect) => effect.kind === 'Save' && effect.care === 'confirmed');
    for (const effect of effects) if (effect.kind === 'Answer') return effect.answer;
    throw new Error(`the order ${order.name} was not answered`);
  }

  /** Whether the last order is to be answered only when it is on disk; `run` is called then. */
  isConfirmedLater(run: () => void): boolean {
    if (!this.mustConfirm || this.effectRunner.isKept) return false;
    this.effectRunner.whenKept(run);
    return true;
  }

  /** Waits for the disk at once. */
  keepNow(): void {
    this.effectRunner.keepNow();
  }

  /** Publishes a message to all nodes, or to those of our shard. */
  publish(channel: Uint8Array, message: Uint8Array, sharded: boolean): void {
    this.step({ kind: 'Publish', channel, message, sharded });
  }

  /** Tells the cluster what replication knows: before each tick, and as soon as writers are paused. */
  replicated(facts: Omit<Replicated, 'kind'>): void {
    this.step({ kind: 'Replicated', ...facts });
  }

  /** Decides whether a full sync may replace our data. Asked when it is known whether any key comes with it. */
  mayResync(offer: ResyncOffer): boolean {
    const effects = this.step({ kind: 'ResyncOffered', offer });
    return effects.some((effect) => effect.kind === 'Resync' && effect.verdict.may);
  }

  /** Asks the primary to prove over the bus that it still has its address. `primaryVerified` reports success. */
  verifyPrimary(): void {
    this.step({ kind: 'VerifyPrimary' });
  }

  /** Tells the core that data was read from files, and which slots have keys. */
  loaded(populatedSlots: readonly number[]): void {
    this.step({ kind: 'Loaded', populatedSlots });
  }

  reconfigure(): void {
    this.step({ kind: 'Configured', options: optionsOf(this.config, this.busPort) });
  }

  /** Saves what is not saved yet: at the end of the process. */
  finish(): void {
    this.effectRunner.finish();
  }

  /** Bytes that wait to be sent over a link. */
  queuedBytes(link: LinkId): number {
    return this.links.get(link)?.link.queuedBytes() ?? 0;
  }

  /** Memory of all links, with what waits in them. */
  get linkBytes(): number {
    let sum = 0;
    for (const { link } of this.links.values()) sum += LINK_BYTES + link.queuedBytes();
    return sum;
  }

  /** Gives the core an event. The effects are done when it returns. */
  private step(event: Event): readonly Effect[] {
    const effects = this.cluster.step(event, this.clocks);
    this.witness?.(event, effects);
    this.effectRunner.perform(effects);
    return effects;
  }

  get linkCount(): number {
    return this.links.size;
  }

  // ── links ─────────────────────────────────────────────────────────────────

  /** Accepts a link that a peer opened to our bus port. */
  accept(link: ByteLink): LinkEvents {
    const id = -++this.accepted;
    const peer = new PeerLink(id, this.listener, () => link);
    this.links.set(id, peer);
    this.step({ kind: 'LinkAccepted', link: id, remoteIp: link.remoteHost, localIp: link.localHost });
    return peer;
  }

  private connect(id: LinkId, ip: string, busPort: number): void {
    const from = this.config.bindSourceAddr;
    const isSecure = this.config.tlsCluster;
    const address = { host: ip, port: busPort, isSecure, ...(from === '' ? {} : { from }) };
    this.links.set(id, new PeerLink(id, this.listener, (events) => this.host.connect(address, events)));
  }

  private readonly listener: Listener = {
    up: ({ id }) => this.links.has(id) && this.step({ kind: 'LinkUp', link: id }),
    bytes: (peer, bytes) => this.links.has(peer.id) && this.onBytes(peer, bytes),
    down: ({ id }, reason) => this.links.delete(id) && this.step({ kind: 'LinkDown', link: id, reason }),
  };

  private onBytes(peer: PeerLink, bytes: Uint8Array): void {
    const { id } = peer;
    for (const packet of peer.splitter.push(bytes)) {
      if (this.droppedType >= 0 && typeNumberOf(packet) === this.droppedType) {
        this.host.log.log('warning', 'Dropping packet that matches debug drop filter');
        continue;
      }
      const decoded = decodePacket(packet, this.lastHeader);
      if (!decoded.ok) {
        this.step({ kind: 'ReceivedMalformed', link: id, malformed: decoded.malformed });
        continue;
      }
      if (this.cluster.node(decoded.packet.sender.senderId) !== null) peer.splitter.trust();
      this.step({ kind: 'Received', link: id, packet: decoded.packet, byteCount: packet.length });
      if (!this.links.has(id)) return;
    }
    if (peer.splitter.broken === null) return;
    this.host.log.log('warning', describeBroken(peer.splitter.broken));
    peer.link.close();
  }

  /** Closes a link as if the network had. */
  cut(id: LinkId): void {
    this.links.get(id)?.link.close();
  }

  /** Closes a link that the core has forgotten already: it gets no more events of it. */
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

function refuse(...log: string[]): Opening {
  return { ok: false, log };
}

function alreadyUsed(path: string): string {
  return (
    `Sorry, the cluster configuration file ${path} is already used by a different Redis Cluster node. ` +
    'Please make sure that different nodes use different cluster configuration files.'
  );
}

/** The ports that others are told, which are those of a proxy or a container where they were given. */
function announcedPorts(config: Config, ownBusPort: number): Pick<ClusterOptions, 'port' | 'plainPort' | 'busPort'> {
  const { tlsCluster, clusterAnnouncePort, clusterAnnounceTlsPort } = config;
  const busPort = config.clusterAnnounceBusPort || ownBusPort;
  if (tlsCluster && clusterAnnounceTlsPort !== 0)
    return { port: clusterAnnounceTlsPort, plainPort: clusterAnnouncePort, busPort };
  return { port: clusterAnnouncePort || mainPortOf(config), plainPort: tlsCluster ? config.port : 0, busPort };
}

function optionsOf(config: Config, ownBusPort: number): ClusterOptions {
  return {
    ...announcedPorts(config, ownBusPort),
    announceIp: isAnnounceable(config.clusterAnnounceIp) ? config.clusterAnnounceIp : '',
    hostname: config.clusterAnnounceHostname,
    nodeTimeoutMs: config.clusterNodeTimeout,
    requireFullCoverage: config.clusterRequireFullCoverage,
    allowReplicaMigration: config.clusterAllowReplicaMigration,
    noFailover: config.clusterReplicaNoFailover,
    replicaValidityFactor: config.clusterReplicaValidityFactor,
    replicaPingPeriodMs: config.replPingReplicaPeriod * 1000,
    migrationBarrier: config.clusterMigrationBarrier,
  };
}
