/**
 * XADD, XTRIM, XDEL and XSETID.
 *
 * XADD and XTRIM are rewritten to be deterministic before they are propagated. A generated ID is made explicit. An
 * approximate trim depends on how this server has divided the stream into listpack nodes, so it is rewritten as an
 * exact trim.
 *
 *   XADD k MAXLEN ~ 1000 * f v   ──▶   XADD k MAXLEN = 1042 1700000000000-5 f v
 *
 * HOT path (benchmark: XADD).
 */
import { ERRORS, wrongArity } from '../../base/errors.js';
import { NONE, STREAM, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { ArgsBuilder } from '../../keyspace/changes.js';
import type { Database } from '../../keyspace/database.js';
import { LEFT } from '../../keyspace/types/common.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, readInteger, sizeOf } from '../arguments.js';
import type { Handler, Session } from '../handler.js';
import { readId, writeId } from './ids.js';
import { readAddOptions, readTrimOptions, type StreamOptions } from './options.js';
import { contentId, Message } from './idempotent.js';
import { trimReferenced } from './references.js';
import { Slice } from '../../base/slice.js';

/** The maximum size of a stream entry, including its fields. A larger entry would not fit in a Redis listpack. */
const ENTRY_BYTES_MAX = 2 ** 30;

/** XADD key [options] *|ms-*|id field value … */
export const xadd: Handler = (request, reply, db, session) => {
  const options = readAddOptions(request, reply, db, session);
  if (options === null) return;
  const { id, idAt } = options;
  const count = request.argc - idAt - 1;
  if (count < 2 || count % 2 !== 0) return reply.error(wrongArity('xadd'));
  if (options.chosen === 'all' && id.isZero) return reply.error(ERRORS.XADD_ZERO);
  let e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  if (e === NONE && !options.mayCreate) return reply.nil();
  const { streams } = db.engine.values;
  const message = options.producerAt === 0 ? null : messageOf(request, db, options);
  if (message !== null && e !== NONE && options.chosen === 'nothing') {
    // Redis propagates a duplicate with `*` as its ID. It must not be added, even if its record has expired here.
    if (message.find(e, id) || session.fromPrimary) return replyDuplicate(reply, db, e, id);
  }
  const last = e === NONE ? streams.ids[2].min() : streams.lastId(e, streams.ids[2]);
  const error = completeId(options, last, db);
  if (error !== null) return reply.error(error);
  if (sizeOf(request) > ENTRY_BYTES_MAX) return reply.error(ERRORS.XADD_TOO_LARGE);
  if (e === NONE) e = createStream(request, 1, db);
  streams.append(e, id, request, idAt + 1, count / 2);
  message?.record(e, id);
  db.wrote(request, 1, EVENT.xadd, 1);
  if (options.thresholdAt > 0 && trim(db, e, options) > 0) db.wrote(request, 1, EVENT.xtrim, 0);
  writeId(reply, db, id);
  if (options.chosen !== 'all' || !options.isExact) propagateExact(request, db, e, options);
};

/** Creates an empty stream under the key in argument `i`. */
export function createStream(request: Request, i: number, db: Database): number {
  const e = db.create(request, i, STREAM, 0);
  db.engine.values.streams.producers.adoptLimits(e);
  return e;
}

function messageOf(request: Request, db: Database, { idAt, iidAt, producerAt }: StreamOptions): Message {
  const iid = iidAt === 0 ? contentId(request, idAt + 1) : new Slice().argument(request, iidAt);
  return new Message(db, request, producerAt, iid);
}

/** Answers a repeated message with the ID of the original. Nothing is propagated. */
function replyDuplicate(reply: ReplyWriter, db: Database, e: number, id: StreamId): void {
  const { producers } = db.engine.values.streams;
  producers.set(e, 'duplicates', producers.get(e, 'duplicates') + 1);
  writeId(reply, db, id);
}

/** Generates the missing parts of a new entry's ID. Returns an error message or null. */
function completeId({ id, chosen }: StreamOptions, last: StreamId, { engine }: Database): string | null {
  if (last.isMax) return ERRORS.XADD_EXHAUSTED;
  if (chosen === 'nothing') id.time(engine.now);
  if (id.compare(last) > 0) return null;
  const isOfLastTime = id.msHigh === last.msHigh && id.msLow === last.msLow;
  if (chosen === 'all' || (chosen === 'time' && !isOfLastTime)) return ERRORS.XADD_LOW;
  id.setFrom(last).increment();
  const isUsedUp = chosen === 'time' && id.seqLow === 0 && id.seqHigh === 0;
  if (!isUsedUp) return null;
  return engine.profile.xaddSequenceTooLow ? ERRORS.XADD_LOW : ERRORS.XADD_TOO_LARGE;
}

/** XTRIM key MAXLEN|MINID [=|~] threshold [LIMIT count] */
export const xtrim: Handler = (request, reply, db, session) => {
  const options = readTrimOptions(request, reply, db, session);
  if (options === null) return;
  const e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  const count = e === NONE ? 0 : trim(db, e, options);
  reply.integer(count);
  if (count === 0) return;
  db.wrote(request, 1, EVENT.xtrim, count);
  if (!options.isExact) propagateExact(request, db, e, options);
};

function checksReferences({ strategy }: StreamOptions): boolean {
  return strategy === 'delref' || strategy === 'acked';
}

/** Trims a stream and returns the number of entries removed. */
function trim(db: Database, e: number, options: StreamOptions): number {
  const { byId, first, length, isExact, limit } = options;
  const { streams } = db.engine.values;
  if (checksReferences(options)) return trimReferenced(streams, e, options);
  return byId ? streams.trimToId(e, first, isExact, limit) : streams.trimToLength(e, length, isExact, limit);
}

/** Propagates XADD or XTRIM with the generated ID and the exact threshold that trimming reached. */
function propagateExact(request: Request, db: Database, e: number, options: StreamOptions): void {
  const { changes, slices } = db.engine;
  if (changes === null) return;
  const { id, idAt, isExact, thresholdAt } = options;
  const args = changes.instead(db.index, request.argc);
  for (let i = 0; i < request.argc; i++) {
    if (i === idAt && options.chosen !== 'all') args.slice(id.text(slices[3]));
    else if (isExact || i < thresholdAt - 1 || i > thresholdAt) args.argument(request, i);
    else if (i < thresholdAt) args.text('=');
    else writeThreshold(args, db, e, options);
  }
}

/**
 * Writes the exact threshold to propagate. For MINID, this is the ID of the stream's first listpack node, as in Redis,
 * even if the entry with that ID has been deleted.
 */
function writeThreshold(args: ArgsBuilder, db: Database, e: number, options: StreamOptions): void {
  const { byId, first } = options;
  const { slices, values } = db.engine;
  const { streams } = values;
  if (!byId) args.integer(streams.length(e));
  else if (checksReferences(options)) args.slice(first.text(slices[3]));
  else {
    const node = streams.firstNode(e);
    args.slice((node === NONE ? first.max() : streams.nodeId(node, first)).text(slices[3]));
  }
}

/** XDEL key id … */
export function xdel(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  const { streams } = db.engine.values;
  const id = streams.ids[0];
  for (let i = 2; i < request.argc; i++) if (!readId(request, i, id, reply)) return;
  let count = 0;
  for (let i = 2; i < request.argc; i++) if (readId(request, i, id, reply) && streams.remove(e, id)) count++;
  if (count > 0) db.wrote(request, 1, EVENT.xdel, count);
  reply.integer(count);
}

/** XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id] */
export function xsetid(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const { streams } = db.engine.values;
  const [id, deleted, highest] = streams.ids;
  if (!readId(request, 2, id, reply)) return;
  deleted.min();
  let added = -1;
  for (let i = 3; i < request.argc; i += 2) {
    const hasValue = i + 1 < request.argc;
    if (hasValue && request.is(i, 'entriesadded')) {
      added = readInteger(request, i + 1, reply);
      if (Number.isNaN(added)) return;
      if (!Number.isFinite(added)) added = Number(int64At(request, i + 1)); // rounding to a double is acceptable
      if (added < 0) return reply.error(ERRORS.XSETID_ADDED);
    } else if (hasValue && request.is(i, 'maxdeletedid')) {
      if (!readId(request, i + 1, deleted, reply)) return;
      if (id.compare(deleted) < 0) return reply.error(ERRORS.XSETID_BELOW_DELETED);
    } else return reply.error(ERRORS.SYNTAX);
  }
  const e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.error(ERRORS.NO_KEY);
  const checksDeleted = db.engine.profile.xsetidChecksMaxDeleted && !session.fromPrimary;
  if (checksDeleted && id.compare(streams.maxDeletedId(e, highest)) < 0) return reply.error(ERRORS.XSETID_BELOW_MAX);
  const length = streams.length(e);
  if (length > 0 && id.compare(highestId(db, e, highest)) < 0) return reply.error(ERRORS.XSETID_LOW);
  if (length > 0 && added >= 0 && added < length) return reply.error(ERRORS.XSETID_ADDED_TOO_LOW);
  streams.setLastId(e, id);
  if (added >= 0) streams.setEntriesAdded(e, added);
  if (!deleted.isZero) streams.setMaxDeletedId(e, deleted);
  reply.ok();
  db.wrote(request, 1, EVENT.xsetid, 1);
}

/** Returns the highest ID among the entries that are not deleted. */
function highestId(db: Database, e: number, out: StreamId): StreamId {
  const { streams } = db.engine.values;
  const { cursor } = streams;
  streams.seek(e, out.min(), streams.ids[3].max(), LEFT, cursor);
  return streams.next(cursor) ? out.setFrom(cursor.id) : out;
}
