/**
 * Tracks the clients that WATCH each key. Modifying a watched key makes the next EXEC of those clients fail.
 *
 * The engine reports changes only while it has an observer (`Engine.observer`).
 */
import type { Engine } from '../../keyspace/engine.js';
import { keySlot } from '../../slots/key-slot.js';

/** The client state that WATCH needs. */
export interface Watcher {
  isWatchDirty: boolean;
}

interface Watch {
  readonly database: number;
  readonly key: string; // latin1
}

/**
 * The approximate heap overhead per watched key: a `Watch`, a `Set` and a `Map` entry. The key name is not included.
 */
const WATCH_HEAP_BYTES = 300;

export class WatchedKeys<W extends Watcher> {
  private readonly byDatabase = new Map<number, Map<string, Set<W>>>();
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
    const keys = getOrCreate(this.byDatabase, database, () => new Map<string, Set<W>>());
    const watchers = getOrCreate(keys, key, () => new Set<W>());
    if (watchers.has(watcher)) return;
    watchers.add(watcher);
    getOrCreate(this.byWatcher, watcher, () => []).push({ database, key });
  }

  unwatch(watcher: W): void {
    for (const { database, key } of this.byWatcher.get(watcher) ?? []) {
      const keys = this.byDatabase.get(database);
      const watchers = keys?.get(key);
      watchers?.delete(watcher);
      if (watchers?.size === 0) keys?.delete(key);
      if (keys?.size === 0) this.byDatabase.delete(database);
    }
    this.byWatcher.delete(watcher);
  }

  /** Called when a key is modified or deleted, or expires. */
  touched(database: number, bytes: Uint8Array, offset: number, length: number): void {
    const keys = this.byDatabase.get(database);
    if (keys === undefined) return;
    const key = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
    for (const watcher of keys.get(key) ?? []) watcher.isWatchDirty = true;
  }

  /**
   * Called before a database is flushed or swapped with `other`. Each watched key that exists in either database counts
   * as modified.
   */
  replacing(database: number, other: number | null): void {
    for (const [key, watchers] of this.byDatabase.get(database) ?? []) {
      if (!this.exists(database, key) && (other === null || !this.exists(other, key))) continue;
      for (const watcher of watchers) watcher.isWatchDirty = true;
    }
  }

  /** Called before slots are emptied. Each watched key that exists in one of them counts as modified. */
  trimming(isTrimmed: (slot: number) => boolean): void {
    for (const [database, keys] of this.byDatabase)
      for (const [key, watchers] of keys) {
        if (!isTrimmed(keySlot(Buffer.from(key, 'latin1'), 0, key.length)) || !this.exists(database, key)) continue;
        for (const watcher of watchers) watcher.isWatchDirty = true;
      }
  }

  /** Deletes the client's watched keys that have expired, which marks its transaction as dirty. */
  expireWatchedKeys(watcher: W): void {
    for (const { database, key } of this.byWatcher.get(watcher) ?? []) this.exists(database, key);
  }

  private exists(database: number, key: string): boolean {
    const bytes = Buffer.from(key, 'latin1');
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return this.engine.database(database).peekBytes(bytes, view, 0, bytes.length) !== 0;
  }
}

function getOrCreate<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}
