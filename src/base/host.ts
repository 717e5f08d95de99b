/**
 * The interface through which a node uses the operating system. `server/` has the real implementation; tests and the
 * simulator use one with a virtual clock.
 *
 *            ┌─────────────────────────────── Host ───────────────────────────────┐
 *   Node ──▶ │ clocks · random · timers · byte links · files · log · process info │
 *            └────────────────────────────────────────────────────────────────────┘
 *
 * No method returns a promise: links report through callbacks, and file operations are synchronous. The node therefore
 * controls the order of its effects.
 *
 * Paths, host names and log messages are byte strings (`text.ts`). The Host decodes them.
 */

export interface Host {
  /** A monotonic clock in milliseconds, for timeouts and failure detection. May be fractional. */
  monotonicMs(): number;
  /**
   * A monotonic clock for limits on the work of a command, such as a script or a query. It differs from `monotonicMs`
   * only where a test can stop that clock. Other hosts return `recentMs`, a reading of `monotonicMs`, if it is given.
   */
  workMs(recentMs?: number): number;
  /** The Unix time in whole milliseconds, for expiry, LASTSAVE and the timestamps in bus packets. */
  wallMs(): number;
  /** A random number in [0, 1). Seeded in a simulation. */
  random(): number;
  /** Calls `run` once, after all pending input of this event-loop iteration has been read. */
  endOfIteration(run: () => void): void;
  after(ms: number, run: () => void): Timer;
  every(ms: number, run: () => void): Timer;
  /** Opens a connection to a peer. The link accepts writes immediately and sends them once it is connected. */
  connect(address: StreamAddress, events: LinkEvents): ByteLink;
  readonly files: Files;
  /**
   * Starts a background writer for a new file. If background writing is unsupported, this method is absent or returns
   * null. Throws `FileError`.
   */
  readonly startWriter?: (options: WriterOptions, ended: (end: WriterResult) => void) => FileWriter | null;
  /** The WebAssembly build of stock Lua 5.1, compiled on first use. */
  luaModule(): WasmModule;
  /**
   * Compiles a regular expression in RE2 syntax, which matches in linear time. Returns null for an invalid pattern.
   * Absent if the host has no such engine.
   */
  readonly compileRegex?: CompileRegex;
  /** Loads one of the packages that are too large to bundle (server/libraries.ts). */
  readonly library?: (name: string) => unknown;
  readonly log: LogSink;
  readonly process: ProcessInfo;
  /** Access to the OOM killer scores of processes. Absent if the operating system has none. */
  readonly oomScores?: OomScores;
  /** The TLS certificate in use for a role, or null. Of several CAs, the one that expires first. */
  certificate?(role: CertificateRole): CertificateInfo | null;
}

export type CertificateRole = 'server' | 'client' | 'ca';

export interface CertificateInfo {
  /** In hexadecimal. */
  readonly serial: string;
  readonly expiresAt: number;
}

export type CompileRegex = (pattern: string) => Regex | null;

export interface Regex {
  /** Whether the expression matches any part of the text. Bytes are read as UTF-8. */
  test(text: Uint8Array | string): boolean;
  /** The number of instructions, a measure of the expression's memory and of its time per byte. */
  programSize(): number;
  /** Frees the states that searches have added to the expression's automaton. */
  dropStates(): void;
}

export interface Timer {
  cancel(): void;
}

export interface StreamAddress {
  readonly host: string;
  readonly port: number;
  /** The local address to connect from (bind-source-addr). Ignored if the address does not belong to this machine. */
  readonly from?: string;
  /** True to connect with TLS. */
  readonly isSecure?: boolean;
}

export interface LinkEvents {
  onUp(): void;
  /** The bytes are only valid during the call. */
  onBytes(bytes: Uint8Array): void;
  /** Called once when either side has closed the link, for any reason. No further events follow. */
  onDown(reason: string): void;
}

/** The local end of a connection. */
export interface ByteLink {
  /** Queues a copy of these bytes. */
  write(bytes: Uint8Array): void;
  /** Buffers writes until the end of this event-loop iteration, so that the peer is woken only once. */
  cork?(): void;
  /** The number of written bytes that the operating system has not accepted yet. */
  queuedBytes(): number;
  /** Closes the link immediately and discards queued bytes. `onDown` is called afterwards. */
  close(): void;
  /** Stops reading, to apply backpressure to the peer. Data that is already buffered may still arrive. */
  pauseReading(): void;
  resumeReading(): void;
  /**
   * Reads once from a paused link, calls `onBytes`, and returns the number of bytes. The end of the link counts as 0
   * bytes, and is reported after `resumeReading`. Absent if the link cannot read synchronously.
   */
  readonly readNow?: (() => number) | undefined;
  /** The peer's address, or `''` if unknown. */
  readonly remoteHost: string;
  readonly remotePort: number;
  /** The local address of this connection, or `''` if unknown. */
  readonly localHost: string;
  readonly localPort: number;
}

