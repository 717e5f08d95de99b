/**
 * Tracks where TAKEOVER may lose writes: in the shard that was taken over, and in every shard connected to it by
 * slot migrations. Earlier migrations count too, because a takeover can revive a record from before them.
 */
import { type ShardId, type ShardRecord, withSlots } from '../../gossip/durable/record.js';
import type { SlotRange } from '../../slots/slot-set.js';

export class Takeovers {
  /** One entry for each TAKEOVER that was not refused. */
  readonly shards: ShardId[] = [];
  /** The slots that each shard has ever owned or been handed. */
  private readonly slots = new Map<ShardId, SlotRange[]>();

  onRecord({ shard, slots, transfers }: ShardRecord): void {
    const ranges = [...slots, ...transfers.flatMap((each) => each.slots)];
    this.slots.set(shard, withSlots(this.slots.get(shard) ?? [], ranges));
  }

  affectsShard(shard: ShardId): boolean {
    return this.affected().has(shard);
  }

  affectsSlot(slot: number): boolean {
    return [...this.affected()].some((shard) => this.hasHad(shard, { from: slot, to: slot }));
  }

  private affected(): Set<ShardId> {
    const found = new Set(this.shards);
    for (const shard of found)
      for (const [other, ranges] of this.slots) if (ranges.some((range) => this.hasHad(shard, range))) found.add(other);
    return found;
  }

  private hasHad(shard: ShardId, { from, to }: SlotRange): boolean {
    return this.slots.get(shard)?.some((own) => own.from <= to && from <= own.to) ?? false;
  }
}
