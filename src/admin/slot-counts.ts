/** Counts the keys of slots, in every database: a Valkey cluster can have several. */
import { fieldOf, hasKeyspaceSection, keyCountsOf, parseInfo } from '../parsers/info.js';
import { slotOf } from '../copy/key-reader.js';
import { ask, type CommandTarget, type Server, send, sendBatch } from './operations.js';

export const MAX_COUNTED_SLOTS = 128;
const SCAN_COUNT = 1000;

/** The number of keys by slot. A slot without keys has no entry. */
export type KeyCounts = ReadonlyMap<number, number>;

/**
 * `work` gets the number of keys in the database, or Infinity if that is unknown. With `isQuick`, a node that can have
 * only one database is not asked, which saves a round trip.
 */
export async function inEachDatabase(
  node: Server,
  work: (database: number, size: number) => Promise<void>,
  isQuick = false,
): Promise<void> {
  if (isQuick && fieldOf(node.info, 'valkey_version') === '') return work(0, Number.POSITIVE_INFINITY);
  const info = String(await send(node, 'INFO', 'keyspace'));
  const sizes = keyCountsOf(parseInfo(info));
  for (const database of new Set([0, ...sizes.keys()])) {
    const size = hasKeyspaceSection(info) ? (sizes.get(database) ?? 0) : Number.POSITIVE_INFINITY;
    await inDatabase(node, database, () => work(database, size));
  }
}

export async function inDatabase<T>(node: CommandTarget, database: number, work: () => Promise<T>): Promise<T> {
  if (database === 0) return work();
  await send(node, 'SELECT', database);
  // On a lost connection, the failure of SELECT would hide that of the work.
  return work().finally(() => node.connection.isLost || send(node, 'SELECT', 0));
}

export async function countKeys(node: Server, slots: readonly number[]): Promise<KeyCounts> {
  const counts = new Map<number, number>();
  const add = async (_: number, size: number): Promise<void> => {
    for (const [slot, keys] of await countInDatabase(node, slots, size))
      counts.set(slot, (counts.get(slot) ?? 0) + keys);
  };
  await inEachDatabase(node, add, slots.length <= MAX_COUNTED_SLOTS);
  return counts;
}

/** A database with fewer keys than there are slots to count is quicker to scan. */
export async function countInDatabase(node: CommandTarget, slots: readonly number[], size: number): Promise<KeyCounts> {
  const scanned = slots.length > MAX_COUNTED_SLOTS && size < slots.length ? await scanSlots(node) : null;
  if (scanned) return new Map(slots.filter((slot) => scanned.has(slot)).map((slot) => [slot, scanned.get(slot) ?? 0]));
  const commands = slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]);
  const counts = await sendBatch(node, commands);
  return new Map(slots.flatMap((slot, i) => (counts[i] === 0 ? [] : [[slot, Number(counts[i])]])));
}

/** Returns null if the server refuses SCAN. */
async function scanSlots(node: CommandTarget): Promise<KeyCounts | null> {
  const [counts, seen] = [new Map<number, number>(), new Set<string>()];
  const isComplete = await scan(node, (keys) => {
    for (const key of keys)
      if (seen.size < seen.add(key.toString('latin1')).size)
        counts.set(slotOf(key), (counts.get(slotOf(key)) ?? 0) + 1);
  });
  return isComplete ? counts : null;
}

/** Returns false if the server refuses SCAN. A key may come more than once. */
export async function scan(node: CommandTarget, onKeys: (keys: Buffer[]) => unknown): Promise<boolean> {
  for (let cursor = '0'; ; ) {
    const reply = await ask(node, 'SCAN', cursor, 'COUNT', SCAN_COUNT);
    if (!Array.isArray(reply)) return false;
    await onKeys(reply[1] as Buffer[]);
    if ((cursor = String(reply[0])) === '0') return true;
  }
}
