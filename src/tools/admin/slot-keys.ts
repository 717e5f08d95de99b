/** Counts the keys of slots and moves them with MIGRATE, in every database: a Valkey cluster can have several. */
import { quote } from '../../base/quoting.js';
import { hasKeyspaceSection, keyCountsOf, parseInfo } from '../../client/info.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { keySlot } from '../../slots/key-slot.js';
import { type MigrationPlan, migrateCommand } from '../../slots/slot-migration.js';
import type { Credentials } from '../net/connection.js';
import { withoutArguments } from '../net/errors.js';
import { firstFew, UserError } from '../user-error.js';
import { ask, type CommandTarget, Refusal, send, sendBatch } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { type ReachableNode, SILENCE_MS } from './survey.js';

export interface MigrateOptions {
  /** The maximum number of keys in one MIGRATE. */
  readonly batchSize: number;
  readonly timeoutMs: number;
  /** Overwrites a key that has another value on the target. */
  readonly replaces: boolean;
}

export const DEFAULT_MIGRATE: MigrateOptions = { batchSize: 100, timeoutMs: 60_000, replaces: false };

const MAX_COUNTED_SLOTS = 64;
const SCAN_COUNT = 1000;

export interface KeyMove extends Transfer<ReachableNode>, MigrateOptions {
  readonly credentials: Credentials;
  /** True if clients already use the target's copy of a key that both nodes have. */
  readonly isTargetServing?: boolean;
}

/** The number of keys by slot. A slot without keys has no entry. */
export type KeyCounts = ReadonlyMap<number, number>;

/** `work` gets the number of keys in the database, or Infinity if INFO does not say. */
async function inEachDatabase(
  node: CommandTarget,
  work: (database: number, size: number) => Promise<void>,
): Promise<void> {
  const info = String(await send(node, 'INFO', 'keyspace'));
  const sizes = keyCountsOf(parseInfo(info));
  for (const database of new Set([0, ...sizes.keys()])) {
    const size = hasKeyspaceSection(info) ? (sizes.get(database) ?? 0) : Number.POSITIVE_INFINITY;
    await inDatabase(node, database, () => work(database, size));
  }
}

async function inDatabase<T>(node: CommandTarget, database: number, work: () => Promise<T>): Promise<T> {
  if (database === 0) return work();
  await send(node, 'SELECT', database);
  return work().finally(() => send(node, 'SELECT', 0));
}

export async function countKeys(node: CommandTarget, slots: readonly number[]): Promise<KeyCounts> {
  const counts = new Map<number, number>();
  await inEachDatabase(node, async (_, size) => {
    for (const [slot, keys] of await countInDatabase(node, slots, size))
      counts.set(slot, (counts.get(slot) ?? 0) + keys);
  });
  return counts;
}

/** A database with fewer keys than there are slots to count is quicker to scan. */
async function countInDatabase(node: CommandTarget, slots: readonly number[], size: number): Promise<KeyCounts> {
  const scanned = slots.length > MAX_COUNTED_SLOTS && size < slots.length ? await scanSlots(node) : null;
  if (scanned) return new Map(slots.filter((slot) => scanned.has(slot)).map((slot) => [slot, scanned.get(slot) ?? 0]));
  const commands = slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]);
  const counts = await sendBatch(node, commands);
  return new Map(slots.flatMap((slot, i) => (counts[i] === 0 ? [] : [[slot, Number(counts[i])]])));
}

/** Returns null if the server refuses SCAN. */
async function scanSlots(node: CommandTarget): Promise<KeyCounts | null> {
  const [counts, seen] = [new Map<number, number>(), new Set<string>()];
  let cursor = '0';
  do {
    const reply = await ask(node, 'SCAN', cursor, 'COUNT', SCAN_COUNT);
    if (!Array.isArray(reply)) return null;
    cursor = String(reply[0]);
    for (const key of reply[1] as Buffer[]) {
      const slot = keySlot(key, 0, key.length);
      if (seen.size < seen.add(key.toString('latin1')).size) counts.set(slot, (counts.get(slot) ?? 0) + 1);
    }
  } while (cursor !== '0');
  return counts;
}

