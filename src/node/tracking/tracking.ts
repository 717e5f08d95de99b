/**
 * Client-side caching: who keeps copies of which keys, and is told when they change.
 *
 *   GET a ─▶ TrackingTable a: 7, 12              what clients that track have read
 *   SET a ─▶ 7, 12         invalidate a          at once: behind what they were answered so far
 *         ─▶ Broadcasts    invalidate a b c      clients that hear of all changes, when the turn is over
 *
 * What a client's own command has changed it hears behind the reply to that command, to the EXEC or to the script.
 * While nobody tracks, the engine does not tell of changes, and the dispatcher not of reads.
 *
 * The table of read keys is bounded by tracking-table-max-keys: keys beyond are forgotten by chance, and who has read
 * them hears of it as of a change.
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

/** Keys that are forgotten at a time when there are too many, and as many more each time that this was not enough. */
const FORGOTTEN_AT_ONCE = 100;

/** A message that waits for the reply to a client's command. */
interface Later {
  readonly speaker: Client;
  readonly reader: Client;
  /** Null: all keys. */
  readonly key: Buffer | null;
}

/** Approximate memory of a prefix, beside its text and its bytes. */
const PREFIX_BYTES = 300;

export class Tracking implements TrackingApi {
  readonly readKeys: TrackingTable;
  readonly broadcasts: Broadcasts;
  private readonly clients = new Set<Client>();
  /** Clients that track or have tracked: the table may have them. */
  private readonly readers = new Set<Client>();
  private readonly places = new KeyPositions();
  private later: Later[] = [];
  /** The client that is just being answered after a wait; null while one is served in its turn. */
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

  // ── who tracks ────────────────────────────────────────────────────────────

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

  /** Forgets a client that is gone. With the last one that has read keys, the table goes as well. */
  forget(client: Client): void {
    if (!this.readers.delete(client)) return;
    this.end(client);
    if (this.readers.size > 0) return;
    this.readKeys.clear();
    this.review();
  }

  /** While a connected client has read keys, or may, the engine tells of changes, and the dispatcher of reads. */
  private review(): void {
    this.node.checks.set('tracked', this.clients.size > 0);
    this.node.keyEvents.followTracking(this.readers.size > 0 ? this : null);
  }

  // ── what was read ─────────────────────────────────────────────────────────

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

  /** Called when a client's command is over or refused, before others are served. */
  commandOver(id: number, client: Client): void {
    if (client.suspension !== null) return; // a suspended script or EXEC has not replied yet
    if (this.later.length > 0) this.tellNow(client);
    const { tracking } = client;
    if (tracking === null || !tracking.cachingSet || client.transaction !== null) return;
    if (this.node.table.commands[id]?.name.startsWith('client|') !== true) tracking.cachingSet = false;
  }

  // ── what has changed ──────────────────────────────────────────────────────

  changed(bytes: Uint8Array, offset: number, length: number): void {
    const isScript = this.node.scripting.caller !== null; // as in Redis, its changes are not those of its caller
    this.broadcasts.note(bytes, offset, length, isScript ? 0 : (this.speaker?.id ?? 0));
    this.readChanged(bytes, offset, length);
  }

  /** A key has expired or was evicted: that is nobody's own change. */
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

  /** Tells a client of one key, or of all (null): at once, unless its own command is still to be answered. */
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

  /** All keys of a database are gone: everybody may forget all copies. */
  flushed(): void {
    for (const client of [...this.clients].sort((a, b) => a.id - b.id)) this.tellReader(client, null);
    this.readKeys.clear();
  }

  // ── messages ──────────────────────────────────────────────────────────────

  /** The client whose command runs, null if it is none's. */
  private get speaker(): Client | null {
    return this.answered ?? this.node.requestHandler.currentClient;
  }

  /** Answers a client that has waited, by `answer`; what it changes by this it hears behind the answer. */
  whileAnswering<T>(client: Client, answer: () => T): T {
    this.answered = client;
    const result = answer();
    this.answered = null;
    return result;
  }

  /** Tells a client what its command has changed, now that this is answered. */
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

  /** Forgets keys beyond tracking-table-max-keys. Called before each command, and ten times a second. */
  keepLimit(): void {
    const most = this.node.config.trackingTableMaxKeys;
    if (most === 0 || this.readKeys.count <= most) return void (this.triesInVain = 0);
    for (let left = FORGOTTEN_AT_ONCE * ++this.triesInVain; left > 0 && this.readKeys.count > most; left--) {
      const forgotten = this.readKeys.takeRandom();
      if (forgotten !== null) this.tellReaders(forgotten.readers, forgotten.key);
    }
  }
}
