/**
 * JSON.SET, JSON.MSET and JSON.MERGE, which replace the matches of a path or add a member at its end.
 *
 * HOT path (benchmark: modules).
 */
import { ERRORS } from '../../../base/errors.js';
import type { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { allocate } from '../../../keyspace/scratch.js';
import type { JsonDocuments } from '../document/documents.js';
import { FLOAT_TYPES, type FloatType } from '../document/float-types.js';
import { isRoot, isStatic, type Path } from '../document/path.js';
import { ARRAY, MAX_DEPTH, NULL, OBJECT } from '../document/slots.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { Session } from '../../../commands/handler.js';
import { propagateWithout, replyItemError, replyLimitError } from '../../module-keys.js';
import { ALL, claimCopies, hasArguments, pathAt, readValue, refuse, refuseArity } from './arguments.js';
import { JSON_ERRORS } from './errors.js';
import { createDocument, documentsOf, findDocument, rootOf } from './key.js';

type Mode = 'set' | 'nx' | 'xx' | 'merge';

/** What a write will do. `replace` applies to the matches of the last query, and `add` to its only match. */
type Plan = 'create' | 'replace' | 'add' | 'skip' | { readonly error: string };

export function jsonSet(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const mode = readOptions(request, 'set', session.node.profile.newerModules || session.fromPrimary, reply);
  if (mode !== false) write(request, reply, db, mode);
}

export function jsonMerge(request: Request, reply: ReplyWriter, db: Database): void {
  if (readOptions(request, 'merge', false, reply) !== false) write(request, reply, db, 'merge');
}

/** Checks every write against the current documents first, and then applies the writes in order. */
export function jsonMset(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (!hasArguments(request, 4, reply)) return;
  const json = documentsOf(db);
  const { arrays, trees } = json;
  const depths = allocate(Uint8Array, Math.ceil((request.argc - 1) / 3));
  const values = trees.temporary(ARRAY);
  try {
    for (let n = 0, k = 1; n < depths.length; n++, k += 3) {
      const root = findDocument(request, k, reply, db);
      if (root === WRONG || !hasArguments(request, k + 2, reply)) return;
      const path = pathAt(json, request, k + 1);
      const plan = planWrite(json, root, path, 'set');
      if (typeof plan === 'object') return reply.error(plan.error);
      if (!hasArguments(request, k + 3, reply)) return;
      if (!readValue(json, request, k + 2, arrays.push(values), 'value', reply)) return;
      depths[n] = json.parser.depth;
      if (isTooDeep(json, plan, depths[n])) return reply.error(JSON_ERRORS.tooDeep);
    }
    // A write can fail now only because of an earlier write to the same key.
    let error: string | null = null;
    let tooDeep: Set<number> | null = null;
    for (let n = 0, k = 1; n < depths.length; n++, k += 3) {
      const path = pathAt(json, request, k + 1);
      const plan = planWrite(json, rootOf(db, db.find(request, k)), path, 'set');
      if (typeof plan === 'object') error ??= plan.error;
      else if (isTooDeep(json, plan, depths[n])) {
        error ??= JSON_ERRORS.tooDeep;
        tooDeep ??= new Set();
        for (let i = k; i < k + 3; i++) tooDeep.add(i);
      } else if (plan !== 'skip') {
        if (plan === 'create') json.slots.move(arrays.at(values, n), createDocument(request, k, db));
        else apply(json, plan, path, arrays.at(values, n), false);
        db.wrote(request, k, EVENT['json.mset'], 1);
      }
    }
    if (tooDeep !== null) propagateWithout(request, db, tooDeep);
    if (error === null) reply.ok();
    else if (tooDeep !== null) replyLimitError(request, reply, session, error, [...tooDeep][0]);
    else replyItemError(reply, session, error);
  } finally {
    trees.release(values);
  }
}

function readOptions(request: Request, mode: Mode, allowsFpha: boolean, reply: ReplyWriter): Mode | false {
  if (!hasArguments(request, 4, reply)) return false;
  for (let i = 4; i < request.argc; i++) {
    if (mode === 'set' && request.is(i, 'nx')) mode = 'nx';
    else if (mode === 'set' && request.is(i, 'xx')) mode = 'xx';
    else if (allowsFpha && request.is(i, 'fpha')) {
      if (++i === request.argc) return refuseArity(request, reply);
      if (!FLOAT_TYPES.has(request.text(i).toLowerCase())) return refuse(reply, JSON_ERRORS.floatType);
    } else if (!request.is(i, 'format')) return refuse(reply, ERRORS.SYNTAX);
    else if (++i === request.argc) return refuseArity(request, reply);
    else if (request.text(i) === 'BSON') return refuse(reply, JSON_ERRORS.bson);
    else if (request.text(i) !== 'JSON' && request.text(i) !== 'STRING') return refuse(reply, JSON_ERRORS.inputFormat);
  }
  return mode;
}

/** The type of the last FPHA option. `readOptions` has checked the options. */
function floatTypeOf(request: Request): FloatType | null {
  for (let i = request.argc - 2; i >= 4; i--)
    if (request.is(i, 'fpha')) return FLOAT_TYPES.get(request.text(i + 1).toLowerCase()) ?? null;
  return null;
}

function write(request: Request, reply: ReplyWriter, db: Database, mode: Mode): void {
  const json = documentsOf(db);
  const value = json.trees.temporary(NULL);
  try {
    const root = findDocument(request, 1, reply, db);
    if (root === WRONG || !readValue(json, request, 3, value, 'value', reply, floatTypeOf(request))) return;
    const path = pathAt(json, request, 2);
    const plan = planWrite(json, root, path, mode);
    if (typeof plan === 'object') return reply.error(plan.error);
    if (plan === 'skip') return reply.nil();
    if (isTooDeep(json, plan, json.parser.depth)) return reply.error(JSON_ERRORS.tooDeep);
    if (plan === 'create') json.slots.move(value, createDocument(request, 1, db));
    else apply(json, plan, path, value, mode === 'merge');
    db.wrote(request, 1, mode === 'merge' ? EVENT['json.merge'] : EVENT['json.set'], 1);
    reply.ok();
  } finally {
    json.trees.release(value);
  }
}

function planWrite(json: JsonDocuments, root: number, path: Path, mode: Mode): Plan {
  const { query } = json;
  if (root === NONE) return mode === 'xx' ? 'skip' : isRoot(path) ? 'create' : { error: JSON_ERRORS.notAtRoot };
  if (path.error !== null) return { error: path.error };
  if (mode === 'nx' && !isStatic(path)) return { error: JSON_ERRORS.notStatic };
  if (!query.run(root, path.selectors, ALL)) return { error: query.error as string };
  if (query.matches.count > 0) return mode === 'nx' ? 'skip' : 'replace';
  if (mode === 'xx') return 'skip';
  if (!isStatic(path)) return { error: JSON_ERRORS.notStatic };
  if (lastName(path) === null) return { error: JSON_ERRORS.indexOutOfRange };
  query.run(root, path.selectors.slice(0, -1), 1);
  return query.matches.count > 0 && json.slots.type(query.matches.slot(0)) === OBJECT ? 'add' : 'skip';
}

function lastName({ selectors }: Path): Slice | null {
  const last = selectors[selectors.length - 1];
  return last.kind === 'names' ? last.names[0] : null;
}

/** A deeper document could be saved, but neither RedisJSON nor this server would load it again. */
function isTooDeep({ query: { matches } }: JsonDocuments, plan: Plan, valueDepth: number): boolean {
  if (plan === 'create' || plan === 'skip') return false;
  const room = MAX_DEPTH - valueDepth - (plan === 'add' ? 1 : 0);
  for (let i = 0; i < matches.count; i++) if (matches.depth(i) > room) return true;
  return false;
}

/** May take the value out of its slot. */
function apply(json: JsonDocuments, plan: 'replace' | 'add', path: Path, value: number, isMerge: boolean): void {
  const { slots, objects, trees } = json;
  const { matches } = json.query;
  if (plan === 'add') return slots.move(value, objects.add(matches.slot(0), lastName(path) as Slice));
  if (matches.count === 1 && !isMerge) return trees.replace(matches.slot(0), value);
  claimCopies(json, value, matches.count);
  for (const i of matches.deepestFirst()) {
    const s = matches.slot(i);
    if (isMerge) trees.merge(s, value);
    else {
      trees.free(s);
      trees.copy(value, s);
    }
  }
}
