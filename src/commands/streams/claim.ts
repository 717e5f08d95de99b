/**
 * Pending entries that go from one consumer to another: XCLAIM the named ones, XAUTOCLAIM those that lay too long.
 *
 *   pending, still in the stream      ▸ given to the consumer, and to the reply
 *   pending, deleted from the stream  ▸ pending no more: nobody can do anything with it
 *   in the stream, not pending        ▸ left alone; with FORCE made pending
 *
 * The consumer is made with the first entry that it gets. Replicas are told of each entry by itself (named-group.ts):
 * XCLAIM again, with all that the client has left open.
 */
import { ERRORS, unknownClaimOption } from '../../base/errors.js';
import { NONE, TYPE_STREAM } from '../../keyspace/entry.js';
import { Copies } from '../../keyspace/types/copies.js';
import { RIGHT } from '../../keyspace/types/door.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { writeEntry } from './entries.js';
import { readId, readStart, writeId } from './ids.js';
import { NamedGroup } from './named-group.js';
import { findOrRefuse, isThere } from './pending.js';
import { advanceTo } from './progress.js';

const CONSUMER = 3;
const MIN_IDLE = 4;
const FIRST_ID = 5;

const NOT_SAID = -1;

/** An order to claim, and what it does with each entry. */
class Claim {
  /** Entries that were delivered later than this many ms ago stay where they are. */
  minIdleMs = 0;
  deliveredAt = NOT_SAID;
  /** RETRYCOUNT; where it is not said the count goes up by one, unless only ids are asked for. */
  deliveries = NOT_SAID;
  isForced = false;
  justIds = false;
  /** The consumer, once there is one. */
  private consumer = NONE;

  constructor(
    readonly group: NamedGroup,
    readonly reply: ReplyWriter,
  ) {}

  /**
   * Gives one entry to the consumer: `p` if it is pending, else NONE. Argument i is its id as the client wrote it, 0
   * where it did not.
   */
  take(id: StreamId, p: number, i: number): 'taken' | 'left' | 'gone' {
    const { group } = this;
    const { db, e, g } = group;
    const { streams } = db.engine.values;
    const { cursor, groups } = streams;
    streams.seek(e, id, id, RIGHT, cursor);
    if (!streams.next(cursor)) {
      if (p !== NONE) this.forget(p, i);
      return 'gone';
    }
    const { now } = db.engine;
    if (p === NONE && !this.isForced) return 'left';
    if (p !== NONE && this.minIdleMs > 0 && now - groups.deliveredAt(p) < this.minIdleMs) return 'left';
    const before = p === NONE ? 1 : groups.deliveries(p);
    if (this.consumer === NONE) this.consumer = group.consumer(CONSUMER);
    const own = groups.assign(g, this.consumer, id);
    groups.setDeliveredAt(own, this.deliveredAt);
    groups.setDeliveries(own, this.deliveries === NOT_SAID ? before + (this.justIds ? 0 : 1) : this.deliveries);
    if (this.justIds) writeId(this.reply, db, id);
    else writeEntry(this.reply, db, cursor);
    group.tellPending(own, i);
    db.engine.dirty++;
    return 'taken';
  }

  private forget(p: number, i: number): void {
    const { group } = this;
    const { engine } = group.db;
    group.tellPending(p, i);
    engine.values.streams.groups.acknowledge(group.g, p);
    engine.dirty++;
  }
}

// ── XCLAIM ──────────────────────────────────────────────────────────────────

/** XCLAIM key group consumer min-idle-ms id … [IDLE ms | TIME ms] [RETRYCOUNT n] [FORCE] [JUSTID] [LASTID id] */
export const xclaim: Handler = (request, reply, db) => {
  const group = findOrRefuse(request, reply, db);
  if (group === null) return;
  const claim = new Claim(group, reply);
  if (!readMinIdle(claim, request, reply, ERRORS.XCLAIM_MIN_IDLE)) return;
  const { groups, ids } = db.engine.values.streams;
  const id = ids[0];
  const end = endOfIds(request, id);
  const last = ids[1].set(0, 0, 0, 0);
  if (!readClaimOptions(claim, request, end, last)) return;
  db.willChange(group.e);
  let goesOn = last.compare(groups.lastDelivered(group.g, id)) > 0;
  if (goesOn) advanceTo(db.engine.values.streams, group.e, group.g, last);
  const mark = reply.mark();
  let count = 0;
  const { dirty } = db.engine;
  for (let i = FIRST_ID; i < end; i++) {
    id.parse(request.buf, request.off[i], request.len[i], 'first');
    if (claim.take(id, groups.findPending(group.g, id), i) === 'taken') count++;
  }
  reply.arrayAt(mark, count);
  if (db.engine.dirty !== dirty) goesOn = false; // each XCLAIM has said the last id, too
  if (goesOn) {
    group.tellProgress();
    db.engine.dirty++;
  }
  db.engine.changes?.prevent();
};

/** The first argument behind the ids: what is no id is an option. */
function endOfIds(request: Request, id: StreamId): number {
  let i = FIRST_ID;
  while (i < request.argc && id.parse(request.buf, request.off[i], request.len[i], 'first')) i++;
  return i;
}

