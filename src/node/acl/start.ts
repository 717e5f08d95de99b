/**
 * Loads the ACL users at startup, from `user` directives or from the ACL file.
 *
 *   requirepass ──────────┐
 *   user default on >… ───┼──▶ the user `default`, for clients that do not authenticate as another user
 *   aclfile: user … ──────┘
 *   user alice on >… ─────────▶ alice
 */
import { readAclFile } from '../../acl/acl-file.js';
import { joinSelectors, type Origin, User } from '../../acl/user.js';
import { DEFAULT, Users } from '../../acl/users.js';
import { type Files, type LogLevel, messageOf } from '../../base/host.js';
import type { Config } from '../config/config.js';
import { linesOf } from '../config/file/text.js';

export type AclConfig = Pick<Config, 'users' | 'aclfile' | 'requirepass'>;

type Line = readonly [level: LogLevel, text: string];

/** If `refusal` is not null, the server logs it and exits. `notes` are logged at startup. */
export interface Opening {
  readonly users: Users;
  readonly refusal: readonly string[] | null;
  readonly notes: readonly Line[];
}

// ── user directives ─────────────────────────────────────────────────────────

function fromLines(config: AclConfig, origin: Origin): Opening {
  const users: User[] = [];
  const notes: Line[] = [];
  for (const [name, ...words] of config.users) {
    const user = new User(name!, origin);
    if (name === DEFAULT) user.apply('reset', origin);
    for (const rule of joinSelectors(words).rules) {
      const wrong = user.apply(rule, origin); // a later acl-pubsub-default can invalidate a rule
      if (wrong === null) continue;
      return refused(origin, `Error loading ACL rule '${rule}' for the user named '${name}': ${wrong}`, STOPPED);
    }
    users.push(user);
    if (!user.enabled) notes.push(['notice', `The user '${name}' is disabled ${NO_ON}`]);
  }
  return settled(config, new Users(origin, users), notes);
}

const STOPPED = 'Critical error while loading ACLs. Exiting.';
const NO_ON = "(there is no 'on' modifier in the user description). Make sure this is not a configuration error.";

// ── loading ─────────────────────────────────────────────────────────────────

export function openUsers(config: AclConfig, files: Pick<Files, 'read'>, origin: Origin): Opening {
  if (config.aclfile === '') return fromLines(config, origin);
  if (config.users.length > 0) return refused(origin, USERS_TWICE);
  const users = readUsers(config, files, origin);
  if (typeof users === 'string') return refused(origin, `Aborting Redis startup because of ACL errors: ${users}`);
  return settled(config, users, []);
}

const USERS_TWICE =
  'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. ' +
  'This setup is very likely to lead to configuration errors and security holes, please define either an ACL ' +
  'file or declare users directly in your redis.conf, but not both.';

function refused(origin: Origin, ...refusal: string[]): Opening {
  return { users: new Users(origin, [new User(DEFAULT, origin)]), refusal, notes: [] };
}

/** Returns the users in the ACL file, or a message that lists its errors. */
export function readUsers({ aclfile }: AclConfig, files: Pick<Files, 'read'>, origin: Origin): Users | string {
  const wrong = (why: string): string => `Error loading ACLs, opening file '${aclfile}': ${why}`;
  try {
    const bytes = files.read(aclfile);
    return bytes === null ? wrong('No such file or directory') : readAclFile(linesOf(bytes), aclfile, origin);
  } catch (error) {
    return wrong(messageOf(error));
  }
}

/**
 * Reconciles `requirepass` with the rules of the default user, and returns a warning or null. In Redis, `nopass`
 * overrides `requirepass`, and CONFIG REWRITE adds such a rule to every file. An operator who later adds a password to
 * that file would get a server without authentication.
 */
export function heedRequirePass({ requirepass }: AclConfig, users: Users): string | null {
  if (requirepass === '' || users.default.hasPassword(requirepass)) return null;
  if (!users.default.noPassword)
    return "WARNING: requirepass is ignored, because the rules of the user 'default' set other passwords.";
  users.default.setPassword(requirepass);
  return "WARNING: requirepass overrides the 'nopass' rule of the user 'default'.";
}

function settled(config: AclConfig, users: Users, notes: Line[]): Opening {
  const isSaid = config.aclfile !== '' || config.users.some(([name]) => name === DEFAULT);
  const note = heedRequirePass(config, users);
  if (note !== null && isSaid) notes.push(['warning', note]);
  if (!users.all().some((user) => user.enabled && (user.noPassword || user.digests.size > 0)))
    notes.push(['warning', 'WARNING: no client can authenticate, because every user is disabled or has no password.']);
  return { users, refusal: null, notes };
}
