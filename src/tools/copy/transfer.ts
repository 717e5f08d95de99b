/** Copies the present content of a source to a target: from snapshots, from RDB files, or with SCAN and DUMP. */
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { type Address, formatAddress } from '../../client/address.js';
import { parseClusterNodes } from '../../client/cluster-nodes.js';
import { isGzip } from '../../node/persistence/file-kinds.js';
import { asFileError } from '../../server/file-error.js';
import { sizeOf } from '../aof-file.js';
import { isZlibError } from '../rdb/gunzip.js';
import { UserError } from '../user-error.js';
import type { Deployment } from '../net/deployment.js';
import { librariesOf, readLibraries, unionOf, writeLibraries } from './functions.js';
import { isSelected, type Job, type Report } from './job.js';
import { readKeys, releaseEntries, scanKeys, selectKeys } from './key-reader.js';
import { KeyWriter } from './key-writer.js';
import type { ShardProgress } from './progress.js';
import { RdbScanner, UnknownEncoding } from './rdb-scanner.js';
import { PsyncRefused, ReplicaLink } from './replica-link.js';
import { nodesToRead } from './replicas.js';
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
    job.report.target = target;
  }

  /** Copies a running deployment once. */
  async fromDeployment(source: Deployment): Promise<void> {
    const { job } = this;
    const slotMap = source.slotMap;
    const wasMigrating = await isMigrating(source);
    const links = job.usesScan
      ? null
      : await openReplicaLinks(await nodesToRead(source, job), job, () => 'snapshot only');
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
    const { job } = this;
    const nodes = await nodesToRead(source, job);
    async function* batches(): AsyncGenerator<{ entries: Entry[] }> {
      for await (const { database, keys } of scanSelection(nodes, job))
        yield { entries: (await readKeys(nodes, database, keys)).filter((entry) => entry !== null) };
    }
    await this.writeAll(batches());
  }

  /** Copies RDB files, which may be compressed with gzip. */
  async fromFiles(paths: readonly string[]): Promise<void> {
    const libraries: Buffer[] = [];
    const { files } = this.job.report.progress;
    files.bytes = paths.reduce((sum, path) => sum + sizeOf(path), 0);
    for (const path of paths) {
      const scanner = new RdbScanner();
      await this.writeAll(readRdbFile(path, scanner, files));
      this.noteModuleData(scanner);
      libraries.push(...scanner.libraries);
    }
    if (this.job.selection.hasFunctions) await writeLibraries(this.target, librariesOf(libraries), this.job);
  }

  noteModuleData({ aux }: RdbScanner): void {
    if (aux.has('module-aux'))
      this.job.report.noteOnce('Module data that belongs to no key, such as search indexes, is not copied.');
  }

  /** Writes the selected entries, and releases all. */
  async writeAll(batches: AsyncIterable<{ entries: Entry[] }>): Promise<void> {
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

/** Yields the selected keys of all databases. Types are checked first, because DUMP may fail for an unselected one. */
export async function* scanSelection(
  source: Deployment,
  { selection, report }: Job,
): AsyncGenerator<{ database: number; keys: Buffer[] }> {
  const shards = trackShards(source, report);
  for (const database of (await source.keyCounts()).keys()) {
    if (selection.databaseFor(database) === null) continue;
    // SCAN repeats keys only while a table shrinks, and then in neighbouring calls.
    let previous = new Set<string>();
    for await (const found of scanKeys(source, database, report.progress)) {
      const fresh = found.filter((key) => !previous.has(key.toString('latin1')));
      const keys = await selectKeys(source, database, fresh, selection);
      previous = new Set(found.map((key) => key.toString('latin1')));
      report.read += found.length - keys.length;
      yield { database, keys };
    }
  }
  for (const { scan } of shards) scan.isFinished = true;
}

/** Returns the progress of each shard, with the address of the node that is about to be read. */
export function trackShards({ primaries }: Deployment, { progress }: Report): ShardProgress[] {
  return primaries.map((node, i) => Object.assign(progress.shard(i), { address: formatAddress(node) }));
}

/** Yields the keys of an RDB file. Throws a UserError that names the file if it is unreadable or incomplete. */
export async function* readRdbFile(
  path: string,
  scanner: RdbScanner,
  progress = { read: 0 },
): AsyncGenerator<{ entries: Entry[] }> {
  try {
    const before = progress.read;
    const [head = Buffer.alloc(0)] = await createReadStream(path, { end: 15 }).toArray();
    const file = createReadStream(path, { highWaterMark: FILE_CHUNK_BYTES });
    // Errors surface through the iterator, so the callback ignores them.
    const chunks = isGzip(head) ? pipeline(file, createGunzip({ chunkSize: FILE_CHUNK_BYTES }), () => {}) : file;
    for await (const chunk of chunks) {
      yield { entries: scanner.feed(chunk) };
      progress.read = before + file.bytesRead;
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

/** Opens a replication link to every primary. Returns null if the source refuses PSYNC. */
export async function openReplicaLinks(
  source: Deployment,
  { report, psyncCommands }: Pick<Job, 'report' | 'psyncCommands'>,
  startOf: (primary: number) => Parameters<typeof ReplicaLink.open>[2],
): Promise<ReplicaLink[] | null> {
  const { primaries } = source;
  const attempts = await Promise.allSettled(
    trackShards(source, report).map((shard, i) =>
      ReplicaLink.open(source, primaries[i] as Address, startOf(i), shard, psyncCommands?.get(shard.address)),
    ),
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
  return tables.some((table) => parseClusterNodes(String(table)).some(({ moves }) => moves.length > 0));
}
