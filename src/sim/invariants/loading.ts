/**
 * Invariant 48: clients wait for a small full sync instead of getting LOADING. Redis serves no client during such a
 * load, and `redis-cli --cluster` relies on that. Every simulated dataset is small, unless `key-load-delay` is set.
 */
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';

const LOADING = Buffer.from('-LOADING');
/** A node stops holding its clients after two seconds, in case the transfer has stalled. */
const MAX_WAIT_MS = 2000;

export class SmallLoadWatcher implements Watcher {
  /** When each machine began to load a small full sync. */
  private readonly begunAt = new Map<Machine, number>();

  constructor(private readonly sim: Simulation) {}

  logged(machine: Machine, _level: string, text: string): void {
    if (text.endsWith('sync: Loading DB in memory')) this.begunAt.set(machine, this.sim.clock.now);
  }

  ran(machine: Machine): void {
    if (this.begunAt.size === 0) return;
    const { node } = machine;
    if (node?.replication.loading === null || node?.config.keyLoadDelay !== 0) this.begunAt.delete(machine);
  }

  died(machine: Machine): void {
    this.begunAt.delete(machine);
  }

  sent(machine: Machine, to: string, bytes: Uint8Array): void {
    const begunAt = this.begunAt.get(machine);
    if (begunAt === undefined || machine.node?.config.keyLoadDelay !== 0) return;
    const forMs = Math.ceil(this.sim.clock.now - begunAt);
    if (forMs < MAX_WAIT_MS && Buffer.from(bytes).includes(LOADING))
      this.sim.violate('48: clients wait for a small load', `${machine.name} sent LOADING to ${to} after ${forMs} ms`);
  }
}
