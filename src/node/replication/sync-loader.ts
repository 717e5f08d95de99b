/**
 * A snapshot that our primary sends, from the first line to the last key.
 *
 *   repl-diskless-load     while it comes                                     when it is complete
 *   disabled               into a file; the old keys are served               a dry run, a flush, then the load
 *   on-empty-db            straight into the databases, if they are empty     –
 *   swapdb                 into spare databases                               they take the place of the old ones
 *
 * Everything is done in slices: a chunk that has come, or a part of the file. Loading ends the old history: replicas of
 * our own are sent away, they have to begin again as we do.
 */
import { type FileError, messageOf } from '../../base/host.js';
import type { ResyncOffer } from '../../gossip/failover/rescue.js';
import { OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import { RdbDryRun } from '../../persistence/inspect/dry-run.js';
import type { Fed } from '../../persistence/load-terms.js';
import { type Peek, peek } from '../../persistence/rdb-peek.js';
import { BulkReader } from '../../replication/bulk-reader.js';
import type { Node } from '../node.js';
import { KeyLoad } from '../persistence/key-load.js';
import { LOAD_SLICE_MS } from '../persistence/load.js';
import { Pace } from '../persistence/pace.js';
import { discard, EMPTIED_AUX } from '../persistence/rdb-file.js';
import { type UnappliedWrite, unappliedWrite } from './apply-guard.js';
import { keepsFiles, TempRdbFile } from './temp-rdb-file.js';
import type { ReadThrottle } from './read-throttle.js';

/** Bytes that are read of the file at a time. A file of one part is loaded at once whatever the clock says: for a few
 *  keys no client is told LOADING, as with Redis. */
const PART_BYTES = 32 * 1024;
/** The same while there is a speed limit: a key or two. */
const SLOW_BYTES = 64;

type Mode = 'disk' | 'direct' | 'spare';

export type SyncOutcome =
  | { ok: true; database: number; wantsAck: boolean }
  | { ok: false; isRefused: boolean; unapplied?: UnappliedWrite };

/** How far loading is: INFO persistence. */
export interface Loading {
  /** Wall seconds. */
  readonly startedAt: number;
  readonly totalBytes: number;
  readonly loadedBytes: number;
  /** True if the old keys are served until the new ones are loaded. */
  readonly isAsync: boolean;
}

export class SyncLoader {
  /** Bytes of the snapshot so far, and of the whole; -1 where that is not known. */
  readBytes = 0;
  /** Size of the snapshot as INFO tells it: -1 before the first word of the primary, 0 where it does not say. */
  totalBytes = -1;
  private endsWithMark = false;
  lastIoAt: number;
  /** True during the dry run of the received file. */
  isChecking = false;
  private mode: Mode = 'disk';
  private keys: KeyLoad | null = null;
  private tempFile: TempRdbFile | null = null;
  private loadedBytes = 0;
  private startedAt = 0;
  private isAsync = false;
  private isOver = false;
  private loaderIsDone = false;
  private isComplete = false;
  private waiting: Buffer[] = [];
  private pace: Pace;
  private readonly reader: BulkReader;

  constructor(
    private readonly node: Node,
    private readonly throttle: ReadThrottle,
    private readonly from: { readonly id: string | null; readonly offset: number },
    private readonly done: (outcome: SyncOutcome) => void,
  ) {
    this.lastIoAt = node.host.monotonicMs();
    this.pace = this.freshPace();
    this.reader = new BulkReader({
      onHeader: (size) => this.begin(size),
      onBody: (bytes) => this.take(bytes),
      onEnd: () => this.complete(),
      onRefused: (line) => this.refused(line),
    });
  }

  /** Takes bytes, and returns how many of them belong to the snapshot. */
  feed(bytes: Buffer): number {
    this.lastIoAt = this.node.host.monotonicMs();
    return this.reader.feed(bytes);
  }

  get loading(): Loading | null {
    if (this.keys === null || this.isOver) return null;
    const { startedAt, totalBytes, loadedBytes, isAsync } = this;
    return { startedAt, totalBytes: Math.max(totalBytes, loadedBytes), loadedBytes, isAsync };
  }

  /** Gives up, because the link is gone or the snapshot is not wanted any more. */
  abandon(): void {
    if (this.isOver) return;
    if (this.keys !== null) {
      const where = `Internal error in RDB reading offset ${this.loadedBytes}, function at sync-intake`;
      this.note('warning', `${where} -> Unexpected EOF reading RDB file`);
      this.undo();
    }
    this.leave();
  }

  private begin(size: number | null): void {
    this.endsWithMark = size === null;
    this.totalBytes = size ?? 0;
    this.mode = this.chooseMode();
    const to = this.mode === 'disk' ? 'to disk' : 'to parser';
    const what = size === null ? 'streamed RDB from master with EOF' : `${size} bytes from master`;
    this.note('notice', `MASTER <-> REPLICA sync: receiving ${what} ${to}`);
    if (this.mode === 'disk') this.openTempFile();
    else this.startLoading();
  }

  private freshPace(): Pace {
    return new Pace(this.node.host, () => this.node.config.keyLoadDelay);
  }

  private openTempFile(): void {
    try {
      this.tempFile = new TempRdbFile(this.node.host);
    } catch (error) {
      this.fail(`Opening the temp file needed for MASTER <-> REPLICA synchronization: ${messageOf(error)}`);
    }
  }

  private chooseMode(): Mode {
    const { config, engine } = this.node;
    if (config.replDisklessLoad === 'swapdb') return 'spare';
    return config.replDisklessLoad === 'on-empty-db' && engine.size === 0 ? 'direct' : 'disk';
  }

  private startLoading(): void {
    const { node } = this;
    const { engine, replication } = node;
    node.storage.aof.stop(); // what it says is of no use any more
    node.storage.saving.abandonForSync();
    if (this.mode === 'spare') this.isAsync = replication.history.id === this.from.id;
    else {
      replication.beginNewHistory();
      this.note('notice', 'MASTER <-> REPLICA sync: Flushing old data');
      node.storage.emptyAll();
    }
    this.note('notice', 'MASTER <-> REPLICA sync: Loading DB in memory');
    this.startedAt = Math.floor(node.host.wallMs() / 1000);
    this.pace = this.freshPace();
    this.keys = new KeyLoad(node, this.mode === 'spare' ? engine.openTempDatabases() : engine, { isPrimary: false });
    node.writeGuard.review();
  }

  private take(bytes: Buffer): void {
    this.readBytes += bytes.length;
    if (this.isOver) return;
    if (this.keys !== null) return this.loadInTime(bytes);
    this.tryFile('Write error or short write writing to', (tempFile) => tempFile.add(bytes));
  }

  /** Runs `work` on the file; null if that failed, and with it the whole sync. */
  private tryFile<Result>(what: string, work: (tempFile: TempRdbFile) => Result): Result | null {
    try {
      return this.tempFile === null ? null : work(this.tempFile);
    } catch (error) {
      this.fail(`${what} the DB dump file needed for MASTER <-> REPLICA synchronization: ${messageOf(error)}`);
      return null;
    }
  }

  /** Loads bytes no faster than the speed limit allows: the rest waits here, and then at the other end. */
  private loadInTime(bytes: Buffer): void {
    if (this.waiting.length === 0 && !this.pace.isSlow) return this.load(bytes);
    this.waiting.push(Buffer.from(bytes));
    if (this.waiting.length === 1) this.loadWaiting();
  }

  private readonly loadWaiting = (): void => {
    while (!this.isOver && this.waiting.length > 0) {
      const aheadMs = this.pace.aheadMs(this.keys?.loader.keysLoaded ?? 0);
      if (aheadMs > 0) {
        this.throttle.shut();
        this.node.host.after(aheadMs, this.loadWaiting);
        return;
      }
      const first = this.waiting[0] as Buffer;
      const count = this.pace.isSlow ? Math.min(first.length, SLOW_BYTES) : first.length;
      if (count < first.length) this.waiting[0] = first.subarray(count);
      else this.waiting.shift();
      this.load(first.subarray(0, count));
    }
    if (this.isOver) return;
    if (this.isComplete) return this.finish();
    this.throttle.open(); // what was held back may come within this call, and be the end
  };

  private load(bytes: Uint8Array): void {
    const { keys } = this;
    if (keys === null || this.isOver) return;
    if (this.loaderIsDone) return this.fail('Replication stream EOF marker is broken');
    const progress = keys.feedWhatFits(bytes);
    this.loadedBytes += bytes.length;
    this.node.replication.primaryLink.step({ kind: 'Heard' }); // it cannot speak while we do not read
    if (progress.kind === 'broken') this.failLoading(progress.reason);
    else if (progress.kind === 'done') {
      this.loaderIsDone = true;
      if (progress.rest > 0) this.fail('Replication stream EOF marker is broken');
    }
  }

  /** Called when all of the snapshot has come. */
  private complete(): void {
    if (this.isOver) return;
    this.isComplete = true;
    if (this.mode !== 'disk') {
      if (this.waiting.length === 0) this.finish();
      return;
    }
    this.throttle.shut(); // what follows is the stream: not before these keys are ours
    this.tryFile('Write error or short write writing to', (tempFile) =>
      tempFile.finish((error) => this.fileIsDurable(error)),
    );
  }

  private fileIsDurable(error: FileError | null): void {
    if (this.isOver) return;
    if (error !== null)
      return this.fail(
        `Failed trying to sync the temp DB to disk in MASTER <-> REPLICA synchronization: ${error.message}`,
      );
    const { engine, config, dumps } = this.node;
    if (engine.size === 0) return this.loadFile();
    const checksum = config.rdbchecksum && !dumps.skipsChecksum;
    this.isChecking = true;
    this.checkSlice(new RdbDryRun(engine.databaseCount, { checksum, now: engine.now, isPrimary: false }), 0);
  }

  /** Continues the dry run at this file position. A snapshot that cannot be loaded must not cost the old data. */
  private checkSlice(dryRun: RdbDryRun, position: number): void {
    if (this.isOver) return;
    const { host, replication } = this.node;
    const until = host.monotonicMs() + LOAD_SLICE_MS;
    replication.primaryLink.step({ kind: 'Heard' }); // the link is not read meanwhile
    let at = position;
    do {
      const part = this.tryFile('Read error on', ({ path }) => host.files.readPart(path, at, PART_BYTES));
      if (part === null) return;
      if (part.length === 0) return this.failLoading('premature end of file');
      at += part.length;
      const fed = feedDryRun(dryRun, part);
      if (fed.kind === 'broken') return this.failLoading(fed.reason);
      if (fed.kind === 'done')
        return at - fed.rest < this.readBytes ? this.fail('Replication stream EOF marker is broken') : this.loadFile();
    } while (host.monotonicMs() < until);
    host.endOfIteration(() => this.checkSlice(dryRun, at));
  }

  private loadFile(): void {
    this.isChecking = false;
    const file = this.peekIntoFile();
    if (file === null) return;
    // Asked even if keys come: a node that stood for election because there were none has no reason any more.
    if (!this.mayReplace(file.content === 'none' ? 0 : 1, file.aux) || this.isOver) return;
    this.startLoading();
    this.loadSlice();
  }

  /** Libraries of functions stand in front of the first key, however long they are. Null where it cannot be read. */
  private peekIntoFile(): Peek | null {
    for (let bytes = PART_BYTES; ; bytes *= 4) {
      const head = this.tryFile('Read error on', ({ path }) => this.node.host.files.readPart(path, 0, bytes));
      if (head === null) return null;
      const seen = peek(head);
      if (seen.content !== 'not-known-yet' || head.length < bytes) return seen;
    }
  }

  private readonly loadSlice = (): void => {
    const { node } = this;
    if (this.isOver) return;
    const until = node.host.monotonicMs() + LOAD_SLICE_MS;
    do {
      const aheadMs = this.pace.aheadMs(this.keys?.loader.keysLoaded ?? 0);
      if (aheadMs > 0) return void node.host.after(aheadMs, this.loadSlice);
      const part = this.tryFile('Read error on', ({ path }) => this.readPart(path));
      if (part === null) return;
      if (part.length === 0) return this.finish();
      this.load(part);
      if (this.isOver) return;
    } while (this.loaderIsDone || node.host.monotonicMs() < until);
    node.host.endOfIteration(this.loadSlice);
  };

  private readPart(path: string): Uint8Array {
    return this.node.host.files.readPart(path, this.loadedBytes, this.pace.isSlow ? SLOW_BYTES : PART_BYTES);
  }

  private finish(): void {
    const { node, keys } = this;
    if (keys === null || !this.loaderIsDone) return this.failLoading('premature end of file');
    if (this.mode === 'spare') {
      if (!this.mayReplace(keys.loader.keysLoaded, keys.loader.aux)) return;
      node.replication.beginNewHistory();
      this.note('notice', 'MASTER <-> REPLICA sync: Swapping active DB with loaded DB');
      node.migration.endExec();
      node.engine.swapInTempDatabases();
      this.note('notice', 'MASTER <-> REPLICA sync: Discarding old DB in background');
    }
    const wrong = node.storage.libraries.adopt(keys.loader.libraries);
    if (wrong !== null) return this.failLibraries(wrong);
    if (this.mode === 'disk') this.settleFile();
    else node.engine.dirty++; // nothing on the disk has these keys
    const stated = Number(keys.loader.aux.get('repl-stream-db') ?? 0);
    const database = Number.isInteger(stated) && stated >= 0 && stated < node.engine.databaseCount ? stated : 0;
    this.leave();
    this.done({ ok: true, database, wantsAck: this.endsWithMark });
    this.throttle.open();
  }

  /** Keeps the loaded keys, but does not follow the primary: its function libraries are missing here. */
  private failLibraries(reason: string): void {
    this.note('warning', `Failed loading the libraries of functions of our primary: ${reason}`);
    this.leave();
    this.done({ ok: false, isRefused: false, unapplied: unappliedWrite('function|load', reason) });
  }

  /** Makes the received file that of the last save, if files are kept: it is what a save would write at this moment. */
  private settleFile(): void {
    const { node, tempFile } = this;
    const { config, host } = node;
    if (tempFile === null || !keepsFiles(config)) return;
    try {
      host.files.rename(tempFile.path, config.dbfilename);
      host.files.syncDirectory('.');
      this.tempFile = null;
    } catch (error) {
      const what = `Failed trying to rename the temp DB into ${config.dbfilename} in MASTER <-> REPLICA synchronization`;
      this.note('warning', `${what}: ${messageOf(error)}`);
    }
  }

  /** Whether this snapshot may take the place of our keys: the cluster has a say, where there is one. */
  private mayReplace(keysOffered: number, aux: ReadonlyMap<string, string>): boolean {
    const { membership, engine, replication } = this.node;
    const { history } = replication;
    const isShared = this.from.id === history.id || this.from.id === history.secondId;
    const held = { keysHeld: engine.size, offsetHeld: history.offset };
    const emptiedEpoch = Number(aux.get(EMPTIED_AUX)) || 0;
    const offered = { keysOffered, offsetOffered: this.from.offset, emptiedEpoch };
    const offer: ResyncOffer = { history: isShared ? 'shared' : 'unknown', ...offered, ...held };
    if (membership === null || membership.mayResync(offer)) return true;
    if (this.keys !== null) this.undo();
    this.leave();
    this.done({ ok: false, isRefused: true });
    return false;
  }

  private refused(line: string): void {
    if (line.startsWith('-')) return this.fail(`MASTER aborted replication with an error: ${line.slice(1)}`);
    const question = 'are you sure the host and port are right?';
    this.fail(`Bad protocol from MASTER, the first byte is not '$' (we received '${line}'), ${question}`);
  }

  private failLoading(reason: string): void {
    const from = this.mode === 'disk' ? 'DB from disk' : 'DB from socket';
    this.fail(`Failed trying to load the MASTER synchronization ${from}: ${reason}`);
  }

  private fail(text: string): void {
    if (this.isOver) return;
    this.note('warning', text);
    this.node.replication.primaryLink.follower.blame(text);
    if (this.keys !== null) this.undo();
    this.leave();
    this.done({ ok: false, isRefused: false });
  }

  /** Removes what was loaded so far: it is only a part. */
  private undo(): void {
    this.keys?.loader.abandon();
    const { engine, storage } = this.node;
    if (this.mode !== 'spare') return storage.emptyAll();
    engine.dropTempDatabases();
    this.note('notice', 'MASTER <-> REPLICA sync: Discarding temporary DB in background');
  }

  private leave(): void {
    this.isOver = true;
    this.tempFile?.close();
    if (this.tempFile !== null) discard(this.node, this.tempFile.path);
    this.node.writeGuard.review();
  }

  private note(level: 'notice' | 'warning', text: string): void {
    this.node.log(level, text);
  }
}

function feedDryRun(dryRun: RdbDryRun, bytes: Uint8Array): Fed {
  try {
    return dryRun.feed(bytes);
  } catch (error) {
    if (!(error instanceof OutOfMemoryError)) throw error;
    return { kind: 'broken', reason: `out of memory: ${error.message}` };
  }
}
