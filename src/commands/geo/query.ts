/**
 * Parses the arguments of a geo search. The three forms share most options.
 *
 *   GEORADIUS key longitude latitude radius unit [options] [STORE key | STOREDIST key]
 *   GEORADIUSBYMEMBER key member radius unit [options] [STORE key | STOREDIST key]
 *   GEOSEARCH key FROMMEMBER member | FROMLONLAT longitude latitude
 *                 BYRADIUS radius unit | BYBOX width height unit [options]
 *
 * If the key does not exist, members are not looked up. The other arguments are still parsed, because the reply depends
 * on them.
 */
import { ERRORS, needsOneOf, quoted } from '../../base/errors.js';
import { NONE } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, readInteger } from '../arguments.js';
import { allows, type Session } from '../handler.js';
import { type Area, setPolygon } from './area.js';
import { findMember, readBox, readCircle, readPosition } from './arguments.js';

export interface Form {
  /** The argument index of the key to search. */
  readonly source: number;
  /** How the centre is specified: by coordinates after the key, by a member after the key, or by a FROM… option. */
  readonly centre: 'position' | 'member' | 'option';
  /** Whether the command stores its result: never, only with a STORE option, or always (at the key in argument 1). */
  readonly stores: 'never' | 'option' | 'always';
}

export class Query {
  readonly area: Area = {
    centre: { longitude: 0, latitude: 0 },
    unit: 1,
    isBox: false,
    radius: 0,
    width: 0,
    height: 0,
    polygon: null,
  };
  withDistance = false;
  withHash = false;
  withPosition = false;
  order: 'none' | 'nearest' | 'farthest' = 'none';
  /** The COUNT option, or 0 for no limit. */
  count = 0;
  /** ANY: stop as soon as `count` members are found. */
  isAny = false;
  /** The argument index of the destination key, or 0 if there is none. */
  store = 0;
  storesDistance = false;
  from: 'nowhere' | 'member' | 'position' = 'nowhere';
  by: 'nothing' | 'radius' | 'box' | 'polygon' = 'nothing';
}

/** Returned by an option parser after it has replied with an error. */
const REJECTED = -1;

/** Parses a search. Replies with an error and returns null if the arguments are invalid. */
export function readQuery(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  e: number,
  form: Form,
  session: Session,
): Query | null {
  const hasPolygons = form.centre === 'option' && allows(session, 'geoPolygons');
  const query = new Query();
  if (form.stores === 'always') query.store = 1;
  let i = form.source + 1;
  if (form.centre !== 'option') {
    if (!readCentre(request, reply, session, db, e, form, query)) return null;
    i += form.centre === 'position' ? 4 : 3;
  }
  while (i < request.argc) {
    const taken =
      readFlag(request, i, query) ||
      readCount(request, i, reply, query) ||
      (form.centre === 'option' ? 0 : readStore(request, i, form, query)) ||
      (form.centre !== 'option'
        ? 0
        : readFrom(request, i, reply, session, db, e, query) || readBy(request, i, reply, session, query)) ||
      (hasPolygons ? readPolygon(request, i, reply, session, query) : 0) ||
      (form.stores === 'always' ? readStoredDistance(request, i, query) : 0);
    if (taken === 0) reply.error(ERRORS.SYNTAX);
    if (taken <= 0) return null;
    i += taken;
  }
  const error = checkQuery(query, form, request, hasPolygons);
  if (error !== null) reply.error(error);
  return error === null ? query : null;
}

function readCentre(
  request: Request,
  reply: ReplyWriter,
  session: Session,
  db: Database,
  e: number,
  form: Form,
  { area }: Query,
): boolean {
  if (form.centre === 'position')
    return readPosition(request, 2, reply, session, area.centre) && readCircle(request, 4, reply, session, area);
  if (e === NONE) return true;
  if (findMember(request, 2, db, e, area.centre)) return readCircle(request, 3, reply, session, area);
  reply.error(missingMember(request, 2, db));
  return false;
}

function missingMember(request: Request, i: number, db: Database): string {
  return db.engine.profile.geoErrorNamesMember
    ? `ERR member ${quoted(request.text(i))} does not exist`
    : ERRORS.GEO_MEMBER;
}

// Each option parser below returns the number of arguments it consumed, or 0 if it does not recognise the option.

