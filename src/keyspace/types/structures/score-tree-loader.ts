/**
 * Bulk-loads the tree of a sorted set, a leaf at a time, from members in descending order as RDB files store them.
 * Inserting them individually would shift the whole leaf for each member.
 *
 *   … 7 8 9 10 ─▶ │ 7 8 9 10 │ before │ 11 12 13 14 │ …          a member that is out of order is inserted normally
 *
 * HOT path (benchmark: saving). Variables: `r` is a record address, and `m` is a member address.
 */
import type { ScoreTree } from './score-tree.js';
import { LEAF_CAP } from './tree-nodes.js';

export class ScoreTreeLoader {
  /** The members for the next leaf, in descending order. */
  private readonly pending = new Int32Array(LEAF_CAP);
  private count = 0;
  /** The address of the lowest-sorting member added so far, or 0. */
  private lowest = 0;

  constructor(private readonly tree: ScoreTree) {}

  begin(): void {
    this.count = this.lowest = 0;
  }

  /** Adds a member whose score is already set. */
  add(r: number, m: number, score: number): void {
    const { lowest, tree } = this;
    if (lowest !== 0 && !tree.sortsBefore(score, m, tree.score(lowest), lowest)) {
      this.end(r);
      return tree.insert(r, m, score);
    }
    this.lowest = m;
    this.pending[this.count++] = m;
    if (this.count === LEAF_CAP) this.end(r);
  }

  /** Inserts the pending members, which completes the tree. */
  end(r: number): void {
    if (this.count > 0) this.tree.prepend(r, this.pending, this.count);
    this.count = 0;
  }
}
