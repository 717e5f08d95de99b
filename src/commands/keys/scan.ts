/**
 * KEYS, SCAN and RANDOMKEY. None of them returns expired keys.
 *
 * The number of matches is not known in advance, so the array header is inserted after the elements are written.
 */
import { quoted } from '../../base/errors.js';
import type { Glob } from '../../base/glob.js';
import { NONE, TYPE_NAMES } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { expireIfNeeded, eachKey, KeyScan, randomKey } from '../../keyspace/scan.js';
import { MODULE_TYPES } from '../../keyspace/types/modules/module-type.js';
import { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { globOf, readCursor, readScanOptions } from '../cursor.js';

export function keys(request: Request, reply: ReplyWriter, db: Database): void {
  const glob = globOf(request, 1);
  const mark = reply.mark();
  let count = 0;
  eachKey(db, (e) => {
    if (!matches(glob, db, e)) return;
    db.writeKey(e, reply);
    count++;
  });
  reply.arrayAt(mark, count);
}

function matches(glob: Glob | null, db: Database, e: number): boolean {
  return glob === null || glob.matches(db.bytes(e), db.keyOffset(e), db.keyLength(e));
}

export function scan(request: Request, reply: ReplyWriter, db: Database): void {
  const cursor = readCursor(request, 1, reply);
  if (Number.isNaN(cursor)) return;
  const options = readScanOptions(request, 2, reply, 'type');
  if (options === null) return;
  const { scanType } = db.engine.profile;
  if (scanType === 'known' && options.type !== null && !isTypeName(options.type))
    return reply.error(`ERR unknown type name '${quoted(options.typeAsGiven)}'`);
  const scanner = new KeyScan();
  const next = scanner.step(db, cursor, options.count);
  reply.arrayHeader(2);
  reply.bulkInteger(next);
  const mark = reply.mark();
  let count = 0;
  for (const e of scanner.found) {
    if (!matches(options.glob, db, e)) continue;
    if (options.type === null ? expireIfNeeded(db, e) : !isOfType(db, e, options.type)) continue;
    db.writeKey(e, reply);
    count++;
  }
  reply.arrayAt(mark, count);
}

function isTypeName(type: string): boolean {
  return [...Object.values(TYPE_NAMES), ...MODULE_TYPES.map(({ name }) => name)].some(
    (name) => name.toLowerCase() === type,
  );
}

/** Applies SCAN's TYPE filter. In Redis 7.0 the check counts as a keyspace hit, or as a miss if the key has expired. */
function isOfType(db: Database, e: number, type: string): boolean {
  if (db.engine.profile.scanType !== 'lookup') return type === db.typeName(e).toLowerCase() && !expireIfNeeded(db, e);
  if (db.isExpired(e)) {
    db.lookupNoTouch(Request.of(db.keyBytes(e)), 0);
    return false;
  }
  db.engine.hits++;
  return type === db.typeName(e).toLowerCase();
}

export function randomkey(_request: Request, reply: ReplyWriter, db: Database): void {
  const e = randomKey(db);
  if (e === NONE) reply.nil();
  else db.writeKey(e, reply);
}
