/**
 * The state that one node keeps about its cluster (Redis' `clusterState`). Every part of the core reads and writes it.
 *
 *   cluster.ts ──▶ heartbeat · process-heartbeat · members/ · failover/ · operator/ ──▶ ClusterState
 *                  each a few functions of (state, …, ctx)                              NodeTable, SlotMap, SlotMoves
 *
 * This file has the data and the queries on it, but no protocol rules. A "voter" is a primary that serves at least one
 * slot: only voters count towards a quorum.
 */

import type { Decisions } from './decisions.js';
import type { DurableState } from './durable/state.js';
import { NO_DETAILS, type NodeDetails } from './node-details.js';
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import { SlotMap } from '../slots/slot-map.js';
import type { SlotRange } from '../slots/slot-set.js';
import { SlotMoves } from '../slots/slot-moves.js';
import { clearSlot } from '../slots/slot-set.js';
import type { DataKind, Election, ReplicationHalt } from './failover/election.js';
import type { ImportBurst } from './import-claims.js';
import type { ClusterHealth, Doubt } from './members/coverage.js';
import type { BusAddress, LinkId, Millis, Node, NodeId } from './node-table.js';
import { NEVER, NodeTable, newNode } from './node-table.js';
import { MESSAGES, type MessageName } from './bus/packet-layout.js';
import type { VoteVerdict } from './failover/vote.js';
import { type ClusterRules, clusterRulesOf } from './rules.js';
import { type Wording, wordingOf } from './text/wording.js';

/** The configuration that the core uses. CONFIG SET replaces it through the `Configured` event. */
export interface ClusterOptions {
  port: number; // the announced port; the TLS port with `tls-cluster yes`
  plainPort: number; // the other client port; see BusAddress
  busPort: number;
  announceIp: string; // '' = learn the address from inbound connections
  hostname: string; // '' = none
  details?: NodeDetails;
  usesTls?: boolean; // tls-cluster
  forgottenForMs?: Millis; // cluster-blacklist-ttl
  manualFailoverTimeoutMs?: Millis;
  pingIntervalMs?: Millis; // cluster-ping-interval; 0 = half the node timeout
  gossipPercent?: number; // cluster-message-gossip-perc
  skipsRandomPings?: boolean; // DEBUG DISABLE-CLUSTER-RANDOM-PING
  skipsReconnects?: boolean; // DEBUG DISABLE-CLUSTER-RECONNECTION
  nodeTimeoutMs: Millis;
  requireFullCoverage: boolean;
  allowReplicaMigration: boolean;
  noFailover: boolean; // cluster-replica-no-failover
  replicaValidityFactor: number; // 0 disables the replica data age check
  replicaPingPeriodMs: Millis;
  migrationBarrier: number; // replicas that a primary must keep after a replica migration
  isDurable?: boolean; // durability quorum
  profile?: Profile; // default: redis-7.0
}

/** The body of an UPDATE message. */
export interface SlotUpdate {
  readonly nodeId: NodeId;
  readonly configEpoch: number;
  readonly slots: Uint8Array;
}

export interface LinkRecord {
  readonly id: LinkId;
  readonly inbound: boolean;
  node: Node | null; // for an inbound link: null until a known node sends a packet on it
  up: boolean;
  /** The sender of the last full header. It may become known through another link, and then send light packets. */
  senderId?: string;
  /** True once the peer has offered the light header on this link. */
  readsLight?: boolean;
  remoteIp: string;
  localIp: string;
  /** For CLUSTER LINKS, in Unix time. Converting a monotonic time would give a slightly different value each time. */
  createdMs: Millis;
}

/** A MEET whose handshake has not completed on this node. See members/meetings.ts. */
export interface Meeting {
  id: NodeId | null; // null until the target of our own MEET has sent a PING
  address: BusAddress;
  triedAt: Millis; // when the latest handshake began
  isDue: boolean; // another attempt should follow if that one fails
}

