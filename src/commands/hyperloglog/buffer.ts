/**
 * A scratch buffer for modifying a HyperLogLog outside the keyspace. It is needed because adding an element can change
 * the size of the sparse encoding.
 *
 *   HYLL  encoding  0 0 0  cardinality, 8 bytes, little endian  registers
 *   0     4                8                                    16
 *
 * The most significant bit of the cached cardinality marks it as stale.
 *
 * HOT path (benchmark: PFADD).
 */
import { viewOf } from '../../base/bytes.js';
import { pack, PACKED_BYTES, raise, REGISTER_COUNT } from './registers.js';
import * as sparse from './sparse.js';

export const HEADER_BYTES = 16;
export const ENCODING_AT = 4;
export const CARDINALITY_AT = 8;
/** The offset of the byte that holds the stale bit. */
export const STALE_AT = 15;
export const STALE = 0x80;
export const DENSE = 0;
export const SPARSE = 1;
export const DENSE_BYTES = HEADER_BYTES + PACKED_BYTES;
/** The largest possible sparse encoding, which has a two-byte opcode for every register. */
const SPARSE_BYTES_MAX = HEADER_BYTES + 2 * REGISTER_COUNT;
/** The maximum number of bytes that one register update can add to a sparse encoding. */
const GROWTH = 3;
/** The maximum number of opcodes to scan after an update when looking for adjacent runs to merge. */
const MERGE_SCAN = 5;

/** Returned by `raise` if the sparse encoding is corrupt. */
export const CORRUPT = -1;

export class HllBuffer {
  readonly bytes = new Uint8Array(SPARSE_BYTES_MAX + GROWTH);
  readonly view = viewOf(this.bytes);
  length = 0;

  /** Resets the buffer to an empty HyperLogLog. */
  clear(): void {
    this.bytes.fill(0, 0, HEADER_BYTES);
    for (let i = 0; i < 4; i++) this.bytes[i] = 'HYLL'.charCodeAt(i);
    this.bytes[ENCODING_AT] = SPARSE;
    this.length = sparse.writeRun(this.bytes, HEADER_BYTES, 0, REGISTER_COUNT);
  }

  /** Returns true if a value of `n` bytes fits in the buffer. A longer value cannot be a valid HyperLogLog. */
  fits(n: number): boolean {
    return n <= SPARSE_BYTES_MAX;
  }

  /**
   * Sets a register to `rank` if its current value is lower. Returns 1 if the register changed, 0 if it did not, or
   * CORRUPT. Converts to the dense encoding if the sparse encoding would exceed `max` bytes.
   */
  raise(index: number, rank: number, max: number): number {
    const { bytes } = this;
    if (bytes[ENCODING_AT] === DENSE) return raise(bytes, HEADER_BYTES, index, rank);
    if (rank > sparse.SPARSE_RANK_MAX) return this.raiseDense(index, rank);
    if (!sparse.findRun(bytes, HEADER_BYTES, this.length, index)) return CORRUPT;
    const { at, before, first } = sparse.found;
    const next = sparse.readRun(bytes, at, this.length);
    const { rank: old, length } = sparse.run;
    if (old >= rank) return 0;
    const left = index - first;
    const right = length - left - 1;
    const growth = sparse.runBytes(old, left) + 1 + sparse.runBytes(old, right) - (next - at);
    if (growth > 0 && this.length + growth > Math.min(max, SPARSE_BYTES_MAX)) return this.raiseDense(index, rank);
    if (growth !== 0) bytes.copyWithin(next + growth, next, this.length);
    this.length += growth;
    let p = sparse.writeRun(bytes, at, old, left);
    p = sparse.writeRun(bytes, p, rank, 1);
    sparse.writeRun(bytes, p, old, right);
    this.mergeRuns(before);
    bytes[STALE_AT] |= STALE;
    return 1;
  }

  /** Merges adjacent VAL opcodes of equal rank, starting at `from`. */
  private mergeRuns(from: number): void {
    const { bytes } = this;
    let p = from;
    for (let left = MERGE_SCAN; left > 0 && p < this.length; left--) {
      const next = sparse.readRun(bytes, p, this.length);
      const { rank, length } = sparse.run;
      if (rank !== 0 && next < this.length && sparse.isVal(bytes[next])) {
        sparse.readRun(bytes, next, this.length);
        const both = length + sparse.run.length;
        if (rank === sparse.run.rank && both <= sparse.VAL_LENGTH_MAX) {
          sparse.writeRun(bytes, next, rank, both);
          bytes.copyWithin(p, next, this.length--);
          continue; // the merged opcode may merge with the next one too
        }
      }
      p = next;
    }
  }

  private raiseDense(index: number, rank: number): number {
    return this.makeDense() ? raise(this.bytes, HEADER_BYTES, index, rank) : CORRUPT;
  }

  /** Converts to the dense encoding. Returns false and changes nothing if the sparse encoding is corrupt. */
  makeDense(): boolean {
    if (this.bytes[ENCODING_AT] === DENSE) return true;
    const registers = new Uint8Array(REGISTER_COUNT);
    if (!sparse.raiseToRuns(registers, this.bytes, HEADER_BYTES, this.length)) return false;
    pack(registers, this.bytes, HEADER_BYTES);
    this.markDense();
    return true;
  }

  /** Updates the header and the length after dense registers have been written. */
  markDense(): void {
    this.bytes[ENCODING_AT] = DENSE;
    this.length = DENSE_BYTES;
  }
}
