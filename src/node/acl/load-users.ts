/**
 * Loads the ACL users at startup, from `user` directives or from the ACL file.
 *
 *   requirepass ──────────┐
 *   user default on >… ───┼──▶ the user `default`, for clients that do not authenticate as another user
 *   aclfile: user … ──────┘
 *   user alice on >… ─────────▶ alice
 */
import { readAclFile } from '../../acl/acl-file.js';
import { joinSelectors, type AclContext, User } from '../../acl/user.js';
import { DEFAULT, Users } from '../../acl/users.js';
import { type Files, type LogLevel, messageOf } from '../../base/host.js';
import type { Config } from '../config/config.js';
import { linesOf } from '../config/file/text.js';

export type AclConfig = Pick<Config, 'users' | 'aclfile' | 'requirepass'>;

type LogLine = readonly [level: LogLevel, text: string];

/**
 * The result of loading users. If `startupErrors` is not null, the server logs those errors and exits. Otherwise it
 * logs the lines in `startupLog`.
 */
export interface LoadedUsers {
  readonly users: Users;
  readonly startupErrors: readonly string[] | null;
  readonly startupLog: readonly LogLine[];
}

// ── user directives ─────────────────────────────────────────────────────────

function fromDirectives(config: AclConfig, aclContext: AclContext): LoadedUsers {
  const users: User[] = [];
  const startupLog: LogLine[] = [];
  for (const [name, ...args] of config.users) {
    const user = new User(name!, aclContext);
    if (name === DEFAULT) user.apply('reset', aclContext);
    for (const rule of joinSelectors(args).rules) {
      // A later acl-pubsub-default can invalidate a rule.
      const error = user.apply(rule, { ...aclContext, isFromFile: true });
      if (error === null) continue;
      return failed(
        aclContext,
        `Error in the configured user '${name}': rule '${rule}' is invalid: ${error}`,
        LOAD_FAILED,
      );
    }
    users.push(user);
    if (!user.enabled) startupLog.push(['notice', `Nobody can log in as '${name}' ${NO_ON}`]);
  }
  return finishLoading(config, new Users(aclContext, users), startupLog);
}

const LOAD_FAILED = 'The server does not start with an error in its users.';
const NO_ON = "until the rule 'on' is added to that user.";

// ── loading ─────────────────────────────────────────────────────────────────

export function loadUsers(config: AclConfig, files: Pick<Files, 'read'>, aclContext: AclContext): LoadedUsers {
  if (config.aclfile === '') return fromDirectives(config, aclContext);
  if (config.users.length > 0) return failed(aclContext, USERS_TWICE);
  const users = readUsers(config, files, aclContext);
  if (typeof users === 'string')
    return failed(aclContext, `The server does not start with errors in its ACL file: ${users}`);
  return finishLoading(config, users, []);
}

const USERS_TWICE =
  "Configuration error: there are 'user' lines and an 'aclfile', but users can have only one source. " +
  "Move the lines into that file, or remove 'aclfile'.";

function failed(aclContext: AclContext, ...startupErrors: string[]): LoadedUsers {
  return { users: new Users(aclContext, [new User(DEFAULT, aclContext)]), startupErrors, startupLog: [] };
}

/** Returns the users in the ACL file, or a message that lists its errors. */
export function readUsers({ aclfile }: AclConfig, files: Pick<Files, 'read'>, aclContext: AclContext): Users | string {
  const errorOf = (why: string): string => `Error loading ACLs, opening file '${aclfile}': ${why}`;
  try {
    const bytes = files.read(aclfile);
    return bytes === null ? errorOf('No such file or directory') : readAclFile(linesOf(bytes), aclfile, aclContext);
  } catch (error) {
    return errorOf(messageOf(error));
  }
}

/**
 * Reconciles `requirepass` with the rules of the default user, and returns a warning or null.
 *
 * Unlike in Redis, `requirepass` overrides `nopass`. CONFIG REWRITE adds a `nopass` rule to the file of a server
 * without a password. With Redis' behaviour, an operator who later adds `requirepass` to that file would get a server
 * without authentication.
 */
export function applyRequirePass({ requirepass }: AclConfig, users: Users): string | null {
  if (requirepass === '' || users.default.hasPassword(requirepass)) return null;
  if (!users.default.noPassword)
    return "WARNING: requirepass is ignored, because the rules of the user 'default' set other passwords.";
  users.default.setPassword(requirepass);
  return "WARNING: requirepass overrides the 'nopass' rule of the user 'default'.";
}

function finishLoading(config: AclConfig, users: Users, startupLog: LogLine[]): LoadedUsers {
  const hasDefaultRules = config.aclfile !== '' || config.users.some(([name]) => name === DEFAULT);
  const note = applyRequirePass(config, users);
  if (note !== null && hasDefaultRules) startupLog.push(['warning', note]);
  if (!users.all().some((user) => user.enabled && (user.noPassword || user.digests.size > 0)))
    startupLog.push([
      'warning',
      'WARNING: no client can authenticate, because every user is disabled or has no password.',
    ]);
  return { users, startupErrors: null, startupLog };
}
