/**
 * Deleting entries with regard to the consumer groups that refer to them: XDELEX, XACKDEL, and the same options of XADD
 * and XTRIM.
 *
 *   KEEPREF   deletes the entry and leaves it pending (the default, and what XDEL does)
 *   DELREF    also removes it from the pending entries list of every group
 *   ACKED     deletes it only if every group has read and acknowledged it
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import { RIGHT } from '../../keyspace/types/common.js';
import type { StreamType } from '../../keyspace/types/stream.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { readId } from './ids.js';

const STRATEGIES = ['keepref', 'delref', 'acked'] as const;
export type Strategy = (typeof STRATEGIES)[number];

/** The reply for one ID. */
const RESULT = { NOT_FOUND: -1, DELETED: 1, STILL_REFERENCED: 2 } as const;

export function strategyAt(request: Request, i: number): Strategy | null {
  for (const strategy of STRATEGIES) if (request.is(i, strategy)) return strategy;
  return null;
}

/** Tells whether a group still needs the entry: it has not read it yet, or has not acknowledged it. */
function referenceTo(streams: StreamType, e: number, id: StreamId): 'unread' | 'pending' | null {
  const { groups, ids } = streams;
  let found: 'pending' | null = null;
  for (let g = groups.first(e); g !== NONE; g = groups.next(e, g)) {
    if (groups.lastDelivered(g, ids[4]).compare(id) < 0) return 'unread';
    if (groups.findPending(g, id) !== NONE) found = 'pending';
  }
  return found;
}

/** Removes the entry from all pending entries lists. Returns the number of lists that had it. */
function removeReferences({ groups }: StreamType, e: number, id: StreamId): number {
  let count = 0;
  for (let g = groups.first(e); g !== NONE; g = groups.next(e, g)) {
    const p = groups.findPending(g, id);
    if (p === NONE) continue;
    groups.acknowledge(g, p);
    count++;
  }
  return count;
}

export interface TrimBounds {
  readonly strategy: Strategy | null;
  readonly byId: boolean;
  /** The MINID. If `limit` ends the trim early, it is lowered to the first ID that was not considered. */
  readonly first: StreamId;
  readonly length: number;
  readonly limit: number;
}

/** Trims a stream entry by entry, for DELREF and ACKED. Returns the number of entries removed. */
export function trimReferenced(streams: StreamType, e: number, bounds: TrimBounds): number {
  const { byId, first, length, limit, strategy } = bounds;
  const { cursor, ids } = streams;
  const id = ids[2];
  let removed = 0;
  let node = NONE;
  streams.seek(e, id.min(), ids[3].max(), RIGHT, cursor);
  while (streams.next(cursor) && (byId ? cursor.id.compare(first) < 0 : streams.length(e) > length)) {
    id.setFrom(cursor.id);
    if (limit > 0 && cursor.node !== node && removed + streams.nodes.live(cursor.node) > limit) {
      first.setFrom(id);
      break;
    }
    node = cursor.node;
    const reference = strategy === 'acked' ? referenceTo(streams, e, id) : null;
    if (reference === 'unread') break;
    if (reference === 'pending') continue;
    removeReferences(streams, e, id);
    streams.remove(e, id, 'trim');
    removed++;
    streams.seek(e, id, ids[3].max(), RIGHT, cursor); // the node may have been freed
  }
  return removed;
}

interface Deletion {
  strategy: Strategy | null;
  /** The argument indexes of the IDs. */
  first: number;
  end: number;
}

function parseDeletion(request: Request, from: number): Deletion | string {
  const deletion: Deletion = { strategy: null, first: 0, end: 0 };
  for (let i = from; i < request.argc; i++) {
    const strategy = deletion.strategy === null ? strategyAt(request, i) : null;
    if (strategy !== null) deletion.strategy = strategy;
    else if (request.is(i, 'ids') && i + 1 < request.argc) {
      const count = integerAt(request, i + 1);
      if (!(count >= 1)) return ERRORS.IDS_COUNT_POSITIVE;
      deletion.first = i + 2;
      deletion.end = deletion.first + count;
      if (deletion.end > request.argc) return ERRORS.IDS_COUNT_PARAMETER;
      i = deletion.end - 1;
    } else return ERRORS.SYNTAX;
  }
  return deletion.first === 0 ? ERRORS.IDS_REQUIRED : deletion;
}

/** XDELEX key [KEEPREF|DELREF|ACKED] IDS count id … */
export const xdelex: Handler = (request, reply, db) => deleteEntries(request, reply, db, false);

/** XACKDEL key group [KEEPREF|DELREF|ACKED] IDS count id …. Deletes only entries that are pending in the group. */
export const xackdel: Handler = (request, reply, db) => deleteEntries(request, reply, db, true);

function deleteEntries(request: Request, reply: ReplyWriter, db: Database, acknowledges: boolean): void {
  const e = db[acknowledges ? 'lookupOf' : 'findOf'](request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  db.willChange(e);
  db.touchModified(e);
  const deletion = parseDeletion(request, acknowledges ? 3 : 2);
  if (typeof deletion === 'string') return reply.error(deletion);
  const { engine } = db;
  const { streams } = engine.values;
  const { first, end, strategy } = deletion;
  const id = streams.ids[0];
  const g = acknowledges && e !== NONE ? streams.groups.find(e, engine.slices[0].argument(request, 2)) : NONE;
  const exists = (acknowledges ? g : e) !== NONE;
  for (let i = first; i < end && exists; i++) if (!readId(request, i, id, reply)) return;
  let deleted = 0;
  let acknowledged = 0;
  const deleteOne = (): number => {
    if (acknowledges) {
      const p = streams.groups.findPending(g, id);
      if (p === NONE) return RESULT.NOT_FOUND;
      streams.groups.acknowledge(g, p);
      acknowledged++;
    }
    if (strategy === 'acked' && referenceTo(streams, e, id) !== null) return RESULT.STILL_REFERENCED;
    if (strategy === 'delref') acknowledged += removeReferences(streams, e, id);
    const wasPresent = streams.remove(e, id);
    if (wasPresent) deleted++;
    return wasPresent || acknowledges ? RESULT.DELETED : RESULT.NOT_FOUND;
  };
  reply.arrayHeader(end - first);
  for (let i = first; i < end; i++)
    reply.integer(exists && readId(request, i, id, reply) ? deleteOne() : RESULT.NOT_FOUND);
  if (acknowledged > 0) db.wroteSilently(request, 1, acknowledged);
  if (deleted > 0) db.wrote(request, 1, EVENT.xdel, deleted);
}
