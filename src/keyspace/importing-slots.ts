/**
 * The slots that an atomic slot migration is importing. Their keys still belong to the source, so they are hidden from
 * SCAN, KEYS, RANDOMKEY and DBSIZE, and they are neither evicted nor actively expired.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import type { Database } from './database.js';

/** This many draws cost about as much as counting the keys of every slot. */
const MAX_DRAWS = 256;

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
    if (db.volatileCount > 0) for (const slot of this.slots) count += db.volatileKeys.countIn(slot);
    return count;
  }

  /**
   * Picks a slot that is not being imported, weighted by `countIn`, which must not be 0 for all of them. `draw` does
   * the same for all slots. It is faster, but rarely succeeds if nearly all keys are hidden.
   */
  randomOtherSlot(
    db: Database,
    draw: (db: Database) => number,
    countIn: (db: Database, slot: number) => number,
  ): number {
    for (let tries = 0; tries < MAX_DRAWS; tries++) {
      const slot = draw(db);
      if (!this.has(slot)) return slot;
    }
    let total = 0;
    for (let slot = 0; slot < SLOT_COUNT; slot++) if (!this.has(slot)) total += countIn(db, slot);
    let slot = -1;
    for (let rank = Math.floor(db.engine.random() * total); rank >= 0; )
      if (!this.has(++slot)) rank -= countIn(db, slot);
    return slot;
  }
}

/** The number of keys that clients can see. */
export function visibleSize(db: Database): number {
  return db.size - (db.engine.importing?.keysIn(db) ?? 0);
}
