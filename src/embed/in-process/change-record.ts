/**
 * Records the keys that have changed since a restore, so that the next restore of the same snapshot writes only those.
 *
 * A record starts with a full restore, not with the snapshot: RESTORE may choose another encoding than the seeded key
 * had, and what a test sees must not depend on the keys that earlier tests have changed. Whenever a client could tell
 * the two kinds of restore apart, the record has no answer and the restore is a full one.
 */
import { latin1Of, viewOf } from '../../base/bytes.js';
import type { Database } from '../../keyspace/database.js';
import { NONE } from '../../keyspace/entry.js';
import { type KeyListener, replaceListener } from '../../keyspace/key-feed.js';
import type { Node } from '../../node/node.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { DumpedKey, KeyName, KeyRecorder, KeyRepair, RestoreRequest, ServerState } from '../server-state.js';
import type { VirtualClock } from './virtual-clock.js';

/** The limit of the record on the JavaScript heap, and the approximate cost of a key apart from its name. */
const MAX_BYTES = 16 << 20;
const BYTES_PER_KEY = 80;

interface KeyIndex {
  readonly keys: readonly DumpedKey[];
  readonly byId: ReadonlyMap<string, DumpedKey>;
  readonly volatile: readonly DumpedKey[];
}

export class ChangeRecord implements KeyListener, KeyRecorder {
  config: KeyRecorder['config'] = null;
  private capture: { readonly config: ServerState['config']; readonly moduleCount: number } | null = null;
  /** The latest restore, or null if the changes since then are unknown. */
  private restore: RestoreRequest | null = null;
  private restoredAt = 0;
  private index = indexOf([]);
  /** Each ID is `database:name`. */
  private readonly ids = new Set<string>();
  private bytes = 0;
  /** The clock's `secondChanges` when all keys had the same LRU clock, or null if they may differ for other reasons. */
  private usageResetAt: number | null = null;

  constructor(
    private readonly node: Node,
    private readonly clock: VirtualClock,
  ) {
    node.config.onChange(() => void (this.config = this.usageResetAt = null));
  }

  get hasBlockedClients(): boolean {
    return [...this.node.clients.all.values()].some(({ waiting }) => waiting);
  }

  get mirrorsPrimary(): boolean {
    return this.restore?.state.isReplica === true && !this.wouldNoticeFlush;
  }

  get capturedConfig(): KeyRecorder['config'] {
    const { capture, config } = this;
    return capture?.config === config && capture.moduleCount === this.node.modules.length ? config : null;
  }

  noteCapture(config: ServerState['config']): void {
    this.capture = { config, moduleCount: this.node.modules.length };
  }

  begin(request: RestoreRequest): KeyRepair | null {
    const { engine } = this.node;
    const repair = this.canRepair(request) ? this.planRepair(request.state) : null;
    if (repair === null) this.forgetKeys();
    else if (engine.now !== this.restoredAt) this.renewTtls();
    if (repair !== null || request.state.isReplica) this.resetUsage();
    for (let index = 0; index < engine.databaseCount; index++) engine.database(index).averageTtlMs = 0;
    this.usageResetAt = this.clock.secondChanges;
    this.ids.clear();
    this.bytes = 0;
    if (this.index.keys !== request.state.keys) this.index = indexOf(request.state.keys);
    this.config = request.state.config;
    this.restore = request;
    this.restoredAt = engine.now;
    replaceListener(engine, this, this);
    return repair;
  }

  stop(): void {
    this.config = null;
    this.forgetKeys();
  }

  private forgetKeys(): void {
    this.restore = null;
    this.ids.clear();
    replaceListener(this.node.engine, this, null);
  }

  // ── repairing ─────────────────────────────────────────────────────────────

  private canRepair({ state, mustFlush, replicaCount }: RestoreRequest): boolean {
    const { replication, runningModules } = this.node;
    if (mustFlush || state.isReplica || state.keys !== this.restore?.state.keys || this.wouldNoticeFlush) return false;
    // A search index orders equal results by their last write, so a repaired one would remember earlier tests.
    if (state.definitionCommands.length > 0 || runningModules.auxRecords().length > 0) return false;
    return replication.replicas.size <= replicaCount;
  }

