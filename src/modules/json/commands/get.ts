/**
 * JSON.GET and JSON.MGET.
 *
 * HOT path (benchmark: modules). A command with one path and no options allocates nothing.
 */
import { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { NumberList } from '../../../keyspace/scratch.js';
import type { JsonDocuments } from '../document/documents.js';
import { NOT_FOUND } from '../document/objects.js';
import { NOT_UTF8 } from '../document/parser.js';
import { hasSyntaxError, type Path } from '../document/path.js';
import type { Layout } from '../document/serializer.js';
import { OBJECT } from '../document/slots.js';
import { isUtf8 } from '../document/utf8.js';
import { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { Session } from '../../../commands/handler.js';
import { ALL, findMatches, hasArguments, pathAt, refuse, refuseArity } from './arguments.js';
import { JSON_ERRORS } from './errors.js';
import { documentsOf, lookupDocument, rootOf } from './key.js';
import { replyEach, replyExpanded, replyShallow, type ReplyValue, replyWritten, writeMatches } from './replies.js';

const FORMATS = ['STRING', 'EXPAND', 'EXPAND1'];
const LAYOUT_OPTIONS = ['indent', 'newline', 'space'] as const;
const DOLLAR = 36;
const DOT = 46;

interface GetOptions {
  format: string;
  layout: Layout | null;
  /** The indexes of the arguments that are paths. */
  readonly paths: NumberList;
}

export function jsonGet(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 2, reply)) return;
  const first = request.buf[request.off[2]];
  const isPlain = request.argc === 2 || (request.argc === 3 && (first === DOLLAR || first === DOT));
  const options = isPlain ? null : readOptions(request, reply);
  if (options === false) return;
  const json = documentsOf(db);
  const root = lookupDocument(request, 1, reply, db);
  if (root === WRONG) return;
  if (root === NONE) reply.nil();
  else if (options === null) replyPath(json, root, pathAt(json, request, 2), null, reply);
  else {
    const { format, layout, paths } = options;
    if (paths.length === 0) paths.push(request.argc);
    if (format !== 'STRING' && reply.resp === 3) replyNative(json, root, request, options, reply);
    else if (paths.length > 1) replyPaths(json, root, request, options, reply);
    else replyPath(json, root, pathAt(json, request, paths.at(0)), layout, reply);
  }
}

export function jsonMget(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (!hasArguments(request, 3, reply)) return;
  if (!mayReadOtherKeys(request, session)) return reply.error(JSON_ERRORS.keyPermission);
  const json = documentsOf(db);
  const last = request.argc - 1;
  const path = pathAt(json, request, last);
  if (path.error !== null && !hasSyntaxError(path)) return reply.error(path.error);
  reply.arrayHeader(last - 1);
  for (let i = 1; i < last; i++) {
    const root = rootOf(db, db.lookup(request, i));
    if (root === NONE || root === WRONG || path.error !== null) reply.nil();
    else if (findMatches(json, root, path, path.isLegacy ? 1 : ALL, reply)) {
      json.serializer.start();
      if (writeResult(json, path.isLegacy)) replyWritten(json, reply);
      else reply.nil();
    }
  }
}

/** JSON.MGET declares only its first key, so the dispatcher has not checked the others. */
function mayReadOtherKeys(request: Request, session: Session): boolean {
  const { acl } = session.node;
  const user = session.isUnrestricted ? null : acl.userOf(session);
  for (let i = 2; user !== null && i < request.argc - 1; i++) {
    if (acl.checkPermissions(user, Request.of('json.mget', request.bytes(i), '$'), 0, session) !== null) return false;
  }
  return true;
}

function readOptions(request: Request, reply: ReplyWriter): GetOptions | false {
  const options: GetOptions = { format: 'STRING', layout: null, paths: new NumberList() };
  for (let i = 2; i < request.argc; i++) {
    const part = LAYOUT_OPTIONS.find((name) => request.is(i, name));
    if (part !== undefined) {
      if (++i === request.argc) return refuseArity(request, reply);
      if (!isUtf8(request.buf, request.off[i], request.off[i] + request.len[i])) return refuse(reply, NOT_UTF8);
      options.layout ??= { indent: new Slice(), newline: new Slice(), space: new Slice() };
      options.layout[part].argument(request, i);
    } else if (request.is(i, 'format')) {
      // In RESP2, RedisJSON refuses the option before the first path, and checks but ignores it after one.
      if (reply.resp === 2 && options.paths.length === 0) return refuse(reply, JSON_ERRORS.formatInResp2);
      if (++i === request.argc) return refuseArity(request, reply);
      options.format = request.text(i);
      if (!FORMATS.includes(options.format)) return refuse(reply, JSON_ERRORS.replyFormat);
    } else if (!request.is(i, 'noescape')) options.paths.push(i); // non-ASCII text is never escaped
  }
  return options;
}

/** Writes the result of the last query to the serializer. Returns false if a legacy path has no match. */
function writeResult(json: JsonDocuments, isLegacy: boolean): boolean {
  const { matches } = json.query;
  if (!isLegacy) writeMatches(json);
  else if (matches.count === 0) return false;
  else json.serializer.value(matches.slot(0));
  return true;
}

function replyPath(json: JsonDocuments, root: number, path: Path, layout: Layout | null, reply: ReplyWriter): void {
  if (!findMatches(json, root, path, path.isLegacy ? 1 : ALL, reply)) return;
  json.serializer.start(layout);
  if (writeResult(json, path.isLegacy)) replyWritten(json, reply);
  else reply.error(JSON_ERRORS.noPath(path.normalized));
}

/** Replies with an object that has a member for each distinct path. One JSONPath makes all paths JSONPaths. */
function replyPaths(
  json: JsonDocuments,
  root: number,
  request: Request,
  options: GetOptions,
  reply: ReplyWriter,
): void {
  const { serializer, objects, trees } = json;
  let isLegacy = true;
  for (const i of options.paths) isLegacy &&= pathAt(json, request, i).isLegacy;
  const name = new Slice();
  const seen = trees.temporary(OBJECT);
  try {
    serializer.start(options.layout).open(OBJECT);
    for (const i of options.paths) {
      const path = pathAt(json, request, i);
      if (hasSyntaxError(path) || objects.find(seen, name.argument(request, i)) !== NOT_FOUND) continue;
      if (!findMatches(json, root, path, isLegacy ? 1 : ALL, reply)) return;
      serializer.item(objects.size(seen));
      serializer.name(name);
      if (!writeResult(json, isLegacy)) return reply.error(JSON_ERRORS.noPath(path.text));
      objects.add(seen, name);
    }
    serializer.close(OBJECT, objects.size(seen));
    replyWritten(json, reply);
  } finally {
    trees.release(seen);
  }
}

/** FORMAT EXPAND and EXPAND1: an array of matches for each path, in either dialect. */
function replyNative(
  json: JsonDocuments,
  root: number,
  request: Request,
  options: GetOptions,
  reply: ReplyWriter,
): void {
  const { format, layout, paths } = options;
  const replyValue: ReplyValue = format === 'EXPAND' ? replyExpanded : (_, s) => replyShallow(json, s, reply, layout);
  reply.arrayHeader(paths.length);
  for (const i of paths) {
    const path = pathAt(json, request, i);
    if (hasSyntaxError(path)) reply.arrayHeader(0);
    else if (findMatches(json, root, path, ALL, reply)) replyEach(json, reply, replyValue);
  }
}
