/**
 * The engine's only key observer. It forwards key changes to each feature that needs them.
 *
 *   Engine ──▶ KeyEvents ─┬─▶ WatchedKeys        WATCH: makes EXEC fail
 *                         ├─▶ AwaitedKeys        BLPOP, XREAD, …: marks a key as ready
 *                         ├─▶ Notifications      notify-keyspace-events: publishes a message
 *                         ├─▶ ReplicaExpiry      writable replicas: tracks keys with a locally set TTL
 *                         └─▶ Tracking           CLIENT TRACKING: sends invalidation messages
 *
 * While no feature needs events, the observer unregisters itself, so a write costs only a null check.
 */
import { copyOf } from '../../base/bytes.js';
import type { Engine } from '../../keyspace/engine.js';
import { EVENT, type KeyObserver, NON_MODIFYING_EVENTS } from '../../keyspace/events.js';
import { MAX_TEXT_BYTES, type Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import { AwaitedKeys, type Place } from '../blocking/awaited-keys.js';
import { Notifications, type Publisher } from './notifications.js';
import { ReplicaExpiry } from './replica-expiry.js';
import { WatchedKeys } from './watched-keys.js';

/** Receives key changes for client-side caching. The database number matters only for a user's database rules. */
export interface TrackingObserver {
  changed(database: number, bytes: Uint8Array, offset: number, length: number): void;
  vanished(database: number, bytes: Uint8Array, offset: number, length: number): void;
  flushed(): void;
}

export class KeyEvents implements KeyObserver {
  readonly watchedKeys: WatchedKeys<Client>;
  readonly awaited: AwaitedKeys<Client>;
  private readonly notifications: Notifications;
  /** The keys with a locally set TTL on a writable replica. On any other node, active expiry resets it to null. */
  replicaExpiry: ReplicaExpiry | null = null;
  private takesWritesAsReplica = false;
  /** Null while no client uses tracking. */
  private tracker: TrackingObserver | null = null;

  constructor(
    private readonly engine: Engine,
    publisher: Publisher,
    /** Called when a key with blocked clients becomes ready. */
    keyReady: () => void,
    private readonly warn: (text: string) => void,
  ) {
    this.awaited = new AwaitedKeys(engine, keyReady);
    this.watchedKeys = new WatchedKeys(engine);
    this.notifications = new Notifications(publisher);
  }

  /** Applies the value of notify-keyspace-events. */
  applyConfig(notify: number): void {
    this.notifications.applyConfig(notify);
    this.engine.subkeys = this.notifications.subkeyFlags === 0 ? null : [];
    this.updateObserver();
  }

  onRoleChange(takesWritesAsReplica: boolean): void {
    this.takesWritesAsReplica = takesWritesAsReplica;
    if (takesWritesAsReplica) this.replicaExpiry ??= new ReplicaExpiry(this.engine, this.warn);
    this.updateObserver();
  }

  /** Part of active expiry. As in Valkey, it also frees the keys that a promoted replica has tracked. */
  expireReplicaKeys(): void {
    if (!this.takesWritesAsReplica) this.replicaExpiry = null;
    this.replicaExpiry?.expire();
  }

  setTracker(tracker: TrackingObserver | null): void {
    this.tracker = tracker;
    this.updateObserver();
  }

  watch(client: Client, request: Request, i: number): void {
    this.watchedKeys.watch(client, client.database, request.text(i));
    this.updateObserver();
  }

  awaitKeys(client: Client, database: number, keys: readonly string[], isGroupReader: boolean): Place<Client>[] {
    const places = this.awaited.add(client, database, keys, isGroupReader);
    this.updateObserver();
    return places;
  }

  private updateObserver(): void {
    const isObserved = !this.watchedKeys.isEmpty || !this.awaited.isEmpty;
    const isNeeded = isObserved || this.notifications.isOn || this.replicaExpiry !== null || this.tracker !== null;
    this.engine.observer = isNeeded ? this : null;
  }

  keyChanged(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    const fields = this.engine.subkeys?.splice(0);
    if (event === EVENT.overwritten || event === EVENT.type_changed)
      return this.notify(database, bytes, offset, length, event);
    if (this.tracker !== null && event !== EVENT.new) {
      if (event === EVENT.evicted) this.tracker.vanished(database, bytes, offset, length);
      else this.tracker.changed(database, bytes, offset, length);
    }
    if (length > MAX_TEXT_BYTES) return; // A key this long cannot be watched or blocked on.
    if (!NON_MODIFYING_EVENTS.has(event)) this.watchedKeys.touched(database, bytes, offset, length);
    if (!this.awaited.isEmpty) this.awaited.onKeyEvent(database, bytes, offset, length, event);
    if (this.takesWritesAsReplica) this.replicaExpiry?.onKeyEvent(database, bytes, offset, length, event);
    if (this.notifications.isOn) this.notifications.onKeyEvent(database, bytes, offset, length, event);
    else if (this.watchedKeys.isEmpty && this.tracker === null) this.updateObserver();
    if (fields === undefined || fields.length === 0) return;
    this.notifications.onSubkeyEvent(database, copyOf(bytes, offset, length).toString('latin1'), event, fields);
  }

  keyChangedSilently(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.tracker?.changed(database, bytes, offset, length);
  }

  keyExpired(database: number, bytes: Uint8Array, offset: number, length: number): void {
    if (this.tracker !== null) this.tracker.vanished(database, bytes, offset, length);
    if (length > MAX_TEXT_BYTES) return;
    this.watchedKeys.touched(database, bytes, offset, length);
    if (!this.awaited.isEmpty) this.awaited.onKeyEvent(database, bytes, offset, length, EVENT.expired);
    if (this.notifications.isOn) this.notifications.onKeyEvent(database, bytes, offset, length, EVENT.expired);
  }

  get isTracked(): boolean {
    return this.tracker !== null;
  }

  /** Invalidates a key that was deleted with its slot (cluster/slot-trimmer.ts). */
  keyTrimmed(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.tracker?.vanished(database, bytes, offset, length);
  }

  keyMissed(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.notify(database, bytes, offset, length, EVENT.keymiss);
  }

  /** Publishes an event that no other feature needs. */
  private notify(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (this.notifications.isOn && length <= MAX_TEXT_BYTES)
      this.notifications.onKeyEvent(database, bytes, offset, length, event);
  }

  replacing(database: number, other: number | null): void {
    this.watchedKeys.replacing(database, other);
    this.awaited.replacing(database, other);
    if (other === null) this.replicaExpiry?.forget(database);
  }

  flushed(): void {
    this.tracker?.flushed();
  }
}
