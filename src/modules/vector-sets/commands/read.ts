/** The commands that read a set or its elements. */
import { compareBytes } from '../../../base/bytes.js';
import { integerAt, readSignedCount } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import { allocate, IntegerSet } from '../../../keyspace/scratch.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { LENGTH, Q8, QUANTIZATIONS, RANGE } from '../unit-store.js';
import type { VectorSet } from '../vector-set.js';
import { replyWrongArity, setIn, setsOf, sliceAt, writeAttributes, writeScore, writeSlice } from './arguments.js';
import { writeFloat } from './floats.js';

function reader(write: (reply: ReplyWriter, set: VectorSet | null, request: Request, db: Database) => void): Handler {
  return (request, reply, db) => {
    const set = setIn(db, db.lookup(request, 1), reply);
    if (set !== undefined) write(reply, set, request, db);
  };
}

/** The reply is nil if the key or the element in argument 2 is missing. */
function elementReader(
  write: (reply: ReplyWriter, db: Database, set: VectorSet, id: number, hasOption: boolean) => void,
): Handler {
  return reader((reply, set, request, db) => {
    const id = set?.find(sliceAt(request, 2, db)) ?? -1;
    if (set === null || id < 0) reply.nil();
    else write(reply, db, set, id, request.argc > 3);
  });
}

export const vcard = reader((reply, set) => reply.integer(set?.count ?? 0));
export const vdim = reader((reply, set) =>
  set === null ? reply.error('ERR key does not exist') : reply.integer(set.store.dimension),
);
export const vismember = reader((reply, set, request, db) =>
  reply.boolean(set !== null && set.find(sliceAt(request, 2, db)) >= 0),
);
export const vgetattr = elementReader(writeAttributes);

export const vinfo = reader((reply, set) => {
  if (set === null) return reply.nilArray();
  const fields = Object.entries({
    'quant-type': QUANTIZATIONS[set.store.quantization].name,
    'hnsw-m': set.graph.m,
    'vector-dim': set.store.dimension,
    'projection-input-dim': set.projection?.inputs ?? 0,
    size: set.count,
    'max-level': set.graph.topLevel,
    'attributes-count': set.attributeCount,
    'vset-uid': set.uid,
    'hnsw-max-node-uid': set.writeCount,
  });
  reply.mapHeader(fields.length);
  for (const item of fields.flat()) {
    if (typeof item === 'string') reply.simple(item);
    else reply.integer(item);
  }
});

const writeVector = elementReader((reply, db, { store }, id, isRaw) => {
  if (isRaw) {
    reply.arrayHeader(store.quantization === Q8 ? 4 : 3);
    reply.simple(QUANTIZATIONS[store.quantization].name);
    reply.bulkBytes(store.raw(id));
    writeFloat(reply, store.float(id, LENGTH));
    if (store.quantization === Q8) writeFloat(reply, store.float(id, RANGE));
    return;
  }
  const { values } = setsOf(db);
  store.read(id, values);
  reply.arrayHeader(store.dimension);
  for (let i = 0; i < store.dimension; i++) writeFloat(reply, values[i]);
});

/** VEMB key element [RAW] */
export const vemb: Handler = (request, reply, db, session) => {
  for (let i = 3; i < request.argc; i++) if (!request.is(i, 'raw')) return reply.error('ERR invalid option');
  writeVector(request, reply, db, session);
};

const writeLinks = elementReader((reply, _, set, id, withScores) => {
  const { graph, store } = set;
  store.setTarget(id);
  reply.arrayHeader(graph.level(id) + 1);
  for (let layer = graph.level(id); layer >= 0; layer--) {
    const degree = graph.degree(id, layer);
    if (withScores) reply.mapHeader(degree);
    else reply.arrayHeader(degree);
    for (let i = 0; i < degree; i++) {
      const other = graph.neighbor(id, layer, i);
      writeSlice(reply, set.nameOf(other));
      if (withScores) writeScore(reply, store.distanceTo(other));
    }
  }
});

