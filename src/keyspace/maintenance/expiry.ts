/**
 * Active expiry: deletes expired keys that no client accesses (`activeExpireCycle`).
 *
 *   per run: each database ─▶ the slots that are due ─▶ their keys that are due (expiry-index.ts)
 *
 * Redis finds expired keys by sampling. Here a sample only provides `avg_ttl` and `expired_stale_perc` in INFO.
 */
import type { Engine } from '../engine.js';
import type { Database } from '../database.js';
import { DueScan } from './due-scan.js';
import { FieldExpiry } from './field-expiry.js';

const SAMPLE = 16;
/** The weights of a new sample in the moving averages of the TTL and of the percentage of expired keys. */
const TTL_WEIGHT = 0.02;
const STALE_WEIGHT = 0.05;
/** Multiples of the golden ratio spread evenly over the range from 0 to 1. */
const PHASE_STEP = (Math.sqrt(5) - 1) / 2;
/** The clock is checked after this many steps. Reading a leaf of the index is one step, and so is deleting a key. */
const STEPS_PER_CHECK = 32;

export class Expiry {
  /** False after DEBUG SET-ACTIVE-EXPIRE 0. */
  enabled = true;
  /** The `active-expire-effort` setting, from 1 to 10. It sets the time limit (node/time/expiry-cycle.ts). */
  effort = 1;
  /** `expired_stale_perc` and `expired_time_cap_reached_count` in INFO. */
  stalePercent = 0;
  timeCapReached = 0;
  /** Indexed by database. An element is created when the database first has a volatile key. */
  private readonly scans: DueScan[] = [];
  /** `next` is the index of the next database to visit. `unvisited` is the number of databases left in this cycle. */
  private next = 0;
  private unvisited = 0;
  private steps = 0;
  /** Shifts the evenly spaced ranks of a sample, by a fraction of their distance. */
  private phase = 0;
  private readonly fields: FieldExpiry;
  /** Keys and fields take turns to go first, so that neither can use up every time slice. */
  private fieldsFirst = false;

  constructor(private readonly engine: Engine) {
    this.fields = new FieldExpiry(engine);
  }

  /** Deletes expired keys and hash fields. Returns false if `outOfTime` ended the run before the work was done. */
  run(outOfTime: () => boolean): boolean {
    if (!this.enabled || !this.engine.mayExpire) return true;
    this.fieldsFirst = !this.fieldsFirst;
    if (this.fieldsFirst) return this.fields.run(outOfTime) && this.expireKeys(outOfTime);
    return this.expireKeys(outOfTime) && this.fields.run(outOfTime);
  }

  /**
   * Returns false if time ran out. The next run then starts with the next database, so that one database cannot starve
   * the others.
   */
  private expireKeys(outOfTime: () => boolean): boolean {
    const { engine } = this;
    let sampled = 0;
    let stale = 0;
    let timedOut = false;
    const shouldStop = (): boolean => {
      if (++this.steps < STEPS_PER_CHECK) return false;
      this.steps = 0;
      return outOfTime();
    };
    this.steps = 0;
    this.phase = (this.phase + PHASE_STEP) % 1;
    if (this.unvisited === 0) this.unvisited = engine.databaseCount;
    for (; this.unvisited > 0 && !timedOut; this.next = (this.next + 1) % engine.databaseCount) {
      const db = engine.database(this.next);
      this.unvisited--;
      if (db.volatileCount === 0) continue;
      const count = Math.min(SAMPLE, db.volatileCount);
      sampled += count;
      stale += this.sample(db, count);
      const isDone = this.scanOf(db).run(db.volatileKeys, engine.now, engine.importing, shouldStop);
      if (!isDone) this.unvisited = engine.databaseCount;
      timedOut = !isDone || shouldStop();
    }
    engine.changes?.endDeletions();
    this.stalePercent += ((sampled === 0 ? 0 : (stale * 100) / sampled) - this.stalePercent) * STALE_WEIGHT;
    return this.unvisited === 0;
  }

  private scanOf(db: Database): DueScan {
    return (this.scans[db.index] ??= new DueScan((e, slot) => {
      this.steps++;
      db.expireNow(e, db.slotTable(slot));
    }));
  }

  /** Updates the average TTL from `count` volatile keys. Returns how many of them have expired. */
  private sample(db: Database, count: number): number {
    const { volatileKeys, volatileCount } = db;
    const offset = Math.floor(this.phase * volatileCount);
    let alive = 0;
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const left = db.expireAt(volatileKeys.select(Math.floor((i * volatileCount + offset) / count))) - this.engine.now;
      if (left <= 0) continue;
      alive++;
      sum += left;
    }
    if (alive > 0) db.averageTtlMs += (sum / alive - db.averageTtlMs) * (db.averageTtlMs === 0 ? 1 : TTL_WEIGHT);
    return count - alive;
  }
}
