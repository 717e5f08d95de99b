/** The option and result types of the RDB loader. */
import type { Database } from '../keyspace/database.js';
import type { Slice } from '../base/slice.js';
import type { AuxRecord } from './module-aux.js';

/** The databases into which keys are loaded. */
export interface LoadTarget {
  readonly databaseCount: number;
  database(index: number): Database;
}

export interface AuxReceiver {
  /** The records of other types are skipped. */
  knows(name: string): boolean;
  take(record: AuxRecord): void;
}

export interface LoadOptions {
  /** If true, the checksum is computed and verified (the rdbchecksum directive). */
  readonly checksum: boolean;
  /** The current Unix time in ms. Keys with an earlier expiry time count as expired. */
  readonly now: number;
  /** True on a primary, which drops expired keys while loading. */
  readonly isPrimary: boolean;
  /** If true, a primary loads expired hash fields too. They expire afterwards like any other. */
  readonly keepsExpiredFields?: boolean;
  /**
   * If true, an existing key or an earlier library with the same name is replaced. If false, a duplicate makes the load
   * fail.
   */
  readonly replaces?: boolean;
  readonly moduleAux?: AuxReceiver | undefined;
  /** Called when an empty collection is skipped. */
  readonly skipped?: (key: Uint8Array) => void;
  /** Called when an expired key is dropped. */
  readonly expired?: (database: number, key: Uint8Array) => void;
  /** Called when an expired hash field is dropped. */
  readonly expiredField?: (database: number, key: Uint8Array, field: Slice) => void;
  /** If true, a version that is newer than all known ones is tried anyway (rdb-version-check relaxed). */
  readonly triesNewerVersions?: boolean;
  /** If true, error messages do not name keys (hide-user-data-from-log). */
  readonly hidesKeys?: boolean;
}

export type FeedResult =
  | { readonly kind: 'more' }
  /** The end of the file was reached. `rest` is the number of unused bytes that follow it in this chunk. */
  | { readonly kind: 'done'; readonly rest: number }
  | { readonly kind: 'broken'; readonly reason: string };

/**
 * Returns the error for a file that uses more databases than are configured. In cluster mode, where Redis crashes
 * instead, the directive `databases` has no effect, so the advice differs.
 */
export function describeDatabase(index: number, databaseCount: number): string {
  const message = `Error: the snapshot uses a database beyond the ${databaseCount} configured`;
  if (databaseCount > 1) return `${message}. Raise 'databases'. Exiting`;
  const why = `It has keys in database ${index}, and a cluster node has only database 0 by default`;
  const raise = `set cluster-databases to at least ${index + 1} in the configuration file`;
  return `${message}. ${why}: ${raise}, or MOVE the keys on a server without cluster mode and save again. Exiting`;
}
