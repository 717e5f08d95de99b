/**
 * A list of elements copied out of the keyspace, to be sorted (SORT, GEOSEARCH) or written later (HSCAN).
 *
 *   bytes    │ first │ second │ third │ free │      one shared buffer: a Buffer each would cost more than the sort
 *   offsets  0       5        11      16
 *
 * Unlike the slices of a cursor, the copies stay valid when the command writes to the keyspace.
 *
 * HOT. `i` and `k` are indexes of copies. bench: SORT_1000, GEOSEARCH_100
 */
import { copyBytes, tryBuffer, viewOf } from '../../base/bytes.js';
import { parseWeight } from '../../base/numbers.js';
import type { Slice } from '../../base/slice.js';
import { NO_MEMORY, OutOfMemoryError } from '../memory/segment-pool.js';
import { allocate } from '../scratch.js';
import type { ReplyWriter } from '../../resp/writer.js';

/** Initial estimates: the bytes per element, the number of elements, and a cap on the first buffer. */
const USUAL_BYTES = 12;
const USUAL_COUNT = 7;
const FIRST_BYTES = 1 << 20;

/** Allocates a working buffer for a command. Throws `OutOfMemoryError` on failure. */
export function roomFor(bytes: number): Buffer {
  const room = tryBuffer(bytes);
  if (room === null) throw new OutOfMemoryError(NO_MEMORY);
  return room;
}

export class Copies {
  count = 0;
  private bytes: Buffer;
  private view: DataView;
  private begins: Float64Array;

  constructor(expected = USUAL_COUNT) {
    this.bytes = Buffer.allocUnsafe(Math.min(expected * USUAL_BYTES, FIRST_BYTES));
    this.view = viewOf(this.bytes);
    this.begins = allocate(Float64Array, expected + 1);
  }

  add({ u8, view, off, len }: Slice): void {
    const at = this.begins[this.count];
    if (at + len > this.bytes.length) this.growBytes(at, len);
    if (this.count + 1 === this.begins.length) this.growBegins();
    copyBytes(this.bytes, this.view, at, u8, view, off, len);
    this.begins[++this.count] = at + len;
  }

  private growBytes(used: number, more: number): void {
    const longer = roomFor(used * 2 + more);
    longer.set(this.bytes.subarray(0, used));
    this.bytes = longer;
    this.view = viewOf(longer);
  }

  private growBegins(): void {
    const longer = new Float64Array(roomFor(this.begins.byteLength * 2).buffer);
    longer.set(this.begins);
    this.begins = longer;
  }

  read(i: number, into: Slice): Slice {
    const at = this.begins[i];
    return into.set(this.bytes, this.view, at, this.begins[i + 1] - at);
  }

  write(i: number, reply: ReplyWriter): void {
    const at = this.begins[i];
    reply.bulk(this.bytes, this.view, at, this.begins[i + 1] - at);
  }

  /** Writes all copies as an array reply. */
  writeAll(reply: ReplyWriter): void {
    reply.arrayHeader(this.count);
    for (let i = 0; i < this.count; i++) this.write(i, reply);
  }

  number(i: number): number {
    const at = this.begins[i];
    return parseWeight(this.bytes, at, this.begins[i + 1] - at);
  }

  compare(i: number, k: number): number {
    const { begins, bytes } = this;
    let a = begins[i];
    let b = begins[k];
    const [aEnd, bEnd] = [begins[i + 1], begins[k + 1]];
    while (a < aEnd && b < bEnd && bytes[a] === bytes[b]) {
      a++;
      b++;
    }
    return a < aEnd && b < bEnd ? bytes[a] - bytes[b] : aEnd - a - (bEnd - b);
  }
}
