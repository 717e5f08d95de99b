/**
 * A movable view of one series: its options, and its samples in chunks. No chunk is empty.
 *
 *   series ──▶ directory   │ unused │ header │ header │ … │ unused │      by time; retention advances the start
 *
 * HOT path (benchmark: timeseries).
 */
import type { Arena } from '../../../keyspace/arena.js';
import { allocText, readText } from '../../search/index/blocks.js';
import {
  appendInput,
  appendSample,
  input,
  freeData,
  reserveBits,
  clearChunk,
  decodeChunk,
  encodeChunk,
  repeatsNaN,
  replaceLastValue,
  usedBytes,
} from './chunk.js';
import {
  BITS,
  CAPACITY,
  CHUNK_COUNT,
  CHUNK_SIZE,
  COUNT,
  DATA,
  DIRECTORY,
  FIRST_CHUNK,
  FIRST_TIME,
  HEADER_LENGTH,
  IGNORE_TIME,
  IS_PLAIN,
  LAST_TIME,
  LAST_VALUE,
  NAME,
  NO_LIMIT,
  RETENTION,
  SIZE,
  SOURCE,
  UNCOMPRESSED,
} from './layout.js';
import { type Sample, Samples } from './samples.js';
import { Struct } from './struct.js';

/** The duplicate policies, by their number in files. 0 stands for the server's default. */
export const POLICIES = ['', 'block', 'last', 'first', 'min', 'max', 'sum'];
export const BLOCK = 1;
export const LAST = 2;
export const FIRST = 3;

export const MAX_CHUNK_SIZE = 1 << 20;
export const isChunkSize = (bytes: number): boolean => bytes >= 48 && bytes <= MAX_CHUNK_SIZE && bytes % 8 === 0;

/** Late samples may enlarge a chunk by this factor, so that one of them does not leave two half-empty chunks. */
const SPLIT_FACTOR = 1.2;
const decoded = new Samples();

function resolve(policy: number, old: number, value: number): number {
  switch (POLICIES[policy]) {
    case 'first':
      return old;
    case 'min':
      return old < value ? old : value;
    case 'max':
      return old > value ? old : value;
    case 'sum':
      return old + value;
    default:
      return value;
  }
}

/** A comparison or a sum of a number and NaN has no meaning. */
function refuses(policy: number, old: number, value: number): boolean {
  return policy === BLOCK || (policy > FIRST && Number.isNaN(old) !== Number.isNaN(value));
}

export class Series {
  readonly fields: Struct;
  private readonly header: Struct;

  constructor(readonly arena: Arena) {
    this.fields = new Struct(arena);
    this.header = new Struct(arena);
  }

  moveTo(block: number): this {
    this.fields.moveTo(block);
    return this;
  }

  get name(): string {
    return readText(this.arena, 0, this.fields.word(NAME));
  }

  set name(name: string) {
    this.fields.own(NAME, allocText(this.arena, 0, name));
  }

  get source(): string | null {
    return this.fields.word(SOURCE) === 0 ? null : readText(this.arena, 0, this.fields.word(SOURCE));
  }

  set source(name: string | null) {
    this.fields.own(SOURCE, name === null ? 0 : allocText(this.arena, 0, name));
  }

  get chunkCount(): number {
    return this.fields.word(CHUNK_COUNT);
  }

  /** -1 for an empty series. */
  get lastTime(): number {
    return this.chunkCount === 0 ? -1 : this.chunk(this.chunkCount - 1).get(LAST_TIME);
  }

  get lastValue(): number {
    return this.chunkCount === 0 ? 0 : this.chunk(this.chunkCount - 1).get(LAST_VALUE);
  }

  /** The time of the first retained sample, or 0. */
  get firstTime(): number {
    if (this.chunkCount === 0) return 0;
    const from = this.retainedFrom;
    decodeChunk(this.chunk(this.chunkAt(from)), decoded, from);
    return decoded.numbers[2 * decoded.indexOf(from)];
  }

  /** Older samples are hidden, and are freed once their whole chunk is older. */
  get retainedFrom(): number {
    const retention = this.fields.get(RETENTION);
    return retention === 0 ? 0 : Math.max(0, this.lastTime - retention);
  }

  /** The view is valid until the next use of the series. */
  chunk(i: number): Struct {
    return this.header.moveTo(this.fields.word(DIRECTORY), (this.fields.word(FIRST_CHUNK) + i) * HEADER_LENGTH);
  }

  /** `time` must be after the last sample. */
  append(time: number, value: number): void {
    const { chunkCount } = this;
    if (chunkCount > 0) {
      const chunk = this.chunk(chunkCount - 1);
      if (appendSample(chunk, time, value, chunk.word(SIZE) * 8)) return;
      this.removeChunks(0, this.chunkAt(this.retainedFrom));
    }
    appendSample(this.insertChunk(this.chunkCount), time, value, NO_LIMIT);
  }

