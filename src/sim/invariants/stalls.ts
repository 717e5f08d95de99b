/**
 * Invariant 52: as long as no node suspects another and none is replaced, a stall causes no error reply and ends no
 * blocked client. The node may give up after a node timeout, because it may not have reached a majority.
 */
import type { Event } from '../../gossip/step.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';

const REFUSAL = /^-(CLUSTERDOWN|UNBLOCKED).*/m;

interface Observation {
  tickedAt: number;
  /** The node's role and the version of its slot map. */
  layout: string;
  /** True if the node served at its last tick, and nothing but stalls has happened in the cluster since. */
  isUndisturbed: boolean;
}

export class StallWatcher implements Watcher {
  private readonly observations = new Map<Machine, Observation>();
  /** The machines that suspect a node or take part in a manual failover. */
  private readonly troubled = new Set<Machine>();
  /** When each machine resumed from a stall that no disturbance has accompanied. */
  private readonly resumedAt = new Map<Machine, number>();

  constructor(
    private readonly sim: Simulation,
    private readonly nodeTimeoutMs: number,
  ) {}

  died(machine: Machine): void {
    this.observations.delete(machine);
    this.troubled.delete(machine);
    this.onDisturbance();
  }

  stepped(machine: Machine, event: Event): void {
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined) return;
    const { now } = this.sim.clock;
    const layout = `${view.me.role} ${view.slots.version}`;
    let seen = this.observations.get(machine);
    if (seen === undefined) this.observations.set(machine, (seen = { tickedAt: now, layout, isUndisturbed: false }));
    const isTroubled = view.manualFailover !== null || view.table.all().some(({ health }) => health !== 'ok');
    if (isTroubled) this.troubled.add(machine);
    else this.troubled.delete(machine);
    if (isTroubled || layout !== seen.layout) this.onDisturbance();
    seen.layout = layout;
    if (seen.isUndisturbed && now - seen.tickedAt > this.nodeTimeoutMs / 2) this.resumedAt.set(machine, now);
    if (event.kind !== 'Tick') return;
    seen.tickedAt = now;
    seen.isUndisturbed = view.health.state === 'ok' && this.troubled.size === 0;
  }

  private onDisturbance(): void {
    this.resumedAt.clear();
    for (const seen of this.observations.values()) seen.isUndisturbed = false;
  }

  sent(machine: Machine, to: string, bytes: Uint8Array): void {
    const forMs = this.sim.clock.now - (this.resumedAt.get(machine) ?? Number.NEGATIVE_INFINITY);
    if (forMs >= this.nodeTimeoutMs) return;
    const refusal = REFUSAL.exec(Buffer.from(bytes).toString('latin1'))?.[0];
    if (refusal === undefined) return;
    const message = `${machine.name} sent ${refusal} to ${to}, ${Math.round(forMs)} ms after a stall`;
    this.sim.violate('52: a stall fails no client', message);
  }
}
