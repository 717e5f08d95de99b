/**
 * A replica that takes writes: the keys to which its own clients gave an expiry time.
 *
 *   client: SET k v PX 50 ──▶ remembered ──▶ a few are looked at per tick ──▶ dead: removed
 *                                                                       └──▶ alive: stays
 *
 * All other keys of a replica wait for the DEL of its primary; for these none will ever come. It does not matter what a
 * remembered key has become since: it is removed if it has expired, and forgotten if it has no expiry time.
 */
import type { Engine } from '../../keyspace/engine.js';
import { EXTRA, NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import { KeyNumbers } from '../../keyspace/tracking/key-numbers.js';

/** Living keys after which the rest may wait for the next tick: as in Redis. */
const LIVING_AT_MOST = 3;

/** Events after which a key may have an expiry time. */
const GIVES_TIME: ReadonlySet<number> = new Set([
  EVENT.expire,
  EVENT.rename_to,
  EVENT.move_to,
  EVENT.copy_to,
  EVENT.restore,
]);

export class OwnMortals {
  /** The keys by database, outside the JavaScript heap. */
  private readonly keys = new Map<number, KeyNumbers>();
  /** Where the scan of each database continues. */
  private readonly cursors = new Map<number, number>();

  constructor(private readonly engine: Engine) {}

  /** INFO slave_expires_tracked_keys. */
  get size(): number {
    return [...this.keys.values()].reduce((sum, { count }) => sum + count, 0);
  }

  happened(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (!GIVES_TIME.has(event) || this.engine.isExpirySuspended) return;
    let keys = this.keys.get(database);
    if (keys === undefined) this.keys.set(database, (keys = new KeyNumbers(this.engine.random)));
    // Without memory the key is not remembered. It still reads as expired.
    if (keys.selectBytes(bytes, offset, length) === NONE && keys.canStore(0)) keys.put(0);
  }

  /** Forgets the keys of a database that is emptied: new keys of these names may be the primary's. */
  forget(database: number): void {
    this.keys.delete(database);
  }

  /** Removes some of the keys that have expired. */
  expire(): void {
    for (const [database, keys] of this.keys.entries()) {
      let cursor = this.cursors.get(database) ?? 0;
      let living = 0;
      do {
        const found: Buffer[] = [];
        cursor = keys.scan(cursor, 1, (e) => found.push(keys.keyOf(e)));
        for (const key of found) {
          if (this.expireOne(database, key)) keys.remove(keys.selectBytes(key, 0, key.length));
          else living++;
        }
      } while (cursor !== 0 && living <= LIVING_AT_MOST);
      this.cursors.set(database, cursor);
    }
    this.engine.changes?.endDeletions();
  }

  /** True if the key is gone, or has no expiry time. */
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