/** The state of a manual failover. See failover/manual-failover.ts. */
export interface ManualFailover {
  endsAt: Millis;
  by: NodeId | null; // on the primary: the replica that sent MFSTART
  paused: boolean; // on the primary: writes are paused and the replication offset is final
  primaryOffset: number | null; // on the replica: the offset to reach before the election
  agreed: boolean; // on the replica: the election may start (Redis' `mf_can_start`)
}

export interface VoteRecord {
  readonly verdict: VoteVerdict;
  readonly epoch: number; // the epoch of the request
  readonly at: Millis;
}

/**
 * Tracks whether a promoted replica is known to have its shard's data. `taken`: it was in sync with the old primary
 * when promoted. `seen`: it has also held keys since the promotion. `none`: it has joined the shard and never synced.
 */
export type Inheritance = 'none' | 'unproven' | 'taken' | 'seen';

/** How this node replaced its primary. Only CLUSTER EXPLAIN reads it. */
export interface Promotion {
  readonly cause: 'failure' | 'manual' | 'rescue' | 'takeover';
  readonly replaced: NodeId;
  readonly epoch: number;
  readonly votes: readonly NodeId[];
  readonly quorum: number;
  readonly at: Millis;
}

/** The state of an election that replaces a primary that restarted without its data. See failover/rescue.ts. */
export interface Rescue {
  readonly since: Millis;
  readonly keysHeld: number;
  /** The last time at which our data was known to be up to date. */
  readonly dataAt: Millis;
}

/** A period in which this process did not run. See members/stall.ts. */
export interface Stall {
  readonly at: Millis; // when the stall ended
  readonly gapMs: Millis;
  readonly epoch: number; // our current epoch at that time
  /**
   * For each node, the number of outstanding PONGs for pings sent before the stall ended. These PONGs may be outdated,
   * so they do not confirm that this node is still a primary.
   */
  readonly stalePongs: Map<NodeId, number>;
  readonly heard: Set<NodeId>;
  /** When a majority had replied. The record outlasts that moment only if the epoch has changed. */
  majorityAt: Millis | null;
}

/**
 * A failure report is valid for this many node timeouts. Two nodes exchange at least eight heartbeats in that time, so
 * the reports of a majority overlap. With a longer period, stale reports could get a healthy node marked FAIL.
 */
const FAIL_REPORT_VALIDITY = 2;

export class ClusterState {
  readonly table: NodeTable;
  readonly slots: SlotMap<NodeId>;
  readonly moves = new SlotMoves<NodeId>();
  /**
   * Slots that no node claims any more. Each stays assigned to its last owner, so clients are still redirected there.
   * Any node that claims such a slot wins it, and our UPDATE messages omit these slots.
   */
  readonly abandoned = new Set<number>();
  /** The source of each recently imported slot, and when it answered a ping afterwards. See recent-imports.ts. */
  readonly imported = new Map<number, { readonly sourceId: NodeId; answeredAt: Millis | null }>();
  readonly importBurst: ImportBurst = { count: 0, isShared: false, isOwed: false };
  /** The newest UPDATE about each node that a restarted primary holds back. See recent-imports.ts. */
  readonly heldUpdates = new Map<NodeId, SlotUpdate>();
  /**
   * Maps a slot that we are importing to the node that claims it with a higher config epoch than the current owner's.
   * The slot counts as covered, although only CLUSTER SETSLOT can change its owner.
   */
  readonly successors = new Map<number, NodeId>();
  /**
   * On a replica: when its primary lost each slot to another shard, until the deletion of the slot's keys has been
   * replicated. See lost-slots.ts.
   */
  readonly undeletedSlots = new Map<number, Millis>();
  /**
   * On a replica: the imported slots that a replicated SETSLOT NODE has given to its primary, which has not claimed
   * them yet. The primary runs the command last. Until then the source's claim can take them back, without their keys.
   * See lost-slots.ts.
   */
  readonly unclaimedImports = new Set<number>();
  /** The probe that began when this node yielded to its replica. See `endYield` in slot-handoff.ts. */
  yieldProbe: ReadonlyMap<NodeId, number> | null = null;
  readonly links = new Map<LinkId, LinkRecord>();
  /** Maps each node removed by CLUSTER FORGET to the time at which gossip may add it again. */
  readonly forgotten = new Map<NodeId, Millis>();
  meetings: Meeting[] = [];
  /** The time of the latest CLUSTER RESET. */
  resetAt: Millis = NEVER;

