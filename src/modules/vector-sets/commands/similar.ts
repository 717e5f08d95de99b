/** VSIM. */
import { parseDouble } from '../../../base/numbers.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { instanceOf, type ModuleContext, type ModuleInstance } from '../../module.js';
import type { Neighbors } from '../../vectors/workspace.js';
import { AttributeReader, FieldTooLargeError } from '../filter/attributes.js';
import { compileFilter, type Filter, MAX_FILTER_BYTES } from '../filter/expression.js';
import type { VectorSet } from '../vector-set.js';
import {
  checkDimension,
  INVALID_VECTOR,
  MAX_EF,
  readVector,
  setIn,
  setsOf,
  sliceAt,
  vectorEnd,
  writeAttributes,
  writeScore,
  writeSlice,
} from './arguments.js';

const SYNTAX = 'ERR syntax error in VSIM command';

class Options {
  withScores = false;
  withAttributes = false;
  isExact = false;
  count = 10;
  ef = 100;
  effort = 0;
  epsilon = Infinity;
  filter: Filter | null = null;

  /** Returns an error, or null. Every search runs on the main thread, which is what NOTHREAD asks for. */
  read(request: Request, from: number): string | null {
    let error: string | null = null;
    for (let i = from; i < request.argc && error === null; i++) {
      if (request.is(i, 'withscores')) this.withScores = true;
      else if (request.is(i, 'withattribs')) this.withAttributes = true;
      else if (request.is(i, 'truth')) this.isExact = true;
      else if (!request.is(i, 'nothread')) error = ++i < request.argc ? this.readValue(request, i) : SYNTAX;
    }
    return error;
  }

  private readValue(request: Request, i: number): string | null {
    const n = integerAt(request, i);
    if (request.is(i - 1, 'count')) return (this.count = n) > 0 ? null : 'ERR invalid COUNT';
    if (request.is(i - 1, 'ef')) return (this.ef = n) > 0 && n <= MAX_EF ? null : 'ERR invalid EF';
    if (request.is(i - 1, 'filter-ef')) return (this.effort = n) > 0 ? null : 'ERR invalid FILTER-EF';
    if (request.is(i - 1, 'epsilon')) {
      this.epsilon = Math.fround(parseDouble(request.buf, request.off[i], request.len[i]));
      return this.epsilon > 0 ? null : 'ERR invalid EPSILON';
    }
    if (!request.is(i - 1, 'filter')) return SYNTAX;
    if (request.len[i] > MAX_FILTER_BYTES) return `ERR FILTER expression is longer than ${MAX_FILTER_BYTES} bytes`;
    const filter = compileFilter(request.text(i));
    if (typeof filter === 'string') return filter;
    this.filter = filter;
    return null;
  }
}

export interface VectorSetsInstance extends ModuleInstance {
  readonly context: ModuleContext;
}

/** VSIM key (ELE element | FP32 blob | VALUES n value …) [option …] */
export const vsim: Handler = (request, reply, db) => {
  const set = setIn(db, db.lookup(request, 1), reply);
  if (set === undefined) return;
  if (set === null) return reply.arrayHeader(0);
  let vector: Float32Array = setsOf(db).values;
  let optionsAt = 4;
  if (request.is(2, 'ele')) {
    const id = set.find(sliceAt(request, 3, db));
    if (id < 0) return reply.error('ERR element not found in set');
    set.store.read(id, vector);
  } else {
    const dimension = readVector(request, 2, vector);
    if (dimension === 0) return reply.error(INVALID_VECTOR);
    // A query in the reduced dimension, such as a reply of VEMB, is already projected.
    if (dimension !== set.store.dimension || dimension === set.projection?.inputs) {
      const mismatch = checkDimension(set, dimension);
      if (mismatch !== null) return reply.error(mismatch);
      vector = set.projection?.apply(vector, setsOf(db).projected) ?? vector;
    }
    optionsAt = vectorEnd(request, 2, dimension);
  }
  const options = new Options();
  const invalid = options.read(request, optionsAt);
  if (invalid !== null) return reply.error(invalid);
  try {
    writeResults(reply, db, set, search(db, set, vector, options), options);
  } catch (error) {
    if (!(error instanceof FieldTooLargeError)) throw error;
    reply.error(error.message);
  }
};

function search(
  db: Database,
  set: VectorSet,
  vector: Float32Array,
  { count, ef, isExact, filter, effort }: Options,
): Neighbors {
  const width = isExact ? set.count : Math.max(count, ef);
  if (filter === null) return set.nearest(vector, count, width, null, Infinity);
  const reader = new AttributeReader(instanceOf<VectorSetsInstance>(db, 'vector-sets').context.hasHeap);
  const accepts = (id: number): boolean => set.readAttributes(id, reader.text) && filter(reader);
  return set.nearest(vector, count, width, accepts, isExact ? Infinity : effort);
}

function writeResults(reply: ReplyWriter, db: Database, set: VectorSet, found: Neighbors, options: Options): void {
  const { withScores, withAttributes, epsilon } = options;
  let count = Math.min(found.count, options.count);
  while (count > 0 && found.distances[count - 1] / 2 > epsilon) count--;
  const extras = +withScores + +withAttributes;
  if (reply.resp === 3 && extras > 0) reply.mapHeader(count);
  else reply.arrayHeader(count * (1 + extras));
  for (let i = 0; i < count; i++) {
    writeSlice(reply, set.nameOf(found.ids[i]));
    if (reply.resp === 3 && extras === 2) reply.arrayHeader(2);
    if (withScores) writeScore(reply, found.distances[i]);
    if (withAttributes) writeAttributes(reply, db, set, found.ids[i]);
  }
}
