/**
 * XCLAIM and XAUTOCLAIM, which transfer pending entries to another consumer.
 *
 * A pending entry that is still in the stream is assigned to the consumer and returned. A pending entry that was
 * deleted from the stream is removed from the pending entries list (PEL). An entry that is not pending is ignored,
 * unless FORCE is given.
 *
 * Redis 7.0 creates the consumer when it claims its first entry, and later versions always do. Each claimed entry is
 * propagated as a separate XCLAIM with explicit options (named-group.ts).
 */
import { ERRORS, unknownClaimOption } from '../../base/errors.js';
import { NONE, TYPE_STREAM } from '../../keyspace/entry.js';
import { Workspace } from '../../keyspace/scratch.js';
import { Copies } from '../../keyspace/types/copies.js';
import { RIGHT } from '../../keyspace/types/common.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { writeEntry } from './entries.js';
import { readId, readStart, writeId } from './ids.js';
import { NamedGroup } from './named-group.js';
import { findGroupOrReply, checkGroupExists } from './pending.js';
import { advanceTo } from './progress.js';

const CONSUMER = 3;
const MIN_IDLE = 4;
const FIRST_ID = 5;

const UNSET = -1;

/** Holds the options of XCLAIM or XAUTOCLAIM and claims individual entries. */
class Claim {
  /** Entries that have been idle for less than this are not claimed. */
  minIdleMs = 0;
  deliveredAt = UNSET;
  /** RETRYCOUNT. If it is not given, the delivery count is incremented, except with JUSTID. */
  deliveries = UNSET;
  isForced = false;
  justIds = false;
  /**
   * True if a deleted entry becomes pending. Only the commands that recreate a stream name a deleted entry that is not
   * pending, because a client's XCLAIM is propagated through its effects.
   */
  restoresDeleted = false;
  /** The claiming consumer. It is NONE until the first entry is claimed. */
  private consumer = NONE;

  constructor(
    readonly group: NamedGroup,
    readonly reply: ReplyWriter,
  ) {}

  /**
   * Tries to claim the stream entry `id`. `p` is the matching PEL entry, or NONE. `i` is the index of the argument that
   * contains the ID, or 0 if the ID is not in the request.
   */
  take(id: StreamId, p: number, i: number): 'taken' | 'left' | 'gone' {
    const { group } = this;
    const { db, e, g } = group;
    const { streams } = db.engine.values;
    const { cursor, groups } = streams;
    streams.seek(e, id, id, RIGHT, cursor);
    const isRestored = this.restoresDeleted && p === NONE;
    if (!streams.next(cursor) && !isRestored) {
      if (p !== NONE) this.removePending(p, i);
      return 'gone';
    }
    const { now } = db.engine;
    if (p === NONE && !this.isForced) return 'left';
    const isRecent = p !== NONE && this.minIdleMs > 0 && now - groups.deliveredAt(p) < this.minIdleMs;
    if (isRecent && !groups.isReleased(p)) return 'left';
    const before = p === NONE ? 1 : groups.deliveries(p);
    if (this.consumer === NONE) this.consumer = group.consumer(CONSUMER);
    const own = groups.assign(g, this.consumer, id);
    groups.setActiveAt(this.consumer, now);
    groups.setDeliveredAt(own, this.deliveredAt);
    groups.setDeliveries(own, this.deliveries === UNSET ? before + (this.justIds ? 0 : 1) : this.deliveries);
    if (this.justIds) writeId(this.reply, db, id);
    else writeEntry(this.reply, db, cursor);
    group.propagatePending(own, i);
    db.wroteSilently(group.request, group.key, 1);
    return 'taken';
  }

  /** Ends the command. It is propagated through its effects only. */
  finish(): void {
    const { engine } = this.group.db;
    if (this.consumer === NONE && engine.profile.consumerActivity) this.group.idleConsumer(CONSUMER);
    engine.changes?.prevent();
  }

  private removePending(p: number, i: number): void {
    const { group } = this;
    const { engine } = group.db;
    if (engine.values.streams.groups.isReleased(p)) group.propagateAck(p);
    else group.propagatePending(p, i);
    engine.values.streams.groups.acknowledge(group.g, p);
    group.db.wroteSilently(group.request, group.key, 1);
  }
}

// ── XCLAIM ──────────────────────────────────────────────────────────────────

