/** The state of Search on one server. The indexes follow the catalog and the feed of key changes. */
import type { Session } from '../../commands/handler.js';
import type { Database } from '../../keyspace/database.js';
import { EVENT } from '../../keyspace/events.js';
import type { KeyListener } from '../../keyspace/key-feed.js';
import { Cursors } from './aggregate/cursors.js';
import type { AuxRecord } from '../../persistence/module-aux.js';
import type { InfoSection, KeyPermission, ModuleContext, ModuleInstance, OnSkipped } from '../module.js';
import { Shards } from '../shards/shards.js';
import { fail } from './arguments.js';
import type { Question } from './cluster/questions.js';
import { SearchCluster } from './cluster/search-cluster.js';
import { expireTemporary } from './commands/drop.js';
import { errorText } from './error-texts.js';
import { dependsOn, fieldsChangedBy } from './execution/dependence.js';
import type { Profiler } from './execution/profiler.js';
import { Budget, NO_KEYS, type Scope } from './execution/scope.js';
import { TermSums } from './execution/term-sums.js';
import { InitialScan } from './index/initial-scan.js';
import { PrefixTable } from './index/prefix-table.js';
import { SearchIndex } from './index/search-index.js';
import type { QueryNode } from './query/ast.js';
import { Catalog, type CatalogChange } from './schema/catalog.js';
import type { Field } from './schema/definition.js';
import { type SettingName, wordRulesOf } from './schema/settings.js';
import { SearchError } from './search-error.js';
import { infoSections } from './server-info.js';
import { AUX_FORMAT, loadCatalog, saveCatalog } from './storage/records.js';
import { Usage } from './usage.js';
import { IndexNotReady, NO_COMMAND, WaitingQueries } from './waiting-queries.js';

/** The page tables of an index's arena. */
const INDEX_OVERHEAD_BYTES = 120 << 10;
const HELPING_MS = 5;
/** A query hides the other expired documents, which makes it slower. */
const EXPIRIES_PER_QUERY = 100;

export class Search implements ModuleInstance, KeyListener {
  readonly catalog = new Catalog();
  readonly indexes = new Map<string, SearchIndex>();
  /** The indexes that are being built. */
  readonly scans = new Map<SearchIndex, InitialScan>();
  readonly waiting = new WaitingQueries(this);
  readonly cursors: Cursors;
  readonly shards: Shards<Question>;
  readonly cluster = new SearchCluster(this);
  /** The coordinator's settings while this node answers as a shard, or a cursor's while it loads a page. */
  borrowedSettings: Readonly<Record<string, number | string>> | null = null;
  readonly termSums = new TermSums();
  /** Set while FT.PROFILE runs its query. */
  profiler: Profiler | null = null;
  /** The keys that the running command may read. Between commands, there are none. */
  mayRead: KeyPermission | null = NO_KEYS;
  /** The running command, or the one of which this shard runs a part. */
  command = NO_COMMAND;
  readonly usage = new Usage();
  private slices = 0;
  private tickedAt = Number.POSITIVE_INFINITY;
  private readonly prefixes = new PrefixTable<SearchIndex>();
  /** The sum over all indexes, or null if it must be counted again. With `maxmemory`, every command needs it. */
  private arenaBytes: number | null = null;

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

  /**
   * Brings an index up to date for a query, or for any use if that is null, but may leave documents with expired keys
   * in it. A command that may wait does little of the work itself, and throws `IndexNotReady` instead.
   */
  settle(index: SearchIndex, budget: Budget, query: QueryNode | null = null): void {
    const { name } = index.definition;
    this.followClock(index);
    const scan = this.scanNeededBy(index, query);
    if (scan !== undefined || index.hasExpired(index.fieldExpiry)) {
      const isOver = this.command.mayWait ? this.helpingTime(name) : () => budget.isOver();
      this.arenaBytes = null;
      if (scan?.run(isOver) === false) throw this.backlogOf(name);
      if (scan !== undefined) this.scans.delete(index);
      while (index.expireNext(index.fieldExpiry))
        if (isOver() && index.hasExpired(index.fieldExpiry)) throw new IndexNotReady(name, 0.99, this.scans.get(index));
    }
    for (let i = 0; i < EXPIRIES_PER_QUERY && index.expireNext(index.keyExpiry); i++) this.arenaBytes = null;
    if (index.isBroken) fail(`${name}: the index ran out of memory. Drop it and create it again.`);
  }

