/**
 * Idempotent producers: the options IDMP and IDMPAUTO of XADD, and the commands XCFGSET and XIDMPRECORD.
 *
 * A producer names each message with an idempotent ID. If it sends that ID again, XADD returns the stream ID of the
 * first attempt and adds nothing. The records are in keyspace/types/stream-producers.ts.
 */
import { viewOf } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { Slice } from '../../base/slice.js';
import { xxh3 } from '../../base/xxh3.js';
import type { Database } from '../../keyspace/database.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { readId } from './ids.js';

/** The producer and the idempotent ID of one message. */
export class Message {
  private readonly producer: Slice;

  constructor(
    private readonly db: Database,
    request: Request,
    producerAt: number,
    private readonly iid: Slice,
  ) {
    this.producer = new Slice().argument(request, producerAt);
  }

  /** Reads the stream ID under which the message was added. Returns false if the stream does not remember it. */
  find(e: number, out: StreamId): boolean {
    const { now, values } = this.db.engine;
    return e !== NONE && values.streams.producers.find(e, this.producer, this.iid, out, now);
  }

  record(e: number, id: StreamId): void {
    const { now, values } = this.db.engine;
    const { producers } = values.streams;
    const added = producers.get(e, 'added');
    producers.expireOne(e, added, now);
    producers.record(e, this.producer, this.iid, id);
    producers.set(e, 'added', added + 1);
  }
}

/**
 * Computes the idempotent ID of IDMPAUTO from the field-value pairs that start at argument `first`. The hashes of the
 * pairs are added up, so their order does not matter. Redis uses another hash function.
 */
export function contentId(request: Request, first: number): Slice {
  const sums = new BigUint64Array(2);
  const pair = new DataView(new ArrayBuffer(17));
  for (let i = first; i < request.argc; i += 2) {
    pair.setBigUint64(0, xxh3(request.view, request.off[i], request.len[i]));
    pair.setBigUint64(8, xxh3(request.view, request.off[i + 1], request.len[i + 1]));
    sums[0] += xxh3(pair, 0, 16);
    sums[1] += xxh3(pair, 0, 17);
  }
  const bytes = new Uint8Array(16);
  for (const [i, sum] of sums.entries()) viewOf(bytes).setBigUint64(i * 8, sum);
  return Slice.of(bytes);
}

function findStream(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === NONE) reply.error(ERRORS.NO_KEY);
  return e === WRONG ? NONE : e;
}

/** XIDMPRECORD key producer iid id. An AOF may record a message whose entry has since been deleted. */
export const xidmprecord: Handler = (request, reply, db, session) => {
  const { streams } = db.engine.values;
  const [id, known] = streams.ids;
  if (!readId(request, 4, id, reply)) return;
  if (request.len[2] === 0) return reply.error(ERRORS.RECORD_NO_PRODUCER);
  if (request.len[3] === 0) return reply.error(ERRORS.RECORD_NO_IID);
  const e = findStream(request, reply, db);
  if (e === NONE) return;
  const message = new Message(db, request, 2, new Slice().argument(request, 3));
  if (!session.fromPrimary) {
    if (!streams.has(e, id)) return reply.error(ERRORS.RECORD_NO_MESSAGE);
    if (message.find(e, known)) return known.compare(id) === 0 ? reply.ok() : reply.error(ERRORS.RECORD_CONFLICT);
  }
  message.record(e, id);
  db.wroteSilently(request, 1, 1);
  reply.ok();
};

const SETTINGS = [
  { name: 'IDMP-DURATION', field: 'durationSeconds', max: 86_400, unit: 'seconds' },
  { name: 'IDMP-MAXSIZE', field: 'maxSize', max: 10_000, unit: 'entries' },
] as const;

/** XCFGSET key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]. A change forgets all messages. */
export const xcfgset: Handler = (request, reply, db) => {
  const e = findStream(request, reply, db);
  if (e === NONE) return;
  const values = new Map<(typeof SETTINGS)[number]['field'], number>();
  for (let i = 2; i < request.argc; i += 2) {
    const setting = SETTINGS.find(({ name }) => request.is(i, name.toLowerCase()));
    if (setting === undefined || i + 1 === request.argc) return reply.error(ERRORS.SYNTAX);
    const { name, field, max, unit } = setting;
    if (values.has(field)) return reply.error(`ERR ${name} specified multiple times`);
    const n = readInteger(request, i + 1, reply);
    if (Number.isNaN(n)) return;
    if (n < 1 || n > max) return reply.error(`ERR ${name} must be between 1 and ${max} ${unit}`);
    values.set(field, n);
  }
  if (values.size === 0) return reply.error(ERRORS.XCFGSET_EMPTY);
  const { producers } = db.engine.values.streams;
  if ([...values].some(([field, n]) => producers.get(e, field) !== n)) {
    producers.expireAll(e, Number.POSITIVE_INFINITY);
    for (const [field, n] of values) producers.set(e, field, n);
    db.wroteSilently(request, 1, 1);
  }
  reply.ok();
};
