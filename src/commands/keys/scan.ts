/**
 * KEYS, SCAN and RANDOMKEY. None of them returns expired keys.
 *
 * The number of matches is not known in advance, so the array header is inserted after the elements are written.
 */
import type { Glob } from '../../base/glob.js';
import { NONE } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { expireIfNeeded, eachKey, KeyScan, randomKey } from '../../keyspace/scan.js';
import { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { globOf, readCursor, readScanOptions } from '../cursor.js';
import type { Handler, Session } from '../handler.js';

/** Shared by all SCAN commands. Its keys are valid only until the current command returns. */
const scanner = new KeyScan();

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

/** Applies `lazyexpire-nested-arbitrary-keys`: a nested command may only hide the expired keys that it finds. */
function touchingArbitraryKeys(handler: Handler): Handler {
  return (request, reply, db, session) => {
    const { engine } = db;
    const { mayExpire } = engine;
    if (!engine.nestedScansExpire && (session.inExec || session.isScript)) engine.mayExpire = false;
    try {
      handler(request, reply, db, session);
    } finally {
      engine.mayExpire = mayExpire;
    }
  };
}

export const scan = touchingArbitraryKeys(scanKeys);
export const randomkey = touchingArbitraryKeys(writeRandomKey);

function scanKeys(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const cursor = readCursor(request, 1, reply);
  if (Number.isNaN(cursor)) return;
  const options = readScanOptions(request, 2, reply, 'type', session.node.hasUpstashSyntax);
  if (options === null) return;
  const next = scanner.step(db, cursor, options.count);
  reply.arrayHeader(2);
  reply.bulkInteger(next);
  const mark = reply.mark();
  let count = 0;
  const { found } = scanner;
  for (let i = 0; i < found.length; i++) {
    const e = found.at(i) | 0;
    if (!matches(options.glob, db, e)) continue;
    if (options.type === null ? expireIfNeeded(db, e) : !isOfType(db, e, options.type)) continue;
    db.writeKey(e, reply);
    if (options.withType) reply.bulkText(db.typeName(e));
    count += options.withType ? 2 : 1;
  }
  found.clear();
  reply.arrayAt(mark, count);
}

/** Applies SCAN's TYPE filter. In Redis 7.0 the check counts as a keyspace hit, or as a miss if the key has expired. */
function isOfType(db: Database, e: number, type: string): boolean {
  const { scanType } = db.engine.profile;
  if (scanType === 'known') return isNamed(db.typeName(e), type) && !expireIfNeeded(db, e);
  if (scanType === 'compare') return !expireIfNeeded(db, e) && isNamed(db.typeName(e), type);
  if (db.isExpired(e)) {
    db.lookupNoTouch(Request.of(db.keyBytes(e)), 0);
    return false;
  }
  db.engine.hits++;
  return isNamed(db.typeName(e), type);
}

/** Only the names of module types have capitals, so most names need no conversion. */
function isNamed(name: string, type: string): boolean {
  return name.length === type.length && (name === type || name.toLowerCase() === type);
}

function writeRandomKey(_request: Request, reply: ReplyWriter, db: Database): void {
  const e = randomKey(db);
  if (e === NONE) reply.nil();
  else db.writeKey(e, reply);
}
