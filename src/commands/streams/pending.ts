/**
 * XACK and XPENDING. A pending entry has been delivered to a consumer but not yet acknowledged.
 *
 * XACK is a HOT path (benchmark: XREADGROUP). It parses its IDs twice, once to validate them all and once to
 * acknowledge them. This needs no allocation, and a request with an invalid ID acknowledges nothing.
 */
import { ERRORS, noGroup } from '../../base/errors.js';
import { NONE } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { readEnd, readId, readStart, writeId } from './ids.js';
import { NamedGroup, writeDeliveries, writeNameOf } from './named-group.js';

/** XACK key group id … */
export const xack: Handler = (request, reply, db) => {
  const group = new NamedGroup(db, request, 1, 2);
  if (!group.find(reply)) return;
  if (group.g === NONE) return reply.integer(0);
  const { groups, ids } = db.engine.values.streams;
  const id = ids[0];
  for (let i = 3; i < request.argc; i++) if (!readId(request, i, id, reply)) return;
  db.willChange(group.e);
  let count = 0;
  for (let i = 3; i < request.argc; i++) {
    readId(request, i, id, reply);
    const p = groups.findPending(group.g, id);
    if (p === NONE) continue;
    groups.acknowledge(group.g, p);
    count++;
  }
  if (count > 0) {
    db.touchModified(group.e);
    db.wroteSilently(request, 1, count);
  }
  reply.integer(count);
};

/** XPENDING key group [[IDLE ms] from to count [consumer]] */
export const xpending: Handler = (request, reply, db) => {
  if (request.argc === 3) return summarize(request, reply, db);
  if (request.argc < 6 || request.argc > 9) return reply.error(ERRORS.SYNTAX);
  let minIdleMs = 0;
  let at = 3;
  if (request.is(3, 'idle')) {
    minIdleMs = readInteger(request, 4, reply);
    if (Number.isNaN(minIdleMs)) return;
    if (request.argc < 8) return reply.error(ERRORS.SYNTAX);
    at = 5;
  }
  const count = readInteger(request, at + 2, reply);
  if (Number.isNaN(count)) return;
  const { ids } = db.engine.values.streams;
  if (!readStart(request, at, ids[0], reply) || !readEnd(request, at + 1, ids[1], reply)) return;
  const group = findGroupOrReply(request, reply, db);
  if (group === null) return;
  listPending(group, reply, { minIdleMs, count, consumer: at + 3 });
};

/** Looks up the group named by arguments 1 and 2. Replies with an error and returns null if it is missing. */
export function findGroupOrReply(request: Request, reply: ReplyWriter, db: Database): NamedGroup | null {
  const group = new NamedGroup(db, request, 1, 2);
  return group.find(reply) && checkGroupExists(group, reply) ? group : null;
}

/** Replies with NOGROUP and returns false if the stream or group does not exist. */
export function checkGroupExists({ g, request }: NamedGroup, reply: ReplyWriter): boolean {
  if (g === NONE) reply.error(noGroup(request.text(1), request.text(2)));
  return g !== NONE;
}

/** Writes the XPENDING summary: the total, the lowest and highest ID, and the count per consumer. */
function summarize(request: Request, reply: ReplyWriter, db: Database): void {
  const group = findGroupOrReply(request, reply, db);
  if (group === null) return;
  const { g } = group;
  const { groups, ids, pendingCursor: position } = db.engine.values.streams;
  const count = groups.pendingCount(g);
  reply.arrayHeader(4);
  reply.integer(count);
  if (count === 0) {
    reply.nil();
    reply.nil();
    return reply.nilArray();
  }
  const id = ids[0].set(0, 0, 0, 0);
  writeId(reply, db, groups.pendingId(groups.seekPending(g, id, position), id));
  writeId(reply, db, groups.pendingId(groups.lastPending(g, position), id));
  const mark = reply.mark();
  let owners = 0;
  for (let c = groups.firstConsumer(g); c !== NONE; c = groups.nextConsumer(g, c)) {
    const own = groups.pendingCount(c);
    if (own === 0) continue;
    owners++;
    reply.arrayHeader(2);
    writeNameOf(reply, db, c);
    reply.bulkInteger(own);
  }
  reply.arrayAt(mark, owners);
}

interface PendingQuery {
  readonly minIdleMs: number;
  readonly count: number;
  /** The argument index of the consumer name. It is at least `request.argc` if no consumer was given. */
  readonly consumer: number;
}

/** Lists the pending entries between `ids[0]` and `ids[1]`, for the whole group or for one consumer. */
function listPending({ db, request, g }: NamedGroup, reply: ReplyWriter, query: PendingQuery): void {
  const { now, slices, values } = db.engine;
  const { groups, ids, pendingCursor: position } = values.streams;
  const isOfOne = query.consumer < request.argc;
  const of = isOfOne ? groups.findConsumer(g, slices[0].argument(request, query.consumer)) : g;
  if (of === NONE) return reply.arrayHeader(0);
  const mark = reply.mark();
  const id = ids[2];
  let left = query.count;
  let listed = 0;
  let p = left > 0 ? groups.seekPending(of, ids[0], position) : NONE;
  for (; p !== NONE && left > 0; p = groups.nextPending(position)) {
    if (groups.pendingId(p, id).compare(ids[1]) > 0) break;
    const idleMs = now - groups.deliveredAt(p);
    const isReleased = groups.isReleased(p);
    if (!isReleased && query.minIdleMs !== 0 && idleMs < query.minIdleMs) continue;
    reply.arrayHeader(4);
    writeId(reply, db, id);
    writeNameOf(reply, db, groups.owner(p));
    reply.integer(isReleased ? -1 : Math.max(0, idleMs));
    writeDeliveries(reply, groups.deliveries(p));
    left--;
    listed++;
  }
  reply.arrayAt(mark, listed);
}
