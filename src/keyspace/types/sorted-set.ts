/**
 * The operations on sorted sets. Each takes the entry `e` of a key and hides the encoding.
 *
 *   ZSET_LISTPACK  member, score, member, score … sorted, in one block     structures/listpack-block.ts
 *   ZSET_TREE      one entry per member, in a hash table and a B+-tree     structures/members.ts, score-tree.ts
 *
 * All range operations work on ranks; `countScores` and `countBytes` convert score and lex bounds to ranks. A sorted
 * set starts as a listpack. It is converted to a tree when it exceeds `zset-max-listpack-entries` or
 * `zset-max-listpack-value`, and is never converted back. The command handler deletes the key when it is empty.
 *
 * HOT path (benchmark: ZADD). Returned slices are valid until the next write. Input slices must not point into the
 * sorted set's own memory. Scores are never NaN.
 */
import { compareBytes } from '../../base/bytes.js';
import { isLong, writeLong, writeScore, writeShortest } from '../../base/double-text.js';
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { type Kind, ZSET_LISTPACK, ZSET_TREE } from '../entry.js';
import { IntegerSet } from '../scratch.js';
import { type Side, LEFT, RIGHT } from './common.js';
import type { TypeLimits } from './limits.js';
import { attachRecord, kindOf, newRecord, recordOf } from './record.js';
import { type Members, SCORED, TableCursor } from './structures/members.js';
import { PAIRS, type Listpacks } from './structures/listpack-block.js';
import type { ScoreTreeLoader } from './structures/score-tree-loader.js';
import { type ScoreTree, TreeCursor } from './structures/score-tree.js';
import { UPPER_BOUND, type Bound, LOWER_BOUND } from './structures/tree-nodes.js';

export { UPPER_BOUND, type Bound, LOWER_BOUND };

/** Results of `put`. */
export const SAME = 0;
export const ADDED = 1;
export const UPDATED = 2;

const NO_OFFSETS = new Int32Array(0);

/** An iterator over a sorted set. `seek` and `step` set `member` and `score`. */
export class ScoreCursor {
  readonly member = new Slice();
  score = 0;
  /** False if the caller needs only members. `score` is then left alone, because a listpack stores scores as text. */
  readsScores = true;
  /** The address of the sorted set's fixed-size record (see record.ts). */
  r = 0;
  isTree = false;
  /**
   * In the listpack encoding, `offsets` has the offset of each member up to the one after `rank`, because a listpack
   * cannot be read backwards.
   */
  rank = 0;
  offsets = NO_OFFSETS;
  readonly tree = new TreeCursor();
}

/** Receives members one at a time (ZSCAN, ZPOPMIN). The slice is valid only during the call. */
export interface ScoreSink {
  scored(member: Slice, score: number): void;
}

interface ScanSink extends ScoreSink {
  /** Receives a member of a listpack, whose score ZSCAN returns as it is stored. */
  packed(member: Slice, score: Slice): void;
}

export class SortedSetType {
  /** A shared cursor for command handlers, valid during one command. */
  readonly cursor = new ScoreCursor();
  private readonly iterator = new ScoreCursor();
  private readonly table = new TableCursor();
  private readonly text = new Slice();

  constructor(
    private readonly arena: Arena,
    private readonly listpacks: Listpacks,
    private readonly members: Members,
    private readonly tree: ScoreTree,
    private readonly limits: TypeLimits,
  ) {}

  /** The number of members. */
  count(e: number): number {
    return this.countOf(kindOf(this.arena, e), recordOf(this.arena, e));
  }

  /** The score of a member, or NaN if the member does not exist. */
  score(e: number, member: Slice): number {
    return this.scoreIn(kindOf(this.arena, e), recordOf(this.arena, e), member);
  }

  /** Like `score`, for the record of a sorted set. */
  scoreIn(kind: Kind, r: number, member: Slice): number {
    if (kind === ZSET_LISTPACK) {
      const p = this.listpacks.find(r, member, PAIRS);
      return p < 0 ? Number.NaN : this.listpacks.double(r, this.listpacks.skip(r, p));
    }
    const m = this.members.find(r, member);
    return m === 0 ? Number.NaN : this.tree.score(m);
  }

  hasIn(kind: Kind, r: number, member: Slice): boolean {
    return kind === ZSET_LISTPACK ? this.listpacks.find(r, member, PAIRS) >= 0 : this.members.find(r, member) !== 0;
  }

  // ---- writing -------------------------------------------------------------