  /** Appends `input` if it follows the last sample by more than the IGNORE limit, and fits into the last chunk. */
  tryAppendInput(): boolean {
    const { doubles, words, at } = this.fields;
    const count = words[2 * at + CHUNK_COUNT];
    if (count === 0) return false;
    const chunk = this.header.moveTo(
      words[2 * at + DIRECTORY],
      (words[2 * at + FIRST_CHUNK] + count - 1) * HEADER_LENGTH,
    );
    return input[0] - chunk.get(LAST_TIME) > doubles[at + IGNORE_TIME] && appendInput(chunk, chunk.word(SIZE) * 8);
  }

  /** `time` must not be after the last sample. Returns false if the policy refuses a duplicate. */
  upsert(time: number, value: number, policy: number): boolean {
    const i = this.chunkAt(time);
    const chunk = this.chunk(i);
    if (time === chunk.get(LAST_TIME)) {
      if (refuses(policy, chunk.get(LAST_VALUE), value)) return false;
      if (replaceLastValue(chunk, resolve(policy, chunk.get(LAST_VALUE), value))) return true;
    }
    decodeChunk(chunk, decoded);
    const at = decoded.indexOf(time);
    const exists = decoded.numbers[2 * at] === time;
    if (exists && refuses(policy, decoded.numbers[2 * at + 1], value)) return false;
    if (!exists) decoded.shift(at, at + 1);
    const { numbers, count } = decoded;
    numbers[2 * at] = time;
    numbers[2 * at + 1] = exists ? resolve(policy, numbers[2 * at + 1], value) : value;
    const kept = usedBytes(chunk) > chunk.word(SIZE) * SPLIT_FACTOR ? (count + 1) >> 1 : count;
    if (kept < count) {
      encodeChunk(this.insertChunk(i + 1), decoded, kept, count);
      freeData(this.chunk(i));
    }
    encodeChunk(this.chunk(i), decoded, 0, kept);
    return true;
  }

  /** Returns the number of deleted samples. Both bounds are inclusive. */
  delete(from: number, to: number): number {
    if (from > to) return 0;
    let deleted = 0;
    let covered = 0;
    let coveredEnd = 0;
    for (let i = this.chunkAt(from); i < this.chunkCount && this.chunk(i).get(FIRST_TIME) <= to; i++) {
      const chunk = this.chunk(i);
      deleted += chunk.word(COUNT);
      if (chunk.get(FIRST_TIME) >= from && chunk.get(LAST_TIME) <= to) {
        covered++;
        coveredEnd = i + 1;
        continue;
      }
      decodeChunk(chunk, decoded);
      decoded.shift(decoded.indexOf(to + 1), decoded.indexOf(from));
      encodeChunk(chunk, decoded, 0, decoded.count);
      deleted -= decoded.count;
    }
    this.removeChunks(coveredEnd - covered, coveredEnd);
    return deleted;
  }

  /**
   * Passes the samples of a range to `visit`, a chunk at a time, until it returns false. `visit` may change the list,
   * but must not use any series. Chunks that `skips` selects are not decoded.
   */
  scan(
    from: number,
    to: number,
    isReversed: boolean,
    visit: (samples: Samples) => boolean,
    skips?: (chunk: Struct) => boolean,
  ): void {
    if (from > to) return;
    const first = this.chunkAt(from);
    const last = Math.min(this.chunkAt(to), this.chunkCount - 1);
    for (let n = 0; n <= last - first; n++) {
      const chunk = this.chunk(isReversed ? last - n : first + n);
      if (skips?.(chunk)) continue;
      decodeChunk(chunk, decoded, to);
      if (chunk.get(LAST_TIME) > to) decoded.count = decoded.indexOf(to + 1);
      if (chunk.get(FIRST_TIME) < from) decoded.shift(decoded.indexOf(from), 0);
      if (isReversed) decoded.reverse();
      if (decoded.count > 0 && !visit(decoded)) return;
    }
  }

  /** The nearest retained sample before `time` that is not NaN. */
  before(time: number): Sample | null {
    return this.firstOf(this.retainedFrom, time - 1, true);
  }

  after(time: number): Sample | null {
    return this.firstOf(Math.max(this.retainedFrom, time + 1), this.lastTime, false);
  }

  countFrom(time: number): number {
    const first = this.chunkAt(time);
    let count = 0;
    for (let i = first; i < this.chunkCount; i++) count += this.chunk(i).word(COUNT);
    if (count === 0) return 0;
    decodeChunk(this.chunk(first), decoded, time);
    return count - decoded.indexOf(time);
  }

  get chunkBytes(): number {
    let bytes = this.fields.ownedBytes(DIRECTORY);
    for (let i = 0; i < this.chunkCount; i++) bytes += this.chunk(i).ownedBytes(DATA);
    return bytes;
  }