  /** Null unless `durability quorum` is set. Its shard records then decide roles and slots. */
  durable: DurableState | null = null;
  /** Empty, except in an exercise. */
  decisions: Decisions = {};

  currentEpoch = 0; // the highest epoch seen: the cluster's logical clock
  lastVoteEpoch = 0;
  health: ClusterHealth = { state: 'fail', why: 'not-judged-yet' };
  /** While this is set, the node must hold the commands that it would refuse if the cluster were down. */
  doubt: Doubt | null = null;
  healthIsStale = true;
  startedAt: Millis | null = null; // first tick; NEVER for a new node, which skips the startup delay
  /** As of the latest Replicated event. */
  holdsKeys = false;
  inMinorityAt: Millis = NEVER;
  tickCount = 0;
  linksOpened = 0;
  linksOverLimit = 0; // links closed for exceeding cluster-link-sendbuf-limit
  readonly sentCounts = new Array<number>(MESSAGES.length).fill(0);
  readonly receivedCounts = new Array<number>(MESSAGES.length).fill(0);
  /** Bytes by message type, like the packet counts above. */
  readonly sentBytes = new Array<number>(MESSAGES.length).fill(0);
  readonly receivedBytes = new Array<number>(MESSAGES.length).fill(0);
  /** The password of `AUTH "internal connection"`, or null if the profile has none. */
  secret: string | null = null;

  /**
   * The primary that this node is currently configured to replicate from. Null if this node is a primary or does not
   * know its primary's address yet.
   */
  following: { id: NodeId; ip: string; port: number } | null = null;
  /**
   * Set while a VerifyPrimary request is pending. `link` is our link to the primary, and `stalePongs` is the number of
   * earlier pings on that link that are still unanswered.
   */
  primaryCheck: { link: LinkId | null; stalePongs: number } | null = null;
  /** When replication last received data from our primary. */
  replicatedAt: Millis = NEVER;
  /** True while this replica loads a snapshot that a promotion should wait for. */
  isLoadingSnapshot = false;
  /** When this node last changed from primary to replica. */
  demotedAt: Millis = NEVER;
  election: Election | null = null;
  promotion: Promotion | null = null;
  manualFailover: ManualFailover | null = null;
  /** The latest "Currently unable to failover" reason. Used to avoid logging the same reason repeatedly. */
  cantFailoverReason: string | null = null;
  cantFailoverLoggedAt: Millis = NEVER;
  /** Our verdict on the latest vote request of each candidate, kept for CLUSTER EXPLAIN. */
  readonly verdicts = new Map<NodeId, VoteRecord>();
  /** Where a replica's data came from. Always `synced` on a primary. */
  data: DataKind = 'synced';
  /** Set on a replica that stopped replicating because it could not apply a write from its primary. */
  halt: ReplicationHalt | null = null;
  /** The primary with which we last completed a sync. */
  syncedWith: NodeId | null = null;
  /**
   * The config epoch of the primary that our data came from, used when `data` is `of-shard`. Infinity if unknown, for
   * example after a restart.
   */
  dataEpoch = Number.POSITIVE_INFINITY;
  /** Whether this node, as a primary, is known to have all of its shard's data. See failover/rescue.ts. */
  inheritance: Inheritance = 'unproven';
  /** The most recent config epoch in which clients deleted this shard's last key, or 0 if that never happened. */
  emptiedEpoch = 0;
  /**
   * Set when our primary restarted empty and this replica still has the data. The replica then starts an election even
   * though the primary is up.
   */
  rescue: Rescue | null = null;
  stall: Stall | null = null;
  readonly stallLog = { loggedAt: NEVER, omitted: 0 };
  /** When we first saw that our primary is itself a replica, or NEVER. */
  subReplicaAt: Millis = NEVER;
  /** Time of the last tick. A long gap means that this process stalled. */
  tickedAt: Millis = NEVER;
  /** When the last long gap between ticks ended. */
  resumedAt: Millis = NEVER;