/** XCLAIM key group consumer min-idle-ms id … [IDLE ms | TIME ms] [RETRYCOUNT n] [FORCE] [JUSTID] [LASTID id] */
export const xclaim: Handler = (request, reply, db, session) => {
  const group = findGroupOrReply(request, reply, db);
  if (group === null) return;
  const claim = new Claim(group, reply);
  if (!readMinIdle(claim, request, reply, ERRORS.XCLAIM_MIN_IDLE)) return;
  const { groups, ids } = db.engine.values.streams;
  const id = ids[0];
  const end = endOfIds(request, id);
  const last = ids[1].set(0, 0, 0, 0);
  if (!readClaimOptions(claim, request, end, last)) return;
  claim.restoresDeleted = session.fromPrimary && claim.isForced && claim.justIds;
  db.willChange(group.e);
  db.touchModified(group.e);
  let advances = last.compare(groups.lastDelivered(group.g, id)) > 0;
  if (advances) advanceTo(db.engine.values.streams, group.e, group.g, last);
  const mark = reply.mark();
  let count = 0;
  const { dirty } = db.engine;
  for (let i = FIRST_ID; i < end; i++) {
    id.parse(request.buf, request.off[i], request.len[i], 'first');
    if (claim.take(id, groups.findPending(group.g, id), i) === 'taken') count++;
  }
  reply.arrayAt(mark, count);
  if (db.engine.dirty !== dirty) advances = false; // each propagated XCLAIM includes LASTID
  if (advances) {
    group.propagateProgress();
    db.wroteSilently(request, 1, 1);
  }
  claim.finish();
};

/** Returns the index of the first argument that is not an ID. The options start there. */
function endOfIds(request: Request, id: StreamId): number {
  let i = FIRST_ID;
  while (i < request.argc && id.parse(request.buf, request.off[i], request.len[i], 'first')) i++;
  return i;
}

/** Parses the options of XCLAIM. Replies with an error and returns false if an option is invalid. */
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
  // Clamp a delivery time that is out of range instead of rejecting it, because the client's clock may be ahead of the
  // server's.
  if (claim.deliveredAt < 0 || claim.deliveredAt > now) claim.deliveredAt = now;
  claim.deliveries = claim.deliveries < 0 ? UNSET : Math.min(claim.deliveries, Number.MAX_SAFE_INTEGER);
  return true;
}

function readOption(request: Request, i: number, reply: ReplyWriter, error: string): number {
  const n = integerAt(request, i);
  if (Number.isNaN(n)) reply.error(error);
  return n;
}

function readMinIdle(claim: Claim, request: Request, reply: ReplyWriter, error: string): boolean {
  claim.minIdleMs = readOption(request, MIN_IDLE, reply, error);
  return !Number.isNaN(claim.minIdleMs);
}

// ── XAUTOCLAIM ──────────────────────────────────────────────────────────────

const START = 5;
const DEFAULT_COUNT = 100;
/** XAUTOCLAIM scans at most COUNT × SCAN_FACTOR pending entries. */
const SCAN_FACTOR = 10;
/** The largest COUNT that Redis accepts. Redis uses COUNT to size an array of 16-byte IDs. */
const COUNT_MAX = 2 ** 59;

/**
 * XAUTOCLAIM key group consumer min-idle-ms start [COUNT n] [JUSTID]
 *
 * Replies with the next cursor, the claimed entries, and the IDs of pending entries that were deleted.
 */
export const xautoclaim: Handler = (request, reply, db) => {
  const e = db.lookup(request, 1); // counts a hit or miss before the options are parsed, as in Redis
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
  if (!checkGroupExists(group, reply)) return;
  db.willChange(e);
  db.touchModified(e);
  const claim = new Claim(group, reply);
  claim.minIdleMs = minIdleMs;
  claim.justIds = options.justIds;
  claim.deliveredAt = db.engine.now;
  reply.arrayHeader(3);
  claimFrom(start, claim, options.count);
  claim.finish();
};

/** Claims up to `count` pending entries starting at an ID, and writes the three parts of the reply. */
function claimFrom(id: StreamId, claim: Claim, count: number): void {
  const { group, reply } = claim;
  const { groups, pendingCursor: position } = group.db.engine.values.streams;
  const gone = new Copies(new Workspace());
  const mark = reply.mark();
  let taken = 0;
  let p = groups.seekPending(group.g, id, position);
  for (let tries = count * SCAN_FACTOR; p !== NONE && tries > 0 && taken + gone.count < count; tries--) {
    const result = claim.take(groups.pendingId(p, id), p, 0);
    if (result === 'taken') taken++;
    else if (result === 'gone') gone.add(id.text(group.db.engine.slices[3]));
    // Removing a pending entry invalidates the cursor, so seek to the next one again.
    p = result === 'gone' ? groups.seekPending(group.g, id, position) : groups.nextPending(position);
  }
  reply.arrayAt(mark, taken);
  const claimed = reply.takeFrom(mark); // the cursor comes first in the reply but is known only now
  writeId(reply, group.db, p === NONE ? id.min() : groups.pendingId(p, id));
  reply.rawBytes(claimed);
  gone.writeAll(reply);
}

interface AutoOptions {
  readonly count: number;
  readonly justIds: boolean;
}

/** Parses the options of XAUTOCLAIM. Replies with an error and returns null if an option is invalid. */
function readAutoOptions(request: Request, reply: ReplyWriter): AutoOptions | null {
  let count = DEFAULT_COUNT;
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
