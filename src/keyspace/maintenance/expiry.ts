/**
 * Active expiry: deletes expired keys that no client accesses (`activeExpireCycle`).
 *
 *   per run: each database ─▶ the next slots with volatile keys ─▶ a sample of about 20 volatile keys
 *            more than 10% expired? sample again ── otherwise the next database ── until the time limit
 *
 * The scan resumes where it stopped, so it eventually visits every volatile key. The samples also provide `avg_ttl` in
 * INFO. As in Redis, `active-expire-effort` adjusts the threshold and the sample size.
 */
import type { Engine } from '../engine.js';
import { EXTRA } from '../entry.js';
import type { Database } from '../database.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { FieldExpiry } from './field-expiry.js';

const SAMPLE = 20;
const SAMPLE_PER_EFFORT = 5;
/** The cycle moves on to the next database when at most this percentage of a sample has expired. */
const TOLERATED_PERCENT = 10;
/** The maximum number of buckets per sample, so that a slot with many non-volatile keys cannot stall the cycle. */
const BUCKETS_PER_SAMPLE = 400;
/** The weight of a new sample in the moving average of the TTL. */
const AVERAGE_WEIGHT = 0.02;

interface ScanPosition {
  slot: number;
  cursor: number;
}

export class Expiry {
  /** False after DEBUG SET-ACTIVE-EXPIRE 0. */
  enabled = true;
  /** The `active-expire-effort` setting, from 1 to 10. */
  effort = 1;
  /** `expired_stale_perc` and `expired_time_cap_reached_count` in INFO. */
  stalePercent = 0;
  timeCapReached = 0;
  private readonly positions: ScanPosition[] = [];
  private readonly expiredEntries: number[] = [];
  /** `next` is the index of the next database to visit. `unvisited` is the number of databases left in this cycle. */
  private next = 0;
  private unvisited = 0;
  private seen = 0;
  private ttlSum = 0;
  private readonly fields: FieldExpiry;
  /** Keys and fields take turns to go first, so that neither can use up every time slice. */
  private fieldsFirst = false;

  constructor(private readonly engine: Engine) {
    this.fields = new FieldExpiry(engine);
    for (let i = 0; i < engine.databaseCount; i++) this.positions.push({ slot: 0, cursor: 0 });
  }

  /** Deletes expired keys and hash fields. Returns false if `outOfTime` ended the run before the work was done. */
  run(outOfTime: () => boolean): boolean {
    if (!this.enabled || !this.engine.mayExpire) return true;
    this.fieldsFirst = !this.fieldsFirst;
    if (this.fieldsFirst) return this.fields.run(outOfTime) && this.expireKeys(outOfTime);
    return this.expireKeys(outOfTime) && this.fields.run(outOfTime);
  }

  /**
   * Deletes expired keys until few remain, and calls `outOfTime` after each sample. Returns false if time ran out. The
   * next run then starts with the next database, so that one database cannot starve the others.
   */
  private expireKeys(outOfTime: () => boolean): boolean {
    const { engine, positions } = this;
    const tolerated = TOLERATED_PERCENT - (this.effort - 1);
    let sampled = 0;
    let expired = 0;
    let timedOut = false;
    if (this.unvisited === 0) this.unvisited = positions.length;
    for (; this.unvisited > 0 && !timedOut; this.next = (this.next + 1) % positions.length) {
      const db = engine.database(this.next);
      let hasMany = db.volatileCount > 0;
      while (hasMany && !timedOut) {
        const deleted = this.sample(db, positions[this.next]);
        sampled += this.seen;
        expired += deleted;
        hasMany = db.volatileCount > 0 && deleted * 100 > this.seen * tolerated;
        timedOut = outOfTime();
      }
      this.unvisited = hasMany ? positions.length : this.unvisited - 1;
    }
    this.finishRun(sampled, expired);
    return this.unvisited === 0;
  }

  private finishRun(sampled: number, expired: number): void {
    this.engine.changes?.endDeletions();
    const now = sampled === 0 ? 0 : (expired * 100) / sampled;
    this.stalePercent = now * 0.05 + this.stalePercent * 0.95;
  }

  /** Samples one batch of volatile keys and deletes those that have expired. Returns the number of keys deleted. */
  private sample(db: Database, position: ScanPosition): number {
    const wanted = SAMPLE + SAMPLE_PER_EFFORT * (this.effort - 1);
    const { tables } = this.engine;
    let expired = 0;
    let buckets = 0;
    this.seen = this.ttlSum = 0;
    for (let slots = 0; slots <= SLOT_COUNT && this.seen < wanted && buckets < BUCKETS_PER_SAMPLE; ) {
      if (db.volatileInSlot[position.slot] === 0 || this.engine.importing?.has(position.slot)) {
        const gap = nextNonzero(db.volatileInSlot, position.slot + 1) - position.slot;
        const skipped = Math.min(gap, SLOT_COUNT + 1 - slots);
        position.slot = (position.slot + skipped) % SLOT_COUNT;
        position.cursor = 0;
        slots += skipped;
        continue;
      }
      const t = db.slotTable(position.slot);
      position.cursor = tables.scan(t, position.cursor, (e) => this.inspect(db, e));
      buckets++;
      expired += this.deleteExpired(db, t);
      if (position.cursor === 0) {
        position.slot = (position.slot + 1) % SLOT_COUNT;
        slots++;
      }
    }
    this.updateAverageTtl(db, expired);
    return expired;
  }

  private inspect(db: Database, e: number): void {
    if ((db.meta(e) & EXTRA) === 0) return;
    this.seen++;
    const left = db.expireAt(e) - this.engine.now;
    if (left <= 0) this.expiredEntries.push(e);
    else this.ttlSum += left;
  }

  /** Deletes the expired keys found in the last scan step. The scan cursor stays valid. */
  private deleteExpired(db: Database, t: number): number {
    const n = this.expiredEntries.length;
    if (n === 0) return 0;
    for (const e of this.expiredEntries) db.expireNow(e, t);
    this.expiredEntries.length = 0;
    return n;
  }

  private updateAverageTtl(db: Database, expired: number): void {
    const alive = this.seen - expired;
    if (alive <= 0) return;
    const average = this.ttlSum / alive;
    if (db.averageTtlMs === 0) db.averageTtlMs = average;
    else db.averageTtlMs += (average - db.averageTtlMs) * AVERAGE_WEIGHT;
  }
}

/**
 * Returns the first slot from `slot` on whose count is not zero, or SLOT_COUNT. With few volatile keys, every tick
 * passes over all slots, so this tests four at a time.
 */
function nextNonzero(counts: Int32Array, slot: number): number {
  while (slot + 4 <= SLOT_COUNT && (counts[slot] | counts[slot + 1] | counts[slot + 2] | counts[slot + 3]) === 0)
    slot += 4;
  while (slot < SLOT_COUNT && counts[slot] === 0) slot++;
  return slot;
}
