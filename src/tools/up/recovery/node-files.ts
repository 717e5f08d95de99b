/**
 * The data files of one node, and what is known about the run that wrote them.
 *
 * last-run.json describes the files as they were when sextet last started or stopped the node. It identifies them by
 * content, because a copy of the directory has other timestamps. No data file is deleted: one that must make way is
 * renamed to `<name>.replaced-<n>`.
 */
import {
  closeSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createHash } from 'node:crypto';
import { join, relative, resolve } from 'node:path';
import {
  EMPTY_MANIFEST,
  formatManifest,
  manifestName,
  parseManifest,
  partsToLoad,
  withNewBase,
} from '../../../persistence/aof/manifest.js';
import { UNLOADED } from '../../../server/start/launcher-protocol.js';
import type { Login } from '../../net/connection.js';
import { RdbFile } from '../../rdb/rdb-file.js';
import { withFile } from '../../user-error.js';
import { type ClusterDirectory, type Member, replaceFile } from '../cluster-directory.js';
import { stopNode } from '../launch.js';
import { valueIn } from '../redis-conf.js';
import { withIncludes } from './includes.js';

interface LastRun {
  readonly event: 'start' | 'stop';
  readonly at: number;
  readonly usesAof: boolean;
  readonly dump: string | null;
  readonly aof: string | null;
  /** True if the node saved the RDB file as it stopped. Its log may be too quiet to show that. */
  readonly hasSaved?: boolean;
  /** The size of the log before the run. A quiet run adds nothing, and the log then ends with an earlier shutdown. */
  readonly logStart?: number | undefined;
}

/** The point in a replication stream at which an RDB file was saved. The offset is -1 if the file has none. */
export interface DumpPosition {
  readonly id: string;
  readonly offset: number;
  readonly savedAt: number;
}

/** Holds the messages of a shutdown, or the checksum and last keys of an RDB file. */
const TAIL_BYTES = 16_384;
/** An RDB file records its time in whole seconds. */
const SECOND_MS = 1000;
const SAVED = 'DB saved on disk';
/** The first form is in the logs of some builds between 0.2.0 and 0.3.0. */
const AOF_SYNCED = /Syncing the AOF|fsync\(\) on the AOF/;

export class NodeFiles {
  readonly config: string;
  /** True if an included file is unreadable. The server refuses to start and gives the reason. */
  readonly hasBrokenInclude: boolean;
  readonly dumpPath: string;
  readonly aofPath: string;
  private readonly home: string;
  private readonly aofName: string;
  private readonly recordPath: string;

  constructor(
    private readonly dir: ClusterDirectory,
    readonly member: Member,
  ) {
    const own = dir.configOf(member) ?? '';
    const complete = withIncludes(own, dir.dirOf(member));
    this.config = complete ?? own;
    this.hasBrokenInclude = complete === null;
    this.home = resolve(dir.dirOf(member), valueIn(this.config, 'dir') ?? '.');
    this.dumpPath = join(this.home, valueIn(this.config, 'dbfilename') || 'dump.rdb');
    this.aofPath = join(this.home, valueIn(this.config, 'appenddirname') || 'appendonlydir');
    this.aofName = valueIn(this.config, 'appendfilename') || 'appendonly.aof';
    this.recordPath = join(dir.dirOf(member), 'last-run.json');
  }

  get wantsAof(): boolean {
    return valueIn(this.config, 'appendonly')?.toLowerCase() === 'yes';
  }

  /** The path of a single-file AOF, as Redis 6 writes it, or null if there is none. */
  get legacyAofPath(): string | null {
    const path = join(this.home, this.aofName);
    return existsSync(path) ? path : null;
  }

  /** The RDB files that were put here while the node was running. */
  get unloadedPaths(): string[] {
    const names = existsSync(this.home) ? withFile(this.home, () => readdirSync(this.home)) : [];
    return names.map((name) => join(this.home, name)).filter((path) => path.startsWith(this.dumpPath + UNLOADED));
  }

  get hasDump(): boolean {
    return existsSync(this.dumpPath);
  }

  /** True if the AOF has its manifest and each file that the manifest lists. */
  get hasAof(): boolean {
    return this.aofFiles().every((path) => existsSync(path));
  }

  get aofWrittenAt(): number {
    return Math.max(...this.aofFiles().map((path) => statSync(path).mtimeMs));
  }

