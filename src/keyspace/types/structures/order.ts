/**
 * An index of arena blocks sorted by (score, bytes). It holds stream nodes, groups, consumers or pending entries.
 *
 *   index, 16 bytes in its owner   │ array or root │ height │ count │ (free) │      height 0: an array
 *
 *   up to 64   │ address │ address │ address │ … sorted, 4 bytes each             most groups and consumers have few
 *   more       the B+-tree of sorted sets (score-tree.ts), until only 16 remain
 *
 * Each block has the layout of a sorted set member (entry.ts). No two blocks in an index may compare equal.
 *
 * HOT. `o` is the address of an index and `m` that of a block in it. bench: XADD, XREADGROUP
 */
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import { type ScoreTree, TreeCursor } from './score-tree.js';
import { CHILD, COUNT, INNER_SCORES, KEYS, LEAF_SCORES, TreeNodes } from './tree-nodes.js';

const O_BLOCK = 0;
const O_HEIGHT = 1;
const O_COUNT = 2;
/** ScoreTree expects its root this many 8-byte units after the record address that it is given. */
const TREE = 2;

/** The sizes at which an array becomes a tree and a tree becomes an array. The gap prevents repeated conversions. */
const FEW = 64;
const FEW_AGAIN = 16;

/** A position in an index: in a leaf of its tree, or in its array. */
export class OrderCursor extends TreeCursor {
  o = 0;
}

export class Order {
  private readonly nodes: TreeNodes;
  private readonly walk = new OrderCursor();

  constructor(
    private readonly arena: Arena,
    private readonly tree: ScoreTree,
  ) {
    this.nodes = new TreeNodes(arena);
  }

  private word(o: number, at: number): number {
    return this.arena.i32[o >>> SEG_SHIFT][((o & SEG_MASK) << 1) + at];
  }

  count(o: number): number {
    return this.arena.i32[o >>> SEG_SHIFT][((o & SEG_MASK) << 1) + O_COUNT];
  }

  private setBlock(o: number, block: number): void {
    this.arena.i32[o >>> SEG_SHIFT][((o & SEG_MASK) << 1) + O_BLOCK] = block;
  }

  private tally(o: number, by: number): number {
    return (this.arena.i32[o >>> SEG_SHIFT][((o & SEG_MASK) << 1) + O_COUNT] += by);
  }

