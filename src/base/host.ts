/**
 * All of the world that a node may touch. `server/` has the real one; tests and the simulator have one in virtual time.
 *
 *            ┌──────────────────────────── Host ───────────────────────────┐
 *   Node ──▶ │ clocks · chance · timers · byte links · files · log · facts │
 *            └─────────────────────────────────────────────────────────────┘
 *
 * Nothing here is asynchronous in the sense of a promise: a link reports by callbacks, a file is written when the
 * call returns. That keeps the order of a node's effects in the node's own hands.
 *
 * Paths, host names and log messages are byte strings (`text.ts`). The Host decodes them.
 */

export interface Host {
  /** Milliseconds since some moment, never going back: timeouts and failure detection. May have a fraction. */
  monotonicMs(): number;
  /** Milliseconds since 1970: expiry, LASTSAVE, and the seconds in bus packets. Whole. */
  wallMs(): number;
  /** A random number in [0, 1). Seeded in a simulated world. */
  random(): number;
  /** Runs once, after everything that is ready to be read in this turn of the event loop has been read. */
  endOfTurn(run: () => void): void;
  after(ms: number, run: () => void): Timer;
  every(ms: number, run: () => void): Timer;
  /** Opens a byte stream to a peer. The link may be written to at once; bytes leave when it is up. */
  connect(address: StreamAddress, events: LinkEvents): ByteLink;
  readonly files: Files;
  /** Starts what writes a new file beside us; null, or absent, where that is impossible. Throws `FileError`. */
  readonly startWriter?: (what: WriterOptions, ended: (end: WriterEnd) => void) => FileWriter | null;
  /** Stock Lua 5.1, compiled when it is first asked for. */
  luaModule(): WasmModule;
  readonly log: LogSink;
  readonly process: ProcessInfo;
  /** Absent where the operating system has no such scores. */
  readonly oomScores?: OomScores;
}

export interface Timer {
  cancel(): void;
}

export interface StreamAddress {
  readonly host: string;
  readonly port: number;
  /** The local address to connect from, if one is wanted and this machine has it: bind-source-addr. */
  readonly from?: string;
  /** True if the link is to be encrypted. */
  readonly isSecure?: boolean;
}

export interface LinkEvents {
  onUp(): void;
  /** The bytes are only valid during the call. */
  onBytes(bytes: Uint8Array): void;
  /** Called once, when either side has closed the link, for any reason; nothing follows. */
  onDown(reason: string): void;
}

/** Our end of a byte stream. */
export interface ByteLink {
  /** Queues a copy of these bytes. */
  write(bytes: Uint8Array): void;
  /** Keeps what is written until the end of this turn, and sends it together: each write wakes the other end. */
  gather?(): void;
  /** Bytes that were written and that the system has not taken yet. */
  queuedBytes(): number;
  /** Closes at once and drops queued bytes. `onDown` follows. */
  close(): void;
  /** Stops reading, so that the other end has to wait; a byte or two may still come. */
  pauseReading(): void;
  resumeReading(): void;
  /** Address of the other end, `''` where unknown. */
  readonly remoteHost: string;
  readonly remotePort: number;
  /** Our own address as the other end reached it, `''` where unknown. */
  readonly localHost: string;
  readonly localPort: number;
}

/**
 * Files as a crash sees them: what was not synced may be lost, what was not renamed never happened.
 *
 * Systems report an error of writing back only once, to the process that has the file open then, and later syncs
 * succeed. Bytes that must be durable are therefore written and synced by one `LogFile`, or by `writeDurably`; `write`
 * and `sync` by themselves open the file anew, and are for bytes that may be lost.
 */
export interface Files {
  /** The bytes of a file, or null where there is none. Throws `FileError` for anything else. */
  read(path: string): Uint8Array | null;
  /** Up to `length` bytes of a file from an offset on; fewer at its end. */
  readPart(path: string, offset: number, length: number): Uint8Array;
  /** The size of a file in bytes, or null where there is none. */
  size(path: string): number | null;
  /** Creates or replaces a file. Not durable before `sync`. */
  write(path: string, bytes: Uint8Array): void;
  /** Adds to the end of a file, which is made if need be. Not durable before `sync`. */
  append(path: string, bytes: Uint8Array): void;
  /** Writes other bytes into a file in place, which is made if need be: its links, mounts and locks stay. A crash
   *  leaves the old bytes, the new ones or blocks of both; where there is no room nothing is changed. It is still open,
   *  to be synced and closed. */
  overwrite(path: string, bytes: Uint8Array): LogFile;
  sync(path: string): void;
  /** The time at which a file was changed, in ms since 1970; null where there is none. */
  changedMs(path: string): number | null;
  rename(from: string, to: string): void;
  /** Cuts a file to this length. Not durable before `sync`. */
  truncate(path: string, length: number): void;
  /** Opens a file that grows at its end: a new one, or what there is. */
  openLog(path: string, how: 'new' | 'append'): LogFile;
  hasDirectory(path: string): boolean;
  makeDirectory(path: string): void;
  /** Makes creations, renames and removals in a folder durable, where the file system knows how. */
  syncDirectory(path: string): void;
  /** Makes changes in a folder durable in the background; `done` is called in a later turn. */
  syncDirectoryInBackground(path: string, done: (error: FileError | null) => void): void;
  /** Removes a file. Where there is none, nothing happens. */
  remove(path: string): void;
  /** Takes the lock of a file for this process, and makes the file if need be; false where another process holds it.
   *  Released at the end. Throws a FileError where no file can be there. */
  lock(path: string): boolean;
}