  /** True if the node was appending to this AOF when it stopped. CONFIG SET may have turned the AOF on or off. */
  get isAofCurrent(): boolean {
    if (!this.hasAof) return false;
    const { lastRun } = this;
    if (lastRun?.event === 'stop' && lastRun.aof !== this.aofFingerprint) return true; // restored, or run by hand
    const log = this.shutdownLog() ?? '';
    if (this.hasDump && log.includes(SAVED) && !AOF_SYNCED.test(log)) return false;
    return lastRun === null ? this.wantsAof : lastRun.usesAof || lastRun.aof !== this.aofFingerprint;
  }

  /** True if the node saved an RDB file as it shut down. */
  get hasFinalDump(): boolean {
    return this.hasDump && (this.lastRun?.hasSaved ?? this.shutdownLog()?.includes(SAVED) ?? false);
  }

  get hasCrashed(): boolean {
    const { lastRun } = this;
    const mayHaveRun = lastRun === null ? this.logTail() !== '' : lastRun.event === 'start';
    return mayHaveRun && this.shutdownLog() === null && !/FATAL CONFIG FILE ERROR(.*\n){1,5}$/.test(this.logTail());
  }

  /** Who wrote the RDB file. One that dates from the node's last run may be the node's own or another server's. */
  async dumpAuthor(): Promise<'node' | 'user' | 'unknown'> {
    const { lastRun } = this;
    if (!this.hasDump || lastRun?.dump === this.dumpFingerprint) return 'node';
    if (lastRun === null) return 'unknown';
    if (lastRun.event === 'stop' && lastRun.aof === this.aofFingerprint) return 'user';
    return (await this.dumpPosition()).savedAt + SECOND_MS < lastRun.at ? 'user' : 'unknown';
  }

  async dumpPosition(): Promise<DumpPosition> {
    let notes = '';
    if (this.hasDump) {
      const file = new RdbFile(this.dumpPath, { key: () => {}, note: (_, text) => (notes += `${text}\n`) });
      await file.step(); // the aux fields come first
      file.close();
    }
    const aux = (name: string) => new RegExp(`^AUX FIELD ${name} = '(.*)'`, 'm').exec(notes)?.[1];
    return {
      id: aux('repl-id') ?? '',
      offset: Number(aux('repl-offset') ?? -1),
      savedAt: Number(aux('ctime') ?? 0) * SECOND_MS,
    };
  }

  shown(path: string): string {
    return relative(this.dir.path, path);
  }

  /** Renames those of the paths that exist. Returns a sentence with their new names, after a space, or ''. */
  setAside(...paths: string[]): string {
    const names = paths.filter((path) => existsSync(path)).map((path) => this.rename(path));
    return names.length === 0 ? '' : ` The replaced data is in ${names.join(' and ')}.`;
  }

  rename(path: string, suffix = '.replaced-'): string {
    let number = 1;
    while (existsSync(path + suffix + number)) number++;
    withFile(path, () => renameSync(path, path + suffix + number));
    return this.shown(path + suffix + number);
  }

  /** Replaces the data with another node's. Returns the sentence of `setAside`. */
  copyFrom(source: NodeFiles, kind: 'dumpPath' | 'aofPath'): string {
    const copy = (to: string) => cpSync(source[kind], to, { recursive: true });
    return this.install(this[kind], [this.dumpPath, this.aofPath], copy);
  }

  /** Makes the RDB file the base of a new AOF, because a server with `appendonly yes` reads nothing else. */
  convertDumpToAof(): string {
    return this.install(this.aofPath, [this.aofPath], (to) => {
      const manifest = withNewBase(EMPTY_MANIFEST, this.aofName, 'rdb');
      mkdirSync(to);
      for (const { name } of partsToLoad(manifest)) copyFileSync(this.dumpPath, join(to, name));
      writeFileSync(join(to, manifestName(this.aofName)), formatManifest(manifest));
    });
  }

  /** The old files stay in place until the new ones are complete. */
  private install(path: string, replaced: readonly string[], write: (to: string) => void): string {
    return withFile(path, () => {
      rmSync(`${path}.new`, { recursive: true, force: true });
      write(`${path}.new`);
      const sentence = this.setAside(...replaced);
      renameSync(`${path}.new`, path);
      return sentence;
    });
  }

  /** Null if the record is missing or unreadable. Earlier releases wrote none. */
  get lastRun(): LastRun | null {
    try {
      return JSON.parse(readFileSync(this.recordPath, 'utf8'));
    } catch {
      return null;
    }
  }