  constructor(
    public options: ClusterOptions,
    myId: NodeId,
    readonly random: () => number,
    createdAt: Millis,
  ) {
    const me = newNode(myId, announcedAddress(options, ''), createdAt);
    // A copy made with spread syntax would get a hidden class of its own, which slows down every loop over the nodes.
    me.role = 'primary';
    me.hostname = options.hostname;
    me.noFailover = options.noFailover;
    this.table = new NodeTable(me);
    this.slots = new SlotMap(myId);
    this.me.details = options.details ?? NO_DETAILS;
    this.startNewShard();
    if (this.profile.internalSecret) this.secret = randomId(random);
  }

  get profile(): Profile {
    return this.options.profile ?? DEFAULT_PROFILE;
  }

  get rules(): ClusterRules {
    return clusterRulesOf(this.profile);
  }

  get wording(): Wording {
    return wordingOf(this.profile);
  }

  get me(): Node {
    return this.table.me;
  }

  // ── shards ────────────────────────────────────────────────────────────────
  /** A replica is in its primary's shard. For a Redis 7.0 primary, which announces no shard ID, its node ID is used. */
  shardIdOf(node: Node): string {
    const primary = this.table.primaryOf(node) ?? node;
    return primary.shardId || primary.id;
  }

  /** Puts this node, which must be a primary, in a shard of its own. */
  startNewShard(): void {
    if (this.profile.shardIds) this.me.shardId = randomId(this.random);
  }

  // ── slots ─────────────────────────────────────────────────────────────────
  ownerOf(slot: number): Node | null {
    const id = this.slots.ownerOf(slot);
    return id === null ? null : this.table.get(id);
  }

  slotCount(node: Node): number {
    return this.slots.countOf(node.id);
  }

  /**
   * Assigns a slot to a node. A primary that gets its first slot becomes eligible to receive a migrating replica,
   * provided that some primary in the cluster has a replica.
   */
  assignSlot(slot: number, node: Node): void {
    if (this.successors.size > 0 && this.slots.ownerOf(slot) !== node.id) this.successors.delete(slot);
    this.slots.assign(slot, node.id);
    if (this.abandoned.size > 0) this.abandoned.delete(slot);
    if (!node.canBeOrphaned && this.slotCount(node) === 1 && this.someReplicaFollows()) node.canBeOrphaned = true;
  }

  /** Assigns the slots from nodes.conf at startup, while all slots are unassigned. */
  restoreSlots(saved: readonly { id: NodeId; slots: readonly SlotRange[] }[]): void {
    for (const { id, slots } of saved) for (const range of slots) this.slots.assignFree(range, id);
    if (!this.someReplicaFollows()) return;
    for (const node of this.table.all()) if (this.slotCount(node) > 0) node.canBeOrphaned = true;
  }

  unassignSlots(from: Node): void {
    for (const slot of this.slots.slotsOf(from.id)) {
      this.slots.assign(slot, null);
      this.abandoned.delete(slot);
    }
  }

  /** The node that took over a slot from its owner while we were importing that slot, if any. */
  successorOf(slot: number): Node | null {
    const id = this.successors.get(slot);
    return id === undefined ? null : this.table.get(id);
  }

