/**
 * JSON.ARRAPPEND, ARRINSERT, ARRTRIM, ARRPOP and ARRINDEX. The writes change every match that is an array. A legacy
 * path replies with the result for the last one.
 */
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { allocate } from '../../../keyspace/scratch.js';
import type { JsonDocuments } from '../document/documents.js';
import type { Path } from '../document/path.js';
import { ARRAY, NULL } from '../document/slots.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import {
  ALL,
  claimCopies,
  findMatches,
  fitsDepth,
  hasArguments,
  pathAt,
  readIndex,
  readValue,
  readValues,
  refuse,
  refuseArity,
} from './arguments.js';
import { JSON_ERRORS } from './errors.js';
import { inspect } from './inspect.js';
import { documentsOf, findExisting } from './key.js';
import { replyExpanded, replyShallow, replyText, type ReplyValue } from './replies.js';
import { countMatches } from './scalars.js';

const POP_FORMATS: ReadonlyMap<string, ReplyValue> = new Map<string, ReplyValue>([
  ['STRINGS', replyText],
  ['EXPAND', replyExpanded],
  ['EXPAND1', replyShallow],
]);

/** The result for a match that is not an array. */
const NOT_AN_ARRAY = -1;

export function jsonArrappend(request: Request, reply: ReplyWriter, db: Database): void {
  if (hasArguments(request, 4, reply)) insert(request, reply, db, null);
}

export function jsonArrinsert(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 4, reply)) return;
  const index = readIndex(request, 3, reply);
  if (!Number.isNaN(index) && hasArguments(request, 5, reply)) insert(request, reply, db, index);
}

export function jsonArrtrim(request: Request, reply: ReplyWriter, db: Database): void {
  const start = hasArguments(request, 4, reply) ? readIndex(request, 3, reply) : Number.NaN;
  if (Number.isNaN(start) || !hasArguments(request, 5, reply)) return;
  const stop = readIndex(request, 4, reply);
  const json = documentsOf(db);
  const { arrays, trees } = json;
  const path = pathAt(json, request, 2);
  if (Number.isNaN(stop) || !findArrays(request, reply, db, path, path.normalized)) return;
  const lengths = updateArrays(json, (s) => {
    const length = arrays.length(s);
    const from = start >= length ? length : nearest(start, length);
    const end = Math.max(from, Math.min(length, nearest(stop, length) + 1));
    for (let i = 0; i < from; i++) trees.free(arrays.at(s, i));
    for (let i = end; i < length; i++) trees.free(arrays.at(s, i));
    arrays.shift(s, from, 0, end - from);
    arrays.truncate(s, end - from);
    return end - from;
  });
  if (lengths.some(isArray)) db.wrote(request, 1, EVENT['json.arrtrim'], 1);
  replyResults(lengths, path, reply, (length) => reply.integer(length));
}

export function jsonArrpop(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 2, reply)) return;
  const json = documentsOf(db);
  const { slots, arrays, trees } = json;
  const hasFormat = request.argc > 3 && request.is(2, 'format');
  const replyValue = hasFormat ? POP_FORMATS.get(request.text(3)) : replyText;
  if (replyValue === undefined) return reply.error(JSON_ERRORS.replyFormat);
  if (hasFormat && reply.resp === 2) return reply.error(JSON_ERRORS.formatInResp2);
  const at = hasFormat ? 4 : 2;
  const path = pathAt(json, request, at);
  if (path.isLegacy && replyValue !== replyText) return reply.error(JSON_ERRORS.formatOfLegacyPath);
  // RedisJSON pops the last element if the index is not an integer.
  const index = at + 1 < request.argc ? integerAt(request, at + 1) : Number.NaN;
  if (!findArrays(request, reply, db, path, path.normalized)) return;
  const popped = trees.temporary(ARRAY);
  try {
    arrays.grow(popped, json.query.matches.count);
    let count = 0;
    const results = updateArrays(json, (s) => {
      if (arrays.length(s) === 0) return 0;
      const i = nearest(Number.isNaN(index) ? -1 : index, arrays.length(s));
      slots.move(arrays.at(s, i), arrays.at(popped, count));
      arrays.remove(s, i, 1);
      return ++count;
    });
    if (count > 0 || path.isLegacy) db.wrote(request, 1, EVENT['json.arrpop'], 1);
    replyResults(results, path, reply, (n) =>
      n === 0 ? reply.nil() : replyValue(json, arrays.at(popped, n - 1), reply),
    );
  } finally {
    trees.release(popped);
  }
}

