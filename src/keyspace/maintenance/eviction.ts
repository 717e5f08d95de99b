/**
 * Chooses and evicts keys when `maxmemory` is reached (`performEvictions`).
 *
 *   sample a few keys ──▶ pool of the 16 best candidates ──▶ evict the best that still exists
 *
 * The pool persists between calls, so a few samples per call approximate true LRU, LFU or TTL order. It identifies a
 * key by slot, hash and address. A key that has moved or been used since is skipped. The random policies take one
 * sample.
 *
 * Every key that the policy allows is equally likely to be sampled, whatever its slot. The volatile policies draw from
 * the expiry index, so they never read a key without a TTL.
 *
 * HOT path (benchmark: --workloads evict), because a full cache evicts on every write. Variables: `t` is a slot's hash
 * table, and `e` is an entry address.
 */
import { visibleSize } from '../importing-slots.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Engine } from '../engine.js';
import { EXTRA, HASH, NEXT, NONE, SEG_MASK, SEG_SHIFT } from '../entry.js';
import { EVENT } from '../events.js';
import type { Database } from '../database.js';
import { expireIfNeeded, nextSlot, randomVisibleSlot } from '../scan.js';
import { type Candidate, EvictionPool } from './eviction-pool.js';
import { KeySweep, type Ranking } from './key-sweep.js';
import { VolatileSamples } from './volatile-samples.js';

/** With fewer keys, the runs of a batch of samples would often overlap, so each sample is drawn separately. */
const MANY_KEYS = 2048;

export type Policy =
  | 'noeviction'
  | 'allkeys-lru'
  | 'allkeys-lrm'
  | 'allkeys-lfu'
  | 'allkeys-random'
  | 'volatile-lru'
  | 'volatile-lrm'
  | 'volatile-lfu'
  | 'volatile-random'
  | 'volatile-ttl';

function randomVolatileSlot(db: Database): number {
  db.volatileKeys.locate(Math.floor(db.engine.random() * db.volatileCount));
  return db.volatileKeys.selectedSlot;
}

function volatileKeysInSlot(db: Database, slot: number): number {
  return db.volatileKeys.countIn(slot);
}

export class Eviction implements Ranking {
  private currentPolicy: Policy = 'noeviction';
  /** The number of keys to sample per database (`maxmemory-samples`). */
  samples = 5;
  private readonly pool = new EvictionPool();
  private nextDatabase = 0;
  private volatileOnly = false;
  private isRandom = false;
  private isByTtl = false;
  /** Indexed by database. An element is created when the database is first sampled. */
  private readonly sweeps: KeySweep[] = [];
  private readonly volatileSamples: VolatileSamples[] = [];

  constructor(private readonly engine: Engine) {}

  get policy(): Policy {
    return this.currentPolicy;
  }

  /** A change drops the candidates, because they were ranked by the old policy. */
  set policy(policy: Policy) {
    if (policy === this.currentPolicy) return;
    this.pool.clear();
    this.sweeps.length = 0;
    this.currentPolicy = policy;
    this.volatileOnly = policy.startsWith('volatile');
    this.isRandom = policy.endsWith('random');
    this.isByTtl = policy === 'volatile-ttl';
  }

  /** Evicts one key. Returns false if the policy allows none to be evicted. */
  evictOne(lazily: boolean): boolean {
    if (this.policy === 'noeviction') return false;
    while (this.isRandom ? this.sampleNext() : this.sampleAll()) {
      const candidate = this.pool.take();
      const db = this.engine.database(candidate.database);
      if (this.engine.importing?.has(candidate.slot)) continue;
      if (!this.exists(db, candidate) || !this.isEvictable(db, candidate.entry)) continue;
      if (this.stalenessOf(db, candidate.entry) < candidate.staleness) continue;
      this.evict(db, candidate.entry, db.slotTable(candidate.slot), lazily);
      return true;
    }
    return false;
  }

