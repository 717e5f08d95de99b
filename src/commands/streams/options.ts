/**
 * Parses the options of XADD and XTRIM.
 *
 *   XADD  key [NOMKSTREAM] [MAXLEN|MINID [=|~] threshold [LIMIT count]] *|ms-*|id field value …
 *   XTRIM key               MAXLEN|MINID [=|~] threshold [LIMIT count]
 *
 * Redis 8 adds KEEPREF, DELREF or ACKED to both (references.ts), and IDMP or IDMPAUTO to XADD (idempotent.ts).
 *
 * Approximate trimming (`~`) removes only whole listpack nodes, and at most LIMIT entries. Commands from the primary or
 * the AOF already carry the exact threshold, so their LIMIT is ignored.
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import { allows, type Session } from '../handler.js';
import { isCharacter, readId } from './ids.js';
import { type Strategy, strategyAt } from './references.js';

const STAR = 42;
const MINUS = 45;
const EQUALS = 61;
const TILDE = 126;

/** Without LIMIT, an approximate trim removes at most this many listpack nodes, which bounds the command's latency. */
const DEFAULT_LIMIT_NODES = 100;
/** The default LIMIT when stream-node-max-entries is 0. Otherwise the default is capped at MAX_DEFAULT_LIMIT. */
const DEFAULT_LIMIT = 10_000;
const MAX_DEFAULT_LIMIT = 1_000_000;

/** Returned instead of the next argument index after an error reply. */
const REJECTED = -1;

export class StreamOptions {
  /** The argument index of XADD's ID, or -1 for XTRIM. */
  idAt = -1;
  /** The part of the ID that the client specified. */
  chosen: 'nothing' | 'time' | 'all' = 'nothing';
  /** Whether XADD may create the stream. NOMKSTREAM sets this to false. */
  mayCreate = true;
  /** The argument index of the threshold, or 0 if nothing is trimmed. */
  thresholdAt = 0;
  /** True for MINID, whose threshold is stored in `first`. False for MAXLEN, whose threshold is stored in `length`. */
  byId = false;
  length = 0;
  isExact = true;
  /** The maximum number of entries to remove. 0 means no limit, and -1 means not given. */
  limit = -1;
  strategy: Strategy | null = null;
  /** The argument indexes of the producer and of the idempotent ID, or 0. IDMPAUTO has only a producer. */
  producerAt = 0;
  iidAt = 0;

  /** The ID for XADD. After parsing, it holds the part that the client specified. XADD then fills in the rest. */
  readonly id = new StreamId();
  readonly first = new StreamId();

  /** Resets the options for a new command. */
  begin(): this {
    this.idAt = this.limit = -1;
    this.chosen = 'nothing';
    this.mayCreate = this.isExact = true;
    this.thresholdAt = this.length = this.producerAt = this.iidAt = 0;
    this.strategy = null;
    this.byId = false;
    return this;
  }
}

/**
 * A single options object shared by all commands. Creating one per command would account for most of XADD's
 * allocations.
 */
const OPTIONS = new StreamOptions();

/** Parses XADD's options and ID. Replies with an error and returns null if they are invalid. */
export function readAddOptions(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
): StreamOptions | null {
  const options = OPTIONS.begin();
  let i = 2;
  while (i < request.argc && !isCharacter(request, i, STAR)) {
    if (isTrimOption(request, i)) {
      i = readTrimOption(request, i, options, reply);
      if (i === REJECTED) return null;
    } else if (request.is(i, 'nomkstream')) {
      options.mayCreate = false;
      i++;
    } else if (readStrategy(request, i, options, session)) i++;
    else if (isIdmpOption(request, i, session)) {
      i = readIdmpOption(request, i, options, reply);
      if (i === REJECTED) return null;
    } else if (readChosenId(request, i, options, reply)) break;
    else return null;
  }
  if (options.producerAt > 0 && options.chosen !== 'nothing' && !session.fromPrimary)
    return refuse(reply, ERRORS.IDMP_EXPLICIT_ID);
  options.idAt = i;
  return resolveLimit(options, reply, db, session);
}

/** Reads KEEPREF, DELREF or ACKED. Returns false if argument i is none of them, or is the second. */
function readStrategy(request: Request, i: number, options: StreamOptions, session: Session): boolean {
  if (options.strategy !== null || !allows(session, 'streamExtensions')) return false;
  options.strategy = strategyAt(request, i);
  return options.strategy !== null;
}

function isIdmpOption(request: Request, i: number, session: Session): boolean {
  if (!allows(session, 'streamExtensions')) return false;
  return (request.is(i, 'idmp') && i + 2 < request.argc) || (request.is(i, 'idmpauto') && i + 1 < request.argc);
}

