/**
 * Loads the dataset at startup: the AOF if appendonly is set, otherwise the RDB file (Redis: loadDataFromDisk). Loading
 * runs in short time slices, and clients get a LOADING error until it has finished. The cluster bus is served
 * meanwhile, but the keys of a lost slot are deleted only after the load.
 *
 *   no file ──▶ empty dataset            chunk ▸ chunk ▸ chunk ──▶ keys ──▶ replication ID and offset
 *   any error ──▶ it is logged and the process exits; the file is left unchanged
 */
import { FileError } from '../../base/host.js';
import { OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import { emptyBitmap, SLOT_COUNT, setSlot, slotsIn } from '../../slots/slot-set.js';
import type { Node } from '../node.js';
import type { Loading } from '../replication/sync-loader.js';
import { AofLoad, findAof } from './aof/aof-load.js';
import { keepCopy } from './kept-files.js';
import { describeOutOfMemory } from './key-load.js';
import { type Load, LOAD_SLICE_MS, CHUNK_BYTES } from './load.js';
import { KeyThrottle } from './key-throttle.js';
import { LoadWait } from './load-wait.js';
import { RdbLoad } from './rdb-load.js';

export class StartupLoader {
  /** Progress for INFO, or null if no load is running. */
  progress: Loading | null = null;
  private begunAt = 0;
  private ready: () => void = () => {};
  /** Also used by the load of a full sync. */
  readonly wait: LoadWait;
  /** The slots that another node has taken during the load. */
  private readonly lostSlots = new Set<number>();
  /** The cluster bus opens before the load begins. */
  hasBegun = false;

  constructor(private readonly node: Node) {
    this.wait = new LoadWait(node);
  }

  /** Call when a load begins or ends, at startup or in a full sync. */
  changed(): void {
    const { node } = this;
    node.writeGuard.update();
    node.updateExpiry();
    if (node.replication.loading === null) this.wait.end();
  }

  /**
   * Returns true if the keys of these slots must not be deleted yet. The rest of the file may have more of their keys,
   * or commands that need them, and a deletion would reach neither the AOF nor the replicas.
   */
  defersDeletion(slots: readonly number[]): boolean {
    if (this.progress === null) return false;
    for (const slot of slots) this.lostSlots.add(slot);
    return true;
  }

  /** Loads the dataset and then calls `ready`. If there is no file, `ready` is called synchronously. */
  begin(ready: () => void): void {
    const { aof } = this.node.storage;
    this.begunAt = this.node.host.monotonicMs();
    this.hasBegun = true;
    this.ready = ready;
    try {
      if (!aof.directory.read()) return this.exit();
      this.node.durable?.beforeLoading();
      if (this.node.config.appendonly) this.beginAof();
      else this.beginRdb();
    } catch (error) {
      this.unreadable(error);
    }
  }

  private beginRdb(): void {
    const { config, host } = this.node;
    const totalBytes = host.files.size(config.dbfilename);
    if (totalBytes === null) this.loaded();
    else this.run(new RdbLoad(this.node, config.dbfilename, totalBytes, false));
  }

  private beginAof(): void {
    const { aof } = this.node.storage;
    aof.state = 'on';
    const found = findAof(this.node, aof);
    if (found === 'failed') return this.exit();
    if (typeof found === 'string' && !this.keepRdb()) return this.exit();
    if (found === 'nothing') return this.openAof();
    if (found === 'empty') return this.logAofLoaded();
    this.run(found.load);
  }

  /** As in Redis, a server without an AOF starts empty even if it has an RDB file. Its first save replaces the file. */
  private keepRdb(): boolean {
    const { node } = this;
    const path = node.config.dbfilename;
    if ((node.host.files.size(path) ?? 0) === 0) return true;
    return keepCopy(node, path, `The server starts empty: appendonly is on, so ${path} is not loaded`);
  }

  private run(load: Load): void {
    const { node } = this;
    const { totalBytes } = load;
    this.progress = { startedAt: Math.floor(node.host.wallMs() / 1000), totalBytes, loadedBytes: 0, isAsync: false };
    this.changed();
    if (load instanceof RdbLoad) this.wait.begin(totalBytes, 'file');
    this.slice(load, new KeyThrottle(node.host, () => node.config.keyLoadDelay));
  }

  private slice(load: Load, throttle: KeyThrottle): void {
    const { host, config } = this.node;
    const deadline = host.monotonicMs() + LOAD_SLICE_MS;
    const part = Math.min(CHUNK_BYTES, config.loadingProcessEventsIntervalBytes);
    const again = (): void => this.slice(load, throttle);
    try {
      do {
        const step = load.step(part);
        if (this.progress !== null) this.progress = { ...this.progress, loadedBytes: load.loadedBytes };
        if (step === 'done') return this.complete(load);
        if (step === 'failed') return this.failed(load);
        const aheadMs = throttle.aheadMs(load.loadedCount);
        if (aheadMs > 0) return void host.after(aheadMs, again);
      } while (host.monotonicMs() < deadline);
    } catch (error) {
      return this.unreadable(error);
    }
    host.endOfIteration(again);
  }

  private get seconds(): string {
    return ((this.node.host.monotonicMs() - this.begunAt) / 1000).toFixed(3);
  }

  private complete(load: Load): void {
    const { node } = this;
    this.progress = null;
    this.changed();
    if (load instanceof AofLoad) return this.logAofLoaded();
    node.log('notice', `DB loaded from disk: ${this.seconds} seconds`);
    if (load instanceof RdbLoad) node.replication.restore(load.loader.aux);
    // A node that was demoted during the load has dropped expired data whose TTL its successor may have extended.
    if (load instanceof RdbLoad && load.hasDropped && node.isReplica) node.replication.primaryLink.discardResumeState();
    if (load instanceof RdbLoad) node.clusterApi?.migrations.followImportsIn(load.loader.aux);
    this.loaded();
  }

  private logAofLoaded(): void {
    this.node.log('notice', `DB loaded from append only file: ${this.seconds} seconds`);
    this.openAof();
  }

  /** Opens the AOF for appending, then lets the node start serving clients. */
  private openAof(): void {
    if (this.node.storage.aof.openAtStart()) this.loaded();
    else this.exit();
  }

  private loaded(): void {
    const { node } = this;
    node.replication.noteKeys();
    node.storage.aof.directory.removeHistory();
    if (node.storage.aof.applyConfig() !== null) return this.exit(); // CONFIG SET appendonly during the load
    node.clusterApi?.migrations.abandonFollowedImports('restarted');
    // A node that has become a replica keeps the keys, because its data must match its replication offset.
    if (this.lostSlots.size > 0 && !node.isReplica) node.slotsLost([...this.lostSlots]);
    this.lostSlots.clear();
    node.membership?.loaded(populatedSlots(node));
    node.durable?.onLoaded();
    node.replication.begin();
    this.ready();
  }

  private failed(load: Load): void {
    if (load instanceof RdbLoad) for (const line of load.describeError()) this.node.log('warning', line);
    this.exit();
  }

  private exit(): void {
    this.node.machine.exit(1);
  }

  private unreadable(error: unknown): void {
    if (!(error instanceof FileError || error instanceof OutOfMemoryError)) throw error;
    const reason = error instanceof OutOfMemoryError ? describeOutOfMemory(this.node, error) : error.message;
    this.node.log('warning', `Fatal error loading the DB: ${reason}. Exiting.`);
    this.exit();
  }
}

export function populatedSlots({ engine }: Node): number[] {
  const databases = Array.from({ length: engine.databaseCount }, (_, i) => engine.database(i));
  const used = databases.filter((db) => db.size > 0);
  const populated = emptyBitmap();
  for (const db of used)
    for (let slot = 0; slot < SLOT_COUNT; slot++) if (db.keysInSlot(slot) > 0) setSlot(populated, slot);
  return slotsIn(populated);
}