  private scanNeededBy(index: SearchIndex, query: QueryNode | null): InitialScan | undefined {
    const scan = this.scans.get(index);
    if (scan === undefined || scan.fields === null || query === null) return scan;
    const isNeeded = [...scan.fields].some((field) => dependsOn(field, query, this.command.args, index.definition));
    return isNeeded ? scan : undefined;
  }

  /** Lets a query finish a small index at once. Once queries are waiting, the background work alone continues. */
  private helpingTime(name: string): () => boolean {
    if (this.waiting.indexes().includes(name)) return () => true;
    const { host } = this.context;
    const deadline = host.monotonicMs() + HELPING_MS;
    return () => host.monotonicMs() > deadline;
  }

  /** The error for a query on an index that has background work left, or null. */
  backlogOf(name: string): IndexNotReady | null {
    const index = this.indexes.get(name);
    if (index === undefined) return null;
    const scan = this.scans.get(index);
    if (scan === undefined && !index.hasExpired(index.fieldExpiry)) return null;
    this.context.requestWork();
    return new IndexNotReady(name, scan?.progress ?? 0.99);
  }

  /**
   * Whether every use of an index reaches this node now. A replica sees none of its primary's queries, and no query
   * arrives during a load or a pause, while the cluster is down, or while the module is off.
   */
  private get seesAllUses(): boolean {
    const { engine, isOn } = this.context;
    return isOn && engine.mayExpire && !this.shards.isLoading && this.shards.cluster?.health.state !== 'fail';
  }

  /**
   * For how long this process has not run, if no tick has noted that yet. In a cluster, queries fail on the other nodes
   * meanwhile, so they do not use the index. A standalone server counts that time as idle, as RediSearch does.
   */
  private get stalledMs(): number {
    const gapMs = this.context.host.monotonicMs() - this.tickedAt;
    return this.shards.isStall(gapMs) ? gapMs : 0;
  }

  /** How long an index is known to have been unused. */
  idleMs({ usage }: SearchIndex): number {
    if (!usage.isTimed || !this.seesAllUses) return Number.NEGATIVE_INFINITY;
    return this.context.wallMs() - usage.lastAt - this.stalledMs;
  }

  /** Starts a new idle period for each index after a time in which uses could be missed. */
  private timeIndexes(): void {
    const { seesAllUses, stalledMs } = this;
    this.tickedAt = this.context.host.monotonicMs();
    for (const { usage } of this.indexes.values()) {
      if (!usage.isTimed) usage.lastAt = this.context.wallMs();
      else if (stalledMs > 0) usage.lastAt = Math.min(usage.lastAt + stalledMs, this.context.wallMs());
      usage.isTimed = seesAllUses;
    }
  }

  tick(): void {
    this.arenaBytes = null;
    if (this.waiting.size > 0) this.context.requestWork();
    this.cursors.expire();
    this.timeIndexes();
    this.cluster.tick();
    for (const index of this.indexes.values()) {
      index.arena.trim();
      this.followClock(index);
      if (index.hasExpired(index.keyExpiry) || index.hasExpired(index.fieldExpiry)) this.context.requestWork();
      if (this.shards.cluster === null) expireTemporary(this, index);
    }
  }

  work(isOver: () => boolean): boolean {
    this.arenaBytes = null;
    this.cluster.storeFlushed();
    // The awaited indexes go first, and take turns.
    const names = this.waiting.indexes();
    const awaited = this.indexes.get(names[this.slices++ % names.length]);
    const isReady = awaited === undefined || this.catchUp(awaited, isOver);
    if (!this.waiting.serve(isOver) || !isReady) return true;
    for (const index of this.indexes.values()) if (!this.catchUp(index, isOver)) return true;
    for (const index of this.indexes.values()) {
      while (index.expireNext(index.keyExpiry)) if (isOver()) return true;
      for (const { vectors } of index.fields) while (!index.isBroken && vectors?.work()) if (isOver()) return true;
    }
    return !this.waiting.serve(isOver);
  }

  /** Does the work that queries wait for. Returns false if some of it remains. */
  private catchUp(index: SearchIndex, isOver: () => boolean): boolean {
    // Expired fields go first, because they hold up every query, and a scan only some.
    while (index.expireNext(index.fieldExpiry)) if (isOver()) return false;
    if (this.scans.get(index)?.run(isOver) === false) return false;
    this.scans.delete(index);
    return true;
  }

