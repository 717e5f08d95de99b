/**
 * The format of last-run.json, in which a node of `sextet up` describes its data files for its next start. Files are
 * identified by content, because a copy of the directory has other timestamps.
 */
import { createHash } from 'node:crypto';
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { manifestName, parseManifest, partsToLoad } from '../../persistence/aof/manifest.js';

export const LAST_RUN_FILE = 'last-run.json';
/** See `src/deploy/recovery/pending-start.ts`. */
export const PENDING_START_FILE = 'pending-start.json';

/** In 0.3.0 the launcher wrote the record, and only at a start or a stop. Such a record has no `ids`. */
export interface LastRun {
  readonly event: 'start' | 'stop';
  /** True if the AOF is at least as new as the RDB file. */
  readonly usesAof: boolean;
  /** True if each write was going to the AOF. */
  readonly isAppending?: boolean;
  /** True if the node saved the RDB file as it stopped. */
  readonly hasSaved?: boolean;
  /** The fingerprint of the RDB file that the node found at its start or has written since. */
  readonly dump: string | null;
  /** The fingerprint of the RDB file that is about to replace `dump`. A power failure can leave either. */
  readonly nextDump?: string | null | undefined;
  /** The position at which a primary has loaded an RDB file that it had not written. It overrides that in the file. */
  readonly dumpPosition?: Pick<Checkpoint, 'id' | 'offset'> | undefined;
  /** The fingerprint of the AOF. It is absent while the AOF grows. */
  readonly aof?: string | null | undefined;
  /** The inode of the directory at a stop, and the `stampOf` and `accessOf` the AOF, which mean nothing elsewhere. */
  readonly stamp?: { readonly home: number; readonly aof: string; readonly access?: string };
  /** The last replication IDs of the node's data, oldest first. */
  readonly ids?: readonly string[];
  readonly checkpoint?: Checkpoint | undefined;
  /** Only in 0.3.0: the time of the event, and the size of the log before the run. */
  readonly at?: number;
  readonly logStart?: number;
}

/** The node was at this replication offset when this file of its AOF had this size. */
export interface Checkpoint {
  readonly id: string;
  readonly offset: number;
  readonly file: string;
  readonly bytes: number;
}

/** Returns null if the record is missing or unreadable. */
export function readLastRun(path: string): LastRun | null {
  try {
    const run = JSON.parse(readFileSync(path, 'utf8'));
    return typeof run.usesAof === 'boolean' && Array.isArray(run.ids ?? []) ? run : null;
  } catch {
    return null;
  }
}

/** Returns the manifest and the files that it lists. A malformed manifest lists nothing. */
export function aofFilesIn(directory: string, filename: string): string[] {
  const path = join(directory, manifestName(filename));
  const parsed = existsSync(path) ? parseManifest(readFileSync(path)) : null;
  return [path, ...(parsed?.ok ? partsToLoad(parsed.manifest) : []).map(({ name }) => join(directory, name))];
}

/** Returns null if a file is missing. `lastBytes` gives the fingerprint from when the last file had that size. */
export function fingerprintOf(paths: readonly string[], lastBytes?: number): string | null {
  if (!paths.every((path) => existsSync(path))) return null;
  const hash = createHash('sha256');
  for (const path of paths) {
    const size = (path === paths.at(-1) ? lastBytes : undefined) ?? statSync(path).size;
    hash.update(`${size} `).update(tailOf(path, size));
  }
  return hash.digest('hex').slice(0, 16);
}

/** Changes when a file is written, even with the same bytes. Only equality counts, so any clock will do. */
export function stampOf(paths: readonly string[]): string {
  const times = paths.map((path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs);
  return createHash('sha256').update(times.join()).digest('hex').slice(0, 16);
}

/** Returns the modes and owners of the files. */
export function accessOf(paths: readonly string[]): string {
  const stats = paths.flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? []);
  return [...new Set(stats.map(({ mode, uid, gid }) => `${mode} ${uid} ${gid}`))].join();
}

/** Holds the checksum and last keys of an RDB file, or the messages of a shutdown. */
const TAIL_BYTES = 16_384;

export function tailOf(path: string, end = Infinity): Buffer {
  const [file, bytes] = [openSync(path, 'r'), Buffer.alloc(TAIL_BYTES)];
  try {
    const size = Math.min(end, fstatSync(file).size);
    return bytes.subarray(0, readSync(file, bytes, 0, Math.min(size, TAIL_BYTES), Math.max(0, size - TAIL_BYTES)));
  } finally {
    closeSync(file);
  }
}
