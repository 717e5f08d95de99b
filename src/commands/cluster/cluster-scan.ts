/**
 * Valkey's CLUSTERSCAN, which scans the keys of the whole cluster slot by slot.
 *
 *    k3Xa9b-{06S}-1234      fingerprint of the hash seed · a hash tag of the slot · position in the slot's table
 *
 * The hash tag makes cluster clients and redirects route the cursor like a key. A position is valid only for the table
 * that produced it, so a node with another fingerprint scans the slot from its start.
 */
import { ERRORS, quoted } from '../../base/errors.js';
import type { Glob } from '../../base/glob.js';
import type { Database } from '../../keyspace/database.js';
import { TYPE_NAMES } from '../../keyspace/entry.js';
import { expireIfNeeded, KeyScan } from '../../keyspace/scan.js';
import { ANY_SLOT, slotOfPattern, slotOfText } from '../../slots/key-slot.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { readInteger } from '../arguments.js';
import { globOf } from '../cursor.js';
import type { Handler } from '../handler.js';
import { type ClusterCall, inCluster, readSlot } from './in-cluster.js';

const DEFAULT_COUNT = 10;
/** Valkey keeps this many keys in one bucket, so a slot with no more is returned in one page. */
const WHOLE_SLOT_KEYS = 7;
/** No table has more positions than this, and a cursor stays exact in a double. */
const POSITIONS = 2 ** 32;

interface Options {
  glob: Glob | null;
  count: number;
  type: string | null;
  slot: number;
  /** The only slot that the pattern can match, or ANY_SLOT. */
  patternSlot: number;
}

export const clusterScan: Handler = inCluster((call) => {
  const { request, reply, cluster, db } = call;
  const options = readOptions(call);
  if (options === null) return;
  const { slot: givenSlot, patternSlot } = options;
  const onlySlot = givenSlot === ANY_SLOT ? patternSlot : givenSlot;
  const matchesNothing = patternSlot !== ANY_SLOT && patternSlot !== onlySlot;
  const startOf = (slot: number): string => `0-{${cluster.hashTagOf(slot)}}-0`;
  if (request.is(1, '0')) return writePage(call, matchesNothing ? '0' : startOf(Math.max(0, onlySlot)), []);

  const [givenFingerprint, tag, digits = '', extra] = request.text(1).split('-', 4);
  const isNumber = digits !== '' && digits.length <= 20 && [...digits].every((c) => c >= '0' && c <= '9');
  if (!isNumber || extra !== undefined) return reply.error('ERR Invalid cursor');
  const slot = slotOfText(tag);
  if (givenSlot !== ANY_SLOT && slot !== givenSlot) return reply.error('ERR Cursor slot mismatch with SLOT argument');
  if (patternSlot !== ANY_SLOT && slot !== patternSlot)
    return writePage(call, !matchesNothing && patternSlot > slot ? startOf(patternSlot) : '0', []);

  let lastSlot = slot;
  const owner = cluster.slots.ownerOf(slot);
  while (onlySlot === ANY_SLOT && lastSlot + 1 < SLOT_COUNT && cluster.slots.ownerOf(lastSlot + 1) === owner)
    lastSlot++;
  const fingerprint = fingerprintOf(db);
  const position = givenFingerprint === fingerprint ? Number(digits) % POSITIONS : 0;
  const scanner = new KeyScan(WHOLE_SLOT_KEYS);
  const next = scanner.step(db, position * SLOT_COUNT + slot, options.count, lastSlot);
  const keys = [...scanner.found].filter((e) => isWanted(db, e, options) && !expireIfNeeded(db, e));
  if (next !== 0)
    return writePage(
      call,
      `${fingerprint}-{${cluster.hashTagOf(next % SLOT_COUNT)}}-${Math.floor(next / SLOT_COUNT)}`,
      keys,
    );
  writePage(call, onlySlot !== ANY_SLOT || lastSlot + 1 === SLOT_COUNT ? '0' : startOf(lastSlot + 1), keys);
});

function isWanted(db: Database, e: number, { glob, type }: Options): boolean {
  if (type !== null && type !== TYPE_NAMES[db.type(e)]) return false;
  return glob === null || glob.matches(db.bytes(e), db.keyOffset(e), db.keyLength(e));
}

function writePage({ reply, db }: ClusterCall, cursor: string, keys: readonly number[]): void {
  reply.arrayHeader(2);
  reply.bulkText(cursor);
  reply.arrayHeader(keys.length);
  for (const e of keys) db.writeKey(e, reply);
}

/** Derives six characters from the hash of a fixed text, which depends on the secret hash seed. */
function fingerprintOf({ engine }: Database): string {
  const text = Buffer.from('CLUSTERSCAN\0\0\0\0\0');
  const hash = engine.hasher.hash(text, new DataView(text.buffer, text.byteOffset, text.length), 0, 11);
  return (hash >>> 1).toString(36).padStart(6, '0');
}

function readOptions({ request, reply }: ClusterCall): Options | null {
  const options: Options = { glob: null, count: DEFAULT_COUNT, type: null, slot: ANY_SLOT, patternSlot: ANY_SLOT };
  const refuse = (text: string): null => {
    reply.error(text);
    return null;
  };
  for (let i = 2; i < request.argc; i += 2) {
    if (i + 1 === request.argc) return refuse(ERRORS.SYNTAX);
    if (request.is(i, 'count')) {
      options.count = readInteger(request, i + 1, reply);
      if (Number.isNaN(options.count)) return null;
      if (options.count < 1) return refuse(ERRORS.SYNTAX);
    } else if (request.is(i, 'match')) {
      options.glob = globOf(request, i + 1);
      options.patternSlot = slotOfPattern(request.text(i + 1));
    } else if (request.is(i, 'type')) {
      options.type = request.text(i + 1).toLowerCase();
      if (!(Object.values(TYPE_NAMES) as string[]).includes(options.type))
        return refuse(`ERR unknown type name '${quoted(request.text(i + 1))}'`);
    } else if (request.is(i, 'slot')) {
      if (options.slot !== ANY_SLOT) return refuse('ERR SLOT option can only be specified once');
      options.slot = readSlot(request, i + 1, reply);
      if (Number.isNaN(options.slot)) return null;
    } else return refuse(ERRORS.SYNTAX);
  }
  return options;
}
