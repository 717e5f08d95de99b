/** The node interface for MIGRATE. It is implemented in node/migration/, which owns the connections and timers. */
import type { Request } from '../../resp/request.js';
import type { Session } from '../handler.js';

/** The parsed arguments of MIGRATE. Keys are given as argument indexes. */
export interface MigrateOptions {
  readonly host: string;
  /** The port, unparsed. */
  readonly port: string;
  /** The destination database, unparsed. The target server checks its range. */
  readonly database: string;
  /** The timeout for connecting to the target, which also limits each later period of inactivity. */
  readonly timeoutMs: number;
  /** COPY: keep the local keys. */
  readonly copies: boolean;
  /** REPLACE: overwrite existing keys on the target. */
  readonly replaces: boolean;
  /** The arguments for AUTH on the target: none, a password, or a user name and password. */
  readonly auth: readonly Buffer[];
  readonly firstKey: number;
  readonly keyCount: number;
}

/** The result of a MIGRATE. */
export interface MigrateResult {
  /** Null on success. */
  readonly error: string | null;
  /** The argument indexes of the keys that were moved and deleted locally. */
  readonly moved: readonly number[];
}

export interface MigrationApi {
  /**
   * Starts the migration and blocks all clients, including this one. Inside EXEC, no client is blocked if the result is
   * available immediately.
   */
  begin(migrateOptions: MigrateOptions, request: Request, session: Session): void;
  /** Returns the result of the MIGRATE that suspended EXEC, or null if there is none. */
  takeResult(): MigrateResult | null;
}
