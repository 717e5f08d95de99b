/**
 * Client-side caching (CLIENT TRACKING): records which clients cache which keys, and sends invalidation messages.
 *
 *   GET a ─▶ TrackingTable a: 7, 12              the IDs of the tracking clients that read the key
 *   SET a ─▶ 7, 12         invalidate a          sent immediately, after any queued replies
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

/** The heap is checked after this many deferred invalidations. */
const DEFERRED_PER_CHECK = 4096;

/** Keys evicted from the table per attempt. The batch grows by this amount each time the table stays too large. */
const FORGOTTEN_AT_ONCE = 100;

/** An invalidation that is deferred until the current client's command has replied. */
interface Later {
  readonly speaker: Client;
  readonly reader: Client;
  /** Null means all keys. */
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
  private readonly places = new KeyPositions();
  private later: Later[] = [];
  /** The blocked client that is being served, or null during normal command execution. */
  private answered: Client | null = null;
  private triesInVain = 0;

  constructor(private readonly node: Node) {
    const { engine, host, memory } = node;
    this.readKeys = new TrackingTable(engine.random);
    this.broadcasts = new Broadcasts(engine.random, {
      tell: (client, keys) => this.tell(client, arrayOf(keys)),
      tellAll: () => this.flushed(),
      haveHeap: (bytes) => node.checks.hasHeap(bytes),
      endOfIteration: (run) => host.endOfIteration(run),
    });
    memory.usageOf.tracking = () => this.readKeys.usedBytes + this.broadcasts.usedBytes;
  }

  /** INFO tracking_clients. */
  get count(): number {
    return this.clients.size;
  }

  // ── enabling and disabling ────────────────────────────────────────────────

  isConnected(id: number): boolean {
    return this.node.clients.all.has(id);
  }

  begin(session: Session, order: TrackingOptions): void {
    const client = session as Client;
    const { tracking } = client;
    const added = order.broadcast && order.prefixes.length === 0 ? [''] : order.prefixes;
    const prefixes = [...new Set([...(tracking?.prefixes ?? []), ...added])].sort();
    this.broadcasts.add(client, added);
    client.tracking = { ...order, prefixes, cachingSet: tracking?.cachingSet ?? false, isRedirectBroken: false };
    client.prefixBytes = prefixes.reduce((sum, { length }) => sum + PREFIX_BYTES + 2 * length, 0);
    this.clients.add(client);
    this.readers.add(client);
    this.review();
  }

  end(session: Session): void {
    const client = session as Client;
    if (client.tracking === null) return;
    this.broadcasts.remove(client, client.tracking.prefixes);
    client.tracking = null;
    client.prefixBytes = 0;
    this.clients.delete(client);
    this.review();
  }

  /** Removes a disconnected client. The table is cleared when the last client that used tracking is removed. */
  forget(client: Client): void {
    if (!this.readers.delete(client)) return;
    this.end(client);
    if (this.readers.size > 0) return;
    this.readKeys.clear();
    this.review();
  }

  /** Enables or disables the reporting of reads and key changes, depending on whether any client needs them. */
  private review(): void {
    this.node.checks.set('tracked', this.clients.size > 0);
    this.node.keyEvents.followTracking(this.readers.size > 0 ? this : null);
  }

  // ── reads ─────────────────────────────────────────────────────────────────

  /**
   * Remembers the keys of a read-only command. For a command in a script, the caller tracks both the keys that the
   * command reads (as in Valkey) and the keys that the script declares (as in Redis 7.0).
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
    if (script !== null) this.rememberKeys(script.request, reader);
    this.rememberKeys(request, reader);
  }

  private rememberKeys(request: Request, reader: Client): void {
    const command = this.node.table.commands[request.command];
    const count = command === undefined ? 0 : findKeys(command, request, this.places);
    for (let k = 0; k < count; k++) {
      const i = this.places.at[k] ?? 0;
      if (!this.readKeys.remember(request, i, reader.id)) this.tellReader(reader, request.bytes(i));
    }
  }

  /** Called after a client's command completes or is rejected, before other clients are served. */
  commandOver(id: number, client: Client): void {
    if (client.suspension !== null) return; // a suspended script or EXEC has not replied yet
    if (this.later.length > 0) this.tellNow(client);
    const { tracking } = client;
    if (tracking === null || !tracking.cachingSet || client.transaction !== null) return;
    if (this.node.table.commands[id]?.name.startsWith('client|') !== true) tracking.cachingSet = false;
  }

  // ── key changes ───────────────────────────────────────────────────────────