/** VLINKS key element [WITHSCORES] */
export const vlinks: Handler = (request, reply, db, session) => {
  if (request.argc > 4 || (request.argc === 4 && !request.is(3, 'withscores'))) return replyWrongArity(request, reply);
  writeLinks(request, reply, db, session);
};

/** VRANDMEMBER key [count] */
export const vrandmember: Handler = (request, reply, db) => {
  if (request.argc > 3) return replyWrongArity(request, reply);
  const hasCount = request.argc === 3;
  if (hasCount && Number.isNaN(integerAt(request, 2))) return reply.error('ERR COUNT value is not an integer');
  const count = hasCount ? readSignedCount(request, 2, reply) : -1;
  if (Number.isNaN(count)) return;
  const set = count === 0 ? null : setIn(db, db.lookup(request, 1), reply);
  if (set === undefined) return;
  if (set === null) return hasCount ? reply.arrayHeader(0) : reply.nil();
  const { random } = db.engine;
  const n = count < 0 ? -count : Math.min(count, set.count);
  if (hasCount) reply.arrayHeader(n);
  if (count > 0) return writeSample(reply, set, n, random);
  for (let i = 0; i < n && !reply.isOverLimit; i++) writeSlice(reply, set.nameOf(Math.floor(random() * set.count)));
};

/** Few elements are drawn until they differ. For many, Floyd's algorithm marks them or the rest, whichever is less. */
function writeSample(reply: ReplyWriter, set: VectorSet, n: number, random: () => number): void {
  const { count } = set;
  if (n * 8 < count) {
    const drawn = new IntegerSet(n);
    for (let left = n; left > 0; ) {
      const id = Math.floor(random() * count);
      if (!drawn.add(id + 1)) continue;
      writeSlice(reply, set.nameOf(id));
      left--;
    }
    return;
  }
  const marks = allocate(Uint8Array, count);
  const wanted = n <= count - n ? 1 : 0;
  for (let last = Math.max(n, count - n); last < count; last++) {
    const id = Math.floor(random() * (last + 1));
    marks[marks[id] === 0 ? id : last] = 1;
  }
  for (let id = 0; id < count; id++) if (marks[id] === wanted) writeSlice(reply, set.nameOf(id));
}

/** The first character of a valid bound, or null. */
function boundKind({ buf, off, len }: Request, i: number): string | null {
  const kind = String.fromCharCode(buf[off[i]]);
  return len[i] > 0 && (len[i] === 1 ? '-+' : '[(').includes(kind) ? kind : null;
}

/** VRANGE key start end [count] */
export const vrange: Handler = (request, reply, db) => {
  const { argc, buf, view, off, len } = request;
  if (argc > 5) return replyWrongArity(request, reply);
  const limit = argc === 5 ? integerAt(request, 4) : -1;
  if (Number.isNaN(limit)) return reply.error('ERR invalid COUNT value');
  const startKind = boundKind(request, 2);
  const endKind = boundKind(request, 3);
  if (startKind === null) return reply.error('ERR invalid start range format');
  if (endKind === null) return reply.error('ERR invalid end range format');
  if (startKind === '+' || endKind === '-')
    return reply.error("ERR '-' can only be used as first argument, '+' only as second");
  const set = setIn(db, db.lookup(request, 1), reply);
  if (set === undefined) return;
  if (set === null) return reply.arrayHeader(0);
  const { names } = setsOf(db);
  const start = db.engine.slices[0].set(buf, view, off[2] + 1, len[2] - 1);
  let element = names.seek(set.directory, start);
  if (startKind === '(' && element !== 0 && names.nameOf(element).equals(start)) element = names.next();
  const mark = reply.mark();
  let count = 0;
  for (; element !== 0 && count !== limit; element = names.next(), count++) {
    const name = names.nameOf(element);
    const order = endKind === '+' ? -1 : compareBytes(name.u8, name.off, name.len, buf, off[3] + 1, len[3] - 1);
    if (order > 0 || (order === 0 && endKind === '(')) break;
    writeSlice(reply, name);
  }
  reply.arrayAt(mark, count);
};
