/**
 * Sorted lists of records of two or three signed words. Postings, numbers, expiry times and the order of terms are all
 * such lists. Records are deleted in place, so an index needs no garbage collection.
 *
 *   list    | size | root | pages |      the first words of any block
 *   pages = 0:  root ─▶ | records … |
 *   pages > 0:  root ─▶ | page, size | page, size | … |      no page is empty
 *
 * Pairs are ordered by their first word, and triples by all words. A list holds no two equal records.
 *
 * HOT path (benchmark: search). A cursor is valid until its list changes.
 */
import type { Arena } from '../../../keyspace/arena.js';
import { getWord, setWord, startOf, wordsOf } from './blocks.js';

const SIZE = 0;
const ROOT = 1;
const PAGES = 2;
export const LIST_WORDS = 3;
export const MIN_WORD = -0x80000000;
const PAGE_RECORDS = 128;
const NO_WORDS = new Int32Array(0);

/** Up to this many words, a loop is faster than the call of `copyWithin`. */
const SHORT_MOVE = 64;

function shift(words: Int32Array, start: number, end: number, by: number): void {
  if (end - start > SHORT_MOVE) words.copyWithin(start + by, start, end);
  else if (by < 0) for (let i = start; i < end; i++) words[i + by] = words[i];
  else for (let i = end - 1; i >= start; i--) words[i + by] = words[i];
}

export class SortedLists {
  constructor(
    readonly arena: Arena,
    readonly width: 2 | 3,
  ) {}

  create(): number {
    const list = this.arena.alloc(LIST_WORDS * 4);
    wordsOf(this.arena, list).fill(0, startOf(list), startOf(list) + LIST_WORDS);
    return list;
  }

  size(list: number): number {
    return getWord(this.arena, list, SIZE);
  }

  insert(list: number, a: number, b: number, c: number): void {
    const { arena } = this;
    const size = this.size(list);
    if (getWord(arena, list, PAGES) === 0) {
      if (size < PAGE_RECORDS) {
        this.put(this.reserveRoot(list, size, this.width * 4), size, a, b, c);
        return setWord(arena, list, SIZE, size + 1);
      }
      const directory = arena.alloc(16);
      setWord(arena, directory, 0, getWord(arena, list, ROOT));
      setWord(arena, directory, 1, size);
      setWord(arena, list, ROOT, directory);
      setWord(arena, list, PAGES, 1);
    }
    let page = this.findPage(list, 0, a, b, c);
    if (this.pageSize(list, page) === PAGE_RECORDS) page = this.splitPage(list, page, a, b, c);
    const count = this.pageSize(list, page);
    this.put(this.pageBlock(list, page), count, a, b, c);
    this.setPageSize(list, page, count + 1);
    setWord(arena, list, SIZE, size + 1);
  }

  /** The record must exist. */
  remove(list: number, a: number, b: number, c: number): void {
    const { arena, width } = this;
    const page = this.findPage(list, 0, a, b, c);
    const block = this.pageBlock(list, page);
    const left = this.pageSize(list, page) - 1;
    const words = wordsOf(arena, block);
    const at = this.lowerBound(words, startOf(block), left, a, b, c);
    shift(words, at + width, startOf(block) + (left + 1) * width, -width);
    setWord(arena, list, SIZE, this.size(list) - 1);
    if (getWord(arena, list, PAGES) > 0) {
      this.setPageSize(list, page, left);
      this.mergeIfSparse(list, Math.max(page - 1, 0));
    } else if (left === 0) arena.free(block);
    else if (left * width * 16 <= arena.capacity(block) && !arena.isShort) {
      setWord(arena, list, ROOT, arena.realloc(block, left * width * 8, left * width * 4));
    }
  }

  pageCount(list: number): number {
    return getWord(this.arena, list, PAGES) || Math.min(this.size(list), 1);
  }

  pageBlock(list: number, page: number): number {
    const root = getWord(this.arena, list, ROOT);
    return getWord(this.arena, list, PAGES) === 0 ? root : getWord(this.arena, root, page * 2);
  }

  pageSize(list: number, page: number): number {
    const { arena } = this;
    if (getWord(arena, list, PAGES) === 0) return this.size(list);
    return getWord(arena, getWord(arena, list, ROOT), page * 2 + 1);
  }

