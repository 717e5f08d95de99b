/** Moves the keys of open slots with MIGRATE. */
import type { Address } from '../parsers/address.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { migrateCommand } from '../slots/slot-migration.js';
import { UserError } from '../system/user-error.js';
import { addressOf } from './addresses.js';
import { compareCopies, conflictOf } from './conflicts.js';
import { ChangeError } from './errors.js';
import { chunksOf } from './groups.js';
import { ask, replicasOf, replyFailure, send, sendBatch } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { hasMemoryLimit, sizesOf } from './room.js';
import { countInDatabase, inDatabase, inEachDatabase, type KeyCounts, MAX_COUNTED_SLOTS } from './slot-counts.js';
import { type ReachableNode, SILENCE_MS, type Survey } from './survey.js';
import { UnconfirmedKeys } from './unconfirmed.js';

export interface MigrateOptions {
  /** The maximum number of keys in one MIGRATE. */
  readonly batchSize: number;
  readonly timeoutMs: number;
  /** Overwrites a key that has another value on the target. */
  readonly replaces: boolean;
}

export const DEFAULT_MIGRATE: MigrateOptions = { batchSize: 100, timeoutMs: 60_000, replaces: false };

/** A large slot is listed this many batches at a time. */
const BATCHES_PER_LISTING = 10;
/** Both nodes hold a batch in their buffers, which count towards `maxmemory`. A larger key moves alone. */
const BATCH_BYTES = { unlimited: 1 << 20, withMaxmemory: 256 << 10 };

interface SizedKey {
  readonly key: Buffer;
  readonly bytes: number;
}

export interface KeyMove extends Transfer<ReachableNode>, MigrateOptions {
  /** Where the source reaches the target, and the arguments with which it logs in there. */
  readonly target: Address;
  readonly auth: readonly string[];
  readonly batchBytes: number;
  /** The reachable replicas of the source. */
  readonly replicas: readonly ReachableNode[];
  /** Null if the target has no replica to wait for. */
  readonly unconfirmed: UnconfirmedKeys | null;
  /** True if clients already use the target's copy of a key that both nodes have. */
  readonly isTargetServing?: boolean;
  /** Throws unless the target can take that many bytes. */
  requireRoom?(bytes: number): Promise<void> | undefined;
}

/** The target has refused keys, because it has reached `maxmemory`. */
export class TargetFull extends ChangeError {}

/** Throws if the source would send the keys to another server, or a replica of the target does not keep up. */
export async function keyMoveOf(
  survey: Survey,
  transfer: Transfer<ReachableNode>,
  options = DEFAULT_MIGRATE,
): Promise<KeyMove> {
  const { from, to } = transfer;
  const { user, password } = survey.credentials;
  const bytes = BATCH_BYTES[[from, to].some(hasMemoryLimit) ? 'withMaxmemory' : 'unlimited'];
  const login = password === null ? [] : user === null ? ['AUTH', password] : ['AUTH2', user, password];
  return {
    ...options,
    ...transfer,
    target: await addressOf(to, from, survey.credentials),
    auth: to.connection.needsNoLogin ? [] : login,
    batchBytes: bytes >> (survey.disconnections ?? 0),
    replicas: replicasOf(survey, from),
    unconfirmed: await UnconfirmedKeys.of(survey, transfer),
  };
}

/**
 * Moves the keys that the source has in the slots, which must be open on it, one slot after the other. When it returns,
 * the replicas of the target have them too.
 */
export async function moveKeys(move: KeyMove): Promise<KeyCounts> {
  const { from, batchSize } = move;
  const counts = new Map<number, number>();
  const conflicts: Buffer[] = [];
  const moveDatabase = async (database: number, size: number): Promise<void> => {
    const slots = size < move.slots.length ? [...(await countInDatabase(from, move.slots, size)).keys()] : move.slots;
    const lists = await listKeys(move, slots, batchSize);
    for (const [i, slot] of slots.entries()) {
      const listed = lists[i] ?? [];
      if (listed.length === 0) continue;
      const { moved, different } = await moveSlot(move, database, slot, listed);
      counts.set(slot, (counts.get(slot) ?? 0) + moved);
      for (const key of different) conflicts.push(key);
    }
  };
  // The source reports a silent target itself, at MIGRATE's timeout.
  from.connection.limitSilence(SILENCE_MS + move.timeoutMs);
  const failure = await inEachDatabase(from, moveDatabase, move.slots.length <= MAX_COUNTED_SLOTS).then(
    () => null,
    (error) => (error instanceof UserError ? error : Promise.reject(error)),
  );
  from.connection.limitSilence(SILENCE_MS);
  await move.unconfirmed?.settle(failure);
  if (failure !== null) throw failure;
  if (conflicts.length > 0) throw conflictOf(move, conflicts);
  return counts;
}

