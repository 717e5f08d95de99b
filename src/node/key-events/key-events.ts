/**
 * Passes changes of keys on to all parts that want to know. The engine has one observer, and this is it.
 *
 *   Engine ──▶ KeyEvents ─┬─▶ WatchedKeys        WATCH: EXEC will refuse
 *                         ├─▶ AwaitedKeys        BLPOP, XREAD and their kin: a key that is waited for was made
 *                         ├─▶ Notifications      notify-keyspace-events: a message to the listeners
 *                         ├─▶ OwnMortals         a replica that takes writes: keys that die by its own clock
 *                         └─▶ Tracking           CLIENT TRACKING: clients that keep copies of keys
 *
 * While no part wants to know, the observer takes itself away, and a write costs one look at a null.
 */
import type { Engine } from '../../keyspace/engine.js';
import { EVENT, type KeyObserver, NON_MODIFYING_EVENTS } from '../../keyspace/events.js';
import { MAX_TEXT_BYTES, type Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import { AwaitedKeys } from '../blocking/awaited-keys.js';
import { Notifications, type Publisher } from './notifications.js';
import { OwnMortals } from './own-mortals.js';
import { WatchedKeys } from './watched-keys.js';

/** The part that tells clients which of their copies are old. It goes by keys alone, whatever the database. */
export interface CopyKeeper {
  changed(bytes: Uint8Array, offset: number, length: number): void;
  vanished(bytes: Uint8Array, offset: number, length: number): void;
  flushed(): void;
}

export class KeyEvents implements KeyObserver {
  readonly watchedKeys: WatchedKeys<Client>;
  readonly awaited: AwaitedKeys<Client>;
  private readonly notifications: Notifications;
  /** Keys with an expiry time of their own, at a replica that takes writes; else null. */
  ownMortals: OwnMortals | null = null;
  /** Null while no client keeps copies of keys. */
  private copies: CopyKeeper | null = null;

  constructor(
    private readonly engine: Engine,
    publisher: Publisher,
    /** Called when clients that wait for a key are to be served. */
    keyReady: () => void,
  ) {
    this.awaited = new AwaitedKeys(engine, keyReady);
    this.watchedKeys = new WatchedKeys(engine);
    this.notifications = new Notifications(publisher);
  }

  /** The value of notify-keyspace-events. */
  applyConfig(notify: number): void {
    this.notifications.follow(notify);
    this.review();
  }

  onRoleChange(takesWritesAsReplica: boolean): void {
    if (!takesWritesAsReplica) this.ownMortals = null;
    else this.ownMortals ??= new OwnMortals(this.engine);
    this.review();
  }

  followTracking(copies: CopyKeeper | null): void {
    this.copies = copies;
    this.review();
  }

  watch(client: Client, request: Request, i: number): void {
    this.engine.database(client.database).peek(request, i); // if its time has come it is gone now, not later
    this.watchedKeys.watch(client, client.database, request.text(i));
    this.review();
  }

  awaitKeys(client: Client, database: number, keys: readonly string[]): void {
    this.awaited.add(client, database, keys);
    this.review();
  }

  private review(): void {
    const isObserved = !this.watchedKeys.isEmpty || !this.awaited.isEmpty;
    const isAsked = isObserved || this.notifications.isOn || this.ownMortals !== null || this.copies !== null;
    this.engine.observer = isAsked ? this : null;
  }

  keyChanged(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (this.copies !== null && event !== EVENT.new && !NON_MODIFYING_EVENTS.has(event)) {
      if (event === EVENT.evicted) this.copies.vanished(bytes, offset, length);
      else this.copies.changed(bytes, offset, length);
    }
    if (length > MAX_TEXT_BYTES) return; // no client can watch it or wait for it
    if (!NON_MODIFYING_EVENTS.has(event)) this.watchedKeys.touched(database, bytes, offset, length);
    if (!this.awaited.isEmpty) this.awaited.happened(database, bytes, offset, length, event);
    if (this.ownMortals !== null) this.ownMortals.happened(database, bytes, offset, length, event);
    if (this.notifications.isOn) this.notifications.happened(database, bytes, offset, length, event);
    else if (this.watchedKeys.isEmpty && this.copies === null) this.review();
  }

  keyExpired(database: number, bytes: Uint8Array, offset: number, length: number): void {
    if (this.copies !== null) this.copies.vanished(bytes, offset, length);
    if (length > MAX_TEXT_BYTES) return;
    this.watchedKeys.touched(database, bytes, offset, length);
    if (!this.awaited.isEmpty) this.awaited.happened(database, bytes, offset, length, EVENT.expired);
    if (this.notifications.isOn) this.notifications.happened(database, bytes, offset, length, EVENT.expired);
  }

  keyMissed(database: number, bytes: Uint8Array, offset: number, length: number): void {
    if (this.notifications.isOn && length <= MAX_TEXT_BYTES)
      this.notifications.happened(database, bytes, offset, length, EVENT.keymiss);
  }

  replacing(database: number, other: number | null): void {
    this.watchedKeys.replacing(database, other);
    this.awaited.replacing(database, other);
    if (other === null) this.ownMortals?.forget(database);
  }

  flushed(): void {
    this.copies?.flushed();
  }
}