  /** A copy of the headers of all chunks, outside the arena. The view is at the first one. */
  copyHeaders(): Struct {
    const { doubles, at } = this.chunk(0);
    const headers = new Struct(this.arena);
    headers.doubles = doubles.slice(at, at + this.chunkCount * HEADER_LENGTH);
    headers.words = new Int32Array(headers.doubles.buffer);
    return headers;
  }

  /** Keeps the present data blocks unchanged until the returned function is called. */
  freezeChunks(): () => void {
    const frozen = this.copyHeaders();
    for (let i = 0; i < this.chunkCount; i++) this.chunk(i).setWord(CAPACITY, 0);
    return () => {
      // The chunks that still use a frozen block are in their old order.
      for (let i = 0; frozen.at < frozen.doubles.length; frozen.at += HEADER_LENGTH) {
        while (i < this.chunkCount && (this.chunk(i).word(CAPACITY) > 0 || this.chunk(i).word(DATA) === 0)) i++;
        if (i === this.chunkCount || this.chunk(i).word(DATA) !== frozen.word(DATA)) freeData(frozen);
        else this.chunk(i).setWord(CAPACITY, frozen.word(CAPACITY));
      }
    };
  }

  /** Fills this empty series. */
  copyChunks(original: Series): void {
    const count = original.chunkCount;
    if (count === 0) return;
    this.resizeDirectory(count);
    const { doubles, at } = original.chunk(0);
    const chunk = this.chunk(0);
    chunk.doubles.set(doubles.subarray(at, at + count * HEADER_LENGTH), chunk.at);
    for (let i = 0; i < count; i++, chunk.at += HEADER_LENGTH) {
      // The chunk borrows the original's block, as from a snapshot, and counts only once it has its own.
      chunk.setWord(CAPACITY, 0);
      if (chunk.word(BITS) === 0) chunk.setWord(DATA, 0);
      reserveBits(chunk, chunk.word(BITS));
      this.fields.setWord(CHUNK_COUNT, i + 1);
    }
  }

  /** The caller must fill the chunk. */
  insertChunk(i: number): Struct {
    const { fields, chunkCount } = this;
    if ((fields.word(FIRST_CHUNK) + chunkCount + 1) * HEADER_LENGTH * 8 > fields.ownedBytes(DIRECTORY))
      this.resizeDirectory(chunkCount + 1 + (chunkCount >> 3));
    const chunk = this.chunk(i);
    const { doubles, at } = chunk;
    doubles.copyWithin(at + HEADER_LENGTH, at, at + (chunkCount - i) * HEADER_LENGTH);
    doubles.fill(0, at, at + HEADER_LENGTH);
    clearChunk(chunk);
    chunk.setWord(SIZE, fields.word(CHUNK_SIZE));
    chunk.setWord(IS_PLAIN, fields.word(UNCOMPRESSED));
    fields.setWord(CHUNK_COUNT, chunkCount + 1);
    return chunk;
  }

  removeChunks(from: number, to: number): void {
    const { fields, chunkCount } = this;
    if (from === to && chunkCount > 0) return;
    for (let i = from; i < to; i++) freeData(this.chunk(i));
    const { doubles, at } = this.chunk(0);
    if (from === 0) fields.setWord(FIRST_CHUNK, fields.word(FIRST_CHUNK) + to);
    else doubles.copyWithin(at + from * HEADER_LENGTH, at + to * HEADER_LENGTH, at + chunkCount * HEADER_LENGTH);
    fields.setWord(CHUNK_COUNT, chunkCount - (to - from));
    if (this.chunkCount === 0) fields.own(DIRECTORY, 0);
  }

  private resizeDirectory(capacity: number): void {
    const { fields, chunkCount } = this;
    const fresh = new Struct(this.arena).allocate(capacity * HEADER_LENGTH);
    const { doubles, at } = this.chunk(0);
    fresh.doubles.set(doubles.subarray(at, at + chunkCount * HEADER_LENGTH), fresh.at);
    fields.own(DIRECTORY, fresh.block);
    fields.setWord(FIRST_CHUNK, 0);
  }

  /** The index of the first chunk that ends at or after `time`. */
  private chunkAt(time: number): number {
    const { doubles, at } = this.chunk(0);
    let low = 0;
    for (let high = this.chunkCount; low < high; ) {
      const middle = (low + high) >>> 1;
      if (doubles[at + middle * HEADER_LENGTH + LAST_TIME] < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private firstOf(from: number, to: number, isReversed: boolean): Sample | null {
    let sample: Sample | null = null;
    const visit = ({ numbers, count }: Samples): boolean => {
      for (let i = 0; i < 2 * count && sample === null; i += 2)
        if (!Number.isNaN(numbers[i + 1])) sample = [numbers[i], numbers[i + 1]];
      return sample === null;
    };
    this.scan(from, to, isReversed, visit, repeatsNaN);
    return sample;
  }
}
