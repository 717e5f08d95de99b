/**
 * Incrementally frees databases that are no longer used: those flushed during a snapshot, those replaced by a full
 * sync, and those that hold the keys of trimmed slots.
 *
 *   keys move to a detached Database ──▶ (a running snapshot finishes emitting them) ──▶ freed slot by slot
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { NO_SNAPSHOT, Database } from '../database.js';
import type { Engine } from '../engine.js';
import { NONE, STRING_EMBSTR } from '../entry.js';
import { nextSlot } from '../scan.js';

/** The number of entries to free between two checks of the clock. */
const SLICE = 256;

export class FlushedDatabases {
  readonly databases: Database[] = [];
  /** The databases whose keys are still being read. They are not freed until they leave this set. */
  readonly pinned = new Set<Database>();
  /** The first slot of `current` that may still have keys. */
  private slot = 0;
  private current: Database | null = null;
  /** An unlinked entry whose value is partly freed. */
  private entry = NONE;

  constructor(
    private readonly engine: Engine,
    private readonly onFreed: () => void,
  ) {}

  /** The number of keys waiting to be freed. */
  get pending(): number {
    let keys = this.entry === NONE ? 0 : 1;
    for (const db of this.databases) keys += db.size;
    return keys;
  }

  /** Creates an empty database that can take over slots of `db`. A running snapshot treats it as a part of `db`. */
  addHolder(db: Database): Database {
    const holder = new Database(this.engine, db.index);
    holder.mark = db.mark;
    holder.snapshotIndex = db.snapshotIndex;
    this.databases.push(holder);
    return holder;
  }

  /**
   * Takes over the keys of a slot in constant time. Slots share a holder where possible, because each holder has a slot
   * directory.
   */
  takeSlot(db: Database, slot: number): void {
    const hasRoom = (each: Database): boolean =>
      each.snapshotIndex === db.snapshotIndex &&
      each.mark === db.mark &&
      each.keysInSlot(slot) === 0 &&
      !this.pinned.has(each);
    db.moveSlotTo(slot, this.databases.find(hasRoom) ?? this.addHolder(db));
    this.slot = Math.min(this.slot, slot);
  }

  /** The first flushed database that is no longer needed by a snapshot or a reader and can be freed. */
  private get next(): Database | undefined {
    return this.databases.find((db) => db.snapshotIndex === NO_SNAPSHOT && !this.pinned.has(db));
  }

  get hasWork(): boolean {
    return this.entry !== NONE || this.next !== undefined;
  }

  /** Frees one batch of entries. Returns false if there was nothing to free. */
  work(): boolean {
    const db = this.next;
    if (db === undefined && this.entry === NONE) return false;
    for (let left = SLICE; left > 0; left--) {
      if (this.entry !== NONE) {
        if (!this.freeEntry()) return true;
      } else if (db === undefined || !this.takeFrom(db)) return true;
    }
    return true;
  }

  /**
   * Unlinks the next entry from `db` and stores its address in `this.entry`. If `db` is empty, frees `db` and returns
   * false.
   */
  private takeFrom(db: Database): boolean {
    if (db !== this.current) this.slot = 0;
    this.current = db;
    this.slot = nextSlot(db, this.slot - 1);
    if (this.slot < SLOT_COUNT) {
      const e = db.takeAny(this.slot);
      // MOVE can bring a value that a snapshot is still writing into a database that the snapshot has finished.
      if (!this.engine.snapshot?.keeps(e, db.kind(e), db.record(e))) this.entry = e;
      return true;
    }
    this.current = null;
    db.freeDirectory();
    this.databases.splice(this.databases.indexOf(db), 1);
    return false;
  }

  /** Frees part of the value of `this.entry`. Returns true once the value and the entry are completely freed. */
  private freeEntry(): boolean {
    const { arena, values } = this.engine;
    const e = this.entry;
    const db = this.engine.database(0);
    const kind = db.kind(e);
    if (kind > STRING_EMBSTR && !values.freeSome(kind, db.record(e), SLICE)) return false;
    arena.free(e);
    this.entry = NONE;
    this.onFreed();
    return true;
  }

  /** Discards all pending work, after the arena has been reset. */
  reset(): void {
    this.databases.length = 0;
    this.pinned.clear();
    this.entry = NONE;
    this.current = null;
  }
}
