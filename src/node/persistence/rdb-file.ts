/**
 * Writes RDB files: the facts at their beginning, the name of a new one, and the steps by which it replaces the old
 * one.
 *
 *   temp-<pid>.rdb ──▶ all of it ──▶ fsync ──▶ rename to dbfilename ──▶ fsync of the folder
 *
 * A crash between any two of these leaves the old file or the new one, never a part.
 */
import { REDIS_VERSION } from '../../base/version.js';
import { discardFile, messageOf, writeDurably } from '../../base/host.js';
import type { Database } from '../../keyspace/database.js';
import { eachKey } from '../../keyspace/scan.js';
import type { KeyWriter } from '../../persistence/key-writer.js';
import { RdbWriter } from '../../persistence/rdb-writer.js';
import type { Node } from '../node.js';

/** Bytes of a file that are held before they are written out. */
const PART_BYTES = 1024 * 1024;
const FOLDER = '.';

/**
 * A fact in an empty snapshot for replicas: the epoch since which it is rightly empty (gossip/failover/rescue.ts).
 * Redis passes over it.
 */
export const EMPTIED_AUX = 'emptied-epoch';

export type Aux = readonly (readonly [name: string, value: string])[];

/** The step of saving that failed: redis names the calls of C in its log. */
type Step = 'open' | 'rdbSaveRio' | 'fsync' | 'rename' | 'fsyncFileDir';

export function tempName(pid: number): string {
  return `temp-${pid}.rdb`;
}

/**
 * Facts about the server, and its place in the stream of changes, if it has one: it can go on there after a restart.
 */
export function auxOf(node: Node): Aux {
  const { history } = node.replication;
  const database = node.replication.savedDatabase;
  const place = database === null ? [] : streamAux(database, history.id, history.offset);
  return [...serverAux(node), ...place, ['aof-base', '0']];
}

/** Facts at the beginning of a snapshot for replicas. */
export function syncAux(node: Node): Aux {
  const emptiedEpoch = node.membership?.cluster.facts.emptiedEpoch ?? 0;
  const isTold = node.engine.size === 0 && emptiedEpoch > 0;
  return isTold ? [...auxOf(node), [EMPTIED_AUX, String(emptiedEpoch)]] : auxOf(node);
}

/** Facts at the beginning of an append-only file's base: the place in the stream comes from what follows it. */
export function baseAux(node: Node): Aux {
  return [...serverAux(node), ['aof-base', '1']];
}

function serverAux(node: Node): Aux {
  return [
    ['redis-ver', REDIS_VERSION],
    ['redis-bits', '64'],
    ['ctime', String(Math.floor(node.host.wallMs() / 1000))],
    ['used-mem', String(node.memory.usedBytes())],
  ];
}

export function streamAux(database: number, id: string, offset: number): Aux {
  return [
    ['repl-stream-db', String(database)],
    ['repl-id', id],
    ['repl-offset', String(offset)],
  ];
}

/** A writer as the configuration wants it. */
export function writerFor({ config }: Node): RdbWriter {
  const { rdbcompression, rdbchecksum, maxmemoryPolicy } = config;
  const usage = maxmemoryPolicy.endsWith('lru') ? 'lru' : maxmemoryPolicy.endsWith('lfu') ? 'lfu' : 'none';
  return new RdbWriter({ compress: rdbcompression, checksum: rdbchecksum, usage });
}

/** SAVE: everything at once, while the server stands still. False where it failed, and the log says why. */
export function saveNow(node: Node): boolean {
  const { files } = node.host;
  const temp = tempName(node.host.process.pid);
  let step: Step = 'open';
  try {
    writeDurably(files, temp, (put) => {
      step = 'rdbSaveRio';
      writeAll(node, writerFor(node), auxOf(node), put);
      step = 'fsync';
    });
  } catch (error) {
    return failed(node, temp, step, messageOf(error));
  }
  return moveIntoPlace(node, temp);
}

/** Makes a complete and durable file the one that is loaded at the next start. */
export function moveIntoPlace(node: Node, temp: string): boolean {
  const { files } = node.host;
  let step: Step = 'rename';
  try {
    files.rename(temp, node.config.dbfilename);
    step = 'fsyncFileDir';
    files.syncDirectory(FOLDER);
  } catch (error) {
    return failed(node, temp, step, messageOf(error));
  }
  node.log('notice', 'DB saved on disk');
  return true;
}

/** Logs a failed step, and removes the unfinished file. */
export function failed(node: Node, temp: string, step: Step, reason: string): false {
  const { dir, dbfilename } = node.config;
  const place = `(in server root dir ${dir})`;
  if (step === 'open') node.log('warning', `Failed opening the temp RDB file ${temp} ${place} for saving: ${reason}`);
  else if (step === 'rename')
    node.log('warning', `Error moving temp DB file ${temp} on the final destination ${dbfilename} ${place}: ${reason}`);
  else node.log('warning', `Write error saving DB on disk(${step}): ${reason}`);
  discard(node, temp);
  return false;
}

export function discard(node: Node, temp: string): void {
  discardFile(node.host.files, temp);
}

/** Writes the libraries, which stand in front of all keys. Call it at the very moment that the snapshot shows. */
export function writeLibraries({ storage }: Node, writer: KeyWriter): void {
  for (const { code } of storage.libraries.all) writer.library(code);
}

/** Writes libraries, and all keys as they are, including expired ones that have not been removed yet. */
export function writeAll(node: Node, writer: KeyWriter, aux: Aux, put: (bytes: Uint8Array) => void): void {
  const { engine, config } = node;
  let keys = 0;
  const entryOf =
    (db: Database) =>
    (e: number): void => {
      writer.entry(db, e);
      keys++;
      if (writer.pendingBytes >= PART_BYTES) put(writer.lend());
    };
  engine.withExpiredKeys(() => {
    writer.begin(aux);
    writeLibraries(node, writer);
    for (let i = 0; i < engine.databaseCount; i++) {
      const db = engine.database(i);
      if (db.size === 0) continue;
      writer.selectDatabase(i, db.size, db.volatileCount);
      eachKey(db, entryOf(db));
    }
    writer.end();
  });
  put(writer.lend());
  if (config.rdbKeySaveDelay > 0) node.machine.block((keys * config.rdbKeySaveDelay) / 1000);
}