  memoryBytes(): number {
    if (this.arenaBytes === null) {
      this.arenaBytes = 0;
      for (const { arena } of this.indexes.values()) this.arenaBytes += arena.used;
    }
    return this.arenaBytes + this.indexes.size * INDEX_OVERHEAD_BYTES + this.cursors.bytes + this.catalog.wordBytes;
  }

  info(): InfoSection[] {
    return infoSections(this);
  }

  settingsChanged(): void {
    const rules = JSON.stringify(wordRulesOf(this.context.setting));
    for (const [name, { wordRules }] of [...this.indexes]) {
      if (JSON.stringify(wordRules) !== rules) this.startScan(this.create(name));
    }
    const hidesExpired = Boolean(this.context.setting('search-monitor-expiration'));
    for (const { reader } of this.indexes.values()) reader.hidesExpired = hidesExpired;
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
    const cause = event === EVENT.expire || event === EVENT.persist ? 'ttl' : 'write';
    if (db.index === 0) this.prefixes.each(db, e, this.updateKey, cause);
  }

  removed(db: Database, e: number): void {
    if (db.index === 0) this.prefixes.each(db, e, this.updateKey, 'removal');
  }

  private readonly updateKey = (index: SearchIndex, e: number, cause: 'write' | 'ttl' | 'removal'): void => {
    const before = index.arena.used;
    if (cause === 'removal') index.removeKey(e);
    else {
      const startedAt = this.context.host.monotonicMs();
      index.update(e, cause);
      index.usage.indexingMs += this.context.host.monotonicMs() - startedAt;
    }
    if (this.arenaBytes !== null) this.arenaBytes += index.arena.used - before;
  };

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
    this.arenaBytes = null;
    if (change.kind === 'create') {
      const index = this.create(change.definition.name);
      if (change.skipScan) index.lacksKeys = index.db.size > 0;
      else this.startScan(index);
    } else if (change.kind === 'alter' || change.kind === 'synonyms' || change.kind === 'special-fields') {
      const index = this.indexes.get(change.index)!;
      index.redefine(this.catalog.indexes.get(change.index)!);
      if (!change.skipScan) this.startScan(index, fieldsChangedBy(change, index.definition));
    } else if (change.kind === 'drop') this.free(change.index);
    else if (change.kind === 'clear') for (const name of this.indexes.keys()) this.free(name);
    // Dictionaries need the feed only to learn of a flush.
    this.context.listen(this.indexes.size + this.catalog.dictionaries.size > 0 ? this : null);
  }

  private create(name: string): SearchIndex {
    this.free(name);
    const index = new SearchIndex(this.context, this.catalog.indexes.get(name)!, this.usage.indexed);
    index.usage.isTimed = this.seesAllUses;
    this.indexes.set(name, index);
    this.prefixes.add(index.definition.prefixes, index);
    this.arenaBytes = null;
    return index;
  }

  private free(name: string): void {
    const index = this.indexes.get(name);
    if (index === undefined) return;
    this.indexes.delete(name);
    this.prefixes.delete(index.definition.prefixes, index);
    this.cursors.deleteAllOf(name);
    this.scans.delete(index);
    index.free();
  }

  /**
   * Expired keys and fields that are still stored, as on a replica, match again when the clock is set back or
   * `search-monitor-expiration` is switched off.
   */
  private followClock(index: SearchIndex): void {
    if (index.lastExpiry === Number.NEGATIVE_INFINITY) return;
    if (index.reader.hidesExpired && this.context.engine.expiryClock > index.lastExpiry) return;
    index.lastExpiry = Number.NEGATIVE_INFINITY;
    this.startScan(index);
  }

  /** `fields` are those that the scan fills, or null if it can add documents. It replaces a running scan. */
  private startScan(index: SearchIndex, fields: readonly Field[] | null = null): void {
    if (index.db.size === 0) return;
    const running = this.scans.get(index);
    const earlier = running === undefined ? [] : running.fields;
    const isPartial = fields !== null && earlier !== null && !index.lacksKeys;
    index.lacksKeys = false;
    this.scans.set(index, new InitialScan(index, isPartial ? new Set([...earlier, ...fields]) : null));
    this.context.requestWork();
  }
}
