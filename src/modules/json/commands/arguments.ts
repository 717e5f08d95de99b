/**
 * Reads the paths, values and options of JSON commands. A function that takes `reply` has written an error when it
 * returns false or NaN.
 *
 * HOT path (benchmark: modules).
 */
import type { JsonDocuments } from '../document/documents.js';
import type { FloatType } from '../document/float-types.js';
import { NOT_UTF8, type ParseMode } from '../document/parser.js';
import type { Path } from '../document/path.js';
import { MAX_DEPTH } from '../document/slots.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import { replyWrongArity } from '../../module-keys.js';
import { JSON_ERRORS } from './errors.js';

/** Makes `findMatches` find every match. The value is the largest small integer of V8. */
export const ALL = 2 ** 30 - 1;

export function refuse(reply: ReplyWriter, error: string): false {
  reply.error(error);
  return false;
}

export function refuseArity(request: Request, reply: ReplyWriter): false {
  replyWrongArity(request, reply);
  return false;
}

/** RedisJSON declares every command with an arity of -1, so a missing argument does not abort a transaction. */
export function hasArguments(request: Request, count: number, reply: ReplyWriter): boolean {
  return request.argc >= count || refuseArity(request, reply);
}

/** The path in argument `i`, or the root if there is no such argument. `findMatches` reports an invalid path. */
export function pathAt(json: JsonDocuments, request: Request, i: number): Path {
  return i < request.argc ? json.paths.get(json.text.argument(request, i)) : json.paths.root;
}

/** Evaluates a path into `json.query.matches`. */
export function findMatches(json: JsonDocuments, root: number, path: Path, limit: number, reply: ReplyWriter): boolean {
  if (path.error !== null) return refuse(reply, path.error);
  return json.query.run(root, path.selectors, limit) || refuse(reply, json.query.error as string);
}

export function readIndex(request: Request, i: number, reply: ReplyWriter): number {
  const index = integerAt(request, i);
  if (Number.isNaN(index)) reply.error(JSON_ERRORS.notInteger);
  return index;
}

/** Parses argument `i` into slot `s`, which the caller frees whatever the result. */
export function readValue(
  json: JsonDocuments,
  request: Request,
  i: number,
  s: number,
  mode: ParseMode,
  reply: ReplyWriter,
  floatType: FloatType | null = null,
): boolean {
  const { parser } = json;
  if (!parser.parse(json.text.argument(request, i), s, mode, floatType))
    return refuse(reply, mode === 'operand' && parser.error !== NOT_UTF8 ? `ERR ${parser.error}` : parser.error);
  // A value can be much larger than its text. If it has used up the arena's reserve, storing it could fail half-way.
  if (mode === 'value') json.slots.arena.claim(0);
  return true;
}

/**
 * Parses the arguments from `first` on and appends them to the array `values`.
 * @returns the deepest nesting among the values, or NaN
 */
export function readValues(
  json: JsonDocuments,
  request: Request,
  first: number,
  values: number,
  reply: ReplyWriter,
): number {
  let depth = 0;
  for (let i = first; i < request.argc; i++) {
    if (!readValue(json, request, i, json.arrays.push(values), 'value', reply)) return Number.NaN;
    depth = Math.max(depth, json.parser.depth);
  }
  return depth;
}

/** A deeper document could be saved, but neither RedisJSON nor this server would load it again. */
export function fitsDepth(depth: number, reply: ReplyWriter): boolean {
  return depth <= MAX_DEPTH || refuse(reply, JSON_ERRORS.tooDeep);
}

/** Throws `OutOfMemoryError` unless there is memory for `count` copies, so that a command cannot fail half-way. */
export function claimCopies({ slots, trees }: JsonDocuments, value: number, count: number): void {
  // The factor covers the growth of the containers that receive the copies.
  slots.arena.claim(count * (trees.memory(value) + 16) * 2);
}
