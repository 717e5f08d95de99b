/**
 * Client-side caching (CLIENT TRACKING): records which clients cache which keys, and sends invalidation messages.
 *
 *   GET a ─▶ TrackingTable a: 7, 12              the IDs of the tracking clients that read the key
 *   SET a ─▶ 7, 12         invalidate a          sent after their own replies, and before the writer's
 *         ─▶ Broadcasts    invalidate a b c      sent to BCAST clients at the end of the event-loop iteration
 *
 * Invalidations caused by a client's own command are sent after the reply to that command, EXEC or script. While no
 * client uses tracking, the engine does not report changes and the dispatcher does not report reads.
 *
 * tracking-table-max-keys limits the table. Above it, random keys are evicted from the table and invalidated.
 */
import { copyOf } from '../../base/bytes.js';
import type { TrackingApi, TrackingOptions } from '../../commands/connection/tracking-api.js';
import type { Session } from '../../commands/handler.js';
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { CATEGORY, FLAG } from '../../commands/row.js';
import { TrackingTable } from '../../keyspace/tracking/tracking-table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { arrayOf } from '../pubsub/frames.js';
import { Broadcasts } from './broadcasts.js';
import { allKeys, brokenRedirect, invalidation } from './messages.js';

/** Heap usage is checked each time this many invalidations have been deferred. */
const DEFERRED_PER_CHECK = 4096;

/**
 * The number of keys evicted from the tracking table per attempt. The batch grows by this amount after each attempt
 * that leaves the table too large.
 */
const EVICTION_BATCH = 100;

/** An invalidation that is deferred until the reply to the current client's command has been written. */
interface DeferredInvalidation {
  readonly currentClient: Client;
  readonly reader: Client;
  /** The key to invalidate, or null for all keys. */
  readonly key: Buffer | null;
}

/** Approximate heap overhead of a prefix, excluding its contents. */
const PREFIX_BYTES = 300;

export class Tracking implements TrackingApi {
  readonly readKeys: TrackingTable;
  readonly broadcasts: Broadcasts;
  private readonly clients = new Set<Client>();
  /** Clients that use or have used tracking. The table may still contain their IDs. */
  private readonly readers = new Set<Client>();
  private readonly keyPositions = new KeyPositions();
  private deferred: DeferredInvalidation[] = [];
  /** The blocked client that is being served, or null during normal command execution. */
  private unblocking: Client | null = null;
  private evictionRounds = 0;

  constructor(private readonly node: Node) {
    const { engine, memory } = node;
    this.readKeys = new TrackingTable(engine.random);
    this.broadcasts = new Broadcasts(engine.random, {
      send: (client, keys) => this.send(client, keys === null ? allKeys(client.resp) : arrayOf(keys)),
      invalidateAll: () => this.flushed(),
      haveHeap: (bytes) => node.checks.hasHeap(bytes),
      endOfIteration: (run) => node.replyQueue.beforeSending(run),
    });
    memory.usageOf.tracking = () => this.readKeys.usedBytes + this.broadcasts.usedBytes;
  }

  /** The number of clients with tracking enabled (`tracking_clients` in INFO). */
  get count(): number {
    return this.clients.size;
  }

  // ── enabling and disabling ────────────────────────────────────────────────

  isConnected(id: number): boolean {
    return this.node.clients.all.has(id);
  }

  begin(session: Session, options: TrackingOptions): void {
    const client = session as Client;
    const { tracking } = client;
    const added = options.broadcast && options.prefixes.length === 0 ? [''] : options.prefixes;
    const prefixes = [...new Set([...(tracking?.prefixes ?? []), ...added])].sort();
    this.broadcasts.add(client, added);
    client.tracking = { ...options, prefixes, cachingSet: tracking?.cachingSet ?? false, isRedirectBroken: false };
    client.prefixBytes = prefixes.reduce((sum, { length }) => sum + PREFIX_BYTES + 2 * length, 0);
    this.clients.add(client);
    this.readers.add(client);
    this.updateHooks();
  }

