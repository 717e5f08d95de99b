/**
 * Parses the coordinates, lengths and units of geo commands.
 *
 * Each `read…` function replies with an error and returns false or NaN if its arguments are invalid.
 */
import { ERRORS, invalidPosition } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readDouble } from '../arguments.js';
import type { Session } from '../handler.js';
import type { Area } from './area.js';
import { LATITUDE_MAX, LONGITUDE_MAX, locate, type Position } from './grid.js';

/** Parses the longitude in argument i and the latitude after it. */
export function readPosition(
  request: Request,
  i: number,
  reply: ReplyWriter,
  session: Session,
  position: Position,
): boolean {
  const longitude = readDouble(request, i, reply, session);
  if (Number.isNaN(longitude)) return false;
  const latitude = readDouble(request, i + 1, reply, session);
  if (Number.isNaN(latitude)) return false;
  position.longitude = longitude;
  position.latitude = latitude;
  if (Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX) return true;
  reply.error(invalidPosition(longitude, latitude));
  return false;
}

/** Looks up the position of the member in argument i. Returns false, without replying, if it does not exist. */
export function findMember(request: Request, i: number, db: Database, e: number, position: Position): boolean {
  const { values, slices } = db.engine;
  const score = values.sortedSets.score(e, slices[0].argument(request, i));
  if (Number.isNaN(score)) return false;
  locate(score, position);
  return true;
}

/** Parses a unit and returns its length in metres. */
export function readUnit(request: Request, i: number, reply: ReplyWriter): number {
  if (request.is(i, 'm')) return 1;
  if (request.is(i, 'km')) return 1000;
  if (request.is(i, 'ft')) return 0.3048;
  if (request.is(i, 'mi')) return 1609.34;
  reply.error(ERRORS.GEO_UNIT);
  return Number.NaN;
}

/** Parses a radius and unit starting at argument i. */
export function readCircle(request: Request, i: number, reply: ReplyWriter, session: Session, area: Area): boolean {
  area.isBox = false;
  area.radius = readDouble(request, i, reply, session, ERRORS.GEO_RADIUS);
  if (Number.isNaN(area.radius)) return false;
  if (area.radius < 0) return refuse(reply, ERRORS.GEO_RADIUS_NEGATIVE);
  area.unit = readUnit(request, i + 1, reply);
  return !Number.isNaN(area.unit);
}

/** Parses a width, height and unit starting at argument i. */
export function readBox(request: Request, i: number, reply: ReplyWriter, session: Session, area: Area): boolean {
  area.isBox = true;
  area.width = readDouble(request, i, reply, session, ERRORS.GEO_WIDTH);
  if (Number.isNaN(area.width)) return false;
  area.height = readDouble(request, i + 1, reply, session, ERRORS.GEO_HEIGHT);
  if (Number.isNaN(area.height)) return false;
  if (area.height < 0 || area.width < 0) return refuse(reply, ERRORS.GEO_BOX_NEGATIVE);
  area.unit = readUnit(request, i + 2, reply);
  return !Number.isNaN(area.unit);
}

function refuse(reply: ReplyWriter, text: string): false {
  reply.error(text);
  return false;
}
