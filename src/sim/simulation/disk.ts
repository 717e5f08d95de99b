/**
 * A simulated disk that distinguishes written data from synced data.
 *
 *   write, append          ──▶ page cache ──sync───────────▶ durable      file contents
 *   create, rename, remove ──▶ pending    ──syncDirectory──▶ durable      directory entries
 *
 * The page cache survives when a process is killed. After a power failure, each unsynced file has its old contents, its
 * new contents or a torn mix, and a prefix of the pending directory changes has been applied, as on a journaling file
 * system.
 *
 * Each call that modifies the disk is an I/O step, and a crash can be scheduled for the n-th step from now. A failed
 * fsync loses its data: as on real systems, later calls succeed but do not recover it.
 */
import { FileError, type Files, type AppendFile } from '../../base/host.js';
import type { Random } from '../random.js';

const NOTHING = new Uint8Array(0);
/** The unit of atomic writes, in bytes. */
const SECTOR = 512;
const LINE_END = 0x0a;

/**
 * A file. Reads return `bytes`. `durable` holds the contents that survive a power failure, or null if the file was
 * never fsynced.
 */
interface Inode {
  bytes: Uint8Array;
  durable: Uint8Array | null;
  /** The sequence number of the fsync that stored `durable`. */
  syncNumber?: number;
  /** True if an fsync has failed. Later fsyncs then no longer make the file's data durable. */
  hasHole?: boolean;
  /** The previous contents, if a crash has interrupted an overwrite after it changed some of them. */
  beforeTear?: Uint8Array | null;
}

export class Disk {
  isFull = false;
  /** Free space in bytes, or null for no limit. An append that does not fit is written only partially. */
  freeBytes: number | null = null;
  /** The duration of an fsync. A synchronous fsync blocks the process for that long. */
  syncMs = 0;
  /** The time at which fsync becomes fast again, even if the process is still blocked in an earlier call. */
  slowUntil = Number.POSITIVE_INFINITY;
  /** The number of I/O steps left until the process crashes, or null if no crash is scheduled. */
  crashIn: number | null = null;
  steps = 0;
  private syncsBegun = 0;
  private readonly directories = new Set<string>();
  private names = new Map<string, Inode>();
  private durableNames = new Map<string, Inode>();
  private pending: ((names: Map<string, Inode>) => void)[] = [];

  constructor(private readonly random: Random) {}

  get lacksSpace(): boolean {
    return this.isFull || this.freeBytes !== null;
  }

  inode(path: string): Inode | null {
    return this.names.get(path) ?? null;
  }

  /** Returns the synced contents of a file, or null if the file or its directory entry was never synced. */
  durable(path: string): Uint8Array | null {
    return this.durableNames.get(path)?.durable ?? null;
  }

  paths(): string[] {
    return [...this.names.keys()];
  }

  replace(path: string, bytes: Uint8Array): void {
    this.inodeFor(path).bytes = bytes;
  }

  /** Opens or creates a file. The handle stays valid across renames. */
  open(path: string): Inode {
    return this.inodeFor(path);
  }

  append(path: string, bytes: Uint8Array): void {
    this.extend(this.inodeFor(path), bytes);
  }

  extend(inode: Inode, bytes: Uint8Array): void {
    const longer = new Uint8Array(inode.bytes.length + bytes.length);
    longer.set(inode.bytes);
    longer.set(bytes, inode.bytes.length);
    inode.bytes = longer;
  }

  private inodeFor(path: string): Inode {
    const known = this.names.get(path);
    if (known !== undefined) return known;
    const inode: Inode = { bytes: NOTHING, durable: null };
    this.change((names) => names.set(path, inode));
    return inode;
  }

  sync(path: string): void {
    this.beginSync(this.inodeAt(path))();
  }

  /**
   * Begins an fsync of the file's current contents, and returns the function that completes it. Overlapping fsyncs can
   * complete in any order, but a slow one never brings back older contents.
   */
  beginSync(inode: Inode): () => void {
    const { bytes } = inode;
    const number = ++this.syncsBegun;
    return () => {
      if (number < (inode.syncNumber ?? 0)) return;
      inode.syncNumber = number;
      inode.durable = bytes;
    };
  }

