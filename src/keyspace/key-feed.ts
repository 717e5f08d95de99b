/**
 * The complete feed of key changes, from which a module maintains data that is derived from keys, such as an index.
 * `KeyObserver` (events.ts) cannot serve for that: it reports only what Redis notifies, and does so in mid-command.
 *
 * A written key is remembered by name, because entries move, and is reported when its command has returned. Removals
 * are reported at once, so that eviction sees the memory that they release.
 *
 * HOT path while a listener exists. `Engine.feed` is null otherwise.
 */
import { copyBytes, viewOf } from '../base/bytes.js';
import type { Database } from './database.js';
import type { Engine } from './engine.js';
import { NONE } from './entry.js';
import { EVENT } from './events.js';

/**
 * A listener may read the entry `e` during the call, but must not look up or change keys. Logically expired keys and
 * fields are reported only when they are deleted. Only `willChange` reports the reads and claims of consumer groups.
 * The new name of a renamed key is reported between commands, so `entryOf` and `willChange` are safe there.
 */
export interface KeyListener {
  /**
   * A key was created, loaded, written or replaced by a value of any type, or its TTL or that of a field changed.
   * `event` is the command's last event for the key (events.ts); it is `expire` or `persist` only if nothing else
   * happened to the key.
   */
  changed(db: Database, e: number, event: number): void;
  /** An existing key may be about to change or be removed. This includes changes that no event announces. */
  willChange?(db: Database, e: number): void;
  /** A key was deleted, expired, evicted, renamed or moved. Its creation may not have been reported yet. */
  removed(db: Database, e: number): void;
  /** All keys of a slot are about to leave the database, without a call to `removed` for each. */
  slotDropped(db: Database, slot: number): void;
  /** All keys are about to be deleted: by a flush, or before a load. `engine.arena` may be reset right afterwards. */
  flushed(db: Database): void;
  /** The database now has other keys, which were not reported: after SWAPDB, or a load into temporary databases. */
  swapped(db: Database): void;
}

/** A pending key: │ database i32 │ event i32 │ length i32 │ name │ */
const EVENT_AT = 4;
const LENGTH_AT = 8;
const NAME_AT = 12;
const INITIAL_BYTES = 4096;

/** Removes the listener `old` and adds `fresh`. The engine has a feed only while it has a listener. */
export function replaceListener(engine: Engine, old: KeyListener | null, fresh: KeyListener | null): void {
  const feed = engine.feed ?? new KeyFeed(engine);
  const others = feed.listeners.filter((listener) => listener !== old);
  feed.listeners = fresh === null ? others : [...others, fresh];
  engine.feed = feed.listeners.length === 0 ? null : feed;
}

/** Changes of temporary and detached databases are not reported. */
export class KeyFeed {
  listeners: readonly KeyListener[] = [];
  private pending = new Uint8Array(INITIAL_BYTES);
  private view = viewOf(this.pending);
  private end = 0;
  /** The offset of the last pending key. */
  private last = 0;

  constructor(private readonly engine: Engine) {}

  /** Remembers a key for `deliver`. */
  written(db: Database, bytes: Uint8Array, view: DataView, offset: number, length: number, event: number): void {
    if (this.isLast(db, bytes, offset, length)) {
      if (event !== EVENT.expire && event !== EVENT.persist) this.view.setInt32(this.last + EVENT_AT, event);
      return;
    }
    const at = (this.last = this.end);
    this.end += NAME_AT + length;
    if (this.end > this.pending.length) this.resize(this.end * 2, at);
    this.view.setInt32(at, db.index);
    this.view.setInt32(at + EVENT_AT, event);
    this.view.setInt32(at + LENGTH_AT, length);
    copyBytes(this.pending, this.view, at + NAME_AT, bytes, view, offset, length);
  }

  private isLast(db: Database, bytes: Uint8Array, offset: number, length: number): boolean {
    const { pending, view, last } = this;
    if (this.end === 0 || view.getInt32(last) !== db.index || view.getInt32(last + LENGTH_AT) !== length) return false;
    for (let i = 0; i < length; i++) if (pending[last + NAME_AT + i] !== bytes[offset + i]) return false;
    return true;
  }

  private resize(size: number, kept: number): void {
    const fresh = new Uint8Array(size);
    fresh.set(this.pending.subarray(0, kept));
    this.pending = fresh;
    this.view = viewOf(fresh);
  }

  /** Reports the remembered keys that still exist. Call it only while no value is half written. */
  deliver(): void {
    const { pending, view, end } = this;
    this.end = 0;
    for (let at = 0; at < end; ) {
      const db = this.engine.database(view.getInt32(at));
      const length = view.getInt32(at + LENGTH_AT);
      const e = db.entryOf(pending, view, at + NAME_AT, length);
      if (e !== NONE) this.changed(db, e, view.getInt32(at + EVENT_AT));
      at += NAME_AT + length;
    }
    if (end > INITIAL_BYTES) this.resize(INITIAL_BYTES, 0);
  }

  changed(db: Database, e: number, event: number): void {
    if (this.isVisible(db)) for (const listener of this.listeners) listener.changed(db, e, event);
  }

  willChange(db: Database, e: number): void {
    if (this.isVisible(db)) for (const listener of this.listeners) listener.willChange?.(db, e);
  }

  removed(db: Database, e: number): void {
    if (this.isVisible(db)) for (const listener of this.listeners) listener.removed(db, e);
  }

  slotDropped(db: Database, slot: number): void {
    if (this.isVisible(db)) for (const listener of this.listeners) listener.slotDropped(db, slot);
  }

  flushed(db: Database): void {
    for (const listener of this.listeners) listener.flushed(db);
  }

  swapped(db: Database): void {
    for (const listener of this.listeners) listener.swapped(db);
  }

  private isVisible(db: Database): boolean {
    return this.engine.database(db.index) === db;
  }
}
