/** Reads keys from a running deployment with SCAN and DUMP. */
import { parseInfo } from '../parsers/info.js';
import type { StreamPosition } from './core/follow-state.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { keySlot } from '../slots/key-slot.js';
import { type Argument, Batch } from '../client/batch.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, isTransient } from '../client/errors.js';
import { arrayOf, releaseAll, type SpooledReply } from '../client/reply-decoder.js';
import type { Selection } from './job.js';
import type { Progress } from './progress.js';
import { isRedis6 } from '../client/server-format.js';
import { release, Spool } from '../client/spool.js';
import { type Entry, valueOfPayload } from './value.js';

/** The keys per batch. With SPOOL_ABOVE_BYTES, it bounds the memory for the values of one batch to 64 MB. */
export const KEYS_PER_BATCH = 256;

export interface ReadEntry extends Entry {
  /** Where the primary's stream was when the value was read, if the caller asked for it. */
  readonly readAt: StreamPosition | null;
}

export function slotOf(key: Buffer): number {
  return keySlot(key, 0, key.length);
}

/** `primary` is an index in `deployment.primaries`. */
export function ownsKey(deployment: Deployment, primary: number, key: Buffer): boolean {
  return !deployment.isCluster || deployment.ownerOf(slotOf(key)) === deployment.primaries[primary];
}

/** A source that is read with PSYNC need not allow SCAN. */
export async function allowsScan(deployment: Deployment): Promise<boolean> {
  for (const primary of deployment.primaries) {
    const reply = await (await deployment.link(primary)).ask('SCAN', '0', 'COUNT', 1);
    if (reply instanceof ReplyError && !isTransient(reply)) return false;
  }
  return true;
}

/** Yields the keys of a database in batches. As with SCAN, a key may appear twice if the source changes meanwhile. */
export async function* scanKeys(
  deployment: Deployment,
  database: number,
  progress?: Progress,
): AsyncGenerator<Buffer[]> {
  for (const [i, primary] of deployment.primaries.entries()) {
    const link = await deployment.link(primary, database);
    const scan = progress?.shard(i).scan;
    if (scan) Object.assign(scan, { database, keys: 0, expected: Number(await link.ask('DBSIZE')) || 0 });
    let cursor = '0';
    do {
      const [next, found] = arrayOf(await link.call('SCAN', cursor, 'COUNT', KEYS_PER_BATCH));
      const keys = arrayOf(found) as Buffer[];
      for (let at = 0; at < keys.length; at += KEYS_PER_BATCH) yield keys.slice(at, at + KEYS_PER_BATCH);
      cursor = String(next);
      if (scan) Object.assign(scan, { cursor, keys: scan.keys + keys.length });
    } while (cursor !== '0');
  }
}

/** Returns each key with its value and TTL, or null if it does not exist. The caller must call `releaseEntries`. */
export async function readKeys(
  deployment: Deployment,
  database: number,
  keys: readonly Buffer[],
  needsPosition: (key: Buffer) => boolean = () => false,
): Promise<(ReadEntry | null)[]> {
  const isRelative = isRedis6(deployment.format);
  const batch = new Batch(database);
  for (const key of keys) {
    const commands: Argument[][] = [
      ['DUMP', key],
      ...(isRelative ? [['PTTL', key], ['TIME']] : [['PEXPIRETIME', key]]),
    ];
    batch.addTransaction(needsPosition(key) ? [...commands, ['INFO', 'replication']] : commands).endUnit(slotOf(key));
  }
  const results = await deployment.runSpooling(batch);
  try {
    return keys.map((key, i) => entryOf(database, key, results[i] as SpooledReply, isRelative));
  } catch (error) {
    releaseAll(results);
    throw error;
  }
}

function entryOf(database: number, key: Buffer, result: SpooledReply, isRelative: boolean): ReadEntry | null {
  const error = [result, ...arrayOf(result)].find((reply) => reply instanceof ReplyError);
  if (error !== undefined) throw errorOf('Cannot read a key', error);
  const [payload, ttl, ...more] = arrayOf(result);
  if (!(payload instanceof Buffer || payload instanceof Spool)) return null;
  const [seconds = 0, micros = 0] = isRelative ? arrayOf(more.shift()).map(String).map(Number) : [];
  const info = more.length > 0 ? parseInfo(String(more[0])) : null;
  return {
    database,
    key,
    expireAt: ttl === -1 ? null : Number(ttl) + seconds * 1000 + Math.floor(micros / 1000),
    value: valueOfPayload(payload),
    readAt: info && { replid: info.get('master_replid') ?? '', offset: Number(info.get('master_repl_offset')) },
  };
}

export function releaseEntries(entries: readonly (Entry | null)[]): void {
  for (const entry of entries) release(entry?.value.bytes);
}

/** Runs a command with one key, such as EXISTS or TYPE, for each key. */
export async function askEach(
  deployment: Deployment,
  database: number,
  name: string,
  keys: readonly Buffer[],
): Promise<Reply[]> {
  const batch = new Batch(database);
  for (const key of keys) batch.add([name, key]).endUnit(slotOf(key));
  const results = await deployment.run(batch);
  const error = results.find((reply) => reply instanceof ReplyError);
  if (error !== undefined) throw errorOf(`${name} failed`, error);
  return results;
}

/** Returns the keys that the filters on names and types select. `database` is the number in this deployment. */
export async function selectKeys(
  deployment: Deployment,
  database: number,
  all: readonly Buffer[],
  { hasKey, hasType }: Selection,
): Promise<Buffer[]> {
  const keys = all.filter(hasKey);
  if (hasType === null) return keys;
  const types = await askEach(deployment, database, 'TYPE', keys);
  return keys.filter((_, i) => String(types[i]) !== 'none' && hasType(String(types[i])));
}
