/**
 * Finds the databases that have keys. INFO alone is not enough: a proxy may leave out its keyspace section, or answer
 * with an empty one. There are two separate ways, so that a comparison cannot overlook what a copy has overlooked.
 *
 *   countKeys       INFO, or else SELECT and DBSIZE; for copying
 *   findDatabases   SELECT and SCAN, whatever INFO says; for verifying
 */
import type { Address } from '../parsers/address.js';
import { hasKeyspaceSection, keyCountsOf, parseInfo } from '../parsers/info.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { UserError } from '../system/user-error.js';
import type { Connection } from './connection.js';
import type { Deployment } from './deployment.js';
import { errorOf, isTransient, withoutArguments } from './errors.js';
import { arrayOf } from './reply-decoder.js';

/** The databases that the caller must not miss. It is an error if nothing tells whether one of them has keys. */
export type IsNeeded = (database: number) => boolean;

const DATABASES_PER_ROUND = 16;
const MAX_DATABASES = 65_536;
/** No server has this database. One that accepts the number ignores SELECT, and has a single keyspace. */
const IMPOSSIBLE_DATABASE = 2 ** 31 - 1;

/** Returns the number of keys in each database that has any, in ascending order. It is 1 if DBSIZE is refused. */
export async function countKeys(side: Deployment, isNeeded: IsNeeded | null): Promise<Map<number, number>> {
  const counts = new Map<number, number>();
  const counted = side.primaries.map(async (primary) => {
    const { listed, isReported } = await readKeyspace(side, primary);
    if (listed.size > 0) return listed;
    const sizeOf = ([size, scan]: Reply[]): number => (typeof size === 'number' ? size : Number(mayHaveKeys(scan)));
    const replies = await askEachDatabase(side, primary, [['DBSIZE'], SCAN_ONE], isNeeded, isReported);
    return [...replies].map(([database, own]) => [database, sizeOf(own)] as const);
  });
  for (const [database, keys] of (await Promise.all(counted)).flatMap((one) => [...one]))
    if (keys > 0) counts.set(database, (counts.get(database) ?? 0) + keys);
  return new Map([...counts].sort(([a], [b]) => a - b));
}

/** The total, for progress and messages. It leaves out the databases that cannot be counted. */
export async function totalKeys(side: Deployment): Promise<number> {
  return [...(await countKeys(side, null)).values()].reduce((sum, keys) => sum + keys, 0);
}

/** Returns the needed databases that may have keys. INFO only adds to them, such as one that is denied. */
export async function findDatabases(side: Deployment, isNeeded: IsNeeded): Promise<number[]> {
  const found = side.primaries.map(async (primary) => {
    const { listed, isReported } = await readKeyspace(side, primary);
    const replies = await askEachDatabase(side, primary, [SCAN_ONE], isNeeded, isReported);
    return [...listed.keys(), ...[...replies].flatMap(([database, [scan]]) => (mayHaveKeys(scan) ? [database] : []))];
  });
  return [...new Set((await Promise.all(found)).flat())].filter(isNeeded).sort((a, b) => a - b);
}

const SCAN_ONE = ['SCAN', '0', 'COUNT', '1'];

/** Only a finished scan without a key proves that a database is empty. */
function mayHaveKeys(scan: Reply | undefined): boolean {
  const [cursor, keys] = arrayOf(scan);
  return String(cursor) !== '0' || arrayOf(keys).length > 0;
}

async function readKeyspace(
  side: Deployment,
  primary: Address,
): Promise<{ listed: Map<number, number>; isReported: boolean }> {
  const reply = await ask(await side.link(primary), ['INFO', 'keyspace']);
  const text = Buffer.isBuffer(reply) ? reply.toString() : '';
  return { listed: keyCountsOf(parseInfo(text)), isReported: hasKeyspaceSection(text) };
}

/** Returns the replies in each needed database. `isReported` means that INFO answers for those that are denied. */
async function askEachDatabase(
  side: Deployment,
  primary: Address,
  commands: readonly (readonly string[])[],
  isNeeded: IsNeeded | null,
  isReported: boolean,
): Promise<Map<number, Reply[]>> {
  const link = await side.connect(primary);
  const askAll = (): Promise<Reply[]> => Promise.all(commands.map((args) => ask(link, args)));
  const replies = new Map<number, Reply[]>();
  try {
    const [first, impossible] = await Promise.all([askAll(), ask(link, ['SELECT', String(IMPOSSIBLE_DATABASE)])]);
    if (isNeeded?.(0) !== false) replies.set(0, first);
    if (!(impossible instanceof ReplyError)) return replies;
    for (const databases of roundsOf(isNeeded)) {
      const selections = await Promise.all(databases.map((database) => ask(link, ['SELECT', String(database)])));
      const usable = databases.filter((_, i) => !(selections[i] instanceof ReplyError));
      await Promise.all(
        usable.map(async (database) => {
          const [, own] = await Promise.all([ask(link, ['SELECT', String(database)]), askAll()]);
          replies.set(database, own);
        }),
      );
      const denial = selections.find((reply) => reply instanceof ReplyError && reply.code === 'NOPERM');
      if (denial instanceof ReplyError && isNeeded !== null && !isReported)
        throw new UserError(
          `Cannot tell which databases of ${link.name} have keys: INFO has no keyspace section, and SELECT is ` +
            `denied (${withoutArguments(denial)}). Allow SELECT, or name the databases with --db.`,
        );
      if (usable.length < databases.length) break;
    }
    return replies;
  } finally {
    link.close();
  }
}

function* roundsOf(isNeeded: IsNeeded | null): Generator<number[]> {
  const round: number[] = [];
  for (let database = 1; database < MAX_DATABASES; database++)
    if (isNeeded?.(database) !== false && round.push(database) === DATABASES_PER_ROUND) yield round.splice(0);
  yield round;
}

async function ask(link: Connection, args: readonly string[]): Promise<Reply> {
  const reply = await link.ask(...args);
  if (reply instanceof ReplyError && isTransient(reply)) throw errorOf(`${link.name} refused ${args[0]}`, reply);
  return reply;
}
