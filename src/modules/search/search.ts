/** The state of Search on one server. The indexes follow the catalog and the feed of key changes. */
import type { Session } from '../../commands/handler.js';
import type { Database } from '../../keyspace/database.js';
import { EVENT } from '../../keyspace/events.js';
import type { KeyListener } from '../../keyspace/key-feed.js';
import { Cursors } from './aggregate/cursors.js';
import type { AuxRecord } from '../../persistence/module-aux.js';
import type { KeyPermission, ModuleContext, ModuleInstance, OnSkipped } from '../module.js';
import { Shards } from '../shards/shards.js';
import { fail } from './arguments.js';
import type { Question } from './cluster/questions.js';
import { SearchCluster } from './cluster/search-cluster.js';
import { expireTemporary } from './commands/drop.js';
import { errorText } from './error-texts.js';
import type { Profiler } from './execution/profiler.js';
import { Budget, NO_KEYS, type Scope } from './execution/scope.js';
import { TermSums } from './execution/term-sums.js';
import { InitialScan } from './index/initial-scan.js';
import { SearchIndex } from './index/search-index.js';
import { Catalog, type CatalogChange } from './schema/catalog.js';
import { type SettingName, wordRulesOf } from './schema/settings.js';
import { SearchError } from './search-error.js';
import { AUX_FORMAT, loadCatalog, saveCatalog } from './storage/records.js';

/** The page tables of an index's arena. */
const INDEX_OVERHEAD_BYTES = 120 << 10;
/** A smaller step of the clock is not worth a scan. */
const CLOCK_JITTER_MS = 1000;

export class Search implements ModuleInstance, KeyListener {
  readonly catalog = new Catalog();
  readonly indexes = new Map<string, SearchIndex>();
  /** The indexes that are being built. */
  readonly scans = new Map<SearchIndex, InitialScan>();
  readonly cursors: Cursors;
  readonly shards: Shards<Question>;
  readonly cluster = new SearchCluster(this);
  /** The coordinator's settings, while this node answers as a shard. */
  borrowedSettings: Readonly<Record<string, number | string>> | null = null;
  readonly termSums = new TermSums();
  /** Set while FT.PROFILE runs its query. */
  profiler: Profiler | null = null;
  /** The keys that the running command may read. Between commands, there are none. */
  mayRead: KeyPermission | null = NO_KEYS;

  constructor(readonly context: ModuleContext) {
    this.cursors = new Cursors(context.host);
    this.shards = new Shards(context, 'search', {
      Error: SearchError,
      errorWording(request) {
        const args = [request.text(0), request.argc > 1 ? request.text(1) : ''];
        return (text) => errorText(context.engine.profile, text, args);
      },
      answer: (question, scope) => this.cluster.answer(question, scope),
    });
    this.catalog.listeners.push((change) => this.follow(change));
  }

  setting(name: SettingName): number | string {
    return this.borrowedSettings?.[name] ?? this.context.setting(name);
  }

  limit(name: SettingName): number {
    return this.setting(name) as number;
  }

  /** Finds an index by its name or an alias, and counts the use. Call `settle` before reading its contents. */
  open(name: string, error?: string): SearchIndex {
    const entry = this.catalog.resolve(name) ?? fail(error ?? `${name}: no such index`);
    const index = this.indexes.get(entry.definition.name)!;
    index.usage.count++;
    if (entry.definition.temporaryMs !== null) index.usage.lastAt = this.context.wallMs();
    return index;
  }

  /** The scope of a query on this server alone. Its time starts now. */
  scopeOf(session: Session, options?: { readonly timeoutMs: number | null }): Scope {
    const ceiling = Math.min(this.limit('search-max-timeout'), this.shards.maxBlockingMs);
    const timeoutMs = Math.min((options?.timeoutMs ?? this.limit('search-timeout')) || ceiling, ceiling);
    const budget = new Budget(this.context.host, timeoutMs, this.context.hasHeap);
    return { hasSlot: null, mayRead: session.isUnrestricted ? null : this.mayRead, statistics: null, budget };
  }

  /** Finishes the building of an index and applies expiry, or throws if the time does not suffice. */
  settle(index: SearchIndex, budget: Budget): void {
    const { name } = index.definition;
    this.followClock(index);
    const scan = this.scans.get(index);
    if (scan !== undefined) {
      if (!scan.run(() => budget.isOver())) {
        const percent = Math.floor(scan.progress * 100);
        fail(`${name}: the index is still being built (${percent}%). Retry when FT.INFO shows indexing 0.`);
      }
      this.scans.delete(index);
    }
    while (index.expireNext()) budget.spend(100);
    if (index.isBroken) fail(`${name}: the index ran out of memory. Drop it and create it again.`);
  }

  /**
   * Whether every use of an index reaches this node now. A replica sees none of its primary's queries, and no query
   * arrives during a load or a pause, while the cluster is down, or while the module is off.
   */
  private get seesAllUses(): boolean {
    const { engine, isOn } = this.context;
    return isOn && engine.mayExpire && !this.shards.isLoading && this.shards.cluster?.health.state !== 'fail';
  }

  /** How long an index is known to have been unused. */
  idleMs({ usage }: SearchIndex): number {
    return usage.isTimed && this.seesAllUses ? this.context.wallMs() - usage.lastAt : Number.NEGATIVE_INFINITY;
  }

