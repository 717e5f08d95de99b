/**
 * The pages of an array, in a B+ tree by first index. A page is named by the address of its entry in a leaf.
 *
 * An inner entry has the first index of its child. Nodes are never merged: their blocks grow and shrink with their
 * entries, and an empty node is removed. A failed allocation leaves a valid tree.
 *
 * HOT path (benchmark: arrays). A page's address is valid until the next `insert` or `remove`.
 */
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import {
  BLOCK,
  ENTRY_UNITS,
  FANOUT_BITS,
  HEADER_UNITS,
  HIGH,
  LOW,
  NO_PAGE,
  NODE_HEIGHT,
  NODE_SIZE,
  RECORD_ROOT,
  ROOT_PAGE_BITS,
  ROOT_PAGES,
} from './layout.js';
import { Words } from './words.js';

/** A split at the end of the array moves one entry, and leaves the power of two that `search` expects. */
const MAX_ENTRIES = 2 ** FANOUT_BITS + 1;
/** Each level takes 128 times as many insertions as the one below. */
const MAX_LEVELS = 10;
const SHRINK_RATIO = 4;

const entryAt = (node: number, position: number): number => node + HEADER_UNITS + position * ENTRY_UNITS;
const bytesFor = (entries: number): number => entryAt(0, entries) << 3;

export class Directory {
  /** The base 2 logarithm of the page size. */
  pageBits = 0;
  private r = 0;
  private root = 0;
  private height = 0;
  /** The path to the current page, by level. The leaf is level 0. */
  private readonly nodes = new Int32Array(MAX_LEVELS);
  private readonly positions = new Int32Array(MAX_LEVELS);
  private readonly words: Words;

  constructor(private readonly arena: Arena) {
    this.words = new Words(arena);
  }

  /** `pageSize` applies only to an array without pages. */
  open(r: number, pageSize: number): void {
    const root = this.words.get(r, RECORD_ROOT);
    this.r = r;
    this.root = root;
    const i32 = this.arena.i32[root >>> SEG_SHIFT];
    const at = (root & SEG_MASK) << 1;
    this.height = root === 0 ? 0 : i32[at + NODE_HEIGHT];
    this.pageBits = root === 0 ? 31 - Math.clz32(pageSize) : i32[at + ROOT_PAGE_BITS];
  }

  get pages(): number {
    return this.root === 0 ? 0 : this.words.get(this.root, ROOT_PAGES);
  }

  /** The last page. The current page does not change. */
  get last(): number {
    if (this.root === 0) return NO_PAGE;
    for (let node = this.root, level = this.height; ; level--) {
      const entry = entryAt(node, this.sizeOf(node) - 1);
      if (level === 0) return entry;
      node = this.words.get(entry, BLOCK);
    }
  }

  /** Goes to the last page that starts at or before an index. If there is none, goes before the first page. */
  seek(high: number, low: number): number {
    if (this.root === 0) return NO_PAGE;
    for (let node = this.root, level = this.height; ; level--) {
      const found = this.search(node, level, high, low);
      const position = level === 0 ? found : Math.max(found, 0);
      this.nodes[level] = node;
      this.positions[level] = position;
      if (level === 0) return position < 0 ? NO_PAGE : entryAt(node, position);
      node = this.words.get(entryAt(node, position), BLOCK);
    }
  }

  /** Goes to the next page (1) or the previous one (-1). */
  step(direction: number, level = 0): number {
    if (this.root === 0 || level > this.height) return NO_PAGE;
    const { nodes, positions } = this;
    positions[level] += direction;
    if (positions[level] < 0 || positions[level] >= this.sizeOf(nodes[level])) {
      const parent = this.step(direction, level + 1);
      if (parent === NO_PAGE) return NO_PAGE;
      nodes[level] = this.words.get(parent, BLOCK);
      positions[level] = direction > 0 ? 0 : this.sizeOf(nodes[level]) - 1;
    }
    return entryAt(nodes[level], positions[level]);
  }

  /** Adds a zeroed page after the current one, and goes to it. */
  insert(high: number, low: number): number {
    const { words } = this;
    if (this.root === 0) {
      this.nodes[0] = this.createNode(0, 0);
      this.positions[0] = -1;
      this.setRoot(this.nodes[0], 0);
    }
    while (this.sizeOf(this.nodes[0]) === MAX_ENTRIES) {
      this.split(0);
      this.seek(high, low);
    }
    this.reserveEntry(0);
    const page = this.insertEntry(0);
    words.setPair(page, high, low);
    for (let unit = 1; unit < ENTRY_UNITS; unit++) words.setPair(page + unit, 0, 0);
    this.updateParents(0);
    words.add(this.root, ROOT_PAGES, 1);
    return page;
  }

