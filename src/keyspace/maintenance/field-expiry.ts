/**
 * Active expiry of hash fields.
 *
 *   each database ─▶ the hashes that are due (expiry-index.ts) ─▶ a batch of expired fields per hash
 *
 * The scan repeats until no hash has expired fields, so a hash with a million of them is emptied over many short time
 * slices. Each hash keeps its fields sorted by expiry time (types/hash-ttls.ts).
 */
import { copyOf } from '../../base/bytes.js';
import type { Database } from '../database.js';
import type { Engine } from '../engine.js';
import { EVENT } from '../events.js';
import { DueScan } from './due-scan.js';

/** The number of fields that are deleted between two checks of the clock. They share one event. */
const BATCH = 128;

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
  /** Indexed by database. An element is created when the database first has a volatile hash. */
  private readonly scans: DueScan[] = [];
  /** The number of fields deleted since the last check of the clock. */
  private deleted = 0;
  /** True if the scan may have left expired fields behind. */
  private hasMore = false;
  /** The next database to visit. */
  private next = 0;

  constructor(private readonly engine: Engine) {}

  /** Deletes expired fields. Returns false if `outOfTime` ended the run first. */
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
    const { engine } = this;
    const scan = (this.scans[db.index] ??= new DueScan((e, slot) => this.expireBatch(db, e, slot)));
    const lastExpiredAt = Math.ceil(engine.expiredBefore) - 1;
    const shouldStop = (): boolean => {
      engine.activelyExpiredFields += this.deleted;
      this.deleted = 0;
      engine.feed?.deliver();
      engine.changes?.endDeletions();
      return outOfTime();
    };
    do {
      this.hasMore = false;
      if (!scan.run(db.volatileHashes, lastExpiredAt, engine.importing, shouldStop)) return false;
    } while (this.hasMore);
    return true;
  }

  private expireBatch(db: Database, e: number, slot: number): void {
    if (this.deleted >= BATCH) return;
    if (db.isExpired(e)) return db.expireNow(e, db.slotTable(slot));
    const event = this.engine.profile.fieldTtlDialect === 'valkey' ? EVENT['hexpired/active'] : EVENT.hexpired;
    this.deleted += deleteExpiredFields(db, e, BATCH, event);
    if (this.deleted >= BATCH) this.hasMore = true;
  }
}