  /** The first page from `low` on that does not end before the record, or else the last page. */
  findPage(list: number, low: number, a: number, b: number, c: number): number {
    let high = getWord(this.arena, list, PAGES) - 1;
    if (high <= low) return low;
    const directory = getWord(this.arena, list, ROOT);
    // A cursor mostly wants one of its next pages, and a new document the last one.
    for (let near = low > 0 ? 3 : 0; near > 0 && low < high; near--, low++) {
      if (!this.endsBefore(directory, low, a, b, c)) return low;
    }
    if (this.endsBefore(directory, high, a, b, c)) return high;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.endsBefore(directory, middle, a, b, c)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index in `words` of the first of `count` records from `at` on that is not before the record. */
  lowerBound(words: Int32Array, at: number, count: number, a: number, b: number, c: number): number {
    while (count > 0) {
      const half = count >> 1;
      if (this.isBefore(words, at + half * this.width, a, b, c)) {
        at += (half + 1) * this.width;
        count -= half + 1;
      } else count = half;
    }
    return at;
  }

  private isBefore(words: Int32Array, at: number, a: number, b: number, c: number): boolean {
    if (words[at] !== a || this.width === 2) return words[at] < a;
    return words[at + 1] === b ? words[at + 2] < c : words[at + 1] < b;
  }

  private endsBefore(directory: number, page: number, a: number, b: number, c: number): boolean {
    const block = getWord(this.arena, directory, page * 2);
    const last = getWord(this.arena, directory, page * 2 + 1) - 1;
    return this.isBefore(wordsOf(this.arena, block), startOf(block) + last * this.width, a, b, c);
  }

  private put(block: number, count: number, a: number, b: number, c: number): void {
    const { width } = this;
    const words = wordsOf(this.arena, block);
    const end = startOf(block) + count * width;
    let at = end;
    if (count > 0 && !this.isBefore(words, end - width, a, b, c)) {
      at = this.lowerBound(words, startOf(block), count, a, b, c);
      shift(words, at, end, width);
    }
    words[at] = a;
    words[at + 1] = b;
    if (width === 3) words[at + 2] = c;
  }

  /** Makes room for one more item in a root that has `count` items, and returns the root. */
  private reserveRoot(list: number, count: number, itemBytes: number): number {
    const { arena } = this;
    let root = getWord(arena, list, ROOT);
    if (count === 0) root = arena.alloc(itemBytes);
    else if (arena.capacity(root) >= (count + 1) * itemBytes) return root;
    else root = arena.realloc(root, (count + 1 + (count >> 2)) * itemBytes, count * itemBytes);
    setWord(arena, list, ROOT, root);
    return root;
  }

  private setPageSize(list: number, page: number, size: number): void {
    setWord(this.arena, getWord(this.arena, list, ROOT), page * 2 + 1, size);
  }

  /** Returns the page that must take the record. Appending leaves the old page full. */
  private splitPage(list: number, page: number, a: number, b: number, c: number): number {
    const { arena } = this;
    const pages = getWord(arena, list, PAGES);
    const directory = this.reserveRoot(list, pages, 8);
    const kept = this.endsBefore(directory, page, a, b, c) ? PAGE_RECORDS : PAGE_RECORDS / 2;
    const fresh = arena.alloc(PAGE_RECORDS * this.width * 4);
    this.copy(this.pageBlock(list, page), kept, fresh, 0, PAGE_RECORDS - kept);
    const words = wordsOf(arena, directory);
    const at = startOf(directory) + page * 2;
    words.copyWithin(at + 4, at + 2, startOf(directory) + pages * 2);
    words[at + 1] = kept;
    words[at + 2] = fresh;
    words[at + 3] = PAGE_RECORDS - kept;
    setWord(arena, list, PAGES, pages + 1);
    return this.endsBefore(directory, page, a, b, c) ? page + 1 : page;
  }

  /** Merges a page and the next one, if one is empty or both leave a quarter of a page free. */
  private mergeIfSparse(list: number, page: number): void {
    const { arena } = this;
    const left = this.pageSize(list, page);
    const right = this.pageSize(list, page + 1);
    if (left > 0 && right > 0 && left + right > PAGE_RECORDS * 0.75) return;
    const block = this.pageBlock(list, page);
    this.copy(this.pageBlock(list, page + 1), 0, block, left, right);
    arena.free(this.pageBlock(list, page + 1));
    this.setPageSize(list, page, left + right);
    const directory = getWord(arena, list, ROOT);
    const pages = getWord(arena, list, PAGES);
    const start = startOf(directory);
    wordsOf(arena, directory).copyWithin(start + page * 2 + 2, start + page * 2 + 4, start + pages * 2);
    setWord(arena, list, PAGES, pages === 2 ? 0 : pages - 1);
    if (pages > 2) return;
    arena.free(directory);
    setWord(arena, list, ROOT, block);
  }

  private copy(source: number, from: number, target: number, to: number, count: number): void {
    const { arena, width } = this;
    const at = startOf(source) + from * width;
    wordsOf(arena, target).set(wordsOf(arena, source).subarray(at, at + count * width), startOf(target) + to * width);
  }
}

/** Reads a list a page at a time. The unread records of the page are `words[at]` up to `words[end]`. */
export class ListCursor {
  words: Int32Array = NO_WORDS;
  at = 0;
  end = 0;
  private page = -1;
  private readonly pages: number;

  /** List 0 is empty. */
  constructor(
    private readonly lists: SortedLists,
    private readonly list: number,
  ) {
    this.pages = list === 0 ? 0 : lists.pageCount(list);
  }

  nextPage(): boolean {
    if (this.page + 1 >= this.pages) return false;
    const { lists, list } = this;
    const block = lists.pageBlock(list, ++this.page);
    this.words = wordsOf(lists.arena, block);
    this.at = startOf(block);
    this.end = this.at + lists.pageSize(list, this.page) * lists.width;
    return true;
  }

  /** Moves to the first record of the later pages that is not before the given one. Returns false if there is none. */
  seekPage(a: number, b: number, c: number): boolean {
    if (this.page + 1 >= this.pages) return false;
    const { lists } = this;
    this.page = lists.findPage(this.list, this.page + 1, a, b, c) - 1;
    this.nextPage();
    if (this.words[this.at] > a) return true;
    this.at = lists.lowerBound(this.words, this.at, (this.end - this.at) / lists.width, a, b, c);
    return this.at < this.end;
  }
}
