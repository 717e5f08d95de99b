/** ACL users are not replicated, and do not move with slots. Clients log in to each node with the same credentials. */
import { type Comparison, rulesCover } from '../acl/rule-cover.js';
import { ALL_MODULE_NAMES } from '../base/modules.js';
import { PROFILES } from '../base/profiles.js';
import { field, type Fields } from '../parsers/info.js';
import { commandsOf } from '../commands/table.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { groupsWith } from '../modules/groups.js';
import { ReplyError } from '../resp/reply-reader.js';
import { arrayOf } from '../client/reply-decoder.js';
import { ask, type CommandTarget, send } from './operations.js';

/** The rules of each user, as the words of ACL LIST. */
export type Users = ReadonlyMap<string, readonly string[]>;

export interface UserGap {
  readonly user: string;
  readonly what: 'missing' | 'login' | 'password' | 'permissions';
}

/** Parses the lines of ACL LIST. */
export function parseUsers(lines: readonly string[]): Users {
  return new Map(lines.map((line) => line.split(' ')).map(([, name = '', ...rules]) => [name, rules]));
}

/** Returns null if the node refuses ACL LIST. The strings have one character per byte. */
export async function usersOf(node: CommandTarget): Promise<Users | null> {
  const reply = await ask(node, 'ACL', 'LIST');
  return reply instanceof ReplyError
    ? null
    : parseUsers(arrayOf(reply).map((line) => (line as Buffer).toString('latin1')));
}

/** Returns the enabled users of `wanted` whose clients would fail under `present`. Takes the INFO of both servers. */
export function userGaps(wanted: Users, present: Users, infos: readonly Fields[]): UserGap[] {
  return [...wanted].flatMap(([user, rules]): UserGap[] => {
    const own = present.get(user);
    const logins = rules.filter((rule) => rule === 'nopass' || rule.startsWith('#'));
    if (!rules.includes('on') || logins.length === 0) return [];
    if (own === undefined) return [{ user, what: 'missing' }];
    if (!own.includes('on') || !(own.includes('nopass') || logins.every((rule) => own.includes(rule))))
      return [{ user, what: 'login' }];
    // Such a node also rejects AUTH without a user name.
    if (user === 'default' && own.includes('nopass') && !rules.includes('nopass')) return [{ user, what: 'password' }];
    const isCovered = own.join(' ') === rules.join(' ') || rulesCover(own, rules, comparisonFor(infos));
    return isCovered ? [] : [{ user, what: 'permissions' }];
  });
}

/**
 * Up to Redis 7.0, ACL LIST derives the rules from the server's own commands, so they say nothing about other commands.
 * No table here has those of Redis 6.
 */
function comparisonFor(infos: readonly Fields[]): Comparison {
  const versions = infos.map((info) => Number.parseFloat(field(info, 'redis_version')));
  const profiles = infos.map((info, i) =>
    info.has('valkey_version') ? 'valkey-9' : versions[i]! > 7 ? 'redis-8' : 'redis-7.0',
  );
  const profile = PROFILES[profiles.includes('redis-7.0') ? 'redis-7.0' : profiles[0]!];
  return {
    commands: commandsOf(groupsWith(BUILTIN_MODULES), profile, ALL_MODULE_NAMES),
    isShared: (command) => profiles.every((name) => command.profiles.includes(name)),
    skipsCommandRules: Math.min(...versions) < 7 && new Set(versions).size > 1,
  };
}

export function describeUserGap({ user, what }: UserGap): string {
  const name = JSON.stringify(Buffer.from(user, 'latin1').toString());
  if (what === 'missing') return `lacks the ACL user ${name}`;
  if (what === 'password') return `has no password for the ACL user ${name}`;
  return what === 'login' ? `rejects a login of the ACL user ${name}` : `gives the ACL user ${name} fewer permissions`;
}

export async function copyUsers(users: Users, to: CommandTarget): Promise<void> {
  for (const [name, rules] of users) {
    const words = [name, 'reset', ...rules];
    await send(to, 'ACL', 'SETUSER', ...words.map((word) => Buffer.from(word, 'latin1')));
  }
  // A node without an ACL file refuses this.
  if (users.size > 0) await ask(to, 'ACL', 'SAVE');
}
