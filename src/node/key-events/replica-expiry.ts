/**
 * Expires keys whose TTL was set by a client of a writable replica. Corresponds to Redis' `expireSlaveKeys`.
 *
 * A replica normally waits for a DEL from the primary, but the primary does not know about these keys. Each tick
 * deletes the tracked keys that the expiry index reports as due. It also checks a few other tracked keys, and stops
 * tracking those that no longer have a TTL.
 */
import type { Engine } from '../../keyspace/engine.js';
import { EXTRA, NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import { DueScan } from '../../keyspace/maintenance/due-scan.js';
import { KeyNumbers } from '../../keyspace/tracking/key-numbers.js';

/** As in Redis, a cycle stops after it finds more than this many keys that have not expired. */
const MAX_UNEXPIRED = 3;
/** The primary's expired keys stay due until its DEL arrives, so a tick reads only this many leaves of the index. */
const MAX_LEAVES = 1000;

/** Events that can give a key a TTL. */
const SETS_TTL: ReadonlySet<number> = new Set([
  EVENT.expire,
  EVENT.rename_to,
  EVENT.move_to,
  EVENT.copy_to,
  EVENT.restore,
]);

const NOT_TRACKED =
  'Out of memory for tracking the volatile keys of this writable replica. ' +
  'Untracked keys read as expired on time, but active expiry does not free them.';

export class ReplicaExpiry {
  /** The tracked keys by database. They are stored outside the JavaScript heap. */
  private readonly keys = new Map<number, KeyNumbers>();
  /** The scan cursor of each database. */
  private readonly cursors = new Map<number, number>();
  private readonly dueScans: DueScan[] = [];
  /** Suppresses repeats of the out-of-memory warning. Reset when a key is tracked successfully. */
  private hasWarned = false;

  constructor(
    private readonly engine: Engine,
    private readonly warn: (text: string) => void,
  ) {}

  /** The number of tracked keys (`slave_expires_tracked_keys` in INFO). */
  get size(): number {
    return [...this.keys.values()].reduce((sum, { count }) => sum + count, 0);
  }

  onKeyEvent(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (!SETS_TTL.has(event) || this.engine.isExpirySuspended) return;
    let keys = this.keys.get(database);
    if (keys === undefined) this.keys.set(database, (keys = new KeyNumbers(this.engine.random)));
    if (keys.selectBytes(bytes, offset, length) !== NONE) return;
    const hasMemory = keys.canStore(0);
    if (hasMemory) keys.put(0);
    else if (!this.hasWarned) this.warn(NOT_TRACKED);
    this.hasWarned = !hasMemory;
  }

  /** Stops tracking the keys of a flushed database, because the primary may create keys with the same names. */
  forget(database: number): void {
    this.keys.delete(database);
  }

  /** Scans a batch of tracked keys in each database and deletes the expired ones. */
  expire(): void {
    for (const [database, keys] of this.keys.entries()) {
      if (keys.count > 0) this.expireDue(database);
      let cursor = this.cursors.get(database) ?? 0;
      let unexpired = 0;
      do {
        const found: Buffer[] = [];
        cursor = keys.scan(cursor, 1, (e) => found.push(keys.keyOf(e)));
        for (const key of found) {
          if (this.expireOne(database, key)) keys.remove(keys.selectBytes(key, 0, key.length));
          else unexpired++;
        }
      } while (cursor !== 0 && unexpired <= MAX_UNEXPIRED);
      this.cursors.set(database, cursor);
    }
    this.engine.changes?.endDeletions();
  }

  private expireDue(database: number): void {
    const db = this.engine.database(database);
    const scan = (this.dueScans[database] ??= new DueScan((e, slot) => {
      const keys = this.keys.get(database)!;
      const tracked = keys.selectBytes(db.bytes(e), db.keyOffset(e), db.keyLength(e));
      if (tracked === NONE || !db.isExpired(e)) return;
      keys.remove(tracked);
      db.expireNow(e, db.slotTable(slot));
    }));
    let leaves = 0;
    scan.run(db.volatileKeys, this.engine.now, null, () => ++leaves === MAX_LEAVES);
  }

  /** Deletes the key if it has expired. Returns true if the key no longer needs tracking. */
  private expireOne(database: number, bytes: Buffer): boolean {
    const db = this.engine.database(database);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const e = this.engine.withExpiredKeys(() => db.peekBytes(bytes, view, 0, bytes.length));
    if (e === NONE || (db.meta(e) & EXTRA) === 0) return true;
    if (!db.isExpired(e)) return false;
    db.expireNow(e, db.tableOf(e));
    return true;
  }
}