/** A file that stays open and grows at its end. */
export interface LogFile {
  /** Adds as many of the bytes as the disk takes, and says how many; throws `FileError` where it takes none. */
  append(bytes: Uint8Array): number;
  truncate(length: number): void;
  /** Makes all added bytes durable before it returns. Once it has failed, it always fails. */
  sync(): void;
  /** Makes all added bytes durable in the background, once at a time; `done` is called in a later turn. */
  syncBeside(done: (error: FileError | null) => void): void;
  /** Closes the file. A sync that is under way is finished before. */
  close(): void;
}

/**
 * A file that is written beside us, so that a slow disk holds up nothing else: by a process, which ends with ours at
 * the latest, or by threads. The file counts only once `ended` has reported success.
 */
export interface FileWriter {
  /** The process that writes: ours, where threads do. */
  readonly pid: number;
  readonly path: string;
  /** Queues a copy of these bytes. */
  write(bytes: Uint8Array): void;
  queuedBytes(): number;
  /** Ends the file: it is made durable, then the writer ends. */
  finish(): void;
  /** Ends the writer at once; `ended` is not called any more. */
  kill(): void;
}

export interface WriterOptions {
  /** The name of the file, by the process that writes it. */
  nameOf(pid: number): string;
  /** True if the file is synced now and then while it is written, so that the sync at its end does not take long. */
  readonly syncsAlong: boolean;
}

/** The ways in which a writer ends. */
export type WriterEnd =
  | { readonly kind: 'done' }
  | { readonly kind: 'killed'; readonly signal: number }
  | { readonly kind: 'failed'; readonly step: 'write' | 'fsync'; readonly reason: string };

/** An error of the operating system, in its own words: `ENOENT`, 'No such file or directory'. */
export class FileError extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export function appendWhole(file: LogFile, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; ) at += file.append(bytes.subarray(at));
}

/** Writes a file that is whole and durable when this returns; `fill` may add it piece by piece. */
export function writeDurably(files: Files, path: string, fill: (put: (bytes: Uint8Array) => void) => void): void {
  const file = files.openLog(path, 'new');
  try {
    fill((bytes) => appendWhole(file, bytes));
    file.sync();
  } finally {
    file.close();
  }
}

/**
 * Puts new bytes in the place of a file, so that a crash leaves either the old ones or the new ones. `temporary` is a
 * name beside it. Null, or why not in the words of the system: then nothing has changed.
 */
export function replaceFile(files: Files, path: string, temporary: string, bytes: Uint8Array): string | null {
  try {
    writeDurably(files, temporary, (put) => put(bytes));
    files.rename(temporary, path);
    files.syncDirectory(folderOf(path));
    return null;
  } catch (error) {
    discardFile(files, temporary);
    return messageOf(error);
  }
}

function folderOf(path: string): string {
  const end = Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\'));
  if (end < 0) return '.';
  return end === 0 ? path.slice(0, 1) : path.slice(0, end);
}

/** Removes a file that is not needed after a failure. Where that is impossible the file stays, and does no harm. */
export function discardFile(files: Files, path: string): void {
  try {
    files.remove(path);
  } catch (error) {
    messageOf(error);
  }
}

/** The operating system's words for an error. Anything else that was thrown is a bug of ours, and is thrown again. */
export function messageOf(error: unknown): string {
  if (!(error instanceof FileError)) throw error;
  return error.message;
}

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export interface LogSink {
  log(level: LogLevel, text: string): void;
}

/** The scores by which Linux chooses a process to kill when memory runs out: oom_score_adj. Both throw `FileError`. */
export interface OomScores {
  read(pid: number): number;
  write(pid: number, score: number): void;
}

/** The JavaScript heap. Both methods may run a full garbage collection. */
export interface Heap {
  readonly limitBytes: number;
  /** Whether the heap is nearly full. Cheap enough to call after every read. */
  isShort(): boolean;
  /** Whether the heap would still not be nearly full after allocating this many bytes. */
  hasRoomFor(bytes: number): boolean;
}

/** Facts about the process, for INFO and MEMORY. A simulated world makes the figures up. */
export interface ProcessInfo {
  readonly pid: number;
  readonly executable: string;
  readonly configFile: string;
  readonly os: string;
  readonly archBits: number;
  readonly runId: string;
  rssBytes(): number;
  /** The JavaScript heap; absent where its size is unknown. */
  readonly heap?: Heap;
  /** Whether the system would give so many bytes more; absent where it sets no limit. */
  readonly mayTake?: ((bytes: number) => boolean) | undefined;
  /** Bytes of all memory of the machine, and of what nobody uses. */
  totalMemoryBytes(): number;
  freeMemoryBytes(): number;
  /** Seconds of CPU used so far: by this process in user and system mode, and by its children. */
  cpu(): { user: number; system: number; childrenUser: number; childrenSystem: number };
}

// Node has all of WebAssembly, but its types come with those of browsers, which would let the code believe in a window.
declare global {
  namespace WebAssembly {
    class Module {
      constructor(bytes: Uint8Array);
      static imports(module: Module): { module: string; name: string }[];
    }
    class CompileError extends Error {}
    class Instance {
      constructor(module: Module, imports?: Record<string, Record<string, unknown>>);
      readonly exports: Record<string, unknown>;
    }
    interface Memory {
      readonly buffer: ArrayBuffer;
      grow(pages: number): number;
    }
    interface Table {
      get(index: number): unknown;
      set(index: number, value: unknown): void;
      grow(by: number): number;
    }
  }
}

/** Compiled code: the same module makes any number of instances. */
export type WasmModule = WebAssembly.Module;
