/**
 * The commands that describe values: JSON.TYPE, STRLEN, ARRLEN, OBJLEN, OBJKEYS, RESP and DEBUG. They differ in how
 * they report a missing key, a missing path and a value of another type, so each is one row of those differences.
 */
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import type { JsonDocuments } from '../document/documents.js';
import { hasSyntaxError, type Path } from '../document/path.js';
import { ARRAY, OBJECT, SLOT_BYTES, STRING, TYPE_NAMES } from '../document/slots.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { ALL, findMatches, hasArguments, pathAt } from './arguments.js';
import { JSON_ERRORS } from './errors.js';
import { documentsOf, lookupDocument } from './key.js';
import { replyEach, replyResp, replyString, type ReplyValue } from './replies.js';

type Fallback = (reply: ReplyWriter, path: Path) => void;

export interface Inspection {
  readonly replyValue: ReplyValue;
  readonly noKey: Fallback;
  /** For a legacy path. A JSONPath replies with an empty array. */
  readonly noMatch: Fallback;
  /** The type that the command applies to, and the error of a legacy path for another. A JSONPath replies with nil. */
  readonly only?: { readonly type: number; readonly error: (path: Path, found: string) => string };
}

const DEBUG_HELP = [
  'MEMORY <key> [path] - counts the bytes of each match',
  'HELP                - lists the subcommands',
];

const nil: Fallback = (reply) => reply.nil();
const noPath: Fallback = (reply, path) => reply.error(JSON_ERRORS.noPath(path.normalized));
const noKey: Fallback = (reply, path) => (path.isLegacy ? reply.nil() : reply.error(JSON_ERRORS.noKey));
const notAnObject = (path: Path): string => JSON_ERRORS.noPathOf(path.normalized, 'not an object');

const TYPE: Inspection = {
  replyValue: (json, s, reply) => reply.bulkText(TYPE_NAMES[json.slots.type(s)]),
  noKey: nil,
  noMatch: nil,
};

const STRLEN: Inspection = {
  replyValue: (json, s, reply) => reply.integer(json.slots.stringLength(s)),
  noKey,
  noMatch: noPath,
  only: { type: STRING, error: (_, found) => JSON_ERRORS.pathType('string', found) },
};

const ARRLEN: Inspection = {
  replyValue: (json, s, reply) => reply.integer(json.arrays.length(s)),
  noKey,
  noMatch: (reply, path) => reply.error(JSON_ERRORS.noPath(path.text)),
  only: { type: ARRAY, error: (path) => JSON_ERRORS.noPathOf(path.text, 'not an array') },
};

const OBJLEN: Inspection = {
  replyValue: (json, s, reply) => reply.integer(json.objects.size(s)),
  noKey: (reply, path) => (path.isLegacy ? reply.nil() : reply.error(notAnObject(path))),
  noMatch: nil,
  only: { type: OBJECT, error: (_, found) => JSON_ERRORS.pathType('object', found) },
};

const OBJKEYS: Inspection = { replyValue: replyNames, noKey, noMatch: nil, only: { type: OBJECT, error: notAnObject } };

const RESP: Inspection = { replyValue: replyResp, noKey: nil, noMatch: noPath };

const MEMORY: Inspection = {
  replyValue: (json, s, reply) => reply.integer(SLOT_BYTES + json.trees.memory(s)),
  noKey: (reply, path) => (path.isLegacy ? reply.integer(0) : reply.arrayHeader(0)),
  noMatch: noPath,
};

export function jsonType(request: Request, reply: ReplyWriter, db: Database): void {
  const mark = reply.mark();
  const { errorCount } = reply;
  inspect(request, 1, reply, db, TYPE);
  if (reply.resp === 3 && reply.errorCount === errorCount) reply.arrayAt(mark, 1);
}

export function jsonStrlen(request: Request, reply: ReplyWriter, db: Database): void {
  inspect(request, 1, reply, db, STRLEN);
}

export function jsonArrlen(request: Request, reply: ReplyWriter, db: Database): void {
  inspect(request, 1, reply, db, ARRLEN);
}

export function jsonObjlen(request: Request, reply: ReplyWriter, db: Database): void {
  inspect(request, 1, reply, db, OBJLEN);
}

export function jsonObjkeys(request: Request, reply: ReplyWriter, db: Database): void {
  inspect(request, 1, reply, db, OBJKEYS);
}

export function jsonResp(request: Request, reply: ReplyWriter, db: Database): void {
  inspect(request, 1, reply, db, RESP);
}

export function jsonDebug(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 2, reply)) return;
  if (request.is(1, 'memory')) return inspect(request, 2, reply, db, MEMORY);
  if (!request.is(1, 'help')) return reply.error(JSON_ERRORS.debugSubcommand);
  reply.arrayHeader(DEBUG_HELP.length);
  for (const line of DEBUG_HELP) reply.bulkText(line);
}

/** Runs a read-only command whose key is argument `k` and whose optional path follows it. */
export function inspect(request: Request, k: number, reply: ReplyWriter, db: Database, inspection: Inspection): void {
  if (!hasArguments(request, k + 1, reply)) return;
  const json = documentsOf(db);
  const { slots } = json;
  const { matches } = json.query;
  const { replyValue, only } = inspection;
  const root = lookupDocument(request, k, reply, db);
  if (root === WRONG) return;
  const path = pathAt(json, request, k + 1);
  if (root === NONE) return inspection.noKey(reply, path);
  if (inspection.noMatch === nil && path.isLegacy && hasSyntaxError(path)) return reply.nil();
  if (!findMatches(json, root, path, path.isLegacy ? 1 : ALL, reply)) return;
  if (!path.isLegacy) {
    if (only === undefined) return replyEach(json, reply, replyValue);
    reply.arrayHeader(matches.count);
    for (let i = 0; i < matches.count && !reply.isOverLimit; i++) {
      if (slots.type(matches.slot(i)) === only.type) replyValue(json, matches.slot(i), reply);
      else reply.nil();
    }
  } else if (matches.count === 0) inspection.noMatch(reply, path);
  else if (only === undefined || slots.type(matches.slot(0)) === only.type) replyValue(json, matches.slot(0), reply);
  else reply.error(only.error(path, TYPE_NAMES[slots.type(matches.slot(0))]));
}

function replyNames(json: JsonDocuments, s: number, reply: ReplyWriter): void {
  const size = json.objects.size(s);
  reply.arrayHeader(size);
  for (let m = 0; m < size; m++) replyString(json, json.objects.nameAt(s, m), reply);
}