  /** Returns true if the slot has no owner or its owner no longer claims it. Any node's claim wins such a slot. */
  isUnclaimed(slot: number): boolean {
    return this.slots.ownerOf(slot) === null || this.abandoned.has(slot);
  }

  hasAbandonedSlots(node: Node): boolean {
    for (const slot of this.abandoned) if (this.slots.ownerOf(slot) === node.id) return true;
    return false;
  }

  /** Returns a node's slot bitmap, excluding the slots that the node no longer claims. */
  claimsOf(node: Node): Uint8Array {
    const claims = this.slots.bitmapOf(node.id).slice();
    for (const slot of this.abandoned) clearSlot(claims, slot);
    return claims;
  }

  private someReplicaFollows(): boolean {
    return this.table.all().some((node) => this.table.primaryOf(node)?.role === 'primary');
  }

  /**
   * Returns the replication offset to announce in packet headers. A replica without data of its shard announces 0.
   *
   * Data from an earlier primary counts only below the offset at which the current one was promoted. Redis and Valkey
   * count all of it, so writes that the failover has discarded can outrank a replica that is synced.
   */
  announcedOffset(): number {
    const { me, data } = this;
    if (me.role === 'primary' || data === 'synced') return me.replOffset;
    const inherited = data === 'of-shard' ? (this.table.primaryOf(me)?.inheritedOffset ?? 0) : 0;
    return Math.max(0, Math.min(me.replOffset, inherited - 1));
  }

  // ── votes and reports ─────────────────────────────────────────────────────
  isVoter(node: Node): boolean {
    return node.role === 'primary' && this.slotCount(node) > 0;
  }

  voters(): Node[] {
    return this.table.all().filter((node) => this.isVoter(node));
  }

  quorum(): number {
    return Math.floor(this.voters().length / 2) + 1;
  }

  /** Counts the valid failure reports about a node, and deletes the expired ones. */
  failReportCount(about: Node, now: Millis): number {
    for (const [reporter, at] of about.failReports) {
      if (!this.isReportValid(at, now)) about.failReports.delete(reporter);
    }
    return about.failReports.size;
  }

  /** Lists the valid failure reports about a node. Deletes nothing, so that CLUSTER EXPLAIN has no side effects. */
  failReportsOf(about: Node, now: Millis): [reporter: NodeId, at: Millis][] {
    return [...about.failReports].filter(([, at]) => this.isReportValid(at, now));
  }

  private isReportValid(at: Millis, now: Millis): boolean {
    return now - at <= this.options.nodeTimeoutMs * FAIL_REPORT_VALIDITY;
  }

  // ── counters ──────────────────────────────────────────────────────────────
  countSent(type: MessageName, packets: number, bytes: number): void {
    const index = typeNumber(type);
    this.sentCounts[index]! += packets;
    this.sentBytes[index]! += bytes;
  }

  countReceived(type: MessageName, packets: number, bytes: number): void {
    const index = typeNumber(type);
    this.receivedCounts[index]! += packets;
    this.receivedBytes[index]! += bytes;
  }

  resetCounters(): void {
    for (const counters of [this.sentCounts, this.receivedCounts, this.sentBytes, this.receivedBytes]) counters.fill(0);
    this.linksOverLimit = 0;
  }
}

/** Returns the address that this node announces. The IP is cluster-announce-ip if set, and `learntIp` otherwise. */
export function announcedAddress(options: ClusterOptions, learntIp: string): BusAddress {
  const { port, busPort, plainPort, announceIp } = options;
  return { ip: announceIp || learntIp, port, busPort, plainPort };
}

/** Generates a random node ID of 40 hexadecimal digits. Also used for the temporary IDs of nodes in handshake. */
export function randomId(random: () => number): NodeId {
  let id = '';
  for (let i = 0; i < 40; i++) id += Math.floor(random() * 16).toString(16);
  return id;
}

function typeNumber(type: MessageName): number {
  return MESSAGES.findIndex(([name]) => name === type);
}