/** False where an option is wrong, and the reply says so. */
function readClaimOptions(claim: Claim, request: Request, from: number, last: StreamId): boolean {
  const { reply, group } = claim;
  const { now } = group.db.engine;
  for (let i = from; i < request.argc; i++) {
    const hasValue = i + 1 < request.argc;
    if (request.is(i, 'force')) claim.isForced = true;
    else if (request.is(i, 'justid')) claim.justIds = true;
    else if (request.is(i, 'idle') && hasValue) {
      claim.deliveredAt = now - readOption(request, ++i, reply, ERRORS.XCLAIM_IDLE);
      if (Number.isNaN(claim.deliveredAt)) return false;
    } else if (request.is(i, 'time') && hasValue) {
      claim.deliveredAt = readOption(request, ++i, reply, ERRORS.XCLAIM_TIME);
      if (Number.isNaN(claim.deliveredAt)) return false;
    } else if (request.is(i, 'retrycount') && hasValue) {
      claim.deliveries = readOption(request, ++i, reply, ERRORS.XCLAIM_RETRYCOUNT);
      if (Number.isNaN(claim.deliveries)) return false;
    } else if (request.is(i, 'lastid') && hasValue) {
      if (!readId(request, ++i, last, reply)) return false;
    } else {
      reply.error(unknownClaimOption(request.text(i)));
      return false;
    }
  }
  // The clock of a client may be ahead of ours: that is no reason to refuse.
  if (claim.deliveredAt < 0 || claim.deliveredAt > now) claim.deliveredAt = now;
  claim.deliveries = claim.deliveries < 0 ? NOT_SAID : Math.min(claim.deliveries, Number.MAX_SAFE_INTEGER);
  return true;
}

function readOption(request: Request, i: number, reply: ReplyWriter, refusal: string): number {
  const n = integerAt(request, i);
  if (Number.isNaN(n)) reply.error(refusal);
  return n;
}

function readMinIdle(claim: Claim, request: Request, reply: ReplyWriter, refusal: string): boolean {
  claim.minIdleMs = readOption(request, MIN_IDLE, reply, refusal);
  return !Number.isNaN(claim.minIdleMs);
}

// ── XAUTOCLAIM ──────────────────────────────────────────────────────────────

const START = 5;
const COUNT_AT_FIRST = 100;
/** Pending entries that are looked at for each one that may be claimed. */
const TRIES = 10;
/** Redis keeps room for so many ids of 16 bytes. */
const COUNT_MAX = 2 ** 59;

/**
 * XAUTOCLAIM key group consumer min-idle-ms start [COUNT n] [JUSTID]
 *
 * Answers with the id to go on from, what was claimed, and the ids of entries that are in the stream no more.
 */
export const xautoclaim: Handler = (request, reply, db) => {
  const e = db.lookup(request, 1); // before the options are read, as in Redis: a look is counted
  const isStream = e === NONE || db.lastType === TYPE_STREAM;
  const minIdleMs = readOption(request, MIN_IDLE, reply, ERRORS.XAUTOCLAIM_MIN_IDLE);
  if (Number.isNaN(minIdleMs)) return;
  const { streams } = db.engine.values;
  const start = streams.ids[0];
  if (!readStart(request, START, start, reply)) return;
  const options = readAutoOptions(request, reply);
  if (options === null) return;
  if (!isStream) return reply.error(ERRORS.WRONGTYPE);
  const group = new NamedGroup(db, request, 1, 2);
  group.findIn(e);
  if (!isThere(group, reply)) return;
  db.willChange(e);
  const claim = new Claim(group, reply);
  claim.minIdleMs = minIdleMs;
  claim.justIds = options.justIds;
  claim.deliveredAt = db.engine.now;
  reply.arrayHeader(3);
  claimFrom(start, claim, options.count);
  db.engine.changes?.prevent();
};

/** Claims up to `count` pending entries from an id on, and writes the three parts of the reply. */
function claimFrom(id: StreamId, claim: Claim, count: number): void {
  const { group, reply } = claim;
  const { groups, pendingCursor: place } = group.db.engine.values.streams;
  const gone = new Copies();
  const mark = reply.mark();
  let taken = 0;
  let p = groups.seekPending(group.g, id, place);
  for (let tries = count * TRIES; p !== NONE && tries > 0 && taken + gone.count < count; tries--) {
    const became = claim.take(groups.pendingId(p, id), p, 0);
    if (became === 'taken') taken++;
    else if (became === 'gone') gone.add(id.text(group.db.engine.slices[3]));
    // Where an entry was taken off the list the walk begins anew: its place is that of the next one.
    p = became === 'gone' ? groups.seekPending(group.g, id, place) : groups.nextPending(place);
  }
  reply.arrayAt(mark, taken);
  const claimed = reply.takeFrom(mark); // only now it is known where to go on, and that stands first
  writeId(reply, group.db, p === NONE ? id.min() : groups.pendingId(p, id));
  reply.rawBytes(claimed);
  gone.writeAll(reply);
}

interface AutoOptions {
  readonly count: number;
  readonly justIds: boolean;
}

/** Null where an option is wrong, and the reply says so. */
function readAutoOptions(request: Request, reply: ReplyWriter): AutoOptions | null {
  let count = COUNT_AT_FIRST;
  let justIds = false;
  for (let i = START + 1; i < request.argc; i++) {
    if (request.is(i, 'justid')) justIds = true;
    else if (request.is(i, 'count') && i + 1 < request.argc) {
      count = integerAt(request, ++i);
      if (count >= 1 && count <= COUNT_MAX) continue;
      reply.error(ERRORS.XAUTOCLAIM_COUNT);
      return null;
    } else {
      reply.error(ERRORS.SYNTAX);
      return null;
    }
  }
  return { count, justIds };
}