export function jsonArrindex(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 4, reply)) return;
  const json = documentsOf(db);
  const wanted = json.trees.temporary(NULL);
  try {
    const start = request.argc > 4 ? readIndex(request, 4, reply) : 0;
    if (Number.isNaN(start)) return;
    const stop = request.argc > 5 ? readIndex(request, 5, reply) : 0;
    if (Number.isNaN(stop)) return;
    if (request.argc > 6) return void refuseArity(request, reply);
    if (!readValue(json, request, 3, wanted, 'operand', reply)) return;
    inspect(request, 1, reply, db, {
      replyValue: (_, s) => reply.integer(indexOf(json, s, wanted, start, stop)),
      noKey: (_, path) => reply.error(JSON_ERRORS.noPath(path.text)),
      noMatch: (_, path) => reply.error(JSON_ERRORS.noPath(path.normalized)),
      only: { type: ARRAY, error: (_, found) => JSON_ERRORS.pathType('array', found) },
    });
  } finally {
    json.trees.release(wanted);
  }
}

/** `stop` is exclusive, and 0 means the end. */
function indexOf({ arrays, trees }: JsonDocuments, s: number, wanted: number, start: number, stop: number): number {
  const length = arrays.length(s);
  const end = stop === 0 ? length : stop < 0 ? length + stop : Math.min(stop, length);
  for (let i = nearest(start, length); i < end; i++) if (trees.equals(arrays.at(s, i), wanted, true)) return i;
  return -1;
}

/** The position of the element nearest to an index that may count from the end. */
function nearest(index: number, length: number): number {
  return Math.max(0, index < 0 ? length + index : Math.min(index, length - 1));
}

/** Inserts the values before `index`, or appends them if it is null. Changes nothing if one array is too short. */
function insert(request: Request, reply: ReplyWriter, db: Database, index: number | null): void {
  const json = documentsOf(db);
  const { slots, arrays, trees } = json;
  const { matches } = json.query;
  const values = trees.temporary(ARRAY);
  try {
    const depth = readValues(json, request, index === null ? 3 : 4, values, reply);
    const path = pathAt(json, request, 2);
    if (Number.isNaN(depth) || !findArrays(request, reply, db, path, index === null ? path.text : path.normalized))
      return;
    for (let i = 0; i < matches.count; i++) {
      if (slots.type(matches.slot(i)) !== ARRAY) continue;
      if (Math.abs(index ?? 0) > arrays.length(matches.slot(i))) return reply.error(JSON_ERRORS.indexOutOfBounds);
      if (!fitsDepth(matches.depth(i) + 1 + depth, reply)) return;
    }
    const count = arrays.length(values);
    if (matches.count > 1) claimCopies(json, values, countMatches(json, ARRAY));
    const lengths = updateArrays(json, (s) => {
      const length = arrays.length(s);
      const at = index === null ? length : index < 0 ? length + index : index;
      arrays.insert(s, at, count);
      for (let i = 0; i < count; i++) {
        if (matches.count > 1) trees.copy(arrays.at(values, i), arrays.at(s, at + i));
        else slots.move(arrays.at(values, i), arrays.at(s, at + i));
      }
      return length + count;
    });
    if (lengths.some(isArray)) db.wrote(request, 1, EVENT[index === null ? 'json.arrappend' : 'json.arrinsert'], 1);
    replyResults(lengths, path, reply, (length) => reply.integer(length));
  } finally {
    trees.release(values);
  }
}

/** Evaluates the path of a write. A legacy path must match an array; its error shows `shownPath`. */
function findArrays(request: Request, reply: ReplyWriter, db: Database, path: Path, shownPath: string): boolean {
  const json = documentsOf(db);
  const root = findExisting(request, reply, db);
  if (root === NONE || !findMatches(json, root, path, ALL, reply)) return false;
  if (!path.isLegacy || countMatches(json, ARRAY) > 0) return true;
  return refuse(reply, JSON_ERRORS.noPathOf(shownPath, 'not an array'));
}

/** Calls `update` for each match that is an array, and returns the results in the order of the matches. */
function updateArrays({ slots, query: { matches } }: JsonDocuments, update: (s: number) => number): Int32Array {
  const results = allocate(Int32Array, matches.count);
  for (const i of matches.deepestFirst()) {
    const s = matches.slot(i);
    results[i] = slots.type(s) === ARRAY ? update(s) : NOT_AN_ARRAY;
  }
  return results;
}

function isArray(result: number): boolean {
  return result !== NOT_AN_ARRAY;
}

function replyResults(
  results: Int32Array,
  path: Path,
  reply: ReplyWriter,
  replyResult: (result: number) => void,
): void {
  if (path.isLegacy) {
    let last = results.length - 1;
    while (results[last] === NOT_AN_ARRAY) last--;
    return replyResult(results[last]);
  }
  reply.arrayHeader(results.length);
  for (const result of results) {
    if (result === NOT_AN_ARRAY) reply.nil();
    else replyResult(result);
  }
}
