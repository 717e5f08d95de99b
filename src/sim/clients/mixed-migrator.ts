/**
 * A simulated operator that picks the method for each migration, and often moves the slots straight back by the other
 * one. The nodes refuse to mix the methods at one time, but each method leaves state behind that the other then meets.
 */
import { Random } from '../random.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { AtomicMigrator } from './atomic-migrator.js';
import type { SlotMigrator } from './slot-migrator.js';

/** The time of a request selects its random stream, so that leaving out one migration does not change the others. */
const FIRST_STREAM = 1_000_000;
const RETURN_SHARE = 0.6;
const POLL_MS = 20;
const ARRIVAL_MS = 3000;
const RETRY_MS = 500;

export class MixedMigrator {
  private readonly atomic: AtomicMigrator;
  private isFinishing = false;

  constructor(
    private readonly sim: Simulation,
    private readonly keyByKey: SlotMigrator,
  ) {
    // An atomic migration would leave behind the keys that an open slot already has on its target.
    this.atomic = new AtomicMigrator(sim, (slot) => keyByKey.moving.has(slot));
  }

  get isIdle(): boolean {
    return this.atomic.isIdle && this.keyByKey.isIdle && this.keyByKey.moving.size === 0;
  }

  move(slots: readonly number[], from: Machine, to: Machine): void {
    const { sim, atomic, keyByKey } = this;
    const random = new Random(sim.seed, FIRST_STREAM + Math.round(sim.clock.now));
    const [there, back] = random.chance(0.5) ? [atomic, keyByKey] : [keyByKey, atomic];
    there.move(slots, from, to);
    if (!random.chance(RETURN_SHARE)) return;
    this.afterArrival(slots, to, ARRIVAL_MS, () => {
      sim.trace.note(`${slots.length} slots move back from ${to.name} to ${from.name}`);
      back.move(slots, to, from);
    });
  }

  /**
   * Keeps trying to close the open slots, because a node refuses that while it takes part in an atomic migration. A
   * `redis-8` target in turn retries its import for as long as the source has any open slot.
   */
  finish(): void {
    this.isFinishing = true;
    this.atomic.finish();
    if (this.keyByKey.isIdle) {
      if (!this.atomic.isIdle) this.keyByKey.closeStraySlots();
      this.keyByKey.finish();
    }
    if (!this.isIdle) this.sim.clock.after(RETRY_MS, () => this.finish());
  }

  private afterArrival(slots: readonly number[], to: Machine, limitMs: number, action: () => void): void {
    if (limitMs <= 0) return;
    this.sim.clock.after(POLL_MS, () => {
      if (this.isFinishing) return;
      const api = to.node?.clusterApi;
      const hasArrived = (slot: number): boolean =>
        !this.keyByKey.moving.has(slot) && api != null && api.slots.ownerOf(slot) === api.shardPrimaryId;
      if (slots.every(hasArrived)) action();
      else this.afterArrival(slots, to, limitMs - POLL_MS, action);
    });
  }
}
