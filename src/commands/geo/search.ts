/**
 * Searches: the members within a circle or a box, told or stored.
 *
 *   arguments ─▶ spans of scores that cover the area (area.ts) ─▶ members within ─▶ order, COUNT ─▶ reply, or STORE
 *
 * Members are copied out, because what is stored may be what is read.
 */
import { Slice } from '../../base/slice.js';
import { NONE, TYPE_ZSET, WRONG, ZSET_PACK, ZSET_TREE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/keyspace.js';
import { RIGHT } from '../../keyspace/types/door.js';
import { FROM } from '../../keyspace/types/sorted-set.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { Copies } from '../../keyspace/types/copies.js';
import { type Area, distanceWithin, type Span, spansOf } from './area.js';
import { exactDistance, writeDistance } from './distance.js';
import { locate, type Position } from './grid.js';
import { writePosition } from './members.js';
import { sortFirst } from './order.js';
import { type Form, type Query, readQuery } from './query.js';

// biome-ignore format: a table
const FORMS = {
  georadius:            { source: 1, centre: 'position', stores: 'option' },
  georadiusReadOnly:    { source: 1, centre: 'position', stores: 'never'  },
  georadiusbymember:    { source: 1, centre: 'member',   stores: 'option' },
  byMemberReadOnly:     { source: 1, centre: 'member',   stores: 'never'  },
  geosearch:            { source: 1, centre: 'option',   stores: 'never'  },
  geosearchstore:       { source: 2, centre: 'option',   stores: 'always' },
} as const satisfies Readonly<Record<string, Form>>;

export function georadius(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.georadius);
}

export function georadiusReadOnly(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.georadiusReadOnly);
}

export function georadiusbymember(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.georadiusbymember);
}

export function georadiusbymemberReadOnly(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.byMemberReadOnly);
}

export function geosearch(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.geosearch);
}

export function geosearchstore(request: Request, reply: ReplyWriter, db: Database): void {
  search(request, reply, db, FORMS.geosearchstore);
}

/** A member that was found, and how far from the centre it is, in metres. */
interface Found {
  /** The place among the copies. */
  readonly member: number;
  readonly score: number;
  readonly distance: number;
}

interface Finds {
  readonly found: Found[];
  readonly members: Copies;
}

const USUAL_COUNT = 128;

function search(request: Request, reply: ReplyWriter, db: Database, form: Form): void {
  const e = db.lookupOf(request, form.source, TYPE_ZSET, reply);
  if (e === WRONG) return;
  const query = readQuery(request, reply, db, e, form);
  if (query === null) return;
  const finds: Finds = { found: [], members: new Copies(USUAL_COUNT) };
  if (e !== NONE) findAll(db, e, query, finds);
  choose(finds.found, query);
  if (query.store > 0) store(finds, query, form, request, reply, db);
  else answer(finds, query, reply);
}

function findAll(db: Database, e: number, { area, isAny, count }: Query, finds: Finds): void {
  const limit = isAny ? count : Number.POSITIVE_INFINITY;
  for (const span of spansOf(area)) {
    findWithin(db, e, span, area, limit, finds);
    if (finds.found.length >= limit) return;
  }
}

/** Used again for each member. */
const place: Position = { longitude: 0, latitude: 0 };

function placeOf(score: number): Position {
  locate(score, place);
  return place;
}

/** Adds the members of a span that lie within the area, up to a limit. */
function findWithin(db: Database, e: number, { min, end }: Span, area: Area, limit: number, finds: Finds): void {
  const { found, members } = finds;
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const first = sortedSets.countScores(e, min, FROM);
  for (let more = sortedSets.seek(e, first, cursor); more; more = sortedSets.step(cursor, RIGHT)) {
    const { score } = cursor;
    if (score >= end) return;
    const distance = distanceWithin(area, placeOf(score));
    if (distance < 0) continue;
    found.push({ member: members.count, score, distance });
    members.add(cursor.member);
    if (found.length >= limit) return;
  }
}

/** Puts what was found in order, and keeps as many as are asked for: the nearest, if nothing else is said. */
function choose(found: Found[], { order, count, isAny }: Query): void {
  const isCut = count > 0 && count < found.length;
  if (order !== 'none' || (count > 0 && !isAny)) {
    const compare = order === 'farthest' ? farthestFirst : nearestFirst;
    if (isCut) sortFirst(found, count, compare);
    else found.sort(compare);
  }
  if (isCut) found.length = count;
}

const nearestFirst = (a: Found, b: Found): number => a.distance - b.distance;
const farthestFirst = (a: Found, b: Found): number => b.distance - a.distance;

function answer({ found, members }: Finds, query: Query, reply: ReplyWriter): void {
  const { withDistance, withHash, withPosition, area } = query;
  const parts = 1 + Number(withDistance) + Number(withHash) + Number(withPosition);
  reply.arrayHeader(found.length);
  for (const each of found) {
    if (parts > 1) reply.arrayHeader(parts);
    members.write(each.member, reply);
    if (withDistance) writeDistance(reply, each.distance / area.unit);
    if (withHash) writeHash(reply, each.score);
    if (withPosition) writePosition(reply, placeOf(each.score));
  }
}

function writeHash(reply: ReplyWriter, score: number): void {
  const whole = Math.trunc(score);
  if (Number.isSafeInteger(whole)) reply.integer(whole);
  else reply.bigInteger(BigInt(whole));
}

function store(
  { found, members }: Finds,
  { store: key, storesDistance, area }: Query,
  form: Form,
  request: Request,
  reply: ReplyWriter,
  db: Database,
): void {
  const { sortedSets, limits } = db.engine.values;
  const member = new Slice();
  const draft = db.drafted(found.length > limits.zsetMaxListpackEntries ? ZSET_TREE : ZSET_PACK, (to) => {
    for (const each of found) {
      members.read(each.member, member);
      const score = storesDistance ? exactDistance(area.centre, placeOf(each.score)) / area.unit : each.score;
      sortedSets.put(to, member, score);
    }
  });
  const event = form.stores === 'always' ? EVENT.geosearchstore : EVENT.georadiusstore;
  reply.integer(db.store(draft, request, key, event, true));
}
