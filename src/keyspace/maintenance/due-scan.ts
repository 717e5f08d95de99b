/** A resumable scan over the entries of an expiry index that are due. */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { type ExpiryIndex, SCAN_END, SCAN_START } from '../expiry-index.js';
import type { ImportingSlots } from '../importing-slots.js';

export class DueScan {
  private slot = 0;
  /** The position in each slot whose scan was interrupted. */
  private readonly cursors = new Map<number, number>();

  constructor(private readonly visit: (e: number, slot: number) => void) {}

  /**
   * Visits every entry whose time is at most `now`, and calls `shouldStop` after each leaf. Returns false if another
   * run is needed. That run starts with the next slot, so that a crowded slot cannot starve the others.
   */
  run(index: ExpiryIndex, now: number, hidden: ImportingSlots | null, shouldStop: () => boolean): boolean {
    const start = this.slot;
    for (let lap = 0; lap < 2; lap++) {
      const end = lap === 0 ? SLOT_COUNT : start;
      for (let slot = lap === 0 ? start : 0; slot < end; slot++) {
        slot = index.nextDueSlot(slot, now);
        if (slot >= end || hidden?.has(slot) || this.scanSlot(index, slot, now, shouldStop)) continue;
        this.slot = (slot + 1) % SLOT_COUNT;
        return false;
      }
    }
    this.slot = 0;
    if (this.cursors.size > 0) this.cursors.clear();
    return true;
  }

  private scanSlot(index: ExpiryIndex, slot: number, now: number, shouldStop: () => boolean): boolean {
    let cursor = this.cursors.get(slot) ?? SCAN_START;
    const isResumed = this.cursors.delete(slot);
    while (cursor !== SCAN_END) {
      cursor = index.visitDue(slot, cursor, now, this.visit);
      if (!shouldStop()) continue;
      if (cursor !== SCAN_END) this.cursors.set(slot, cursor);
      return false;
    }
    // Entries behind the cursor may have become due since the interruption.
    return !isResumed || this.scanSlot(index, slot, now, shouldStop);
  }
}
