/** The CMS commands. */
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { COUNT_MIN_TYPE } from '../type-numbers.js';
import {
  COUNTER_BYTES,
  type CountMinSketches,
  DEPTH,
  MAX_COUNT,
  TOTAL,
  type WeightedSketch,
  WIDTH,
} from '../types/count-min-sketches.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import { createModuleValue, isFound, moduleRecord, replyItemError, replyWrongArity } from '../../module-keys.js';
import { doubleAt, indexOfKeyword, itemAt, writeIntegerFields, wrote } from './arguments.js';

const MISSING = 'CMS: key does not exist';

function sketchesOf(db: Database): CountMinSketches {
  return db.engine.values.modules.get(COUNT_MIN_TYPE);
}

/** `readSize` returns the width and the depth, or an error message. */
function creator(readSize: (request: Request) => readonly [number, number] | string): Handler {
  return (request, reply, db) => {
    if (request.argc !== 4) return replyWrongArity(request, reply);
    if (db.find(request, 1) !== NONE) return reply.error('CMS: key already exists');
    const size = readSize(request);
    if (typeof size === 'string') return reply.error(size);
    const [width, depth] = size;
    if (!sketchesOf(db).canAllocate(width * depth * COUNTER_BYTES))
      return reply.error('CMS: Insufficient memory to create the key');
    sketchesOf(db).create(createModuleValue(db, request, 1, COUNT_MIN_TYPE), width, depth);
    wrote(request, db);
    reply.ok();
  };
}

/** CMS.INITBYDIM key width depth */
export const cmsInitbydim = creator((request) => {
  const [width, depth] = [integerAt(request, 2), integerAt(request, 3)];
  if (!(width >= 1)) return 'CMS: invalid width';
  return depth >= 1 ? [width, depth] : 'CMS: invalid depth';
});

/** CMS.INITBYPROB key error probability */
export const cmsInitbyprob = creator((request) => {
  const [error, probability] = [doubleAt(request, 2), doubleAt(request, 3)];
  if (!(error > 0 && error < 1)) return 'CMS: invalid overestimation value';
  if (!(probability > 0 && probability < 1)) return 'CMS: invalid prob value';
  return [Math.ceil(2 / error), Math.ceil(-Math.log2(probability))];
});

/** CMS.INCRBY key item increment … */
export const cmsIncrby: Handler = (request, reply, db, session) => {
  if (request.argc < 4 || request.argc % 2 === 1) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.find(request, 1), COUNT_MIN_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  for (let i = 3; i < request.argc; i += 2) {
    const by = integerAt(request, i);
    if (!(by >= 0)) return reply.error(by < 0 ? 'CMS: Number cannot be negative' : 'CMS: Cannot parse number');
  }
  reply.arrayHeader(request.argc / 2 - 1);
  for (let i = 2; i < request.argc; i += 2) {
    const estimate = sketchesOf(db).increment(r, itemAt(request, i, db), integerAt(request, i + 1));
    if (estimate === MAX_COUNT) replyItemError(reply, session, 'CMS: INCRBY overflow');
    else reply.integer(estimate);
  }
  wrote(request, db);
};

export const cmsQuery: Handler = (request, reply, db) => {
  if (request.argc < 3) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.lookup(request, 1), COUNT_MIN_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) reply.integer(sketchesOf(db).increment(r, itemAt(request, i, db), 0));
};

/** Reads the sources of CMS.MERGE. Returns null after an error reply. */
function readSources(request: Request, reply: ReplyWriter, db: Database, target: number): WeightedSketch[] | null {
  const refuse = (text: string): null => {
    reply.error(text);
    return null;
  };
  const count = integerAt(request, 2);
  if (!(count > 0)) return refuse(count <= 0 ? 'CMS: Number of keys must be positive' : 'CMS: invalid numkeys');
  const weightsAt = indexOfKeyword(request, 3, 'weights');
  if (weightsAt < 0 && request.argc !== 3 + count) return refuse('CMS: wrong number of keys');
  if (weightsAt >= 0 && (weightsAt !== 3 + count || request.argc !== 4 + 2 * count))
    return refuse('CMS: wrong number of keys/weights');
  const sketches = sketchesOf(db);
  const sources: WeightedSketch[] = [];
  for (let i = 0; i < count; i++) {
    const weight = weightsAt < 0 ? 1 : integerAt(request, weightsAt + 1 + i);
    if (Number.isNaN(weight)) return refuse('CMS: invalid weight value');
    const r = moduleRecord(db, db.lookup(request, 3 + i), COUNT_MIN_TYPE);
    if (!isFound(r, reply, MISSING)) return null;
    if ([WIDTH, DEPTH].some((field) => sketches.get(r, field) !== sketches.get(target, field)))
      return refuse('CMS: width/depth is not equal');
    sources.push({ r, weight });
  }
  return sources;
}

/** CMS.MERGE destination numkeys source … [WEIGHTS weight …] */
export const cmsMerge: Handler = (request, reply, db) => {
  if (request.argc < 4) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.find(request, 1), COUNT_MIN_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  const sources = readSources(request, reply, db, r);
  if (sources === null) return;
  if (!sketchesOf(db).merge(r, sources)) return reply.error('CMS: MERGE overflow');
  wrote(request, db);
  reply.ok();
};

export const cmsInfo: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.lookup(request, 1), COUNT_MIN_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  const [width, depth, count] = [WIDTH, DEPTH, TOTAL].map((field) => sketchesOf(db).get(r, field));
  writeIntegerFields(reply, { width, depth, count });
};
