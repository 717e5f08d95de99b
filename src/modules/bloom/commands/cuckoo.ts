/** The CF commands, except those in chunks.ts. */
import { ERRORS } from '../../../base/errors.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { settingsOf } from '../settings.js';
import { CUCKOO_TYPE } from '../type-numbers.js';
import {
  AT_LIMIT,
  bytesOfShape,
  type CuckooFilters,
  type CuckooShape,
  INSERTED,
  MAX_BUCKET_SIZE,
  MAX_EXPANSION,
  MAX_ITERATIONS_LIMIT,
  NO_SPACE,
  roundUpToPowerOfTwo,
} from '../types/cuckoo-filters.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler, Session } from '../../../commands/handler.js';
import { createModuleValue, isFound, moduleRecord, replyLimitError, replyWrongArity } from '../../module-keys.js';
import {
  ITEM_EXISTS,
  indexOfKeyword,
  itemAt,
  letterAt,
  NO_MEMORY,
  NOT_FOUND,
  propagateReserve,
  writeIntegerFields,
  wrote,
  wroteItems,
} from './arguments.js';

const TOO_SMALL = 'Capacity must be at least (BucketSize * 2)';
/** The result of `insertItem` for an item that an NX command found. */
const EXISTED = 0;
/** The sizes of RedisBloom's structures, which CF.INFO adds to the size of the buckets. */
const FILTER_BYTES = 40;
const SUB_FILTER_BYTES = 16;

/** The options of CF.RESERVE, in the order in which they are checked. */
const OPTIONS = [
  { name: 'maxIterations', min: 1, max: MAX_ITERATIONS_LIMIT },
  { name: 'bucketSize', min: 1, max: MAX_BUCKET_SIZE },
  { name: 'expansion', min: 0, max: MAX_EXPANSION },
] as const;

export function cuckooFilters(db: Database): CuckooFilters {
  return db.engine.values.modules.get(CUCKOO_TYPE);
}

export function findCuckoo(request: Request, db: Database): number {
  return moduleRecord(db, db.find(request, 1), CUCKOO_TYPE);
}

export function lookupCuckoo(request: Request, db: Database): number {
  return moduleRecord(db, db.lookup(request, 1), CUCKOO_TYPE);
}

type Options = Record<(typeof OPTIONS)[number]['name'], number>;

function defaultsOf(db: Database): Options {
  const { cfMaxIterations, cfBucketSize, cfExpansionFactor } = settingsOf(db);
  return { maxIterations: cfMaxIterations, bucketSize: cfBucketSize, expansion: cfExpansionFactor };
}

/** Creates an empty filter like `createCuckoo`. */
function reserve(request: Request, reply: ReplyWriter, db: Database, capacity: number, options: Options): number {
  const r = createCuckoo(request, reply, db, newShape(capacity, options));
  const named = OPTIONS.flatMap(({ name }) => [name.toUpperCase(), options[name]]);
  if (r !== NONE) propagateReserve(request, db, 'CF.RESERVE', [capacity, ...named]);
  return r;
}

function newShape(capacity: number, { maxIterations, bucketSize, expansion }: Options): CuckooShape {
  const buckets = roundUpToPowerOfTwo(Math.floor(capacity / bucketSize));
  const rounded = roundUpToPowerOfTwo(expansion);
  return { filters: 1, buckets, items: 0, deletes: 0, bucketSize, maxIterations, expansion: rounded };
}

/** Creates the key and returns its record, or replies with an error and returns NONE. */
export function createCuckoo(request: Request, reply: ReplyWriter, db: Database, shape: CuckooShape): number {
  if (!cuckooFilters(db).canAllocate(bytesOfShape(shape))) {
    reply.error(NO_MEMORY);
    return NONE;
  }
  const r = createModuleValue(db, request, 1, CUCKOO_TYPE);
  cuckooFilters(db).create(r, shape);
  return r;
}

/** CF.RESERVE key capacity [BUCKETSIZE size] [MAXITERATIONS iterations] [EXPANSION expansion] */
export const cfReserve: Handler = (request, reply, db) => {
  if (request.argc < 3 || request.argc % 2 === 0) return replyWrongArity(request, reply);
  const capacity = integerAt(request, 2);
  if (Number.isNaN(capacity)) return reply.error('Bad capacity');
  const values = defaultsOf(db);
  for (const { name, min, max } of OPTIONS) {
    const at = indexOfKeyword(request, 3, name.toLowerCase());
    if (at < 0) continue;
    values[name] = at + 1 < request.argc ? integerAt(request, at + 1) : Number.NaN;
    if (Number.isNaN(values[name])) return reply.error(`Couldn't parse ${name.toUpperCase()}`);
    if (values[name] < min || values[name] > max)
      return reply.error(`${name.toUpperCase()}: value must be an integer between ${min} and ${max}, inclusive.`);
  }
  if (capacity < values.bucketSize * 2) return reply.error(TOO_SMALL);
  const r = findCuckoo(request, db);
  if (r !== NONE) return reply.error(r === WRONG ? ERRORS.WRONGTYPE : ITEM_EXISTS);
  if (reserve(request, reply, db, capacity, values) === NONE) return;
  wrote(request, db);
  reply.ok();
};

