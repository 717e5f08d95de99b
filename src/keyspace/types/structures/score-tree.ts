/**
 * The index of a large sorted set: a B+-tree of its members, sorted by (score, member), with subtree sizes for ranks.
 *
 *   record (24 bytes)   │ member table (16) │ root │ height │      height 1 = the root is a leaf
 *
 *                    ┌ 90 members │ 120 │ 84 ┐                rank of a member = the sizes left of its path
 *              ┌ leaf ┬ leaf ┐  ┌ leaf ┐ …                     plus its index in the leaf
 *
 * A range query counts the members below its bound and then iterates from that rank. A node that is less than a quarter
 * full is merged with a sibling if both fit into three quarters of a node. Scores are never NaN; -0 equals 0, as in C.
 *
 * HOT path (benchmarks: ZADD, ZPOPMIN). Variables: `r` is a record address, `m` is a member address, and `d` is a depth
 * (0 for the root, height − 1 for leaves). `pathNode` and `pathIndex` store the path of the last descent from the root.
 */
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import {
  type Bound,
  CHILD,
  COUNT,
  INNER_CAP,
  INNER_SCORES,
  KEYS,
  LEAF_CAP,
  LEAF_SCORES,
  NEXT,
  PREV,
  SIZE,
  TreeNodes,
} from './tree-nodes.js';

/**
 * The offset of the root and the height in a record, in 8-byte units. It is added before the segment is taken from the
 * address: for an ordered index at the start of a segment, `r` itself is in the previous segment.
 */
export const TREE = 2;
const ROOT = 0;
const HEIGHT = 1;
/**
 * A node that is less than 1/SPARSE full is merged with a sibling if the merged node would be at most three quarters
 * full. The free space prevents an immediate split.
 */
const SPARSE = 4;
/** An upper bound on the tree height. Even a tree of 2^31 members in half-full nodes has a height of only 7. */
const MAX_HEIGHT = 16;
/**
 * A special height that marks a tree whose inner nodes have been freed. The root field then points to the first
 * remaining leaf.
 */
const ONLY_LEAVES = -1;

/** The nodes down to this depth are few, so they usually stay in the CPU's caches. */
const CACHED_DEPTH = 1;

/** A position in the tree. `leaf` is 0 past either end. */
export class TreeCursor {
  leaf = 0;
  at = 0;
}

export class ScoreTree {
  private readonly nodes: TreeNodes;
  private readonly pathNode = new Int32Array(MAX_HEIGHT);
  private readonly pathIndex = new Int32Array(MAX_HEIGHT);
  private readonly first = new TreeCursor();

  constructor(private readonly arena: Arena) {
    this.nodes = new TreeNodes(arena);
  }

