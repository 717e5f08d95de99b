/**
 * The replication backlog: the most recent bytes of the replication stream. All replicas share it, and each reads at
 * its own offset.
 *
 *   blocks   [ d e f g ][ h i j k ][ l m . . ]
 *              ▲ first      ▲ a replica    ▲ end
 *
 * Blocks are append-only, so the result of `read` can be written to a socket without a copy. Whole blocks are dropped
 * from the front as long as `limit` bytes remain and no replica still needs them. Lagging replicas therefore share
 * these blocks instead of each having an output buffer. A dropped block is reused unless a socket may still reference
 * it.
 *
 * Offsets are 0-based: the byte at offset p has p bytes of the stream before it.
 *
 * HOT path: `append` and `read` (benchmark: SET with one replica).
 */
import { copyBytes, viewOf } from '../base/bytes.js';
import { BufferPool } from '../resp/buffer-pool.js';

interface Block {
  readonly from: number;
  readonly bytes: Buffer;
  readonly view: DataView;
  used: number;
  isPinned: boolean;
}

/**
 * Bounds on the block size. The minimum is the same as in Redis. Within these bounds, a block is 1/16 of the backlog
 * limit, so the backlog exceeds its limit by less than 7%.
 */
const MIN_BLOCK_BYTES = 16 * 1024;
const MAX_BLOCK_BYTES = 1024 * 1024;
const BLOCKS = 16;
/** Approximate overhead of a block, for mem_total_replication_buffers in INFO. */
const BLOCK_OVERHEAD = 96;

const EMPTY = Buffer.alloc(0);

export class Backlog {
  private blocks: Block[] = [];
  private allocatedBytes = 0;
  private firstOffset: number;
  private endOffset: number;

  /** `start` is the current replication offset. */
  constructor(
    public limit: number,
    start: number,
    private readonly pool = new BufferPool(),
  ) {
    this.firstOffset = this.endOffset = start;
  }

  /** Offset of the oldest byte in the backlog. */
  get first(): number {
    return this.firstOffset;
  }

  /** Offset of the next byte to be appended. */
  get end(): number {
    return this.endOffset;
  }

  get length(): number {
    return this.endOffset - this.firstOffset;
  }

  /** Allocated memory, including the unused part of the last block. */
  get bytes(): number {
    return this.allocatedBytes + this.blocks.length * BLOCK_OVERHEAD;
  }

  append(bytes: Uint8Array, from: number, to: number, view = viewOf(bytes)): void {
    this.endOffset += to - from;
    let at = from;
    while (at < to) {
      let last = this.blocks[this.blocks.length - 1];
      if (last === undefined || last.used === last.bytes.length) last = this.grow(this.endOffset - (to - at));
      const part = Math.min(to - at, last.bytes.length - last.used);
      copyBytes(last.bytes, last.view, last.used, bytes, view, at, part);
      last.used += part;
      at += part;
    }
  }

  private get blockBytes(): number {
    return Math.min(Math.max(MIN_BLOCK_BYTES, Math.floor(this.limit / BLOCKS)), MAX_BLOCK_BYTES);
  }

  private grow(offset: number): Block {
    const size = this.blockBytes;
    const bytes = this.pool.take(size);
    const block = { from: offset, bytes, view: viewOf(bytes), used: 0, isPinned: false };
    this.allocatedBytes += size;
    this.blocks.push(block);
    return block;
  }

  /**
   * Returns the bytes from `offset` to the end of the block that contains it, without copying. Returns an empty buffer
   * if `offset` is the end of the stream.
   */
  read(offset: number): Buffer {
    if (offset < this.firstOffset || offset > this.endOffset)
      throw new Error(`offset ${offset} is outside the backlog`);
    const block = this.blocks[this.indexOf(offset)];
    return block === undefined ? EMPTY : block.bytes.subarray(offset - block.from, block.used);
  }

  /** Prevents the blocks with bytes from `offset` onwards from ever being reused. */
  pin(offset: number): void {
    for (const block of this.blocks) block.isPinned ||= block.from + block.used > offset;
  }

  /** Finds the last block that starts at or before `offset`. This is almost always the newest block. */
  private indexOf(offset: number): number {
    const { blocks } = this;
    let low = 0;
    let high = blocks.length - 1;
    if (high < 0 || offset >= blocks[high].from) return high;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (blocks[middle].from <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** False if `trim` would drop nothing, whatever the replicas still need. */
  get hasExcess(): boolean {
    const oldest = this.blocks[0];
    if (oldest === undefined) return false;
    return this.endOffset - oldest.from - oldest.used >= this.limit || oldest.used > this.blockBytes;
  }

  /**
   * Drops the oldest blocks that exceed the size limit. Bytes from offset `needed` onwards are kept, because a replica
   * has yet to read them. The write queue of a socket may reference the bytes from offset `queued` onwards.
   */
  trim(needed: number, queued = needed): void {
    let count = 0;
    for (; count < this.blocks.length; count++) {
      const block = this.blocks[count];
      const next = block.from + block.used;
      if (next > needed || this.endOffset - next < this.limit) break;
      this.firstOffset = next;
      this.allocatedBytes -= block.bytes.length;
      if (!block.isPinned && next <= queued) this.pool.release(block.bytes);
    }
    if (count > 0) this.blocks.splice(0, count);
    // A block from before the limit was lowered can hold many times the new limit.
    if (this.blocks.length > 0 && this.blocks[0].used > this.blockBytes)
      this.firstOffset = Math.max(this.firstOffset, Math.min(needed, this.endOffset - this.limit));
  }
}
