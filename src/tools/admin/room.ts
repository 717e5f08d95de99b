/**
 * Checks that keys fit into their target. A full target would refuse all writes, or, with an eviction policy, accept
 * every key and delete others.
 */
import { count, type Fields, field, fieldOf } from '../../client/info.js';
import { slotOf } from '../copy/key-reader.js';
import { counted } from '../user-error.js';
import { Refusal } from './errors.js';
import { chunksOf } from './groups.js';
import { askForKeys, infoOf, sendBatch } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { countInDatabase, inEachDatabase, scan } from './slot-counts.js';
import type { ReachableNode } from './survey.js';

/** The share of `maxmemory` that stays free for buffers, for growing tables and for the clients' own writes. */
const RESERVE = { share: 0.05, maxBytes: 64 << 20 };
/** The keys of a larger slot are found with SCAN, because one reply with all of them would fill the source. */
const LISTED_KEYS = 5000;
/** MEMORY USAGE omits a key's entries in the tables of keys and of expiry times. */
const TABLE_BYTES_PER_KEY = 32;
/** The `maxmemory` that an error suggests has this many times the room needed, because tables grow in steps. */
const MARGIN = 1.25;
const MIB = 1 << 20;

export class NoRoom extends Refusal {}

export function hasMemoryLimit({ info }: ReachableNode): boolean {
  return Number(fieldOf(info, 'maxmemory')) > 0;
}

/**
 * Returns the memory of each key. Without SAMPLES 0, the server would measure only five elements of a collection. If
 * it refuses the command, each key counts as an average one.
 */
export async function sizesOf(node: ReachableNode, keys: readonly Buffer[], isImporting = false): Promise<number[]> {
  const sizes = await askForKeys(node, keys, (key) => ['MEMORY', 'USAGE', key, 'SAMPLES', 0], isImporting);
  return sizes.map((size) => (typeof size === 'object' && size ? averageOf(node) : Number(size)) + TABLE_BYTES_PER_KEY);
}

function averageOf({ usage }: ReachableNode): number {
  return (usage?.memoryBytes ?? 0) / Math.max(usage?.keys ?? 1, 1);
}

/** Takes a server's INFO, and returns how many bytes of keys it can take. That is Infinity without `maxmemory`. */
export function freeBytesOf(info: Fields): number {
  const limit = count(info, 'maxmemory');
  if (limit === 0) return Number.POSITIVE_INFINITY;
  const free = Math.max(limit - Math.min(limit * RESERVE.share, RESERVE.maxBytes) - usedOf(info), 0);
  return Math.max(free - backlogGrowthOf(info), free / 2);
}

function usedOf(info: Fields): number {
  return count(info, 'used_memory') - count(info, 'mem_not_counted_for_evict');
}

/** The replication backlog also counts, and grows with the same keys until it has its size. */
function backlogGrowthOf(info: Fields): number {
  const left = count(info, 'repl_backlog_size') - count(info, 'repl_backlog_histlen');
  return count(info, 'repl_backlog_active') * Math.max(left, 0);
}

/** A number of bytes, or the transfers whose keys the sources still have. */
export type Load = number | readonly Transfer<ReachableNode>[];

/** Throws `NoRoom` if a target cannot take the load, or has evicted a key since the survey. */
export async function requireRoom(to: ReachableNode, load: Load, allowsEviction: boolean): Promise<void> {
  const sections = await Promise.all(['memory', 'replication', 'stats'].map((name) => infoOf(to, name)));
  const info = new Map(sections.flatMap((fields) => [...fields]));
  const [free, evicts] = [freeBytesOf(info), field(info, 'maxmemory_policy') !== 'noeviction'];
  if (!Number.isFinite(free) || (evicts && allowsEviction)) return;
  const evicted = count(info, 'evicted_keys') - Number(fieldOf(to.info, 'evicted_keys'));
  let needed = typeof load === 'number' ? load : 0;
  for (const transfer of typeof load === 'number' ? [] : load.filter((one) => one.to === to))
    needed += await bytesOf(transfer, evicted > 0 ? 0 : free - needed);
  if (needed <= free && evicted <= 0) return;
  const { name } = to.member;
  const enough = usedOf(info) + MARGIN * needed + Math.min(backlogGrowthOf(info), MARGIN * needed);
  const limit = Math.max(enough / (1 - RESERVE.share), count(info, 'maxmemory') + 1);
  throw new NoRoom(
    (evicted > 0 ? `${name} has evicted ${counted(evicted, 'key', 'keys')} during the move.\n` : '') +
      `${name} has room for ${megabytes(free)} below its maxmemory, and the keys that have yet to move there need ` +
      `about ${megabytes(needed)}. Raise maxmemory on ${name} to ${Math.ceil(limit / MIB)}mb, or delete keys`,
    evicts ? 'To let it evict keys instead, pass --allow-eviction' : '',
  );
}

function megabytes(bytes: number): string {
  return `${(bytes / MIB).toFixed(2)} MB`;
}

/** Returns the memory that the keys in the slots need. Any number up to `enough` will do if that is an upper bound. */
async function bytesOf({ from, slots }: Transfer<ReachableNode>, enough: number): Promise<number> {
  const used = count(await infoOf(from, 'memory'), 'used_memory');
  // All of the source fits many times, so this bound leaves room for the other sources too.
  if (used * 16 <= enough) return used;
  let [bytes, largest] = [0, 0];
  const add = async (keys: readonly Buffer[]): Promise<void> => {
    for (const size of await sizesOf(from, keys)) [bytes, largest] = [bytes + size, Math.max(largest, size)];
  };
  await inEachDatabase(from, async (_, size) => {
    const counts = [...(await countInDatabase(from, slots, size))];
    const large = new Map(counts.filter(([, keys]) => keys > LISTED_KEYS));
    const small = counts.filter(([slot]) => !large.has(slot));
    for (const some of chunksOf(small, ([, keys]) => keys, LISTED_KEYS)) {
      const listings = some.map(([slot, keys]) => ['CLUSTER', 'GETKEYSINSLOT', slot, keys]);
      await add((await sendBatch(from, listings)).flat() as Buffer[]);
    }
    if (large.size === 0 || (await scan(from, (keys) => add(keys.filter((key) => large.has(slotOf(key))))))) return;
    for (const keys of large.values()) bytes += keys * averageOf(from);
  });
  // A key that arrives is also in the target's query buffer.
  return bytes + largest;
}
