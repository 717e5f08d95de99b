/**
 * The storage that the probabilistic types share: a head with numeric fields, and a list of data blocks.
 *
 *   record   │ type │ head │ block count │ - │ bytes owned f64 │
 *   head     │ fields f64 … │ block 0: address, length, fields f64 … │ block 1 … │
 *
 * A Bloom or cuckoo filter has one block per sub-filter. The other types have a fixed number of blocks.
 *
 * HOT path (benchmark: BF.ADD). Variables: `r` is the address of the record, and `b` is the index of a block.
 */
import type { Arena } from '../../../keyspace/arena.js';
import { NONE, SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import type {
  ModuleInput,
  ModuleLoader,
  ModuleOutput,
  ModuleType,
} from '../../../keyspace/types/modules/module-type.js';

/** The limit for one block, and for all blocks that one command allocates. */
export const MAX_BLOCK_BYTES = 2 ** 30;

/** Indexes of 32-bit words in the record. */
const HEAD = 1;
const BLOCK_COUNT = 2;
/** The index of a double in the record. */
const OWNED_BYTES = 2;
/** The first two fields of every block. A type's own block fields start at BLOCK_FIELDS. */
export const ADDRESS = 0;
const LENGTH = 1;
export const BLOCK_FIELDS = 2;

export abstract class Sketches implements ModuleType {
  /** `blockFields` includes the two fields that every block has. */
  protected constructor(
    protected readonly arena: Arena,
    private readonly headFields: number,
    private readonly blockFields: number,
  ) {}

  abstract save(r: number, out: ModuleOutput): void;
  abstract load(r: number, input: ModuleInput): ModuleLoader;

  /** Returns true if blocks with this total size are within the limit and can be allocated. */
  canAllocate(bytes: number): boolean {
    return this.isWithinLimit(bytes) && this.arena.canAllocate(bytes);
  }

  protected isWithinLimit(bytes: number): boolean {
    return bytes <= MAX_BLOCK_BYTES;
  }

  get(r: number, field: number): number {
    const head = this.word(r, HEAD);
    return this.arena.f64[head >>> SEG_SHIFT][(head & SEG_MASK) + field];
  }

  protected set(r: number, field: number, value: number): void {
    const head = this.word(r, HEAD);
    this.arena.f64[head >>> SEG_SHIFT][(head & SEG_MASK) + field] = value;
  }

  /** The field stops at the largest exact integer, which is also the most that the loaders accept. */
  protected increase(r: number, field: number, by: number): void {
    this.set(r, field, Math.min(this.get(r, field) + by, Number.MAX_SAFE_INTEGER));
  }

  /** For reading several fields of a block at once: the array that holds the head, and the block's index in it. */
  protected fieldsOf(r: number): Float64Array {
    return this.arena.f64[this.word(r, HEAD) >>> SEG_SHIFT];
  }

  protected indexOfBlock(r: number, b: number): number {
    return (this.word(r, HEAD) & SEG_MASK) + this.headFields + b * this.blockFields;
  }

  blockCount(r: number): number {
    return this.word(r, BLOCK_COUNT);
  }

  getOfBlock(r: number, b: number, field: number): number {
    return this.get(r, this.headFields + b * this.blockFields + field);
  }

  protected setOfBlock(r: number, b: number, field: number, value: number): void {
    this.set(r, this.headFields + b * this.blockFields + field, value);
  }

  protected address(r: number, b: number): number {
    return this.getOfBlock(r, b, ADDRESS) | 0;
  }

  blockLength(r: number, b: number): number {
    return this.getOfBlock(r, b, LENGTH);
  }

  /** Returns a view of a block, which is valid until the block is freed. Allocates an object. */
  bytes(r: number, b: number): Uint8Array {
    const address = this.address(r, b);
    const from = (address & SEG_MASK) * 8;
    return this.arena.u8[address >>> SEG_SHIFT].subarray(from, from + this.blockLength(r, b));
  }

  /** Allocates the head with the given fields, and room for one block. */
  protected createHead(r: number, fields: readonly number[]): void {
    this.setWord(r, HEAD, this.allocate(r, (this.headFields + this.blockFields) * 8));
    for (let field = 0; field < this.headFields; field++) this.set(r, field, fields[field]);
  }

  /** Appends a zeroed block and returns its index. */
  protected addBlock(r: number, length: number): number {
    const b = this.blockCount(r);
    const used = (this.headFields + b * this.blockFields) * 8;
    const head = this.word(r, HEAD);
    if (used + this.blockFields * 8 > this.arena.capacity(head))
      this.setWord(r, HEAD, this.reallocate(r, head, used + Math.max(1, b) * this.blockFields * 8, used));
    this.setOfBlock(r, b, ADDRESS, this.allocate(r, length));
    this.setOfBlock(r, b, LENGTH, length);
    this.setWord(r, BLOCK_COUNT, b + 1);
    this.bytes(r, b).fill(0);
    return b;
  }

  /** Appends a block with the bytes of the string field that was read last. */
  protected loadBlock(r: number, { bytes }: ModuleInput): number {
    this.arena.claim(bytes.len);
    const b = this.addBlock(r, bytes.len);
    this.bytes(r, b).set(bytes.u8.subarray(bytes.off, bytes.off + bytes.len));
    return b;
  }

  /** Makes a block longer. The new bytes are not initialized. */
  protected growBlock(r: number, b: number, length: number): void {
    this.arena.claim(length);
    this.setOfBlock(r, b, ADDRESS, this.reallocate(r, this.address(r, b), length, this.blockLength(r, b)));
    this.setOfBlock(r, b, LENGTH, length);
  }

  protected removeLastBlock(r: number): void {
    const b = this.blockCount(r) - 1;
    this.release(r, this.address(r, b));
    this.setWord(r, BLOCK_COUNT, b);
  }

  protected allocate(r: number, bytes: number): number {
    const address = this.arena.alloc(Math.max(1, bytes));
    this.own(r, this.arena.capacity(address));
    return address;
  }

  protected release(r: number, address: number): void {
    this.own(r, -this.arena.capacity(address));
    this.arena.free(address);
  }

  private reallocate(r: number, address: number, bytes: number, keep: number): number {
    const before = this.arena.capacity(address);
    const moved = this.arena.realloc(address, bytes, keep);
    this.own(r, this.arena.capacity(moved) - before);
    return moved;
  }

  private own(r: number, bytes: number): void {
    this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + OWNED_BYTES] += bytes;
  }

  memory(r: number): number {
    return this.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + OWNED_BYTES];
  }

  freeEffort(r: number): number {
    return 1 + this.blockCount(r);
  }

  freeSome(r: number, budget: number): boolean {
    for (let left = budget; left > 0 && this.blockCount(r) > 0; left--) this.removeLastBlock(r);
    if (this.blockCount(r) > 0) return false;
    if (this.word(r, HEAD) !== NONE) this.release(r, this.word(r, HEAD));
    this.setWord(r, HEAD, NONE);
    return true;
  }

  private word(r: number, index: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + index];
  }

  private setWord(r: number, index: number, value: number): void {
    this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + index] = value;
  }
}