function readFlag(request: Request, i: number, query: Query): number {
  if (request.is(i, 'withdist')) query.withDistance = true;
  else if (request.is(i, 'withhash')) query.withHash = true;
  else if (request.is(i, 'withcoord')) query.withPosition = true;
  else if (request.is(i, 'any')) query.isAny = true;
  else if (request.is(i, 'asc')) query.order = 'nearest';
  else if (request.is(i, 'desc')) query.order = 'farthest';
  else return 0;
  return 1;
}

function readCount(request: Request, i: number, reply: ReplyWriter, query: Query): number {
  if (!request.is(i, 'count') || i + 1 >= request.argc) return 0;
  query.count = readInteger(request, i + 1, reply);
  if (Number.isNaN(query.count)) return REJECTED;
  if (query.count > 0) return 2;
  reply.error(ERRORS.GEO_COUNT);
  return REJECTED;
}

/** Parses STORE and STOREDIST of the GEORADIUS commands. The last one wins. */
function readStore(request: Request, i: number, form: Form, query: Query): number {
  const storesDistance = request.is(i, 'storedist');
  if (form.stores === 'never' || i + 1 >= request.argc || !(storesDistance || request.is(i, 'store'))) return 0;
  query.store = i + 1;
  query.storesDistance = storesDistance;
  return 2;
}

function readStoredDistance(request: Request, i: number, query: Query): number {
  if (!request.is(i, 'storedist')) return 0;
  query.storesDistance = true;
  return 1;
}

function readFrom(
  request: Request,
  i: number,
  reply: ReplyWriter,
  session: Session,
  db: Database,
  e: number,
  query: Query,
): number {
  const left = request.argc - i - 1;
  if (query.by === 'polygon') return 0;
  if (request.is(i, 'frommember') && left >= 1 && query.from !== 'position') {
    query.from = 'member';
    if (e === NONE || findMember(request, i + 1, db, e, query.area.centre)) return 2;
    reply.error(missingMember(request, i + 1, db));
    return REJECTED;
  }
  if (!request.is(i, 'fromlonlat') || left < 2 || query.from === 'member') return 0;
  query.from = 'position';
  return readPosition(request, i + 1, reply, session, query.area.centre) ? 3 : REJECTED;
}

function readBy(request: Request, i: number, reply: ReplyWriter, session: Session, query: Query): number {
  const left = request.argc - i - 1;
  if (query.by === 'polygon') return 0;
  if (request.is(i, 'byradius') && left >= 2 && query.by !== 'box') {
    query.by = 'radius';
    return readCircle(request, i + 1, reply, session, query.area) ? 3 : REJECTED;
  }
  if (!request.is(i, 'bybox') || left < 3 || query.by === 'radius') return 0;
  query.by = 'box';
  return readBox(request, i + 1, reply, session, query.area) ? 4 : REJECTED;
}

/** Parses `BYPOLYGON count longitude latitude …`, which replaces both the FROM… and the BY… option. */
function readPolygon(request: Request, i: number, reply: ReplyWriter, session: Session, query: Query): number {
  const left = request.argc - i - 1;
  const isFree = query.from === 'nowhere' && (query.by === 'nothing' || query.by === 'polygon');
  if (!request.is(i, 'bypolygon') || left < 2 || !isFree) return 0;
  const count = integerAt(request, i + 1);
  if (!(count >= 3 && count * 2 < left)) {
    reply.error(count >= -(2 ** 31) && count < 2 ** 31 ? ERRORS.GEO_FEW_VERTICES : ERRORS.GEO_VERTEX_COUNT);
    return REJECTED;
  }
  const vertices = Array.from({ length: count }, () => ({ longitude: 0, latitude: 0 }));
  if (!vertices.every((vertex, k) => readPosition(request, i + 2 + k * 2, reply, session, vertex))) return REJECTED;
  query.by = 'polygon';
  setPolygon(query.area, vertices);
  return 2 + count * 2;
}

function checkQuery(query: Query, form: Form, request: Request, hasPolygons: boolean): string | null {
  if (query.store > 0 && (query.withDistance || query.withHash || query.withPosition))
    return form.stores === 'always' ? ERRORS.GEOSEARCHSTORE_WITH : ERRORS.GEORADIUS_STORE;
  if (form.centre === 'option' && query.by !== 'polygon') {
    const shapes = hasPolygons ? 'BYRADIUS, BYBOX and BYPOLYGON' : 'BYRADIUS and BYBOX';
    if (query.from === 'nowhere') return needsOneOf('FROMMEMBER or FROMLONLAT', request.text(0));
    if (query.by === 'nothing') return needsOneOf(shapes, request.text(0));
  }
  return query.isAny && query.count === 0 ? ERRORS.GEO_ANY : null;
}
