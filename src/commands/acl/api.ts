/**
 * The node interface for the ACL commands.
 *
 * Names, rules and keys are byte strings. Failures are returned as error messages without the error code.
 */
import type { Request } from '../../resp/request.js';
import type { ConnectionSession } from '../handler.js';

/** The permissions of one selector, formatted as ACL rules. */
export interface SelectorInfo {
  readonly commandRules: string;
  readonly keyRules: string;
  readonly channelRules: string;
  readonly databaseRules: string;
  readonly readsAllKeys: boolean;
  readsKey(bytes: Uint8Array, offset: number, length: number): boolean;
}

export interface UserInfo {
  readonly name: string;
  readonly flags: readonly string[];
  /** The SHA-256 hashes of the user's passwords. */
  readonly digests: ReadonlySet<string>;
  readonly root: SelectorInfo;
  readonly others: readonly SelectorInfo[];
  /** Returns the user's complete configuration, formatted as ACL rules. */
  describe(): string;
}

/** The kind of permission that a request is missing. */
export type DeniedResource = 'command' | 'key' | 'channel' | 'database';

/** An ACL LOG entry: one denied request, or several similar ones. */
export interface Denial {
  readonly count: number;
  readonly id: number;
  /** Unix time in milliseconds of the first of the requests. */
  readonly createdAt: number;
  readonly reason: DeniedResource | 'auth' | 'tls-cert';
  readonly context: 'toplevel' | 'multi' | 'lua';
  /** The command, key or channel that was denied. */
  readonly object: string;
  readonly user: string;
  /** Unix time in milliseconds. */
  readonly at: number;
  /** The client's description, in CLIENT LIST format. */
  readonly client: string;
}

export interface AclApi {
  /** Returns all users, sorted by name. */
  all(): readonly UserInfo[];
  find(name: string): UserInfo | null;
  /** Whether the JavaScript heap has room to copy or describe these users. */
  canCopy(users: readonly UserInfo[]): boolean;
  /** Returns the session's user, or null for an internal client that has none. */
  userOf(session: ConnectionSession): UserInfo | null;
  /** Creates or modifies a user. If any rule is invalid, applies none of them and returns the error message. */
  set(name: string, rules: readonly string[], session: ConnectionSession): string | null;
  /** Deletes users and closes their connections. Returns the number of users deleted. */
  remove(names: readonly string[], session: ConnectionSession): number;
  /** Replaces all users with those in the ACL file. Changes nothing on error. */
  load(session: ConnectionSession): string | null;
  save(): string | null;
  /**
   * Checks whether `user` may run the command that starts at argument `from`. Returns null if the command is allowed.
   * Otherwise `at` in the result is the index of the denied argument.
   */
  checkPermissions(
    user: UserInfo,
    request: Request,
    from: number,
    session: ConnectionSession,
  ): { readonly lack: DeniedResource; readonly at: number } | null;
  /**
   * Returns the selectors of the session's user that allow the whole request in a database, by default the selected
   * one. The session must have a user.
   */
  selectorsAllowing(request: Request, session: ConnectionSession, database?: number): readonly SelectorInfo[];
  /** Returns the ACL LOG entries, newest first. */
  denials(): readonly Denial[];
  resetLog(): void;
  wallMs(): number;
  /** Returns a random number in [0, 1) for ACL GENPASS. */
  random(): number;
}

/**
 * Describes a denial as Redis 7.2 and later do. `object` is the denied command, key, channel or database. Only a
 * verbose
 * message names a key, channel or database.
 */
export function describeDenial(user: string, lack: DeniedResource, object: string, isVerbose: boolean): string {
  if (lack === 'command') return `User ${user} has no permissions to run the '${object}' command`;
  if (!isVerbose) return `No permissions to access ${lack === 'database' ? lack : `a ${lack}`}`;
  return `User ${user} has no permissions to access ${lack === 'database' ? `${lack} ${object}` : `the '${object}' ${lack}`}`;
}
