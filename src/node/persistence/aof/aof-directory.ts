/**
 * The AOF directory (appenddirname): its files and the atomic replacement of its manifest.
 *
 *   temp-appendonly.aof.manifest ──▶ fsync ──▶ rename to appendonly.aof.manifest ──▶ fsync of the directory
 *
 * A crash at any point leaves either the old or the new manifest. A file is created before the manifest lists it, and
 * is deleted only after the manifest no longer needs it. A file that the manifest does not list was not loaded, so it
 * is set aside when its name is needed. The manifest may have been lost, or replaced by an older one.
 */
import { discardFile, type AppendFile, messageOf, writeDurably } from '../../../base/host.js';
import {
  describeManifestError,
  EMPTY_MANIFEST,
  formatManifest,
  type Manifest,
  manifestName,
  parseManifest,
  partsToLoad,
  tempIncrName,
  tempManifestName,
  withoutHistory,
} from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import { setAside } from '../kept-files.js';

const WORKING_DIR = '.';

export class AofDirectory {
  manifest: Manifest = EMPTY_MANIFEST;
  /** The manifest that is currently on disk, or null if that is not known. */
  private persisted: Manifest | null = EMPTY_MANIFEST;

  constructor(private readonly node: Node) {}

  get filename(): string {
    return this.node.config.appendfilename;
  }

  /**
   * True if `adopt` has failed after its rename. A restart may find either manifest, so the files of both must stay
   * until `adopt` succeeds.
   */
  get isInDoubt(): boolean {
    return this.persisted === null;
  }

  pathOf(name: string): string {
    return `${this.node.config.appenddirname}/${name}`;
  }

  /** A rewrite gives its files new names, so they take their mode and owner from the current files. */
  get basePath(): string | undefined {
    const { base } = this.manifest;
    return base === null ? undefined : this.pathOf(base.name);
  }

  private get incrPath(): string | undefined {
    const incr = this.manifest.incrs.at(-1);
    return incr === undefined ? this.basePath : this.pathOf(incr.name);
  }

  // ── reading ───────────────────────────────────────────────────────────────

  /** Reads the manifest. A missing manifest counts as empty. Logs the error and returns false on failure. */
  read(): boolean {
    const { node, filename } = this;
    const path = this.pathOf(manifestName(filename));
    this.manifest = this.persisted = EMPTY_MANIFEST;
    let bytes: Uint8Array | null;
    try {
      bytes = node.host.files.read(path);
    } catch (error) {
      const why = messageOf(error);
      node.log('warning', `Can't read the AOF manifest ${path}: ${why}`);
      return false;
    }
    if (bytes === null) return true;
    const parsed = parseManifest(bytes, node.profile.manifestOffsets);
    if (parsed.ok) this.manifest = this.persisted = parsed.manifest;
    else for (const line of describeManifestError(parsed.error)) node.log('warning', line);
    return parsed.ok;
  }

  /** Returns the size of a file. Logs the error and returns null on failure. */
  sizeOf(name: string): number | null {
    const { node } = this;
    const since = node.host.monotonicMs();
    let size: number | null = null;
    let why = 'No such file or directory';
    try {
      size = node.host.files.size(this.pathOf(name));
    } catch (error) {
      why = messageOf(error);
    }
    node.diagnosis.events.addSample('aof-fstat', node.host.monotonicMs() - since);
    if (size === null) node.log('warning', `Can't find out how large ${name} is: ${why}`);
    return size;
  }

  /** Returns the total size of the files to load, or null if one is missing. */
  totalBytes(): number | null {
    let total = 0;
    for (const { name } of partsToLoad(this.manifest)) {
      const size = this.sizeOf(name);
      if (size === null) return null;
      total += size;
    }
    return total;
  }

  // ── writing ───────────────────────────────────────────────────────────────

  /** Creates the directory if it does not exist. Returns false on failure. */
  create(): boolean {
    const { node } = this;
    const { appenddirname } = node.config;
    const { files } = node.host;
    try {
      if (files.hasDirectory(appenddirname)) return true;
      files.makeDirectory(appenddirname);
      files.syncDirectory(WORKING_DIR);
      return true;
    } catch (error) {
      node.log('warning', `Can't use ${appenddirname} as appenddirname: ${messageOf(error)}`);
      return false;
    }
  }

