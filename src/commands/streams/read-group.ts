/**
 * XREADGROUP reads entries for one consumer of a group.
 *
 *   >        entries not yet delivered to the group; they become pending unless NOACK is given
 *   an ID    the consumer's own pending entries after that ID (its history)
 *
 * With CLAIM, `>` first takes over the pending entries that have been idle long enough, oldest first. Each entry in the
 * reply then also has its idle time and its earlier delivery count.
 *
 * All streams and IDs are validated before any stream is read. A blocked client receives only new entries, from the
 * first stream that has any, or in newer profiles from all streams.
 *
 * HOT path (benchmark: XREADGROUP).
 */
import { ERRORS, noGroupToRead } from '../../base/errors.js';
import { NONE, TYPE_STREAM } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/common.js';
import { MAX_TEXT_BYTES, type Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';
import { type KeyWait, replyNilArray } from '../blocking.js';
import { writeEntry } from './entries.js';
import { readId, writeId } from './ids.js';
import { NamedGroup, writeDeliveries } from './named-group.js';
import { advanceByOne, seekAfter } from './progress.js';
import { beginStream, BLOCKED_DEFAULT_COUNT, endStreams, type ReadOptions, readOptions } from './read-options.js';

/** The idle time and the delivery count of a new entry in a reply with CLAIM. */
const NEVER_DELIVERED = ':0\r\n:0\r\n';

/** XREADGROUP GROUP group consumer [COUNT n] [BLOCK ms] [NOACK] STREAMS key … id|> … */
export const xreadgroup: Handler = (request, reply, db, session) => {
  const options = readOptions(request, reply, true, session);
  if (options === null || !areReadable(options, request, reply, db)) return;
  const isServed = serveAll(options, request, reply, db);
  db.engine.changes?.prevent();
  if (isServed) return;
  if (!options.mayBlock || session.inExec) return reply.nilArray();
  session.block(request, {
    timeoutMs: options.timeoutMs,
    keys: waitFor(request, options, db),
    timedOut: replyNilArray,
  });
};

/** Replies with the entries of all streams. Writes nothing and returns false if there are none. */
function serveAll(options: ReadOptions, request: Request, reply: ReplyWriter, db: Database): boolean {
  const mark = reply.mark();
  let served = 0;
  for (let key = options.first; key <= options.last; key++) {
    const group = new NamedGroup(db, request, key, options.group);
    group.find(reply);
    if (serve(group, options, reply)) served++;
  }
  if (served > 0) endStreams(reply, mark, served);
  return served > 0;
}

/** Checks that every key is a stream with this group and every ID is valid. Otherwise replies with an error. */
function areReadable(options: ReadOptions, request: Request, reply: ReplyWriter, db: Database): boolean {
  const { first, last } = options;
  for (let key = first; key <= last; key++) {
    const group = new NamedGroup(db, request, key, options.group);
    if (!group.find(reply)) return false;
    if (group.g === NONE) {
      reply.error(noGroupToRead(request.text(key), request.text(options.group)));
      return false;
    }
    const at = options.idOf(key);
    if (request.is(at, '$')) {
      reply.error(ERRORS.XREADGROUP_LAST_ID);
      return false;
    }
    if (request.is(at, '+') && db.engine.profile.xreadPlus !== null) {
      reply.error(ERRORS.XREADGROUP_PLUS);
      return false;
    }
    if (!request.is(at, '>') && !readId(request, at, db.engine.values.streams.ids[0], reply)) return false;
  }
  return true;
}

/** Writes the consumer's entries from one stream. Returns false if the stream is omitted from the reply. */
function serve(group: NamedGroup, options: ReadOptions, reply: ReplyWriter): boolean {
  const { db, request } = group;
  const id = db.engine.values.streams.ids[0];
  const at = options.idOf(group.key);
  db.touchModified(group.e);
  const isNew = request.is(at, '>') || (readId(request, at, id, reply) && id.isMax);
  if (isNew && !hasEntries(group, options)) {
    if (!db.engine.profile.consumerActivity) return false;
    db.willChange(group.e);
    group.idleConsumer(options.group + 1);
    return false;
  }
  beginStream(group.request, group.key, reply);
  if (isNew) deliver(group, options, reply);
  else redeliver(group, options, reply);
  return true;
}

/** True if `>` has something to deliver. Without CLAIM, the cursor is then at the first new entry. */
function hasEntries(group: NamedGroup, { claimMs }: ReadOptions): boolean {
  return seekUndelivered(group) || (claimMs !== null && claimable(group, claimMs, 1).length > 0);
}

/** Returns up to `count` pending entries that have been idle for `minIdleMs` and are still in the stream. */
function claimable({ db, e, g }: NamedGroup, minIdleMs: number, count: number): number[] {
  const { streams } = db.engine.values;
  const found: number[] = [];
  for (const p of streams.groups.deliveredUntil(g, db.engine.now - minIdleMs))
    if (streams.has(e, streams.groups.pendingId(p, streams.ids[1])) && found.push(p) === count) break;
  return found;
}

/** Transfers idle pending entries to consumer `c` and writes them. Returns their number. */
function claimIdle(group: NamedGroup, c: number, minIdleMs: number, count: number, reply: ReplyWriter): number {
  const { db, e, g } = group;
  const { now, values } = db.engine;
  const { cursor, groups, ids } = values.streams;
  const found = claimable(group, minIdleMs, count);
  for (const p of found) {
    const id = groups.pendingId(p, ids[0]);
    values.streams.seek(e, id, id, RIGHT, cursor);
    values.streams.next(cursor);
    writeEntry(reply, db, cursor, 2);
    reply.integer(now - groups.deliveredAt(p));
    writeDeliveries(reply, groups.deliveries(p));
    groups.assign(g, c, id);
    groups.setDeliveredAt(p, now);
    groups.setDeliveries(p, groups.deliveries(p) + 1);
    groups.setActiveAt(c, now);
    group.propagatePending(p, 0);
  }
  return found.length;
}

/** Moves the cursor to the first entry not yet delivered to the group. Returns false if there is none. */
function seekUndelivered({ db, e, g }: NamedGroup): boolean {
  const { streams } = db.engine.values;
  const { groups, ids } = streams;
  const last = groups.lastDelivered(g, ids[2]);
  return streams.lastId(e, ids[1]).compare(last) > 0 && seekAfter(streams, e, last);
}

/**
 * Returns the reading consumer, creating it if needed. Replicas normally create a new consumer when they run the
 * propagated XCLAIM. NOACK propagates no XCLAIM, so this function propagates the creation instead.
 */
function readerOf(group: NamedGroup, options: ReadOptions): number {
  return options.noAck ? group.idleConsumer(options.group + 1) : group.consumer(options.group + 1);
}

/** Delivers entries to the consumer, after `hasEntries` has returned true. */
function deliver(group: NamedGroup, options: ReadOptions, reply: ReplyWriter): void {
  const { db, e, g } = group;
  const { engine } = db;
  const { streams } = engine.values;
  const { cursor, groups } = streams;
  const { claimMs, count, noAck } = options;
  db.willChange(e);
  const c = readerOf(group, options);
  const mark = reply.mark();
  const claimed = claimMs === null ? 0 : claimIdle(group, c, claimMs, count, reply);
  let n = claimed;
  let more = claimMs === null || (n < count && seekUndelivered(group));
  const lastId = engine.profile.propagatesPriorLastId ? groups.lastDelivered(g, streams.ids[2]) : null;
  while (more) {
    advanceByOne(streams, e, g, cursor.id);
    writeEntry(reply, db, cursor, claimMs === null ? 0 : 2);
    if (claimMs !== null) reply.raw(NEVER_DELIVERED);
    if (!noAck) {
      const p = groups.assign(g, c, cursor.id);
      groups.setDeliveredAt(p, engine.now);
      groups.setDeliveries(p, 1);
      groups.setActiveAt(c, engine.now);
      group.propagatePending(p, 0, lastId);
    }
    more = ++n < count && streams.next(cursor);
  }
  reply.arrayAt(mark, n);
  db.wroteSilently(group.request, group.key, 1);
  if (n > claimed && (noAck || engine.profile.propagatesEntriesRead)) group.propagateProgress();
}

/**
 * Redelivers the consumer's pending entries after `ids[0]`. Redis does not propagate this, so its replicas lack these
 * deliveries.
 */
function redeliver(group: NamedGroup, options: ReadOptions, reply: ReplyWriter): void {
  const { db, e } = group;
  const { engine } = db;
  const { streams } = engine.values;
  const { cursor, groups, ids, pendingCursor: position } = streams;
  const id = ids[0];
  db.willChange(e);
  const c = group.idleConsumer(options.group + 1);
  const mark = reply.mark();
  let n = 0;
  id.increment();
  for (let p = groups.seekPending(c, id, position); p !== NONE && n < options.count; n++) {
    groups.pendingId(p, id);
    streams.seek(e, id, id, RIGHT, cursor);
    if (streams.next(cursor)) {
      writeEntry(reply, db, cursor);
      groups.setDeliveredAt(p, engine.now);
      groups.setDeliveries(p, groups.deliveries(p) + 1);
      group.propagatePending(p, 0);
    } else {
      reply.arrayHeader(2);
      writeId(reply, db, id);
      reply.nilArray();
    }
    p = groups.nextPending(position);
  }
  reply.arrayAt(mark, n);
  if (engine.profile.countsRereads) engine.dirty++;
  if (n > 0) db.wroteSilently(group.request, group.key, 0);
}

// ── blocking ────────────────────────────────────────────────────────────────

function waitFor(blocked: Request, options: ReadOptions, { engine }: Database): KeyWait {
  const { first, last } = options;
  const reruns = engine.profile.rerunsBlockedReads;
  if (!Number.isFinite(options.count) && !reruns) options.count = BLOCKED_DEFAULT_COUNT;
  const groupIn = (request: Request, key: number, db: Database, e: number): NamedGroup => {
    const group = new NamedGroup(db, request, key, options.group);
    group.findIn(e);
    return group;
  };
  return {
    type: TYPE_STREAM,
    first,
    last,
    group:
      options.claimMs === null && blocked.len[options.group] <= MAX_TEXT_BYTES
        ? blocked.text(options.group)
        : undefined,
    /** A deleted group also unblocks the client, with an error. */
    isReady: (request, key, db, e) => {
      const group = groupIn(request, key, db, e);
      return group.g === NONE || hasEntries(group, options);
    },
    take: (request, key, reply, db, e) => {
      if (reruns && first < last) {
        if (areReadable(options, request, reply, db)) serveAll(options, request, reply, db);
        return;
      }
      const group = groupIn(request, key, db, e);
      if (group.g === NONE)
        return reply.error(reruns ? noGroupToRead(request.text(key), request.text(options.group)) : ERRORS.GROUP_GONE);
      const mark = reply.mark();
      beginStream(group.request, group.key, reply);
      seekUndelivered(group);
      deliver(group, options, reply);
      endStreams(reply, mark, 1);
    },
    keyLost: (reply, request, db) => {
      if (!reruns || areReadable(options, request, reply, db)) reply.error(ERRORS.STREAM_GONE);
    },
    dependsOnTime: options.claimMs !== null,
  };
}
