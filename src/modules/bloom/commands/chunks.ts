/**
 * SCANDUMP and LOADCHUNK of Bloom and cuckoo filters, which copy a filter in pieces.
 *
 * The first piece is a header, with the iterator 1. Each later piece is a run of bytes from one sub-filter, and its
 * iterator is 1 plus the number of data bytes up to its end. All numbers in a header are little-endian.
 *
 *   Bloom    items u64 │ layers u32 │ options u32 │ expansion u32 │ then for each layer:
 *            bytes u64 │ bits u64 │ items u64 │ error f64 │ bits per item f64 │ hashes u32 │ capacity u64 │ log2 u8
 *   cuckoo   items u64 │ buckets u64 │ deletes u64 │ filters u64 │ bucket size u16 │ iterations u16 │ expansion u16
 */
import { ERRORS } from '../../../base/errors.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { type BloomShape, isValidShape as isValidBloom, MAX_LAYERS } from '../types/bloom-filters.js';
import { isValidShape as isValidCuckoo } from '../types/cuckoo-filters.js';
import type { Sketches } from '../types/sketches.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import { isFound, replyWrongArity } from '../../module-keys.js';
import { ITEM_EXISTS, MAX_CHUNK_BYTES, NOT_FOUND, wrote } from './arguments.js';
import { bloomFilters, createBloom, findBloom, lookupBloom } from './bloom.js';
import { createCuckoo, cuckooFilters, findCuckoo, lookupCuckoo } from './cuckoo.js';

const HEADER = 1;
const BAD_DATA = 'ERR received bad data';

/** The fields of a header in order, each with its size in bytes or 'double'. */
type Layout<Name extends string> = Readonly<Record<Name, number | 'double'>>;

const BLOOM_HEAD = { items: 8, layerCount: 4, options: 4, expansion: 4 } as const;
// biome-ignore format: a table
const BLOOM_LAYER = {
  bytes: 8, bits: 8, items: 8, errorRate: 'double', bitsPerItem: 'double', hashes: 4, capacity: 8, log2Bits: 1,
} as const;
const CUCKOO_HEAD = { items: 8, buckets: 8, deletes: 8, filters: 8, bucketSize: 2, maxIterations: 2, expansion: 2 };

function fieldsOf<Name extends string>(layout: Layout<Name>): [Name, number | 'double'][] {
  return Object.entries(layout) as [Name, number | 'double'][];
}

function sizeOf(layout: Layout<string>): number {
  return fieldsOf(layout).reduce((sum, [, size]) => sum + (size === 'double' ? 8 : size), 0);
}

function encode<Name extends string>(layout: Layout<Name>, values: Readonly<Record<NoInfer<Name>, number>>): Buffer {
  const bytes = Buffer.alloc(sizeOf(layout));
  let at = 0;
  for (const [name, size] of fieldsOf(layout)) {
    if (size === 'double') at = bytes.writeDoubleLE(values[name], at);
    else if (size === 8) at = bytes.writeBigUInt64LE(BigInt(values[name]), at);
    else at = bytes.writeUIntLE(values[name], at, size);
  }
  return bytes;
}

function decode<Name extends string>(layout: Layout<Name>, bytes: Buffer, from: number): Record<Name, number> {
  const values = {} as Record<Name, number>;
  let at = from;
  for (const [name, size] of fieldsOf(layout)) {
    if (size === 'double') values[name] = bytes.readDoubleLE(at);
    else values[name] = size === 8 ? Number(bytes.readBigUInt64LE(at)) : bytes.readUIntLE(at, size);
    at += size === 'double' ? 8 : size;
  }
  return values;
}

function decodeBloom(bytes: Buffer): BloomShape | null {
  const [headBytes, layerBytes] = [sizeOf(BLOOM_HEAD), sizeOf(BLOOM_LAYER)];
  if (bytes.length < headBytes) return null;
  const head = decode(BLOOM_HEAD, bytes, 0);
  if (head.layerCount > MAX_LAYERS || bytes.length !== headBytes + head.layerCount * layerBytes) return null;
  const layers = Array.from({ length: head.layerCount }, (_, b) =>
    decode(BLOOM_LAYER, bytes, headBytes + b * layerBytes),
  );
  const shape = { ...head, layers };
  return isValidBloom(shape) ? shape : null;
}

/** Returns the bytes from a data offset to the end of its sub-filter, or null if the offset is outside the filter. */
function bytesFrom(filters: Sketches, r: number, offset: number): Uint8Array | null {
  let rest = offset;
  for (let b = 0; b < filters.blockCount(r) && rest >= 0; rest -= filters.blockLength(r, b++))
    if (rest < filters.blockLength(r, b)) return filters.bytes(r, b).subarray(rest);
  return null;
}

