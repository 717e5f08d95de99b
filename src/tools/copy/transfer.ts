/** Copies the present content of a source to a target: from snapshots, from RDB files, or with SCAN and DUMP. */
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { isGzip } from '../../node/persistence/file-kinds.js';
import { asFileError } from '../../server/file-error.js';
import { isZlibError } from '../rdb/gunzip.js';
import { UserError } from '../user-error.js';
import type { Deployment } from './deployment.js';
import { librariesOf, readLibraries, unionOf, writeLibraries } from './functions.js';
import { isSelected, type Job } from './job.js';
import { readKeys, releaseEntries, scanKeys } from './key-reader.js';
import { KeyWriter } from './key-writer.js';
import { RdbScanner, UnknownEncoding } from './rdb-scanner.js';
import { PsyncRefused, ReplicaLink } from './replica-link.js';
import type { Entry } from './value.js';
import { CorruptData } from './value-layout.js';

/** The batches that may await their replies while the next one is read. */
const BATCHES_IN_FLIGHT = 4;
const FILE_CHUNK_BYTES = 1 << 17;

export class Transfer {
  readonly writer: KeyWriter;

  constructor(
    private readonly target: Deployment,
    private readonly job: Job,
  ) {
    this.writer = new KeyWriter(target, job);
  }

  /** Copies a running deployment once. */
  async fromDeployment(source: Deployment): Promise<void> {
    const { job } = this;
    job.report.expected = await source.keyCount();
    const slotMap = source.slotMap;
    const wasMigrating = await isMigrating(source);
    const links = job.usesScan ? null : await openReplicaLinks(source, job, () => 'snapshot only');
    try {
      if (links === null) await this.byScan(source);
      else await Promise.all(links.map((link) => this.fromSnapshot(link)));
    } finally {
      for (const link of links ?? []) link.close();
    }
    if (job.selection.hasFunctions) await writeLibraries(this.target, unionOf(await readLibraries(source)), job);
    await source.refresh();
    if (wasMigrating || source.slotMap !== slotMap || (await isMigrating(source)))
      throw new UserError('Slots of the source moved during the copy, so keys may be missing. Use --follow --replace.');
  }

  async fromSnapshot(link: ReplicaLink): Promise<void> {
    const scanner = new RdbScanner();
    try {
      await this.writeAll(link.snapshot(scanner));
    } catch (error) {
      if (error instanceof CorruptData) throw new UserError(`The source's snapshot is corrupt: ${error.message}`);
      if (!(error instanceof UnknownEncoding)) throw error;
      throw new UserError(`Cannot read the source's snapshot: ${error.message}. Use --scan --replace instead.`);
    } finally {
      scanner.close();
    }
    this.noteModuleData(scanner);
  }

  async byScan(source: Deployment): Promise<void> {
    const { selection, report } = this.job;
    async function* batches(): AsyncGenerator<{ entries: Entry[] }> {
      for (const database of (await source.keyCounts()).keys()) {
        if (selection.databaseFor(database) === null) continue;
        // SCAN repeats keys only while a table shrinks, and then in neighbouring calls.
        let previous = new Set<string>();
        for await (const found of scanKeys(source, database)) {
          const keys = found.filter((key) => selection.hasKey(key) && !previous.has(key.toString('latin1')));
          previous = new Set(found.map((key) => key.toString('latin1')));
          report.read += found.length - keys.length;
          yield { entries: (await readKeys(source, database, keys)).filter((entry) => entry !== null) };
        }
      }
    }
    await this.writeAll(batches());
  }

  /** Copies RDB files, which may be compressed with gzip. */
  async fromFiles(paths: readonly string[]): Promise<void> {
    const libraries: Buffer[] = [];
    for (const path of paths) {
      const scanner = new RdbScanner();
      await this.writeAll(readRdbFile(path, scanner));
      this.noteModuleData(scanner);
      libraries.push(...scanner.libraries);
    }
    if (this.job.selection.hasFunctions) await writeLibraries(this.target, librariesOf(libraries), this.job);
  }

  private noteModuleData({ aux }: RdbScanner): void {
    if (aux.has('module-aux'))
      this.job.report.noteOnce('Module data that belongs to no key, such as search indexes, is not copied.');
  }

  private async writeAll(batches: AsyncIterable<{ entries: Entry[] }>): Promise<void> {
    const { selection, report } = this.job;
    const inFlight: Promise<void>[] = [];
    try {
      for await (const { entries } of batches) {
        if (entries.length === 0) continue;
        const written = this.writer.write(entries.filter((entry) => isSelected(selection, entry))).finally(() => {
          report.read += entries.length;
          releaseEntries(entries);
        });
        written.catch(() => {}); // thrown when its turn comes
        if (inFlight.push(written) > BATCHES_IN_FLIGHT) await inFlight.shift();
      }
      await Promise.all(inFlight);
    } finally {
      await Promise.allSettled(inFlight);
    }
  }
}

/** Yields the keys of an RDB file. Throws a UserError that names the file if it is unreadable or incomplete. */
export async function* readRdbFile(path: string, scanner: RdbScanner): AsyncGenerator<{ entries: Entry[] }> {
  try {
    for await (const chunk of await openChunks(path)) {
      yield { entries: scanner.feed(chunk) };
      if (scanner.rest !== null) return;
    }
    throw new CorruptData('the file ends too early');
  } catch (error) {
    if (error instanceof UserError || isZlibError(error)) throw new UserError(`Cannot read ${path}: ${error.message}`);
    throw error instanceof Error && 'errno' in error
      ? new UserError(`Cannot read ${path}: ${asFileError(error).message}`)
      : error;
  } finally {
    scanner.close();
  }
}

async function openChunks(path: string): Promise<AsyncIterable<Buffer>> {
  const [head = Buffer.alloc(0)] = await createReadStream(path, { end: 15 }).toArray();
  const file = createReadStream(path, { highWaterMark: FILE_CHUNK_BYTES });
  return isGzip(head) ? pipeline(file, createGunzip({ chunkSize: FILE_CHUNK_BYTES }), () => {}) : file;
}

/** Opens a replication link to every primary. Returns null if the source refuses PSYNC. */
export async function openReplicaLinks(
  source: Deployment,
  { report }: Pick<Job, 'report'>,
  startOf: (primary: number) => Parameters<typeof ReplicaLink.open>[2],
): Promise<ReplicaLink[] | null> {
  const { primaries, location } = source;
  const attempts = await Promise.allSettled(
    primaries.map((address, i) => ReplicaLink.open(address, location.credentials, startOf(i))),
  );
  const links = attempts.flatMap((attempt) => (attempt.status === 'fulfilled' ? [attempt.value] : []));
  const failure = attempts.find((attempt) => attempt.status === 'rejected');
  if (failure === undefined) return links;
  for (const link of links) link.close();
  if (!(failure.reason instanceof PsyncRefused)) throw failure.reason;
  report.noteOnce(`${failure.reason.message}. Reading with SCAN instead.`);
  return null;
}

/** Returns true if a slot is in the state MIGRATING or IMPORTING. */
export async function isMigrating(deployment: Deployment): Promise<boolean> {
  if (!deployment.isCluster) return false;
  const tables = await deployment.onPrimaries((link) => link.ask('CLUSTER', 'NODES'));
  return tables.some((table) => /\[\d+-[<>]-/.test(String(table)));
}