  /** Starts a new idle period for each index after a time in which uses could be missed. */
  private timeIndexes(): void {
    const { seesAllUses } = this;
    for (const { usage } of this.indexes.values()) {
      if (!usage.isTimed) usage.lastAt = this.context.wallMs();
      usage.isTimed = seesAllUses;
    }
  }

  tick(): void {
    this.cursors.expire();
    this.timeIndexes();
    this.cluster.tick();
    for (const index of this.indexes.values()) {
      index.arena.trim();
      this.followClock(index);
      if (index.expireNext()) this.context.requestWork();
      if (this.shards.cluster === null) expireTemporary(this, index);
    }
  }

  work(isOver: () => boolean): boolean {
    this.cluster.storeFlushed();
    for (const [index, scan] of this.scans) {
      if (!scan.run(isOver)) return true;
      this.scans.delete(index);
    }
    for (const index of this.indexes.values()) {
      while (index.expireNext()) if (isOver()) return true;
      for (const { vectors } of index.fields) while (!index.isBroken && vectors?.work()) if (isOver()) return true;
    }
    return false;
  }

  memoryBytes(): number {
    let bytes = this.cursors.bytes + this.catalog.wordBytes;
    for (const { arena } of this.indexes.values()) bytes += arena.used + INDEX_OVERHEAD_BYTES;
    return bytes;
  }

  info(): [string, number][] {
    const fields = [...this.indexes.values()].flatMap((index) => index.fields);
    const dialects = [...this.indexes.values()].reduce((all, { usage }) => all | usage.dialects, 0);
    return [
      ['search_number_of_indexes', this.indexes.size],
      ['search_number_of_active_indexes_indexing', this.scans.size],
      ['search_used_memory_indexes', this.memoryBytes()],
      ['search_vectors_waiting', fields.reduce((sum, { vectors }) => sum + (vectors?.waiting ?? 0), 0)],
      ...[1, 2, 3, 4].map((n): [string, number] => [`search_dialect_${n}`, (dialects >> n) & 1]),
    ];
  }

  settingsChanged(): void {
    const rules = JSON.stringify(wordRulesOf(this.context.setting));
    for (const [name, { wordRules }] of [...this.indexes]) {
      if (JSON.stringify(wordRules) !== rules) this.startScan(this.create(name));
    }
  }

  leftCluster(): void {
    this.cluster.forgetAll();
  }

  joinedCluster(): boolean {
    return this.cluster.joined();
  }

  saveAux(): AuxRecord[] {
    return saveCatalog(this.catalog);
  }

  loadAux(record: AuxRecord, skipped: OnSkipped): number {
    AUX_FORMAT.check(record, this.context.library);
    return loadCatalog(this.catalog, record, skipped);
  }

  changed(db: Database, e: number, event: number): void {
    if (db.index !== 0) return;
    const cause = event === EVENT.expire || event === EVENT.persist ? 'ttl' : 'write';
    for (const index of this.indexes.values()) if (index.covers(e)) index.update(e, cause);
  }

  removed(db: Database, e: number): void {
    if (db.index !== 0) return;
    for (const index of this.indexes.values()) if (index.covers(e)) index.removeKey(e);
  }

  slotDropped(db: Database, slot: number): void {
    if (db.index === 0 && db.keysInSlot(slot) > 0)
      db.engine.tables.each(db.slotTable(slot), (e) => this.removed(db, e));
  }

  flushed(db: Database): void {
    if (db.index !== 0) return;
    this.cluster.willFlush();
    this.catalog.apply({ kind: 'clear' });
  }

  swapped(db: Database): void {
    if (db.index === 0) for (const name of this.catalog.indexes.keys()) this.startScan(this.create(name));
  }

  private follow(change: CatalogChange): void {
    if (change.kind === 'create') {
      const index = this.create(change.definition.name);
      if (!change.skipScan) this.startScan(index);
    } else if (change.kind === 'alter' || change.kind === 'synonyms' || change.kind === 'special-fields') {
      const index = this.indexes.get(change.index)!;
      index.redefine(this.catalog.indexes.get(change.index)!);
      if (!change.skipScan) this.startScan(index);
    } else if (change.kind === 'drop') this.free(change.index);
    else if (change.kind === 'clear') for (const name of this.indexes.keys()) this.free(name);
    // Dictionaries need the feed only to learn of a flush.
    this.context.listen(this.indexes.size + this.catalog.dictionaries.size > 0 ? this : null);
  }

  private create(name: string): SearchIndex {
    this.free(name);
    const index = new SearchIndex(this.context, this.catalog.indexes.get(name)!);
    index.usage.isTimed = this.seesAllUses;
    this.indexes.set(name, index);
    return index;
  }

  private free(name: string): void {
    const index = this.indexes.get(name);
    if (index === undefined) return;
    this.indexes.delete(name);
    this.cursors.deleteAllOf(name);
    this.scans.delete(index);
    index.free();
  }

  /** Expired keys and fields that are still stored, as on a replica, exist again when the clock is set back. */
  private followClock(index: SearchIndex): void {
    const { reader } = index;
    if (this.context.engine.now >= reader.expirySeenAt - CLOCK_JITTER_MS) return;
    reader.expirySeenAt = Number.NEGATIVE_INFINITY;
    this.startScan(index);
  }

  private startScan(index: SearchIndex): void {
    if (index.db.size === 0) return;
    this.scans.set(index, new InitialScan(index));
    this.context.requestWork();
  }
}