  truncate(path: string, length: number): void {
    const inode = this.inodeAt(path);
    inode.bytes = inode.bytes.slice(0, length);
  }

  private inodeAt(path: string): Inode {
    const inode = this.names.get(path);
    if (inode === undefined) throw new FileError('ENOENT', 'No such file or directory');
    return inode;
  }

  makeDirectory(path: string): void {
    this.directories.add(path);
  }

  /** Returns true if the directory exists. Directories are durable as soon as they are created. */
  hasDirectory(path: string): boolean {
    return this.directories.has(path);
  }

  rename(from: string, to: string): void {
    const inode = this.inodeAt(from);
    this.change((names) => {
      names.delete(from);
      names.set(to, inode);
    });
  }

  remove(path: string): void {
    if (this.names.has(path)) this.change((names) => names.delete(path));
  }

  /** Makes the pending changes in every directory durable, because all directories share one journal. */
  syncNames(): void {
    for (const change of this.pending.splice(0)) change(this.durableNames);
  }

  private change(change: (names: Map<string, Inode>) => void): void {
    change(this.names);
    this.pending.push(change);
  }

  /** Simulates a power failure. A random part of the unsynced changes survives. */
  losePower(): void {
    const kept = this.random.below(this.pending.length + 1);
    for (const change of this.pending.splice(0).slice(0, kept)) change(this.durableNames);
    this.pending = [];
    const after = new Map<string, Inode>();
    for (const [path, inode] of this.durableNames) {
      const bytes = this.remains(inode);
      after.set(path, { bytes, durable: bytes });
    }
    this.durableNames = after;
    this.names = new Map(after);
  }

  private remains({ bytes, durable }: Inode): Uint8Array {
    const before = durable ?? NOTHING;
    switch (this.random.below(3)) {
      case 0:
        return before;
      case 1:
        return bytes;
      default:
        return this.torn(before, bytes);
    }
  }

  /**
   * Returns the file contents after a torn write. The first sectors have the new data. The rest have the old data, or
   * zeros where the file has grown.
   */
  private torn(before: Uint8Array, after: Uint8Array): Uint8Array {
    const length = this.random.chance(0.5) ? before.length : after.length;
    const mixed = new Uint8Array(length);
    const newBytes = Math.min(SECTOR * this.random.below(Math.ceil(after.length / SECTOR) + 1), after.length, length);
    mixed.set(before.subarray(0, length));
    mixed.set(after.subarray(0, newBytes));
    return mixed;
  }
}

/**
 * Implements `Files` on a simulated disk. The `step` callback runs at each I/O step and throws if the process crashes
 * there.
 */
export class DiskFiles implements Files {
  constructor(
    private readonly disk: Disk,
    private readonly step: (what: string, path: string) => void,
    private readonly stall: (ms: number) => void,
    private readonly after: (ms: number, run: () => void) => void,
  ) {}

  read(path: string): Uint8Array | null {
    return this.disk.inode(path)?.bytes.slice() ?? null;
  }

  readPart(path: string, offset: number, length: number): Uint8Array {
    const inode = this.disk.inode(path);
    if (inode === null) throw new FileError('ENOENT', 'No such file or directory');
    return inode.bytes.slice(offset, offset + length);
  }

  size(path: string): number | null {
    return this.disk.inode(path)?.bytes.length ?? null;
  }

  /** Replaces the file's contents. The file is truncated first, so a crash during the write leaves it empty. */
  write(path: string, bytes: Uint8Array): void {
    this.disk.replace(path, NOTHING);
    this.step('write', path);
    this.disk.replace(path, this.disk.isFull ? bytes.slice(0, bytes.length >> 1) : bytes.slice());
    if (this.disk.isFull) throw noSpace();
  }

  append(path: string, bytes: Uint8Array): void {
    this.step('append', path);
    if (this.disk.isFull) throw noSpace();
    this.disk.append(path, bytes);
  }

