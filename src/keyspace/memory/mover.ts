/**
 * What a data structure needs to move its blocks for compaction (compaction/compactor.ts).
 *
 *   wants(old) ─▶ fresh = copy(old) ─▶ the owner updates every pointer ─▶ release(old)
 *
 * Only `copy` can fail, and nothing has changed by then. A `relocate` method that returns false has used up the budget.
 * Commands run before it is called again with the same Position.
 */
import type { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../entry.js';

/** Copying 2^8 bytes costs about as much as visiting one block. */
const BYTES_SHIFT = 8;

/**
 * Where the relocation of a large value continues. It holds no address, so it is safe whatever has happened to the
 * value. A walk that reaches its end leaves the position at the start.
 */
export class Position {
  /** The index of the current part, for `inTurn`. */
  private part = 0;
  /** The SCAN cursor of a hash table. */
  cursor = 0;
  /** The score and a copy of the bytes of the next block in an ordered index. */
  score = 0;
  key: Slice | null = null;
  /** The position within that block's own data, such as a group's consumers. */
  inner: Position | null = null;

  /** Runs the parts of a value in order, starting with the one that was interrupted. Returns true after the last. */
  inTurn(...parts: readonly (() => boolean)[]): boolean {
    for (; this.part < parts.length; this.part++) if (!parts[this.part]()) return false;
    this.part = 0;
    return true;
  }
}

export class Mover {
  /** The number of blocks that the current step may still visit. */
  budget = 0;
  /** The numbers of visited blocks that were moved, and that were left in place. */
  hits = 0;
  misses = 0;

  constructor(private readonly arena: Arena) {}

  get isSpent(): boolean {
    return this.budget <= 0;
  }

  /** Visits a block. Returns true if the caller must move it. */
  wants(block: number): boolean {
    this.budget--;
    if (!this.arena.shouldMove(block)) {
      this.misses++;
      return false;
    }
    this.hits++;
    this.budget -= this.arena.capacity(block) >> BYTES_SHIFT;
    return true;
  }

  copy(block: number): number {
    return this.arena.clone(block);
  }

  release(block: number): void {
    this.arena.freeMoved(block);
  }

  /** Visits a block that does not have to be readable while its pointers are updated. Returns its address. */
  move(block: number): number {
    if (block === 0 || !this.wants(block)) return block;
    const fresh = this.copy(block);
    this.release(block);
    return fresh;
  }

  /** Like `move`, and updates the pointer to the block in the 32-bit word number `word` of `holder`. */
  moveAt(holder: number, word: number): number {
    const w = this.arena.i32[holder >>> SEG_SHIFT];
    const i = ((holder & SEG_MASK) << 1) + word;
    return (w[i] = this.move(w[i]));
  }
}
