/**
 * A list of elements copied out of the keyspace, to be sorted (SORT, GEOSEARCH) or written later (XAUTOCLAIM).
 *
 *   bytes    │ first │ second │ third │ free │      one shared buffer: a Buffer each would cost more than the sort
 *   offsets  0       5        11      16
 *
 * Unlike the slices of a cursor, the copies stay valid when the command writes to the keyspace. They end with their
 * workspace.
 *
 * HOT path (benchmark: official). Variables: `i` and `k` are indexes of copied elements.
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import { parseWeight, type WeightSyntax } from '../../base/numbers.js';
import type { Slice } from '../../base/slice.js';
import type { Workspace } from '../scratch.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { ElementSink } from './common.js';

/** Estimates that size the initial buffers. The byte buffer starts with at most MAX_INITIAL_BYTES. */
const TYPICAL_BYTES = 12;
const TYPICAL_COUNT = 15;
const MAX_INITIAL_BYTES = 1 << 20;
const MAX_UINT32 = 2 ** 32 - 1;

export class Copies implements ElementSink {
  count = 0;
  private bytes: Uint8Array;
  private view: DataView;
  /**
   * Integers as long as they fit. A number from a Float64Array is a double to V8, and one such offset would turn the
   * offset fields of the reply writer and of every slice into doubles, which slows all later commands.
   */
  private offsets: Uint32Array | Float64Array;

  constructor(
    private readonly workspace: Workspace,
    expected = TYPICAL_COUNT,
  ) {
    this.bytes = workspace.take(Uint8Array, Math.min(expected * TYPICAL_BYTES, MAX_INITIAL_BYTES));
    this.view = viewOf(this.bytes);
    this.offsets = workspace.take(Uint32Array, expected + 1);
    this.offsets[0] = 0;
  }

  add({ u8, view, off, len }: Slice): void {
    this.bulk(u8, view, off, len);
  }

  bulk(u8: Uint8Array, view: DataView, off: number, len: number): void {
    const at = this.offsets[this.count];
    if (at + len > this.bytes.length) this.growBytes(at, len);
    if (this.count + 1 === this.offsets.length) this.resizeOffsets(this.offsets.length * 2);
    copyBytes(this.bytes, this.view, at, u8, view, off, len);
    this.offsets[++this.count] = at + len;
  }

  private growBytes(used: number, more: number): void {
    const longer = this.workspace.take(Uint8Array, used * 2 + more);
    longer.set(this.bytes.subarray(0, used));
    this.bytes = longer;
    this.view = viewOf(longer);
    if (longer.length > MAX_UINT32) this.resizeOffsets(this.offsets.length);
  }

  private resizeOffsets(length: number): void {
    const { bytes, workspace } = this;
    const longer =
      bytes.length > MAX_UINT32 ? workspace.take(Float64Array, length) : workspace.take(Uint32Array, length);
    longer.set(this.offsets);
    this.offsets = longer;
  }

  read(i: number, into: Slice): Slice {
    const at = this.offsets[i];
    return into.set(this.bytes, this.view, at, this.offsets[i + 1] - at);
  }

  write(i: number, reply: ReplyWriter): void {
    const at = this.offsets[i];
    reply.bulk(this.bytes, this.view, at, this.offsets[i + 1] - at);
  }

  /** Writes all elements as an array reply. */
  writeAll(reply: ReplyWriter): void {
    reply.arrayHeader(this.count);
    for (let i = 0; i < this.count; i++) this.write(i, reply);
  }

  number(i: number, syntax: WeightSyntax): number {
    const at = this.offsets[i];
    return parseWeight(this.bytes, at, this.offsets[i + 1] - at, syntax);
  }

  compare(i: number, k: number): number {
    const { offsets, bytes } = this;
    let a = offsets[i];
    let b = offsets[k];
    const aEnd = offsets[i + 1];
    const bEnd = offsets[k + 1];
    while (a < aEnd && b < bEnd && bytes[a] === bytes[b]) {
      a++;
      b++;
    }
    return a < aEnd && b < bEnd ? bytes[a] - bytes[b] : aEnd - a - (bEnd - b);
  }
}