/** Moves the keys that the source has in the slots, which must be open on it, one slot after the other. */
export async function moveKeys(move: KeyMove): Promise<KeyCounts> {
  const { from, batchSize } = move;
  const counts = new Map<number, number>();
  const listing = (slot: number): (string | number)[] => ['CLUSTER', 'GETKEYSINSLOT', slot, batchSize];
  // The source reports a silent target itself, at MIGRATE's timeout.
  from.connection.limitSilence(SILENCE_MS + move.timeoutMs);
  await inEachDatabase(from, async (database, size) => {
    const slots = size < move.slots.length ? [...(await countInDatabase(from, move.slots, size)).keys()] : move.slots;
    const lists = await sendBatch(from, slots.map(listing));
    for (const [i, slot] of slots.entries()) {
      for (let keys = lists[i] as Buffer[]; keys.length > 0; ) {
        const isLast = (await moveBatch(move, database, keys)) && keys.length < batchSize;
        counts.set(slot, (counts.get(slot) ?? 0) + keys.length);
        keys = isLast ? [] : ((await send(from, ...listing(slot))) as Buffer[]);
      }
    }
  }).finally(() => from.connection.limitSilence(SILENCE_MS));
  return counts;
}

function planOf({ from, to, credentials: { user, password }, ...rest }: KeyMove): MigrationPlan {
  const auth = password === null ? [] : user === null ? ['AUTH', password] : ['AUTH2', user, password];
  return {
    ...rest,
    sourceId: from.id,
    targetId: to.id,
    target: { host: to.line.host || to.host, port: to.line.port },
    auth,
  };
}

/** Returns false if the source may still have some of the keys. */
export async function moveBatch(move: KeyMove, database: number, keys: readonly Buffer[]): Promise<boolean> {
  const { from, to } = move;
  const reply = await ask(from, ...migrateCommand(planOf(move), keys, { database, replace: move.replaces }));
  if (!(reply instanceof ReplyError)) return true;
  if (!reply.text.includes('BUSYKEY'))
    throw new UserError(`${from.member.name} refused MIGRATE to ${to.member.name}: ${withoutArguments(reply)}`);
  // A MIGRATE that has timed out leaves equal copies. Of two different values, either may be the one that counts.
  const different: Buffer[] = [];
  for (const key of keys) {
    const copies = await inDatabase(to, database, () => compareCopies([from, to], key));
    if (copies === 'different') different.push(key);
    if (copies !== 'equal') continue;
    if (move.isTargetServing) await sendAsking(from, 'DEL', key);
    else await send(from, ...migrateCommand(planOf(move), [key], { database, replace: true }));
  }
  if (different.length === 0) return false;
  throw new Refusal(
    `These keys have different values on ${from.member.name} and ${to.member.name}, so their slot stays open:\n` +
      `${firstFew(different.map(quote))}\nDelete the wrong copies with ASKING and DEL and try again, or keep ` +
      `the values of ${from.member.name} with "sextet cli --cluster fix ${to.host}:${to.member.port} --cluster-replace"`,
  );
}

async function compareCopies(nodes: readonly CommandTarget[], key: Buffer): Promise<'single' | 'equal' | 'different'> {
  const dump = async (node: CommandTarget): Promise<Reply> => {
    const [, reply] = await Promise.all([send(node, 'ASKING'), ask(node, 'DUMP', key)]);
    if (!(reply instanceof ReplyError) || reply.code === 'ASK') return reply;
    throw new UserError(`${node.member.name} refused DUMP: ${withoutArguments(reply)}`);
  };
  const [a, b] = await Promise.all(nodes.map(dump));
  if (!Buffer.isBuffer(a) || !Buffer.isBuffer(b)) return 'single';
  if (a.equals(b)) return 'equal';
  // Equal hash tables can be dumped in different orders. The digest ignores the order, but DEBUG is often disabled.
  const digests = await Promise.all(nodes.map((node) => ask(node, 'DEBUG', 'DIGEST-VALUE', key)));
  const isHashTable = /^(hash|set)$/.test(String(await sendAsking(nodes[1] as CommandTarget, 'TYPE', key)));
  return isHashTable && digests.every(Array.isArray) && String(digests[0]) === String(digests[1])
    ? 'equal'
    : 'different';
}

async function sendAsking(node: CommandTarget, name: string, key: Buffer): Promise<Reply> {
  return (await Promise.all([send(node, 'ASKING'), send(node, name, key)]))[1];
}
