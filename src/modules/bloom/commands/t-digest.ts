/** The TDIGEST commands. A query merges the digest's new observations first, also on a replica, as in RedisBloom. */
import { ERRORS } from '../../../base/errors.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { T_DIGEST_TYPE } from '../type-numbers.js';
import { type Centroids, cdf, quantile, trimmedMean } from '../types/centroids.js';
import {
  COMPRESSION,
  COMPRESSIONS,
  capacityOf,
  MAX,
  MAX_COMPRESSION,
  MERGED_NODES,
  MERGED_WEIGHT,
  MIN,
  NODE_BYTES,
  type TDigests,
  UNMERGED_NODES,
  UNMERGED_WEIGHT,
} from '../types/t-digests.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import { createModuleValue, isFound, moduleRecord, replyWrongArity } from '../../module-keys.js';
import { doubleAt, indexOfKeyword, writeIntegerFields, wrote } from './arguments.js';

const DEFAULT_COMPRESSION = 100;
const PREFIX = 'ERR T-Digest: ';
const MISSING = `${PREFIX}key does not exist`;
const OVERFLOW = `${PREFIX}overflow detected`;
/** What TDIGEST.INFO adds to the size of the centroids. */
const HEAD_BYTES = 8;

function digestsOf(db: Database): TDigests {
  return db.engine.values.modules.get(T_DIGEST_TYPE);
}

/** Returns the record of the digest in argument 1, or replies with an error and returns NONE. */
function open(request: Request, reply: ReplyWriter, db: Database, isWrite: boolean): number {
  const r = moduleRecord(db, isWrite ? db.find(request, 1) : db.lookup(request, 1), T_DIGEST_TYPE);
  return isFound(r, reply, MISSING) ? r : NONE;
}

/** Returns the compression in argument i, or replies with an error and returns NaN. */
function readCompression(request: Request, i: number, reply: ReplyWriter): number {
  const n = integerAt(request, i);
  if (n > 0 && n <= MAX_COMPRESSION) return n;
  if (Number.isNaN(n)) reply.error(`${PREFIX}error parsing compression parameter`);
  else reply.error(PREFIX + (n > 0 ? 'allocation failed' : 'compression parameter needs to be a positive integer'));
  return Number.NaN;
}

function writeDouble(reply: ReplyWriter, x: number): void {
  if (!Number.isNaN(x)) reply.double(x);
  else if (reply.resp === 3) reply.raw(',nan\r\n');
  else reply.bulkText('nan');
}

/** TDIGEST.CREATE key [COMPRESSION compression] */
export const tdigestCreate: Handler = (request, reply, db) => {
  if (request.argc !== 2 && request.argc !== 4) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.find(request, 1), T_DIGEST_TYPE);
  if (r !== NONE) return reply.error(r === WRONG ? ERRORS.WRONGTYPE : `${PREFIX}key already exists`);
  if (request.argc === 4 && !request.is(2, 'compression')) return reply.error(`${PREFIX}wrong keyword`);
  const compression = request.argc === 4 ? readCompression(request, 3, reply) : DEFAULT_COMPRESSION;
  if (Number.isNaN(compression)) return;
  digestsOf(db).create(createModuleValue(db, request, 1, T_DIGEST_TYPE), compression);
  wrote(request, db);
  reply.ok();
};

export const tdigestReset: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = open(request, reply, db, true);
  if (r === NONE) return;
  digestsOf(db).reset(r, digestsOf(db).get(r, COMPRESSION));
  wrote(request, db);
  reply.ok();
};

