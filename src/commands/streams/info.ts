/**
 * The XINFO subcommands.
 *
 *   XINFO STREAM s          counters, and the first and last entry
 *   XINFO STREAM s FULL     entries, groups, consumers and pending entries; up to 10 entries per list by default
 *   XINFO GROUPS s          each group's position and lag
 *   XINFO CONSUMERS s g     each consumer's pending count and idle time
 */
import { ERRORS, noGroupForKey, wrongSubcommand } from '../../base/errors.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { type Side, LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';
import { writeEntries, writeEntry } from './entries.js';
import { writeId } from './ids.js';
import { writeDeliveries, writeNameOf } from './named-group.js';
import { lagOf, UNKNOWN } from './progress.js';
import { NEVER_ACTIVE } from '../../keyspace/types/stream-groups.js';

const DEFAULT_COUNT = 10;

/** Looks up the stream in argument 2. Replies with an error and returns NONE if there is none. */
function findStream(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.lookupOf(request, 2, TYPE_STREAM, reply);
  if (e === NONE) reply.error(ERRORS.NO_KEY);
  return e === WRONG ? NONE : e;
}

/** XINFO CONSUMERS key group */
export const xinfoConsumers: Handler = (request, reply, db) => {
  const e = findStream(request, reply, db);
  if (e === NONE) return;
  const { now, profile, slices, values } = db.engine;
  const { groups } = values.streams;
  const g = groups.find(e, slices[0].argument(request, 3));
  if (g === NONE) return reply.error(noGroupForKey(request.text(3), request.text(2)));
  reply.arrayHeader(groups.consumerCount(g));
  for (let c = groups.firstConsumer(g); c !== NONE; c = groups.nextConsumer(g, c)) {
    reply.mapHeader(profile.consumerActivity ? 4 : 3);
    writeName(reply, db, c);
    writeNumber(reply, 'pending', groups.pendingCount(c));
    writeNumber(reply, 'idle', Math.max(0, now - groups.seenAt(c)));
    if (!profile.consumerActivity) continue;
    const activeAt = groups.activeAt(c);
    writeNumber(reply, 'inactive', activeAt === NEVER_ACTIVE ? NEVER_ACTIVE : Math.max(0, now - activeAt));
  }
};

/** XINFO GROUPS key */
export const xinfoGroups: Handler = (request, reply, db) => {
  const e = findStream(request, reply, db);
  if (e === NONE) return;
  const { groups, ids } = db.engine.values.streams;
  reply.arrayHeader(groups.count(e));
  for (let g = groups.first(e); g !== NONE; g = groups.next(e, g)) {
    reply.mapHeader(6);
    writeName(reply, db, g);
    writeNumber(reply, 'consumers', groups.consumerCount(g));
    writeNumber(reply, 'pending', groups.pendingCount(g));
    writeIdField(reply, db, 'last-delivered-id', groups.lastDelivered(g, ids[0]));
    writeProgress(reply, db, e, g);
  }
};

/** XINFO STREAM key [FULL [COUNT n]] */
export const xinfoStream: Handler = (request, reply, db) => {
  const e = findStream(request, reply, db);
  if (e === NONE) return;
  const count = readCount(request, reply);
  if (Number.isNaN(count)) return;
  const { streams } = db.engine.values;
  const { groups, ids } = streams;
  const isFull = request.argc > 3;
  const idmp = db.engine.profile.streamExtensions ? idmpFields(db, e) : [];
  reply.mapHeader((isFull ? 9 : 10) + idmp.length);
  writeNumber(reply, 'length', streams.length(e));
  writeNumber(reply, 'radix-tree-keys', streams.nodeCount(e));
  writeNumber(reply, 'radix-tree-nodes', streams.radixNodes(e));
  writeIdField(reply, db, 'last-generated-id', streams.lastId(e, ids[0]));
  writeIdField(reply, db, 'max-deleted-entry-id', streams.maxDeletedId(e, ids[0]));
  writeNumber(reply, 'entries-added', streams.entriesAdded(e));
  writeIdField(reply, db, 'recorded-first-entry-id', streams.firstId(e, ids[0]));
  for (const [name, n] of idmp) writeNumber(reply, name, n);
  if (isFull) return writeFull({ reply, db, count }, e);
  writeNumber(reply, 'groups', groups.count(e));
  reply.bulkText('first-entry');
  writeOutermost(reply, db, e, RIGHT);
  reply.bulkText('last-entry');
  writeOutermost(reply, db, e, LEFT);
};

function idmpFields({ engine }: Database, e: number): [name: string, value: number][] {
  const { producers } = engine.values.streams;
  producers.expireAll(e, engine.now);
  return [
    ['idmp-duration', producers.get(e, 'durationSeconds')],
    ['idmp-maxsize', producers.get(e, 'maxSize')],
    ['pids-tracked', producers.count(e)],
    ['iids-tracked', producers.get(e, 'tracked')],
    ['iids-added', producers.get(e, 'added')],
    ['iids-duplicates', producers.get(e, 'duplicates')],
  ];
}

