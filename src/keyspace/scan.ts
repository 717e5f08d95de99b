/**
 * Iterates over the keys of a database, for SCAN, KEYS and RANDOMKEY.
 *
 *   cursor   │ cursor within the slot's table (TableOps.scan) │ slot (14 bits) │      0 = start and end
 *
 * SCAN visits one slot after another. It returns every key that exists for the whole scan, because the table cursor
 * guarantees that within a slot and a key never changes its slot. A cursor has at most 45 bits, so it is exact in a
 * double.
 *
 * A step only collects entries; the caller checks them for expiry afterwards. Deleting an expired key during the step
 * could shrink the table that is being iterated.
 */
import { GROUP_SHIFT, type Database } from './database.js';
import { SLOT_COUNT } from '../slots/slot-set.js';
import { NONE } from './entry.js';
import { visibleSize } from './importing-slots.js';
import { NumberList } from './scratch.js';

const GROUP_SLOTS = 1 << GROUP_SHIFT;
/** On a replica whose keys are all volatile, RANDOMKEY returns an expired key after this many tries. */
const RANDOM_TRIES = 100;

/** Implements the iteration for SCAN. One instance is reused for all databases. */
export class KeyScan {
  /** The entries found by the last step, including expired ones (see `expireIfNeeded`). Valid until the next write. */
  readonly found = new NumberList();
  private readonly collect = (e: number): void => {
    this.found.push(e);
  };

  /** A step does not end within a slot that has at most `wholeSlotKeys` keys. */
  constructor(private readonly wholeSlotKeys = 0) {}

  /** Scans from `cursor` and collects about `count` keys in `found`. Returns the next cursor, or 0 after `lastSlot`. */
  step(db: Database, cursor: number, count: number, lastSlot = SLOT_COUNT - 1): number {
    const { tables, importing } = db.engine;
    this.found.length = 0;
    let slot = cursor % SLOT_COUNT;
    let inner = Math.floor(cursor / SLOT_COUNT);
    // As in Redis, limit the buckets visited, so that a sparse table does not block the server.
    let visits = count * 10;
    while (slot <= lastSlot) {
      const t = db.keysInSlot(slot) === 0 || importing?.has(slot) ? NONE : db.slotTable(slot);
      while (t !== NONE) {
        inner = tables.scan(t, inner, this.collect);
        const isEnough = this.found.length >= count || --visits <= 0;
        if (isEnough && inner !== 0 && db.keysInSlot(slot) > this.wholeSlotKeys) return inner * SLOT_COUNT + slot;
        if (inner === 0) break;
      }
      inner = 0;
      slot = nextSlot(db, slot);
      if (this.found.length >= count || visits <= 0) break;
    }
    return slot > lastSlot ? 0 : slot;
  }
}

/** The next non-empty slot after `slot`, or SLOT_COUNT if there is none. */
export function nextSlot(db: Database, slot: number): number {
  for (slot++; slot < SLOT_COUNT; ) {
    if (slot % GROUP_SLOTS === 0 && db.groups[slot >> GROUP_SHIFT] === 0) slot += GROUP_SLOTS;
    else if (db.keysInSlot(slot) !== 0) return slot;
    else slot++;
  }
  return SLOT_COUNT;
}

/** Returns true if the key has expired. On a primary, the expired key is also deleted. */
export function expireIfNeeded(db: Database, e: number): boolean {
  if (!db.isExpired(e)) return false;
  if (db.engine.mayExpire) db.expireNow(e, db.tableOf(e));
  return true;
}

/** Calls `visit` for every key that has not expired. `visit` must not modify the database. */
export function eachKey(db: Database, visit: (e: number) => void): void {
  eachStoredKey(db, (e) => {
    if (!db.isExpired(e)) visit(e);
  });
}

/** Like `eachKey`, but includes the keys that have expired and are not deleted yet. */
export function eachStoredKey(db: Database, visit: (e: number) => void): void {
  for (let slot = nextSlot(db, -1); slot < SLOT_COUNT; slot = nextSlot(db, slot))
    if (!db.engine.importing?.has(slot)) db.engine.tables.each(db.slotTable(slot), visit);
}

/**
 * Like `eachStoredKey`, but includes the hidden keys of an atomic slot import. A file must have them: a replica that
 * restarts from it continues the import at the file's replication offset.
 */
export function eachKeyToSave(db: Database, visit: (e: number) => void): void {
  for (let slot = nextSlot(db, -1); slot < SLOT_COUNT; slot = nextSlot(db, slot))
    db.engine.tables.each(db.slotTable(slot), visit);
}

/** Returns up to `limit` keys of a slot. Expired keys are included, because a migration must remove them too. */
export function keysOfSlot(db: Database, slot: number, limit: number): NumberList {
  const found = new NumberList();
  const wanted = Math.min(limit, db.keysInSlot(slot));
  const collect = (e: number): void => {
    if (found.length < wanted) found.push(e);
  };
  let cursor = 0;
  if (wanted > 0)
    do cursor = db.engine.tables.scan(db.slotTable(slot), cursor, collect);
    while (found.length < wanted && cursor !== 0);
  return found;
}

/** Returns a random key that has not expired, or NONE. */
export function randomKey(db: Database): number {
  const { engine } = db;
  for (let tries = 1; visibleSize(db) > 0; tries++) {
    const t = db.slotTable(randomVisibleSlot(db));
    const e = engine.tables.random(t, engine.random);
    if (!expireIfNeeded(db, e)) return e;
    if (!engine.mayExpire && tries === RANDOM_TRIES && db.volatileCount === db.size) return e;
  }
  return NONE;
}

/** Like `randomSlot`, but never picks a slot that is being imported. The database must have a visible key. */
export function randomVisibleSlot(db: Database): number {
  const { importing } = db.engine;
  return importing === null ? randomSlot(db) : importing.randomOtherSlot(db, randomSlot, keysInSlot);
}

function keysInSlot(db: Database, slot: number): number {
  return db.keysInSlot(slot);
}

/** Picks a slot of a non-empty database at random, weighted by its number of keys. */
export function randomSlot(db: Database): number {
  let left = (db.engine.random() * db.size) | 0;
  const { groups } = db;
  let group = 0;
  while (left >= groups[group]) left -= groups[group++];
  const first = group << GROUP_SHIFT;
  return first + db.engine.tables.indexOfRank(db.slotTable(first), left);
}