  score(m: number): number {
    return this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + 2];
  }

  private setScore(m: number, score: number): void {
    this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + 2] = score;
  }

  private root(r: number): number {
    return this.nodes.word(r + TREE, ROOT);
  }

  private height(r: number): number {
    return this.nodes.word(r + TREE, HEIGHT);
  }

  private setRoot(r: number, root: number, height: number): void {
    this.nodes.setWord(r + TREE, ROOT, root);
    this.nodes.setWord(r + TREE, HEIGHT, height);
  }

  // ---- ranks ---------------------------------------------------------------

  /**
   * Returns the leaf where member `m` with `score` belongs, and adds `by` to each subtree size on the path from the
   * root.
   */
  private descend(r: number, m: number, score: number, by: number): number {
    const { nodes } = this;
    let node = this.root(r);
    for (let d = 0, inner = this.height(r) - 1; d < inner; d++) {
      const w = this.arena.i32[node >>> SEG_SHIFT];
      const i = (node & SEG_MASK) << 1;
      let c =
        by > 0
          ? nodes.insertionPoint(node, INNER_SCORES, 1, m, score)
          : nodes.lowerBound(node, INNER_SCORES, 1, m, score);
      if (c === w[i + COUNT] || w[i + KEYS + c] !== m) c--;
      this.pathNode[d] = node;
      this.pathIndex[d] = c;
      w[i + SIZE + c] += by;
      node = w[i + CHILD + c];
      if (d >= CACHED_DEPTH) nodes.prefetch(node);
    }
    return node;
  }

  rank(r: number, m: number): number {
    const leaf = this.descend(r, m, this.score(m), 0);
    let rank = this.nodes.indexOfMember(leaf, m);
    for (let d = this.height(r) - 2; d >= 0; d--) rank += this.nodes.sizeBefore(this.pathNode[d], this.pathIndex[d]);
    return rank;
  }

  /** Counts the members with a score < x (LOWER_BOUND) or <= x (UPPER_BOUND). */
  countScores(r: number, x: number, bound: Bound): number {
    const { nodes } = this;
    let node = this.root(r);
    let rank = 0;
    if (node === 0) return 0;
    for (let h = this.height(r); h > 1; h--) {
      const c = nodes.indexOfScore(node, INNER_SCORES, 1, x, bound) - 1;
      rank += nodes.sizeBefore(node, c);
      node = nodes.word(node, CHILD + c);
    }
    return rank + nodes.indexOfScore(node, LEAF_SCORES, 0, x, bound);
  }

  /** Counts the members that are < `bytes` (LOWER_BOUND) or <= `bytes` (UPPER_BOUND), ignoring scores. */
  countBytes(r: number, bytes: Slice, bound: Bound): number {
    const { nodes } = this;
    let node = this.root(r);
    let rank = 0;
    if (node === 0) return 0;
    for (let h = this.height(r); h > 1; h--) {
      const c = nodes.indexOfBytes(node, 1, bytes, bound) - 1;
      rank += nodes.sizeBefore(node, c);
      node = nodes.word(node, CHILD + c);
    }
    return rank + nodes.indexOfBytes(node, 0, bytes, bound);
  }

  // ---- iteration -----------------------------------------------------------

  /** Positions a cursor at `rank`, which must exist, and returns that member. */
  seek(r: number, rank: number, cursor: TreeCursor): number {
    let node = this.root(r);
    for (let h = this.height(r); h > 1; h--) {
      const w = this.arena.i32[node >>> SEG_SHIFT];
      const i = (node & SEG_MASK) << 1;
      let c = 0;
      while (rank >= w[i + SIZE + c]) rank -= w[i + SIZE + c++];
      node = w[i + CHILD + c];
    }
    cursor.leaf = node;
    cursor.at = rank;
    return this.nodes.word(node, KEYS + rank);
  }

  /** Advances to the next member and returns it, or 0 at the end. */
  next(cursor: TreeCursor): number {
    const { nodes } = this;
    if (++cursor.at === nodes.count(cursor.leaf)) {
      cursor.leaf = nodes.word(cursor.leaf, NEXT);
      cursor.at = 0;
    }
    return cursor.leaf === 0 ? 0 : nodes.word(cursor.leaf, KEYS + cursor.at);
  }

  /** Steps back to the previous member and returns it, or 0 at the start. */
  previous(cursor: TreeCursor): number {
    const { nodes } = this;
    if (--cursor.at < 0) {
      cursor.leaf = nodes.word(cursor.leaf, PREV);
      cursor.at = cursor.leaf === 0 ? 0 : nodes.count(cursor.leaf) - 1;
    }
    return cursor.leaf === 0 ? 0 : nodes.word(cursor.leaf, KEYS + cursor.at);
  }

  // ---- insertion -------------------------------------------------------------

  /** Sets the score of a member and inserts it into the tree. */
  insert(r: number, m: number, score: number): void {
    const { nodes } = this;
    this.setScore(m, score);
    if (this.root(r) === 0) this.setRoot(r, nodes.create(), 1);
    const leaf = this.descend(r, m, score, 1);
    const at = nodes.insertionPoint(leaf, LEAF_SCORES, 0, m, score);
    if (nodes.count(leaf) < LEAF_CAP) return nodes.openGap(leaf, LEAF_SCORES, at, m, score);
    // When appending to the last leaf, keep that leaf full and start a new one. Otherwise split the leaf in half.
    const keep = at === LEAF_CAP && nodes.word(leaf, NEXT) === 0 ? LEAF_CAP : LEAF_CAP >> 1;
    const right = nodes.split(leaf, LEAF_SCORES, keep);
    if (at < keep) nodes.openGap(leaf, LEAF_SCORES, at, m, score);
    else nodes.openGap(right, LEAF_SCORES, at - keep, m, score);
    this.addChild(r, this.height(r) - 2, leaf, right, LEAF_SCORES);
  }

  /**
   * Inserts `n` members as a new leftmost leaf. `members` is in descending order. Their scores must already be set, and
   * they must sort before all members in the tree.
   */
  prepend(r: number, members: Int32Array, n: number): void {
    const { nodes } = this;
    const lowest = members[n - 1];
    if (this.root(r) === 0) this.setRoot(r, nodes.create(), 1);
    const leaf = this.descend(r, lowest, this.score(lowest), n);
    const right = nodes.count(leaf) === 0 ? 0 : nodes.split(leaf, LEAF_SCORES, 0);
    for (let i = n - 1; i >= 0; i--) nodes.append(leaf, members[i], this.score(members[i]));
    if (right !== 0) this.addChild(r, this.height(r) - 2, leaf, right, LEAF_SCORES);
  }

  /** Fills an empty tree, a leaf at a time, with `n` members in ascending order. Their scores must already be set. */
  fill(r: number, members: Int32Array, n: number): void {
    const { nodes } = this;
    if (n > 0) this.setRoot(r, nodes.create(), 1);
    for (let from = 0; from < n; from += LEAF_CAP) {
      const end = Math.min(n, from + LEAF_CAP);
      const last = this.descend(r, members[from], this.score(members[from]), end - from);
      const leaf = from === 0 ? last : nodes.split(last, LEAF_SCORES, LEAF_CAP);
      for (let i = from; i < end; i++) nodes.append(leaf, members[i], this.score(members[i]));
      if (from > 0) this.addChild(r, this.height(r) - 2, last, leaf, LEAF_SCORES);
    }
  }

  /** After a split, inserts `right` next to `left` in the parent at depth `d`, or creates a new root. */
  private addChild(r: number, d: number, left: number, right: number, scores: number): void {
    const { nodes } = this;
    const leftSize = scores === LEAF_SCORES ? nodes.count(left) : nodes.sizeBefore(left, nodes.count(left));
    const rightSize = scores === LEAF_SCORES ? nodes.count(right) : nodes.sizeBefore(right, nodes.count(right));
    if (d < 0) {
      const root = nodes.create();
      nodes.openChild(root, 0, left, leftSize, scores);
      nodes.openChild(root, 1, right, rightSize, scores);
      return this.setRoot(r, root, this.height(r) + 1);
    }
    let node = this.pathNode[d];
    let at = this.pathIndex[d] + 1;
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + SIZE + at - 1] = leftSize;
    let sibling = 0;
    if (nodes.count(node) === INNER_CAP) {
      const keep = at === INNER_CAP ? INNER_CAP - 1 : INNER_CAP >> 1;
      sibling = nodes.split(node, INNER_SCORES, keep);
      if (at > keep) {
        node = sibling;
        at -= keep;
      }
    }
    nodes.openChild(node, at, right, rightSize, scores);
    if (sibling !== 0) this.addChild(r, d - 1, this.pathNode[d], sibling, INNER_SCORES);
  }

  /**
   * Changes a member's score. The update is done in place when possible. Otherwise the member is removed and
   * reinserted.
   */
  update(r: number, m: number, score: number): void {
    const { nodes } = this;
    const leaf = this.descend(r, m, this.score(m), 0);
    const at = nodes.indexOfMember(leaf, m);
    const last = at === nodes.count(leaf) - 1;
    if (at > 0 && (!last || nodes.word(leaf, NEXT) === 0)) {
      const fitsLeft = this.sortsBefore(
        nodes.score(leaf, LEAF_SCORES, at - 1),
        nodes.word(leaf, KEYS + at - 1),
        score,
        m,
      );
      const fitsRight =
        last || this.sortsBefore(score, m, nodes.score(leaf, LEAF_SCORES, at + 1), nodes.word(leaf, KEYS + at + 1));
      if (fitsLeft && fitsRight) {
        nodes.setKey(leaf, LEAF_SCORES, at, m, score);
        return this.setScore(m, score);
      }
    }
    for (let d = this.height(r) - 2; d >= 0; d--) nodes.addToSize(this.pathNode[d], this.pathIndex[d], -1);
    this.removeAt(r, leaf, at);
    this.insert(r, m, score);
  }

  /** Returns true if member `a` with score `x` sorts before member `b` with score `y`. */
  sortsBefore(x: number, a: number, y: number, b: number): boolean {
    return x < y || (x === y && this.nodes.lessMember(a, b));
  }

  // ---- removal ---------------------------------------------------------------

  /** Removes a member from the tree but not from the hash table. */
  remove(r: number, m: number): void {
    const leaf = this.descend(r, m, this.score(m), -1);
    this.removeAt(r, leaf, this.nodes.indexOfMember(leaf, m));
  }

  /** Removes the member at `rank` from the tree and returns it. */
  takeAt(r: number, rank: number): number {
    let node = this.root(r);
    for (let d = 0, inner = this.height(r) - 1; d < inner; d++) {
      const w = this.arena.i32[node >>> SEG_SHIFT];
      const i = (node & SEG_MASK) << 1;
      let c = 0;
      while (rank >= w[i + SIZE + c]) rank -= w[i + SIZE + c++];
      this.pathNode[d] = node;
      this.pathIndex[d] = c;
      w[i + SIZE + c]--;
      node = w[i + CHILD + c];
    }
    const m = this.nodes.word(node, KEYS + rank);
    this.removeAt(r, node, rank);
    return m;
  }

  /** Removes the first `n` members from the tree, a leaf at a time. */
  removeFirst(r: number, n: number): void {
    const { first, nodes } = this;
    for (let taken = 0; n > 0; n -= taken) {
      const m = this.seek(r, 0, first);
      taken = Math.min(n, nodes.count(first.leaf));
      this.descend(r, m, this.score(m), -taken);
      nodes.closeFirst(first.leaf, taken);
      if (nodes.count(first.leaf) * SPARSE < LEAF_CAP) this.rebalance(r, this.height(r) - 1, first.leaf);
    }
  }

  private removeAt(r: number, leaf: number, at: number): void {
    const { nodes } = this;
    nodes.closeGap(leaf, LEAF_SCORES, at);
    const n = nodes.count(leaf);
    const d = this.height(r) - 1;
    if (n > 0 && at === 0) this.newFirst(d - 1, nodes.word(leaf, KEYS), nodes.score(leaf, LEAF_SCORES, 0));
    if (n * SPARSE < LEAF_CAP) this.rebalance(r, d, leaf);
  }

  /**
   * Updates the separator key after `m` has become the first member of a subtree. Searches the path upwards from depth
   * `d` for the ancestor that stores this key.
   */
  private newFirst(d: number, m: number, score: number): void {
    for (; d >= 0; d--) {
      const at = this.pathIndex[d];
      if (at !== 0) return this.nodes.setKey(this.pathNode[d], INNER_SCORES, at, m, score);
    }
  }

  /**
   * Rebalances the underfull `node` at depth `d`. An empty node is freed, and any other is merged with a sibling if
   * they fit. The parent may then be rebalanced too.
   */
  private rebalance(r: number, d: number, node: number): void {
    const { nodes } = this;
    if (d === 0) return this.lowerRoot(r);
    const scores = d === this.height(r) - 1 ? LEAF_SCORES : INNER_SCORES;
    const maxMerged = ((scores === LEAF_SCORES ? LEAF_CAP : INNER_CAP) * 3) >> 2;
    const parent = this.pathNode[d - 1];
    const at = this.pathIndex[d - 1];
    const n = nodes.count(node);
    if (n === 0) {
      nodes.release(node, scores);
      this.dropChild(r, d - 1, at);
      return;
    }
    const right = at + 1 < nodes.count(parent) ? nodes.word(parent, CHILD + at + 1) : 0;
    if (right !== 0 && n + nodes.count(right) <= maxMerged) return this.merge(r, d, at + 1);
    const left = at > 0 ? nodes.word(parent, CHILD + at - 1) : 0;
    if (left !== 0 && n + nodes.count(left) <= maxMerged) this.merge(r, d, at);
  }

  /** Merges child `at` of `pathNode[d - 1]` into its left sibling. */
  private merge(r: number, d: number, at: number): void {
    this.nodes.merge(this.pathNode[d - 1], at, d === this.height(r) - 1 ? LEAF_SCORES : INNER_SCORES);
    this.dropChild(r, d - 1, at);
  }

  /** Removes child `at` from the inner node `pathNode[d]`. */
  private dropChild(r: number, d: number, at: number): void {
    const { nodes } = this;
    const node = this.pathNode[d];
    nodes.closeChild(node, at);
    const n = nodes.count(node);
    if (n > 0 && at === 0) this.newFirst(d - 1, nodes.word(node, KEYS), nodes.score(node, INNER_SCORES, 0));
    if (n * SPARSE < INNER_CAP) this.rebalance(r, d, node);
  }

  private lowerRoot(r: number): void {
    const { nodes } = this;
    let root = this.root(r);
    let height = this.height(r);
    while (height > 1 && nodes.count(root) === 1) {
      const child = nodes.word(root, CHILD);
      this.arena.free(root);
      root = child;
      height--;
    }
    if (nodes.count(root) === 0) {
      this.arena.free(root);
      root = height = 0;
    }
    this.setRoot(r, root, height);
  }

  // ---- compaction ------------------------------------------------------------

  /** Replaces member `m` with its copy. */
  replace(r: number, m: number, fresh: number): void {
    const { nodes, pathIndex, pathNode } = this;
    const leaf = this.descend(r, m, this.score(m), 0);
    nodes.setWord(leaf, KEYS + nodes.indexOfMember(leaf, m), fresh);
    for (let d = this.height(r) - 2; d >= 0; d--)
      if (nodes.word(pathNode[d], KEYS + pathIndex[d]) === m) nodes.setWord(pathNode[d], KEYS + pathIndex[d], fresh);
  }

  /** Moves the nodes from the root to the leaf of member `m`, and returns that leaf. */
  relocatePath(r: number, m: number, mover: Mover): number {
    const inner = this.height(r) - 1;
    this.descend(r, m, this.score(m), 0);
    let holder = r + TREE;
    let at = ROOT;
    for (let d = 0; d < inner; d++) {
      holder = this.nodes.relocate(holder, at, INNER_SCORES, mover);
      at = CHILD + this.pathIndex[d];
    }
    return this.nodes.relocate(holder, at, LEAF_SCORES, mover);
  }

  // ---- whole trees -----------------------------------------------------------

  /**
   * Frees a tree that is no longer used: first all inner nodes, which are few, then up to `budget` leaves per call.
   * Returns true when done. Between calls the height is ONLY_LEAVES.
   */
  clearSome(r: number, budget: number): boolean {
    const { nodes } = this;
    let leaf = this.root(r);
    if (leaf === 0) return true;
    if (this.height(r) !== ONLY_LEAVES) leaf = nodes.clearInner(leaf, this.height(r));
    for (; leaf !== 0 && budget > 0; budget--) {
      const next = nodes.word(leaf, NEXT);
      this.arena.free(leaf);
      leaf = next;
    }
    this.setRoot(r, leaf, leaf === 0 ? 0 : ONLY_LEAVES);
    return leaf === 0;
  }

  /** Estimates the memory used by the nodes, sampling the first `samples` children of each. */
  memory(r: number, samples = Number.POSITIVE_INFINITY): number {
    return this.root(r) === 0 ? 0 : this.nodes.memory(this.root(r), this.height(r), samples);
  }
}