/** Moves some keys of database 0. */
export async function moveListedKeys(move: KeyMove, keys: readonly Buffer[]): Promise<void> {
  const different = await moveBatch(move, 0, keys);
  if (different?.length) throw conflictOf(move, different);
}

async function listKeys(move: KeyMove, slots: readonly number[], limit: number): Promise<SizedKey[][]> {
  const listings = slots.map((slot) => ['CLUSTER', 'GETKEYSINSLOT', slot, limit]);
  const lists = (await sendBatch(move.from, listings)) as Buffer[][];
  const sizes = await sizesOf(move.from, lists.flat(), move.isTargetServing);
  let at = 0;
  return lists.map((keys) => keys.map((key) => ({ key, bytes: sizes[at++] ?? 0 })));
}

/** Moves all keys of a slot in one database, except those with a different value on the target. */
async function moveSlot(
  move: KeyMove,
  database: number,
  slot: number,
  listed: readonly SizedKey[],
): Promise<{ moved: number; different: Buffer[] }> {
  const { batchSize, batchBytes } = move;
  const different = new Map<string, Buffer>();
  let moved = 0;
  for (let [keys, limit] = [listed, batchSize]; ; ) {
    const movable = different.size === 0 ? keys : keys.filter(({ key }) => !different.has(key.toString('latin1')));
    let isLast = keys.length < limit;
    for (const [i, batch] of chunksOf(movable, ({ bytes }) => bytes, batchBytes, batchSize).entries()) {
      const bytes = batch.reduce((sum, one) => sum + one.bytes, 0);
      // The target may also get a limit during the move of a large slot.
      if (hasMemoryLimit(move.to) || (i === 0 && moved > 0)) await move.requireRoom?.(bytes);
      const left = await moveBatch(
        move,
        database,
        batch.map(({ key }) => key),
      );
      for (const key of left ?? []) different.set(key.toString('latin1'), key);
      moved += batch.length;
      isLast &&= left === null;
    }
    if (isLast || movable.length === 0) return { moved, different: [...different.values()] };
    // The keys that stay are listed again each time.
    limit = BATCHES_PER_LISTING * batchSize + 2 * different.size;
    [keys = []] = await listKeys(move, [slot], limit);
  }
}

/** Returns null if all keys have moved. Otherwise returns those with two different values, and others may be left. */
async function moveBatch(move: KeyMove, database: number, keys: readonly Buffer[]): Promise<Buffer[] | null> {
  const { from, to } = move;
  const reply = await migrate(move, database, keys, move.replaces);
  if (!(reply instanceof ReplyError)) return null;
  if (!reply.text.includes('BUSYKEY')) throw refusalOf(move, reply);
  // A MIGRATE that has timed out leaves equal copies. Of two different values, either may be the one that counts.
  const copies = await inDatabase(to, database, () => Promise.all(keys.map((key) => compareCopies([from, to], key))));
  const equal = keys.filter((_, i) => copies[i] === 'equal');
  if (move.isTargetServing) await Promise.all(equal.flatMap((key) => [send(from, 'ASKING'), send(from, 'DEL', key)]));
  else if (equal.length > 0) {
    const again = await migrate(move, database, equal, true);
    if (again instanceof ReplyError) throw refusalOf(move, again);
  }
  return keys.filter((_, i) => copies[i] === 'different');
}

function migrate(move: KeyMove, database: number, keys: readonly Buffer[], replace: boolean): Promise<Reply> {
  const run = (): Promise<Reply> => ask(move.from, ...migrateCommand(move, keys, { database, replace }));
  return move.unconfirmed?.keep(database, keys, move.isTargetServing ?? false, run) ?? run();
}

function refusalOf({ from, to }: KeyMove, reply: ReplyError): ChangeError {
  const failure = replyFailure(`${from.member.name} refused MIGRATE to ${to.member.name}`, reply);
  return reply.text.includes(': OOM ') ? new TargetFull(failure.code, failure.problem) : failure;
}
