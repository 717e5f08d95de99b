/**
 * Derives cluster events by comparing two polls of the nodes.
 *
 *   a slot has a new owner ─┬─ a replica at the previous poll ─▶ one `failover` for all its slots
 *                           └─ a primary at the previous poll ─▶ one `moved` per slot
 *
 * A slot stays assigned to a stopped owner until another node claims it.
 */
import { SLOT_COUNT, type SlotRange } from '../slots/slot-set.js';
import type { ClusterEvents, ClusterNode, NodeState } from './public.js';

/** A node with its config epoch and the slots it claims. */
export interface SlotClaimer extends ClusterNode {
  readonly epoch: number;
  /** The slots that the node owns according to its own slot map. Empty for a replica. */
  readonly slots: readonly SlotRange[];
}

export type Emit = <Name extends keyof ClusterEvents>(name: Name, event: ClusterEvents[Name]) => void;

export class EventPoller {
  private owners = new Array<SlotClaimer | null>(SLOT_COUNT).fill(null);
  private replicas = new Set<SlotClaimer>();
  private readonly states = new Map<SlotClaimer, NodeState>();
  /**
   * The epochs and slots from the previous poll, as JSON. `poll` skips comparing slot owners if they have not changed.
   */
  private claims = '';

  constructor(private readonly nodes: readonly SlotClaimer[]) {
    this.poll(() => {});
  }

  poll(emit: Emit): void {
    const claims = JSON.stringify(this.nodes.map(({ epoch, slots }) => [epoch, slots]));
    if (claims !== this.claims) this.compareOwners(emit);
    this.claims = claims;
    this.replicas = new Set(this.nodes.filter(({ role }) => role === 'replica'));
    for (const node of this.nodes) {
      const { state } = node;
      if (state !== this.states.get(node)) emit('state', { node, state });
      this.states.set(node, state);
    }
  }

  private compareOwners(emit: Emit): void {
    const before = this.owners;
    this.owners = before.slice();
    for (const node of this.nodes.toSorted((a, b) => a.epoch - b.epoch))
      for (const { from, to } of node.slots) this.owners.fill(node, from, to + 1);
    const replaced = new Map<SlotClaimer, SlotClaimer>();
    for (const [slot, to] of this.owners.entries()) {
      const from = before[slot];
      if (!from || !to || from === to) continue;
      if (this.replicas.has(to)) replaced.set(to, from);
      else emit('moved', { slot, from, to });
    }
    for (const [to, from] of replaced) emit('failover', { from, to });
  }
}
