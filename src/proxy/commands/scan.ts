/**
 * SCAN visits the primaries in turn.
 *
 *   cursor   │ the node's cursor │ tag (22, 17 or 12 bits) │ format (2 bits) │
 *
 * The tag is the index of the primary plus a multiple of the slot map's checksum. A node's cursor means nothing to
 * another node, and keys may have moved to a primary that was already visited. After a failover or a resharding the tag
 * no longer yields a valid index, and the scan starts again. SCAN is allowed to repeat keys.
 *
 * Some clients keep the cursor in a double, so it must stay below 2^53. A node's cursor grows with the number of keys
 * in one slot, and the format is the one with the longest tag that leaves room for it.
 */
import type { ProxyClient } from '../clients/client.js';
import { type Task, waitFor } from '../clients/task.js';
import { array, bulk, bytesOf, countOf, decode, elementsOf, isError, joinLists, textOf } from '../frames.js';
import { integerOf } from './arguments.js';
import { onAnyPrimary, sendToNodes } from './fan-out.js';

/** The size of the tag in formats 1 to 3. No cursor has format 0, so only the end of a scan is 0. */
const TAG_BITS = [22n, 17n, 12n];
const FORMAT_BITS = 2n;
/** An odd number, so that even the shortest tag depends on as many bits of the checksum as it has. */
const SPREAD = 1021;
const DEFAULT_COUNT = 10;
const NOTHING = bytesOf(array([bulk('0'), array([])]));

export interface ScanPosition {
  /** The index of the primary. */
  readonly shard: number;
  /** The cursor on that primary. */
  readonly inner: bigint;
}

const START: ScanPosition = { shard: 0, inner: 0n };

export function encodeCursor({ shard, inner }: ScanPosition, checksum: number): bigint {
  const bits = TAG_BITS.find((size) => inner >> (53n - FORMAT_BITS - size) === 0n) ?? TAG_BITS[TAG_BITS.length - 1];
  const tag = BigInt.asUintN(Number(bits), BigInt(checksum * SPREAD + shard));
  return (((inner << bits) | tag) << FORMAT_BITS) | BigInt(TAG_BITS.indexOf(bits) + 1);
}

/** Returns the start if the cursor was made for another slot map. */
export function decodeCursor(cursor: bigint, checksum: number, shards: number): ScanPosition {
  const bits = TAG_BITS[Number(BigInt.asUintN(Number(FORMAT_BITS), cursor)) - 1];
  if (bits === undefined) return START;
  const shard = Number(BigInt.asUintN(Number(bits), (cursor >> FORMAT_BITS) - BigInt(checksum * SPREAD)));
  return shard < shards ? { shard, inner: cursor >> (FORMAT_BITS + bits) } : START;
}

export function* scan(client: ProxyClient, [name, text, ...options]: readonly string[]): Task {
  const isPlain = /^\d{1,19}$/.test(text);
  // Servers differ in the other spellings that they accept. The proxy has never returned such a cursor.
  const verdict = isPlain ? null : bytesOf(yield* onAnyPrimary(client, [name, text, 'COUNT', '1']));
  if (verdict !== null && isError(verdict)) return verdict;
  const { map, discovery } = client.proxy;
  const wanted = countIn(options);
  const pages: Buffer[] = [];
  let { checksum } = map;
  let { shard, inner } = decodeCursor(isPlain ? BigInt(text) : 0n, checksum, map.primaries.length);
  // A call that finishes a primary goes on to the next, so a small database takes one call, as on one server.
  for (let found = 0; shard < map.primaries.length; ) {
    const node = map.primaries[shard];
    const command = [name, String(inner), ...options];
    const [reply = NOTHING] = yield* sendToNodes(client, [node], { command, isRepeatable: true });
    if (isError(reply)) return reply;
    const [position, keys] = elementsOf(reply);
    inner = BigInt(textOf(decode(position)));
    // SCAN causes no redirect, so only the node's own view shows that it has given away a slot.
    if (inner === 0n) yield* waitFor((done) => discovery.refresh(node.description, done));
    if (map.checksum !== checksum) {
      [checksum, shard, inner] = [map.checksum, 0, 0n];
      continue;
    }
    pages.push(keys);
    found += countOf(keys);
    if (inner === 0n) shard++;
    if (inner !== 0n || found >= wanted) break;
  }
  const next = shard >= map.primaries.length ? 0n : encodeCursor({ shard, inner }, checksum);
  return Buffer.concat([bytesOf(`*2\r\n${bulk(String(next))}`), joinLists(pages)]);
}

function countIn(options: readonly string[]): number {
  let count = DEFAULT_COUNT;
  for (let i = 0; i + 1 < options.length; i += 2)
    if (options[i].toLowerCase() === 'count') count = integerOf(options[i + 1]);
  return count;
}
