/**
 * A chunk: a header, and a data block that grows on demand. Uncompressed data is pairs of doubles. Compressed data has
 * the Gorilla encoding of RDB files. Its first sample is in the header, and bits are read from the lowest:
 *
 *   time    up to six 1 bits, ended by a 0 if fewer, select one of TIME_WIDTHS; then the change of the interval
 *   value   0                                       the previous value
 *           1 0 bits                                XOR within the previous window
 *           1 1 leading zeros:5 width−1:6 bits      XOR within a new window
 *
 * HOT path (benchmark: timeseries).
 */
import { copyBytes } from '../../../base/bytes.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import { startOf, wordsOf } from '../../search/index/blocks.js';
import {
  BITS,
  CAPACITY,
  COUNT,
  DATA,
  FIRST_TIME,
  FIRST_VALUE,
  INTERVAL,
  IS_PLAIN,
  LAST_TIME,
  LAST_VALUE,
  NO_LIMIT,
  NO_WINDOW,
  PLAIN_BITS,
  SIZE,
  TWO_32,
  UNDO_BITS,
  UNDO_VALUE,
  UNDO_WINDOW,
  WIDEST,
  WINDOW,
  WINDOW_BITS,
} from './layout.js';
import type { Samples } from './samples.js';
import type { Struct } from './struct.js';

const TIME_WIDTHS = Int32Array.of(0, 5, 8, 11, 15, 32, 64);
const TIME_LIMITS = Float64Array.from(TIME_WIDTHS, (width) => 2 ** (width - 1));
const MIN_DATA_BYTES = 48;

/** The sample to write. Passing it here keeps V8 from boxing two doubles per call. */
export const input = new Float64Array(2);
const inputWords = new Int32Array(input.buffer);

const trailingZeros = (word: number): number => 31 - Math.clz32(word & -word);

/** The 32 bits from position `bit` on. */
function peek(words: Int32Array, start: number, bit: number): number {
  const i = start + (bit >>> 5);
  return (words[i] >>> bit) | ((words[i + 1] << 1) << ~bit);
}

/** Writes 1 to 32 bits, and zeroes the rest of the last word. Returns the next position. */
function put(words: Int32Array, start: number, bit: number, value: number, width: number): number {
  const i = start + (bit >>> 5);
  const used = bit & 31;
  const bits = value & (-1 >>> (32 - width));
  words[i] = (words[i] & ~(-1 << used)) | (bits << used);
  if (used + width > 32) words[i + 1] = bits >>> (32 - used);
  return bit + width;
}

/** The window for a nonzero XOR: the previous one if it fits and is shorter to write. */
function windowFor(high: number, low: number, previous: number): number {
  const leading = Math.min(31, Math.clz32(high));
  const trailing = low !== 0 ? trailingZeros(low) : 32 + trailingZeros(high);
  const above = leading - (previous >> 8);
  const below = trailing - (previous & 255);
  return above >= 0 && below >= 0 && above + below < WINDOW_BITS ? previous : leading * 256 + trailing;
}

const widthOf = (window: number): number => 64 - (window >> 8) - (window & 255);

export function clearChunk(chunk: Struct): void {
  chunk.set(INTERVAL, 0);
  chunk.setWord(COUNT, 0);
  chunk.setWord(BITS, 0);
  chunk.setWord(UNDO_BITS, 0);
  chunk.setWord(WINDOW, NO_WINDOW);
}

/** True if the header shows that all values are NaN: a compressed chunk has no window until its value changes. */
export function repeatsNaN(chunk: Struct): boolean {
  return chunk.word(IS_PLAIN) === 0 && chunk.word(WINDOW) === NO_WINDOW && Number.isNaN(chunk.get(LAST_VALUE));
}

/** The length of the data in bytes, as a multiple of 8. */
export function usedBytes(chunk: Struct): number {
  return ((chunk.word(BITS) + 63) >>> 6) * 8;
}

/** The size that TS.INFO and files report. Late samples can make a chunk larger than its limit. */
export function sizeOf(chunk: Struct): number {
  return Math.max(chunk.word(SIZE), usedBytes(chunk));
}

export function dataOf(chunk: Struct): Uint8Array {
  const at = startOf(chunk.word(DATA)) * 4;
  return chunk.arena.u8[chunk.word(DATA) >>> SEG_SHIFT].subarray(at, at + usedBytes(chunk));
}

/** Makes room for `bits` in total, and returns the data block. */
export function reserveBits(chunk: Struct, bits: number): number {
  if (bits > chunk.word(CAPACITY) << 3) growData(chunk, ((bits + 63) >>> 6) * 8);
  return chunk.word(DATA);
}

