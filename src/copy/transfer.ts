/** Copies the present content of a source to a target: from snapshots, from RDB files, or with SCAN and DUMP. */
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { type Address, formatAddress } from '../parsers/address.js';
import { isGzip } from '../node/persistence/file-kinds.js';
import type { AuxRecord } from '../persistence/module-aux.js';
import { asFileError } from '../server/file-error.js';
import { sizeOf } from '../datafiles/aof-file.js';
import { isZlibError } from '../datafiles/gunzip.js';
import { UserError } from '../system/user-error.js';
import { countKeys } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';
import {
  copiesDefinitions,
  distinctDefinitions,
  NO_DEFINITIONS,
  readAuxRecords,
  writeDefinitions,
} from './definitions.js';
import { distinctKeys } from './distinct-keys.js';
import { type Libraries, librariesOf, NO_LIBRARIES, readLibraries, unionOf, writeLibraries } from './functions.js';
import { databasesOf, isSelected, type Job, Report } from './job.js';
import { ownsKey, readKeys, releaseEntries, scanKeys, selectKeys } from './key-reader.js';
import { KeyWriter } from './key-writer.js';
import type { ShardProgress } from './progress.js';
import { RdbScanner, UnknownEncoding } from './rdb-scanner.js';
import { PsyncRefused, ReplicaLink } from './replica-link.js';
import { nodesToRead } from './replicas.js';
import type { Origin } from './series-rules.js';
import { TargetGuard } from './target-guard.js';
import type { Entry } from './value.js';
import { CorruptData } from './value-layout.js';

/** The batches that may await their replies while the next one is read. */
const BATCHES_IN_FLIGHT = 4;
const FILE_CHUNK_BYTES = 1 << 17;
const FROM_FILE: Origin = { deployment: null, isSnapshot: true };
const USE_FOLLOW = 'Use --follow --replace.';
export const HIDDEN_MIGRATIONS =
  'The source refuses CLUSTER NODES, so it cannot be checked that no slot is moving. A moving key may be missed.';

export class Transfer {
  readonly writer: KeyWriter;
  /** The libraries in the snapshots and files that have been read. */
  readonly snapshotLibraries: Libraries = new Map();
  /** Their aux records, until these are copied. */
  readonly auxRecords: AuxRecord[] = [];
  private guard: Promise<TargetGuard | null> | null = null;

  constructor(
    private readonly target: Deployment,
    readonly job: Job,
  ) {
    this.writer = new KeyWriter(target, job);
    job.report.target = target;
  }

  /** Prepares the target for the first write. The source must be known to be readable, because this may flush. */
  begin(): Promise<TargetGuard | null> {
    const { target, job } = this;
    const prepare = async (): Promise<TargetGuard> => {
      if (job.flushesTarget) await flush(target, job.flushesFunctions);
      return TargetGuard.start(target, job);
    };
    return (this.guard ??= job.isDryRun ? Promise.resolve(null) : prepare());
  }

  /** Adds the compaction rules. Throws unless the target has kept everything that was written. */
  async finish(): Promise<void> {
    await this.writer.rules.create();
    await (await this.begin())?.finish();
  }

  /** Copies a running deployment once. */
  async fromDeployment(source: Deployment): Promise<void> {
    const { slotMap } = source;
    if (source.isMigrating)
      throw new UserError(`Slots of the source are moving, so keys could be missed. ${USE_FOLLOW}`);
    if (source.hidesMigrations) this.job.report.noteOnce(HIDDEN_MIGRATIONS);
    await this.fromPrimaries(source);
    await source.refresh();
    if (source.slotMap !== slotMap || source.isMigrating)
      throw new UserError(`Slots of the source moved during the copy, so keys may be missing. ${USE_FOLLOW}`);
  }

  /** Like `fromDeployment`, but a key whose slot moves meanwhile may be missed. */
  async fromPrimaries(source: Deployment): Promise<void> {
    const { job } = this;
    // A primary may hold keys of another one's slot. Clients can reach those only while the slot is being imported.
    const isReachable = (primary: number, { key }: Entry): boolean =>
      source.isMigrating || source.hidesMigrations || ownsKey(source, primary, key);
    const links = job.usesScan
      ? null
      : await openReplicaLinks(await nodesToRead(source, job), job, () => 'snapshot only');
    try {
      if (links === null) await this.byScan(source);
      else await Promise.all(links.map((link, i) => this.fromSnapshot(link, source, (entry) => isReachable(i, entry))));
    } finally {
      for (const link of links ?? []) link.close();
    }
    if (job.selection.hasFunctions) {
      const libraries = links === null ? await readLibraries(source) : [this.snapshotLibraries];
      if (libraries === null) job.report.noteOnce(NO_LIBRARIES);
      else await writeLibraries(this.target, unionOf(libraries), job);
    }
    await this.copyDefinitions(links === null ? source : null);
  }

