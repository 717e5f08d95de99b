/**
 * The slots that an atomic slot migration is importing. Their keys still belong to the source, so they are hidden from
 * SCAN, KEYS, RANDOMKEY and DBSIZE, and they are neither evicted nor actively expired.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import type { Database } from './database.js';

export class ImportingSlots {
  private readonly mask = new Uint8Array(SLOT_COUNT);

  constructor(private readonly slots: readonly number[]) {
    for (const slot of slots) this.mask[slot] = 1;
  }

  has(slot: number): boolean {
    return this.mask[slot] === 1;
  }

  keysIn(db: Database): number {
    let count = 0;
    for (const slot of this.slots) count += db.keysInSlot(slot);
    return count;
  }

  volatileKeysIn(db: Database): number {
    let count = 0;
    if (db.volatileCount > 0) for (const slot of this.slots) count += db.volatileInSlot[slot];
    return count;
  }
}

/** The number of keys that clients can see. */
export function visibleSize(db: Database): number {
  return db.size - (db.engine.importing?.keysIn(db) ?? 0);
}