  /**
   * Writes `manifest` to disk and makes it the current manifest. On failure, returns false and keeps the old manifest.
   */
  adopt(manifest: Manifest): boolean {
    if (!this.write(manifest)) return false;
    this.manifest = manifest;
    return true;
  }

  /**
   * Like `adopt`, for a manifest with a new base file. Once it is renamed, it stays the current manifest even
   * if the fsync fails. Going back would replace it with older data, or with no manifest at all after a first rewrite.
   * The directory must not be in doubt before the call.
   */
  adoptNewBase(manifest: Manifest): boolean {
    const isSynced = this.write(manifest);
    if (isSynced || this.isInDoubt) this.manifest = manifest;
    return isSynced;
  }

  /** Writes the current manifest again if the directory is in doubt. Returns false if it still is. */
  resolveDoubt(): boolean {
    return !this.isInDoubt || this.write(this.manifest);
  }

  private write(manifest: Manifest): boolean {
    if (manifest === this.persisted) return true;
    const { filename, node } = this;
    const { files } = node.host;
    const name = manifestName(filename);
    const temp = tempManifestName(filename);
    let describeError = (why: string): string => `Can't create the new manifest ${temp}: ${why}`;
    try {
      writeDurably(files, this.pathOf(temp), (put) => {
        describeError = (why) => `Can't write the new manifest ${temp}: ${why}`;
        put(formatManifest(manifest));
        describeError = (why) => `Can't fsync the new manifest ${temp}: ${why}.`;
      });
      describeError = (why) => `Can't rename the new manifest ${temp} to ${name}: ${why}`;
      files.rename(this.pathOf(temp), this.pathOf(name));
      this.persisted = null;
      describeError = (why) => `Can't fsync the directory of ${this.pathOf(name)}: ${why}.`;
      files.syncDirectory(node.config.appenddirname);
    } catch (error) {
      node.log('warning', describeError(messageOf(error)));
      return false;
    }
    this.persisted = manifest;
    return true;
  }

  /** Opens an incremental file. Returns null on failure. */
  open(name: string, how: 'new' | 'append'): AppendFile | null {
    const isOwn = name === tempIncrName(this.filename) || this.manifest.incrs.some((part) => part.name === name);
    try {
      if (!isOwn) this.setAsideUnlisted(this.pathOf(name));
      return this.node.host.files.openForAppend(this.pathOf(name), how, this.incrPath);
    } catch (error) {
      this.node.log('warning', `Can't append to ${name}: ${messageOf(error)}`);
      return null;
    }
  }

  /** Renames a file to a name that the manifest does not use yet. Returns the error, or null on success. */
  rename(from: string, to: string, replaces?: string): string | null {
    const { node } = this;
    const since = node.host.monotonicMs();
    try {
      this.setAsideUnlisted(to);
      node.host.files.rename(from, to, replaces);
    } catch (error) {
      return messageOf(error);
    }
    node.diagnosis.events.addSample('aof-rename', node.host.monotonicMs() - since);
    return null;
  }

  private setAsideUnlisted(path: string): void {
    setAside(this.node, path, `${path} was not loaded, because the AOF manifest does not list it`);
  }

  // ── cleanup ───────────────────────────────────────────────────────────────

  /** Deletes the files that a rewrite has replaced, unless aof-disable-auto-gc is set. */
  removeHistory(): void {
    const { manifest, node } = this;
    if (node.config.aofDisableAutoGc || manifest.history.length === 0 || !this.resolveDoubt()) return;
    for (const { name } of manifest.history) {
      node.log('notice', `Deleting ${name}, which a newer base file replaces`);
      this.remove(this.pathOf(name));
    }
    this.manifest = withoutHistory(manifest);
    this.adopt(this.manifest);
  }

  /** Deletes the temporary incremental file of a failed rewrite. */
  removeTempIncr(): void {
    const name = tempIncrName(this.filename);
    this.node.log('notice', `Removing the temp incr aof file ${name} in the background`);
    this.remove(this.pathOf(name));
  }

  remove(path: string): void {
    discardFile(this.node.host.files, path);
  }
}
