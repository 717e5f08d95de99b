/**
 * Everything one node remembers of its cluster: the fields that all parts of the core read and write.
 *
 *   cluster.ts ──▶ heartbeat · hearing · members/ · failover/ · operator/ ──▶ ClusterState ──▶ NodeTable, SlotMap,
 *                        each a few functions of (state, …, turn)                              SlotMoves
 *
 * It holds the relations between these facts (the owner of a slot, the right to vote, the facts that a restart needs),
 * and no rule of the protocol. A vote is held by a primary with slots: a node without data has no say over data.
 */

import { SlotMap } from '../slots/slot-map.js';
import type { SlotRange } from '../slots/slot-set.js';
import { SlotMoves } from '../slots/slot-moves.js';
import { clearSlot } from '../slots/slot-set.js';
import type { DataKind, Election, ReplicationHalt } from './failover/election.js';
import type { ClusterHealth } from './members/coverage.js';
import type { BusAddress, LinkId, Millis, Node, NodeId } from './node-table.js';
import { NEVER, NodeTable, newNode } from './node-table.js';
import { MESSAGES, type MessageName } from './bus/packet-layout.js';
import type { VoteVerdict } from './failover/vote.js';

/** The part of the configuration that the core uses. CONFIG SET gives a new one by the event `Configured`. */
export interface ClusterOptions {
  port: number; // as announced: with TLS on the bus, the port with TLS
  plainPort: number; // the one without TLS in that case, else 0
  busPort: number;
  announceIp: string; // '' = others tell us
  hostname: string; // '' = none
  nodeTimeoutMs: Millis;
  requireFullCoverage: boolean;
  allowReplicaMigration: boolean;
  noFailover: boolean; // cluster-replica-no-failover
  replicaValidityFactor: number; // 0 = data of any age may be promoted
  replicaPingPeriodMs: Millis;
  migrationBarrier: number; // replicas that work and stay, before one moves to a primary without any
}

export interface LinkRecord {
  readonly id: LinkId;
  readonly inbound: boolean;
  node: Node | null; // for an inbound link: known once a member has sent a packet on it
  up: boolean;
  remoteIp: string;
  localIp: string;
}

/** A failover ordered by an operator, see failover/manual-failover.ts. */
export interface ManualFailover {
  endsAt: Millis;
  by: NodeId | null; // at the primary: the replica that asked
  paused: boolean; // at the primary: our offset is final
  primaryOffset: number | null; // at the replica: where we must get to
  agreed: boolean; // at the replica: we may ask for votes
}

export interface VoteRecord {
  readonly verdict: VoteVerdict;
  readonly epoch: number; // the epoch of the request
  readonly at: Millis;
}

/**
 * Whether a new primary has the data of its shard. `taken`: we were in step with the primary that we have replaced.
 * `seen`: and we have seen keys since.
 */
export type Inheritance = 'unproven' | 'taken' | 'seen';

/** See failover/rescue.ts. */
export interface Rescue {
  readonly since: Millis;
  readonly keysHeld: number;
  /** The time up to which our data is complete. */
  readonly dataAt: Millis;
}

/** See members/stall.ts. */
export interface Stall {
  readonly at: Millis; // when it ended
  readonly gapMs: Millis;
  readonly epoch: number; // our clock then
  /** Answers that were sent before it ended: they prove nothing. */
  readonly oldAnswers: Map<NodeId, number>;
  readonly heard: Set<NodeId>;
}

/**
 * The number of node timeouts for which a report counts that a node is unreachable: in that time two nodes exchange at
 * least eight heartbeats, so the reports of a majority overlap. Longer, and an old suspicion would help to fail a
 * healthy node.
 */
const FAIL_REPORT_VALIDITY = 2;

export class ClusterState {
  readonly table: NodeTable;
  readonly slots: SlotMap<NodeId>;
  readonly moves = new SlotMoves<NodeId>();
  /**
   * Slots whose owner stopped claiming them, but that no other node claims yet. They stay with it, so that clients are
   * not redirected for nothing, but any node may take them, and we do not repeat the old claim.
   */
  readonly abandoned = new Set<number>();
  /** Slots whose import has ended: from whom, and when. Packets of the source that claim them may be under way. */
  readonly imported = new Map<number, { readonly sourceId: NodeId; readonly at: Millis }>();
  /**
   * For slots that we import: the node that claims them with an epoch newer than their owner's. Only an operator may
   * make it their owner here, but the slots count as served.
   */
  readonly heirs = new Map<number, NodeId>();
  readonly links = new Map<LinkId, LinkRecord>();
  /** Ids that gossip may not bring back, each with the end of its ban. */
  readonly forgotten = new Map<NodeId, Millis>();

  currentEpoch = 0; // the highest epoch heard of: the cluster's clock
  lastVoteEpoch = 0;
  health: ClusterHealth = { state: 'fail', why: 'not-judged-yet' };
  healthIsStale = true;
  startedAt: Millis | null = null; // the first tick; NEVER for a node without a past, which nobody can have replaced
  inMinorityAt: Millis = NEVER;
  tickCount = 0;
  linksOpened = 0;
  linksOverLimit = 0; // closed for too long a send buffer
  readonly sentCounts = new Array<number>(MESSAGES.length).fill(0);
  readonly receivedCounts = new Array<number>(MESSAGES.length).fill(0);