/**
 * The file system, with explicit durability: a crash may lose anything that has not been synced.
 *
 * The operating system reports a write-back error only once, to a process that has the file open at that time, and
 * later syncs succeed. Data that must be durable is therefore written and synced through one `AppendFile`, or with
 * `writeDurably`. `write` and `sync` each reopen the file, so they are only for data that may be lost.
 */
export interface Files {
  /** Returns the contents of a file, or null if it does not exist. Throws `FileError` for any other error. */
  read(path: string): Uint8Array | null;
  /** Reads `length` bytes from `offset`, or fewer if the file ends first. The result may be a part of `scratch`. */
  readPart(path: string, offset: number, length: number, scratch?: Uint8Array): Uint8Array;
  /** The size of a file in bytes, or null if it does not exist. */
  size(path: string): number | null;
  /** Creates or replaces a file. The contents are not durable until `sync` is called. */
  write(path: string, bytes: Uint8Array): void;
  /** Appends to a file, creating it if necessary. The data is not durable until `sync` is called. */
  append(path: string, bytes: Uint8Array): void;
  /**
   * Overwrites a file in place, creating it if necessary, so that its links, mounts and locks are preserved. A crash
   * may leave the old contents, the new contents or blocks of both. If the disk is full, the file is unchanged. The
   * caller must sync and close the returned file.
   */
  overwrite(path: string, bytes: Uint8Array): AppendFile;
  sync(path: string): void;
  /** The modification time of a file as a Unix timestamp in ms, or null if it does not exist. */
  modifiedAt(path: string): number | null;
  /** The file gets the mode and owner of the file that it `replaces`, if that exists. Default: the one at `to`. */
  rename(from: string, to: string, replaces?: string): void;
  /** Truncates a file to `length` bytes. The change is not durable until `sync` is called. */
  truncate(path: string, length: number): void;
  /**
   * Opens a file for appending. 'new' discards any existing contents; 'append' keeps them. From the start, a new file
   * has the mode and owner of the file that it `replaces` later, if that exists.
   */
  openForAppend(path: string, mode: 'new' | 'append', replaces?: string): AppendFile;
  hasDirectory(path: string): boolean;
  makeDirectory(path: string): void;
  /** Makes creations, renames and removals in a directory durable, if the file system supports it. */
  syncDirectory(path: string): void;
  /** Like `syncDirectory`, but in the background. `done` is called in a later event-loop iteration. */
  syncDirectoryInBackground(path: string, done: (error: FileError | null) => void): void;
  /** Removes a file. Does nothing if it does not exist. */
  remove(path: string): void;
  /**
   * Locks a file until the process exits, creating the file if necessary. Returns false if another process holds the
   * lock. Throws `FileError` if the file cannot be created.
   */
  lock(path: string): boolean;
}

/** An open file that is written by appending. */
export interface AppendFile {
  /**
   * Appends as many bytes as possible and returns the number written. Throws `FileError` if no bytes could be written.
   */
  append(bytes: Uint8Array): number;
  truncate(length: number): void;
  /** Makes all appended bytes durable before it returns. After one failure, every later call fails too. */
  sync(): void;
  /**
   * Like `sync`, but runs in the background. Only one background sync may run at a time. `done` is called in a later
   * event-loop iteration.
   */
  syncInBackground(done: (error: FileError | null) => void): void;
  /** Closes the file after any sync in progress has finished. */
  close(): void;
}

/**
 * Writes a file in the background, so that a slow disk does not block the server. The work is done by threads or by a
 * child process that does not outlive the server. The file is valid only after `ended` has reported success.
 */
export interface FileWriter {
  /** The pid of the child process, or of the server itself if threads are used. */
  readonly pid: number;
  readonly path: string;
  /** Queues a copy of these bytes. */
  write(bytes: Uint8Array): void;
  queuedBytes(): number;
  /** Writes the queued bytes, fsyncs the file and shuts down the writer. */
  finish(): void;
  /** Stops the writer immediately. `ended` is not called afterwards. */
  kill(): void;
}

export interface WriterOptions {
  /** Returns the name of the file to write, given the writer's pid. */
  nameOf(pid: number): string;
  /** The file whose mode and owner the new file gets. */
  readonly replaces?: string | undefined;
  /** True to sync periodically while writing, which keeps the final sync short. */
  readonly syncsIncrementally: boolean;
  /** True to write through a child process even if starting one blocks a large server for a while. */
  readonly needsChild?: boolean;
}

