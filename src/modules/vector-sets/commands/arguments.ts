/** Key lookup, vector arguments and replies shared by the vector set commands. HOT path. */
import { ERRORS, wrongArity } from '../../../base/errors.js';
import { parseDouble } from '../../../base/numbers.js';
import type { Slice } from '../../../base/slice.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { moduleRecord } from '../../module-keys.js';
import { MAX_DIMENSION, type VectorSet } from '../vector-set.js';
import { VECTOR_SET_TYPE, type VectorSets } from '../vector-sets.js';
import { writeFloat } from './floats.js';

export const INVALID_VECTOR = 'ERR invalid vector specification';
export const MAX_EF = 1_000_000;

export function setsOf(db: Database): VectorSets {
  return db.engine.values.modules.get(VECTOR_SET_TYPE);
}

/** The set in entry `e`, or null if there is no entry. Replies and returns undefined for another type. */
export function setIn(db: Database, e: number, reply: ReplyWriter): VectorSet | null | undefined {
  const r = moduleRecord(db, e, VECTOR_SET_TYPE);
  if (r !== WRONG) return r === NONE ? null : setsOf(db).at(r);
  reply.error(ERRORS.WRONGTYPE);
  return undefined;
}

/** Returns argument i as a slice that is valid until the next call. */
export function sliceAt(request: Request, i: number, db: Database): Slice {
  return db.engine.values.modules.argument.argument(request, i);
}

export function replyWrongArity(request: Request, reply: ReplyWriter): void {
  reply.error(wrongArity(request.text(0)));
}

export function writeSlice(reply: ReplyWriter, { u8, view, off, len }: Slice): void {
  reply.bulk(u8, view, off, len);
}

export function writeAttributes(reply: ReplyWriter, db: Database, set: VectorSet, id: number): void {
  const text = db.engine.slices[0];
  if (set.readAttributes(id, text)) writeSlice(reply, text);
  else reply.nil();
}

export function writeScore(reply: ReplyWriter, distance: number): void {
  writeFloat(reply, 1 - distance / 2);
}

/** Reads `FP32 blob` or `VALUES count value …` into `values`. Returns the dimension, or 0 if invalid. */
export function readVector(request: Request, at: number, values: Float32Array): number {
  const { argc, buf, view, off, len } = request;
  if (at + 1 >= argc) return 0;
  const isBlob = request.is(at, 'fp32');
  const dimension = isBlob ? len[at + 1] / 4 : integerAt(request, at + 1);
  if (!Number.isInteger(dimension) || dimension < 1 || dimension > MAX_DIMENSION) return 0;
  if (isBlob) {
    for (let i = 0; i < dimension; i++) values[i] = view.getFloat32(off[at + 1] + 4 * i, true);
    return dimension;
  }
  if (!request.is(at, 'values') || at + 2 + dimension > argc) return 0;
  for (let i = 0; i < dimension; i++) {
    values[i] = parseDouble(buf, off[at + 2 + i], len[at + 2 + i]);
    if (Number.isNaN(values[i])) return 0;
  }
  return dimension;
}

/** The index of the argument after the vector that starts at `at`. */
export function vectorEnd(request: Request, at: number, dimension: number): number {
  return at + 2 + (request.is(at, 'values') ? dimension : 0);
}

/** The error if a vector of this dimension does not fit the set, or null. */
export function checkDimension({ projection, store }: VectorSet, dimension: number): string | null {
  if (dimension === (projection?.inputs ?? store.dimension)) return null;
  if (projection === null) return dimensionMismatch(dimension, store.dimension);
  return `ERR Input dimension mismatch for projection - got ${dimension} but projection expects ${projection.inputs}`;
}

export function dimensionMismatch(got: number, expected: number): string {
  return `ERR Vector dimension mismatch - got ${got} but set has ${expected}`;
}
