/** A movable view of a structure in the arena. HOT path (benchmark: timeseries). */
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';

const NO_DOUBLES = new Float64Array(0);
const NO_WORDS = new Int32Array(0);

/** Fields are numbered from the start of the structure: doubles in units of 8 bytes, and words in units of 4. */
export class Struct {
  doubles: Float64Array = NO_DOUBLES;
  words: Int32Array = NO_WORDS;
  block = 0;
  /** The index of the first field in `doubles`. */
  at = 0;

  constructor(readonly arena: Arena) {}

  /** `offset` is in units of 8 bytes. */
  moveTo(block: number, offset = 0): this {
    const doubles = this.arena.f64[block >>> SEG_SHIFT];
    // Storing the same references again would cost two write barriers.
    if (doubles !== this.doubles) {
      this.doubles = doubles;
      this.words = this.arena.i32[block >>> SEG_SHIFT];
    }
    this.block = block;
    this.at = (block & SEG_MASK) + offset;
    return this;
  }

  /** Moves to a new, zeroed block of `length` doubles. */
  allocate(length: number): this {
    this.moveTo(this.arena.alloc(length * 8));
    this.doubles.fill(0, this.at, this.at + length);
    return this;
  }

  get(field: number): number {
    return this.doubles[this.at + field];
  }

  set(field: number, value: number): void {
    this.doubles[this.at + field] = value;
  }

  word(field: number): number {
    return this.words[2 * this.at + field];
  }

  setWord(field: number, value: number): void {
    this.words[2 * this.at + field] = value;
  }

  /** Stores the address of a block, or 0, and frees the block that the field held. */
  own(field: number, block: number): void {
    if (this.word(field) !== 0) this.arena.free(this.word(field));
    this.setWord(field, block);
  }

  ownedBytes(field: number): number {
    return this.word(field) === 0 ? 0 : this.arena.capacity(this.word(field));
  }
}