  async fromSnapshot(link: ReplicaLink, source: Deployment, isWanted?: (entry: Entry) => boolean): Promise<void> {
    const scanner = new RdbScanner();
    try {
      await this.writeAll(link.snapshot(scanner), { deployment: source, isSnapshot: true }, isWanted);
    } catch (error) {
      if (error instanceof CorruptData) throw new UserError(`The source's snapshot is corrupt: ${error.message}`);
      if (!(error instanceof UnknownEncoding)) throw error;
      throw new UserError(`Cannot read the source's snapshot: ${error.message}. Use --scan --replace instead.`);
    } finally {
      scanner.close();
    }
    this.noteOtherData(scanner);
  }

  async byScan(source: Deployment): Promise<void> {
    const { job } = this;
    const nodes = await nodesToRead(source, job);
    async function* batches(): AsyncGenerator<{ entries: Entry[] }> {
      for await (const { database, keys } of scanSelection(nodes, job))
        yield { entries: (await readKeys(nodes, database, keys)).filter((entry) => entry !== null) };
    }
    await this.writeAll(batches(), { deployment: nodes, isSnapshot: false });
  }

  /** Copies RDB files, which may be compressed with gzip. */
  async fromFiles(paths: readonly string[]): Promise<void> {
    const { files } = this.job.report.progress;
    files.bytes = paths.reduce((sum, path) => sum + sizeOf(path), 0);
    for (const path of paths) {
      const scanner = new RdbScanner();
      await this.writeAll(readRdbFile(path, scanner, files));
      this.noteOtherData(scanner);
    }
    if (this.job.selection.hasFunctions) await writeLibraries(this.target, this.snapshotLibraries, this.job);
    await this.copyDefinitions(null);
  }

  /** Takes the definitions from `source` if it was scanned, and otherwise from the snapshots. */
  private async copyDefinitions(source: Deployment | null): Promise<void> {
    const { job } = this;
    if (!copiesDefinitions(job)) return;
    const records = source === null ? this.auxRecords.splice(0) : await readAuxRecords(source);
    if (records === null) return job.report.noteOnce(NO_DEFINITIONS);
    await this.begin(); // a later flush of the target would delete them
    await writeDefinitions(this.target, distinctDefinitions(records, job.report), job);
  }

  noteOtherData({ aux, auxRecords, libraries }: RdbScanner): void {
    this.auxRecords.push(...auxRecords);
    for (const [name, code] of librariesOf(libraries)) this.snapshotLibraries.set(name, code);
    if (aux.has('module-aux'))
      this.job.report.noteOnce('The data of other modules than Search is not copied where it belongs to no key.');
  }

  /** Writes the selected entries, and releases all. */
  async writeAll(
    batches: AsyncIterable<{ entries: Entry[] }>,
    origin = FROM_FILE,
    isWanted: (entry: Entry) => boolean = () => true,
  ): Promise<void> {
    const { selection, report } = this.job;
    const inFlight: Promise<void>[] = [];
    try {
      for await (const { entries } of batches) {
        if (entries.length === 0) continue;
        await (await this.begin())?.checkIfDue();
        const selected = entries.filter((entry) => isSelected(selection, entry) && isWanted(entry));
        const written = this.writer.write(selected, origin).finally(() => {
          report.read += entries.length;
          releaseEntries(entries);
        });
        written.catch(() => {}); // thrown when its turn comes
        if (inFlight.push(written) > BATCHES_IN_FLIGHT) await inFlight.shift();
      }
      await this.begin();
      await Promise.all(inFlight);
    } finally {
      await Promise.allSettled(inFlight);
    }
  }
}

/** Makes a dry run of a job that flushes the target. Throws if anything could not be copied. */
export async function checkBeforeFlush(
  target: Deployment,
  job: Job,
  write: (transfer: Transfer) => Promise<void>,
): Promise<void> {
  const report = new Report({ note: () => {}, problem: (problem) => job.report.problem(problem) });
  const transfer = new Transfer(target, { ...job, report, isDryRun: true, existing: 'replace', keysPerSecond: null });
  await write(transfer);
  await transfer.finish();
  if (report.problems > 0)
    throw new UserError('The target would not accept all of the data, so it has not been flushed or changed.');
}

/** Yields the selected keys of all databases. Types are checked first, because DUMP may fail for an unselected one. */
export async function* scanSelection(
  source: Deployment,
  { selection, report }: Job,
): AsyncGenerator<{ database: number; keys: Buffer[] }> {
  const shards = trackShards(source, report);
  for (const [database, expected] of await countKeys(source, databasesOf(selection).source)) {
    if (selection.databaseFor(database) === null) continue;
    for await (const found of distinctKeys(scanKeys(source, database, report.progress), expected)) {
      const keys = await selectKeys(source, database, found, selection);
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

export async function flush(target: Deployment, withFunctions = false): Promise<void> {
  await target.onPrimaries((link) => link.call('FLUSHALL'));
  if (withFunctions) await target.onPrimaries((link) => link.call('FUNCTION', 'FLUSH'));
}

/** Reads an RDB file to its end, so that damage is found before anything is written. Returns its number of keys. */
export async function checkRdbFile(path: string): Promise<number> {
  let keys = 0;
  for await (const { entries } of readRdbFile(path, new RdbScanner())) {
    keys += entries.length;
    releaseEntries(entries);
  }
  return keys;
}
