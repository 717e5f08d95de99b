/**
 * XREAD reads new entries from one or more streams.
 *
 * A blocked client keeps one ID per stream: the requested ID or, for `$`, the stream's last ID at the time of the
 * request. In newer profiles `+` reads the last entry, and blocks like `$` if there is none. Reading does not consume
 * entries, so XADD checks every client blocked on the stream (node/blocking).
 *
 * HOT path unless the client blocks (benchmark: XREAD).
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { LEFT, RIGHT } from '../../keyspace/types/common.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';
import { type KeyWait, replyNilArray } from '../blocking.js';
import { writeEntries, writeEntry } from './entries.js';
import { isCharacter, readId } from './ids.js';
import { seekAfter } from './progress.js';
import { beginStream, BLOCKED_DEFAULT_COUNT, endStreams, type ReadOptions, readOptions } from './read-options.js';

const DOLLAR = 36;
const GREATER = 62;
const PLUS = 43;

/** XREAD [COUNT count] [BLOCK ms] STREAMS key … id … */
export const xread: Handler = (request, reply, db, session) => {
  const options = readOptions(request, reply, false, session);
  if (options === null || !areReadable(options, request, reply, db)) return;
  const mark = reply.mark();
  let served = 0;
  for (let key = options.first; key <= options.last; key++) if (serve(request, key, options, reply, db)) served++;
  if (served > 0) return endStreams(reply, mark, served);
  if (!options.mayBlock || session.inExec) return reply.nilArray();
  session.block(request, {
    timeoutMs: options.timeoutMs,
    keys: waitFor(request, options, db),
    timedOut: replyNilArray,
  });
};

/** Checks that every key is a stream or missing and every ID is valid. Otherwise replies with an error. */
function areReadable(options: ReadOptions, request: Request, reply: ReplyWriter, db: Database): boolean {
  for (let key = options.first; key <= options.last; key++) {
    if (db.lookupOf(request, key, TYPE_STREAM, reply) === WRONG) return false;
    const at = options.idOf(key);
    if (isCharacter(request, at, GREATER)) {
      reply.error(ERRORS.XREAD_NEW);
      return false;
    }
    if (!isFromEnd(request, at, db) && !readId(request, at, db.engine.values.streams.ids[0], reply)) return false;
  }
  return true;
}

/** True for `$` and `+`. */
function isFromEnd(request: Request, at: number, db: Database): boolean {
  return isCharacter(request, at, DOLLAR) || (db.engine.profile.xreadPlus !== null && isCharacter(request, at, PLUS));
}

/** Writes the last entry of a stream. Writes nothing and returns false if there is none. */
function serveLast(request: Request, key: number, reply: ReplyWriter, db: Database, e: number): boolean {
  const { streams } = db.engine.values;
  const { cursor, ids } = streams;
  const from = db.engine.profile.xreadPlus === 'last id' ? streams.lastId(e, ids[0]) : ids[0].min();
  streams.seek(e, from, ids[1].max(), LEFT, cursor);
  if (!streams.next(cursor)) return false;
  beginStream(request, key, reply);
  reply.arrayHeader(1);
  writeEntry(reply, db, cursor);
  return true;
}

/** Writes a stream's entries after the requested ID. Writes nothing and returns false if there are none. */
function serve(request: Request, key: number, options: ReadOptions, reply: ReplyWriter, db: Database): boolean {
  const { streams } = db.engine.values;
  const [id, last] = streams.ids;
  const e = db.lookup(request, key); // as in Redis, this second lookup also counts as a hit or miss
  const at = options.idOf(key);
  if (e === NONE || isCharacter(request, at, DOLLAR)) return false;
  if (isCharacter(request, at, PLUS)) return serveLast(request, key, reply, db, e);
  readId(request, at, id, reply);
  if (streams.lastId(e, last).compare(id) <= 0) return false;
  const mark = reply.mark();
  beginStream(request, key, reply);
  if (writeAfter(reply, db, e, id, options.count) > 0) return true;
  reply.dropFrom(mark); // all entries after the ID were deleted
  return false;
}

/** Writes up to `count` entries that follow `id`. Returns the number of entries written. */
function writeAfter(reply: ReplyWriter, db: Database, e: number, id: StreamId, count: number): number {
  const { streams } = db.engine.values;
  const { cursor, ids } = streams;
  const start = ids[2].setFrom(id);
  start.increment();
  streams.seek(e, start, ids[3].max(), RIGHT, cursor);
  return writeEntries(reply, db, cursor, count);
}

// ── blocking ────────────────────────────────────────────────────────────────

function waitFor(request: Request, options: ReadOptions, db: Database): KeyWait {
  const { first, last, count } = options;
  const ids = Array.from({ length: last - first + 1 }, (_, k) => startIdOf(request, first + k, options, db));
  const reruns = db.engine.profile.rerunsBlockedReads;
  const max = Number.isFinite(count) || reruns ? count : BLOCKED_DEFAULT_COUNT;
  const isReady = (_request: Request, key: number, { engine }: Database, e: number): boolean => {
    const { streams } = engine.values;
    const id = ids[key - first];
    // Comparing with the last ID is not enough, because the new entries may already have been trimmed or deleted.
    return streams.lastId(e, streams.ids[0]).compare(id) > 0 && seekAfter(streams, e, id);
  };
  return {
    type: TYPE_STREAM,
    first,
    last,
    isReady,
    take(later, readyKey, lateReply, database, readyEntry) {
      const readsAll = reruns && first < last;
      if (readsAll && !areReadable(options, later, lateReply, database)) return;
      const mark = lateReply.mark();
      let served = 0;
      for (let key = readsAll ? first : readyKey; key <= (readsAll ? last : readyKey); key++) {
        const e = readsAll ? database.lookup(later, key) : readyEntry;
        if (readsAll && (e === NONE || !isReady(later, key, database, e))) continue;
        beginStream(later, key, lateReply);
        writeAfter(lateReply, database, e, ids[key - first], max);
        served++;
      }
      endStreams(lateReply, mark, served);
    },
  };
}

/** Returns the exclusive start ID for a client that is about to block. `$` resolves to the stream's current last ID. */
function startIdOf(request: Request, key: number, options: ReadOptions, db: Database): StreamId {
  const id = new StreamId();
  const at = options.idOf(key);
  if (!isFromEnd(request, at, db)) id.parse(request.buf, request.off[at], request.len[at], 'first');
  else {
    const e = db.peek(request, key);
    if (e !== NONE) db.engine.values.streams.lastId(e, id);
  }
  return id;
}
