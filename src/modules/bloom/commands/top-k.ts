/** The TOPK commands. */
import type { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { TOP_K_TYPE } from '../type-numbers.js';
import { bytesOfTopK, DECAY, DEPTH, K, MAX_DEPTH, MAX_K, type TopKs, WIDTH } from '../types/top-ks.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import { createModuleValue, isFound, moduleRecord, replyItemError, replyWrongArity } from '../../module-keys.js';
import { doubleAt, itemAt, wrote } from './arguments.js';

const MISSING = 'TopK: key does not exist';
const LIMITS: Readonly<Record<string, number>> = { k: MAX_K, width: 2 ** 32 - 1, depth: MAX_DEPTH };
const MAX_INCREMENT = 100_000;
/** RedisBloom's message has this run of spaces. */
const BAD_INCREMENT = `TopK: increment must be an integer greater or equal to 0${' '.repeat(28)}and smaller or equal to 100,000`;

function topKsOf(db: Database): TopKs {
  return db.engine.values.modules.get(TOP_K_TYPE);
}

/** TOPK.RESERVE key k [width depth decay] */
export const topkReserve: Handler = (request, reply, db) => {
  if (request.argc !== 3 && request.argc !== 6) return replyWrongArity(request, reply);
  if (db.find(request, 1) !== NONE) return reply.error('TopK: key already exists');
  const k = integerAt(request, 2);
  const [width, depth, decay] =
    request.argc === 3 ? [8, 7, 0.9] : [integerAt(request, 3), integerAt(request, 4), doubleAt(request, 5)];
  for (const [name, value] of Object.entries({ k, width, depth }))
    if (!(value >= 1 && value <= LIMITS[name])) return reply.error(`TopK: invalid ${name}`);
  if (!(decay > 0 && decay <= 1)) return reply.error("TopK: invalid decay value. must be '<= 1' & '> 0'");
  if (!topKsOf(db).canAllocate(bytesOfTopK(k, width, depth)))
    return reply.error('ERR Insufficient memory to create topk data structure');
  topKsOf(db).create(createModuleValue(db, request, 1, TOP_K_TYPE), k, width, depth, decay);
  wrote(request, db);
  reply.ok();
};

/** TOPK.ADD has one argument per item, and TOPK.INCRBY has two. A bad increment ends the command at that item. */
function adder(step: 1 | 2): Handler {
  return (request, reply, db, session) => {
    if (request.argc < 3 || request.argc % step !== 0) return replyWrongArity(request, reply);
    const r = moduleRecord(db, db.find(request, 1), TOP_K_TYPE);
    if (!isFound(r, reply, MISSING)) return;
    const topKs = topKsOf(db);
    const mark = reply.mark();
    let replies = 0;
    for (let i = 2; i < request.argc; i += step) {
      const by = step === 1 ? 1 : integerAt(request, i + 1);
      replies++;
      if (!(by >= 0 && by <= MAX_INCREMENT)) {
        replyItemError(reply, session, BAD_INCREMENT);
        break;
      }
      topKs.add(r, itemAt(request, i, db), by);
      if (topKs.expelled === null) reply.nil();
      else reply.bulkBytes(topKs.expelled);
    }
    reply.arrayAt(mark, replies);
    wrote(request, db);
  };
}

export const topkAdd = adder(1);
export const topkIncrby = adder(2);

function query(write: (reply: ReplyWriter, topKs: TopKs, r: number, item: Slice) => void): Handler {
  return (request, reply, db) => {
    if (request.argc < 3) return replyWrongArity(request, reply);
    const r = moduleRecord(db, db.lookup(request, 1), TOP_K_TYPE);
    if (!isFound(r, reply, MISSING)) return;
    reply.arrayHeader(request.argc - 2);
    for (let i = 2; i < request.argc; i++) write(reply, topKsOf(db), r, itemAt(request, i, db));
  };
}

export const topkQuery = query((reply, topKs, r, item) => reply.boolean(topKs.has(r, item)));
export const topkCount = query((reply, topKs, r, item) => reply.integer(topKs.estimate(r, item)));

/** TOPK.LIST key [WITHCOUNT]. Any prefix of the option is accepted. */
export const topkList: Handler = (request, reply, db) => {
  if (request.argc !== 2 && request.argc !== 3) return replyWrongArity(request, reply);
  const withCount = request.argc === 3;
  if (withCount && !request.is(2, 'withcount'.slice(0, request.len[2])))
    return reply.error('WITHCOUNT keyword expected');
  const r = moduleRecord(db, db.lookup(request, 1), TOP_K_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  const topKs = topKsOf(db);
  const ranking = topKs.ranking(r);
  reply.arrayHeader(ranking.length * (withCount ? 2 : 1));
  for (const i of ranking) {
    const { u8, view, off, len } = topKs.itemAt(r, i) as Slice;
    reply.bulk(u8, view, off, len);
    if (withCount) reply.integer(topKs.countAt(r, i));
  }
};

export const topkInfo: Handler = (request, reply, db) => {
  if (request.argc !== 2) return replyWrongArity(request, reply);
  const r = moduleRecord(db, db.lookup(request, 1), TOP_K_TYPE);
  if (!isFound(r, reply, MISSING)) return;
  reply.mapHeader(4);
  for (const [name, field] of Object.entries({ k: K, width: WIDTH, depth: DEPTH, decay: DECAY })) {
    reply.simple(name);
    if (field === DECAY) reply.double(topKsOf(db).get(r, field));
    else reply.integer(topKsOf(db).get(r, field));
  }
};
