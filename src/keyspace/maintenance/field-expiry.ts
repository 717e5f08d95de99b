/**
 * Active expiry of hash fields.
 *
 *   each database ─▶ the next slot with volatile hashes ─▶ its next bucket ─▶ a batch of expired fields per hash
 *
 * The scan stays on a bucket until its hashes have no expired fields, and checks the clock after each batch. A hash
 * with a million expired fields is therefore emptied over many short time slices. Each hash keeps its fields sorted by
 * expiry time (types/hash-ttls.ts), so a hash with nothing to expire costs one comparison.
 */
import { copyOf } from '../../base/bytes.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Database } from '../database.js';
import type { Engine } from '../engine.js';
import { EVENT } from '../events.js';

/** The number of fields that are deleted between two checks of the clock. They share one event. */
const BATCH = 128;
/** A cycle leaves a database after this many hashes in a row without expired fields, or after this many buckets. */
const MAX_IDLE_HASHES = 200;
const MAX_IDLE_BUCKETS = 4000;
/** The number of buckets that are visited between two checks of the clock. */
const BUCKETS_PER_CHECK = 256;

interface ScanPosition {
  slot: number;
  cursor: number;
}

/**
 * Deletes up to `limit` expired fields of a hash, and the key if no field remains. Propagates HDEL and emits `event`.
 * Returns the number of fields deleted.
 */
export function deleteExpiredFields(db: Database, e: number, limit: number, event: number): number {
  const { engine } = db;
  const { changes, values } = engine;
  const { ttls } = values.hashes;
  const count = ttls.countBefore(e, engine.expiredBefore, limit);
  if (count === 0) return 0;
  db.willChange(e);
  const field = engine.slices[3];
  const isBatched = engine.profile.fieldTtlDialect === 'valkey';
  const begin = (fields: number) =>
    changes
      ?.expired(db.index, 2 + fields)
      .text('HDEL')
      .bytes(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
  const batch = isBatched ? begin(count) : undefined;
  for (let n = count; n > 0; n--) {
    ttls.readEarliest(e, field);
    (batch ?? begin(1))?.slice(field);
    engine.subkeys?.push(copyOf(field.u8, field.off, field.len).toString('latin1'));
    ttls.deleteEarliest(e);
  }
  engine.expiredFields += count;
  notify(db, e, event);
  if (values.hashes.count(e) > 0) {
    db.trackFieldTtls(e);
    engine.feed?.written(db, db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e), event);
  } else {
    db.unlink(e, db.tableOf(e));
    if (isBatched) db.propagateDeletion(e, engine.lazily.expire);
    notify(db, e, EVENT.del);
    if (!engine.snapshot?.keeps(e, db.kind(e), db.record(e))) db.release(e);
  }
  return count;
}

function notify(db: Database, e: number, event: number): void {
  db.engine.observer?.keyChanged(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e), event);
}

export class FieldExpiry {
  private readonly positions = new Map<number, ScanPosition>();
  private readonly found: number[] = [];
  /** The next database to visit. */
  private next = 0;

  constructor(private readonly engine: Engine) {}

  /** Deletes expired fields until few remain. Returns false if `outOfTime` ended the run first. */
  run(outOfTime: () => boolean): boolean {
    const { engine } = this;
    for (let left = engine.databaseCount; left > 0; left--) {
      const db = engine.database(this.next % engine.databaseCount);
      this.next = db.index + 1;
      if (db.volatileHashCount > 0 && !this.scan(db, outOfTime)) return false;
    }
    return true;
  }

  private scan(db: Database, outOfTime: () => boolean): boolean {
    const { found } = this;
    const position = this.positions.get(db.index) ?? { slot: 0, cursor: 0 };
    this.positions.set(db.index, position);
    const collect = (e: number): void => void (db.hasFieldTtls(e) && found.push(e));
    let hashes = 0;
    for (let buckets = 1; buckets <= MAX_IDLE_BUCKETS; buckets++) {
      if (hashes >= Math.min(db.volatileHashCount, MAX_IDLE_HASHES)) break;
      for (; db.volatileHashesInSlot[position.slot] === 0; position.cursor = 0)
        position.slot = (position.slot + 1) % SLOT_COUNT;
      if (this.engine.importing?.has(position.slot)) {
        position.slot = (position.slot + 1) % SLOT_COUNT;
        position.cursor = 0;
        hashes++;
        continue;
      }
      found.length = 0;
      const cursor = this.engine.tables.scan(db.slotTable(position.slot), position.cursor, collect);
      hashes += found.length;
      const deleted = this.expireFound(db);
      if (deleted > 0) hashes = buckets = 0;
      if (deleted < BATCH) {
        position.cursor = cursor;
        if (cursor === 0) position.slot = (position.slot + 1) % SLOT_COUNT;
      }
      if (buckets % BUCKETS_PER_CHECK === 0 && outOfTime()) return false;
    }
    return true;
  }

  private expireFound(db: Database): number {
    const { engine } = this;
    const event = engine.profile.fieldTtlDialect === 'valkey' ? EVENT['hexpired/active'] : EVENT.hexpired;
    let deleted = 0;
    for (const e of this.found) if (!db.isExpired(e)) deleted += deleteExpiredFields(db, e, BATCH, event);
    engine.activelyExpiredFields += deleted;
    engine.feed?.deliver();
    engine.changes?.endDeletions();
    return deleted;
  }
}
