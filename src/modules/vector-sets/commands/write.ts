/** VADD, VREM and VSETATTR. They publish no events of their own, as in Redis. */
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import { EVENT } from '../../../keyspace/events.js';
import type { Request } from '../../../resp/request.js';
import { createModuleValue } from '../../module-keys.js';
import { Projection } from '../projection.js';
import { Q8, QUANTIZATIONS } from '../unit-store.js';
import { DEFAULT_M, MAX_M, MIN_M, type VectorSet } from '../vector-set.js';
import { VECTOR_SET_TYPE } from '../vector-sets.js';
import {
  checkDimension,
  dimensionMismatch,
  INVALID_VECTOR,
  MAX_EF,
  readVector,
  replyWrongArity,
  setIn,
  setsOf,
  sliceAt,
  vectorEnd,
} from './arguments.js';

const DEFAULT_EF = 200;
/** A wider search finds no better links, and would block the server for seconds. */
const MAX_USEFUL_EF = 4096;
const MAX_MATRIX_CELLS = 2 ** 26;

interface AddOptions {
  readonly dimension: number;
  /** The argument of REDUCE, or 0. */
  readonly reduced: number;
  quantization: number;
  m: number;
  ef: number;
  attributesAt: number;
  casCount: number;
}

/** Returns an error, or null. CAS asks Redis to use a thread, and does not change the result. */
function readOptions(request: Request, from: number, options: AddOptions): string | null {
  for (let i = from; i < request.argc; i++) {
    const hasValue = i + 1 < request.argc;
    if (hasValue && request.is(i, 'setattr')) options.attributesAt = ++i;
    else if (hasValue && request.is(i, 'ef')) {
      options.ef = integerAt(request, ++i);
      if (!(options.ef > 0 && options.ef <= MAX_EF)) return 'ERR invalid EF';
    } else if (hasValue && request.is(i, 'm')) {
      options.m = integerAt(request, ++i);
      if (!(options.m >= MIN_M && options.m <= MAX_M)) return 'ERR invalid M';
    } else if (request.is(i, 'cas')) options.casCount++;
    else {
      options.quantization = QUANTIZATIONS.findIndex(({ option }) => request.is(i, option));
      if (options.quantization < 0) return 'ERR invalid option after element';
    }
  }
  return null;
}

function checkFit(set: VectorSet, { dimension, reduced, quantization, m }: AddOptions): string | null {
  const { store, graph, projection } = set;
  if (quantization !== store.quantization) return 'ERR asked quantization mismatch with existing vector set';
  if (m !== graph.m) return 'ERR asked M value mismatch with existing vector set';
  if ((projection === null ? dimension : reduced) !== store.dimension)
    return dimensionMismatch(dimension, store.dimension);
  if (reduced > 0 && projection === null) return 'ERR cannot add projection to existing set without projection';
  return checkDimension(set, dimension);
}

/** The key is created last, so that a lack of memory leaves no empty set behind. */
function createSet(request: Request, db: Database, { dimension, reduced, quantization, m }: AddOptions): VectorSet {
  const set = setsOf(db).create(reduced || dimension, quantization, m);
  try {
    set.reserve();
    if (reduced > 0) set.projection = new Projection(set.store.memory, dimension, reduced);
    set.projection?.generate();
    return setsOf(db).assign(createModuleValue(db, request, 1, VECTOR_SET_TYPE), set);
  } catch (error) {
    set.freeSome(Infinity);
    throw error;
  }
}

/** Redis 8.8 crashes when it loads an AOF in which a VADD has CAS. */
function propagateWithoutCas(request: Request, db: Database, optionsAt: number, casCount: number): void {
  const command = db.engine.changes?.instead(db.index, request.argc - casCount);
  if (command === undefined) return;
  for (let i = 0; i < optionsAt; i++) command.argument(request, i);
  for (let i = optionsAt; i < request.argc; i++) {
    if (!request.is(i, 'cas')) command.argument(request, i);
    if (request.is(i, 'setattr')) command.argument(request, ++i);
  }
}

/** VADD key [REDUCE dim] vector element [CAS] [NOQUANT | Q8 | BIN] [EF n] [SETATTR json] [M n] */
export const vadd: Handler = (request, reply, db) => {
  const { values, projected } = setsOf(db);
  const reduces = request.is(2, 'reduce');
  const reduced = reduces ? integerAt(request, 3) : 0;
  const vectorAt = reduces ? 4 : 2;
  const dimension = readVector(request, vectorAt, values);
  if (dimension === 0 || (reduces && !(reduced > 0 && reduced <= dimension))) return reply.error(INVALID_VECTOR);
  const nameAt = vectorEnd(request, vectorAt, dimension);
  if (nameAt === request.argc) return replyWrongArity(request, reply);
  const options = { dimension, reduced, quantization: Q8, m: DEFAULT_M, ef: DEFAULT_EF, attributesAt: 0, casCount: 0 };
  const invalid = readOptions(request, nameAt + 1, options);
  if (invalid !== null) return reply.error(invalid);
  let set = setIn(db, db.find(request, 1), reply);
  if (set === undefined) return;
  if (set === null && reduced * dimension > MAX_MATRIX_CELLS)
    return reply.error(`ERR the product of the dimensions before and after REDUCE exceeds ${MAX_MATRIX_CELLS}`);
  set ??= createSet(request, db, options);
  const mismatch = checkFit(set, options);
  if (mismatch !== null) return reply.error(mismatch);
  const before = set.count;
  const vector = set.projection?.apply(values, projected) ?? values;
  const id = set.put(sliceAt(request, nameAt, db), vector, Math.min(options.ef, MAX_USEFUL_EF), db.engine.random());
  if (options.attributesAt > 0) set.setAttributes(id, sliceAt(request, options.attributesAt, db), set.count > before);
  if (options.casCount > 0) propagateWithoutCas(request, db, nameAt + 1, options.casCount);
  db.wrote(request, 1, EVENT.none, 1);
  reply.boolean(set.count > before);
};

function elementWriter(change: (set: VectorSet, id: number, request: Request, db: Database) => void): Handler {
  return (request, reply, db) => {
    const set = setIn(db, db.find(request, 1), reply);
    if (set === undefined) return;
    const id = set?.find(sliceAt(request, 2, db)) ?? -1;
    if (set === null || id < 0) return reply.boolean(false);
    change(set, id, request, db);
    db.wrote(request, 1, EVENT.none, 1);
    reply.boolean(true);
  };
}

export const vrem = elementWriter((set, id, request, db) => {
  if (set.count > 1) set.remove(id);
  else db.remove(db.peek(request, 1));
});

export const vsetattr = elementWriter((set, id, request, db) => set.setAttributes(id, sliceAt(request, 3, db)));