  private evict(db: Database, e: number, t: number, lazily: boolean): void {
    // If the key has already expired, expire it instead of evicting it. Otherwise an observer's lookup would delete the
    // key in the middle of the eviction.
    if (this.engine.mayExpire && expireIfNeeded(db, e)) return void this.engine.lazyFree.freeDeferred();
    const { lazyFree, observer, stopwatch } = this.engine;
    this.engine.evictedKeys++;
    observer?.keyChanged(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e), EVENT.evicted);
    db.propagateDeletion(e, lazily);
    stopwatch?.start();
    if (lazily) db.removeLazily(e, t);
    else {
      db.remove(e, t);
      lazyFree.freeDeferred();
    }
    stopwatch?.stop('eviction-del');
  }

  private isEvictable(db: Database, e: number): boolean {
    return !this.volatileOnly || (db.meta(e) & EXTRA) !== 0;
  }

  private exists(db: Database, { slot, hash, entry }: Candidate): boolean {
    let e = db.size === 0 ? NONE : this.engine.tables.firstOf(db.slotTable(slot), hash);
    while (e !== NONE && e !== entry) e = this.wordOf(e, NEXT);
    return e !== NONE && this.wordOf(e, HASH) === hash;
  }

  private wordOf(e: number, word: number): number {
    return this.engine.arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + word];
  }

  // ── sampling: each method returns false if there are no candidates ────────

  private sampleAll(): boolean {
    let any = false;
    for (let i = 0; i < this.engine.databaseCount; i++) {
      const db = this.engine.database(i);
      if (db.size > 0 && this.sample(db)) any = true;
    }
    return any;
  }

  /** Refills the pool from the next database that has candidates, in round-robin order. */
  private sampleNext(): boolean {
    const { databaseCount } = this.engine;
    this.pool.clear();
    for (let i = 0; i < databaseCount; i++)
      if (this.sample(this.engine.database(this.nextDatabase++ % databaseCount))) return true;
    return false;
  }

  private sample(db: Database): boolean {
    const { importing } = this.engine;
    const count = this.volatileOnly ? db.volatileCount - (importing?.volatileKeysIn(db) ?? 0) : visibleSize(db);
    if (count === 0) return false;
    const wanted = this.isRandom ? 1 : this.samples;
    if (importing === null && count <= wanted) this.sampleEveryKey(db);
    else if (count === db.size && count >= MANY_KEYS && !this.isRandom)
      (this.sweeps[db.index] ??= new KeySweep(db, this)).sample(this.pool, wanted);
    else
      for (let left = wanted; left > 0; left--) {
        if (this.volatileOnly) this.sampleVolatileKey(db);
        else this.sampleAnyKey(db);
      }
    return true;
  }

  private sampleEveryKey(db: Database): void {
    const { volatileKeys } = db;
    if (this.volatileOnly)
      for (let rank = 0; rank < volatileKeys.size; rank++) {
        const e = volatileKeys.select(rank);
        this.consider(db, volatileKeys.selectedSlot, e);
      }
    else for (let slot = nextSlot(db, -1); slot < SLOT_COUNT; slot = nextSlot(db, slot)) this.sampleSlot(db, slot);
  }

  private sampleAnyKey(db: Database): void {
    const slot = randomVisibleSlot(db);
    this.consider(db, slot, this.engine.tables.random(db.slotTable(slot), this.engine.random));
  }

  private sampleVolatileKey(db: Database): void {
    const { importing, random } = this.engine;
    const { volatileKeys } = db;
    if (importing === null && volatileKeys.size >= MANY_KEYS) {
      const samples = (this.volatileSamples[db.index] ??= new VolatileSamples(db));
      const e = samples.next();
      return this.consider(db, samples.slot, e);
    }
    const slot = importing?.randomOtherSlot(db, randomVolatileSlot, volatileKeysInSlot) ?? randomVolatileSlot(db);
    this.consider(db, slot, volatileKeys.entryAt(slot, Math.floor(random() * volatileKeys.countIn(slot))));
  }

  private sampleSlot(db: Database, slot: number): void {
    const { tables } = this.engine;
    const t = db.slotTable(slot);
    for (let bucket = 0; bucket < tables.bucketCount(t); bucket++)
      for (let e = tables.bucketHead(t, bucket); e !== NONE; e = this.wordOf(e, NEXT)) this.consider(db, slot, e);
  }

  private consider(db: Database, slot: number, e: number): void {
    const staleness = this.stalenessOf(db, e);
    if (this.pool.accepts(staleness)) this.pool.add(staleness, db.index, slot, this.wordOf(e, HASH), e);
  }

  stalenessOf(db: Database, e: number): number {
    if (this.isRandom) return 0;
    if (this.isByTtl) return -db.expireAt(e);
    const { engine } = this;
    const bits = db.meta(e) & ~0xff;
    // `usageBits` is the current LRU clock, which saves a division for each sample.
    return engine.usage === 'lru'
      ? (engine.usageBits - bits) >>> 8
      : -engine.usageClock.frequency(bits, engine.now) | 0;
  }
}
