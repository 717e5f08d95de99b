/**
 * Loads the files listed in the AOF manifest, in order (Redis: loadAppendOnlyFiles).
 *
 *   base ▸ incr ▸ incr ▸ … ▸ the last incr, which is then opened for appending
 *
 * A single-file AOF from before Redis 7.0 is first moved into the AOF directory.
 */
import { type ManifestPart, needsUpgrade, partsToLoad, withLegacyFile } from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import type { Load, LoadStep } from '../load.js';
import type { Aof } from './aof.js';
import { FileLoad } from './file-load.js';

/** The result of `findAof`. `nothing` means that there are no AOF files, and `empty` means that all files are empty. */
export type FindResult = { readonly load: AofLoad } | 'nothing' | 'empty' | 'failed';

/** Finds the AOF files to load, and logs any error. */
export function findAof(node: Node, aof: Aof): FindResult {
  const { directory } = aof;
  if (!upgrade(node, aof)) return 'failed';
  const parts = partsToLoad(directory.manifest);
  if (parts.length === 0) return 'nothing';
  const total = directory.totalBytes();
  if (total === null) return 'failed';
  return total === 0 ? 'empty' : { load: new AofLoad(node, aof, parts, total) };
}

/**
 * Moves an old-style (pre-7.0) single-file AOF into the AOF directory. On failure, returns false and leaves the file in
 * place, so the move is retried at the next startup.
 */
function upgrade(node: Node, { directory }: Aof): boolean {
  const { config, host } = node;
  const { files } = host;
  const name = directory.filename;
  const oldFile = files.size(name) !== null;
  const found = {
    oldFile,
    dir: files.hasDirectory(config.appenddirname),
    oldFileInDir: oldFile && files.size(directory.pathOf(name)) !== null,
  };
  if (!needsUpgrade(directory.manifest, name, found)) return true;
  if (!directory.create() || !directory.adopt(withLegacyFile(directory.manifest, name))) return false;
  const error = directory.rename(name, directory.pathOf(name));
  const dir = config.appenddirname;
  if (error !== null) {
    node.log('warning', `Can't move the single-file AOF ${name} to ${dir}: ${error}`);
    return false;
  }
  node.log('notice', `Moved the single-file AOF ${name} to ${dir}, where it is now the base file.`);
  return true;
}

export class AofLoad implements Load {
  private index = 0;
  private file: FileLoad;
  private fileBegunAt: number;
  private doneBytes = 0;
  private doneCount = 0;

  constructor(
    private readonly node: Node,
    private readonly aof: Aof,
    private readonly parts: readonly ManifestPart[],
    readonly totalBytes: number,
  ) {
    this.fileBegunAt = node.host.monotonicMs();
    this.file = this.open();
    this.setLoading(true);
  }

  private open(): FileLoad {
    const { name } = this.parts[this.index] as ManifestPart;
    this.fileBegunAt = this.node.host.monotonicMs();
    return new FileLoad(this.node, { name, path: this.aof.directory.pathOf(name), isLast: this.isLastWritten() });
  }

  /**
   * Only the file with the latest writes may have a torn end. Empty incremental files can follow it: a rewrite that
   * fails to sync its manifest has listed a new file, and the writes continue in the previous one.
   */
  private isLastWritten(): boolean {
    const { directory } = this.aof;
    const later = this.parts.slice(this.index + 1);
    if (this.parts[this.index] === directory.manifest.base) return later.length === 0;
    return later.every(({ name }) => this.node.host.files.size(directory.pathOf(name)) === 0);
  }

  private setLoading(isLoading: boolean): void {
    this.aof.isLoading = isLoading;
    this.node.dispatcher.propagation.mute(isLoading);
    this.node.updateExpiry();
  }

  get loadedBytes(): number {
    return this.doneBytes + this.file.readBytes;
  }

  get loadedCount(): number {
    return this.doneCount + this.file.loadedCount;
  }

  step(bytes: number): LoadStep {
    const step = this.file.step(bytes);
    if (step === 'more') return 'more';
    if (step === 'failed') return 'failed';
    this.logFileLoaded();
    this.doneBytes = this.loadedBytes;
    this.doneCount = this.loadedCount;
    if (++this.index < this.parts.length) {
      this.file = this.open();
      return 'more';
    }
    this.complete();
    return 'done';
  }

  private logFileLoaded(): void {
    const { node, parts, index, file } = this;
    const part = parts[index] as ManifestPart;
    const isBase = part === this.aof.directory.manifest.base;
    if (isBase) this.aof.rewriting.baseBytes = file.readBytes;
    if (file.readBytes === 0) return; // empty files are not logged
    const seconds = ((node.host.monotonicMs() - this.fileBegunAt) / 1000).toFixed(3);
    node.log('notice', `DB loaded from ${isBase ? 'base' : 'incr'} file ${part.name}: ${seconds} seconds`);
  }

  private complete(): void {
    this.setLoading(false);
    this.aof.log.totalBytes = this.totalBytes;
  }
}
