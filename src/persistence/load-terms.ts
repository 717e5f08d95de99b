/**
 * The options and results of loading an RDB file: where the keys go, whether expired ones are dropped, how far each
 * feed got.
 */
import type { Database } from '../keyspace/database.js';

/** The databases that receive the keys. */
export interface LoadTarget {
  readonly databaseCount: number;
  database(index: number): Database;
}

export interface LoadOptions {
  /** rdbchecksum: whether the checksum is computed and compared. */
  readonly checksum: boolean;
  /** Wall clock in ms: keys that expire before it are expired. */
  readonly now: number;
  /** Expired keys are dropped. */
  readonly isPrimary: boolean;
  /** A key (or, in the file, a library) that is there already is replaced; otherwise it ends the load. */
  readonly replaces?: boolean;
  /** A collection without members was skipped. */
  readonly skipped?: (key: Uint8Array) => void;
  /** An expired key was dropped. */
  readonly expired?: (database: number, key: Uint8Array) => void;
}

export type Fed =
  | { readonly kind: 'more' }
  /** The file is complete; so many bytes of this feed are behind it. */
  | { readonly kind: 'done'; readonly rest: number }
  | { readonly kind: 'broken'; readonly reason: string };

/**
 * Tells that a file has more databases than there are here. Redis has words for this, but crashes in cluster mode:
 * there ours say more.
 */
export function describeDatabase(index: number, databaseCount: number): string {
  const words = `FATAL: Data file was created with a Redis server configured to handle more than ${databaseCount} databases`;
  if (databaseCount > 1) return `${words}. Exiting`;
  const why = `It has keys in database ${index}, and a cluster has database 0 only`;
  return `${words}. ${why}: MOVE them at a server without cluster mode, save again. Exiting`;
}
