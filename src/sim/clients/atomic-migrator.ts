/** A simulated operator that starts atomic slot migrations: on the source in Valkey, and on the target in Redis 8. */
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

const RETRY_MS = 300;
const MAX_TRIES = 12;

export class AtomicMigrator {
  private isFinishing = false;

  /** A migration waits while `isOpen` is true for one of its slots. */
  constructor(
    private readonly sim: Simulation,
    private readonly isOpen: (slot: number) => boolean = () => false,
  ) {}

  get isIdle(): boolean {
    const records = this.sim.running.flatMap(({ node }) => node?.clusterApi?.migrations.records() ?? []);
    return records.every(({ isActive, isOnPrimary }) => !isActive || isOnPrimary);
  }

  /** Migrates slots between the current primaries of two machines' shards. A refused command is repeated. */
  move(slots: readonly number[], from: Machine, to: Machine, tries = MAX_TRIES): void {
    if (this.isFinishing || tries === 0 || this.start(slots, from, to)) return;
    this.sim.clock.after(RETRY_MS, () => this.move(slots, from, to, tries - 1));
  }

  /** Starts no more migrations. The nodes complete or roll back those that are running. */
  finish(): void {
    this.isFinishing = true;
  }

  private start(slots: readonly number[], from: Machine, to: Machine): boolean {
    const target = this.primaryOf(to);
    const { node } = target;
    if (node?.clusterApi == null || slots.some(this.isOpen)) return false;
    const ranges = slots.flatMap((slot) => [String(slot), String(slot)]);
    const reply =
      node.profile.slotMigration === 'redis'
        ? target.command('CLUSTER', 'MIGRATION', 'IMPORT', ...ranges)
        : this.primaryOf(from).command(
            'CLUSTER',
            'MIGRATESLOTS',
            'SLOTSRANGE',
            ...ranges,
            'NODE',
            node.clusterApi.myId,
          );
    return reply !== null && !reply.toString().startsWith('-');
  }

  private primaryOf(machine: Machine): Machine {
    return this.sim.machineOf(machine.node?.clusterApi?.shardPrimaryId ?? '') ?? machine;
  }
}
