/**
 * Visits every block that the keys own, in steps between which commands run.
 *
 *   shared names ─▶ each database: directory ─▶ each slot: buckets ─▶ each key: entry ─▶ value
 *                                                          └▶ after the keys: the nodes of both expiry indexes
 *
 * The walk has SCAN's guarantee. It can miss a key that is renamed, moved or swapped meanwhile, which only keeps a
 * segment until the next pass. It changes neither the order of a table nor a key's LRU clock.
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Database } from '../database.js';
import type { Engine } from '../engine.js';
import { HASH, type Kind, NEXT, NONE, SEG_MASK, SEG_SHIFT, STRING_EMBSTR } from '../entry.js';
import type { ExpiryIndex } from '../expiry-index.js';
import { type Mover, Position } from '../memory/mover.js';
import { nextSlot } from '../scan.js';

const BEFORE_SLOTS = -1;

/** A value that needs more steps. Its entry may move, so it is found again by the hash of its key. */
interface Unfinished {
  readonly slot: number;
  readonly hash: number;
  readonly kind: Kind;
  readonly position: Position;
  hasMoved: boolean;
}

export class KeyWalk {
  /** The numbers of visited keys of which something was moved, and of which nothing was. */
  keyHits = 0;
  keyMisses = 0;
  private database = 0;
  private slot = BEFORE_SLOTS;
  private part: 'keys' | 'volatileKeys' | 'volatileHashes' = 'keys';
  /** The position within that part of the slot. */
  private cursor = 0;
  private position = new Position();
  private readonly unfinished: Unfinished[] = [];

  constructor(
    private readonly engine: Engine,
    private readonly mover: Mover,
  ) {}

  restart(): void {
    this.database = this.cursor = this.unfinished.length = 0;
    this.slot = BEFORE_SLOTS;
    this.part = 'keys';
    this.position = new Position();
    this.engine.values.listMover.forget();
  }

  /** Visits about `budget` blocks. Returns true at the end of the last database. The next step then restarts. */
  step(budget: number): boolean {
    const { engine, mover } = this;
    for (mover.budget = budget; !mover.isSpent; ) {
      const db = engine.database(this.database);
      if (this.unfinished.length > 0) this.resume(db, this.unfinished[0]);
      else if (this.slot === BEFORE_SLOTS) this.enter(db);
      else if (this.part !== 'keys') this.scanIndex(db, db[this.part]);
      else if (this.slot < SLOT_COUNT) this.scanBucket(db);
      else if (++this.database < engine.databaseCount) this.slot = BEFORE_SLOTS;
      else {
        this.restart();
        return true;
      }
    }
    return false;
  }

  private enter(db: Database): void {
    const { mover } = this;
    const budget = --mover.budget;
    if (this.database === 0) this.engine.values.hashes.shared.lists.relocateTable(mover);
    db.relocateDirectory(mover);
    // A directory alone would use up a forced step, so that the keys would move only after every other command.
    if (db.arena.movesEverything) mover.budget = budget;
    this.slot = db.size === 0 ? SLOT_COUNT : nextSlot(db, BEFORE_SLOTS);
  }

  private scanBucket(db: Database): void {
    const { tables } = this.engine;
    const t = db.slotTable(this.slot);
    this.mover.budget--;
    if (t !== NONE && this.cursor === 0) tables.relocateBuckets(t, this.mover);
    this.cursor = t === NONE ? 0 : tables.scan(t, this.cursor, this.visit);
    if (this.cursor === 0) this.part = 'volatileKeys';
  }

  private scanIndex(db: Database, index: ExpiryIndex): void {
    this.cursor = index.relocateNodes(this.slot, this.cursor, this.mover);
    if (this.cursor !== 0) return;
    this.part = this.part === 'volatileKeys' ? 'volatileHashes' : 'keys';
    if (this.part === 'keys') this.slot = nextSlot(db, this.slot);
  }

  private readonly visit = (found: number): void => {
    const { engine, mover, position, slot } = this;
    const db = engine.database(this.database);
    const { hits } = mover;
    const e = mover.wants(found) ? db.relocate(found, db.slotTable(slot)) : found;
    const kind = db.kind(e);
    // Only one value at a time may be half done, because all lists share one bookmark.
    const isDone =
      kind <= STRING_EMBSTR || (this.unfinished.length === 0 && engine.values.relocate(e, mover, position));
    if (isDone) return this.countKey(mover.hits > hits);
    this.unfinished.push({ slot, hash: this.word(e, HASH), kind, position, hasMoved: mover.hits > hits });
    this.position = new Position();
  };

  private resume(db: Database, value: Unfinished): void {
    const { engine, mover } = this;
    const { hits } = mover;
    let e = db.size === 0 ? NONE : engine.tables.firstOf(db.slotTable(value.slot), value.hash);
    while (e !== NONE && (this.word(e, HASH) !== value.hash || db.kind(e) !== value.kind)) e = this.word(e, NEXT);
    const isDone = e === NONE || engine.values.relocate(e, mover, value.position);
    value.hasMoved ||= mover.hits > hits;
    if (!isDone) return;
    this.unfinished.shift();
    this.countKey(value.hasMoved);
    engine.values.listMover.forget();
  }

  private countKey(hasMoved: boolean): void {
    if (hasMoved) this.keyHits++;
    else this.keyMisses++;
  }

  private word(e: number, index: number): number {
    return this.engine.arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + index];
  }
}
