/**
 * XREAD.
 *
 * A blocked client keeps one ID per stream: the requested ID, or for `$` the last ID at the time of the request.
 * Reading does not consume entries, so each XADD checks every blocked client (node/blocking).
 *
 * HOT unless the client blocks. bench: XREAD
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/door.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';
import { type KeyWait, noArray } from '../waiting.js';
import { writeEntries } from './entries.js';
import { isMark, readId } from './ids.js';
import { seekAfter } from './progress.js';
import { beginStream, COUNT_AFTER_WAIT, endStreams, type Reading, readReading } from './reading.js';

const DOLLAR = 36;
const GREATER = 62;

/** XREAD [COUNT count] [BLOCK ms] STREAMS key … id … */
export const xread: Handler = (request, reply, db, session) => {
  const reading = readReading(request, reply, false, session);
  if (reading === null || !areReadable(reading, request, reply, db)) return;
  const mark = reply.mark();
  let served = 0;
  for (let key = reading.first; key <= reading.last; key++) if (serve(request, key, reading, reply, db)) served++;
  if (served > 0) return endStreams(reply, mark, served);
  if (!reading.mayWait || session.inExec) return reply.nilArray();
  session.block(request, { timeoutMs: reading.timeoutMs, keys: waitFor(request, reading, db), timedOut: noArray });
};

/** Checks that every key is a stream or missing and every ID is valid. Otherwise replies with an error. */
function areReadable(reading: Reading, request: Request, reply: ReplyWriter, db: Database): boolean {
  for (let key = reading.first; key <= reading.last; key++) {
    if (db.lookupOf(request, key, TYPE_STREAM, reply) === WRONG) return false;
    const at = reading.idOf(key);
    if (isMark(request, at, GREATER)) {
      reply.error(ERRORS.XREAD_NEW);
      return false;
    }
    if (!isMark(request, at, DOLLAR) && !readId(request, at, db.engine.values.streams.ids[0], reply)) return false;
  }
  return true;
}

/** Writes a stream's entries after the requested ID. Writes nothing and returns false if there are none. */
function serve(request: Request, key: number, reading: Reading, reply: ReplyWriter, db: Database): boolean {
  const { streams } = db.engine.values;
  const [id, last] = streams.ids;
  const e = db.lookup(request, key); // Redis also counts a second lookup
  const at = reading.idOf(key);
  if (e === NONE || isMark(request, at, DOLLAR)) return false;
  readId(request, at, id, reply);
  if (streams.lastId(e, last).compare(id) <= 0) return false;
  const mark = reply.mark();
  beginStream(request, key, reply);
  if (writeBehind(reply, db, e, id, reading.count) > 0) return true;
  reply.dropFrom(mark); // the last entries were deleted
  return false;
}

/** Writes the entries after an ID and returns their number. */
function writeBehind(reply: ReplyWriter, db: Database, e: number, id: StreamId, count: number): number {
  const { streams } = db.engine.values;
  const { cursor, ids } = streams;
  const start = ids[2].same(id);
  start.increment();
  streams.seek(e, start, ids[3].max(), RIGHT, cursor);
  return writeEntries(reply, db, cursor, count);
}

// ── blocking ────────────────────────────────────────────────────────────────

function waitFor(request: Request, reading: Reading, db: Database): KeyWait {
  const { first, last, count } = reading;
  const ids = Array.from({ length: last - first + 1 }, (_, k) => placeOf(request, first + k, reading, db));
  const most = Number.isFinite(count) ? count : COUNT_AFTER_WAIT;
  return {
    type: TYPE_STREAM,
    first,
    last,
    hasFor(_request, key, { engine }, e) {
      const { streams } = engine.values;
      const id = ids[key - first];
      // The last id alone is not enough: the new entries may already be trimmed or deleted.
      return streams.lastId(e, streams.ids[0]).compare(id) > 0 && seekAfter(streams, e, id);
    },
    take(later, key, answer, database, e) {
      const mark = answer.mark();
      beginStream(later, key, answer);
      writeBehind(answer, database, e, ids[key - first], most);
      endStreams(answer, mark, 1);
    },
  };
}

/** Returns the ID after which a blocked client wants entries. `$` resolves to the current last ID. */
function placeOf(request: Request, key: number, reading: Reading, db: Database): StreamId {
  const id = new StreamId();
  const at = reading.idOf(key);
  if (!isMark(request, at, DOLLAR)) id.parse(request.buf, request.off[at], request.len[at], 'first');
  else {
    const e = db.peek(request, key);
    if (e !== NONE) db.engine.values.streams.lastId(e, id);
  }
  return id;
}