function growData(chunk: Struct, bytes: number): void {
  const { arena } = chunk;
  const old = chunk.word(DATA);
  const kept = old === 0 ? 0 : usedBytes(chunk);
  const data = arena.alloc(Math.max(bytes, kept, Math.min(chunk.word(SIZE), 2 * chunk.word(CAPACITY)), MIN_DATA_BYTES));
  copyData(arena, data, old, kept);
  freeData(chunk);
  chunk.setWord(DATA, data);
  chunk.setWord(CAPACITY, arena.capacity(data) & -8);
}

function copyData({ u8, view }: Arena, to: number, from: number, bytes: number): void {
  const target = to >>> SEG_SHIFT;
  const source = from >>> SEG_SHIFT;
  if (target === source) u8[target].copyWithin(startOf(to) * 4, startOf(from) * 4, startOf(from) * 4 + bytes);
  else copyBytes(u8[target], view[target], startOf(to) * 4, u8[source], view[source], startOf(from) * 4, bytes);
}

export function freeData(chunk: Struct): void {
  if (chunk.word(CAPACITY) > 0) chunk.arena.free(chunk.word(DATA));
  chunk.setWord(DATA, 0);
  chunk.setWord(CAPACITY, 0);
}

/** Returns false, and changes nothing, if the data would exceed `maxBits`. */
export function appendSample(chunk: Struct, time: number, value: number, maxBits: number): boolean {
  input[0] = time;
  input[1] = value;
  return appendInput(chunk, maxBits);
}

export function appendInput(chunk: Struct, maxBits: number): boolean {
  const { doubles, words, at } = chunk;
  const count = words[2 * at + COUNT];
  if (words[2 * at + IS_PLAIN] === 1) {
    if (!writePlain(chunk, count, maxBits)) return false;
  } else if (count > 0 && !writeCompressed(chunk, maxBits)) return false;
  if (count === 0) {
    doubles[at + FIRST_TIME] = input[0];
    doubles[at + FIRST_VALUE] = input[1];
  }
  doubles[at + LAST_TIME] = input[0];
  doubles[at + LAST_VALUE] = input[1];
  words[2 * at + COUNT] = count + 1;
  return true;
}

/** Returns false if the chunk must be encoded again instead. */
export function replaceLastValue(chunk: Struct, value: number): boolean {
  input[0] = chunk.get(LAST_TIME);
  input[1] = value;
  if (chunk.word(IS_PLAIN) === 1) writePlain(chunk, chunk.word(COUNT) - 1, NO_LIMIT);
  else if (chunk.word(UNDO_BITS) === 0) return false;
  else {
    chunk.set(LAST_VALUE, chunk.get(UNDO_VALUE));
    chunk.setWord(WINDOW, chunk.word(UNDO_WINDOW));
    const bit = chunk.word(UNDO_BITS);
    writeValue(chunk, reserveBits(chunk, bit + valueBits(chunk)), bit);
  }
  chunk.set(LAST_VALUE, value);
  return true;
}

function writePlain(chunk: Struct, index: number, maxBits: number): boolean {
  const bits = (index + 1) * PLAIN_BITS;
  if (bits > maxBits) return false;
  const data = reserveBits(chunk, bits);
  const doubles = chunk.arena.f64[data >>> SEG_SHIFT];
  doubles[(data & SEG_MASK) + 2 * index] = input[0];
  doubles[(data & SEG_MASK) + 2 * index + 1] = input[1];
  chunk.setWord(BITS, bits);
  return true;
}

function writeCompressed(chunk: Struct, maxBits: number): boolean {
  const interval = input[0] - chunk.get(LAST_TIME);
  const change = interval - chunk.get(INTERVAL);
  let ones = 0;
  while (change >= TIME_LIMITS[ones] || change < -TIME_LIMITS[ones]) ones++;
  const prefix = Math.min(ones + 1, WIDEST);
  let bit = chunk.word(BITS);
  const end = bit + prefix + TIME_WIDTHS[ones] + valueBits(chunk);
  if (end > maxBits) return false;
  const data = reserveBits(chunk, end);
  const words = wordsOf(chunk.arena, data);
  const start = startOf(data);
  bit = put(words, start, bit, (1 << ones) - 1, prefix);
  if (ones > 0) bit = put(words, start, bit, change | 0, Math.min(32, TIME_WIDTHS[ones]));
  if (ones === WIDEST) bit = put(words, start, bit, Math.floor(change / TWO_32), 32);
  chunk.set(INTERVAL, interval);
  writeValue(chunk, data, bit);
  return true;
}

function valueBits({ words, at }: Struct): number {
  const low = inputWords[2] ^ words[2 * (at + LAST_VALUE)];
  const high = inputWords[3] ^ words[2 * (at + LAST_VALUE) + 1];
  if ((low | high) === 0) return 1;
  const window = windowFor(high, low, words[2 * at + WINDOW]);
  return 2 + widthOf(window) + (window === words[2 * at + WINDOW] ? 0 : WINDOW_BITS);
}

