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
 * HOT path (benchmarks: XADD, XREADGROUP). Variables: `o` is the address of an index, and `m` is the address of a block
 * in that index. ScoreTree reads its root at `r + TREE`, so it gets `o - TREE` as the record.
 */
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import { type Mover, Position } from '../../memory/mover.js';
import { memberLength, memberStart } from './abbreviations.js';
import { type ScoreTree, TREE, TreeCursor } from './score-tree.js';
import { CHILD, COUNT, INNER_SCORES, KEYS, LEAF_SCORES, TreeNodes } from './tree-nodes.js';

const O_BLOCK = 0;
const O_HEIGHT = 1;
const O_COUNT = 2;

/**
 * The sizes at which an array is converted to a tree, and a tree back to an array. They are far apart so that an index
 * near one threshold is not converted repeatedly.
 */
const TO_TREE_SIZE = 64;
const TO_ARRAY_SIZE = 16;

/** A position in an index: in a leaf of its tree, or in its array. */
export class IndexCursor extends TreeCursor {
  o = 0;
}

export class OrderedIndex {
  private readonly nodes: TreeNodes;
  private readonly iterator = new IndexCursor();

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

  private addCount(o: number, by: number): number {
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
  private positionOf(o: number, score: number, bytes: Slice): number {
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
  seek(o: number, score: number, bytes: Slice, cursor: IndexCursor): number {
    cursor.o = o;
    cursor.leaf = 0;
    if (this.word(o, O_HEIGHT) > 0) return this.seekTree(o, score, bytes, cursor);
    cursor.at = this.positionOf(o, score, bytes);
    return this.arrayAt(o, cursor.at);
  }

  private seekTree(o: number, score: number, bytes: Slice, cursor: IndexCursor): number {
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
    const m = this.seek(o, score, bytes, this.iterator);
    return m !== 0 && this.compare(m, score, bytes) === 0 ? m : 0;
  }

  // ---- iteration -----------------------------------------------------------

  private arrayAt(o: number, position: number): number {
    return position >= 0 && position < this.count(o) ? this.word(this.word(o, O_BLOCK), position) : 0;
  }

  /** Positions a cursor at the block with this rank and returns the block. */
  seekPosition(o: number, position: number, cursor: IndexCursor): number {
    cursor.o = o;
    cursor.leaf = 0;
    if (this.word(o, O_HEIGHT) > 0) return this.tree.seek(o - TREE, position, cursor);
    cursor.at = position;
    return this.arrayAt(o, position);
  }

  first(o: number, cursor: IndexCursor): number {
    return this.seekPosition(o, 0, cursor);
  }

  last(o: number, cursor: IndexCursor): number {
    return this.seekPosition(o, this.count(o) - 1, cursor);
  }

  /** Advances the cursor and returns the next block. At the end, returns 0 and leaves the cursor invalid. */
  next(cursor: IndexCursor): number {
    if (cursor.leaf !== 0) return this.tree.next(cursor);
    return this.word(cursor.o, O_HEIGHT) > 0 ? 0 : this.arrayAt(cursor.o, ++cursor.at);
  }

  previous(cursor: IndexCursor): number {
    if (cursor.leaf !== 0) return this.tree.previous(cursor);
    return this.word(cursor.o, O_HEIGHT) > 0 ? 0 : this.arrayAt(cursor.o, --cursor.at);
  }

  // ---- modification ----------------------------------------------------------

  /** Inserts a block. `bytes` must be the block's own key bytes. */
  insert(o: number, m: number, bytes: Slice): void {
    const { arena } = this;
    const n = this.count(o);
    if (n === TO_TREE_SIZE && this.word(o, O_HEIGHT) === 0) this.convertToTree(o);
    if (this.word(o, O_HEIGHT) > 0) this.tree.insert(o - TREE, m, this.score(m));
    else {
      const position = this.positionOf(o, this.score(m), bytes);
      let block = this.word(o, O_BLOCK);
      if (block === 0) this.setBlock(o, (block = arena.alloc(8)));
      else if (arena.capacity(block) < (n + 1) * 4) this.setBlock(o, (block = arena.realloc(block, n * 8, n * 4)));
      const w = arena.i32[block >>> SEG_SHIFT];
      const i = (block & SEG_MASK) << 1;
      for (let k = i + n; k > i + position; k--) w[k] = w[k - 1];
      w[i + position] = m;
    }
    this.addCount(o, 1);
  }

  /** Removes a block from the index without freeing it. */
  remove(o: number, m: number): void {
    if (this.word(o, O_HEIGHT) > 0) {
      this.tree.remove(o - TREE, m);
      if (this.addCount(o, -1) === TO_ARRAY_SIZE) this.convertToArray(o);
      return;
    }
    const block = this.word(o, O_BLOCK);
    const w = this.arena.i32[block >>> SEG_SHIFT];
    let i = (block & SEG_MASK) << 1;
    const n = this.addCount(o, -1);
    const last = i + n;
    while (w[i] !== m) i++; // scanning a few addresses is faster than comparing their keys
    for (; i < last; i++) w[i] = w[i + 1];
    if (n > 0) return;
    this.arena.free(block);
    this.setBlock(o, 0);
  }

  /** Removes the first `n` blocks from the index without freeing them. */
  removeFirst(o: number, n: number): void {
    const left = this.addCount(o, -n);
    if (this.word(o, O_HEIGHT) > 0) {
      this.tree.removeFirst(o - TREE, n);
      if (left > 0 && left <= TO_ARRAY_SIZE) this.convertToArray(o);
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
  private convertToTree(o: number): void {
    const block = this.word(o, O_BLOCK);
    this.setBlock(o, 0);
    for (let i = 0; i < TO_TREE_SIZE; i++) {
      const m = this.word(block, i);
      this.tree.insert(o - TREE, m, this.score(m));
    }
    this.arena.free(block);
  }

  /** Converts the tree back to an array. */
  private convertToArray(o: number): void {
    const { arena, iterator } = this;
    const block = arena.alloc(TO_ARRAY_SIZE * 4);
    let i = (block & SEG_MASK) << 1;
    for (let m = this.first(o, iterator); m !== 0; m = this.tree.next(iterator))
      arena.i32[block >>> SEG_SHIFT][i++] = m;
    this.tree.clearSome(o - TREE, Number.MAX_SAFE_INTEGER);
    this.setBlock(o, block);
  }

  // ---- compaction --------------------------------------------------------------

  /** Replaces block `m` with its copy. Cursors stay valid. */
  replace(o: number, m: number, fresh: number): void {
    if (this.word(o, O_HEIGHT) > 0) return this.tree.replace(o - TREE, m, fresh);
    const block = this.word(o, O_BLOCK);
    const w = this.arena.i32[block >>> SEG_SHIFT];
    w[w.indexOf(m, (block & SEG_MASK) << 1)] = fresh;
  }

  /** Moves the indexed block `m`, whose allocation starts `prefixUnits` before it. Returns its address. */
  relocateBlock(o: number, m: number, prefixUnits: number, mover: Mover): number {
    if (!mover.wants(m - prefixUnits)) return m;
    const fresh = mover.copy(m - prefixUnits) + prefixUnits;
    this.replace(o, m, fresh);
    mover.release(m - prefixUnits);
    return fresh;
  }

  /**
   * Moves the array or the tree nodes, also those of a sorted set. `visit` may move each indexed block, and returns
   * false if that block needs another step.
   */
  relocate(o: number, mover: Mover, at: Position, visit?: (m: number, inner: Position) => boolean): boolean {
    const cursor = new IndexCursor();
    const isTree = this.word(o, O_HEIGHT) > 0;
    let m = 0;
    if (!isTree) mover.moveAt(o, O_BLOCK);
    if (this.word(o, O_BLOCK) !== 0)
      m = at.key === null ? this.first(o, cursor) : this.seek(o, at.score, at.key, cursor);
    if (m === 0 || at.key === null || this.compare(m, at.score, at.key) !== 0) at.inner = null;
    for (let leaf = 0; m !== 0; ) {
      if (cursor.leaf !== leaf) leaf = cursor.leaf = this.tree.relocatePath(o - TREE, m, mover);
      if (visit !== undefined && !visit(m, (at.inner ??= new Position())))
        return this.pauseAt(isTree ? this.word(leaf, KEYS + cursor.at) : this.arrayAt(o, cursor.at), at);
      m = this.next(cursor);
      if (m !== 0 && --mover.budget <= 0) return this.pauseAt(m, at);
    }
    at.key = null;
    return true;
  }

  private pauseAt(m: number, at: Position): false {
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const from = memberStart(w, i) << 2;
    at.key = Slice.of(this.arena.u8[m >>> SEG_SHIFT].slice(from, from + memberLength(w, i)));
    at.score = this.score(m);
    return false;
  }

  // ---- freeing and measuring ---------------------------------------------------

  /**
   * Frees the index's array or tree nodes, but not the indexed blocks. Frees at most `budget` leaves per call and
   * returns true when done. The index cannot be used afterwards.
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
      for (let i = 0; i < before; i++) arena.free(this.arrayAt(o, i));
      this.clearSome(o, 1);
      this.addCount(o, -before);
      return before;
    }
    tree.clearSome(o - TREE, 0); // frees the inner nodes, leaving the linked leaves
    for (let leaf = this.word(o, O_BLOCK); leaf !== 0 && budget > 0; leaf = this.word(o, O_BLOCK)) {
      const n = nodes.count(leaf);
      for (let i = 0; i < n; i++) arena.free(nodes.word(leaf, KEYS + i));
      tree.clearSome(o - TREE, 1);
      this.addCount(o, -n);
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