function writeChunk(reply: ReplyWriter, iterator: number, bytes: Uint8Array | null): void {
  reply.arrayHeader(2);
  reply.integer(iterator);
  if (bytes === null) reply.nil();
  else reply.bulkBytes(bytes);
}

/** Writes the piece after `iterator`, or the iterator 0 and `end` if there is none. */
function writeData(reply: ReplyWriter, filters: Sketches, r: number, iterator: number, end: Uint8Array | null): void {
  const bytes = bytesFrom(filters, r, iterator - HEADER)?.subarray(0, MAX_CHUNK_BYTES);
  if (bytes === undefined) writeChunk(reply, 0, end);
  else writeChunk(reply, iterator + bytes.length, bytes);
}

function finishLoad(request: Request, reply: ReplyWriter, db: Database): void {
  wrote(request, db);
  reply.ok();
}

/** BF.SCANDUMP key iterator */
export const bfScandump: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  const r = lookupBloom(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const iterator = integerAt(request, 2);
  if (Number.isNaN(iterator)) return reply.error('Second argument must be numeric');
  if (iterator !== 0) return writeData(reply, bloomFilters(db), r, iterator, new Uint8Array(0));
  const shape = bloomFilters(db).shape(r);
  const head = encode(BLOOM_HEAD, { ...shape, layerCount: shape.layers.length });
  writeChunk(reply, HEADER, Buffer.concat([head, ...shape.layers.map((layer) => encode(BLOOM_LAYER, layer))]));
};

/** BF.LOADCHUNK key iterator data */
export const bfLoadchunk: Handler = (request, reply, db) => {
  if (request.argc !== 4) return replyWrongArity(request, reply);
  const iterator = integerAt(request, 2);
  if (Number.isNaN(iterator)) return reply.error('ERR Second argument must be numeric');
  const data = request.bytes(3);
  const r = findBloom(request, db);
  if (r === NONE && iterator === HEADER) {
    const shape = decodeBloom(data);
    if (shape === null) reply.error(BAD_DATA);
    else if (createBloom(request, reply, db, shape) !== NONE) finishLoad(request, reply, db);
    return;
  }
  if (!isFound(r, reply, NOT_FOUND)) return;
  if (iterator <= 0 || iterator < data.length) return reply.error(BAD_DATA);
  const target = bytesFrom(bloomFilters(db), r, iterator - HEADER - data.length);
  if (target === null) return reply.error('ERR invalid offset - no link found');
  if (data.length > target.length) return reply.error('ERR invalid chunk - Too big for current filter');
  target.set(data);
  finishLoad(request, reply, db);
};

/** CF.SCANDUMP key iterator. An empty filter has no pieces, not even a header. */
export const cfScandump: Handler = (request, reply, db) => {
  if (request.argc !== 3) return replyWrongArity(request, reply);
  const iterator = integerAt(request, 2);
  if (!(iterator >= 0)) return reply.error('Invalid position');
  const r = lookupCuckoo(request, db);
  if (!isFound(r, reply, NOT_FOUND)) return;
  const shape = cuckooFilters(db).shape(r);
  if (shape.items === 0) writeChunk(reply, 0, null);
  else if (iterator === 0) writeChunk(reply, HEADER, encode(CUCKOO_HEAD, shape));
  else writeData(reply, cuckooFilters(db), r, iterator, null);
};

/** CF.LOADCHUNK key iterator data */
export const cfLoadchunk: Handler = (request, reply, db) => {
  if (request.argc !== 4) return replyWrongArity(request, reply);
  const iterator = integerAt(request, 2);
  if (Number.isNaN(iterator) || iterator === 0) return reply.error('Invalid position');
  const data = request.bytes(3);
  const r = findCuckoo(request, db);
  if (iterator === HEADER) {
    if (r !== NONE) return reply.error(r === WRONG ? ERRORS.WRONGTYPE : ITEM_EXISTS);
    if (data.length !== sizeOf(CUCKOO_HEAD)) return reply.error('Invalid header');
    const shape = decode(CUCKOO_HEAD, data, 0);
    if (!isValidCuckoo(shape)) reply.error("Couldn't create filter!");
    else if (createCuckoo(request, reply, db, shape) !== NONE) finishLoad(request, reply, db);
    return;
  }
  if (!isFound(r, reply, NOT_FOUND)) return;
  const target = bytesFrom(cuckooFilters(db), r, iterator - HEADER - data.length);
  if (target === null || data.length === 0 || data.length > target.length) return reply.error("Couldn't load chunk!");
  target.set(data);
  finishLoad(request, reply, db);
};