  /** Adds a member or updates its score. Returns ADDED, UPDATED or SAME. */
  put(e: number, member: Slice, score: number): number {
    const { limits, listpacks } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_TREE) return this.putTree(r, member, score);
    const p = listpacks.find(r, member, PAIRS);
    if (p >= 0) return this.updateInListpack(r, p, member, score);
    if (listpacks.count(r) / 2 + 1 > limits.zsetMaxListpackEntries || member.len > limits.zsetMaxListpackValue) {
      this.convertToTree(e);
      return this.putTree(recordOf(this.arena, e), member, score);
    }
    listpacks.insertPair(r, this.insertionPoint(r, member, score), member, this.scoreText(score));
    return ADDED;
  }

  private putTree(r: number, member: Slice, score: number): number {
    let m = this.members.find(r, member);
    if (m !== 0) {
      if (this.tree.score(m) === score) return SAME;
      this.members.guard?.memberChanging(r, m);
      this.tree.update(r, m, score);
      return UPDATED;
    }
    m = this.members.add(r, member, 0, SCORED);
    this.tree.insert(r, m, score);
    return ADDED;
  }

  /**
   * Adds a member to the hash table during loading, and passes it to `loader` for insertion into the tree. Returns
   * false if the member already exists.
   */
  build(e: number, member: Slice, score: number, loader: ScoreTreeLoader): boolean {
    const r = recordOf(this.arena, e);
    if (this.members.find(r, member) !== 0) return false;
    const m = this.members.add(r, member, 0, SCORED);
    this.members.setScore(m, score);
    loader.add(r, m, score);
    return true;
  }

  /** Changes the score of the member at offset `p` of a listpack. */
  private updateInListpack(r: number, p: number, member: Slice, score: number): number {
    const { listpacks } = this;
    const q = listpacks.skip(r, p);
    const old = this.listpacks.double(r, q);
    if (old === score) return SAME;
    const next = listpacks.skip(r, q);
    // Most updates are small increments, which need no search.
    const staysBeforeNext = score > old && (next === listpacks.end(r) || this.sortsAfter(r, next, member, score));
    const to = staysBeforeNext ? next : this.insertionPoint(r, member, score);
    if (to === p || to === next) listpacks.replace(r, q, this.scoreText(score));
    else {
      listpacks.splice(r, p, next - p, 0, -2);
      listpacks.insertPair(r, to < p ? to : to - (next - p), member, this.scoreText(score));
    }
    return UPDATED;
  }

  /**
   * Returns the offset in a listpack at which a member with this score belongs. Skipping an entry is much cheaper than
   * parsing a score, so it collects all offsets for a binary search.
   */
  private insertionPoint(r: number, member: Slice, score: number): number {
    let low = 0;
    let high = this.listpacks.count(r) >> 1;
    const offsets = this.offsetsUpTo(r, high, this.iterator);
    // Probe the last member first, because scores are often timestamps.
    for (let mid = high - 1; low < high; mid = (low + high) >>> 1) {
      if (this.sortsAfter(r, offsets[mid], member, score)) high = mid;
      else low = mid + 1;
    }
    return offsets[low];
  }

  /** Returns true if the member at offset `p` of a listpack sorts after `member` with `score`. */
  private sortsAfter(r: number, p: number, member: Slice, score: number): boolean {
    const { listpacks, text } = this;
    const x = this.listpacks.double(r, listpacks.skip(r, p));
    if (x !== score) return x > score;
    listpacks.read(r, p, text);
    return compareBytes(text.u8, text.off, text.len, member.u8, member.off, member.len) > 0;
  }

  /** Appends a member to the listpack `r`, as `Listpacks.push` does. It must sort after all others. */
  push(r: number, member: Slice, score: number): void {
    this.listpacks.push(r, member);
    this.listpacks.push(r, this.scoreText(score));
  }

  /** Formats a score as it is stored in a listpack. */
  scoreText(score: number): Slice {
    if (Number.isSafeInteger(score)) return this.text.integer(score === 0 ? 0 : score); // -0 becomes 0, as in Redis
    if (isLong(score)) return this.text.double(score, writeLong);
    return this.text.double(score, this.limits.shortestScores ? writeShortest : writeScore);
  }

  /** Deletes a member. Returns false if it does not exist. */
  delete(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_LISTPACK) {
      const p = this.listpacks.find(r, member, PAIRS);
      if (p >= 0) this.listpacks.remove(r, p, 2);
      return p >= 0;
    }
    const m = this.members.find(r, member);
    if (m === 0) return false;
    this.tree.remove(r, m);
    this.members.remove(r, m);
    return true;
  }

  /** Deletes `n` members starting at `rank`. All of them must exist. */
  deleteRange(e: number, rank: number, n: number): void {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_LISTPACK) {
      if (n > 0) this.listpacks.remove(r, this.listpacks.seek(r, rank * 2), n * 2);
      return;
    }
    for (; n > 0; n--) this.members.remove(r, this.tree.takeAt(r, rank));
  }

  /** Passes the member with the lowest or highest score to `sink` and removes it. The sorted set must not be empty. */
  pop(e: number, side: Side, sink: ScoreSink): void {
    const r = recordOf(this.arena, e);
    const { iterator } = this;
    if (kindOf(this.arena, e) === ZSET_TREE) {
      const m = this.tree.takeAt(r, side === LEFT ? 0 : this.members.count(r) - 1);
      this.members.key(m, iterator.member);
      sink.scored(iterator.member, this.tree.score(m));
      return this.members.remove(r, m);
    }
    const p = side === LEFT ? 0 : this.listpacks.seek(r, this.listpacks.count(r) - 2);
    const q = this.listpacks.read(r, p, iterator.member);
    sink.scored(iterator.member, this.listpacks.double(r, q));
    this.listpacks.remove(r, p, 2);
  }

  /**
   * Converts a listpack to a tree if it exceeds `zset-max-listpack-entries`. Called after a whole listpack has been
   * loaded.
   */
  convertIfTooLarge(e: number): void {
    if (this.count(e) > this.limits.zsetMaxListpackEntries && kindOf(this.arena, e) === ZSET_LISTPACK)
      this.convertToTree(e);
  }

  /** Converts a listpack to the tree encoding (`zsetConvert`). */
  convertToTree(e: number): void {
    const { arena, listpacks } = this;
    const { member } = this.iterator;
    const r = recordOf(arena, e);
    const tree = newRecord(arena, ZSET_TREE);
    for (let p = 0; p < listpacks.end(r); p = listpacks.skip(r, p)) {
      p = listpacks.read(r, p, member);
      this.putTree(tree, member, this.listpacks.double(r, p));
    }
    listpacks.clear(r);
    attachRecord(arena, e, ZSET_TREE, tree);
  }

  // ---- ranks ---------------------------------------------------------------

  /** The ascending rank of a member, or −1 if it does not exist. */
  rank(e: number, member: Slice): number {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_TREE) {
      const m = this.members.find(r, member);
      return m === 0 ? -1 : this.tree.rank(r, m);
    }
    const p = this.listpacks.find(r, member, PAIRS);
    if (p < 0) return -1;
    let rank = 0;
    for (let q = 0; q < p; rank++) q = this.listpacks.skip(r, this.listpacks.skip(r, q));
    return rank;
  }

  /**
   * Counts the members with a score < x (LOWER_BOUND) or <= x (UPPER_BOUND). The result is the rank at which a range
   * starts or ends.
   */
  countScores(e: number, x: number, bound: Bound): number {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_TREE) return this.tree.countScores(r, x, bound);
    let high = this.listpacks.count(r) >> 1;
    // Many ranges start before the first member or end after the last, so those two are probed first.
    if (high === 0 || !this.isCounted(r, 0, x, bound)) return 0;
    if (x === Number.POSITIVE_INFINITY && bound === UPPER_BOUND) return high;
    const offsets = this.offsetsUpTo(r, high - 1, this.iterator);
    let low = 1;
    for (let mid = high - 1; low < high; mid = (low + high) >>> 1) {
      if (this.isCounted(r, offsets[mid], x, bound)) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  private isCounted(r: number, p: number, x: number, bound: Bound): boolean {
    const score = this.listpacks.double(r, this.listpacks.skip(r, p));
    return score < x || (score === x && bound === UPPER_BOUND);
  }

  /**
   * Counts the members that are < `bytes` (LOWER_BOUND) or <= `bytes` (UPPER_BOUND). Assumes that all scores are equal.
   */
  countBytes(e: number, bytes: Slice, bound: Bound): number {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_TREE) return this.tree.countBytes(r, bytes, bound);
    const { listpacks, text } = this;
    const end = listpacks.end(r);
    let rank = 0;
    for (let p = 0; p < end; rank++) {
      const q = listpacks.read(r, p, text);
      if (compareBytes(text.u8, text.off, text.len, bytes.u8, bytes.off, bytes.len) >= bound) break;
      p = listpacks.skip(r, q);
    }
    return rank;
  }

  // ---- iteration -----------------------------------------------------------

  /** Positions a cursor at `rank` and reads that member. Returns false if the rank is out of range. */
  seek(e: number, rank: number, cursor: ScoreCursor, readsScores = true): boolean {
    const r = recordOf(this.arena, e);
    cursor.r = r;
    cursor.readsScores = readsScores;
    cursor.isTree = kindOf(this.arena, e) === ZSET_TREE;
    if (rank < 0 || rank >= this.count(e)) return false;
    if (cursor.isTree) this.readMember(this.tree.seek(r, rank, cursor.tree), cursor);
    else this.seekInListpack(r, rank, cursor);
    return true;
  }

  private seekInListpack(r: number, rank: number, cursor: ScoreCursor): void {
    this.offsetsUpTo(r, rank, cursor);
    this.readListpackMember(rank, cursor);
  }

  /** Fills and returns `cursor.offsets`. `rank` may equal the number of members. */
  private offsetsUpTo(r: number, rank: number, cursor: ScoreCursor): Int32Array {
    const entries = this.listpacks.count(r);
    if (cursor.offsets.length <= entries / 2) cursor.offsets = new Int32Array(entries + 1);
    this.listpacks.seekPairs(r, rank, cursor.offsets);
    return cursor.offsets;
  }

  /**
   * Moves a cursor to the adjacent member and reads it. Returns false if there are no more members in that direction.
   */
  step(cursor: ScoreCursor, towards: Side): boolean {
    if (cursor.isTree) {
      const m = towards === RIGHT ? this.tree.next(cursor.tree) : this.tree.previous(cursor.tree);
      if (m !== 0) this.readMember(m, cursor);
      return m !== 0;
    }
    const rank = cursor.rank + (towards === RIGHT ? 1 : -1);
    if (rank < 0 || cursor.offsets[rank] >= this.listpacks.end(cursor.r)) return false;
    this.readListpackMember(rank, cursor);
    return true;
  }

  private readMember(m: number, cursor: ScoreCursor): void {
    this.members.hashedKey(m, cursor.member);
    if (cursor.readsScores) cursor.score = this.members.score(m);
  }

  private readListpackMember(rank: number, cursor: ScoreCursor): void {
    const { listpacks } = this;
    cursor.offsets[rank + 1] = listpacks.readPair(cursor.r, cursor.offsets[rank], cursor.member);
    if (cursor.readsScores) cursor.score = listpacks.double(cursor.r, listpacks.secondAt);
    cursor.rank = rank;
  }

  /**
   * Implements ZSCAN. Passes about `count` members to `sink`, or all members if the sorted set is a listpack. Returns
   * the next cursor, or 0 at the end.
   */
  scan(e: number, cursor: number, count: number, sink: ScanSink): number {
    const { iterator, listpacks, text } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === ZSET_LISTPACK) {
      for (let p = 0, end = listpacks.end(r); p < end; ) {
        p = listpacks.read(r, listpacks.read(r, p, iterator.member), text);
        sink.packed(iterator.member, text);
      }
      return 0;
    }
    return this.members.scan(r, cursor, count, (m) => {
      this.members.key(m, iterator.member);
      sink.scored(iterator.member, this.members.score(m));
    });
  }

  // ---- random members ------------------------------------------------------

  /** Positions a cursor at a random member. The sorted set must not be empty. */
  random(e: number, random: () => number, cursor: ScoreCursor): void {
    this.seek(e, Math.floor(random() * this.count(e)), cursor);
  }

  /** Passes `n` distinct, uniformly chosen members to `sink`. `n` must not exceed the number of members. */
  sample(e: number, n: number, random: () => number, sink: ScoreSink): void {
    const { iterator } = this;
    let left = this.count(e);
    if (n * 3 < left) return this.draw(e, n, random, sink);
    for (let more = this.seek(e, 0, iterator); more && n > 0; more = this.step(iterator, RIGHT), left--) {
      if (random() * left >= n) continue;
      sink.scored(iterator.member, iterator.score);
      n--;
    }
  }

  /** Like `sample`, for a small `n`: picks random ranks until `n` distinct ones are found. */
  private draw(e: number, n: number, random: () => number, sink: ScoreSink): void {
    const { iterator } = this;
    const count = this.count(e);
    const drawn = new IntegerSet(n);
    while (drawn.size < n) {
      const rank = Math.floor(random() * count);
      if (!drawn.add(rank)) continue;
      this.seek(e, rank, iterator);
      sink.scored(iterator.member, iterator.score);
    }
  }

  // ---- operations on a record (values.ts) ----------------------------------

  countOf(kind: Kind, r: number): number {
    return kind === ZSET_LISTPACK ? this.listpacks.count(r) / 2 : this.members.count(r);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (kind === ZSET_LISTPACK) return this.listpacks.copy(from, to);
    this.members.copy(from, to, this.table);
    this.members.start(this.table);
    for (let m = this.members.next(to, this.table); m !== 0; m = this.members.next(to, this.table)) {
      this.tree.insert(to, m, this.tree.score(m));
    }
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    if (kind === ZSET_LISTPACK) return this.listpacks.memory(r);
    return this.members.memory(r, this.table, samples) + this.tree.memory(r, samples);
  }
}
