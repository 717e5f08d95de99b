/**
 * XGROUP creates and deletes consumer groups and consumers.
 *
 * Errors are reported in Redis' order: first the options, then the key, then the ID.
 */
import { ERRORS, noGroupForKey, wrongSubcommand } from '../../base/errors.js';
import { NONE, STREAM, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';
import { readId } from './ids.js';
import { NamedGroup } from './named-group.js';
import { UNKNOWN } from './progress.js';
import { createStream } from './add.js';

const FIRST_OPTION = 5;
/** The maximum argument count of XGROUP CREATE. A request can exceed it by repeating a valid option. */
const CREATE_MAX = 8;
const SETID_MAX = 7;

interface Options {
  readonly createsStream: boolean;
  readonly entriesRead: number;
}

/** XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD n] */
export const xgroupCreate: Handler = (request, reply, db) => {
  const options = readOptions(request, reply, 'mkstream');
  if (options === null) return;
  let e = db.findOf(request, 2, TYPE_STREAM, reply);
  if (e === WRONG) return;
  if (e === NONE && !options.createsStream) return reply.error(ERRORS.XGROUP_WITHOUT_KEY);
  if (request.argc > CREATE_MAX) return reply.error(wrongSubcommand('XGROUP', request.text(1)));
  const { slices, values } = db.engine;
  const { groups, ids } = values.streams;
  const last = ids[0];
  if (isLastId(request, 4)) lastIdOf(db, e, last);
  else if (!readId(request, 4, last, reply)) return;
  if (e === NONE) {
    e = createStream(request, 2, db);
    // Creating the stream aborts WATCH. Creating only a group does not.
    db.wrote(request, 2, EVENT.none, 0);
  }
  if (groups.create(e, slices[0].argument(request, 3), last, entriesReadOf(db, e, options)) === NONE)
    return reply.error(ERRORS.BUSYGROUP);
  reply.ok();
  db.wrote(request, 2, EVENT['xgroup-create'], 1);
};

/** XGROUP SETID key group id|$ [ENTRIESREAD n] */
export const xgroupSetid: Handler = (request, reply, db) => {
  const options = readOptions(request, reply, null);
  if (options === null) return;
  const group = findGroup(request, reply, db);
  if (group === null) return;
  if (group.g === NONE) return reply.error(noGroupForKey(request.text(3), request.text(2)));
  if (request.argc > SETID_MAX) return reply.error(wrongSubcommand('XGROUP', request.text(1)));
  const { groups, ids } = db.engine.values.streams;
  const last = ids[0];
  if (isLastId(request, 4)) lastIdOf(db, group.e, last);
  else if (request.is(4, '-')) last.min();
  else if (request.is(4, '+')) last.max();
  else if (!readId(request, 4, last, reply)) return;
  groups.setLastDelivered(group.g, last);
  groups.setEntriesRead(group.g, entriesReadOf(db, group.e, options));
  reply.ok();
  db.wrote(request, 2, EVENT['xgroup-setid'], 1);
};

/** XGROUP DESTROY key group. Clients blocked on the group get an error. A large group is freed incrementally. */
export const xgroupDestroy: Handler = (request, reply, db) => {
  const group = findGroup(request, reply, db);
  if (group === null) return;
  if (group.g === NONE) return reply.integer(0);
  const { lazyFree, values } = db.engine;
  const holder = db.temporary(STREAM);
  values.streams.groups.moveTo(group.e, group.g, holder);
  lazyFree.take(holder, STREAM, db.record(holder));
  reply.integer(1);
  db.wrote(request, 2, EVENT['xgroup-destroy'], 1);
};

/** XGROUP CREATECONSUMER key group consumer */
export const xgroupCreateconsumer: Handler = (request, reply, db) => {
  const group = findGroup(request, reply, db);
  if (group === null) return;
  if (group.g === NONE) return reply.error(noGroupForKey(request.text(3), request.text(2)));
  reply.integer(group.createConsumer(4) === NONE ? 0 : 1);
};

/** XGROUP DELCONSUMER key group consumer. Also removes the consumer's pending entries. */
export const xgroupDelconsumer: Handler = (request, reply, db) => {
  const group = findGroup(request, reply, db);
  if (group === null) return;
  if (group.g === NONE) return reply.error(noGroupForKey(request.text(3), request.text(2)));
  const { slices, values } = db.engine;
  const { groups } = values.streams;
  const c = groups.findConsumer(group.g, slices[0].argument(request, 4));
  if (c === NONE) return reply.integer(0);
  reply.integer(groups.removeConsumer(group.g, c));
  db.wrote(request, 2, EVENT['xgroup-delconsumer'], 1);
};

/**
 * Looks up the stream and its group. The result's `g` is NONE if the group does not exist. Replies with an error and
 * returns null if there is no stream.
 */
function findGroup(request: Request, reply: ReplyWriter, db: Database): NamedGroup | null {
  const e = db.findOf(request, 2, TYPE_STREAM, reply);
  if (e === NONE) reply.error(ERRORS.XGROUP_WITHOUT_KEY);
  if (e === NONE || e === WRONG) return null;
  const group = new NamedGroup(db, request, 2, 3);
  group.findIn(e);
  return group;
}

/** Parses ENTRIESREAD and the optional `flag`. Replies with an error and returns null if an option is invalid. */
function readOptions(request: Request, reply: ReplyWriter, flag: string | null): Options | null {
  let createsStream = false;
  let entriesRead = UNKNOWN;
  for (let i = FIRST_OPTION; i < request.argc; i++) {
    if (flag !== null && request.is(i, flag)) createsStream = true;
    else if (request.is(i, 'entriesread') && i + 1 < request.argc) {
      entriesRead = readInteger(request, ++i, reply);
      if (Number.isNaN(entriesRead)) return null;
      entriesRead = Math.min(entriesRead, Number.MAX_SAFE_INTEGER);
      if (entriesRead < 0 && entriesRead !== UNKNOWN) {
        reply.error(ERRORS.ENTRIESREAD_NEGATIVE);
        return null;
      }
    } else {
      reply.error(wrongSubcommand('XGROUP', request.text(1)));
      return null;
    }
  }
  return { createsStream, entriesRead };
}

function entriesReadOf({ engine }: Database, e: number, { entriesRead }: Options): number {
  return engine.profile.capsEntriesRead ? Math.min(entriesRead, engine.values.streams.entriesAdded(e)) : entriesRead;
}

/** Whether argument i is `$`, which means the stream's last ID. */
function isLastId(request: Request, i: number): boolean {
  return request.is(i, '$');
}

function lastIdOf(db: Database, e: number, out: StreamId): void {
  if (e === NONE) out.min();
  else db.engine.values.streams.lastId(e, out);
}

const HELP = [
  'XGROUP <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CREATE <key> <groupname> <id|$> [option]',
  '    Add a group that reads the entries after <id>. $ stands for the last entry.',
  '    * MKSTREAM',
  '      Accept a missing key, which becomes a stream.',
  '    * ENTRIESREAD entries_read',
  '      How many entries count as read when the lag is computed.',
  'CREATECONSUMER <key> <groupname> <consumer>',
  '    Add a consumer before its first read.',
  'DELCONSUMER <key> <groupname> <consumer>',
  '    Drop a consumer and its pending entries, and count those.',
  'DESTROY <key> <groupname>',
  '    Drop a group with its consumers and pending entries.',
  'SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]',
  '    Make the group continue after <id>.',
];

export const xgroupHelp = helpHandler(HELP);