  /** Removes the current page, and goes to the previous one. */
  remove(): number {
    const { arena, words, nodes, positions } = this;
    const page = entryAt(nodes[0], positions[0]);
    const high = words.get(page, HIGH);
    const low = words.get(page, LOW);
    words.add(this.root, ROOT_PAGES, -1);
    let level = 0;
    while (level <= this.height && this.sizeOf(nodes[level]) === 1) arena.free(nodes[level++]);
    if (level > this.height) this.setRoot(0, 0);
    else this.removeEntry(level);
    if (positions[0] > 0) return this.step(-1);
    while (this.height > 0 && this.sizeOf(this.root) === 1) {
      const { root } = this;
      this.setRoot(words.get(entryAt(root, 0), BLOCK), this.pages);
      arena.free(root);
    }
    return this.seek(high, low);
  }

  /** Returns the position of the last entry that starts at or before an index, or -1. */
  private search(node: number, level: number, high: number, low: number): number {
    const i32 = this.arena.i32[node >>> SEG_SHIFT];
    const first = entryAt(node & SEG_MASK, 0) << 1;
    let start = 0;
    let end = i32[((node & SEG_MASK) << 1) + NODE_SIZE];
    // The guess is right for an array without missing pages, and for appending. The entry after it confirms that.
    const guess = Math.min(end - 1, ((low - i32[first + LOW]) >>> this.pageBits) >>> (level * FANOUT_BITS));
    for (let position = guess; start < end; ) {
      const at = first + position * ENTRY_UNITS * 2;
      const isAfter = i32[at + HIGH] === high ? i32[at + LOW] >>> 0 > low >>> 0 : i32[at + HIGH] >>> 0 > high >>> 0;
      if (isAfter) end = position;
      else if (i32[at + LOW] === low && i32[at + HIGH] === high) return position;
      else start = position + 1;
      position = position === guess && !isAfter ? start : (start + end) >> 1;
    }
    return start - 1;
  }

  /** Splits a full node of the path, or takes one step to make room in its parent. The path is then invalid. */
  private split(level: number): void {
    const { nodes, positions } = this;
    if (level === this.height) {
      const root = this.createNode(level + 1, 1);
      this.link(entryAt(root, 0), this.root);
      return this.setRoot(root, this.pages);
    }
    if (this.sizeOf(nodes[level + 1]) === MAX_ENTRIES) return this.split(level + 1);
    const moved = entryAt(nodes[0], positions[0]) === this.last ? 1 : MAX_ENTRIES >> 1;
    const kept = MAX_ENTRIES - moved;
    this.reserveEntry(level + 1);
    const sibling = this.createNode(level, moved);
    this.words.copy(entryAt(sibling, 0), entryAt(nodes[level], kept), (moved * ENTRY_UNITS) << 3);
    this.words.set(nodes[level], NODE_SIZE, kept);
    this.link(this.insertEntry(level + 1), sibling);
  }

  private reserveEntry(level: number): void {
    const node = this.nodes[level];
    if (bytesFor(this.sizeOf(node) + 1) > this.arena.capacity(node)) this.resize(level);
  }

  private insertEntry(level: number): number {
    const node = this.nodes[level];
    const position = ++this.positions[level];
    this.words.move(entryAt(node, 0), ENTRY_UNITS << 3, position + 1, position, this.sizeOf(node));
    this.words.add(node, NODE_SIZE, 1);
    return entryAt(node, position);
  }

  private removeEntry(level: number): void {
    const { arena, words } = this;
    const node = this.nodes[level];
    const position = this.positions[level];
    words.move(entryAt(node, 0), ENTRY_UNITS << 3, position, position + 1, this.sizeOf(node));
    words.add(node, NODE_SIZE, -1);
    this.updateParents(level);
    if (bytesFor(this.sizeOf(node)) * SHRINK_RATIO < arena.capacity(node) && !arena.isShort) this.resize(level);
  }

  private resize(level: number): void {
    const { nodes } = this;
    const size = this.sizeOf(nodes[level]);
    const capacity = Math.min(MAX_ENTRIES, size + (size >> 1) + 1);
    const { pages } = this;
    nodes[level] = this.arena.realloc(nodes[level], bytesFor(capacity), bytesFor(size));
    if (level === this.height) this.setRoot(nodes[level], pages);
    else this.link(entryAt(nodes[level + 1], this.positions[level + 1]), nodes[level]);
  }

  /** Passes a node's changed first index up the path. */
  private updateParents(from: number): void {
    const { nodes, positions } = this;
    for (let level = from; level < this.height && positions[level] === 0; level++)
      this.link(entryAt(nodes[level + 1], positions[level + 1]), nodes[level]);
  }

  private link(entry: number, child: number): void {
    const { words } = this;
    words.setPair(entry, words.get(entryAt(child, 0), HIGH), words.get(entryAt(child, 0), LOW));
    words.set(entry, BLOCK, child);
  }

  private createNode(height: number, size: number): number {
    const node = this.arena.alloc(bytesFor(Math.max(size, 1)));
    this.words.setPair(node, size, height);
    return node;
  }

  private setRoot(root: number, pages: number): void {
    this.words.set(this.r, RECORD_ROOT, root);
    if (root !== 0) {
      this.words.set(root, ROOT_PAGES, pages);
      this.words.set(root, ROOT_PAGE_BITS, this.pageBits);
    }
    this.open(this.r, 1 << this.pageBits);
  }

  private sizeOf(node: number): number {
    return this.words.get(node, NODE_SIZE);
  }
}
