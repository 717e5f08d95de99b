/**
 * A consumer group as a command names it, and what replicas and the append-only file are told of its changes.
 *
 * No command that delivers is passed on as it came: who gets what depends on the moment. Told is what came of it, in
 * words that may be said twice.
 *
 *   an entry became pending, or changed hands   XCLAIM s g c 0 1-1 TIME 17… RETRYCOUNT 1 FORCE JUSTID LASTID 1-1
 *   the group went on without pending entries   XGROUP SETID s g 1-1 ENTRIESREAD 1
 *   a consumer was made, and has no entries     XGROUP CREATECONSUMER s g c
 *
 * HOT. `e` is the entry of the stream's key, `g` the group, `c` a consumer, `p` a pending entry. bench: XREADGROUP
 */
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';

export class NamedGroup {
  /** The entry of the stream, and the group in it; NONE where there is none. */
  e = NONE;
  g = NONE;

  constructor(
    readonly db: Database,
    readonly request: Request,
    /** The arguments that name the stream and the group. */
    readonly key: number,
    readonly name: number,
  ) {}

  /** Looks for stream and group, as a read does; false where the key holds something else, and the reply says so. */
  find(reply: ReplyWriter): boolean {
    const { db, request } = this;
    const e = db.lookupOf(request, this.key, TYPE_STREAM, reply);
    if (e === WRONG) return false;
    this.findIn(e);
    return true;
  }

  /** Looks for the group in a stream; `e` may be NONE. */
  findIn(e: number): void {
    const { engine } = this.db;
    this.e = e;
    this.g =
      e === NONE ? NONE : engine.values.streams.groups.find(e, engine.slices[0].argument(this.request, this.name));
  }

  /** The consumer that argument i names. It is made if there is none, and was seen just now. */
  consumer(i: number): number {
    const { engine } = this.db;
    const { groups } = engine.values.streams;
    const c = groups.findConsumer(this.g, engine.slices[0].argument(this.request, i));
    if (c === NONE) return this.makeConsumer(i);
    groups.setSeenAt(c, engine.now);
    return c;
  }

  /** Makes the consumer that argument i names; NONE where there is one. */
  makeConsumer(i: number): number {
    const { db, request } = this;
    const { engine } = db;
    const name = engine.slices[0].argument(request, i);
    const c = engine.values.streams.groups.createConsumer(this.g, name, engine.now);
    if (c !== NONE) db.wrote(request, this.key, EVENT['xgroup-createconsumer'], 1);
    return c;
  }

  // ── what others are told ──────────────────────────────────────────────────

  /** Tells who has an entry now. Its id is repeated as it stands in argument i; 0: there is no such argument. */
  tellPending(p: number, i: number): void {
    const { db, request } = this;
    const { changes, slices, values } = db.engine;
    if (changes === null) return;
    const { groups, ids } = values.streams;
    const text = slices[3];
    const id = ids[5];
    const words = changes.instead(db.index, 14).word('XCLAIM').argument(request, this.key).argument(request, this.name);
    groups.name(groups.owner(p), text);
    words.slice(text).word('0');
    if (i > 0) words.argument(request, i);
    else words.slice(groups.pendingId(p, id).text(text));
    words.word('TIME').integer(groups.deliveredAt(p)).word('RETRYCOUNT').integer(groups.deliveries(p));
    words.word('FORCE').word('JUSTID').word('LASTID').slice(groups.lastDelivered(this.g, id).text(text));
  }

  /** Tells how far the group has read. */
  tellProgress(): void {
    const { db, request, g } = this;
    const { changes, slices, values } = db.engine;
    if (changes === null) return;
    const { groups, ids } = values.streams;
    const words = changes.instead(db.index, 7).word('XGROUP').word('SETID');
    words.argument(request, this.key).argument(request, this.name);
    words.slice(groups.lastDelivered(g, ids[5]).text(slices[3])).word('ENTRIESREAD').integer(groups.entriesRead(g));
  }

  /** Tells of the consumer that argument i names. */
  tellConsumer(i: number): void {
    const { db, request } = this;
    const words = db.engine.changes?.instead(db.index, 5).word('XGROUP').word('CREATECONSUMER');
    words?.argument(request, this.key).argument(request, this.name).argument(request, i);
  }
}

/** Writes the name of a group or a consumer. */
export function writeNameOf(reply: ReplyWriter, db: Database, of: number): void {
  const name = db.engine.slices[0];
  db.engine.values.streams.groups.name(of, name);
  reply.bulk(name.u8, name.view, name.off, name.len);
}