  /** The primary that our replication was told to copy; null = none yet, or we are a primary. */
  following: { id: NodeId; ip: string; port: number } | null = null;
  /** A pending VerifyPrimary: our link to the primary, and the number of earlier pings that are unanswered on it. */
  primaryCheck: { link: LinkId | null; oldAnswers: number } | null = null;
  /** The time at which replication last heard our primary. */
  replicatedAt: Millis = NEVER;
  /** The time at which we became a replica after having been primary. */
  ledUntil: Millis = NEVER;
  election: Election | null = null;
  manualFailover: ManualFailover | null = null;
  /** The reason logged last why our candidacy does not proceed, and the time. */
  complaint: string | null = null;
  complainedAt: Millis = NEVER;
  /** Our last votes, by candidate. */
  readonly verdicts = new Map<NodeId, VoteRecord>();
  /** At a replica: the kind of its data. At a primary its own data is the measure. */
  data: DataKind = 'synced';
  /** At a replica: the write of its primary that it could not apply. */
  halt: ReplicationHalt | null = null;
  /** The primary with which a sync of ours was last completed. */
  syncedWith: NodeId | null = null;
  /** For data `of-shard`: the config epoch of the primary that it came from; infinite if a restart forgot it. */
  dataEpoch = Number.POSITIVE_INFINITY;
  /** At a primary: whether it has all data that its shard had, see failover/rescue.ts. */
  inheritance: Inheritance = 'unproven';
  /** Our latest config epoch in which clients had deleted all keys of our shard; 0 = none. */
  emptiedEpoch = 0;
  /** Set when our primary came back without any data, and we have it still: we stand for election although it lives. */
  rescue: Rescue | null = null;
  stall: Stall | null = null;
  /** The time since which our primary has been a replica itself. */
  subReplicaAt: Millis = NEVER;
  /** The last tick: a long time without one was a stall of ours. */
  tickedAt: Millis = NEVER;

  constructor(
    public options: ClusterOptions,
    myId: NodeId,
    readonly random: () => number,
    createdAt: Millis,
  ) {
    const me = newNode(myId, announcedAddress(options, ''), createdAt);
    this.table = new NodeTable({ ...me, role: 'primary', hostname: options.hostname, noFailover: options.noFailover });
    this.slots = new SlotMap(myId);
  }

  get me(): Node {
    return this.table.me;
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
   * Gives a slot to a node. A primary with its first slot may get replicas by migration if other primaries have some.
   */
  giveSlot(slot: number, node: Node): void {
    if (this.slots.ownerOf(slot) !== node.id) this.heirs.delete(slot);
    this.slots.assign(slot, node.id);
    this.abandoned.delete(slot);
    if (this.slotCount(node) === 1 && this.someReplicaFollows()) node.canBeOrphaned = true;
  }

  /** The same for all slots at the start, when nobody has any. */
  restoreSlots(saved: readonly { id: NodeId; slots: readonly SlotRange[] }[]): void {
    for (const { id, slots } of saved) for (const range of slots) this.slots.assignFree(range, id);
    if (!this.someReplicaFollows()) return;
    for (const node of this.table.all()) if (this.slotCount(node) > 0) node.canBeOrphaned = true;
  }

  takeSlots(from: Node): void {
    for (const slot of this.slots.slotsOf(from.id)) {
      this.slots.assign(slot, null);
      this.abandoned.delete(slot);
    }
  }

  /** The node that serves a slot which we import, or did until a moment ago, if its owner was replaced. */
  heirOf(slot: number): Node | null {
    const id = this.heirs.get(slot);
    return id === undefined ? null : this.table.get(id);
  }

  /** Whether any node may claim a slot. */
  isUnclaimed(slot: number): boolean {
    return this.slots.ownerOf(slot) === null || this.abandoned.has(slot);
  }

  /** The slots of an owner, without those that it has stopped claiming. */
  claimsOf(node: Node): Uint8Array {
    const claims = this.slots.bitmapOf(node.id).slice();
    for (const slot of this.abandoned) clearSlot(claims, slot);
    return claims;
  }

  private someReplicaFollows(): boolean {
    return this.table.all().some((node) => this.table.primaryOf(node)?.role === 'primary');
  }

  /** The replication offset in our header: 0 while our data is not that of our primary. */
  announcedOffset(): number {
    return this.me.role === 'replica' && this.data !== 'synced' ? 0 : this.me.replOffset;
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

  /** The number of valid reports that a node is unreachable. Old ones are dropped here. */
  failReportCount(about: Node, now: Millis): number {
    for (const [reporter, at] of about.failReports) {
      if (!this.reportCounts(at, now)) about.failReports.delete(reporter);
    }
    return about.failReports.size;
  }

  /** The valid reports that a node is unreachable. Nothing is dropped: a question leaves no trace. */
  failReportsOf(about: Node, now: Millis): [reporter: NodeId, at: Millis][] {
    return [...about.failReports].filter(([, at]) => this.reportCounts(at, now));
  }

  private reportCounts(at: Millis, now: Millis): boolean {
    return now - at <= this.options.nodeTimeoutMs * FAIL_REPORT_VALIDITY;
  }

  // ── counters ──────────────────────────────────────────────────────────────
  countSent(type: MessageName, packets: number): void {
    this.sentCounts[typeNumber(type)]! += packets;
  }

  countReceived(type: MessageName): void {
    this.receivedCounts[typeNumber(type)]! += 1;
  }
}

/** Our own address as the configuration has it; the ip may have to be learnt. */
export function announcedAddress(options: ClusterOptions, learntIp: string): BusAddress {
  const { port, busPort, plainPort, announceIp } = options;
  return { ip: announceIp || learntIp, port, busPort, plainPort };
}

/** Node ids and provisional names: 40 hexadecimal digits. */
export function randomId(random: () => number): NodeId {
  let id = '';
  for (let i = 0; i < 40; i++) id += Math.floor(random() * 16).toString(16);
  return id;
}

function typeNumber(type: MessageName): number {
  return MESSAGES.findIndex(([name]) => name === type);
}
