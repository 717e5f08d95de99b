/**
 * Keeps last-run.json current, from the end of the load to the shutdown. A start that fails leaves it unchanged.
 *
 * The record is overwritten in place with one write of a fixed size. That needs no free space, follows a directory that
 * is moved, and cannot be torn by a kill.
 *
 * The record can overrule the data files, so each change is synced, except for a new checkpoint: an older one gives the
 * same offset. A change that describes a rename or a removal waits for the sync of the directory.
 */
import { closeSync, constants, existsSync, fsyncSync, openSync, rmSync, statSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { messageOf } from '../../base/host.js';
import { byteString } from '../../base/text.js';
import type { Node } from '../../node/node.js';
import { lastIncr } from '../../persistence/aof/manifest.js';
import type { RealFiles } from '../files.js';
import { systemPath } from '../system-path.js';
import { isGenerated } from './home.js';
import {
  accessOf,
  aofFilesIn,
  fingerprintOf,
  LAST_RUN_FILE,
  type LastRun,
  PENDING_START_FILE,
  readLastRun,
  stampOf,
} from './last-run.js';

const RECORD_BYTES = 2048;
const MAX_IDS = 16;
/** Bounds the error of an offset that is derived from the checkpoint: PING and PUBLISH are not in the AOF. */
const CHECKPOINT_MS = 1000;
const ID_CHECK_MS = 100;

/** Does nothing unless the node belongs to a directory of `sextet up`. Such a node may also be started by hand. */
export function recordRun(node: Node, files: RealFiles): void {
  const conf = systemPath(node.config.file ?? '');
  if (conf === '' || !existsSync(join(conf, '../../cluster.json'))) return;
  if (files.dumpGuard !== null || isGenerated(conf)) new RunRecorder(node, files, dirname(conf)).start();
}

class RunRecorder {
  private readonly path: string;
  private run: LastRun;
  private file: number | null = null;
  private written = '';
  private synced = '';
  private hasWarned = false;

  constructor(
    private readonly node: Node,
    private readonly files: RealFiles,
    home: string,
  ) {
    this.path = join(home, LAST_RUN_FILE);
    const { ids = [], checkpoint, dump = null, dumpPosition } = readLastRun(this.path) ?? {};
    this.run = { event: 'start', usesAof: false, dump, dumpPosition, ids, checkpoint };
  }

  start(): void {
    const { node, files } = this;
    const noteDump = () =>
      this.update(() => {
        files.syncDirectory('.');
        return { dump: this.dump, nextDump: undefined, dumpPosition: undefined, usesAof: false };
      });
    // The offset and the size of the AOF agree only between iterations of the event loop.
    const updateSoon = () => void node.host.after(0, () => this.update());
    this.update(() => this.loaded());
    files.beforeRename = (from, to) => {
      if (to === node.config.dbfilename) this.update(() => ({ nextDump: fingerprintOf([systemPath(from)]) }));
    };
    files.onRename = (to) => (to === node.config.dbfilename ? noteDump() : updateSoon());
    node.config.onChange(updateSoon);
    node.host.every(CHECKPOINT_MS, () => this.update());
    node.host.every(ID_CHECK_MS, () => node.replication.history.id === this.run.ids?.at(-1) || this.update());
    node.server.shutdown.onFinish = (hasSaved) => this.stop(hasSaved);
  }

  private loaded(): Partial<LastRun> {
    const { node, run, dump } = this;
    const pending = join(dirname(this.path), PENDING_START_FILE);
    const changesDirectory = existsSync(pending) || !existsSync(this.path);
    rmSync(pending, { force: true });
    this.open();
    if (changesDirectory) this.files.syncDirectory(byteString(dirname(this.path)));
    if (dump === run.dump) return {};
    // By the offset in a restored file, a replica that has not copied it yet would seem to have the newer data.
    const { id, offset } = node.replication.history;
    return { dump, dumpPosition: node.isReplica || node.config.appendonly ? undefined : { id, offset } };
  }

  private open(): number {
    return (this.file ??= openSync(this.path, constants.O_WRONLY | constants.O_CREAT, 0o644));
  }

  private stop(hasSaved: boolean): void {
    this.update(() => {
      // Otherwise an RDB file that arrived during the run would replace the AOF at the next start.
      if (this.node.storage.aof.state === 'on') this.files.dumpGuard?.beforeReplace();
      const stamp = { home: statSync('.').ino, aof: stampOf(this.aofFiles), access: accessOf(this.aofFiles) };
      return { event: 'stop', hasSaved, stamp };
    });
    if (this.file !== null) closeSync(this.file);
    this.run = { ...this.run, event: 'stop' };
  }

  private get dump(): string | null {
    return fingerprintOf([systemPath(this.node.config.dbfilename)]);
  }

  private get aofFiles(): string[] {
    const { appenddirname, appendfilename } = this.node.config;
    return aofFilesIn(systemPath(appenddirname), systemPath(appendfilename));
  }

  private update(change = (): Partial<LastRun> => ({})): void {
    if (this.run.event === 'stop') return;
    try {
      this.run = this.withState({ ...this.run, ...change() });
      const text = JSON.stringify(this.run);
      if (text === this.written) return;
      writeSync(this.open(), Buffer.from(text.padEnd(RECORD_BYTES)), 0, RECORD_BYTES, 0);
      const essence = JSON.stringify({ ...this.run, checkpoint: [this.run.checkpoint?.id, this.run.checkpoint?.file] });
      if (essence !== this.synced) fsyncSync(this.open());
      this.synced = essence;
      this.written = text;
    } catch (error) {
      if (!this.hasWarned) this.node.log('warning', `Cannot write ${LAST_RUN_FILE}: ${messageOf(error)}`);
      this.hasWarned = true;
    }
  }

  private withState(before: LastRun): LastRun {
    const { storage, replication, isReplica } = this.node;
    const isAppending = storage.aof.state === 'on';
    const aof = isAppending && before.event === 'start' ? undefined : fingerprintOf(this.aofFiles);
    const run = { ...before, usesAof: before.usesAof || isAppending, isAppending, aof };
    // Until its first sync, a replica has a random ID that says nothing about its data.
    if (isReplica && !replication.primaryLink.canResume) return run;
    const { id, offset } = replication.history;
    const ids = [...(run.ids ?? []).filter((one) => one !== id), id].slice(-MAX_IDS);
    const file = lastIncr(storage.aof.directory.manifest)?.name ?? '';
    return { ...run, ids, ...(isAppending && { checkpoint: { id, offset, file, bytes: storage.aof.log.fileBytes } }) };
  }
}
