/**
 * Looks up the consumer group that a command names, and propagates changes to it.
 *
 * Commands that deliver entries depend on timing, so they are not propagated verbatim. Their effects are propagated as
 * idempotent commands:
 *
 *   an entry was delivered or changed owner      XCLAIM s g c 0 1-1 TIME 17… RETRYCOUNT 1 FORCE JUSTID LASTID 1-1
 *   the group advanced without pending entries   XGROUP SETID s g 1-1 ENTRIESREAD 1
 *   a consumer was created without entries       XGROUP CREATECONSUMER s g c
 *
 * HOT path (benchmark: XREADGROUP). Variables: `e` is the keyspace entry of the stream, `g` is the group, `c` is a
 * consumer, and `p` is a pending entry.
 */
import type { StreamId } from '../../keyspace/types/stream-id.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { INT64_MAX, MAX_DELIVERIES, formatDeliveries } from '../../keyspace/types/stream-pending.js';

export class NamedGroup {
  /** `e` is the stream's keyspace entry and `g` is the consumer group. Each is NONE if it does not exist. */
  e = NONE;
  g = NONE;

  constructor(
    readonly db: Database,
    readonly request: Request,
    /** The argument indexes of the stream key and the group name. */
    readonly key: number,
    readonly name: number,
  ) {}

  /** Looks up the stream for reading, then the group. Returns false after a WRONGTYPE error. */
  find(reply: ReplyWriter): boolean {
    const { db, request } = this;
    const e = db.lookupOf(request, this.key, TYPE_STREAM, reply);
    if (e === WRONG) return false;
    this.findIn(e);
    return true;
  }

  /** Looks up the group in stream `e`, which may be NONE. */
  findIn(e: number): void {
    const { engine } = this.db;
    this.e = e;
    this.g =
      e === NONE ? NONE : engine.values.streams.groups.find(e, engine.slices[0].argument(this.request, this.name));
  }

  /** Returns the consumer named by argument i, creating it if needed, and updates its seen time. */
  consumer(i: number): number {
    const { engine } = this.db;
    const { groups } = engine.values.streams;
    const c = groups.findConsumer(this.g, engine.slices[0].argument(this.request, i));
    if (c === NONE) return this.createConsumer(i);
    groups.setSeenAt(c, engine.now);
    return c;
  }

  /**
   * Like `consumer`, for a command that may deliver nothing. Replicas learn of a new consumer from the XCLAIM of its
   * first entry, so without one the creation is propagated.
   */
  idleConsumer(i: number): number {
    const { engine } = this.db;
    const { dirty } = engine;
    const c = this.consumer(i);
    if (engine.dirty !== dirty) this.propagateConsumer(i);
    return c;
  }

  /** Creates the consumer named by argument i. Returns NONE if it already exists. */
  createConsumer(i: number): number {
    const { db, request } = this;
    const { engine } = db;
    const name = engine.slices[0].argument(request, i);
    const c = engine.values.streams.groups.createConsumer(this.g, name, engine.now);
    if (c !== NONE) db.wrote(request, this.key, EVENT['xgroup-createconsumer'], 1);
    return c;
  }

  // ── propagation ───────────────────────────────────────────────────────────

  /**
   * Propagates a pending entry as XCLAIM. Copies the ID from argument i, or formats it if i is 0. `lastId` defaults to
   * the group's last delivered ID.
   */
  propagatePending(p: number, i: number, lastId: StreamId | null = null): void {
    const { db, request } = this;
    const { changes, slices, values } = db.engine;
    if (changes === null) return;
    const { groups, ids } = values.streams;
    const text = slices[3];
    const id = ids[5];
    const args = changes.instead(db.index, 14).text('XCLAIM').argument(request, this.key).argument(request, this.name);
    groups.name(groups.owner(p), text);
    args.slice(text).text('0');
    if (i > 0) args.argument(request, i);
    else args.slice(groups.pendingId(p, id).text(text));
    args.text('TIME').integer(groups.deliveredAt(p)).text('RETRYCOUNT');
    if (groups.deliveries(p) === MAX_DELIVERIES) args.text(formatDeliveries(MAX_DELIVERIES));
    else args.integer(groups.deliveries(p));
    args
      .text('FORCE')
      .text('JUSTID')
      .text('LASTID')
      .slice((lastId ?? groups.lastDelivered(this.g, id)).text(text));
  }

  /** Propagates the removal of a released entry as XACK, because an XCLAIM would have to name a consumer. */
  propagateAck(p: number): void {
    const { db, request } = this;
    const { changes, slices, values } = db.engine;
    const { groups, ids } = values.streams;
    const args = changes?.instead(db.index, 4).text('XACK').argument(request, this.key).argument(request, this.name);
    args?.slice(groups.pendingId(p, ids[5]).text(slices[3]));
  }

  /** Propagates the group's last delivered ID and entries-read counter as XGROUP SETID. */
  propagateProgress(): void {
    const { db, request, g } = this;
    const { changes, slices, values } = db.engine;
    if (changes === null) return;
    const { groups, ids } = values.streams;
    const added = values.streams.entriesAdded(this.e);
    // A client has given a wrong counter, which XGROUP would lower to the number of added entries.
    const isCapped = db.engine.profile.capsEntriesRead && groups.entriesRead(g) > added;
    if (isCapped) this.propagateEntriesAdded(groups.entriesRead(g));
    const args = changes.instead(db.index, 7).text('XGROUP').text('SETID');
    args.argument(request, this.key).argument(request, this.name);
    args.slice(groups.lastDelivered(g, ids[5]).text(slices[3])).text('ENTRIESREAD').integer(groups.entriesRead(g));
    if (isCapped) this.propagateEntriesAdded(added);
  }

  private propagateEntriesAdded(count: number): void {
    const { db, request, e } = this;
    const { changes, slices, values } = db.engine;
    const { streams } = values;
    const args = changes?.instead(db.index, 5).text('XSETID').argument(request, this.key);
    args?.slice(streams.lastId(e, streams.ids[5]).text(slices[3])).text('ENTRIESADDED').integer(count);
  }

  /** Propagates the creation of the consumer named by argument i. */
  propagateConsumer(i: number): void {
    const { db, request } = this;
    const args = db.engine.changes?.instead(db.index, 5).text('XGROUP').text('CREATECONSUMER');
    args?.argument(request, this.key).argument(request, this.name).argument(request, i);
  }
}

/** Writes the name of a group or a consumer. */
export function writeNameOf(reply: ReplyWriter, db: Database, of: number): void {
  const name = db.engine.slices[0];
  db.engine.values.streams.groups.name(of, name);
  reply.bulk(name.u8, name.view, name.off, name.len);
}

export function writeDeliveries(reply: ReplyWriter, count: number): void {
  if (count === MAX_DELIVERIES) reply.bigInteger(INT64_MAX);
  else reply.integer(count);
}
