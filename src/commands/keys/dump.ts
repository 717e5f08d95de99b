/**
 * DUMP, RESTORE and RESTORE-ASKING, the variant that MIGRATE uses for an importing slot.
 *
 *   RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ count]       ttl in ms, 0 = no expiry
 *
 * A value that has already expired is validated but not stored. The TTL is propagated as an absolute timestamp.
 */
import { ERRORS } from '../../base/errors.js';
import { MODULE, NO_EXPIRY, NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';

const UNSET = -1;
const MAX_FREQUENCY = 255;

interface RestoreOptions {
  replaces: boolean;
  /** ABSTTL: the ttl argument is a Unix timestamp. */
  isAbsolute: boolean;
  idleSeconds: number;
  frequency: number;
}

/** The result of the last `readOptions`. Every key of a slot move is a RESTORE, so the object is reused. */
const parsed: RestoreOptions = { replaces: false, isAbsolute: false, idleSeconds: UNSET, frequency: UNSET };

export const dump: Handler = (request, reply, db, session) => {
  const e = db.lookup(request, 1);
  if (e === NONE) return reply.nil();
  reply.bulkBytes(session.node.dumps.lendPayload(db, e));
};

export const restore: Handler = (request, reply, db, session) => {
  const options = readOptions(request, reply);
  if (options === null) return;
  if (!options.replaces && db.find(request, 1) !== NONE) return reply.error(ERRORS.BUSY_KEY);
  const ttl = readInteger(request, 2, reply);
  if (Number.isNaN(ttl)) return;
  if (ttl < 0) return reply.error(ERRORS.INVALID_TTL);
  const { dumps } = session.node;
  const payload = db.engine.slices[0].argument(request, 3);
  if (!dumps.verify(payload, session.fromPrimary)) return reply.error(ERRORS.DUMP_CHECKSUM);
  const at = ttl === 0 ? NO_EXPIRY : ttl + (options.isAbsolute ? 0 : db.engine.now);
  const restored = dumps.build(payload, db.engine.slices[1].argument(request, 1), at);
  if (restored === NONE) {
    session.node.log('verbose', `RESTORE: ${dumps.reason}`);
    return reply.error(dumps.isUnsupported ? `${ERRORS.DUMP_FORMAT}: ${dumps.reason}` : ERRORS.DUMP_FORMAT);
  }
  put(request, db, options, restored);
  reply.ok();
};

/** Replaces the old value with the restored one, or only deletes the old value if the new one has expired. */
function put(request: Request, db: Database, options: RestoreOptions, restored: number): void {
  const { engine } = db;
  const at = db.expireAt(restored);
  const old = options.replaces ? db.peekIncludingExpired(request, 1) : NONE;
  const oldType = old === NONE ? null : db.type(old);
  if (old !== NONE) db.remove(old);
  if (at <= engine.now && engine.mayExpire) {
    db.release(restored);
    if (engine.profile.setCountsMore) engine.expiredKeys++;
    if (old === NONE) return;
    db.wrote(request, 1, EVENT.del, 1);
    db.propagateAsDeletion(request, 1, engine.profile.restoreUnlinks && engine.lazily.serverDelete);
    return;
  }
  applyUsage(db, options, restored);
  db.insert(restored);
  db.wrote(request, 1, EVENT.new, 0);
  db.wrote(request, 1, EVENT.restore, 1);
  if (oldType !== null) db.overwrote(request, 1, oldType, db.type(restored));
  if (at !== NO_EXPIRY && !options.isAbsolute) propagateAbsolute(request, db, at);
  announceArrival(db, restored);
}

/** Lets a module value catch up with the keys that it depends on, after it has come from another database. */
export function announceArrival(db: Database, e: number): void {
  if (db.kind(e) === MODULE) db.engine.values.modules.typeAt(db.record(e)).arrived?.(db, e);
}

function applyUsage(db: Database, options: RestoreOptions, e: number): void {
  const { usage, usageClock, now } = db.engine;
  if (usage === 'lfu') {
    if (options.frequency !== UNSET) db.setUsage(e, usageClock.lfuBits(now, options.frequency));
  } else if (options.idleSeconds !== UNSET) db.setUsage(e, usageClock.idleBits(now, options.idleSeconds));
}

/** Propagates the command with its TTL rewritten as a timestamp and ABSTTL appended. */
function propagateAbsolute(request: Request, db: Database, at: number): void {
  const { changes } = db.engine;
  if (changes === null) return;
  const args = changes.instead(db.index, request.argc + 1);
  args.argument(request, 0).argument(request, 1).integer(at);
  for (let i = 3; i < request.argc; i++) args.argument(request, i);
  args.text('ABSTTL');
}

function readOptions(request: Request, reply: ReplyWriter): RestoreOptions | null {
  const options = parsed;
  options.replaces = options.isAbsolute = false;
  options.idleSeconds = options.frequency = UNSET;
  for (let i = 4; i < request.argc; i++) {
    const hasMore = i + 1 < request.argc;
    if (request.is(i, 'replace')) options.replaces = true;
    else if (request.is(i, 'absttl')) options.isAbsolute = true;
    else if (request.is(i, 'idletime') && hasMore && options.frequency === UNSET) {
      options.idleSeconds = readInteger(request, ++i, reply);
      if (Number.isNaN(options.idleSeconds)) return null;
      if (options.idleSeconds < 0) return refuse(reply, ERRORS.INVALID_IDLETIME);
    } else if (request.is(i, 'freq') && hasMore && options.idleSeconds === UNSET) {
      options.frequency = readInteger(request, ++i, reply);
      if (Number.isNaN(options.frequency)) return null;
      if (options.frequency < 0 || options.frequency > MAX_FREQUENCY) return refuse(reply, ERRORS.INVALID_FREQ);
    } else return refuse(reply, ERRORS.SYNTAX);
  }
  return options;
}

function refuse(reply: ReplyWriter, text: string): null {
  reply.error(text);
  return null;
}
