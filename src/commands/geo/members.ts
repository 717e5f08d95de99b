/**
 * GEOADD, GEOPOS, GEOHASH and GEODIST.
 *
 *   GEOADD key [NX|XX] [CH] longitude latitude member …      is ZADD key [NX|XX] [CH] score member …
 *
 * A member's position is stored only in its score. GEOADD is therefore propagated as ZADD, and ZREM removes members.
 */
import { ERRORS } from '../../base/errors.js';
import { writeHuman } from '../../base/double-text.js';
import { parseDouble } from '../../base/numbers.js';
import { NONE, TYPE_ZSET, WRONG, ZSET_LISTPACK } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { ADDED, SAME } from '../../keyspace/types/sorted-set.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Session } from '../handler.js';
import { convertBeforeAdding } from '../sorted-sets/add.js';
import { findMember, readPosition, readUnit } from './arguments.js';
import { distance, writeDistance } from './distance.js';
import { geohashOf, type Position, scoreOf, scoreText } from './grid.js';

/** Scratch positions, valid only during the current command. */
const here: Position = { longitude: 0, latitude: 0 };
const there: Position = { longitude: 0, latitude: 0 };

export function geoadd(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  let isNew = false;
  let isOld = false;
  let countsChanges = false;
  let first = 2;
  for (; first < request.argc; first++) {
    if (request.is(first, 'nx')) isNew = true;
    else if (request.is(first, 'xx')) isOld = true;
    else if (request.is(first, 'ch')) countsChanges = true;
    else break;
  }
  const count = request.argc - first;
  if (count % 3 !== 0 || (isNew && isOld)) return reply.error(ERRORS.SYNTAX);
  for (let i = first; i < request.argc; i += 3) if (!readPosition(request, i, reply, session, here)) return;
  if (count === 0) return reply.error(ERRORS.SYNTAX);
  let e = db.findOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) {
    if (isOld) return reply.integer(0);
    e = db.create(request, 1, ZSET_LISTPACK, 0);
  }
  convertBeforeAdding(request, first, 3, db, e);
  const { values, slices } = db.engine;
  const member = slices[0];
  let added = 0;
  let updated = 0;
  for (let i = first; i < request.argc; i += 3) {
    member.argument(request, i + 2);
    if ((isNew || isOld) && Number.isNaN(values.sortedSets.score(e, member)) === isOld) continue;
    const done = values.sortedSets.put(e, member, scoreOf(positionAt(request, i)));
    if (done === ADDED) added++;
    else if (done !== SAME) updated++;
  }
  if (added + updated > 0) {
    propagateAsZadd(request, first, db);
    db.wrote(request, 1, EVENT.zadd, added + updated);
  }
  reply.integer(countsChanges ? added + updated : added);
}

/** Returns the already validated position that starts at argument i. */
function positionAt({ buf, off, len }: Request, i: number): Position {
  here.longitude = parseDouble(buf, off[i], len[i]);
  here.latitude = parseDouble(buf, off[i + 1], len[i + 1]);
  return here;
}

function propagateAsZadd(request: Request, first: number, db: Database): void {
  const args = db.engine.changes?.instead(db.index, first + ((request.argc - first) / 3) * 2).text('zadd');
  if (args === undefined) return;
  for (let i = 1; i < first; i++) args.argument(request, i);
  for (let i = first; i < request.argc; i += 3) args.text(scoreText(positionAt(request, i))).argument(request, i + 2);
}

export function geopos(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) {
    if (e !== NONE && findMember(request, i, db, e, here)) writePosition(reply, here);
    else reply.nilArray();
  }
}

export function writePosition(reply: ReplyWriter, { longitude, latitude }: Position): void {
  reply.arrayHeader(2);
  writeCoordinate(reply, longitude);
  writeCoordinate(reply, latitude);
}

function writeCoordinate(reply: ReplyWriter, coordinate: number): void {
  if (reply.profile.shortestCoordinates) reply.double(coordinate);
  else reply.double(coordinate, writeHuman);
}

export function geohash(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) {
    if (e !== NONE && findMember(request, i, db, e, here)) reply.bulkText(geohashOf(here));
    else reply.nil();
  }
}

/** GEODIST key from to [unit] */
export function geodist(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc > 5) return reply.error(ERRORS.SYNTAX);
  const unit = request.argc === 5 ? readUnit(request, 4, reply) : 1;
  if (Number.isNaN(unit)) return;
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE || !findMember(request, 2, db, e, here) || !findMember(request, 3, db, e, there)) reply.nil();
  else writeDistance(reply, distance(here, there) / unit);
}