  /**
   * Overwrites the file in place, so a crash leaves only the first sectors updated. On a full disk, this fails only if
   * the file would grow.
   */
  overwrite(path: string, bytes: Uint8Array): AppendFile {
    const before = this.disk.inode(path)?.bytes ?? NOTHING;
    if (this.disk.isFull && bytes.length > before.length) throw noSpace();
    const padded = new Uint8Array(Math.max(before.length, bytes.length)).fill(LINE_END);
    padded.set(before);
    padded.set(bytes.subarray(0, SECTOR * (bytes.length >> 10)));
    const inode = this.disk.open(path);
    inode.bytes = padded;
    if (Buffer.compare(padded.subarray(0, before.length), before) !== 0) inode.beforeTear = before;
    this.step('overwrite', path);
    inode.bytes = bytes.slice();
    inode.beforeTear = null;
    return this.appendFileAt(path);
  }

  modifiedAt(path: string): number | null {
    return this.disk.inode(path) === null ? null : 0;
  }

  sync(path: string): void {
    this.step('sync', path);
    this.stall(this.disk.syncMs);
    this.disk.sync(path);
  }

  truncate(path: string, length: number): void {
    this.step('truncate', path);
    this.disk.truncate(path, length);
  }

  openForAppend(path: string, how: 'new' | 'append'): AppendFile {
    if (how === 'new') this.write(path, NOTHING);
    return this.appendFileAt(path);
  }

  private appendFileAt(path: string): AppendFile {
    const { disk, step, stall, after } = this;
    return new DiskAppendFile(disk, disk.open(path), { step: (what) => step(what, path), stall, after });
  }

  hasDirectory(path: string): boolean {
    return this.disk.hasDirectory(path);
  }

  makeDirectory(path: string): void {
    this.step('create the directory', path);
    this.disk.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.step('rename', to);
    this.disk.rename(from, to);
  }

  syncDirectory(path: string): void {
    this.step('sync the directory of', path);
    this.stall(this.disk.syncMs);
    this.disk.syncNames();
  }

  syncDirectoryInBackground(path: string, done: (error: FileError | null) => void): void {
    this.after(this.disk.syncMs, () => {
      this.step('sync the directory of', path);
      this.disk.syncNames();
      done(null);
    });
  }

  remove(path: string): void {
    this.step('remove', path);
    this.disk.remove(path);
  }

  lock(path: string): boolean {
    this.disk.open(path);
    return true;
  }
}

/** The callbacks into the process that has the file open. */
interface FileOwner {
  step(what: string): void;
  stall(ms: number): void;
  after(ms: number, run: () => void): void;
}

/** An open file handle, which stays valid if the file is renamed or removed. */
class DiskAppendFile implements AppendFile {
  constructor(
    private readonly disk: Disk,
    private readonly inode: Inode,
    private readonly owner: FileOwner,
  ) {}

  append(bytes: Uint8Array): number {
    this.owner.step('append to the log');
    const { disk, inode } = this;
    const count = disk.isFull ? 0 : Math.min(bytes.length, disk.freeBytes ?? bytes.length);
    if (count === 0 && bytes.length > 0) throw noSpace();
    if (disk.freeBytes !== null) disk.freeBytes -= count;
    disk.extend(inode, bytes.subarray(0, count));
    return count;
  }

  truncate(length: number): void {
    this.owner.step('truncate the log');
    this.inode.bytes = this.inode.bytes.slice(0, length);
  }

  sync(): void {
    this.tryToSync();
    this.owner.stall(this.disk.syncMs);
    this.settle(this.disk.beginSync(this.inode));
  }

  private tryToSync(): void {
    try {
      this.owner.step('sync the log');
    } catch (error) {
      if (error instanceof FileError) this.inode.hasHole = true;
      throw error;
    }
  }

  /**
   * Runs an fsync without blocking the process. On success, the bytes written before the call are durable when `done`
   * is called.
   */
  syncInBackground(done: (error: FileError | null) => void): void {
    const complete = this.disk.beginSync(this.inode);
    this.owner.after(this.disk.syncMs, () => {
      done(this.triedToSync(complete));
    });
  }

  private triedToSync(complete: () => void): FileError | null {
    try {
      this.tryToSync();
    } catch (error) {
      if (error instanceof FileError) return error;
      throw error;
    }
    this.settle(complete);
    return null;
  }

  private settle(complete: () => void): void {
    if (this.inode.hasHole !== true) complete();
  }

  close(): void {}
}

function noSpace(): FileError {
  return new FileError('ENOSPC', 'No space left on device');
}
