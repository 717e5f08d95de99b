/**
 * The commands that change a scalar in place: JSON.NUMINCRBY, NUMMULTBY, NUMPOWBY, TOGGLE and STRAPPEND. They change
 * every match of the right type. A legacy path replies with the result for the last one.
 *
 * HOT path (benchmark: modules). Arithmetic allocates only for integers above 48 bits.
 */
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import type { JsonDocuments } from '../document/documents.js';
import { ARRAY, BOOLEAN, INTEGER_LIMIT, isNumber, isSignedInteger, NULL, STRING } from '../document/slots.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { ALL, claimCopies, findMatches, hasArguments, pathAt, readValue, refuse } from './arguments.js';
import { JSON_ERRORS } from './errors.js';
import { documentsOf, findExisting } from './key.js';
import { replyExpanded, replyText } from './replies.js';

type Operation = 'json.numincrby' | 'json.nummultby' | 'json.numpowby';

/** An error message shows at most this much of a value. */
const MAX_SHOWN_BYTES = 4096;

export function jsonNumincrby(request: Request, reply: ReplyWriter, db: Database): void {
  calculate(request, reply, db, 'json.numincrby');
}

export function jsonNummultby(request: Request, reply: ReplyWriter, db: Database): void {
  calculate(request, reply, db, 'json.nummultby');
}

export function jsonNumpowby(request: Request, reply: ReplyWriter, db: Database): void {
  calculate(request, reply, db, 'json.numpowby');
}

export function jsonToggle(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 3, reply)) return;
  const json = documentsOf(db);
  const { slots } = json;
  const { matches } = json.query;
  const root = findExisting(request, reply, db);
  const path = pathAt(json, request, 2);
  if (root === NONE || !findMatches(json, root, path, ALL, reply)) return;
  if (!path.isLegacy) reply.arrayHeader(matches.count);
  let last = NONE;
  for (let i = 0; i < matches.count; i++) {
    const s = matches.slot(i);
    const isBoolean = slots.type(s) === BOOLEAN;
    if (isBoolean) slots.setBoolean((last = s), !slots.boolean(s));
    if (path.isLegacy) continue;
    if (isBoolean) reply.integer(slots.boolean(s) ? 1 : 0);
    else reply.nil();
  }
  if (last !== NONE) db.wrote(request, 1, EVENT['json.toggle'], 1);
  if (!path.isLegacy) return;
  if (last === NONE) reply.error(JSON_ERRORS.noPathOf(path.normalized, 'not a bool'));
  else replyText(json, last, reply);
}

export function jsonStrappend(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 3, reply)) return;
  const json = documentsOf(db);
  const { slots, trees } = json;
  const { matches } = json.query;
  const root = findExisting(request, reply, db);
  const hasPath = request.argc > 3;
  const path = hasPath ? pathAt(json, request, 2) : json.paths.root;
  if (root === NONE || !findMatches(json, root, path, ALL, reply)) return;
  const strings = countMatches(json, STRING);
  if (strings === 0 && path.isLegacy) return reply.error(JSON_ERRORS.noPathOf(path.normalized, 'not a string'));
  const suffix = trees.temporary(NULL);
  try {
    if (strings > 0 && !readSuffix(json, request, hasPath ? 3 : 2, suffix, reply)) return;
    claimCopies(json, suffix, strings);
    if (!path.isLegacy) reply.arrayHeader(matches.count);
    let length = 0;
    for (let i = 0; i < matches.count; i++) {
      const s = matches.slot(i);
      if (slots.type(s) === STRING) {
        slots.appendString(s, slots.string(suffix, json.text), json.otherText);
        length = slots.stringLength(s);
        if (!path.isLegacy) reply.integer(length);
      } else if (!path.isLegacy) reply.nil();
    }
    if (path.isLegacy) reply.integer(length);
    if (strings > 0) db.wrote(request, 1, EVENT['json.strappend'], 1);
  } finally {
    trees.release(suffix);
  }
}

/** The number of matches of the last query that have this type. */
export function countMatches({ slots, query: { matches } }: JsonDocuments, type: number): number {
  let count = 0;
  for (let i = 0; i < matches.count; i++) if (slots.type(matches.slot(i)) === type) count++;
  return count;
}

