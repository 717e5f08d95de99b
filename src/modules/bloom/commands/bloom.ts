/**
 * BF.RESERVE, BF.ADD, BF.MADD, BF.INSERT, BF.EXISTS, BF.MEXISTS, BF.CARD, BF.INFO and BF.DEBUG.
 *
 * HOT path (benchmarks: BF.ADD, BF.EXISTS).
 */
import { ERRORS } from '../../../base/errors.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { settingsOf } from '../settings.js';
import { BLOOM_TYPE } from '../type-numbers.js';
import {
  ADDED,
  type BloomFilters,
  type BloomLayer,
  type BloomShape,
  CANNOT_GROW,
  FULL,
  isScaling,
  isValidShape,
  newShape,
  OUT_OF_MEMORY,
} from '../types/bloom-filters.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler, Session } from '../../../commands/handler.js';
import {
  createModuleValue,
  isFound,
  moduleRecord,
  replyItemError,
  replyLimitError,
  replyWrongArity,
} from '../../module-keys.js';
import {
  doubleAt,
  ITEM_EXISTS,
  indexOfKeyword,
  itemAt,
  letterAt,
  NO_MEMORY,
  NOT_FOUND,
  propagateReserve,
  wrote,
  wroteItems,
} from './arguments.js';

/** The expansion that is stored in a filter that does not scale. */
const UNUSED_EXPANSION = 2;
/** The sizes of RedisBloom's structures, which BF.INFO adds to the size of the bits. */
const FILTER_BYTES = 32;
const LAYER_BYTES = 64;

export function bloomFilters(db: Database): BloomFilters {
  return db.engine.values.modules.get(BLOOM_TYPE);
}

export function findBloom(request: Request, db: Database): number {
  return moduleRecord(db, db.find(request, 1), BLOOM_TYPE);
}

export function lookupBloom(request: Request, db: Database): number {
  return moduleRecord(db, db.lookup(request, 1), BLOOM_TYPE);
}

/** Creates the key and returns its record, or replies with an error and returns NONE. */
export function createBloom(request: Request, reply: ReplyWriter, db: Database, shape: BloomShape): number {
  const filters = bloomFilters(db);
  if (!filters.canAllocate(shape.layers.reduce((sum, { bytes }) => sum + bytes, 0))) reply.error(NO_MEMORY);
  else if (!isValidShape(shape)) reply.error('ERR could not create filter');
  else {
    const r = createModuleValue(db, request, 1, BLOOM_TYPE);
    filters.create(r, shape);
    return r;
  }
  return NONE;
}

/** Creates an empty filter like `createBloom`. An expansion of 0 means that it does not scale. */
function reserve(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  { capacity, errorRate, expansion }: Record<keyof typeof VALUE_ERRORS, number>,
  scales = true,
): number {
  const grows = scales && expansion > 0;
  const stored = expansion === 0 || (!grows && db.engine.profile.newerModules) ? UNUSED_EXPANSION : expansion;
  const r = createBloom(request, reply, db, newShape(capacity, errorRate, stored, grows));
  const growth = grows ? ['EXPANSION', expansion] : ['NONSCALING'];
  if (r !== NONE) propagateReserve(request, db, 'BF.RESERVE', [errorRate, capacity, ...growth]);
  return r;
}

function defaultsOf(db: Database): Record<keyof typeof VALUE_ERRORS, number> {
  const { bfInitialSize, bfErrorRate, bfExpansionFactor } = settingsOf(db);
  return { capacity: bfInitialSize, errorRate: bfErrorRate, expansion: bfExpansionFactor };
}

function isValidExpansion(expansion: number, session: Session): boolean {
  return expansion >= (session.node.profile.newerModules || session.fromPrimary ? 0 : 1);
}

/** BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING] */
export const bfReserve: Handler = (request, reply, db, session) => {
  if (request.argc < 4 || request.argc > 7) return replyWrongArity(request, reply);
  const errorRate = doubleAt(request, 2);
  if (Number.isNaN(errorRate)) return reply.error('ERR bad error rate');
  if (errorRate <= 0 || errorRate >= 1) return reply.error('ERR (0 < error rate range < 1) ');
  const capacity = integerAt(request, 3);
  if (Number.isNaN(capacity)) return reply.error('ERR bad capacity');
  if (capacity <= 0) return reply.error('ERR (capacity should be larger than 0)');
  const scales = indexOfKeyword(request, 4, 'nonscaling') < 0;
  const at = indexOfKeyword(request, 4, 'expansion');
  if (at === request.argc - 1) return reply.error('ERR no expansion');
  const expansion = at < 0 ? settingsOf(db).bfExpansionFactor : integerAt(request, at + 1);
  const isZero = expansion === 0 && isValidExpansion(0, session);
  if (at >= 0 && !scales && !isZero) return reply.error('Nonscaling filters cannot expand');
  if (Number.isNaN(expansion)) return reply.error('ERR bad expansion');
  if (at >= 0 && !isValidExpansion(expansion, session))
    return reply.error('ERR expansion should be greater or equal to 1');
  const r = findBloom(request, db);
  if (r !== NONE) return reply.error(r === WRONG ? ERRORS.WRONGTYPE : ITEM_EXISTS);
  if (reserve(request, reply, db, { capacity, errorRate, expansion }, scales) === NONE) return;
  wrote(request, db);
  reply.ok();
};

/** Returns `found`, a result of `findBloom`, or a new filter with the defaults. Returns NONE after an error reply. */
function orCreate(request: Request, reply: ReplyWriter, db: Database, found: number): number {
  if (found !== NONE) return isFound(found, reply, NOT_FOUND) ? found : NONE;
  return reserve(request, reply, db, defaultsOf(db));
}

const NOT_INSERTED = 'ERR problem inserting into filter';
const isRefused = (result: number): boolean => result === CANNOT_GROW || result === OUT_OF_MEMORY;

/** Adds argument i and writes its reply. Returns the result of `BloomFilters.add`. */
function addItem(request: Request, reply: ReplyWriter, db: Database, session: Session, r: number, i: number): number {
  const result = bloomFilters(db).add(r, itemAt(request, i, db));
  if (result === FULL) replyItemError(reply, session, 'ERR non scaling filter is full');
  else if (result === CANNOT_GROW) replyLimitError(request, reply, session, NOT_INSERTED);
  else if (result === OUT_OF_MEMORY) reply.error(NOT_INSERTED);
  else reply.boolean(result === ADDED);
  return result;
}

/** Returns the indexes of the refused items, or null for none. */
function addItems(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  r: number,
  from: number,
): Set<number> | null {
  const mark = reply.mark();
  let refused: Set<number> | null = null;
  let i = from;
  for (let result = ADDED; result !== FULL && i < request.argc; i++) {
    result = addItem(request, reply, db, session, r, i);
    if (isRefused(result)) (refused ??= new Set()).add(i);
  }
  reply.arrayAt(mark, i - from);
  return refused;
}

export const bfAdd: Handler = (request, reply, db, session) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  const found = findBloom(request, db);
  const r = orCreate(request, reply, db, found);
  if (r !== NONE && !isRefused(addItem(request, reply, db, session, r, 2)))
    wroteItems(request, db, found === NONE, 2, null);
};

export const bfMadd: Handler = (request, reply, db, session) => {
  if (request.argc < 3) return replyWrongArity(request, reply);
  const found = findBloom(request, db);
  const r = orCreate(request, reply, db, found);
  if (r !== NONE) wroteItems(request, db, found === NONE, 2, addItems(request, reply, db, session, r, 2));
};

/** The options of BF.INSERT that take a value, with the error for a value that is not a number. */
const VALUE_ERRORS = { capacity: 'Bad capacity', errorRate: 'Bad error rate', expansion: 'Bad expansion' } as const;

/** BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item … */
export const bfInsert: Handler = (request, reply, db, session) => {
  if (request.argc < 4) return replyWrongArity(request, reply);
  const values = defaultsOf(db);
  let creates = true;
  let scales = true;
  let i = 2;
  for (; i < request.argc && letterAt(request, i, 0) !== 'i'; i++) {
    const letter = letterAt(request, i, 0);
    if (letter === 'n' && letterAt(request, i, 2) === 'c') creates = false;
    else if (letter === 'n') scales = false;
    else if (letter === 'c' || letter === 'e') {
      const name = letter === 'c' ? 'capacity' : letterAt(request, i, 1) === 'r' ? 'errorRate' : 'expansion';
      if (++i === request.argc) return replyWrongArity(request, reply);
      values[name] = name === 'errorRate' ? doubleAt(request, i) : integerAt(request, i);
      if (Number.isNaN(values[name])) return reply.error(VALUE_ERRORS[name]);
    } else return reply.error('Unknown argument received');
  }
  if (i + 1 >= request.argc) return replyWrongArity(request, reply);
  const hasExpansion = values.expansion !== settingsOf(db).bfExpansionFactor;
  const isExpansionBad = hasExpansion && !isValidExpansion(values.expansion, session);
  if (values.errorRate <= 0 || values.errorRate >= 1 || values.capacity < 1 || isExpansionBad)
    return reply.error('Bad argument received');
  let r = findBloom(request, db);
  const isNew = r === NONE;
  if (isNew && creates) r = reserve(request, reply, db, values, scales);
  else if (!isFound(r, reply, NOT_FOUND)) return;
  if (r !== NONE) wroteItems(request, db, isNew, i + 1, addItems(request, reply, db, session, r, i + 1));
};

function writeExists(request: Request, reply: ReplyWriter, db: Database): void {
  const r = lookupBloom(request, db);
  for (let i = 2; i < request.argc; i++)
    reply.boolean(r !== NONE && r !== WRONG && bloomFilters(db).has(r, itemAt(request, i, db)));
}

export const bfExists: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  writeExists(request, reply, db);
};

export const bfMexists: Handler = (request, reply, db) => {
  if (request.argc < 3) return replyWrongArity(request, reply);
  reply.arrayHeader(request.argc - 2);
  writeExists(request, reply, db);
};

export const bfCard: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = lookupBloom(request, db);
  if (r === WRONG) return reply.error(ERRORS.WRONGTYPE);
  reply.integer(r === NONE ? 0 : bloomFilters(db).items(r));
};

/** BF.INFO key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION] */
export const bfInfo: Handler = (request, reply, db, session) => {
  if (request.argc < 2 || request.argc > 3) return replyWrongArity(request, reply);
  const r = lookupBloom(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const shape = bloomFilters(db).shape(r);
  const total = (of: (layer: BloomLayer) => number): number => shape.layers.reduce((sum, each) => sum + of(each), 0);
  const all: [option: string, name: string, value: number | null][] = [
    ['capacity', 'Capacity', total(({ capacity }) => capacity)],
    ['size', 'Size', FILTER_BYTES + total(({ bytes }) => bytes + LAYER_BYTES)],
    ['filters', 'Number of filters', shape.layers.length],
    ['items', 'Number of items inserted', shape.items],
    ['expansion', 'Expansion rate', isScaling(shape) ? shape.expansion : null],
  ];
  const fields = all.filter(([option]) => request.argc === 2 || request.is(2, option));
  if (fields.length === 0) return reply.error('Invalid information value');
  const hasNames = request.argc === 2 || session.resp === 3;
  if (hasNames) reply.mapHeader(fields.length);
  else reply.arrayHeader(1);
  for (const [, name, value] of fields) {
    if (hasNames) reply.simple(name);
    if (value === null) reply.nil();
    else reply.integer(value);
  }
};

/** Formats a number between 0 and 1 as C's `%g` does. */
function formatRatio(x: number): string {
  const [digits, exponent] = x.toExponential(5).split('e').map(Number);
  return exponent >= -4 ? String(Number(x.toPrecision(6))) : `${digits}e-${String(-exponent).padStart(2, '0')}`;
}

export const bfDebug: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = lookupBloom(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const shape = bloomFilters(db).shape(r);
  reply.arrayHeader(1 + shape.layers.length);
  reply.bulkText(`size:${shape.items}`);
  for (const { bytes, bits, hashes, capacity, items, errorRate } of shape.layers)
    reply.bulkText(
      `bytes:${bytes} bits:${bits} hashes:${hashes} hashwidth:64 capacity:${capacity} size:${items} ` +
        `ratio:${formatRatio(errorRate)}`,
    );
};