/** TDIGEST.ADD key value … */
export const tdigestAdd: Handler = (request, reply, db) => {
  if (request.argc < 3) return replyWrongArity(request, reply);
  const r = open(request, reply, db, true);
  if (r === NONE) return;
  for (let i = 2; i < request.argc; i++) {
    const x = doubleAt(request, i);
    if (Number.isNaN(x)) return reply.error(`${PREFIX}error parsing val parameter`);
    if (!Number.isFinite(x)) return reply.error(`${PREFIX}val parameter needs to be a finite number`);
  }
  const digests = digestsOf(db);
  if (!Number.isSafeInteger(digests.weight(r) + request.argc)) return reply.error(OVERFLOW);
  digests.reserve(r, request.argc - 2);
  for (let i = 2; i < request.argc; i++) digests.add(r, doubleAt(request, i), 1);
  wrote(request, db);
  reply.ok();
};

/** TDIGEST.MERGE destination numkeys source … [COMPRESSION compression] [OVERRIDE] */
export const tdigestMerge: Handler = (request, reply, db) => {
  if (request.argc < 4) return replyWrongArity(request, reply);
  const digests = digestsOf(db);
  const target = moduleRecord(db, db.find(request, 1), T_DIGEST_TYPE);
  if (target === WRONG) return reply.error(ERRORS.WRONGTYPE);
  const count = integerAt(request, 2);
  if (Number.isNaN(count)) return reply.error(`${PREFIX}error parsing numkeys`);
  if (count <= 0) return reply.error(`${PREFIX}numkeys needs to be a positive integer`);
  const end = 3 + count;
  const compressionAt = indexOfKeyword(request, end, 'compression');
  if (end > request.argc || compressionAt === request.argc - 1) return replyWrongArity(request, reply);
  let compression = compressionAt < 0 ? 0 : readCompression(request, compressionAt + 1, reply);
  if (Number.isNaN(compression)) return;
  const overrides = indexOfKeyword(request, end, 'override') >= 0;
  if (end < request.argc && compressionAt < 0 && !overrides) return reply.error(`${PREFIX}wrong keyword`);
  const sources = target === NONE || overrides ? [] : [target];
  if (compression === 0 && sources.length > 0) compression = digests.get(target, COMPRESSION);
  const isFixed = compression > 0;
  for (let i = 3; i < end; i++) {
    const r = moduleRecord(db, db.lookup(request, i), T_DIGEST_TYPE);
    if (!isFound(r, reply, MISSING)) return;
    if (!isFixed) compression = Math.max(compression, digests.get(r, COMPRESSION));
    sources.push(r);
  }
  if (!Number.isSafeInteger(sources.reduce((sum, r) => sum + digests.weight(r), 0))) return reply.error(OVERFLOW);
  const nodes = sources.reduce((sum, r) => sum + digests.nodeCount(r), 0);
  db.arena.claim(2 * Math.min(nodes, capacityOf(compression)) * NODE_BYTES);
  const r = target === NONE ? createModuleValue(db, request, 1, T_DIGEST_TYPE) : target;
  if (target === NONE) digests.create(r, compression);
  digests.combine(r, sources, compression);
  wrote(request, db);
  reply.ok();
};

function extreme(field: number): Handler {
  return (request, reply, db) => {
    if (request.argc !== 2) return replyWrongArity(request, reply);
    const r = open(request, reply, db, false);
    if (r !== NONE) writeDouble(reply, digestsOf(db).weight(r) > 0 ? digestsOf(db).get(r, field) : Number.NaN);
  };
}

export const tdigestMin = extreme(MIN);
export const tdigestMax = extreme(MAX);

interface Query {
  /** The name of an argument in the error message for one that is not a number. */
  readonly name: string;
  readonly parse: (request: Request, i: number) => number;
  /** Returns the error message for a number that is out of range, or null. */
  readonly check?: (x: number) => string | null;
  readonly write: (reply: ReplyWriter, centroids: Centroids, x: number) => void;
}

/** Creates a command that has one result per argument. */
function query({ name, parse, check, write }: Query): Handler {
  return (request, reply, db) => {
    if (request.argc < 3) return replyWrongArity(request, reply);
    const r = open(request, reply, db, false);
    if (r === NONE) return;
    for (let i = 2; i < request.argc; i++) {
      const x = parse(request, i);
      const error = Number.isNaN(x) ? `error parsing ${name}` : (check?.(x) ?? null);
      if (error !== null) return reply.error(PREFIX + error);
    }
    const centroids = digestsOf(db).centroids(r);
    reply.arrayHeader(request.argc - 2);
    for (let i = 2; i < request.argc; i++) write(reply, centroids, parse(request, i));
  };
}

