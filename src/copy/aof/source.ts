/**
 * Reads an AOF: the keys of its base RDB, and then the commands that a server would load.
 *
 * `open` reads all files once. Damage is therefore found before anything is written, and the commands of an incomplete
 * transaction at the end are never passed on.
 */
import { readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { partsToLoad } from '../../persistence/aof/manifest.js';
import type { Request } from '../../resp/request.js';
import { AofFile, describeManifestError, kindOfFile, readManifest, sizeOf } from '../../datafiles/aof-file.js';
import { UserError, withFile } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import type { Report } from '../job.js';
import { releaseEntries } from '../key-reader.js';
import { RdbScanner } from '../rdb-scanner.js';
import { readRdbFile } from '../transfer.js';
import type { Entry } from '../value.js';

/** Sees the content during `open`. It may also see the commands of an incomplete transaction. */
export interface AofObserver {
  entry(entry: Entry): void;
  command(request: Request): void;
}

/** The range of a file that holds commands to load. */
interface Part {
  readonly path: string;
  readonly from: number;
  readonly to: number;
}

/** Returns the AOF's manifest or single file if `path` is an AOF or its directory, and otherwise null. */
export function findAof(path: string): string | null {
  if (withFile(path, () => statSync(path)).isDirectory()) {
    const manifest = withFile(path, () => readdirSync(path)).find((name) => name.endsWith('.manifest'));
    return manifest === undefined ? null : join(path, manifest);
  }
  // A single-file AOF may start with an RDB preamble, so only its name tells it from an RDB file.
  return path.endsWith('.aof') || (kindOfFile(path) !== 'rdb' && !/\.(gz|rdb)$/.test(path)) ? path : null;
}

export class AofSource {
  private readonly parts: Part[] = [];

  private constructor(private readonly report: Report) {}

  /** `until` is a Unix time in seconds. Unless it is 0, the AOF ends at the first later timestamp annotation. */
  static async open(path: string, until: number, report: Report, observer?: AofObserver): Promise<AofSource> {
    const source = new AofSource(report);
    const paths = filesOf(path);
    for (const [i, part] of paths.entries()) {
      const from = i === 0 && kindOfFile(part) === 'rdb' ? await endOfRdb(part, observer) : 0;
      if (await source.addPart(part, from, until, i === paths.length - 1, observer)) break;
    }
    report.progress.files.bytes = source.parts.reduce((sum, { to }) => sum + to, 0);
    return source;
  }

  /** Returns true if the file goes beyond `until`. */
  private async addPart(
    path: string,
    from: number,
    until: number,
    isLast: boolean,
    observer?: AofObserver,
  ): Promise<boolean> {
    let stop = null as number | null;
    const file: AofFile = new AofFile(path, from, {
      command: (request) => isFraming(request) || observer?.command(request),
      annotation: (text) => {
        if (until === 0 || !(Number(/^#TS:(\d+)/.exec(text)?.[1]) > until)) return;
        stop ??= file.validUpTo;
        file.close();
      },
    });
    try {
      while (file.step()) await pause(0); // lets timers and signal handlers run
    } finally {
      file.close();
    }
    this.parts.push({ path, from, to: stop ?? file.validUpTo });
    if (stop !== null || file.damage === null) return stop !== null;
    if (!isLast || file.damage.why !== 'truncated')
      throw new UserError(`${path} is damaged after offset ${file.validUpTo}. Run "sextet check-aof" on it.`);
    this.report.note(
      `${path} ends with an incomplete command or transaction. As in a server, its last ` +
        `${sizeOf(path) - file.validUpTo} bytes are left out.`,
    );
    return false;
  }

  /** Yields the keys of the base RDB, if there is one. */
  async *base(scanner: RdbScanner): AsyncGenerator<{ entries: Entry[] }> {
    const [first] = this.parts;
    if (first === undefined || first.from === 0) return;
    for await (const chunk of readRdbFile(first.path, scanner)) {
      yield chunk;
      this.report.progress.files.read = Math.min(scanner.offset, first.from);
    }
  }

  /** Calls `add` for each command except SELECT, MULTI and EXEC, and `flush` after each chunk, until that is false. */
  async commands(add: (request: Request, database: number) => void, flush: () => Promise<boolean>): Promise<void> {
    const { files } = this.report.progress;
    for (const { path, from, to } of this.parts) {
      let offset = from;
      let database = 0;
      const command = (request: Request, bytes: number): void => {
        if ((offset += bytes) > to) return;
        files.read += bytes;
        if (request.is(0, 'select')) database = databaseOf(request, path);
        else if (!isFraming(request)) add(request, database);
      };
      const file = new AofFile(path, from, { command, annotation: () => {} });
      try {
        while (offset < to && file.step()) if (!(await flush())) return;
      } finally {
        file.close();
      }
      if (file.validUpTo < to) throw new UserError(`${path} has changed while it was being read.`);
    }
  }
}

function isFraming(request: Request): boolean {
  return request.is(0, 'select') || request.is(0, 'multi') || request.is(0, 'exec');
}

function databaseOf(select: Request, path: string): number {
  if (select.argc === 2 && /^\d{1,9}$/.test(select.text(1))) return Number(select.text(1));
  throw new UserError(`${path} has a SELECT command without a valid database.`);
}

function filesOf(path: string): string[] {
  if (kindOfFile(path) !== 'manifest') return [path];
  const parsed = readManifest(path);
  if (!parsed.ok) throw new UserError(describeManifestError(parsed.error).join('').trim());
  return partsToLoad(parsed.manifest).map(({ name }) =>
    join(dirname(path), Buffer.from(basename(name), 'latin1').toString()),
  );
}

async function endOfRdb(path: string, observer?: AofObserver): Promise<number> {
  const scanner = new RdbScanner();
  for await (const { entries } of readRdbFile(path, scanner)) {
    for (const entry of entries) observer?.entry(entry);
    releaseEntries(entries);
  }
  return scanner.offset;
}