  changed(bytes: Uint8Array, offset: number, length: number): void {
    const isScript = this.node.scripting.caller !== null; // as in Redis, NOLOOP does not cover a script's writes
    this.broadcasts.note(bytes, offset, length, isScript ? 0 : (this.speaker?.id ?? 0));
    this.readChanged(bytes, offset, length);
  }

  /** Called when a key expires or is evicted. In BCAST mode, no client counts as the cause. */
  vanished(bytes: Uint8Array, offset: number, length: number): void {
    this.broadcasts.note(bytes, offset, length, 0);
    this.readChanged(bytes, offset, length);
  }

  private readChanged(bytes: Uint8Array, offset: number, length: number): void {
    const readers = this.readKeys.take(bytes, offset, length);
    if (readers.length > 0) this.tellReaders(readers, copyOf(bytes, offset, length));
  }

  private tellReaders(ids: readonly number[], key: Buffer): void {
    const { speaker } = this;
    for (const id of ids) {
      const reader = this.node.clients.all.get(id);
      const tracking = reader?.tracking ?? null;
      if (reader === undefined || tracking === null || tracking.broadcast) continue;
      if (tracking.noLoop && reader === speaker) continue;
      this.tellReader(reader, key);
    }
  }

  /** Invalidates one key, or all keys if `key` is null. Deferred if the recipient's own command has not replied yet. */
  private tellReader(reader: Client, key: Buffer | null): void {
    const { speaker } = this;
    if (speaker !== null && (reader === speaker || reader.tracking?.redirect === speaker.id)) {
      this.later.push({ speaker, reader, key });
      if (this.later.length % DEFERRED_PER_CHECK === 0 && !this.node.checks.hasHeap(0)) this.collapseDeferred();
      this.node.checks.set('ready', true);
    } else this.tell(reader, key === null ? allKeys(reader.resp) : arrayOf([key]));
  }

  /** Frees the heap: the deferred invalidations of each reader become one that invalidates all keys. */
  private collapseDeferred(): void {
    const collapsed: Later[] = [];
    for (const { speaker, reader } of this.later)
      if (!collapsed.some((each) => each.speaker === speaker && each.reader === reader))
        collapsed.push({ speaker, reader, key: null });
    this.later = collapsed;
  }

  /** Called after a flush. Invalidates all keys for every tracking client. */
  flushed(): void {
    for (const client of [...this.clients].sort((a, b) => a.id - b.id)) this.tellReader(client, null);
    this.readKeys.clear();
  }

  // ── messages ──────────────────────────────────────────────────────────────

  /** The client whose command is executing, or null. */
  private get speaker(): Client | null {
    return this.answered ?? this.node.requestHandler.currentClient;
  }

  /** Runs `answer` with a blocked client as the current client, so that its invalidations follow the reply. */
  whileAnswering<T>(client: Client, answer: () => T): T {
    this.answered = client;
    const result = answer();
    this.answered = null;
    return result;
  }

  /** Sends the invalidations that were deferred until this client's command replied. */
  tellNow(client: Client): void {
    if (this.later.length === 0) return;
    const due = this.later.filter(({ speaker }) => speaker === client);
    if (due.length === 0) return;
    this.later = this.later.filter(({ speaker }) => speaker !== client);
    for (const { reader, key } of due) this.tell(reader, key === null ? allKeys(reader.resp) : arrayOf([key]));
  }

  private tell(client: Client, what: Buffer): void {
    const { tracking } = client;
    if (tracking === null || tracking.redirect === 0) {
      if (client.resp === 3) this.node.deliver(client, invalidation(what, 3));
      return;
    }
    const other = this.node.clients.all.get(tracking.redirect);
    if (other === undefined) {
      client.tracking = { ...tracking, isRedirectBroken: true };
      if (client.resp === 3) this.node.deliver(client, brokenRedirect(tracking.redirect));
    } else if (other.resp === 3 || other.isSubscribed) this.node.deliver(other, invalidation(what, other.resp));
  }

  // ── the limit ─────────────────────────────────────────────────────────────

  /** Enforces tracking-table-max-keys. Called before each command and ten times a second. */
  keepLimit(): void {
    const most = this.node.config.trackingTableMaxKeys;
    if (most === 0 || this.readKeys.count <= most) return void (this.triesInVain = 0);
    for (let left = FORGOTTEN_AT_ONCE * ++this.triesInVain; left > 0 && this.readKeys.count > most; left--) {
      const forgotten = this.readKeys.takeRandom();
      if (forgotten !== null) this.tellReaders(forgotten.readers, forgotten.key);
    }
  }
}