function readSuffix(json: JsonDocuments, request: Request, i: number, s: number, reply: ReplyWriter): boolean {
  if (!readValue(json, request, i, s, 'operand', reply)) return false;
  if (json.slots.type(s) === STRING) return true;
  const found = request.text(i).slice(0, MAX_SHOWN_BYTES);
  return refuse(reply, JSON_ERRORS.pathType('string', found));
}

function calculate(request: Request, reply: ReplyWriter, db: Database, operation: Operation): void {
  if (!hasArguments(request, 4, reply)) return;
  const json = documentsOf(db);
  const { slots, arrays, trees } = json;
  const { matches } = json.query;
  const root = findExisting(request, reply, db);
  const path = pathAt(json, request, 2);
  if (root === NONE || !findMatches(json, root, path, ALL, reply)) return;
  let last = matches.count - 1;
  while (last >= 0 && !isNumber(slots.type(matches.slot(last)))) last--;
  const isSingle = path.isLegacy && reply.resp === 2;
  if (last < 0 && isSingle) return reply.error(JSON_ERRORS.noPathOf(path.normalized, 'does not contains a number'));
  const operand = trees.temporary(NULL);
  const results = trees.temporary(ARRAY);
  try {
    if (last >= 0 && !readValue(json, request, 3, operand, 'operand', reply)) return;
    if (last >= 0 && !isNumber(slots.type(operand))) return reply.error(JSON_ERRORS.badNumber);
    if (!updateNumbers(json, operation, operand, results)) return reply.error(JSON_ERRORS.notFinite);
    if (last >= 0) db.wrote(request, 1, EVENT[operation], 1);
    if (reply.resp === 3) replyExpanded(json, results, reply);
    else replyText(json, isSingle ? arrays.at(results, last) : results, reply);
  } finally {
    trees.release(operand);
    trees.release(results);
  }
}

/** Fills `results` with the new value of each match, or null. Changes nothing if a result is not finite. */
function updateNumbers(json: JsonDocuments, operation: Operation, operand: number, results: number): boolean {
  const { slots, arrays, trees } = json;
  const { matches } = json.query;
  const { count } = matches;
  // The old values are stored after the results. A value can match twice, so a failure restores them in reverse order.
  arrays.grow(results, count * 2);
  for (let i = 0; i < count; i++) {
    const s = matches.slot(i);
    const result = arrays.at(results, i);
    if (!isNumber(slots.type(s))) slots.setTagged(result, NULL, 0);
    else if (compute(json, operation, s, operand, result)) {
      slots.move(s, arrays.at(results, count + i));
      trees.copy(result, s);
    } else {
      while (--i >= 0) {
        if (isNumber(slots.type(matches.slot(i)))) trees.replace(matches.slot(i), arrays.at(results, count + i));
      }
      return false;
    }
  }
  for (let i = 0; i < count; i++) trees.free(arrays.at(results, count + i));
  arrays.truncate(results, count);
  return true;
}

/** Two integers give an integer, which wraps at 2^63. Anything else gives a double. */
function compute({ slots }: JsonDocuments, operation: Operation, a: number, b: number, result: number): boolean {
  const x = slots.number(a);
  const y = slots.number(b);
  const value = operation === 'json.numincrby' ? x + y : operation === 'json.nummultby' ? x * y : x ** y;
  if (!isSignedInteger(slots.type(a)) || !isSignedInteger(slots.type(b))) {
    if (!Number.isFinite(value)) return false;
    slots.setDouble(result, value);
  } else if (operation !== 'json.numpowby' && Math.max(Math.abs(x), Math.abs(value)) < INTEGER_LIMIT) {
    slots.setInteger(result, value);
  } else slots.setBigInteger(result, BigInt.asIntN(64, exact(operation, slots.bigInteger(a), slots.bigInteger(b))));
  return true;
}

function exact(operation: Operation, x: bigint, y: bigint): bigint {
  if (operation !== 'json.numpowby') return operation === 'json.numincrby' ? x + y : x * y;
  // RedisJSON takes the low 32 bits of an integer exponent as an unsigned number, even if the exponent is negative.
  let power = 1n;
  for (let exponent = BigInt.asUintN(32, y); exponent > 0n; exponent >>= 1n) {
    if ((exponent & 1n) === 1n) power = BigInt.asIntN(64, power * x);
    x = BigInt.asIntN(64, x * x);
  }
  return power;
}
