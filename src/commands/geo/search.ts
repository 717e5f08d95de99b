/**
 * The GEORADIUS and GEOSEARCH commands, which return or store the members inside a circle or box.
 *
 *   arguments ─▶ score ranges that cover the area (area.ts) ─▶ matching members ─▶ sort, COUNT ─▶ reply or STORE
 *
 * Matching members are copied, because the destination key may be the same as the source key.
 */
import { Slice } from '../../base/slice.js';
import { NONE, TYPE_ZSET, WRONG, ZSET_LISTPACK, ZSET_TREE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { indexes, NumberList, stableSort, Workspace } from '../../keyspace/scratch.js';
import { RIGHT } from '../../keyspace/types/common.js';
import { LOWER_BOUND } from '../../keyspace/types/sorted-set.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { Copies } from '../../keyspace/types/copies.js';
import type { Session } from '../handler.js';
import { type Area, distanceWithin, type Span, spansOf } from './area.js';
import { exactDistance, writeDistance } from './distance.js';
import { locate, type Position } from './grid.js';
import { writePosition } from './members.js';
import { sortFirst } from './partial-sort.js';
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

export function georadius(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.georadius);
}

export function georadiusReadOnly(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.georadiusReadOnly);
}

export function georadiusbymember(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.georadiusbymember);
}

export function georadiusbymemberReadOnly(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.byMemberReadOnly);
}

export function geosearch(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.geosearch);
}

export function geosearchstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  search(request, reply, db, session, FORMS.geosearchstore);
}

/** The matches, as parallel lists of members, scores and distances from the centre in metres. */
interface Matches {
  readonly members: Copies;
  readonly scores: NumberList;
  readonly distances: NumberList;
}

function search(request: Request, reply: ReplyWriter, db: Database, session: Session, form: Form): void {
  const e = db.lookupOf(request, form.source, TYPE_ZSET, reply);
  if (e === WRONG) return;
  const query = readQuery(request, reply, db, e, form, session);
  if (query === null) return;
  const matches: Matches = {
    members: new Copies(new Workspace()),
    scores: new NumberList(),
    distances: new NumberList(),
  };
  if (e !== NONE) findAll(db, e, query, matches);
  const found = choose(matches, query);
  if (query.store > 0) store(matches, found, query, form, request, reply, db);
  else writeMatches(matches, found, query, reply);
}

function findAll(db: Database, e: number, { area, isAny, count }: Query, matches: Matches): void {
  const limit = isAny ? count : Number.POSITIVE_INFINITY;
  for (const span of spansOf(area)) {
    findWithin(db, e, span, area, limit, matches);
    if (matches.members.count >= limit) return;
  }
}

/** Scratch position, reused for each member. */
const scratch: Position = { longitude: 0, latitude: 0 };

function positionOf(score: number): Position {
  locate(score, scratch);
  return scratch;
}

/** Appends to `matches` the members in the score range that lie inside the area. Stops at `limit` matches. */
function findWithin(db: Database, e: number, { min, end }: Span, area: Area, limit: number, matches: Matches): void {
  const { members, scores, distances } = matches;
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const first = sortedSets.countScores(e, min, LOWER_BOUND);
  for (let more = sortedSets.seek(e, first, cursor); more; more = sortedSets.step(cursor, RIGHT)) {
    const { score } = cursor;
    if (score >= end) return;
    const distance = distanceWithin(area, positionOf(score));
    if (distance < 0) continue;
    scores.push(score);
    distances.push(distance);
    members.add(cursor.member);
    if (members.count >= limit) return;
  }
}

/**
 * Returns the indexes of the members to return, in reply order. COUNT without ASC, DESC or ANY selects the nearest
 * members.
 */
function choose({ distances }: Matches, { order, count, isAny }: Query): Uint32Array {
  const found = indexes(distances.length);
  const isCut = count > 0 && count < found.length;
  if (order !== 'none' || (count > 0 && !isAny)) {
    const sign = order === 'farthest' ? -1 : 1;
    const compare = (a: number, b: number): number => sign * (distances.at(a) - distances.at(b));
    if (isCut) sortFirst(found, count, compare);
    else stableSort(found, compare);
  }
  return isCut ? found.subarray(0, count) : found;
}

function writeMatches(
  { members, scores, distances }: Matches,
  found: Uint32Array,
  query: Query,
  reply: ReplyWriter,
): void {
  const { withDistance, withHash, withPosition, area } = query;
  const parts = 1 + Number(withDistance) + Number(withHash) + Number(withPosition);
  reply.arrayHeader(found.length);
  for (const i of found) {
    if (parts > 1) reply.arrayHeader(parts);
    members.write(i, reply);
    if (withDistance) writeDistance(reply, distances.at(i) / area.unit);
    if (withHash) writeHash(reply, scores.at(i));
    if (withPosition) writePosition(reply, positionOf(scores.at(i)));
  }
}

function writeHash(reply: ReplyWriter, score: number): void {
  const truncated = Math.trunc(score);
  if (Number.isSafeInteger(truncated)) reply.integer(truncated);
  else reply.bigInteger(BigInt(truncated));
}

function store(
  { members, scores }: Matches,
  found: Uint32Array,
  { store: key, storesDistance, area }: Query,
  form: Form,
  request: Request,
  reply: ReplyWriter,
  db: Database,
): void {
  const { sortedSets, limits } = db.engine.values;
  const member = new Slice();
  const result = db.buildTemporary(found.length > limits.zsetMaxListpackEntries ? ZSET_TREE : ZSET_LISTPACK, (to) => {
    for (const i of found) {
      members.read(i, member);
      const score = storesDistance ? exactDistance(area.centre, positionOf(scores.at(i))) / area.unit : scores.at(i);
      sortedSets.put(to, member, score);
    }
  });
  const event = form.stores === 'always' ? EVENT.geosearchstore : EVENT.georadiusstore;
  reply.integer(db.store(result, request, key, event, true));
}
