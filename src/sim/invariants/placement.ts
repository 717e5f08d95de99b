/** Decides which shard must hold a write, while slots migrate and nodes change their shard. */
import { isIn, type Key, type Ledger, type Write } from '../clients/ledger.js';
import type { SlotMigrator } from '../clients/slot-migrator.js';
import { storedValue } from '../clients/values.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

export class Placement {
  /** The last time at which each machine replaced a primary. A restart does not change it. */
  readonly promotedAt = new Map<string, number>();
  /** Each replica's current or most recent primary. */
  readonly followed = new Map<Machine, string>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
    private readonly migrator: SlotMigrator,
  ) {}

  /**
   * Returns the writes that a new primary should have and lacks. Of a slot that has left its shard, these are only the
   * shard's own writes. The others are the new owner's, and cannot be looked up while that node is down.
   */
  missingAt(machine: Machine): Write[] {
    const { node } = machine;
    const slots = node?.membership?.cluster.view.slots;
    if (node === null || slots === undefined) return [];
    const names = [machine.name, this.followed.get(machine) ?? ''];
    const isOwn = (write: Write): boolean => this.isOfShard(write, machine, names);
    const isHere = (key: Key): boolean => slots.isMine(key.slot) || key.writes.some(isOwn);
    return this.ledger.keys.filter(isHere).flatMap((key) => {
      const found = storedValue(node, key);
      // During a migration, a MIGRATE without a reply may have brought the other shard's writes.
      const mayHoldAll = slots.isMine(key.slot) || this.migrator.moving.has(key.slot);
      const expected = mayHoldAll ? key.writes : key.writes.filter(isOwn);
      const missing = expected.filter((write) => counts(write) && !isIn(found, write));
      const owner = this.sim.machineOf(slots.ownerOf(key.slot) ?? '');
      const isElsewhere = (write: Write): boolean => owner !== machine && isWith(owner, key, write);
      // A copy in another shard does not save a write that the ledger places in this one. That copy is a leftover, as
      // on a lagging replica of a former owner, and nothing accounts for the write when it goes.
      const isPlacedHere = (write: Write): boolean => isOwn(write) || (owner === machine && !this.isOnTarget(write));
      const isMigrated = (write: Write): boolean => !isPlacedHere(write) && this.isBeingMigrated(key, write, names);
      return missing.filter((write) => !isElsewhere(write) && !isMigrated(write));
    });
  }

  /**
   * True if the write was executed in the shard of `machine`. `shard` holds the names of the new and the old primary.
   *
   * A name alone does not show that, because a demoted primary may join another shard, while its writes stay with its
   * successor. So only a node's writes since its last promotion count, and none if it was promoted after `machine`.
   * The keys of an open import are the exception: they pass from primary to primary before the shard owns their slot.
   */
  private isOfShard({ served, key }: Write, machine: Machine, shard: readonly string[]): boolean {
    if (served === null || !shard.includes(served.machine)) return false;
    if (shard.includes(this.migrator.moving.get(key.slot)?.to.name ?? '?')) return true;
    const since = this.promotedAt.get(served.machine) ?? 0;
    return served.atMs >= since && since <= (this.promotedAt.get(machine.name) ?? 0);
  }

  /** True if the ledger places the write in the shard to which its slot is being migrated. */
  private isOnTarget({ served, key }: Write): boolean {
    const holders = this.migrator.moving.get(key.slot)?.holders ?? [];
    return [...holders].some(({ name }) => name === served?.machine);
  }

  /**
   * True if the key's slot is being migrated and a node in another shard has the write. `shard` holds the names of the
   * new and the old primary. Their replicas are ignored, because the next sync overwrites the replicas' data.
   */
  private isBeingMigrated(key: Key, write: Write, shard: readonly string[]): boolean {
    if (!this.migrator.moving.has(key.slot)) return false;
    const primaryOf = (one: Machine): string => (one.node?.isReplica && this.followed.get(one)) || one.name;
    const others = this.sim.running.filter((one) => !shard.includes(one.name) && !shard.includes(primaryOf(one)));
    return others.some(({ node }) => node !== null && isIn(storedValue(node, key), write));
  }
}

/**
 * True if the write must survive: a node executed it, its loss has not been allowed, and it was or may still be
 * acknowledged.
 */
export function counts(write: Write): boolean {
  return write.served !== null && write.excuse === null && write.state !== 'refused';
}

/** From now on, the write depends on the files and replicas of `machine`. */
export function placeImport(write: Write, machine: Machine, atMs: number): void {
  write.served = { machine: machine.name, instance: machine.instanceCount, atMs, isImported: true };
  write.isReplicated = false;
}

/** True if `owner` is a primary that has the write, as is the case after the key has migrated to another shard. */
export function isWith(owner: Machine | null, key: Key, write: Write): boolean {
  const node = owner?.node ?? null;
  return node !== null && !node.isReplica && isIn(storedValue(node, key), write);
}