export type WriterResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'killed'; readonly signal: number }
  | { readonly kind: 'failed'; readonly step: 'write' | 'fsync'; readonly reason: string };

/** An operating system error with its code and message, such as `ENOENT` and 'No such file or directory'. */
export class FileError extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export function appendAll(file: AppendFile, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; ) at += file.append(bytes.subarray(at));
}

/** Writes and syncs a new file. `fill` supplies the contents, in any number of chunks. */
export function writeDurably(
  files: Files,
  path: string,
  fill: (put: (bytes: Uint8Array) => void) => void,
  replaces?: string,
): void {
  const file = files.openForAppend(path, 'new', replaces);
  try {
    fill((bytes) => appendAll(file, bytes));
    file.sync();
  } finally {
    file.close();
  }
}

/**
 * Replaces a file atomically, so that a crash leaves either the old or the new contents. `temporary` must be in the
 * same directory. Returns null on success, or the operating system's error message.
 */
export function replaceFile(files: Files, path: string, temporary: string, bytes: Uint8Array): string | null {
  try {
    writeDurably(files, temporary, (put) => put(bytes), path);
    files.rename(temporary, path);
    files.syncDirectory(directoryOf(path));
    return null;
  } catch (error) {
    discardFile(files, temporary);
    return messageOf(error);
  }
}

export function directoryOf(path: string): string {
  const end = Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\'));
  if (end < 0) return '.';
  return end === 0 ? path.slice(0, 1) : path.slice(0, end);
}

/** Removes a leftover file after a failure. File errors are ignored, because a leftover file is harmless. */
export function discardFile(files: Files, path: string): void {
  try {
    files.remove(path);
  } catch (error) {
    messageOf(error);
  }
}

/** Returns the message of a `FileError`. Any other error is a bug and is rethrown. */
export function messageOf(error: unknown): string {
  if (!(error instanceof FileError)) throw error;
  return error.message;
}

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export interface LogSink {
  log(level: LogLevel, text: string): void;
}

/** Linux's oom_score_adj, which guides the OOM killer. Both methods throw `FileError`. */
export interface OomScores {
  read(pid: number): number;
  write(pid: number, score: number): void;
}

/** The JavaScript heap. Both methods may run a full garbage collection. */
export interface Heap {
  readonly limitBytes: number;
  /** The maximum number of entries that a Map or Set is guaranteed to hold. Adding more may throw a RangeError. */
  readonly maxMapSize: number;
  /** Returns true if the heap is nearly full. This is cheap enough to call after every socket read. */
  isShort(): boolean;
  /** Returns true if this many bytes can be allocated without leaving the heap nearly full. */
  canAllocate(bytes: number): boolean;
}

/** Information about the process, for INFO and MEMORY. The simulator supplies fake values. */
export interface ProcessInfo {
  readonly pid: number;
  readonly executable: string;
  readonly configFile: string;
  readonly os: string;
  readonly archBits: number;
  readonly runId: string;
  rssBytes(): number;
  /** The JavaScript heap. Absent if its size is unknown. */
  readonly heap?: Heap;
  /** Returns true if the operating system would grant this many more bytes. Absent if there is no limit. */
  readonly canAllocate?: ((bytes: number) => boolean) | undefined;
  /** The total and free memory of the machine, in bytes. */
  totalMemoryBytes(): number;
  freeMemoryBytes(): number;
  /** The user and system CPU time of this process and of its children, in seconds. */
  cpu(): { user: number; system: number; childrenUser: number; childrenSystem: number };
  /** The iterations of the event loop so far, and the time that it did not spend waiting. Absent in a simulation. */
  eventLoop?(): { cycles: number; activeMs: number };
}

// TypeScript ships the WebAssembly types only with the DOM library, which would also declare browser globals.
declare global {
  namespace WebAssembly {
    class Module {
      constructor(bytes: Uint8Array);
      static imports(module: Module): { module: string; name: string }[];
      static customSections(module: Module, name: string): ArrayBuffer[];
    }
    class CompileError extends Error {}
    class Instance {
      constructor(module: Module, imports?: Record<string, Record<string, unknown>>);
      readonly exports: Record<string, unknown>;
    }
    class Memory {
      constructor(pages: { initial: number });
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

/** A compiled module, which can be instantiated any number of times. */
export type WasmModule = WebAssembly.Module;

/** The longest delay of a Node.js timer. A longer one fires at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;
