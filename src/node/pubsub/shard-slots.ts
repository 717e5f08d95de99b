/**
 * Tracks the slots of subscribed shard channels and the last known owner of each.
 *
 *   slot 866 ──▶ { news, {news}:local }, owned by the local shard
 *
 * When such a slot changes owner, its subscribers receive `sunsubscribe`. As in Redis 7.0.15, this also happens when
 * the new owner is in the same shard. After a failover, clients must therefore subscribe again. Only in Redis 7.0 does
 * the promoted replica keep its subscribers: it is already a primary when it removes the slots from their old owner.
 */
import { keySlot } from '../../slots/key-slot.js';

/** The cluster state that shard Pub/Sub needs. Owners are identified by node ID. */
export interface ShardView {
  ownerOf(slot: number): string | null;
  /** The ID of the primary of this node's shard. */
  readonly shardPrimaryId: string;
  readonly myId: string;
  /** The profile's row of this name. */
  readonly promotionUnsubscribes: boolean;
}

interface SlotChannels {
  readonly channels: Set<string>;
  owner: string | null;
  /** True if this node's shard owned the slot at the last check. */
  isLocal: boolean;
}

export class ShardSlots {
  private readonly bySlot = new Map<number, SlotChannels>();
  /** True if this node was a replica at the last check. */
  private wasReplica = false;

  get isEmpty(): boolean {
    return this.bySlot.size === 0;
  }

  /** Starts tracking a channel. Called when the channel gets its first subscriber. */
  add(channel: string, view: ShardView): void {
    if (this.isEmpty) this.wasReplica = isReplica(view);
    const slot = slotOf(channel);
    let entry = this.bySlot.get(slot);
    if (entry === undefined) {
      const owner = view.ownerOf(slot);
      entry = { channels: new Set(), owner, isLocal: owner === view.shardPrimaryId };
      this.bySlot.set(slot, entry);
    }
    entry.channels.add(channel);
  }

  /** Stops tracking a channel. Called when the channel loses its last subscriber. */
  remove(channel: string): void {
    const slot = slotOf(channel);
    const channels = this.bySlot.get(slot)?.channels;
    channels?.delete(channel);
    if (channels?.size === 0) this.bySlot.delete(slot);
  }

  /**
   * Returns the channels whose slot belonged to this node's shard at the last check and has since moved to another node
   * or shard.
   */
  lost(view: ShardView): string[] {
    const lost: string[] = [];
    const isPromoted = this.wasReplica && !isReplica(view);
    this.wasReplica = isReplica(view);
    for (const [slot, entry] of this.bySlot) {
      const owner = view.ownerOf(slot);
      const isLocal = owner === view.shardPrimaryId;
      // A promotion without a change of owner is Valkey's CLUSTER REPLICATE NO ONE.
      const isKept = owner === entry.owner ? isLocal || isPromoted : isPromoted && !view.promotionUnsubscribes;
      if (entry.isLocal && !isKept) for (const name of entry.channels) lost.push(name);
      entry.owner = owner; // Update every entry, because an importing slot may become local later.
      entry.isLocal = isLocal;
    }
    return lost;
  }
}

function isReplica({ myId, shardPrimaryId }: ShardView): boolean {
  return myId !== shardPrimaryId;
}

function slotOf(channel: string): number {
  const bytes = Buffer.from(channel, 'latin1');
  return keySlot(bytes, 0, bytes.length);
}
