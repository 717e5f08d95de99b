/**
 * Builds the result of ZUNION, ZINTER, ZDIFF or ZRANGESTORE in the record of an empty ZSET_TREE.
 *
 *   begin ─▶ add, merge ─▶ delete ─▶ sort ─▶ read, buildTree ─▶ end
 *
 * Members enter only the hash table, and are sorted once when their scores are final. A result that becomes a reply or
 * a listpack needs no tree at all. The record can be freed at any point.
 *
 * HOT path (benchmark: official). Variables: `m` is a member address, and `i` is an index in `order`.
 */
import type { Slice } from '../../base/slice.js';
import { allocate, MAX_IDLE_ITEMS } from '../scratch.js';
import { type Members, SCORED, TableCursor } from './structures/members.js';
import type { ScoreTree } from './structures/score-tree.js';

const NO_MEMBERS = new Int32Array(0);
const NO_SCORES = new Float64Array(0);
const INITIAL_CAPACITY = 256;

export class SortedSetBuilder {
  count = 0;
  private r = 0;
  /** The members in insertion order, which often has long sorted runs. `sort` uses the space after them. */
  private order = NO_MEMBERS;
  /** The score of each item of `order` during a sort, so that a comparison causes no cache miss. */
  private scores = NO_SCORES;

  constructor(
    private readonly members: Members,
    private readonly tree: ScoreTree,
  ) {}

  begin(r: number): void {
    this.r = r;
    this.count = 0;
  }

  /** Releases the working memory of a large result. */
  end(): void {
    if (this.order.length > MAX_IDLE_ITEMS) this.order = NO_MEMBERS;
    if (this.scores.length > MAX_IDLE_ITEMS) this.scores = NO_SCORES;
  }

  /** Adds a member and returns 0. If the member exists, returns its address instead and keeps its score. */
  add(member: Slice, score: number): number {
    const { members } = this;
    const existing = members.find(this.r, member);
    if (existing !== 0) return existing;
    if (this.count === this.order.length) this.reserve(Math.max(INITIAL_CAPACITY, this.count * 2));
    const m = members.add(this.r, member, 0, SCORED);
    members.setScore(m, score);
    this.order[this.count++] = m;
    return 0;
  }

  /** Adds a member, or combines its score with `score`. */
  merge(member: Slice, score: number, aggregate: (total: number, score: number) => number): void {
    const { members } = this;
    const m = this.add(member, score);
    if (m === 0) return;
    const before = members.score(m);
    const total = aggregate(before, score);
    members.setScore(m, total);
    if (before !== 0 || total !== 0) return;
    // Such a member moves to the front of its bucket, so that a `hash-seed` gives the same ZSCAN order in all releases.
    members.tables.remove(this.r, m);
    members.tables.insert(this.r, m, members.hashOf(member));
  }

  delete(member: Slice): void {
    const m = this.members.find(this.r, member);
    if (m !== 0) this.members.remove(this.r, m);
  }

  /** Reverses the members that were added so far. This saves `sort` its work if they came in descending order. */
  reverse(): void {
    this.order.subarray(0, this.count).reverse();
  }

  /** Points `out` at the member with rank `i`, and returns its score. */
  read(i: number, out: Slice): number {
    this.members.key(this.order[i], out);
    return this.members.score(this.order[i]);
  }

  /** Completes the record. */
  buildTree(): void {
    this.tree.fill(this.r, this.order, this.count);
  }

  sort(): void {
    if (this.count !== this.members.count(this.r)) this.dropDeleted();
    if (this.isSorted()) return;
    const { count } = this;
    const length = count + (count >>> 1);
    this.reserve(length);
    if (this.scores.length < length) this.scores = allocate(Float64Array, length);
    for (let i = 0; i < count; i++) this.scores[i] = this.members.score(this.order[i]);
    this.mergeSort(0, count);
  }

  private reserve(length: number): void {
    if (length <= this.order.length) return;
    const longer = allocate(Int32Array, length);
    longer.set(this.order);
    this.order = longer;
  }

  private dropDeleted(): void {
    const cursor = new TableCursor();
    this.count = this.members.count(this.r);
    for (let i = 0; i < this.count; i++) this.order[i] = this.members.next(this.r, cursor);
  }

  private isSorted(): boolean {
    const { order, tree } = this;
    for (let i = 1; i < this.count; i++)
      if (!tree.sortsBefore(tree.score(order[i - 1]), order[i - 1], tree.score(order[i]), order[i])) return false;
    return true;
  }

  /** Sorts a range of at least two members. Unlike `stableSort`, it needs no call for each comparison. */
  private mergeSort(from: number, end: number): void {
    const { order, scores, count, tree } = this;
    const half = (end - from) >>> 1;
    let right = from + half;
    if (half > 1) this.mergeSort(from, right);
    if (end - right > 1) this.mergeSort(right, end);
    if (tree.sortsBefore(scores[right - 1], order[right - 1], scores[right], order[right])) return;
    for (let i = 0; i < half; i++) {
      order[count + i] = order[from + i];
      scores[count + i] = scores[from + i];
    }
    for (let left = count, to = from; left < count + half; to++) {
      const i =
        right < end && tree.sortsBefore(scores[right], order[right], scores[left], order[left]) ? right++ : left++;
      order[to] = order[i];
      scores[to] = scores[i];
    }
  }
}