  /** Returns a function that restores the previous record if the node has failed to start and changed nothing. */
  recordStart(loadsAof: boolean): () => void {
    const before = this.lastRun;
    this.record({ event: 'start', usesAof: loadsAof || this.wantsAof, logStart: this.logBytes });
    return () => {
      const isUnchanged = before?.dump === this.dumpFingerprint && before.aof === this.aofFingerprint;
      if (isUnchanged && this.lastRun?.event === 'start') this.record(before);
    };
  }

  record(facts: Omit<LastRun, 'at' | 'dump' | 'aof'>): void {
    const run: LastRun = { at: Date.now(), ...facts, dump: this.dumpFingerprint, aof: this.aofFingerprint };
    withFile(this.recordPath, () => replaceFile(this.recordPath, `${JSON.stringify(run, null, 2)}\n`));
  }

  private get dumpFingerprint(): string | null {
    return this.hasDump ? fingerprintOf([this.dumpPath]) : null;
  }

  private get aofFingerprint(): string | null {
    return this.hasAof ? fingerprintOf(this.aofFiles()) : null;
  }

  /** A malformed manifest lists nothing here. The server then refuses it with the reason. */
  private aofFiles(): string[] {
    const path = join(this.aofPath, manifestName(this.aofName));
    const parsed = existsSync(path) ? parseManifest(withFile(path, () => readFileSync(path))) : null;
    const parts = parsed?.ok ? partsToLoad(parsed.manifest) : [];
    return [path, ...parts.map(({ name }) => join(this.aofPath, name))];
  }

  private get logPath(): string {
    return resolve(this.home, valueIn(this.config, 'logfile') || this.dir.logOf(this.member));
  }

  private get logBytes(): number {
    const stats = statSync(this.logPath, { throwIfNoEntry: false });
    return stats?.isFile() ? stats.size : 0;
  }

  /** Returns the last messages of the last run. A log that has shrunk was truncated during that run. */
  private logTail(): string {
    const [size, start] = [this.logBytes, this.lastRun?.logStart ?? 0];
    const added = size < start ? size : size - start;
    return added === 0 ? '' : tailOf(this.logPath).subarray(-added).toString();
  }

  /** Returns the messages of the shutdown with which the log ends, or null if it ends otherwise. */
  private shutdownLog(): string | null {
    const tail = this.logTail();
    return /ready to exit.*\s*$/.test(tail) ? tail.slice(tail.lastIndexOf('requested shutdown')) : null;
  }
}

/** Like `stopNode`, and records the state of the node's files after a clean shutdown. */
export async function stopAndRecord(
  dir: ClusterDirectory,
  member: Member,
  pid: number,
  login: Login | null,
): Promise<boolean> {
  const files = new NodeFiles(dir, member);
  // Without the record, the next start relies on the log. So a full disk need not keep the node from stopping.
  const recordStop = member.isSentinel ? null : await prepareStop(files).catch(() => null);
  const hasStopped = await stopNode({ pid, port: member.port }, login);
  if (hasStopped) await recordStop?.().catch(() => {});
  return hasStopped;
}

/**
 * Renames a user's RDB file, which a node that does not save would otherwise load at its next start. Returns the
 * function that records the stop.
 */
async function prepareStop(files: NodeFiles): Promise<() => Promise<void>> {
  const isPlaced = files.lastRun?.event === 'start' && (await files.dumpAuthor()) === 'user';
  if (isPlaced) files.rename(files.dumpPath, UNLOADED);
  const modifiedAt = () => statSync(files.dumpPath, { throwIfNoEntry: false })?.mtimeMs;
  const before = modifiedAt();
  return async () => {
    const hasSaved = modifiedAt() !== before || files.hasFinalDump;
    files.record({ event: 'stop', usesAof: files.isAofCurrent, hasSaved, logStart: files.lastRun?.logStart });
  };
}

function fingerprintOf(paths: readonly string[]): string {
  const hash = createHash('sha256');
  for (const path of paths) hash.update(`${statSync(path).size} `).update(tailOf(path));
  return hash.digest('hex').slice(0, 16);
}

function tailOf(path: string): Buffer {
  return withFile(path, () => {
    const [file, bytes] = [openSync(path, 'r'), Buffer.alloc(TAIL_BYTES)];
    try {
      return bytes.subarray(0, readSync(file, bytes, 0, TAIL_BYTES, Math.max(0, statSync(path).size - TAIL_BYTES)));
    } finally {
      closeSync(file);
    }
  });
}
