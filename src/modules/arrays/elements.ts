/**
 * Encodes and decodes runs of elements (see array-type.ts). An element has three fields of a few bytes each, so a call
 * of `ModuleOutput` or `ModuleInput` per field would cost more than the work.
 *
 * HOT path (benchmark: arrays).
 */
import { viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import type { EncodedFields, ModuleOutput } from '../../keyspace/types/modules/module-type.js';
import { COMPRESS_ABOVE, LENGTH_32, LENGTH_64 } from '../../persistence/rdb-layout.js';
import type { Index } from './indexes.js';
import { BLOCK, FORM_SHIFT, HIGH, INTEGER, LOW, TAG_INTEGER, TAG_SHORT_STRING, TAG_STRING } from './layout.js';
import type { SparseArray } from './sparse-array.js';

const STEP_BYTES = 1 << 13;
/** An index, a tag, and the longest string that is never compressed, with its length. */
const MAX_ELEMENT_BYTES = 11 + COMPRESS_ABOVE;
/** The first byte of a length of 14 bits. A smaller byte is a length itself. */
const LENGTH_14 = 0x40;

function putIndex(view: DataView, at: number, high: number, low: number): number {
  if (high !== 0) {
    view.setUint8(at, LENGTH_64);
    view.setInt32(at + 1, high);
    view.setInt32(at + 5, low);
    return at + 9;
  }
  if (low >> 14 !== 0) {
    view.setUint8(at, LENGTH_32);
    view.setInt32(at + 1, low);
    return at + 5;
  }
  view.setUint16(at, low < LENGTH_14 ? low << 8 : (LENGTH_14 << 8) | low);
  return at + (low < LENGTH_14 ? 1 : 2);
}

export class ElementWriter {
  /** The number of elements that `write` wrote. */
  count = 0;
  private readonly u8 = new Uint8Array(STEP_BYTES + MAX_ELEMENT_BYTES);
  private readonly view = viewOf(this.u8);
  private end = 0;
  /** The value of `end` at which the step is over. */
  private limit = 0;

  constructor(private readonly arena: Arena) {}

  /** Writes one step of the elements between two indexes, inclusive. Returns false if it stopped at `array.visited`. */
  write(array: SparseArray, from: Index, to: Index, out: ModuleOutput): boolean {
    this.count = this.end = 0;
    this.limit = STEP_BYTES;
    array.scanPages(from, to, (first, count) => this.writeCells(array, first, count, out));
    if (this.end > 0) out.encoded(this.u8, this.view, this.end);
    return this.end < this.limit;
  }

  private writeCells(array: SparseArray, first: number, count: number, out: ModuleOutput): boolean {
    const { view } = this;
    const { blocks, cells, visitedPage: page } = array;
    const high = cells.words.get(page, HIGH);
    const low = cells.words.get(page, LOW);
    const block = cells.words.get(page, BLOCK);
    const isDense = blocks.isDense(page);
    const i32 = this.arena.i32[block >>> SEG_SHIFT];
    let { end } = this;
    let slot = first - block;
    for (const stop = slot + count; slot < stop && end < this.limit; slot++) {
      const at = ((block & SEG_MASK) + slot) << 1;
      const tag = i32[at + 1];
      if (tag === 0) continue;
      this.count++;
      end = putIndex(view, end, high, low | (isDense ? slot : blocks.offsetAt(page, slot)));
      if (tag >> FORM_SHIFT === INTEGER) {
        view.setUint8(end, TAG_INTEGER);
        view.setInt32(end + 1, i32[at], true);
        view.setInt32(end + 5, (tag << 8) >> 8, true);
        end += 9;
      } else end = this.putString(end, cells.read(block + slot), out);
    }
    array.visitedSlot = slot - 1;
    this.end = end;
    return end < this.limit;
  }

  private putString(at: number, value: Slice, out: ModuleOutput): number {
    const { u8 } = this;
    const { u8: source, off, len } = value;
    u8[at] = TAG_STRING;
    if (len > COMPRESS_ABOVE) {
      out.encoded(u8, this.view, at + 1);
      out.slice(value);
      this.limit -= at + len;
      return 0;
    }
    u8[at + 1] = len;
    for (let i = 0; i < len; i++) u8[at + 2 + i] = source[off + i];
    return at + 2 + len;
  }
}

export class ElementReader {
  private readonly text = new Slice();

  /**
   * Appends up to `most` elements with indexes above `previous`, and returns their number. Stops before an element that
   * is unusual, invalid or near the end of the input; the loader reads that one field by field.
   */
  read(input: EncodedFields, array: SparseArray, previous: number, most: number): number {
    const { u8, view } = input;
    const { text } = this;
    const stop = input.end - MAX_ELEMENT_BYTES - LENGTH_14;
    text.set(u8, view, 0, 0);
    let { p } = input;
    let count = 0;
    for (let last = previous; count < most && p < stop; count++) {
      const isShort = u8[p] >> 6 === 1;
      const index = isShort ? view.getUint16(p) & 0x3fff : view.getInt32(p + 1);
      if (index <= last || !(isShort || u8[p] === LENGTH_32)) break;
      const at = p + (isShort ? 3 : 6);
      const tag = u8[at - 1];
      if (tag === TAG_INTEGER) {
        const high = view.getInt32(at + 4, true);
        if (high >> 20 !== high >> 31) break;
        array.setCell(0, index, view.getInt32(at, true), (INTEGER << FORM_SHIFT) | (high & 0xff_ffff));
        p = at + 8;
      } else if ((tag === TAG_STRING || tag === TAG_SHORT_STRING) && u8[at] < LENGTH_14) {
        text.off = at + 1;
        text.len = u8[at];
        array.set(index, text);
        p = at + 1 + text.len;
      } else break;
      last = index;
    }
    text.text(''); // releases the input
    input.p = p;
    return count;
  }
}