  score(m: number): number {
    return this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + 2];
  }

  // ---- searching -------------------------------------------------------------

  /** Compares a block with (score, bytes). The result is negative, zero or positive. */
  private compare(m: number, score: number, bytes: Slice): number {
    const x = this.score(m);
    return x !== score ? x - score : this.nodes.compareMember(m, bytes);
  }

  /** The first position in the array whose block is >= (score, bytes). */
  private placeOf(o: number, score: number, bytes: Slice): number {
    const block = this.word(o, O_BLOCK);
    let high = this.count(o);
    // Most inserts are at the end, and most lookups are for the first block.
    if (high === 0 || this.compare(this.word(block, high - 1), score, bytes) < 0) return high;
    if (this.compare(this.word(block, 0), score, bytes) >= 0) return 0;
    let low = 1;
    while (low < high) {
      const mid = (low + high) >>> 1;
      if (this.compare(this.word(block, mid), score, bytes) < 0) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  /** Positions a cursor at the first block that is >= (score, bytes). Returns that block, or 0 if there is none. */
  seek(o: number, score: number, bytes: Slice, cursor: OrderCursor): number {
    cursor.o = o;
    cursor.leaf = 0;
    if (this.word(o, O_HEIGHT) > 0) return this.seekTree(o, score, bytes, cursor);
    cursor.at = this.placeOf(o, score, bytes);
    return this.listed(o, cursor.at);
  }

  private seekTree(o: number, score: number, bytes: Slice, cursor: OrderCursor): number {
    const { nodes } = this;
    let node = this.word(o, O_BLOCK);
    for (let height = this.word(o, O_HEIGHT); height > 1; height--) {
      // Find the last child that starts at or before the key. The first child's first member is not stored.
      let low = 1;
      for (let high = nodes.word(node, COUNT); low < high; ) {
        const mid = (low + high) >>> 1;
        const x = nodes.score(node, INNER_SCORES, mid);
        if (x < score || (x === score && nodes.compareMember(nodes.word(node, KEYS + mid), bytes) <= 0)) low = mid + 1;
        else high = mid;
      }
      node = nodes.word(node, CHILD + low - 1);
    }
    let low = 0;
    for (let high = nodes.word(node, COUNT); low < high; ) {
      const mid = (low + high) >>> 1;
      const x = nodes.score(node, LEAF_SCORES, mid);
      if (x < score || (x === score && nodes.compareMember(nodes.word(node, KEYS + mid), bytes) < 0)) low = mid + 1;
      else high = mid;
    }
    cursor.leaf = node;
    cursor.at = low - 1;
    return this.tree.next(cursor);
  }

  /** The block with exactly this score and these bytes, or 0. */
  find(o: number, score: number, bytes: Slice): number {
    const m = this.seek(o, score, bytes, this.walk);
    return m !== 0 && this.compare(m, score, bytes) === 0 ? m : 0;
  }

  // ---- iteration -----------------------------------------------------------

  private listed(o: number, place: number): number {
    return place >= 0 && place < this.count(o) ? this.word(this.word(o, O_BLOCK), place) : 0;
  }

  private seekPlace(o: number, place: number, cursor: OrderCursor): number {
    cursor.o = o;
    cursor.leaf = 0;
    if (this.word(o, O_HEIGHT) > 0) return this.tree.seek(o - TREE, place, cursor);
    cursor.at = place;
    return this.listed(o, place);
  }

  first(o: number, cursor: OrderCursor): number {
    return this.seekPlace(o, 0, cursor);
  }

  last(o: number, cursor: OrderCursor): number {
    return this.seekPlace(o, this.count(o) - 1, cursor);
  }

  /** Advances to the next block. Like `previous`, it returns 0 at the end, and the cursor is then invalid. */
  next(cursor: OrderCursor): number {
    if (cursor.leaf !== 0) return this.tree.next(cursor);
    return this.word(cursor.o, O_HEIGHT) > 0 ? 0 : this.listed(cursor.o, ++cursor.at);
  }

  previous(cursor: OrderCursor): number {
    if (cursor.leaf !== 0) return this.tree.previous(cursor);
    return this.word(cursor.o, O_HEIGHT) > 0 ? 0 : this.listed(cursor.o, --cursor.at);
  }

  // ---- modification ----------------------------------------------------------

  /** Inserts a block. `bytes` must be the block's own key bytes. */
  insert(o: number, m: number, bytes: Slice): void {
    const { arena } = this;
    const n = this.count(o);
    if (n === FEW && this.word(o, O_HEIGHT) === 0) this.plant(o);
    if (this.word(o, O_HEIGHT) > 0) this.tree.insert(o - TREE, m, this.score(m));
    else {
      const place = this.placeOf(o, this.score(m), bytes);
      let block = this.word(o, O_BLOCK);
      if (block === 0) this.setBlock(o, (block = arena.alloc(8)));
      else if (arena.capacity(block) < (n + 1) * 4) this.setBlock(o, (block = arena.realloc(block, n * 8, n * 4)));
      const w = arena.i32[block >>> SEG_SHIFT];
      const i = (block & SEG_MASK) << 1;
      for (let k = i + n; k > i + place; k--) w[k] = w[k - 1];
      w[i + place] = m;
    }
    this.tally(o, 1);
  }

  /** Removes a block from the index without freeing it. */
  remove(o: number, m: number): void {
    if (this.word(o, O_HEIGHT) > 0) {
      this.tree.remove(o - TREE, m);
      if (this.tally(o, -1) === FEW_AGAIN) this.fell(o);
      return;
    }
    const block = this.word(o, O_BLOCK);
    const w = this.arena.i32[block >>> SEG_SHIFT];
    let i = (block & SEG_MASK) << 1;
    const n = this.tally(o, -1);
    const last = i + n;
    while (w[i] !== m) i++; // scanning a few addresses is faster than comparing their keys
    for (; i < last; i++) w[i] = w[i + 1];
    if (n > 0) return;
    this.arena.free(block);
    this.setBlock(o, 0);
  }

  /** Removes the first `n` blocks from the index without freeing them. */
  removeFirst(o: number, n: number): void {
    const left = this.tally(o, -n);
    if (this.word(o, O_HEIGHT) > 0) {
      this.tree.removeFirst(o - TREE, n);
      if (left > 0 && left <= FEW_AGAIN) this.fell(o);
      return;
    }
    const block = this.word(o, O_BLOCK);
    const i = (block & SEG_MASK) << 1;
    this.arena.i32[block >>> SEG_SHIFT].copyWithin(i, i + n, i + n + left);
    if (left > 0) return;
    this.arena.free(block);
    this.setBlock(o, 0);
  }

  /** Converts the array to a tree. */
  private plant(o: number): void {
    const block = this.word(o, O_BLOCK);
    this.setBlock(o, 0);
    for (let i = 0; i < FEW; i++) {
      const m = this.word(block, i);
      this.tree.insert(o - TREE, m, this.score(m));
    }
    this.arena.free(block);
  }

  /** Converts the tree back to an array. */
  private fell(o: number): void {
    const { arena, walk } = this;
    const block = arena.alloc(FEW_AGAIN * 4);
    let i = (block & SEG_MASK) << 1;
    for (let m = this.first(o, walk); m !== 0; m = this.tree.next(walk)) arena.i32[block >>> SEG_SHIFT][i++] = m;
    this.tree.clearSome(o - TREE, Number.MAX_SAFE_INTEGER);
    this.setBlock(o, block);
  }

  // ---- freeing and measuring ---------------------------------------------------

  /**
   * Frees up to `budget` blocks of the index's own memory, and returns true when done. The index is unusable
   * afterwards.
   */
  clearSome(o: number, budget: number): boolean {
    const block = this.word(o, O_BLOCK);
    if (block === 0) return true;
    if (this.word(o, O_HEIGHT) !== 0) return this.tree.clearSome(o - TREE, budget);
    this.arena.free(block);
    this.setBlock(o, 0);
    return true;
  }

  /** Frees about `budget` of the indexed blocks, starting with the first. Returns the number freed. */
  freeSome(o: number, budget: number): number {
    const { arena, nodes, tree } = this;
    const before = this.count(o);
    if (before === 0) return 0;
    if (this.word(o, O_HEIGHT) === 0) {
      for (let i = 0; i < before; i++) arena.free(this.listed(o, i));
      this.clearSome(o, 1);
      this.tally(o, -before);
      return before;
    }
    tree.clearSome(o - TREE, 0); // frees the inner nodes, leaving the linked leaves
    for (let leaf = this.word(o, O_BLOCK); leaf !== 0 && budget > 0; leaf = this.word(o, O_BLOCK)) {
      const n = nodes.count(leaf);
      for (let i = 0; i < n; i++) arena.free(nodes.word(leaf, KEYS + i));
      tree.clearSome(o - TREE, 1);
      this.tally(o, -n);
      budget -= n;
    }
    return before - this.count(o);
  }

  /** Estimates the memory used by the index itself, from the first `samples` children of each tree node. */
  memory(o: number, samples: number): number {
    const block = this.word(o, O_BLOCK);
    if (block === 0) return 0;
    return this.word(o, O_HEIGHT) > 0 ? this.tree.memory(o - TREE, samples) : this.arena.capacity(block);
  }
}