  end(session: Session): void {
    const client = session as Client;
    if (client.tracking === null) return;
    this.broadcasts.remove(client, client.tracking.prefixes);
    client.tracking = null;
    client.prefixBytes = 0;
    this.clients.delete(client);
    this.updateHooks();
  }

  /** Removes a disconnected client. The table is cleared when the last client that used tracking is removed. */
  forget(client: Client): void {
    if (!this.readers.delete(client)) return;
    this.end(client);
    if (this.readers.size > 0) return;
    this.readKeys.clear();
    this.updateHooks();
  }

  /** Enables or disables the reporting of reads and key changes, depending on whether any client needs them. */
  private updateHooks(): void {
    this.node.checks.set('tracked', this.clients.size > 0);
    this.node.keyEvents.setTracker(this.readers.size > 0 ? this : null);
  }

  // ── reads ─────────────────────────────────────────────────────────────────

  /**
   * Records the keys that a read-only command has read. If the command was called by a script, the script's caller
   * tracks both the command's keys (as in Valkey) and the script's declared keys (as in Redis 7.0).
   */
  hasRun(request: Request, client: Client): void {
    const { scripting, table } = this.node;
    const { flags = 0, categories = 0 } = table.commands[request.command] ?? {};
    if ((flags & FLAG.READONLY) === 0 || (categories & CATEGORY.SCRIPTING) !== 0) return;
    const reader = client.isScript ? scripting.caller : client;
    const state = reader?.tracking ?? null;
    if (reader === null || state === null || state.broadcast) return;
    if ((state.optIn && !state.cachingSet) || (state.optOut && state.cachingSet)) return;
    const script = client.isScript ? scripting.runningProgram : null;
    if (script !== null && !table.profile.tracksScriptReads) this.rememberKeys(script.request, reader);
    this.rememberKeys(request, reader);
  }

  private rememberKeys(request: Request, reader: Client): void {
    const command = this.node.table.commands[request.command];
    const count = command === undefined ? 0 : findKeys(command, request, this.keyPositions);
    for (let k = 0; k < count; k++) {
      const i = this.keyPositions.at[k] ?? 0;
      if (!this.readKeys.remember(request, i, reader.id)) this.invalidateFor(reader, request.bytes(i));
    }
  }

  /** Called after a client's command completes or is rejected, before other clients are served. */
  commandOver(id: number, client: Client): void {
    if (client.suspension !== null) return; // a suspended script or EXEC has not replied yet
    if (this.deferred.length > 0) this.flushDeferred(client);
    const { tracking } = client;
    if (tracking === null || !tracking.cachingSet || client.transaction !== null) return;
    if (this.node.table.commands[id]?.name.startsWith('client|') !== true) tracking.cachingSet = false;
  }

  // ── key changes ───────────────────────────────────────────────────────────

  changed(database: number, bytes: Uint8Array, offset: number, length: number): void {
    const isScript = this.node.scripting.caller !== null; // as in Redis, NOLOOP does not cover a script's writes
    this.broadcasts.record(database, bytes, offset, length, isScript ? 0 : (this.currentClient?.id ?? 0));
    this.readChanged(bytes, offset, length);
  }

  /**
   * Called when a key expires or is evicted. The change is not attributed to any client, so NOLOOP does not suppress
   * the BCAST message.
   */
  vanished(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.broadcasts.record(database, bytes, offset, length, 0);
    this.readChanged(bytes, offset, length);
  }

  private readChanged(bytes: Uint8Array, offset: number, length: number): void {
    const readers = this.readKeys.take(bytes, offset, length);
    if (readers.length > 0) this.invalidateReaders(readers, copyOf(bytes, offset, length));
  }

