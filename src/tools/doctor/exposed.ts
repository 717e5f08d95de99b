/**
 * Finds servers that are open to whoever reaches them: `default` has no password and other machines are listened to, or
 * another user has none.
 *
 * Protected mode turns other machines away while `default` has no password. It does not look at other users.
 */
import { forEach, type Rule, some, wrong } from './finding.js';
import { field, isLoopback, type Patient } from './patient.js';

const SET_PASSWORD =
  'CONFIG SET requirepass and masterauth to the same password on all of them, or bind to 127.0.0.1 alone; then ' +
  'CONFIG REWRITE';
const CLOSE_USER = 'ACL SETUSER <name> resetpass ><a password>, then ACL SAVE or CONFIG REWRITE';

/** Warns of a server that other machines may use without a password. */
export const openToOthers: Rule = forEach((patient) => {
  const isProtected = field(patient.settings, 'protected-mode') !== 'no' || !hearsOthers(patient);
  if (isProtected || !openUsersOf(patient).includes('default')) return null;
  return wrong('listens to other machines and asks for no password: they may read and change everything', SET_PASSWORD);
});

/** Warns of users beside `default` as whom anybody may do everything. */
export const usersWithoutPassword: Rule = forEach((patient) => {
  const names = openUsersOf(patient).filter((name) => name !== 'default');
  if (names.length === 0) return null;
  return wrong(`lets anybody in as ${some(names)}, without a password and with all rights`, CLOSE_USER);
});

/** The users that need no password and may use all keys, and all commands but for a few. */
function openUsersOf({ users }: Patient): string[] {
  return users.flatMap((line) => {
    const [, name = '', ...rules] = line.split(' ');
    const isOpen = rules.includes('on') && rules.includes('nopass') && line.split(/[()]/).some(allowsAll);
    return isOpen ? [name] : [];
  });
}

/** Tells whether the rules of one selector allow everything. */
function allowsAll(selector: string): boolean {
  const rules = selector.split(' ');
  return rules.includes('~*') && rules.includes('+@all');
}

/** An empty `bind` means all addresses before 7.0, and none since. */
function hearsOthers({ settings, info }: Patient): boolean {
  const bind = field(settings, 'bind');
  if (bind === '') return settings.has('bind') && Number.parseInt(field(info, 'redis_version'), 10) < 7;
  return bind.split(' ').some((address) => !isLoopback(address.replace(/^-/, '')));
}
