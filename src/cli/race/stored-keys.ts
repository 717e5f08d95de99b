/** Lists the keys of every database with their sizes. */
import { keyCountsOf, parseInfo } from '../../client/info.js';
import { bytesOf, type CommandRunner, executeAll, listOf } from '../../embed/connection.js';
import { LENGTH_COMMANDS } from '../../embed/explore/length-commands.js';
import type { Stored } from '../../embed/explore/pairs/stores.js';

const COMPARED_ELEMENTS = 100;
/** A rate limiter starts a new key whenever its window ends, which may be in the middle of a run. */
const TIME_WINDOW = /(?<![a-z\d-])\d{7,}(?![a-z\d-])|-\d{7,10}$|(?<![a-f\d])([01]\d|2[0-3]):[0-5]\d(?![a-f\d])/i;
/** What Bull and BullMQ keep here depends on when a worker was idle. The key `id` identifies such a queue. */
const QUEUE_BOOKKEEPING = /:(events|marker|meta|stalled|stalled-check|pc)$/;

export async function storedKeys(runner: CommandRunner): Promise<Stored[]> {
  const databases: Stored[][] = [];
  for (const index of keyCountsOf(parseInfo(bytesOf(await runner.execute(['INFO', 'keyspace'])))).keys()) {
    await runner.execute(['SELECT', index]);
    const keys = listOf(await runner.execute(['KEYS', '*'])) as readonly Buffer[];
    databases.push(await Promise.all(keys.map((key) => describe(runner, key))));
  }
  const all = databases.flat();
  const names = new Set(all.map(({ name }) => name));
  return all
    .filter(({ name, type, hasTtl }) => type !== 'none' && !(hasTtl && TIME_WINDOW.test(name)))
    .filter(({ name }) => !(QUEUE_BOOKKEEPING.test(name) && names.has(name.replace(QUEUE_BOOKKEEPING, ':id'))));
}

async function describe(runner: CommandRunner, key: Buffer): Promise<Stored> {
  const [type, ttl] = await executeAll(runner, [
    ['TYPE', key],
    ['PTTL', key],
  ]);
  const command = LENGTH_COMMANDS[bytesOf(type)];
  const size = command === undefined ? null : Number(await runner.execute([command, key]));
  const stored = { name: String(key), type: bytesOf(type), size, hasTtl: Number(ttl) !== -1 };
  if (stored.type !== 'list' || stored.hasTtl) return stored;
  return { ...stored, elements: listOf(await runner.execute(['LRANGE', key, 0, COMPARED_ELEMENTS - 1])).map(String) };
}
