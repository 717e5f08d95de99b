/** Starts a standalone node on existing files, to simulate a restart. */
import { DEAD_LINK } from '../../../src/faults/node-network.js';
import { FileError, type Files, type AppendFile } from '../../../src/base/host.js';
import type { Node } from '../../../src/node/node.js';
import { nodeOn, TestConnection, TestHost } from '../../support/test-node.js';

export type Pages = ReadonlyMap<string, Uint8Array>;

/** Wraps `files` so that selected steps fail, for example `sync temp-4711.rdb`. */
function failing(files: Files, fails: (step: string) => boolean, error: Error): Files {
  const step = (name: string, run: () => void): void => {
    if (fails(name)) throw error;
    run();
  };
  return {
    read: (path) => files.read(path),
    readPart: (path, ...rest) => files.readPart(path, ...rest),
    size: (path) => files.size(path),
    lock: () => true,
    write: (path, bytes) => step(`write ${path}`, () => files.write(path, bytes)),
    append: (path, bytes) => step(`append ${path}`, () => files.append(path, bytes)),
    sync: (path) => step(`sync ${path}`, () => files.sync(path)),
    rename: (from, to) => step(`rename ${from}`, () => files.rename(from, to)),
    syncDirectory: (path) => step(`sync folder ${path}`, () => files.syncDirectory(path)),
    syncDirectoryInBackground: (path, done) => files.syncDirectoryInBackground(path, done),
    overwrite: (path, bytes) => files.overwrite(path, bytes),
    modifiedAt: (path) => files.modifiedAt(path),
    remove: (path) => files.remove(path),
    truncate: (path, length) => step(`truncate ${path}`, () => files.truncate(path, length)),
    hasDirectory: (path) => files.hasDirectory(path),
    makeDirectory: (path) => step(`make folder ${path}`, () => files.makeDirectory(path)),
    openForAppend: (path, how) => {
      if (fails(`open ${path}`)) throw error;
      const beside = (): FileError | null =>
        fails(`sync beside ${path}`) && error instanceof FileError ? error : null;
      return failingLog(files.openForAppend(path, how), beside, (what, run) => step(`${what} ${path}`, run));
    },
  };
}

type Step = (what: string, run: () => void) => void;

function failingLog(log: AppendFile, beside: () => FileError | null, step: Step): AppendFile {
  return {
    append: (bytes) => {
      step('append', () => log.append(bytes));
      return bytes.length;
    },
    truncate: (length) => step('truncate', () => log.truncate(length)),
    sync: () => step('sync', () => log.sync()),
    syncInBackground: (done) => log.syncInBackground((error) => done(error ?? beside())),
    close: () => log.close(),
  };
}

export interface ServerOptions {
  readonly conf?: readonly string[];
  readonly fails?: (step: string) => boolean;
  readonly error?: Error;
  /** Replaces the in-memory files. */
  readonly files?: Files;
  /** The virtual time at startup. */
  readonly startMs?: number;
}

export class ServerWithFiles {
  readonly host: TestHost;
  readonly node: Node;
  readonly exits: number[] = [];
  isReady = false;

  constructor(pages: Pages, options: ServerOptions = {}) {
    const { conf = [], fails, error = new Error(), startMs = 0 } = options;
    const host = new TestHost();
    host.nowMs = startMs;
    for (const [path, bytes] of pages) host.pages.set(path, bytes);
    const files = options.files ?? host.files;
    this.host = Object.assign(host, {
      connect: () => DEAD_LINK,
      files: fails === undefined ? files : failing(files, fails, error),
    });
    this.node = nodeOn(this.host, ['enable-debug-command yes', ...conf]);
    const exit = (code: number): void => void this.exits.push(code);
    this.node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit };
    if (this.node.config.clusterEnabled && this.node.join() !== null) throw new Error('the node cannot join');
    this.node.start(() => (this.isReady = true));
  }

  get log(): readonly string[] {
    return this.host.lines;
  }

  get pages(): Pages {
    return this.host.pages;
  }

  connect(): TestConnection {
    const connection = new TestConnection(this, '127.0.0.1:50000', 0);
    connection.client = this.node.accept(connection);
    return connection;
  }

  /** Runs one inline command on a new connection. */
  cmd(line: string): string {
    return this.connect().cmd(line);
  }

  /** Returns one INFO field. */
  field(name: string): string | undefined {
    const line = this.cmd('INFO everything')
      .split('\r\n')
      .find((each) => each.startsWith(`${name}:`));
    return line?.slice(name.length + 1);
  }

  pass(ms: number): void {
    this.host.advance(ms);
  }
}
