/**
 * SORT and SORT_RO.
 *
 *   SORT ids BY weight_* GET name_* GET #        each element replaces the *
 *
 * SORT copies the elements, computes their weights (numbers, or bytes with ALPHA) and sorts them. It then applies LIMIT
 * and the GET patterns, and returns or stores the result.
 *
 * Copying is necessary because the destination key may be the same as the source key. A BY pattern without * skips
 * sorting.
 */
import type { WeightSyntax } from '../../base/numbers.js';
import { ERRORS } from '../../base/errors.js';
import { LIST, NONE, TYPE_LIST, TYPE_SET, TYPE_ZSET, ZSET_LISTPACK } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { indexes, Workspace } from '../../keyspace/scratch.js';
import { RIGHT } from '../../keyspace/types/common.js';
import { Slice } from '../../base/slice.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { slotOfPattern, slotOfText } from '../../slots/key-slot.js';
import { allows, type Handler, type Session } from '../handler.js';
import { readInteger } from '../arguments.js';
import { Copies } from '../../keyspace/types/copies.js';
import { elementsOf } from './sort-elements.js';
import { order, type Permutation } from './sort-order.js';
import { PatternValues, Pattern } from './sort-pattern.js';

interface Options {
  by: Pattern | null;
  readonly gets: Pattern[];
  from: number;
  count: number;
  isDescending: boolean;
  isAlpha: boolean;
  readonly syntax: WeightSyntax;
  /** The argument index of the STORE destination, or 0 if there is none. */
  store: number;
}

export const sort: Handler = (request, reply, db, session) => run(request, reply, db, session, true);
export const sortReadOnly: Handler = (request, reply, db, session) => run(request, reply, db, session, false);

function run(request: Request, reply: ReplyWriter, db: Database, session: Session, mayStore: boolean): void {
  const options = readOptions(request, reply, session, mayStore);
  if (options === null) return;
  const e = db.lookup(request, 1);
  const type = e === NONE ? TYPE_LIST : db.type(e);
  if (type !== TYPE_LIST && type !== TYPE_SET && type !== TYPE_ZSET) return reply.error(ERRORS.WRONGTYPE);
  if (type === TYPE_ZSET) enlarge(db, e);
  // A set is unordered, so STORE and scripts must sort it to get the same result on every server.
  if (options.by?.isConstant && type === TYPE_SET && (options.store > 0 || session.isScript)) {
    options.by = null;
    options.isAlpha = true;
  }
  const { by, gets } = options;
  const workspace = new Workspace();
  const elements = e === NONE ? new Copies(workspace, 0) : elementsOf(db, e, type, workspace);
  const positions = indexes(elements.count, workspace);
  if (!by?.isConstant) {
    const weights = by === null ? elements : new PatternValues(elements, positions, [by], db, workspace);
    if (!order(positions, elements, weights, options, workspace)) return reply.error(ERRORS.SORT_DOUBLE);
  } else if (type !== TYPE_SET && options.isDescending) positions.reverse();
  const chosen = limited(positions, options);
  const found = gets.length === 0 ? null : new PatternValues(elements, chosen, gets, db, workspace);
  if (options.store === 0) return found === null ? writeElements(elements, chosen, reply) : found.write(reply);
  const list = found === null ? listOf(elements, chosen, db) : listOf(found.texts, null, db);
  reply.integer(db.store(list, request, options.store, EVENT.sortstore, true));
}

/** Converts a listpack sorted set to a skiplist, as SORT does in Redis. */
function enlarge(db: Database, e: number): void {
  const { arena, values } = db.engine;
  if (db.kind(e) !== ZSET_LISTPACK || arena.isShort) return;
  db.willChange(e);
  values.sortedSets.convertToTree(e);
}

function readOptions(request: Request, reply: ReplyWriter, session: Session, mayStore: boolean): Options | null {
  const syntax = session.fromPrimary ? 'lenient' : session.node.profile.sortWeights;
  const options: Options = {
    by: null,
    gets: [],
    from: 0,
    count: -1,
    isDescending: false,
    isAlpha: false,
    syntax,
    store: 0,
  };
  const fail = (text: string): null => {
    reply.error(text);
    return null;
  };
  for (let i = 2; i < request.argc; i++) {
    const left = request.argc - i - 1;
    if (request.is(i, 'asc')) options.isDescending = false;
    else if (request.is(i, 'desc')) options.isDescending = true;
    else if (request.is(i, 'alpha')) options.isAlpha = true;
    else if (request.is(i, 'limit') && left >= 2) {
      options.from = readInteger(request, i + 1, reply);
      if (Number.isNaN(options.from)) return null;
      options.count = readInteger(request, i + 2, reply);
      if (Number.isNaN(options.count)) return null;
      i += 2;
    } else if (mayStore && request.is(i, 'store') && left >= 1) options.store = ++i;
    else if (request.is(i, 'by') && left >= 1) {
      const by = new Pattern(request.bytes(++i));
      if (!options.by?.isConstant) options.by = by; // a BY pattern without * takes precedence over later BY options
      if (!by.isConstant && mayLeaveSlot(request, i, session)) return fail(ERRORS.SORT_BY_IN_CLUSTER);
      if (!by.isConstant && !session.mayReadAllKeys(request)) return fail(ERRORS.SORT_BY_DENIED);
    } else if (request.is(i, 'get') && left >= 1) {
      if (mayLeaveSlot(request, i + 1, session)) return fail(ERRORS.SORT_GET_IN_CLUSTER);
      if (!session.mayReadAllKeys(request)) return fail(ERRORS.SORT_GET_DENIED);
      options.gets.push(new Pattern(request.bytes(++i)));
    } else return fail(ERRORS.SYNTAX);
  }
  return options;
}

/** Whether the pattern in argument i may name keys outside the slot of the sorted key. */
function mayLeaveSlot(request: Request, i: number, session: Session): boolean {
  if (!session.node.isCluster) return false;
  if (!allows(session, 'sortPatternsInSlot')) return true;
  return request.text(i) !== '#' && slotOfPattern(request.text(i)) !== slotOfText(request.text(1));
}

function limited(positions: Permutation, { from, count }: Options): Permutation {
  const first = Math.max(0, from);
  return positions.subarray(first, count < 0 ? undefined : first + count);
}

// ── result ──────────────────────────────────────────────────────────────────

function writeElements(elements: Copies, positions: Permutation, reply: ReplyWriter): void {
  reply.arrayHeader(positions.length);
  for (let n = 0; n < positions.length; n++) elements.write(positions[n], reply);
}

/**
 * Builds a temporary list from the elements at `positions`, in that order, or from all elements if `positions` is null.
 */
function listOf(copies: Copies, positions: Permutation | null, db: Database): number {
  const { lists } = db.engine.values;
  const count = positions?.length ?? copies.count;
  const element = new Slice();
  return db.buildTemporary(LIST, (list) => {
    for (let n = 0; n < count; n++) lists.push(list, RIGHT, copies.read(positions?.[n] ?? n, element));
    lists.updateEncoding(list, 'new');
  });
}
