/**
 * A backup is a directory with one ordinary RDB file per primary, and a manifest with their checksums.
 *
 * The manifest is written last and atomically, so a directory without one is an interrupted backup.
 */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory, writeChunks, writeFiles } from '../system/durable-files.js';
import { viewOf } from '../base/bytes.js';
import { Crc64 } from '../base/crc64.js';
import { encodeAuxRecords } from '../persistence/module-aux.js';
import { OPCODE } from '../persistence/rdb-layout.js';
import { asFileError } from '../server/file-error.js';
import { DEV_LOCK_FILE } from '../deploy/directory/cluster-directory.js';
import { readTextFile, UserError, withFile } from '../system/user-error.js';
import { countKeys, totalKeys } from '../client/databases.js';
import { type Deployment, describeLocation } from '../client/deployment.js';
import { NO_DEFINITIONS, readAuxRecords } from './definitions.js';
import { distinctKeys } from './distinct-keys.js';
import { NO_LIBRARIES, readLibraries, unionOf } from './functions.js';
import type { Report } from './job.js';
import { readKeys, releaseEntries, scanKeys } from './key-reader.js';
import { RdbScanner, UnknownEncoding } from './rdb-scanner.js';
import type { ReplicaLink } from './replica-link.js';
import { rdbMagic } from '../client/server-format.js';
import { HIDDEN_MIGRATIONS, openReplicaLinks } from './transfer.js';
import { lengthBytes, rdbRecordOf, READ_BYTES } from './value.js';

const MANIFEST = 'manifest.json';
const VERSION = 1;

export interface BackupFile {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  readonly keys: number;
}

export interface Manifest {
  readonly version: number;
  readonly createdAt: string;
  readonly source: string;
  readonly server: string;
  readonly files: readonly BackupFile[];
}

/** Yields the bytes of an RDB file, and counts its keys. */
type RdbContent = (count: (keys: number) => void) => AsyncIterable<Uint8Array>;

export async function backUp(
  source: Deployment,
  directory: string,
  report: Report,
  usesScan: boolean,
): Promise<Manifest> {
  withFile(directory, () => makeDirectory(directory));
  if (withFile(directory, () => readdirSync(directory)).length > 0)
    throw new UserError(`${directory} is not empty. Choose a new directory for each backup.`);
  const moved = new UserError(
    'Slots of the source are moving, so a backup could miss keys. Try again after the resharding.',
  );
  if (source.isMigrating) throw moved;
  if (source.hidesMigrations) report.note(HIDDEN_MIGRATIONS);
  const { slotMap } = source;
  report.expected = await totalKeys(source);
  const createdAt = new Date().toISOString();
  const links = usesScan ? null : await openReplicaLinks(source, { report }, () => 'snapshot only');
  const contents = links?.map(snapshotContent) ?? [scannedContent(source, report)];
  const files = await Promise.all(
    contents.map((content, i) => writeFile(directory, `shard-${i + 1}.rdb`, content, report)),
  ).finally(() => {
    for (const link of links ?? []) link.close();
  });
  await source.refresh();
  if (source.slotMap !== slotMap || source.isMigrating) throw moved;
  const manifest = {
    version: VERSION,
    createdAt,
    source: describeLocation(source.location),
    server: source.format.name,
    files,
  };
  await writeFiles([{ path: join(directory, MANIFEST), content: `${JSON.stringify(manifest, null, 2)}\n` }]);
  return manifest;
}

async function writeFile(directory: string, name: string, content: RdbContent, report: Report): Promise<BackupFile> {
  const hash = createHash('sha256');
  const file = { name, bytes: 0, keys: 0 };
  async function* hashed(): AsyncGenerator<Uint8Array> {
    const count = (keys: number): void => {
      file.keys += keys;
      report.read += keys;
    };
    for await (const chunk of content(count)) {
      hash.update(chunk);
      file.bytes += chunk.length;
      yield chunk;
    }
  }
  await writeChunks(join(directory, name), hashed());
  return { ...file, sha256: hash.digest('hex') };
}

