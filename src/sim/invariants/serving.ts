/**
 * Invariants 21 to 24: which node may accept a write, and for how long after it loses contact with the majority.
 *
 *   last contact with a majority, direct or by gossip ──1.5 × node timeout + 200 ms──▶ no more writes
 *
 * The limit also applies to a process that was paused (23). A PONG that gossip reports counts as contact, even if a
 * fast clock dates it up to 500 ms ahead.
 */
import type { ClusterState } from '../../gossip/cluster-state.js';
import type { Event } from '../../gossip/step.js';
import type { NodeId } from '../../gossip/node-table.js';
import type { Packet } from '../../gossip/bus/packet-codec.js';
import { FLAG } from '../../gossip/bus/packet-layout.js';
import type { Node } from '../../node/node.js';
import type { Write } from '../clients/ledger.js';
import { pendingWriteOf } from '../clients/connection.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

const SLACK_MS = 200;
/** A pong time in a gossip entry is ignored if it is more than this many milliseconds in the future. */
const CLOCK_TOLERANCE_MS = 500;
/** The wall time that the cluster core sees may differ from the machine's by this much (`Membership.clocks`). */
const CLOCK_ROUNDING_MS = 1;

/**
 * Records a node's config epoch (null for a replica) and when the node got it. `byCommand` is true if an admin command
 * created the epoch.
 */
interface Claim {
  readonly epoch: number | null;
  readonly sinceMs: number;
  readonly byCommand: boolean;
  /** When each node first had the epoch in its node table. */
  readonly seenAt: Map<NodeId, number>;
}

export class ServingWatcher implements Watcher {
  /** When the machine's current instance last had contact with each node. */
  private readonly lastContact = new Map<Machine, Map<NodeId, number>>();
  private readonly claims = new Map<NodeId, Claim>();
  private readonly lastMoved = new Map<number, number>();
  private readonly tookOver = new Set<Machine>();

  constructor(
    private readonly sim: Simulation,
    private readonly nodeTimeoutMs: number,
  ) {}

  booted(machine: Machine): void {
    this.lastContact.set(machine, new Map());
    this.tookOver.delete(machine);
  }

