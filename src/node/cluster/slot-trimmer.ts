/**
 * Deletes the keys of whole slots without stalling clients.
 *
 *   slot tables ── detached in constant time ──┬─────────────────────────────────────▶ LazyFree     background trim
 *                                              └─▶ each key is invalidated in turn ──▶ LazyFree     active trim
 *
 * The keys leave the keyspace at once with both methods, so a slot can be written or imported again right away. The
 * active method is needed only while clients use CLIENT TRACKING. Replicas and the AOF get one command for the slots
 * instead of one per key.
 */
import type { SlotTrimmerApi, TrimMethod } from '../../commands/cluster/api.js';
import { type Database, DIRECTORY_BYTES } from '../../keyspace/database.js';
import { nextSlot } from '../../keyspace/scan.js';
import { rangeArguments } from '../../slots/atomic/dialect.js';
import { bitmapOf, hasSlot, rangesIn, SLOT_COUNT } from '../../slots/slot-set.js';
import type { Node } from '../node.js';
import { KeyThrottle } from '../persistence/key-throttle.js';

/** Valkey 9.0, as REPLCONF VERSION is stored. Older replicas do not have CLUSTER FLUSHSLOT. */
const FLUSHSLOT_VERSION = 0x09_00_00;
const SLICE_MS = 1;
/** The number of buckets to visit between two checks of the clock. */
const BATCH = 64;

/** The detached keys of one active trim, and the position of the scan in the first of its databases. */
interface ActiveTrim {
  readonly databases: Database[];
  readonly keys: number;
  slot: number;
  cursor: number;
}

export class SlotTrimmer implements SlotTrimmerApi {
  readonly debug: { method: TrimMethod; delayMicros: number } = { method: 'default', delayMicros: 0 };
  readonly stats = { started: 0, completed: 0, cancelled: 0, jobKeys: 0, jobTrimmed: 0 };
  private readonly jobs: ActiveTrim[] = [];
  private readonly throttle: KeyThrottle;
  private visited = 0;
  private flushCount = 0;
  private isScheduled = false;

  constructor(private readonly node: Node) {
    this.throttle = new KeyThrottle(node.host, () => this.debug.delayMicros);
  }

  get running(): number {
    return this.jobs.length;
  }

  trim(slots: readonly number[]): void {
    const { engine, clusterApi } = this.node;
    clusterApi?.migrations.onTrim(slots);
    const databases = Array.from({ length: engine.databaseCount }, (_, i) => engine.database(i));
    const sources = databases.filter((db) => db.size > 0 && slots.some((slot) => db.keysInSlot(slot) > 0));
    if (sources.length === 0 || this.debug.method === 'none') return;
    if (!this.canPropagate || !engine.arena.canAllocate(sources.length * DIRECTORY_BYTES)) {
      for (const slot of slots) engine.dropSlot(slot);
      return;
    }
    const populated = slots.filter((slot) => sources.some((db) => db.keysInSlot(slot) > 0));
    const bitmap = bitmapOf(populated);
    this.node.blocking.redirect(this.node.redirector);
    this.node.keyEvents.watchedKeys.trimming((slot) => hasSlot(bitmap, slot));
    const { method } = this.debug;
    const sizeBefore = engine.size;
    if (method === 'active' || (method === 'default' && this.node.keyEvents.isTracked)) this.begin(sources, populated);
    else
      for (const db of sources)
        for (const slot of populated) if (db.keysInSlot(slot) > 0) engine.lazyFree.flushed.takeSlot(db, slot);
    engine.dirty += sizeBefore - engine.size;
    engine.lazyFree.onWork();
    this.propagate(populated);
  }

  /** False if the profile, or one of the replicas, has no command that deletes a slot. */
  private get canPropagate(): boolean {
    const { profile, replication } = this.node;
    if (profile.slotMigration !== 'valkey') return profile.slotMigration !== null;
    return replication.replicas.states.every(({ version }) => version >= FLUSHSLOT_VERSION);
  }