/** The snapshot is parsed on the way, which verifies its structure and checksum. */
function snapshotContent(link: ReplicaLink): RdbContent {
  return async function* (count) {
    const scanner = new RdbScanner();
    try {
      for await (const { entries, bytes } of link.snapshot(scanner)) {
        count(entries.length);
        releaseEntries(entries);
        yield bytes;
      }
    } catch (error) {
      throw error instanceof UnknownEncoding ? new UserError(`Cannot verify the snapshot: ${error.message}.`) : error;
    } finally {
      scanner.close();
    }
  };
}

/** Builds one RDB file from DUMP payloads. */
function scannedContent(source: Deployment, report: Report): RdbContent {
  async function* records(count: (keys: number) => void): AsyncGenerator<Buffer> {
    yield Buffer.from(rdbMagic(source.format));
    const auxRecords = await readAuxRecords(source);
    if (auxRecords === null) report.note(NO_DEFINITIONS);
    else yield Buffer.from(encodeAuxRecords(auxRecords));
    const libraries = await readLibraries(source);
    if (libraries === null) report.note(NO_LIBRARIES);
    for (const code of unionOf(libraries ?? []).values())
      yield Buffer.concat([Buffer.from([OPCODE.FUNCTION2]), lengthBytes(code.length), code]);
    for (const [database, expected] of await countKeys(source, () => true)) {
      yield Buffer.concat([Buffer.from([OPCODE.SELECTDB]), lengthBytes(database)]);
      for await (const keys of distinctKeys(scanKeys(source, database), expected)) {
        const entries = (await readKeys(source, database, keys)).filter((entry) => entry !== null);
        count(entries.length);
        const parts: Buffer[] = [];
        let bytes = 0;
        for (const entry of entries)
          for (const part of rdbRecordOf(entry)) {
            parts.push(part);
            if ((bytes += part.length) < READ_BYTES) continue;
            yield Buffer.concat(parts.splice(0));
            bytes = 0;
          }
        releaseEntries(entries);
        yield Buffer.concat(parts);
      }
    }
    yield Buffer.from([OPCODE.EOF]);
  }
  return async function* (count) {
    const crc = new Crc64();
    for await (const bytes of records(count)) {
      crc.update(bytes, viewOf(bytes), 0, bytes.length);
      yield bytes;
    }
    const checksum = Buffer.alloc(8);
    crc.write(viewOf(checksum), 0);
    yield checksum;
  };
}

/** Reads the manifest and checks every file against it. Returns the paths of the files and the number of keys. */
export async function verifyBackup(directory: string): Promise<{ paths: string[]; keys: number }> {
  const { files } = readManifest(directory);
  for (const { name, sha256 } of files) {
    const path = join(directory, name);
    const hash = createHash('sha256');
    try {
      for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES })) hash.update(chunk);
    } catch (error) {
      throw new UserError(`Cannot read ${path}: ${asFileError(error).message}`);
    }
    if (hash.digest('hex') !== sha256)
      throw new UserError(`${path} is damaged: its checksum is not the one in ${MANIFEST}.`);
  }
  return {
    paths: files.map(({ name }) => join(directory, name)),
    keys: files.reduce((sum, { keys }) => sum + keys, 0),
  };
}

function readManifest(directory: string): Manifest {
  const path = join(directory, MANIFEST);
  withFile(directory, () => readdirSync(directory));
  if (!existsSync(path) && [DEV_LOCK_FILE, 'cluster.json'].some((name) => existsSync(join(directory, name)))) {
    throw new UserError(
      `${directory} is the directory of ${existsSync(join(directory, DEV_LOCK_FILE)) ? 'a development server' : '"sextet up"'}, not a backup. ` +
        `While it is running, "sextet backup --dir ${directory} <new directory>" writes one.`,
    );
  }
  if (!existsSync(path))
    throw new UserError(`${directory} has no ${MANIFEST}: it is not a backup, or the backup was interrupted.`);
  const text = readTextFile(path);
  const isFile = (file: BackupFile): boolean =>
    /^[\w-][\w.-]*$/.test(file.name) && typeof file.sha256 === 'string' && file.keys >= 0;
  try {
    const manifest = JSON.parse(text) as Manifest;
    if (manifest.version === VERSION && manifest.files.length > 0 && manifest.files.every(isFile)) return manifest;
  } catch {
    // reported below, like any other invalid content
  }
  throw new UserError(`${path} is damaged, or was written by a later version of sextet.`);
}