/** Parses IDMP or IDMPAUTO. Returns the index of the next argument, or REJECTED. */
function readIdmpOption(request: Request, i: number, options: StreamOptions, reply: ReplyWriter): number {
  const isAuto = request.is(i, 'idmpauto');
  if (options.producerAt > 0) reply.error(ERRORS.IDMP_TWICE);
  else if (request.len[i + 1] === 0) reply.error(isAuto ? ERRORS.IDMPAUTO_NO_PRODUCER : ERRORS.IDMP_NO_PRODUCER);
  else if (!isAuto && request.len[i + 2] === 0) reply.error(ERRORS.IDMP_NO_IID);
  else {
    options.producerAt = i + 1;
    options.iidAt = isAuto ? 0 : i + 2;
    return i + (isAuto ? 2 : 3);
  }
  return REJECTED;
}

/** Parses `id` or `ms-*`. */
function readChosenId(request: Request, i: number, options: StreamOptions, reply: ReplyWriter): boolean {
  const { buf } = request;
  const off = request.off[i];
  const end = off + request.len[i];
  let dash = off;
  while (dash < end && buf[dash] !== MINUS && buf[dash] !== 0) dash++;
  const hasStar = dash + 1 < end && buf[dash] === MINUS && buf[dash + 1] === STAR;
  const isOpen = hasStar && (dash + 2 === end || buf[dash + 2] === 0);
  options.chosen = isOpen ? 'time' : 'all';
  if (!isOpen) return readId(request, i, options.id, reply);
  if (options.id.parse(buf, off, dash - off, 'first')) return true;
  reply.error(ERRORS.STREAM_ID);
  return false;
}

/** Like `readAddOptions`, for XTRIM. */
export function readTrimOptions(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
): StreamOptions | null {
  const options = OPTIONS.begin();
  for (let i = 2; i < request.argc; ) {
    if (isTrimOption(request, i)) i = readTrimOption(request, i, options, reply);
    else if (readStrategy(request, i, options, session)) i++;
    else return refuse(reply, ERRORS.SYNTAX);
    if (i === REJECTED) return null;
  }
  return resolveLimit(options, reply, db, session, 'must trim');
}

/** Whether argument i is MAXLEN, MINID or LIMIT and is followed by a value. */
function isTrimOption(request: Request, i: number): boolean {
  return i + 1 < request.argc && (request.is(i, 'maxlen') || request.is(i, 'minid') || request.is(i, 'limit'));
}

/** Parses one trim option. Returns the index of the next argument, or REJECTED. */
function readTrimOption(request: Request, i: number, options: StreamOptions, reply: ReplyWriter): number {
  if (request.is(i, 'limit')) {
    options.limit = readAmount(request, i + 1, ERRORS.TRIM_LIMIT, reply);
    return Number.isNaN(options.limit) ? REJECTED : i + 2;
  }
  if (options.thresholdAt > 0) {
    reply.error(ERRORS.TRIM_TWICE);
    return REJECTED;
  }
  options.byId = request.is(i, 'minid');
  let at = i + 1;
  if (at + 1 < request.argc && (isCharacter(request, at, TILDE) || isCharacter(request, at, EQUALS))) {
    options.isExact = isCharacter(request, at, EQUALS);
    at++;
  }
  options.thresholdAt = at;
  if (options.byId) return readId(request, at, options.first, reply) ? at + 1 : REJECTED;
  options.length = readAmount(request, at, ERRORS.TRIM_LENGTH, reply);
  return Number.isNaN(options.length) ? REJECTED : at + 1;
}

function readAmount(request: Request, i: number, error: string, reply: ReplyWriter): number {
  const n = readInteger(request, i, reply);
  if (n >= 0 || Number.isNaN(n)) return n;
  reply.error(error);
  return Number.NaN;
}

/** Resolves the LIMIT after all options are parsed. Replies with an error and returns null if they conflict. */
function resolveLimit(
  options: StreamOptions,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  mustTrim?: 'must trim',
): StreamOptions | null {
  const { thresholdAt, isExact, limit } = options;
  if (limit > 0 && thresholdAt === 0) return refuse(reply, ERRORS.LIMIT_WITHOUT_TRIM);
  if (mustTrim && thresholdAt === 0) return refuse(reply, ERRORS.TRIM_NO_STRATEGY);
  if (limit >= 0 && isExact && !session.fromPrimary) return refuse(reply, ERRORS.TRIM_LIMIT_EXACT);
  if (isExact || session.fromPrimary) options.limit = 0;
  else if (limit < 0) {
    const usual = DEFAULT_LIMIT_NODES * db.engine.values.limits.streamNodeMaxEntries;
    options.limit = usual <= 0 ? DEFAULT_LIMIT : Math.min(usual, MAX_DEFAULT_LIMIT);
  }
  return options;
}

function refuse(reply: ReplyWriter, error: string): null {
  reply.error(error);
  return null;
}
