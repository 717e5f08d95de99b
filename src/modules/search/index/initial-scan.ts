/**
 * Indexes the existing keys in small steps, while the feed reports the keys that change meanwhile. Unlike SCAN, it
 * includes the slots that are being imported, because nothing reports their keys again when the import ends.
 */
import { nextSlot } from '../../../keyspace/scan.js';
import { SLOT_COUNT } from '../../../slots/slot-set.js';
import type { Field } from '../schema/definition.js';
import type { SearchIndex } from './search-index.js';

const BUCKETS_PER_CHECK = 16;

export class InitialScan {
  private slot = 0;
  private cursor = 0;
  private visited = 0;

  /** `fields` lack values until the scan ends. Null means that whole documents may be missing or wrong. */
  constructor(
    private readonly index: SearchIndex,
    readonly fields: ReadonlySet<Field> | null,
  ) {}

  /** The part of the keys that is done. Below 1. */
  get progress(): number {
    return Math.min(this.visited / (this.index.db.size + 1), 0.99);
  }

  /** Returns true when the scan is complete. */
  run(isOver: () => boolean): boolean {
    const { db, usage, context } = this.index;
    const startedAt = context.host.monotonicMs();
    for (let steps = 1; this.slot < SLOT_COUNT && (steps % BUCKETS_PER_CHECK !== 0 || !isOver()); steps++) {
      const isEmpty = db.keysInSlot(this.slot) === 0;
      this.cursor = isEmpty ? 0 : db.engine.tables.scan(db.slotTable(this.slot), this.cursor, this.visit);
      if (this.cursor === 0) this.slot = nextSlot(db, this.slot);
    }
    usage.indexingMs += context.host.monotonicMs() - startedAt;
    return this.slot === SLOT_COUNT;
  }

  private readonly visit = (e: number): void => {
    this.visited++;
    if (this.index.covers(e)) this.index.update(e, 'scan');
  };
}