export const tdigestQuantile = query({
  name: 'quantile',
  parse: doubleAt,
  check: (q) => (q < 0 || q > 1 ? 'quantile should be in [0,1]' : null),
  write: (reply, centroids, q) => writeDouble(reply, quantile(centroids, q)),
});

export const tdigestCdf = query({
  name: 'cdf',
  parse: doubleAt,
  write: (reply, centroids, x) => writeDouble(reply, cdf(centroids, x)),
});

/** Returns -2 for an empty digest, -1 before the first observation, and the number of observations after the last. */
function rankOf(centroids: Centroids, x: number, isReversed: boolean): number {
  const { weight, min, max } = centroids;
  if (weight === 0) return -2;
  if (x < min || x > max) return x < min === isReversed ? weight : -1;
  const below = cdf(centroids, x) * weight;
  if (!Number.isFinite(below)) return 0; // the distance between huge observations can overflow
  return isReversed ? weight - Math.round(below) : Math.abs(Math.ceil(below - 0.5));
}

function ranker(isReversed: boolean): Handler {
  return query({
    name: 'value',
    parse: doubleAt,
    write: (reply, centroids, x) => reply.integer(rankOf(centroids, x, isReversed)),
  });
}

export const tdigestRank = ranker(false);
export const tdigestRevrank = ranker(true);

function valueAt(centroids: Centroids, rank: number, isReversed: boolean): number {
  const { weight, min, max } = centroids;
  if (weight === 0) return Number.NaN;
  if (rank === 0) return isReversed ? max : min;
  if (rank >= weight) return isReversed ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  return quantile(centroids, (isReversed ? weight - rank - 1 : rank) / weight);
}

function selector(isReversed: boolean): Handler {
  return query({
    name: 'rank',
    parse: integerAt,
    check: (rank) => (rank < 0 ? 'rank needs to be non negative' : null),
    write: (reply, centroids, rank) => writeDouble(reply, valueAt(centroids, rank, isReversed)),
  });
}

export const tdigestByrank = selector(false);
export const tdigestByrevrank = selector(true);

/** TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile */
export const tdigestTrimmedMean: Handler = (request, reply, db) => {
  if (request.argc !== 4) return replyWrongArity(request, reply);
  const r = open(request, reply, db, false);
  if (r === NONE) return;
  const [low, high] = [doubleAt(request, 2), doubleAt(request, 3)];
  if (Number.isNaN(low)) return reply.error(`${PREFIX}error parsing low_cut_percentile`);
  if (Number.isNaN(high)) return reply.error(`${PREFIX}error parsing high_cut_percentile`);
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1)
    return reply.error(`${PREFIX}low_cut_percentile and high_cut_percentile should be in [0,1]`);
  if (low >= high) return reply.error(`${PREFIX}low_cut_percentile should be lower than high_cut_percentile`);
  writeDouble(reply, trimmedMean(digestsOf(db).centroids(r), low, high));
};

export const tdigestInfo: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = open(request, reply, db, false);
  if (r === NONE) return;
  const get = (field: number): number => digestsOf(db).get(r, field);
  const capacity = capacityOf(get(COMPRESSION));
  writeIntegerFields(reply, {
    Compression: get(COMPRESSION),
    Capacity: capacity,
    'Merged nodes': get(MERGED_NODES),
    'Unmerged nodes': get(UNMERGED_NODES),
    'Merged weight': get(MERGED_WEIGHT),
    'Unmerged weight': get(UNMERGED_WEIGHT),
    Observations: digestsOf(db).weight(r),
    'Total compressions': get(COMPRESSIONS),
    'Memory usage': HEAD_BYTES + capacity * NODE_BYTES,
  });
};
