/** What a node needs besides keys in order to serve slots: the cluster's ACL users, function libraries and indexes. */
import { fieldOf, parseInfo } from '../parsers/info.js';
import { ReplyError } from '../resp/reply-reader.js';
import { withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { firstFew } from '../system/user-error.js';
import { ChangeError, Refusal } from './errors.js';
import { ask, type CommandTarget, missingAfter, type Server } from './operations.js';
import type { Operator } from './operator.js';
import { copyUsers, describeUserGap, type Users, userGaps, usersOf } from './users.js';

/** sextet and Valkey pass index definitions on by themselves, within seconds. */
const INDEX_WAIT_MS = 10_000;

export interface Standing {
  /** True if clients do not use the node yet. Operators may restrict a node that is in use on purpose. */
  readonly isNew: boolean;
  /** A replica gets the libraries of its primary. */
  readonly isReplica?: boolean;
}

/**
 * Throws if clients of the sources would fail on a node, or run other functions there. Changes nothing, and returns the
 * step that copies what the node lacks.
 */
export async function checkDefinitions(
  operator: Operator,
  sources: readonly Server[],
  to: Server,
  { isNew, isReplica = false }: Standing,
): Promise<() => Promise<void>> {
  const [users, providers] = await Promise.all([
    usersToCopy(operator, sources, to, isNew),
    isReplica ? [] : libraryProviders(operator, sources, to),
  ]);
  return async () => {
    await copyUsers(users, to);
    if (users.size > 0)
      operator.progress.note(`Copied these ACL users to ${to.member.name}: ${[...users.keys()].join(', ')}`);
    for (const from of providers)
      await copyLibraries(from, to, (failure) => {
        throw new ChangeError('error-reply', failure);
      });
  };
}

async function usersToCopy(operator: Operator, sources: readonly Server[], to: Server, isNew: boolean): Promise<Users> {
  const [present, ...lists] = await Promise.all([to, ...sources].map(usersOf));
  const blind = [to, ...sources].find((_, i) => [present, ...lists][i] === null);
  if (blind) operator.progress.note(`ACL users are not compared, because ${blind.member.name} refuses ACL LIST.`);
  const copies = new Map<string, readonly string[]>();
  for (const [i, from] of sources.entries()) {
    const wanted = lists[i];
    if (!wanted || !present) continue;
    const gaps = userGaps(wanted, present, [from.info, to.info].map(parseInfo)).filter(
      ({ what }) => isNew || what === 'missing' || what === 'login',
    );
    const refused = gaps.filter(({ what }) => !operator.hasLaunched?.(to) || !(isNew || what === 'missing'));
    if (refused.length > 0)
      throw new Refusal(
        `Clients of ${from.member.name} would fail on ${to.member.name}:\n` +
          `${firstFew(refused.map((gap) => `it ${describeUserGap(gap)}`))}\n` +
          `Give ${to.member.name} the rules that ACL LIST shows on ${from.member.name}, with ACL SETUSER or in its configuration`,
      );
    for (const { user } of gaps) copies.set(user, wanted.get(user) ?? []);
  }
  return copies;
}

/** Takes the INFO of two servers. */
export function isSameVersion(a: string, b: string): boolean {
  return ['redis_version', 'valkey_version', 'sextet_version'].every((name) => fieldOf(a, name) === fieldOf(b, name));
}

/** Returns the sources that have a library which the node lacks. */
async function libraryProviders({ progress }: Operator, sources: readonly Server[], to: Server): Promise<Server[]> {
  const [present, ...lists] = await Promise.all([to, ...sources].map(librariesOf));
  return sources.filter((from, i) => {
    const wanted = lists[i];
    // Functions exist since Redis 7.
    if (!wanted && Number.parseInt(fieldOf(from.info, 'redis_version'), 10) >= 7)
      progress.note(`No functions are copied, because ${from.member.name} refuses FUNCTION LIST.`);
    const different = [...(wanted ?? [])].filter(([name, code]) => present?.get(name)?.equals(code) === false);
    if (different.length > 0)
      throw new Refusal(
        `These function libraries have different code on ${from.member.name} and ${to.member.name}: ` +
          `${different.map(([name]) => name).join(', ')}\nLoad the right code on every primary with ` +
          `FUNCTION LOAD REPLACE, or remove the library from ${to.member.name} with FUNCTION DELETE`,
      );
    return [...(wanted?.keys() ?? [])].some((name) => !present?.has(name));
  });
}

/** Returns the source of each function library by its name, or null if the server refuses FUNCTION LIST. */
export async function librariesOf(node: CommandTarget): Promise<Map<string, Buffer> | null> {
  const reply = await ask(node, 'FUNCTION', 'LIST', 'WITHCODE');
  if (reply instanceof ReplyError) return null;
  const libraries = arrayOf(reply).map(arrayOf);
  return new Map(libraries.map((fields) => [String(fields[1]), fields.at(-1) as Buffer]));
}

/**
 * Functions do not move with slots. A library that the node already has is never replaced. Returns false if the source
 * does not list its libraries.
 */
export async function copyLibraries(
  from: CommandTarget,
  to: CommandTarget,
  onFailure: (text: string) => void,
): Promise<boolean> {
  const [libraries, present] = await Promise.all([librariesOf(from), librariesOf(to)]);
  for (const [name, code] of libraries ?? []) {
    if (present?.has(name)) continue;
    const reply = await ask(to, 'FUNCTION', 'LOAD', code);
    if (reply instanceof ReplyError)
      onFailure(`A function library was not copied to ${to.member.name}: ${withoutArguments(reply)}`);
  }
  return libraries !== null;
}

/** Waits until a node has the indexes of another, and names those that do not arrive. */
export async function awaitIndexes({ progress }: Operator, from: CommandTarget, to: CommandTarget): Promise<void> {
  const [command] = arrayOf(await ask(from, 'COMMAND', 'INFO', 'FT._LIST'));
  if (!Array.isArray(command)) return;
  const namesOn = async (node: CommandTarget): Promise<string[]> => arrayOf(await ask(node, 'FT._LIST')).map(String);
  const missing = await missingAfter(INDEX_WAIT_MS, to, async () => {
    const [wanted, present] = await Promise.all([namesOn(from), namesOn(to)]);
    return wanted.filter((name) => !present.includes(name));
  });
  if (missing.length > 0)
    progress.note(`${to.member.name} lacks these indexes. Create them there with FT.CREATE: ${missing.join(', ')}`);
}