/** Finds a filter that may still grow, or creates one unless `capacity` is null. Returns NONE after an error reply. */
function openFilter(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  r: number,
  capacity: number | null,
): number {
  if (r === NONE && capacity !== null) {
    const options = defaultsOf(db);
    if (capacity >= options.bucketSize * 2) return reserve(request, reply, db, capacity, options);
    reply.error(TOO_SMALL);
  } else if (isFound(r, reply, NOT_FOUND)) {
    // The primary has applied its own limit, which may be higher.
    if (session.fromPrimary || cuckooFilters(db).blockCount(r) < settingsOf(db).cfMaxExpansions) return r;
    reply.error('Maximum expansions reached');
  }
  return NONE;
}

function insertItem(request: Request, db: Database, r: number, i: number, isUnique: boolean): number {
  const filters = cuckooFilters(db);
  const item = itemAt(request, i, db);
  return isUnique && filters.count(r, item) > 0 ? EXISTED : filters.insert(r, item);
}

function adder(isUnique: boolean): Handler {
  return (request, reply, db, session) => {
    if (request.argc !== 3) return replyWrongArity(request, reply);
    const found = findCuckoo(request, db);
    const r = openFilter(request, reply, db, session, found, settingsOf(db).cfInitialSize);
    if (r === NONE) return;
    const result = insertItem(request, db, r, 2, isUnique);
    if (result === NO_SPACE) return reply.error('Filter is full');
    if (result < 0) return reply.error('Memory allocation failure');
    wroteItems(request, db, found === NONE, 2, null);
    reply.boolean(result === INSERTED);
  };
}

export const cfAdd = adder(false);
export const cfAddnx = adder(true);

/** CF.INSERT and CF.INSERTNX: key [CAPACITY capacity] [NOCREATE] ITEMS item … */
function inserter(isUnique: boolean): Handler {
  return (request, reply, db, session) => {
    if (request.argc < 4) return replyWrongArity(request, reply);
    const { cfInitialSize, cfBucketSize } = settingsOf(db);
    let capacity = cfInitialSize;
    let creates = true;
    let i = 2;
    for (; i < request.argc && letterAt(request, i, 0) !== 'i'; i++) {
      const letter = letterAt(request, i, 0);
      if (letter === 'n') creates = false;
      else if (letter !== 'c') return reply.error('Unknown argument received');
      else if (++i === request.argc) return replyWrongArity(request, reply);
      else if (Number.isNaN((capacity = integerAt(request, i)))) return reply.error('Bad capacity');
      else if (capacity < (session.fromPrimary ? 1 : cfBucketSize) * 2) return reply.error(TOO_SMALL);
    }
    if (++i >= request.argc) return replyWrongArity(request, reply);
    const found = findCuckoo(request, db);
    const r = openFilter(request, reply, db, session, found, creates ? capacity : null);
    if (r === NONE) return;
    reply.arrayHeader(request.argc - i);
    const from = i;
    let refused: Set<number> | null = null;
    for (; i < request.argc; i++) {
      const result = insertItem(request, db, r, i, isUnique);
      if (result < NO_SPACE) (refused ??= new Set()).add(i);
      if (result === AT_LIMIT) replyLimitError(request, reply, session, 'Memory allocation failure');
      else if (result < NO_SPACE) reply.error('Memory allocation failure');
      else if (isUnique || session.resp === 2) reply.integer(result);
      else reply.boolean(result === INSERTED);
    }
    wroteItems(request, db, found === NONE, from, refused);
  };
}

export const cfInsert = inserter(false);
export const cfInsertnx = inserter(true);

function countItem(request: Request, db: Database, r: number, i: number): number {
  return r === NONE || r === WRONG ? 0 : cuckooFilters(db).count(r, itemAt(request, i, db));
}

export const cfExists: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  reply.boolean(countItem(request, db, lookupCuckoo(request, db), 2) > 0);
};

export const cfMexists: Handler = (request, reply, db) => {
  if (request.argc < 3) return replyWrongArity(request, reply);
  const r = lookupCuckoo(request, db);
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) reply.boolean(countItem(request, db, r, i) > 0);
};

export const cfCount: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  reply.integer(countItem(request, db, lookupCuckoo(request, db), 2));
};

export const cfDel: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  const r = findCuckoo(request, db);
  if (r === NONE || r === WRONG) return reply.error('Not found');
  reply.boolean(cuckooFilters(db).remove(r, itemAt(request, 2, db)));
  wrote(request, db);
};

export const cfCompact: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = findCuckoo(request, db);
  if (r === NONE || r === WRONG) return reply.error('Cuckoo filter was not found');
  cuckooFilters(db).compact(r, true);
  wrote(request, db);
  reply.ok();
};

export const cfInfo: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = lookupCuckoo(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const shape = cuckooFilters(db).shape(r);
  writeIntegerFields(reply, {
    Size: FILTER_BYTES + shape.filters * SUB_FILTER_BYTES + bytesOfShape(shape),
    'Number of buckets': shape.buckets,
    'Number of filters': shape.filters,
    'Number of items inserted': shape.items,
    'Number of items deleted': shape.deletes,
    'Bucket size': shape.bucketSize,
    'Expansion rate': shape.expansion,
    'Max iterations': shape.maxIterations,
  });
};

export const cfDebug: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = lookupCuckoo(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const { bucketSize, buckets, items, deletes, filters, maxIterations, expansion } = cuckooFilters(db).shape(r);
  reply.bulkText(
    `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deletes} filters:${filters} ` +
      `max_iterations:${maxIterations} expansion:${expansion}`,
  );
};