  stepped(machine: Machine, event: Event): void {
    const { now } = this.sim.clock;
    if (event.kind === 'Received') this.recordContact(machine, event.packet);
    if (event.kind === 'AdminCommand' && event.command.name === 'SETSLOT') this.lastMoved.set(event.command.slot, now);
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined) return;
    this.recordOwnClaim(machine, view, event);
    this.recordSeenClaims(view);
  }

  private recordOwnClaim(machine: Machine, view: Readonly<ClusterState>, event: Event): void {
    const epoch = view.me.role === 'primary' ? view.me.configEpoch : null;
    const before = this.claims.get(view.me.id);
    if (before?.epoch === epoch) return;
    if (before?.epoch === null && event.kind === 'AdminCommand') this.tookOver.add(machine);
    const hasCollided = before?.byCommand === true && before.epoch !== null; // later epochs were not elected either
    const byCommand = event.kind === 'AdminCommand' || hasCollided;
    this.claims.set(view.me.id, { epoch, sinceMs: this.sim.clock.now, byCommand, seenAt: new Map() });
  }

  private recordSeenClaims(view: Readonly<ClusterState>): void {
    for (const [id, { epoch, seenAt }] of this.claims)
      if (epoch !== null && !seenAt.has(view.me.id) && hasSeen(view, id, epoch))
        seenAt.set(view.me.id, this.sim.clock.now);
  }

  served(machine: Machine, _node: Node, end: Endpoint, changes: number): void {
    const write = pendingWriteOf(end);
    if (write === null || changes === 0) return;
    this.checkOwnership(machine, write);
    this.checkMajority(machine);
    this.checkOwner(machine, write.key.slot);
  }

  /**
   * Returns the last time at which the slot was being migrated. The ownership check needs this time because a migration
   * changes the slot's owner without a failover.
   */
  private movedAt(slot: number): number {
    const view = this.sim.running.map(({ node }) => node?.membership?.cluster.view);
    const isMoving = view.some((one) => one?.moves.isMoving(slot));
    return isMoving ? this.sim.clock.now : (this.lastMoved.get(slot) ?? 0);
  }

  /**
   * Records contact with the sender and with the nodes in the packet's gossip section. Gossip counts as contact because
   * the receiver may adopt the reported pong times and postpone its own pings.
   *
   * If the clocks differ, an adopted time can be in the future, as in Redis' `clusterProcessGossipSection`. A PING from
   * that node leaves the pong time unchanged, so a later packet must not move the recorded contact back.
   */
  private recordContact(machine: Machine, { sender, body }: Packet): void {
    const lastContact = this.lastContact.get(machine);
    const { instance } = machine;
    if (lastContact === undefined || instance === null) return;
    const { now } = this.sim.clock;
    const advance = (id: NodeId, at: number): void => {
      if (at > (lastContact.get(id) ?? 0)) lastContact.set(id, at);
    };
    advance(sender.senderId, now);
    if (body.kind !== 'gossip') return;
    for (const { nodeId, pongReceivedSec, flags } of body.entries) {
      const at = now - (instance.wallMs() - pongReceivedSec * 1000);
      const isDown = (flags & (FLAG.suspected | FLAG.failed)) !== 0;
      if (!isDown && at <= now + CLOCK_TOLERANCE_MS + CLOCK_ROUNDING_MS) advance(nodeId, at);
    }
  }

  private get windowMs(): number {
    return 1.5 * this.nodeTimeoutMs + SLACK_MS;
  }

  /**
   * Invariant 21: a node accepts a write only if it owns the slot, or if it is importing the slot and the client sent
   * ASKING.
   */
  private checkOwnership(machine: Machine, { key, token, isAsking }: Write): void {
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined || (view.me.role === 'primary' && view.slots.isMine(key.slot))) return;
    if (isAsking && view.moves.importingFrom(key.slot) !== null) return;
    const how = isAsking ? 'after ASKING' : 'without ASKING';
    this.sim.violate(
      '21: only the slot owner accepts writes',
      `${machine.name} takes ${key.name} ${token ?? 'removed'}, ${how}`,
    );
  }

  /**
   * A pause, an fsync or a script that is too short to count as a stall can delay the tick that pings and the tick that
   * times out, each by less than half the node timeout.
   */
  private tickDelayMs(machine: Machine): number {
    const { nodeTimeoutMs } = this;
    const short = machine.blocksWithin(this.windowMs + nodeTimeoutMs / 2).filter((ms) => ms < nodeTimeoutMs / 2);
    const blockedMs = short.reduce((sum, ms) => sum + ms, 0);
    return Math.min(blockedMs, nodeTimeoutMs);
  }

  /** A replica has no write delay at startup, as in Redis. After a TAKEOVER, its window counts from its start. */
  private tookOverAtStart(machine: Machine): boolean {
    return this.tookOver.has(machine) && this.sim.clock.now - (machine.instance?.startedAt ?? 0) <= this.windowMs;
  }

  private checkMajority(machine: Machine): void {
    const view = machine.node?.membership?.cluster.view;
    const lastContact = this.lastContact.get(machine);
    if (view === undefined || lastContact === undefined) return;
    const { now } = this.sim.clock;
    const voters = view.voters();
    const silence = (id: NodeId): number =>
      id === view.me.id ? 0 : now - (lastContact.get(id) ?? Number.NEGATIVE_INFINITY);
    const reachedWithin = (ms: number): number => voters.filter(({ id }) => silence(id) <= ms).length;
    const quorum = Math.floor(voters.length / 2) + 1;
    if (reachedWithin(this.windowMs) >= quorum) return;
    const reached = reachedWithin(this.windowMs + this.tickDelayMs(machine));
    if (reached >= quorum) return void this.sim.allowances.use('late-tick', machine);
    if (this.tookOverAtStart(machine)) return void this.sim.allowances.use('takeover-at-start', machine);
    const silences = voters.map(({ id }) => `${id} ${Math.round(silence(id))} ms`).join(', ');
    const invariant = machine.hasStalledWithin(this.windowMs)
      ? '23: no write after a long pause'
      : '22: a minority stops accepting writes';
    this.sim.violate(
      invariant,
      `${machine.name} accepted a write with ${reached} of ${quorum} voters reachable: ${silences}`,
    );
  }

  /**
   * Invariant 24: reports a violation if a node accepts a write more than `windowMs` after another node claimed the
   * slot with a higher config epoch. The old owner may accept writes until it learns of the epoch if its majority could
   * not tell it: an admin command created the epoch without a vote, or that majority has missed the election's result.
   */
  private checkOwner(machine: Machine, slot: number): void {
    const view = machine.node?.membership?.cluster.view;
    // The node is importing the slot, so the slot's owner redirected the client here with ASK.
    if (view === undefined || view.moves.importingFrom(slot) !== null) return;
    const mine = view.me.configEpoch;
    for (const other of this.sim.machines) {
      const theirs = other.node?.membership?.cluster.view;
      if (other === machine || theirs === undefined || !theirs.slots.isMine(slot)) continue;
      if (theirs.me.role !== 'primary' || theirs.me.configEpoch <= mine) continue;
      const claim = this.claims.get(theirs.me.id);
      const forMs = this.sim.clock.now - Math.max(claim?.sinceMs ?? 0, this.movedAt(slot));
      if (forMs <= this.windowMs) continue;
      const isUnseen = !hasSeen(view, theirs.me.id, theirs.me.configEpoch);
      const mayBeUnseen = claim !== undefined && (claim.byCommand || this.isMissedByMajority(view, claim));
      if (isUnseen && mayBeUnseen && this.sim.allowances.use('unseen-epoch', machine)) continue;
      if (isUnseen && this.tookOverAtStart(machine) && this.sim.allowances.use('takeover-at-start', machine)) continue;
      const whose = `${other.name} has owned slot ${slot} with a higher epoch for ${Math.round(forMs)} ms`;
      this.sim.violate('24: one writer per slot', `${machine.name} accepted a write, although ${whose}`);
    }
  }

  /**
   * True if a majority of the voters in `view` had not seen the claim `windowMs` ago. A partition has a majority on
   * both sides if one side has missed a change of the voters, such as a TAKEOVER. A winner can also be cut off before
   * its voters learn that it has won.
   */
  private isMissedByMajority(view: Readonly<ClusterState>, { seenAt }: Claim): boolean {
    const { now } = this.sim.clock;
    const voters = view.voters();
    const unaware = voters.filter(({ id }) => now - (seenAt.get(id) ?? now) <= this.windowMs);
    return 2 * unaware.length > voters.length;
  }
}

function hasSeen(view: Readonly<ClusterState>, id: NodeId, epoch: number): boolean {
  return (view.table.get(id)?.configEpoch ?? 0) >= epoch;
}