  private invalidateReaders(ids: readonly number[], key: Buffer): void {
    const { currentClient } = this;
    for (const id of ids) {
      const reader = this.node.clients.all.get(id);
      const tracking = reader?.tracking ?? null;
      if (reader === undefined || tracking === null || tracking.broadcast) continue;
      if (tracking.noLoop && reader === currentClient) continue;
      this.invalidateFor(reader, key);
    }
  }

  /**
   * Invalidates one key, or all keys if `key` is null. If the recipient is running a command, the message is deferred
   * until after the reply.
   */
  private invalidateFor(reader: Client, key: Buffer | null): void {
    const { currentClient } = this;
    if (currentClient !== null && (reader === currentClient || reader.tracking?.redirect === currentClient.id)) {
      this.deferred.push({ currentClient, reader, key });
      if (this.deferred.length % DEFERRED_PER_CHECK === 0 && !this.node.checks.hasHeap(0)) this.collapseDeferred();
      this.node.checks.set('ready', true);
    } else this.send(reader, key === null ? allKeys(reader.resp) : arrayOf([key]));
  }

  /** Replaces each reader's deferred invalidations with a single invalidation of all keys, to free heap memory. */
  private collapseDeferred(): void {
    const collapsed: DeferredInvalidation[] = [];
    for (const { currentClient, reader } of this.deferred)
      if (!collapsed.some((each) => each.currentClient === currentClient && each.reader === reader))
        collapsed.push({ currentClient, reader, key: null });
    this.deferred = collapsed;
  }

  /** Called for a flush or SWAPDB. Invalidates all keys for every tracking client. */
  flushed(): void {
    for (const client of [...this.clients].sort((a, b) => a.id - b.id)) this.invalidateFor(client, null);
    this.readKeys.clear();
  }

  // ── messages ──────────────────────────────────────────────────────────────

  /** The client whose command is executing, or null. */
  private get currentClient(): Client | null {
    return this.unblocking ?? this.node.requestHandler.currentClient;
  }

  /** Runs `answer` with a blocked client as the current client, so that its invalidations follow the reply. */
  whileServing<T>(client: Client, answer: () => T): T {
    this.unblocking = client;
    const result = answer();
    this.unblocking = null;
    return result;
  }

  /** Sends the invalidations that were deferred while this client's command was running. */
  flushDeferred(client: Client): void {
    if (this.deferred.length === 0) return;
    const due = this.deferred.filter(({ currentClient }) => currentClient === client);
    if (due.length === 0) return;
    this.deferred = this.deferred.filter(({ currentClient }) => currentClient !== client);
    for (const { reader, key } of due) this.send(reader, key === null ? allKeys(reader.resp) : arrayOf([key]));
  }

  private send(client: Client, what: Buffer): void {
    const { tracking } = client;
    if (tracking === null || tracking.redirect === 0) {
      if (client.resp === 3) this.deliver(client, client, what);
      return;
    }
    const other = this.node.clients.all.get(tracking.redirect);
    if (other === undefined) {
      client.tracking = { ...tracking, isRedirectBroken: true };
      if (client.resp === 3) this.node.deliver(client, brokenRedirect(tracking.redirect));
    } else if (other.resp === 3 || other.isSubscribed) this.deliver(client, other, what);
  }

  private deliver(reader: Client, to: Client, what: Buffer): void {
    this.node.deliver(to, invalidation(what, to.resp));
    this.node.replyQueue.prioritize(reader, to);
  }

  // ── the limit ─────────────────────────────────────────────────────────────

  /** Enforces tracking-table-max-keys. Called before each command and ten times a second. */
  enforceLimit(): void {
    const max = this.node.config.trackingTableMaxKeys;
    if (max === 0 || this.readKeys.count <= max) return void (this.evictionRounds = 0);
    for (let left = EVICTION_BATCH * ++this.evictionRounds; left > 0 && this.readKeys.count > max; left--) {
      const forgotten = this.readKeys.takeRandom();
      if (forgotten !== null) this.invalidateReaders(forgotten.readers, forgotten.key);
    }
  }
}