/** Parses [FULL [COUNT n]]. Replies with an error and returns NaN if it is invalid. */
function readCount(request: Request, reply: ReplyWriter): number {
  const { argc } = request;
  if (argc === 3) return DEFAULT_COUNT;
  const isValid = argc === 4 || (argc === 6 && request.is(4, 'count'));
  if (!isValid || !request.is(3, 'full')) {
    reply.error(wrongSubcommand('XINFO', request.text(1)));
    return Number.NaN;
  }
  if (argc === 4) return DEFAULT_COUNT;
  const count = readInteger(request, 5, reply);
  return count < 0 ? DEFAULT_COUNT : count;
}

/** Writes the stream's first entry if `towards` is RIGHT, or its last entry if LEFT. Writes nil for an empty stream. */
function writeOutermost(reply: ReplyWriter, db: Database, e: number, towards: Side): void {
  const { streams } = db.engine.values;
  const { cursor, ids } = streams;
  streams.seek(e, ids[0].min(), ids[1].max(), towards, cursor);
  if (streams.next(cursor)) writeEntry(reply, db, cursor);
  else reply.nil();
}

// ── FULL ────────────────────────────────────────────────────────────────────

interface Full {
  readonly reply: ReplyWriter;
  readonly db: Database;
  /** The maximum length of each entry list. 0 means no limit. */
  readonly count: number;
}

function writeFull(full: Full, e: number): void {
  const { reply, db, count } = full;
  const { streams } = db.engine.values;
  const { cursor, groups, ids } = streams;
  reply.bulkText('entries');
  streams.seek(e, ids[0].min(), ids[1].max(), RIGHT, cursor);
  writeEntries(reply, db, cursor, count === 0 ? Number.POSITIVE_INFINITY : count);
  reply.bulkText('groups');
  reply.arrayHeader(groups.count(e));
  for (let g = groups.first(e); g !== NONE; g = groups.next(e, g)) {
    const { streamExtensions } = db.engine.profile;
    reply.mapHeader(streamExtensions ? 8 : 7);
    writeName(reply, db, g);
    writeIdField(reply, db, 'last-delivered-id', groups.lastDelivered(g, ids[0]));
    writeProgress(reply, db, e, g);
    writeNumber(reply, 'pel-count', groups.pendingCount(g));
    if (streamExtensions) writeNumber(reply, 'nacked-count', groups.releasedCount(g));
    writePending(full, g, 4);
    reply.bulkText('consumers');
    reply.arrayHeader(groups.consumerCount(g));
    for (let c = groups.firstConsumer(g); c !== NONE; c = groups.nextConsumer(g, c)) writeConsumer(full, c);
  }
}

function writeConsumer(full: Full, c: number): void {
  const { reply, db } = full;
  const { groups } = db.engine.values.streams;
  const { consumerActivity } = db.engine.profile;
  reply.mapHeader(consumerActivity ? 5 : 4);
  writeName(reply, db, c);
  writeNumber(reply, 'seen-time', groups.seenAt(c));
  if (consumerActivity) writeNumber(reply, 'active-time', groups.activeAt(c));
  writeNumber(reply, 'pel-count', groups.pendingCount(c));
  writePending(full, c, 3);
}

/**
 * Writes the pending entries list of a group or a consumer. A group's entries have four fields each. A consumer's
 * entries have three, because the owner is omitted.
 */
function writePending({ reply, db, count }: Full, of: number, parts: 3 | 4): void {
  const { groups, ids, pendingCursor: position } = db.engine.values.streams;
  const all = groups.pendingCount(of);
  const listed = count === 0 ? all : Math.min(count, all);
  reply.bulkText('pending');
  reply.arrayHeader(listed);
  let p = groups.seekPending(of, ids[0].min(), position);
  for (let i = 0; i < listed; i++) {
    reply.arrayHeader(parts);
    writeId(reply, db, groups.pendingId(p, ids[0]));
    if (parts === 4) writeNameOf(reply, db, groups.owner(p));
    reply.integer(groups.deliveredAt(p));
    writeDeliveries(reply, groups.deliveries(p));
    p = groups.nextPending(position);
  }
}

// ── fields ──────────────────────────────────────────────────────────────────

/** Writes the name of a group or a consumer. */
function writeName(reply: ReplyWriter, db: Database, of: number): void {
  reply.bulkText('name');
  writeNameOf(reply, db, of);
}

function writeNumber(reply: ReplyWriter, name: string, n: number): void {
  reply.bulkText(name);
  reply.integer(n);
}

function writeIdField(reply: ReplyWriter, db: Database, name: string, id: StreamId): void {
  reply.bulkText(name);
  writeId(reply, db, id);
}

/** Writes a group's `entries-read` and `lag` fields. An unknown value is written as nil. */
function writeProgress(reply: ReplyWriter, db: Database, e: number, g: number): void {
  const { streams } = db.engine.values;
  const read = streams.groups.entriesRead(g);
  const lag = lagOf(streams, e, g, db.engine.profile.lagCountsTrimmed);
  reply.bulkText('entries-read');
  if (read === UNKNOWN) reply.nil();
  else reply.integer(read);
  reply.bulkText('lag');
  if (Number.isNaN(lag)) reply.nil();
  else reply.integer(lag);
}

const HELP = [
  'XINFO <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CONSUMERS <key> <groupname>',
  '    List each consumer with its pending count and idle time.',
  'GROUPS <key>',
  '    List each group with its position, pending count and lag.',
  'STREAM <key> [FULL [COUNT <count>]',
  '    Show the length, IDs and both ends. FULL lists entries, groups and consumers.',
];

export const xinfoHelp = helpHandler(HELP);
