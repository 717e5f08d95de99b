/**
 * Tracks the clients that WATCH each key. Modifying a watched key makes the next EXEC of those clients fail.
 *
 * Nothing here deletes an expired key. A key that expires after WATCH counts as modified. A key that had expired before
 * counts as missing, so its deletion is no change.
 *
 * The engine reports changes only while it has an observer (`Engine.observer`).
 */
import { viewOf } from '../../base/bytes.js';
import type { Engine } from '../../keyspace/engine.js';
import { NONE } from '../../keyspace/entry.js';
import { keySlot } from '../../slots/key-slot.js';

/** The client state that WATCH needs. */
export interface Watcher {
  isWatchDirty: boolean;
}

interface Watch {
  readonly database: number;
  readonly key: string; // latin1
  /** True while the stored key is one that had already expired at WATCH, or when SWAPDB brought it here. */
  isStale: boolean;
}

interface WatchedKey<W> {
  watcherCount: number;
  /** A write drops the watchers whose EXEC will fail, so that later writes do not visit them again. */
  readonly watches: Map<W, Watch>;
}

type KeyState = 'missing' | 'expired' | 'live';

/**
 * The approximate heap overhead per watched key: a `Watch`, a `Map` and a `Map` entry. The key name is not included.
 */
const WATCH_HEAP_BYTES = 380;

export class WatchedKeys<W extends Watcher> {
  private readonly byDatabase = new Map<number, Map<string, WatchedKey<W>>>();
  private readonly byWatcher = new Map<W, Watch[]>();

  constructor(private readonly engine: Engine) {}

  /** The number of distinct watched keys across all databases. */
  get keyCount(): number {
    let count = 0;
    for (const keys of this.byDatabase.values()) count += keys.size;
    return count;
  }

  get isEmpty(): boolean {
    return this.byWatcher.size === 0;
  }

  /** Number of keys that this client watches. */
  countOf(watcher: W): number {
    return this.byWatcher.get(watcher)?.length ?? 0;
  }

  heapBytesOf(watcher: W): number {
    return (this.byWatcher.get(watcher) ?? []).reduce((sum, { key }) => sum + WATCH_HEAP_BYTES + key.length, 0);
  }

  watch(watcher: W, database: number, key: string): void {
    // Its EXEC fails anyway, and `watches` may no longer show that it watches the key.
    if (watcher.isWatchDirty) return;
    const keys = getOrCreate(this.byDatabase, database, () => new Map<string, WatchedKey<W>>());
    const watched = getOrCreate(keys, key, () => ({ watcherCount: 0, watches: new Map<W, Watch>() }));
    if (watched.watches.has(watcher)) return;
    const watch = { database, key, isStale: this.stateOf(database, key) === 'expired' };
    watched.watches.set(watcher, watch);
    watched.watcherCount++;
    getOrCreate(this.byWatcher, watcher, () => []).push(watch);
  }

  unwatch(watcher: W): void {
    for (const { database, key } of this.byWatcher.get(watcher) ?? []) {
      const keys = this.byDatabase.get(database);
      const watched = keys?.get(key);
      watched?.watches.delete(watcher);
      if (watched !== undefined && --watched.watcherCount === 0) keys?.delete(key);
      if (keys?.size === 0) this.byDatabase.delete(database);
    }
    this.byWatcher.delete(watcher);
  }

  /** Called when a key is modified or deleted, or expires (`touchWatchedKey` in Redis). */
  touched(database: number, bytes: Uint8Array, offset: number, length: number): void {
    const keys = this.byDatabase.get(database);
    if (keys === undefined) return;
    const key = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
    const watches = keys.get(key)?.watches;
    if (watches === undefined) return;
    for (const [watcher, watch] of watches) {
      // An expired key may still be stored here, because eviction and the loss of a slot report before they delete.
      if (watch.isStale) replace(watcher, watch, 'expired', this.stateOf(database, key));
      else watcher.isWatchDirty = true;
      if (watcher.isWatchDirty) watches.delete(watcher);
    }
  }

  /** Called before a database is flushed or swapped with `other` (`touchAllWatchedKeysInDb` in Redis). */
  replacing(database: number, other: number | null): void {
    for (const [key, { watches }] of this.byDatabase.get(database) ?? []) {
      const before = this.stateOf(database, key);
      const after = other === null ? 'missing' : this.stateOf(other, key);
      for (const [watcher, watch] of watches) replace(watcher, watch, before, after);
    }
  }

  /** Called before slots are emptied. */
  trimming(isTrimmed: (slot: number) => boolean): void {
    for (const [database, keys] of this.byDatabase)
      for (const [key, { watches }] of keys) {
        if (!isTrimmed(keySlot(Buffer.from(key, 'latin1'), 0, key.length))) continue;
        const before = this.stateOf(database, key);
        for (const [watcher, watch] of watches) replace(watcher, watch, before, 'missing');
      }
  }

  /** True if a key has expired since the client watched it, and is still stored (`isWatchedKeyExpired` in Redis). */
  hasExpiredKey(watcher: W): boolean {
    for (const { database, key, isStale } of this.byWatcher.get(watcher) ?? [])
      if (!isStale && this.stateOf(database, key) === 'expired') return true;
    return false;
  }

  private stateOf(database: number, key: string): KeyState {
    const { engine } = this;
    const db = engine.database(database);
    const bytes = Buffer.from(key, 'latin1');
    const e = db.entryOf(bytes, viewOf(bytes), 0, bytes.length);
    if (e === NONE) return 'missing';
    // `db.isExpired` is always false during a command from the primary, but the key stays hidden from the watchers.
    return db.expireAt(e) < engine.expiryClock && !engine.showsExpiredKeys ? 'expired' : 'live';
  }
}

/** Records that a watched key is replaced. EXEC can still succeed if the client could see neither of the two keys. */
function replace(watcher: Watcher, watch: Watch, before: KeyState, after: KeyState): void {
  const wasVisible = before !== 'missing' && !watch.isStale;
  if (wasVisible || after === 'live') watcher.isWatchDirty = true;
  watch.isStale = after === 'expired';
}

function getOrCreate<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}
