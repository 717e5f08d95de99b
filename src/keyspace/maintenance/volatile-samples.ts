/**
 * Draws random volatile keys for eviction, many at a time, so that their cache misses overlap.
 *
 * Each draw is a short run of the expiry index, whose keys share a leaf. Such keys often have similar ages, so the runs
 * take turns. Only positions are kept, because a key may be deleted before its turn.
 *
 * HOT path (benchmark: --parts hard-cases --cases volatile-lru).
 */
import type { Database } from '../database.js';

const RUNS = 32;
const RUN_LENGTH = 8;
const DRAWN_AT_ONCE = RUNS * RUN_LENGTH;

export class VolatileSamples {
  /** The slot of the entry that `next` has returned. */
  slot = 0;
  private readonly slots = new Int32Array(DRAWN_AT_ONCE);
  private readonly positions = new Int32Array(DRAWN_AT_ONCE);
  private readonly prefetched = new Int32Array(DRAWN_AT_ONCE);
  private left = 0;

  constructor(private readonly db: Database) {}

  /** Returns the entry of a random volatile key. The database must have one. */
  next(): number {
    const { volatileKeys } = this.db;
    for (;;) {
      if (this.left === 0) this.draw();
      this.slot = this.slots[--this.left];
      const p = this.positions[this.left];
      if (p < volatileKeys.countIn(this.slot)) return volatileKeys.entryAt(this.slot, p);
    }
  }

  private draw(): void {
    const { slots, positions, prefetched } = this;
    const { volatileKeys, engine } = this.db;
    for (let run = 0; run < RUNS; run++) {
      let p = volatileKeys.locate(Math.floor(engine.random() * volatileKeys.size));
      let slot = volatileKeys.selectedSlot;
      for (let k = run; k < DRAWN_AT_ONCE; k += RUNS, p++) {
        if (p === volatileKeys.countIn(slot)) {
          slot = volatileKeys.slotAfter(slot);
          p = 0;
        }
        slots[k] = slot;
        positions[k] = p;
      }
    }
    for (let k = 0; k < DRAWN_AT_ONCE; k++) prefetched[k] = volatileKeys.entryAt(slots[k], positions[k]);
    engine.ahead.load(prefetched, DRAWN_AT_ONCE);
    this.left = DRAWN_AT_ONCE;
  }
}
