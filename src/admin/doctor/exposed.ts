/**
 * Finds servers that allow full access without a password: through the `default` user on a non-loopback address, or
 * through any other user.
 *
 * Protected mode rejects remote clients while `default` has no password. It ignores other users.
 */
import { isLoopback } from '../../parsers/address.js';
import { field } from '../../parsers/info.js';
import { forEach, type Rule, some, wrong } from './finding.js';
import type { ServerReport } from './server-report.js';

const SET_PASSWORD =
  'set requirepass and masterauth to the same password on all servers, or bind only to 127.0.0.1; then run ' +
  'CONFIG REWRITE';
const CLOSE_USER = 'run ACL SETUSER <name> resetpass ><a password>, then ACL SAVE or CONFIG REWRITE';

/** Reports a server that remote clients can use without a password. */
export const openToOthers: Rule = forEach((server) => {
  const isProtected = field(server.settings, 'protected-mode') !== 'no' || !bindsRemoteAddress(server);
  if (isProtected || !openUsersOf(server).includes('default')) return null;
  return wrong('accepts remote clients without a password: anyone can read and modify all data', SET_PASSWORD);
});

/** Reports users other than `default` that have full access and no password. */
export const usersWithoutPassword: Rule = forEach((server) => {
  const names = openUsersOf(server).filter((name) => name !== 'default');
  if (names.length === 0) return null;
  return wrong(`allows full access without a password as ${some(names)}`, CLOSE_USER);
});

/** Returns the enabled `nopass` users that have `~*` and `+@all`, even if some commands are then excluded. */
function openUsersOf({ users }: ServerReport): string[] {
  return users.flatMap((line) => {
    const [, name = '', ...rules] = line.split(' ');
    const isOpen = rules.includes('on') && rules.includes('nopass') && line.split(/[()]/).some(allowsAll);
    return isOpen ? [name] : [];
  });
}

/** Returns true if a selector grants all keys and all commands. */
function allowsAll(selector: string): boolean {
  const rules = selector.split(' ');
  return rules.includes('~*') && rules.includes('+@all');
}

/** Returns true if the server binds a non-loopback address. Before Redis 7.0, an empty `bind` means all addresses. */
function bindsRemoteAddress({ settings, info }: ServerReport): boolean {
  const bind = field(settings, 'bind');
  if (bind === '') return settings.has('bind') && Number.parseInt(field(info, 'redis_version'), 10) < 7;
  return bind.split(' ').some((address) => !isLoopback(address.replace(/^-/, '')));
}
