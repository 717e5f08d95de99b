/**
 * Checks that keys fit into their target. A full target would refuse all writes, or, with an eviction policy, accept
 * every key and delete others.
 */
import { count, type Fields, field, fieldOf, parsePairs } from '../parsers/info.js';
import { slotOf } from '../copy/key-reader.js';
import { counted } from '../system/user-error.js';
import { Refusal } from './errors.js';
import { chunksOf } from './groups.js';
import { askForKeys, infoOf, sendBatch } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { countInDatabase, countKeys, inEachDatabase, scan } from './slot-counts.js';
import type { ReachableNode } from './survey.js';

/** The share of `maxmemory` that stays free for buffers, for growing tables and for the clients' own writes. */
const RESERVE = { share: 0.05, maxBytes: 64 << 20 };
/** The keys of a larger slot are found with SCAN, because one reply with all of them would fill the source. */
const LISTED_KEYS = 5000;
/** What MEMORY USAGE omits: the padding of a key's entry, its entry in the table of expiry times, and all buckets. */
const OMITTED_BYTES = { key: 16, expiry: 32, bucket: 8 };
/** The `maxmemory` that an error suggests has this many times the room needed, because that is an estimate. */
const MARGIN = 1.25;
export const MIB = 1 << 20;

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
  return sizes.map((size) => (typeof size === 'object' && size ? averageOf(node) : Number(size)) + OMITTED_BYTES.key);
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
  const needed = typeof load === 'number' ? load : await bytesFor(to, load, evicted > 0 ? 0 : free);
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

/** Returns the memory that a target needs for its transfers. Any upper bound will do that is at most `enough`. */
async function bytesFor(to: ReachableNode, all: readonly Transfer<ReachableNode>[], enough: number): Promise<number> {
  let [bytes, keys, expiries] = [0, 0, 0];
  for (const transfer of all.filter((one) => one.to === to)) {
    const moving = [...(await countKeys(transfer.from, transfer.slots)).values()].reduce((sum, one) => sum + one, 0);
    bytes += await bytesOf(transfer, enough - bytes);
    keys += moving;
    expiries += Math.min(moving, await totalOf(transfer.from, 'expires'));
  }
  const tables = tableGrowthOf(await totalOf(to, 'keys'), keys) + tableGrowthOf(await totalOf(to, 'expires'), expiries);
  return bytes + expiries * OMITTED_BYTES.expiry + tables;
}

async function totalOf(node: ReachableNode, name: 'keys' | 'expires'): Promise<number> {
  return [...(await infoOf(node, 'keyspace')).values()].reduce((sum, one) => sum + count(parsePairs(one), name), 0);
}

/** A full hash table doubles, and also keeps its former buckets until it has been rehashed. */
function tableGrowthOf(present: number, added: number): number {
  const bucketsFor = (entries: number): number => 2 ** Math.ceil(Math.log2(entries));
  const [before, after] = [bucketsFor(present), bucketsFor(present + added)];
  return after > before ? (after + after / 2 - before) * OMITTED_BYTES.bucket : 0;
}

/** Returns the memory of the keys in the slots, without the tables. */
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