  /** True if FLUSHALL, or the RESTORE of an unchanged key, would do more than replace keys. */
  private get wouldNoticeFlush(): boolean {
    const { config, diagnosis, engine, keyEvents, pubsub } = this.node;
    const isNotified = config.notifyKeyspaceEvents !== 0 && pubsub.hasSubscribers;
    const isObserved =
      isNotified || keyEvents.isTracked || !keyEvents.watchedKeys.isEmpty || diagnosis.monitors.count > 0;
    return isObserved || engine.snapshot !== null || engine.importing !== null || config.save.length > 0;
  }

  private planRepair({ timedKeys }: ServerState): KeyRepair | null {
    const { byId } = this.index;
    const aged = this.node.engine.now === this.restoredAt ? [] : timedKeys.map(idOf);
    const ids = [...new Set([...this.ids, ...aged])];
    const existing = ids.map((id) => byId.get(id) ?? nameOf(id)).filter((name) => this.entryOf(name) !== NONE);
    const toDelete = existing.filter((name) => !('payload' in name));
    const toRestore = ids.flatMap((id) => byId.get(id) ?? []);
    // Keys may have been lost during the previous restore, for example by expiry.
    const isComplete = this.node.engine.size - existing.length + toRestore.length === byId.size;
    return isComplete ? { toDelete, toRestore } : null;
  }

  /** PEXPIRE would be several times slower, and would delete a key whose time has passed. */
  private renewTtls(): void {
    const { engine } = this.node;
    replaceListener(engine, this, null);
    for (const dumped of this.index.volatile) {
      const db = engine.database(dumped.database);
      const e = this.entryOf(dumped);
      if (e === NONE) continue;
      const at = engine.now + dumped.ttlMs;
      const args = engine.changes?.expired(db.index, 3).text('PEXPIREAT');
      args?.bytes(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e)).integer(at);
      db.setExpire(e, at);
    }
    engine.changes?.endDeletions();
  }

  /** Gives all keys the idle time or frequency of a new key. Reads change these, and the feed does not report reads. */
  private resetUsage(): void {
    const { engine } = this.node;
    if (engine.usage === 'lru' && this.usageResetAt === this.clock.secondChanges) return;
    engine.setClock(engine.now); // the restore may have changed the eviction policy
    for (let index = 0; index < engine.databaseCount; index++) {
      const db = engine.database(index);
      const reset = (e: number): void => db.setUsage(e, engine.usageBits);
      for (let slot = 0; slot < SLOT_COUNT && db.size > 0; slot++)
        if (db.keysInSlot(slot) > 0) engine.tables.each(db.slotTable(slot), reset);
    }
  }

  private entryOf({ database, key }: KeyName): number {
    return this.node.engine.database(database).entryOf(key, viewOf(key), 0, key.length);
  }

  // ── recording ─────────────────────────────────────────────────────────────

  /** True during a command of the restore itself or, on a replica, of the primary. */
  private get isExpected(): boolean {
    const { engine, requestHandler } = this.node;
    if (this.restore?.state.isReplica) return engine.isExpirySuspended;
    return requestHandler.currentClient?.id === this.restore?.clientId;
  }

  willChange(db: Database, e: number): void {
    const { ids, restore } = this;
    if (restore === null || this.isExpected) return;
    const length = db.keyLength(e);
    if (this.bytes + length > MAX_BYTES) return this.forgetKeys();
    const before = ids.size;
    ids.add(`${db.index}:${latin1Of(db.bytes(e), db.keyOffset(e), length)}`);
    if (ids.size > before) this.bytes += BYTES_PER_KEY + length;
    // A full restore is now cheaper. The state of a replica has no keys, so its first change of its own ends up here.
    if (ids.size > restore.state.keys.length) this.forgetKeys();
  }

  changed(db: Database, e: number): void {
    this.willChange(db, e);
  }

  /** `willChange` has already reported the key. */
  removed(): void {}

  flushed(db: Database): void {
    if (db.size > 0) this.swapped();
  }

  slotDropped(): void {
    this.forgetKeys();
  }

  swapped(): void {
    if (!this.isExpected) this.forgetKeys();
  }
}

function indexOf(keys: readonly DumpedKey[]): KeyIndex {
  const byId = new Map<string, DumpedKey>();
  for (const dumped of keys) byId.set(idOf(dumped), dumped);
  return { keys, byId, volatile: keys.filter(({ ttlMs }) => ttlMs > 0) };
}

function idOf({ database, key }: KeyName): string {
  return `${database}:${key.toString('latin1')}`;
}

function nameOf(id: string): KeyName {
  return { database: Number.parseInt(id, 10), key: Buffer.from(id.slice(id.indexOf(':') + 1), 'latin1') };
}