function writeValue({ arena, doubles, words: header, at }: Struct, data: number, from: number): void {
  const words = wordsOf(arena, data);
  const start = startOf(data);
  const low = inputWords[2] ^ header[2 * (at + LAST_VALUE)];
  const high = inputWords[3] ^ header[2 * (at + LAST_VALUE) + 1];
  const previous = header[2 * at + WINDOW];
  doubles[at + UNDO_VALUE] = doubles[at + LAST_VALUE];
  header[2 * at + UNDO_BITS] = from;
  header[2 * at + UNDO_WINDOW] = previous;
  let bit = from;
  if ((low | high) === 0) bit = put(words, start, bit, 0, 1);
  else {
    const window = (header[2 * at + WINDOW] = windowFor(high, low, previous));
    const width = widthOf(window);
    const trailing = window & 255;
    if (window === previous) bit = put(words, start, bit, 1, 2);
    else bit = put(words, start, bit, 3 | ((window >> 8) << 2) | ((width - 1) << 7), 2 + WINDOW_BITS);
    const lowWidth = Math.max(0, 32 - trailing);
    if (lowWidth > 0) bit = put(words, start, bit, low >> trailing, lowWidth);
    bit = put(words, start, bit, lowWidth > 0 ? high : high >> trailing, width - lowWidth);
  }
  header[2 * at + BITS] = bit;
}

/** Replaces the contents of a chunk with the samples from index `from` up to `to`. */
export function encodeChunk(chunk: Struct, { numbers }: Samples, from: number, to: number): void {
  clearChunk(chunk);
  for (let i = from; i < to; i++) appendSample(chunk, numbers[2 * i], numbers[2 * i + 1], NO_LIMIT);
}

/**
 * Replaces the contents of `out` with the samples of a chunk, at least those up to the time `until`. Returns true if
 * the data was read to its end and agrees with the header's bit count and window.
 */
export function decodeChunk(chunk: Struct, out: Samples, until = Number.POSITIVE_INFINITY): boolean {
  const count = chunk.word(COUNT);
  out.clear().reserve(count);
  if (chunk.word(IS_PLAIN) === 0) return decompress(chunk, out, until);
  const at = chunk.word(DATA) & SEG_MASK;
  out.numbers.set(chunk.arena.f64[chunk.word(DATA) >>> SEG_SHIFT].subarray(at, at + 2 * count));
  out.count = count;
  return true;
}

/** One loop with its state in local variables, because every query spends most of its time here. */
function decompress(chunk: Struct, out: Samples, until: number): boolean {
  const words = wordsOf(chunk.arena, chunk.word(DATA));
  const start = startOf(chunk.word(DATA));
  const count = chunk.word(COUNT);
  const { numbers, words: halves } = out;
  let time = (numbers[0] = chunk.get(FIRST_TIME));
  let low = (halves[2] = chunk.word(2 * FIRST_VALUE));
  let high = (halves[3] = chunk.word(2 * FIRST_VALUE + 1));
  let interval = 0;
  let leading = 32;
  let trailing = 32;
  let bit = 0;
  let i = 1;
  for (; i < count && time < until; i++) {
    let head = peek(words, start, bit);
    if ((head & 1) === 0) {
      bit++;
      head >>= 1;
    } else {
      const ones = trailingZeros(~head | (1 << WIDEST));
      const width = TIME_WIDTHS[ones];
      bit += Math.min(ones + 1, WIDEST);
      const change = peek(words, start, bit);
      if (ones === WIDEST) interval += peek(words, start, bit + 32) * TWO_32 + (change >>> 0);
      else interval += (change << (32 - width)) >> (32 - width);
      head = peek(words, start, (bit += width));
    }
    bit += 1 + (head & 1);
    if ((head & 3) === 3) {
      leading = (head >> 2) & 31;
      trailing = 63 - leading - ((head >> 7) & 63);
      bit += WINDOW_BITS;
    }
    if ((head & 1) === 1) {
      if (trailing < 0 || leading === 32) return false;
      if (trailing < 32) {
        low ^= peek(words, start, bit) << trailing;
        high ^= peek(words, start, bit + 32 - trailing) & (-1 >>> leading);
      } else high ^= (peek(words, start, bit) << trailing) & (-1 >>> leading);
      bit += 64 - leading - trailing;
    }
    numbers[2 * i] = time += interval;
    halves[4 * i + 2] = low;
    halves[4 * i + 3] = high;
  }
  out.count = i;
  return bit === chunk.word(BITS) && leading * 256 + trailing === chunk.word(WINDOW);
}
