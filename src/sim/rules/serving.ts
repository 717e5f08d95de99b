/**
 * Rules 21 to 24 of the promises: which node may take writes, and for how long after it lost the others.
 *
 *   last heard of a majority ──1.5 × node timeout + 0.2 s──▶ no write any more      (heard itself, or by gossip)
 *                              └ a pause is no excuse: after it a node must not go on as if nothing had been (23)
 */
import type { Event } from '../../gossip/step.js';
import type { NodeId } from '../../gossip/node-table.js';
import type { Packet } from '../../gossip/bus/packet-codec.js';
import { FLAG } from '../../gossip/bus/packet-layout.js';
import type { Node } from '../../node/node.js';
import type { Write } from '../clients/ledger.js';
import { writeBehind } from '../clients/talk.js';
import type { End } from '../simulation/end.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

const SLACK_MS = 200;
/** Gossip of a pong that is further ahead than this is not believed. */
const CLOCK_TOLERANCE_MS = 500;

/**
 * The age of a node's claim to its slots, null while it is a replica; since when that is so, and whether an order made
 * it.
 */
interface Claim {
  readonly epoch: number | null;
  readonly sinceMs: number;
  readonly byOrder: boolean;
}

export class Serving implements Watcher {
  /** When a machine last heard of a node, in this life. */
  private readonly heard = new Map<Machine, Map<NodeId, number>>();
  private readonly claims = new Map<NodeId, Claim>();
  private readonly lastMoved = new Map<number, number>();

  constructor(
    private readonly sim: Simulation,
    private readonly nodeTimeoutMs: number,
  ) {}

  booted(machine: Machine): void {
    this.heard.set(machine, new Map());
  }

  stepped(machine: Machine, event: Event): void {
    const { now } = this.sim.clock;
    if (event.kind === 'Received') this.hear(machine, event.packet);
    if (event.kind === 'AdminCommand' && event.command.name === 'SETSLOT') this.lastMoved.set(event.command.slot, now);
    const facts = machine.node?.membership?.cluster.facts;
    if (facts === undefined) return;
    const epoch = facts.me.role === 'primary' ? facts.me.configEpoch : null;
    const before = this.claims.get(facts.me.id);
    if (before?.epoch === epoch) return;
    const hasCollided = before?.byOrder === true && before.epoch !== null; // a higher epoch, and still no vote
    this.claims.set(facts.me.id, { epoch, sinceMs: now, byOrder: event.kind === 'AdminCommand' || hasCollided });
  }

  served(machine: Machine, _node: Node, end: End, changes: number): void {
    const write = writeBehind(end);
    if (write === null || changes === 0) return;
    this.checkRight(machine, write);
    this.checkMajority(machine);
    this.checkOwner(machine, write.key.slot);
  }

  /** A slot that is moved changes its owner without a promotion. */
  private movedAt(slot: number): number {
    const facts = this.sim.running.map(({ node }) => node?.membership?.cluster.facts);
    const isMoving = facts.some((one) => one?.moves.isMoving(slot));
    return isMoving ? this.sim.clock.now : (this.lastMoved.get(slot) ?? 0);
  }

  /**
   * Notes when a node was heard. A node may trust the word of others for that, by their clocks: then it asks the node
   * itself later.
   */
  private hear(machine: Machine, { sender, body }: Packet): void {
    const heard = this.heard.get(machine);
    const { life } = machine;
    if (heard === undefined || life === null) return;
    const { now } = this.sim.clock;
    heard.set(sender.senderId, now);
    if (body.kind !== 'gossip') return;
    for (const { nodeId, pongReceivedSec, flags } of body.entries) {
      const at = now - (life.wallMs() - pongReceivedSec * 1000);
      const isVouched = (flags & (FLAG.suspected | FLAG.failed)) === 0 && at <= now + CLOCK_TOLERANCE_MS;
      if (isVouched && at > (heard.get(nodeId) ?? 0)) heard.set(nodeId, at);
    }
  }

  private get windowMs(): number {
    return 1.5 * this.nodeTimeoutMs + SLACK_MS;
  }

  /**
   * 21. A node that takes a write owns the slot by its own word, or it takes the slot over and the client was sent
   * here.
   */
  private checkRight(machine: Machine, { key, token, isAsking }: Write): void {
    const facts = machine.node?.membership?.cluster.facts;
    if (facts === undefined || (facts.me.role === 'primary' && facts.slots.isMine(key.slot))) return;
    if (isAsking && facts.moves.importingFrom(key.slot) !== null) return;
    const how = isAsking ? 'after ASKING' : 'without ASKING';
    this.sim.violate('21: only the owner serves', `${machine.name} takes ${key.name} ${token ?? 'removed'}, ${how}`);
  }

  private checkMajority(machine: Machine): void {
    const facts = machine.node?.membership?.cluster.facts;
    const heard = this.heard.get(machine);
    if (facts === undefined || heard === undefined) return;
    const { now } = this.sim.clock;
    const voters = facts.voters();
    const silence = (id: NodeId): number =>
      id === facts.me.id ? 0 : now - (heard.get(id) ?? Number.NEGATIVE_INFINITY);
    const reached = voters.filter(({ id }) => silence(id) <= this.windowMs).length;
    const quorum = Math.floor(voters.length / 2) + 1;
    if (reached >= quorum) return;
    const silences = voters.map(({ id }) => `${id} ${Math.round(silence(id))} ms`).join(', ');
    const rule = machine.hasStalledWithin(this.windowMs) ? '23: no write after a stall' : '22: a minority stops';
    this.sim.violate(rule, `${machine.name} takes a write, and heard ${reached} of ${quorum}: ${silences}`);
  }

  /**
   * Reports a write taken although another node has had a newer claim to the slot for too long. No majority knows a
   * claim that was made by an order: an owner that cannot hear of it may go on.
   */
  private checkOwner(machine: Machine, slot: number): void {
    const facts = machine.node?.membership?.cluster.facts;
    if (facts === undefined || facts.moves.importingFrom(slot) !== null) return; // by ASK, on behalf of the owner
    const mine = facts.me.configEpoch;
    for (const other of this.sim.machines) {
      const theirs = other.node?.membership?.cluster.facts;
      if (other === machine || theirs === undefined || !theirs.slots.isMine(slot)) continue;
      if (theirs.me.role !== 'primary' || theirs.me.configEpoch <= mine) continue;
      const claim = this.claims.get(theirs.me.id);
      if (claim?.byOrder && (facts.table.get(theirs.me.id)?.configEpoch ?? 0) < theirs.me.configEpoch) continue;
      const forMs = this.sim.clock.now - Math.max(claim?.sinceMs ?? 0, this.movedAt(slot));
      if (forMs <= this.windowMs) continue;
      const whose = `${other.name} has had the newer claim to slot ${slot} for ${Math.round(forMs)} ms`;
      this.sim.violate('24: one writer a slot', `${machine.name} takes a write, although ${whose}`);
    }
  }
}
