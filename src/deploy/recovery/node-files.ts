/** The data files of one node. None is ever deleted: a file that must make way is renamed. */
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { renameDurably, syncTree } from '../../system/durable-files.js';
import type { DamageLimits } from '../../persistence/aof/damage.js';
import {
  EMPTY_MANIFEST,
  formatManifest,
  manifestName,
  partsToLoad,
  withNewBase,
} from '../../persistence/aof/manifest.js';
import { UNLOADED } from '../../server/start/launcher-protocol.js';
import { aofFilesIn, LAST_RUN_FILE } from '../../server/start/last-run.js';
import { withFile } from '../../system/user-error.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { valueIn } from '../redis-conf.js';
import { withIncludes } from './includes.js';

/** The paths are relative to the data directory. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

export class NodeFiles {
  readonly config: string;
  /** True if an included file is unreadable. The server refuses to start and gives the reason. */
  readonly hasBrokenInclude: boolean;
  readonly dumpPath: string;
  readonly aofPath: string;
  readonly home: string;
  readonly recordPath: string;
  readonly logPath: string;
  private readonly aofName: string;

  constructor(
    readonly dir: ClusterDirectory,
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
    this.recordPath = join(dir.dirOf(member), LAST_RUN_FILE);
    this.logPath = resolve(this.home, valueIn(this.config, 'logfile') || dir.logOf(member));
  }

  get wantsAof(): boolean {
    return valueIn(this.config, 'appendonly')?.toLowerCase() === 'yes';
  }

  get damageLimits(): DamageLimits {
    return {
      aofLoadTruncated: valueIn(this.config, 'aof-load-truncated')?.toLowerCase() !== 'no',
      aofLoadCorruptTailMaxSize: Number(valueIn(this.config, 'aof-load-corrupt-tail-max-size') ?? 0),
    };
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

  /** The file that Redis would load. */
  get configuredPath(): string {
    return this.wantsAof ? this.aofPath : this.dumpPath;
  }

  get hasDump(): boolean {
    return existsSync(this.dumpPath);
  }

  /** True if the AOF has its manifest and each file that the manifest lists. */
  get hasAof(): boolean {
    return this.aofFiles.every((path) => existsSync(path));
  }

  get aofFiles(): string[] {
    return withFile(this.aofPath, () => aofFilesIn(this.aofPath, this.aofName));
  }

  shown(path: string): string {
    return relative(this.dir.path, path);
  }

  /** Renames those of the paths that exist. */
  setAside(...paths: string[]): Rename[] {
    return paths.filter((path) => existsSync(path)).map((path) => this.rename(path));
  }

  rename(path: string, suffix = '.replaced-'): Rename {
    let number = 1;
    while (existsSync(path + suffix + number)) number++;
    withFile(path, () => renameDurably(path, path + suffix + number));
    return { from: this.shown(path), to: this.shown(path + suffix + number) };
  }

  /** Replaces the data with another node's. Returns the replaced files. */
  copyFrom(source: NodeFiles, kind: 'dumpPath' | 'aofPath'): Rename[] {
    const copy = (to: string) => cpSync(source[kind], to, { recursive: true });
    return this.install(this[kind], [this.dumpPath, this.aofPath], copy);
  }

  /** Makes the RDB file the base of a new AOF, because a server with `appendonly yes` reads nothing else. */
  convertDumpToAof(): Rename[] {
    return this.install(this.aofPath, [this.aofPath], (to) => {
      const manifest = withNewBase(EMPTY_MANIFEST, this.aofName, 'rdb');
      mkdirSync(to);
      for (const { name } of partsToLoad(manifest)) copyFileSync(this.dumpPath, join(to, name));
      writeFileSync(join(to, manifestName(this.aofName)), formatManifest(manifest));
    });
  }

  /** The old files stay in place until the new ones are complete. */
  private install(path: string, replaced: readonly string[], write: (to: string) => void): Rename[] {
    return withFile(path, () => {
      rmSync(`${path}.new`, { recursive: true, force: true });
      write(`${path}.new`);
      syncTree(`${path}.new`);
      const renames = this.setAside(...replaced);
      renameDurably(`${path}.new`, path);
      return renames;
    });
  }
}
