/**
 * Chunks in an RDB file. The data is padded with zeros to the chunk's size, and an empty series has one empty chunk.
 *
 *   compressed     size, count, bits, first value, first time, last time, interval, last value, window (2), data
 *   uncompressed   first time, count, size, data: a 64-bit integer and a double per sample
 */
import { viewOf } from '../../../base/bytes.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { appendSample, dataOf, decodeChunk, reserveBits, sizeOf, usedBytes } from './chunk.js';
import {
  BITS,
  CHUNK_SIZE,
  COUNT,
  FIRST_TIME,
  FIRST_VALUE,
  HEADER_LENGTH,
  INTERVAL,
  LAST_TIME,
  LAST_VALUE,
  NO_LIMIT,
  PLAIN_BITS,
  SIZE,
  UNCOMPRESSED,
  WINDOW,
} from './layout.js';
import { MAX_TIME, Samples } from './samples.js';
import { MAX_CHUNK_SIZE, type Series } from './series.js';
import type { Struct } from './struct.js';

const { UNSIGNED: U, STRING } = FIELD;
const PLAIN_BYTES = PLAIN_BITS / 8;
/** Late samples and deletions can make a chunk larger than CHUNK_SIZE. */
const MAX_LOADED_BYTES = 8 * MAX_CHUNK_SIZE;
const decoded = new Samples();

/** Writes the chunks as they are now. The series may change meanwhile if its chunks are frozen. */
export function saveChunks(series: Series, out: ModuleOutput): ModuleSaver {
  const isPlain = series.fields.word(UNCOMPRESSED) === 1;
  out.unsigned(Math.max(1, series.chunkCount));
  if (series.chunkCount === 0) {
    const size = series.fields.word(CHUNK_SIZE);
    for (const n of isPlain ? [0, 0, size] : [size, 0, 0, 0, 0, 0, 0, 0, 32, 32]) out.unsigned(n);
    out.string(Buffer.alloc(size));
  }
  return saveEach(series.copyHeaders(), isPlain, out);
}

function* saveEach(chunk: Struct, isPlain: boolean, out: ModuleOutput): ModuleSaver {
  let data = Buffer.alloc(0);
  for (; chunk.at < chunk.doubles.length; chunk.at += HEADER_LENGTH) {
    if (data.length !== sizeOf(chunk)) data = Buffer.allocUnsafe(sizeOf(chunk));
    data.set(dataOf(chunk));
    data.fill(0, (chunk.word(BITS) + 7) >>> 3);
    if (isPlain) savePlain(chunk, data, out);
    else saveCompressed(chunk, out);
    out.string(data);
    yield;
  }
}

function savePlain(chunk: Struct, data: Buffer, out: ModuleOutput): void {
  for (const n of [chunk.get(FIRST_TIME), chunk.word(COUNT), data.length]) out.unsigned(n);
  const view = viewOf(data);
  for (let at = 0; at < usedBytes(chunk); at += PLAIN_BYTES) {
    const time = view.getFloat64(at, true);
    view.setUint32(at, time, true);
    view.setUint32(at + 4, time / 2 ** 32, true);
  }
}

function saveCompressed(chunk: Struct, out: ModuleOutput): void {
  for (const n of [sizeOf(chunk), chunk.word(COUNT), chunk.word(BITS)]) out.unsigned(n);
  out.unsigned64(chunk.word(2 * FIRST_VALUE + 1), chunk.word(2 * FIRST_VALUE));
  for (const field of [FIRST_TIME, LAST_TIME, INTERVAL]) out.unsigned(chunk.get(field));
  out.unsigned64(chunk.word(2 * LAST_VALUE + 1), chunk.word(2 * LAST_VALUE));
  out.unsigned(chunk.word(WINDOW) >> 8);
  out.unsigned(chunk.word(WINDOW) & 255);
}

/** Every sample is checked, because searches and the encoder rely on increasing timestamps. */
export function loadChunk(series: Series, input: ModuleInput): ModuleLoader {
  return series.fields.word(UNCOMPRESSED) === 1 ? loadPlain(series, input) : loadCompressed(series, input);
}

function addChunk(series: Series, size: number, bits: number): Struct {
  const chunk = series.insertChunk(series.chunkCount);
  chunk.setWord(SIZE, Math.min(size - (size % 8), MAX_CHUNK_SIZE));
  reserveBits(chunk, bits);
  return chunk;
}

function* loadPlain(series: Series, input: ModuleInput): ModuleLoader {
  const [, count, size] = yield* readNumbers(input, U, U, U, STRING);
  const { view, off, len } = input.bytes;
  if (size !== len || size > MAX_LOADED_BYTES || count * PLAIN_BYTES > size) return false;
  if (count === 0) return true;
  let previous = series.lastTime;
  const chunk = addChunk(series, size, count * PLAIN_BITS);
  for (let at = off; at < off + count * PLAIN_BYTES; at += PLAIN_BYTES) {
    const time = view.getUint32(at + 4, true) * 2 ** 32 + view.getUint32(at, true);
    if (time > MAX_TIME) return input.exceeds('a timestamp', MAX_TIME);
    if (time <= previous) return false;
    appendSample(chunk, (previous = time), view.getFloat64(at + 8, true), NO_LIMIT);
  }
  return true;
}

function* loadCompressed(series: Series, input: ModuleInput): ModuleLoader {
  const [size, count, bits] = yield* readNumbers(input, U, U, U, U);
  const { high, low } = input;
  const [firstTime, lastTime, , , leading, trailing] = yield* readNumbers(input, U, U, U, U, U, U, STRING);
  const { u8, off, len } = input.bytes;
  if (size !== len || size > MAX_LOADED_BYTES || bits > size * 8 || count > 1 + bits / 2) return false;
  if (count === 0) return true;
  if (lastTime > MAX_TIME) return input.exceeds('a timestamp', MAX_TIME);
  if (firstTime <= series.lastTime) return false;
  const chunk = addChunk(series, size, bits);
  chunk.set(FIRST_TIME, firstTime);
  chunk.setWord(2 * FIRST_VALUE, low);
  chunk.setWord(2 * FIRST_VALUE + 1, high);
  chunk.setWord(COUNT, count);
  chunk.setWord(BITS, bits);
  chunk.setWord(WINDOW, leading * 256 + trailing);
  dataOf(chunk).set(u8.subarray(off, off + ((bits + 7) >>> 3)));
  const isValid = decodeChunk(chunk, decoded) && completeHeader(chunk, decoded);
  decoded.clear();
  return isValid;
}

function completeHeader(chunk: Struct, { numbers, count }: Samples): boolean {
  const last = 2 * count - 2;
  for (let i = 0; i < last; i += 2) if (numbers[i] >= numbers[i + 2]) return false;
  chunk.set(LAST_TIME, numbers[last]);
  chunk.set(LAST_VALUE, numbers[last + 1]);
  chunk.set(INTERVAL, last === 0 ? 0 : numbers[last] - numbers[last - 2]);
  return numbers[last] <= MAX_TIME;
}
