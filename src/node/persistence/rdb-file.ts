/**
 * Helpers for saving RDB files: aux fields, temp file names, the blocking SAVE, and atomic replacement of the old file.
 *
 *   write temp-<pid>.rdb ──▶ fsync ──▶ rename to dbfilename ──▶ fsync of the directory
 *
 * A crash at any point leaves either the complete old file or the complete new one.
 */
import { discardFile, FileError, messageOf, writeDurably } from '../../base/host.js';
import type { Database } from '../../keyspace/database.js';
import { eachKeyToSave } from '../../keyspace/scan.js';
import type { KeyWriter } from '../../persistence/key-writer.js';
import { RdbWriter } from '../../persistence/rdb-writer.js';
import type { Node } from '../node.js';
import { emptyBaseAux, emptySyncAux } from '../replication/empty-snapshot.js';
import { formatOfDataset, type RdbVersion } from '../../persistence/versions/formats.js';

/**
 * The output is written to the file whenever this many bytes have been buffered. It is well below MAX_IDLE_BYTES of
 * rdb-output.ts, or the buffer would be allocated again after each write.
 */
export const BUFFER_BYTES = 256 * 1024;
const WORKING_DIR = '.';

export type Aux = readonly (readonly [name: string, value: string])[];

/** The step at which a save failed. Each step is named after the C function that Redis reports in its log. */
type Step = 'open' | 'rdbSaveRio' | 'fsync' | 'rename' | 'fsyncFileDir';

export function tempName(pid: number): string {
  return `temp-${pid}.rdb`;
}

/**
 * Returns the aux fields for a saved RDB file. They include the replication ID and offset, if any, so that a partial
 * resync is possible after a restart.
 */
export function auxOf(node: Node): Aux {
  const { history } = node.replication;
  const database = node.replication.savedDatabase;
  const place = database === null ? [] : streamAux(database, history.id, history.offset);
  return [...serverAux(node), ...place, ['aof-base', '0']];
}

/** Returns the aux fields for the RDB that is sent in a full sync. */
export function syncAux(node: Node): Aux {
  node.replication.noteKeys();
  return [...auxOf(node), ...emptySyncAux(node)];
}

/**
 * Returns the aux fields for an AOF base file. The replication offset is omitted, because the incremental files contain
 * later writes.
 */
export function baseAux(node: Node): Aux {
  return [...serverAux(node), ['aof-base', '1'], ...emptyBaseAux(node)];
}

function serverAux(node: Node): Aux {
  return [
    [`${node.profile.server}-ver`, node.profile.version],
    ['redis-bits', '64'],
    ['ctime', String(Math.floor(node.host.wallMs() / 1000))],
    ['used-mem', String(node.memory.usedBytes())],
    ...(node.clusterApi?.migrations.aux ?? []),
  ];
}

export function streamAux(database: number, id: string, offset: number): Aux {
  return [
    ['repl-stream-db', String(database)],
    ['repl-id', id],
    ['repl-offset', String(offset)],
  ];
}

/** Creates an RDB writer for a snapshot that starts now. Logs a warning if the data needs another RDB version. */
export function writerFor(node: Node, version: RdbVersion = node.profile.rdbVersion): RdbWriter {
  const { config, engine } = node;
  const { format, because } = formatOfDataset(engine, version);
  if (because !== null)
    node.log('warning', `Writing RDB version ${format.version}, because version ${version} cannot hold ${because}.`);
  const { rdbcompression, rdbchecksum, maxmemoryPolicy } = config;
  const usage = /lr[um]$/.test(maxmemoryPolicy) ? 'lru' : maxmemoryPolicy.endsWith('lfu') ? 'lfu' : 'none';
  return new RdbWriter({ compress: rdbcompression, checksum: rdbchecksum, usage, format });
}

/** Implements SAVE by writing the RDB file synchronously. Logs the error and returns false on failure. */
export function saveNow(node: Node): boolean {
  const { files } = node.host;
  const temp = tempName(node.host.process.pid);
  let step: Step = 'open';
  try {
    const fill = (put: (bytes: Uint8Array) => void): void => {
      step = 'rdbSaveRio';
      writeAll(node, writerFor(node), auxOf(node), put);
      step = 'fsync';
    };
    writeDurably(files, temp, fill, replacedBySave(node));
  } catch (error) {
    return reportSaveError(node, temp, step, messageOf(error));
  }
  return moveIntoPlace(node, temp);
}

/** Renames a complete, fsynced temp file to dbfilename. */
export function moveIntoPlace(node: Node, temp: string): boolean {
  const { files } = node.host;
  let step: Step = 'rename';
  try {
    files.rename(temp, node.config.dbfilename);
    step = 'fsyncFileDir';
    files.syncDirectory(WORKING_DIR);
  } catch (error) {
    return reportSaveError(node, temp, step, messageOf(error));
  }
  node.log('notice', 'DB saved on disk');
  return true;
}

/** Logs a failed step and deletes the temp file. */
export function reportSaveError(node: Node, temp: string, step: Step, reason: string): false {
  const { dir, dbfilename } = node.config;
  const place = `(dir is ${dir})`;
  if (step === 'open') node.log('warning', `Can't create the snapshot file ${temp} ${place}: ${reason}`);
  else if (step === 'rename')
    node.log('warning', `Can't rename the snapshot file ${temp} to ${dbfilename} ${place}: ${reason}`);
  else node.log('warning', `Can't save the snapshot (${step}): ${reason}`);
  discard(node, temp);
  return false;
}

export function discard(node: Node, temp: string): void {
  discardFile(node.host.files, temp);
}

/** Writes the function libraries, which precede the keys. Call it right after the snapshot starts. */
export function writeLibraries({ storage }: Node, writer: KeyWriter): void {
  for (const { code } of storage.libraries.all) writer.library(code);
}

/** Synchronously writes the libraries and all keys, including expired keys that have not been deleted yet. */
export function writeAll(node: Node, writer: KeyWriter, aux: Aux, put: (bytes: Uint8Array) => void): void {
  const { engine, config } = node;
  writer.onUnloadable?.((reason) => {
    throw new FileError('EFBIG', reason);
  });
  let keys = 0;
  const entryOf =
    (db: Database) =>
    (e: number): void => {
      writer.entry(db, e);
      keys++;
      if (writer.pendingBytes >= BUFFER_BYTES) put(writer.lend());
    };
  engine.withExpiredKeys(() => {
    writer.begin(aux);
    node.runningModules.saveAux(writer);
    writeLibraries(node, writer);
    for (let i = 0; i < engine.databaseCount; i++) {
      const db = engine.database(i);
      if (db.size === 0) continue;
      writer.selectDatabase(i, db.size, db.volatileCount);
      eachKeyToSave(db, entryOf(db));
    }
    writer.end();
  });
  put(writer.lend());
  if (config.rdbKeySaveDelay > 0) node.machine.block((keys * config.rdbKeySaveDelay) / 1000);
}

/** The file whose mode and owner a new RDB file gets. After a full sync, the old one may have become the AOF's base. */
export function replacedBySave({ config, host, storage }: Node): string {
  const { basePath } = storage.aof.directory;
  try {
    return basePath !== undefined && host.files.size(config.dbfilename) === null ? basePath : config.dbfilename;
  } catch (error) {
    messageOf(error); // the save reports the error when it opens its file
    return config.dbfilename;
  }
}