  private propagate(slots: readonly number[]): void {
    const { engine, dispatcher, profile } = this.node;
    if (engine.changes === null) return;
    const { propagation } = dispatcher;
    const ranges = profile.slotMigration === 'redis' ? rangesIn(bitmapOf(slots)) : null;
    const commands =
      ranges !== null
        ? [['TRIMSLOTS', 'RANGES', String(ranges.length), ...rangeArguments(ranges)]]
        : slots.map((slot) => ['CLUSTER', 'FLUSHSLOT', String(slot), 'ASYNC']);
    for (const args of commands) {
      propagation.beginInternal(propagation.selectedDatabase, args.length);
      for (const arg of args) propagation.text(arg);
    }
    propagation.endDeletions();
  }

  // ── active trim ───────────────────────────────────────────────────────────

  private begin(sources: readonly Database[], slots: readonly number[]): void {
    const { flushed } = this.node.engine.lazyFree;
    this.cancelIfFlushed();
    const databases = sources.map((db) => {
      const holder = flushed.addHolder(db);
      flushed.pinned.add(holder);
      for (const slot of slots) db.moveSlotTo(slot, holder);
      return holder;
    });
    const keys = databases.reduce((sum, db) => sum + db.size, 0);
    if (this.jobs.push({ databases, keys, slot: -1, cursor: 0 }) === 1) this.startNext();
    this.schedule(0);
  }

  private startNext(): void {
    const [job] = this.jobs;
    if (job === undefined) return;
    this.stats.started++;
    this.stats.jobKeys = job.keys;
    this.stats.jobTrimmed = 0;
  }

  /** Resumes the active trims after a pause. */
  tick(): void {
    this.cancelIfFlushed();
    if (this.jobs.length > 0) this.schedule(0);
  }

  /** Ends the active trims. Call this when the data is replaced, which invalidates all tracked keys. */
  cancel(): void {
    const { lazyFree } = this.node.engine;
    if (this.jobs.length === 0) return;
    this.stats.cancelled += this.jobs.splice(0).length;
    lazyFree.flushed.pinned.clear();
    lazyFree.onWork();
  }

  /** A flush may have reset the arena, so the detached keys must not be read after one. */
  private cancelIfFlushed(): void {
    const { flushCount } = this.node.engine;
    if (flushCount !== this.flushCount) this.cancel();
    this.flushCount = flushCount;
  }

  private schedule(afterMs: number): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.node.host.after(afterMs, () => {
      this.isScheduled = false;
      this.work();
    });
  }

  private work(): void {
    const { host, checks, migration } = this.node;
    this.cancelIfFlushed();
    if (checks.pause !== null || migration.isExecSuspended || this.debug.delayMicros < 0) return;
    const deadline = host.monotonicMs() + SLICE_MS;
    for (let job = this.jobs[0]; job !== undefined; job = this.jobs[0]) {
      if (this.advance(job)) {
        this.jobs.shift();
        this.stats.completed++;
        this.startNext();
      }
      const aheadMs = this.throttle.aheadMs(this.visited);
      if (aheadMs > 0 || host.monotonicMs() > deadline) return this.schedule(aheadMs);
    }
  }

  /** Invalidates one batch of keys. Returns true when the job has none left. */
  private advance(job: ActiveTrim): boolean {
    const { engine, keyEvents } = this.node;
    const db = job.databases[0]!;
    const visit = (e: number): void => {
      keyEvents.keyTrimmed(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e));
      this.stats.jobTrimmed++;
      this.visited++;
    };
    for (let n = 0; n < BATCH; n++) {
      if (job.cursor === 0) job.slot = nextSlot(db, job.slot);
      if (job.slot === SLOT_COUNT) {
        job.databases.shift();
        job.slot = -1;
        engine.lazyFree.flushed.pinned.delete(db);
        engine.lazyFree.onWork();
        break;
      }
      job.cursor = engine.tables.scan(db.slotTable(job.slot), job.cursor, visit);
    }
    return job.databases.length === 0;
  }
}
