/**
 * The operations on lists. Each takes the entry `e` of a key and hides the encoding.
 *
 * Indexes start at 0 at the head; the command handler resolves negative ones. It also deletes the key when the list is
 * empty.
 *
 * Every list is a quicklist. Newer profiles report a list as `listpack` (LIST_LISTPACK) until it outgrows one node, and
 * again once it has shrunk to half a node.
 *
 * HOT path (benchmarks: LPUSH, LRANGE). Returned slices are valid until the next write to the list.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { type Side, LEFT, RIGHT, type ElementSink } from './common.js';
import type { TypeLimits } from './limits.js';
import { kindOf, recordOf, setKind } from './record.js';
import { ListNodes } from './structures/list-nodes.js';
import { ListCursor, Quicklist } from './structures/quicklist.js';
import { LIST, LIST_LISTPACK } from '../entry.js';

export { ListCursor } from './structures/quicklist.js';

export class ListType {
  readonly lists: Quicklist;
  private readonly cursor = new ListCursor();
  private readonly found = new ListCursor();
  private readonly sought = new Slice();
  private towards: Side = RIGHT;
  private comparisonsLeft = 0;

  constructor(
    private readonly arena: Arena,
    private readonly limits: TypeLimits,
  ) {
    this.lists = new Quicklist(new ListNodes(arena, limits));
  }

  length(e: number): number {
    return this.lists.length(recordOf(this.arena, e));
  }

  /** Does not change the reported encoding. Call `willAdd` before, or `updateEncoding` after building a whole list. */
  push(e: number, side: Side, value: Slice): void {
    this.lists.push(recordOf(this.arena, e), side, value);
  }

  /** Sets the reported encoding before adding `count` elements of `bytes` in all (`listTypeTryConversionAppend`). */
  willAdd(e: number, count: number, bytes: number): void {
    if (!this.limits.listpackSetsAndLists || (kindOf(this.arena, e) === LIST && this.length(e) > 0)) return;
    const fits = this.lists.nodes.fitsOneNode(recordOf(this.arena, e), 1, count, bytes);
    setKind(this.arena, e, fits ? LIST_LISTPACK : LIST);
  }

  /** Sets the reported encoding after a change (`listTypeTryConversion`). */
  updateEncoding(e: number, change: 'new' | 'shrank'): void {
    if (!this.limits.listpackSetsAndLists || (change === 'shrank' && kindOf(this.arena, e) !== LIST)) return;
    const { nodes } = this.lists;
    const r = recordOf(this.arena, e);
    const fits = change === 'shrank' ? nodes.nodeCount(r) === 1 && nodes.fitsOneNode(r, 0.5) : nodes.fitsOneNode(r, 1);
    setKind(this.arena, e, fits ? LIST_LISTPACK : LIST);
  }

  /** Returns an upper bound on the size in bytes of the first (LEFT) or last (RIGHT) element. */
  bytesAtEnd(e: number, side: Side): number {
    const { nodes } = this.lists;
    return nodes.bytes(nodes.end(recordOf(this.arena, e), side));
  }

  /** Removes the first (LEFT) or last (RIGHT) element and passes it to `sink`. The list must not be empty. */
  pop(e: number, side: Side, sink: ElementSink): void {
    this.take(e, side, sink);
    this.updateEncoding(e, 'shrank');
  }

  /** Like `pop`, but does not change the reported encoding. */
  take(e: number, side: Side, sink: ElementSink): void {
    this.lists.pop(recordOf(this.arena, e), side, sink);
  }

  /** Removes the first (LEFT) or last (RIGHT) element without reading it. */
  dropEnd(e: number, side: Side): void {
    this.lists.dropEnd(recordOf(this.arena, e), side);
    this.updateEncoding(e, 'shrank');
  }

  /** Points `out` at the element at `index`. Returns false if the index is out of range. */
  at(e: number, index: number, out: Slice): boolean {
    if (!this.lists.seek(recordOf(this.arena, e), index, this.cursor)) return false;
    this.lists.read(this.cursor, out);
    return true;
  }

  /**
   * Passes `n` elements to `sink`, starting at `index` and moving in the direction `towards`. All `n` elements must
   * exist.
   */
  range(e: number, index: number, n: number, towards: Side, sink: ElementSink): void {
    this.lists.range(recordOf(this.arena, e), index, n, towards, sink);
  }

  // ---- iteration -----------------------------------------------------------

  /** Positions a cursor at `index`. Then call `read` and `step` until `step` returns false. */
  seek(e: number, index: number, cursor: ListCursor): boolean {
    return this.lists.seek(recordOf(this.arena, e), index, cursor);
  }

  read(cursor: ListCursor, out: Slice): void {
    this.lists.read(cursor, out);
  }

  step(cursor: ListCursor, towards: Side): boolean {
    return this.lists.step(cursor, towards);
  }

  // ---- searching -----------------------------------------------------------

  /**
   * Starts an LPOS search for `value` at the `from` end of the list. The search compares at most `maxCompared`
   * elements. Call `nextFound` to get each match.
   */
  search(e: number, value: Slice, from: Side, maxCompared: number): void {
    const r = recordOf(this.arena, e);
    this.sought.setFrom(value);
    this.towards = from === LEFT ? RIGHT : LEFT;
    this.comparisonsLeft = maxCompared;
    this.lists.seek(r, from === LEFT ? 0 : this.lists.length(r) - 1, this.found);
  }

  /** The index of the next element that equals the value passed to `search`, or −1. */
  nextFound(): number {
    const { found, lists } = this;
    const before = found.index;
    lists.setSearchValue(this.sought);
    const hit = lists.match(found, this.towards, this.comparisonsLeft);
    const index = found.index;
    this.comparisonsLeft -= Math.abs(index - before) + 1;
    if (!hit) return -1;
    lists.step(found, this.towards);
    return index;
  }

  // ---- modification --------------------------------------------------------

  /** Replaces the element at `index` (LSET). Returns false if the index is out of range. */
  set(e: number, index: number, value: Slice): boolean {
    const r = recordOf(this.arena, e);
    this.willAdd(e, 1, value.len);
    if (!this.lists.seek(r, index, this.cursor)) return false;
    this.lists.replace(r, this.cursor, value);
    this.updateEncoding(e, 'shrank');
    return true;
  }

  /** LINSERT: inserts a value next to the first element that equals `pivot`. Returns false if there is none. */
  insert(e: number, side: Side, pivot: Slice, value: Slice): boolean {
    const r = recordOf(this.arena, e);
    this.willAdd(e, 1, value.len);
    this.lists.setSearchValue(pivot);
    this.lists.seek(r, 0, this.cursor);
    if (!this.lists.match(this.cursor, RIGHT, Number.MAX_SAFE_INTEGER)) return false;
    this.lists.insert(r, this.cursor, side, value);
    return true;
  }

  /** LREM: removes up to `limit` elements equal to `value`, starting at one end. Returns the number removed. */
  remove(e: number, value: Slice, from: Side, limit: number): number {
    const removed = this.lists.removeEqual(recordOf(this.arena, e), value, from, limit);
    if (removed > 0) this.updateEncoding(e, 'shrank');
    return removed;
  }

  /** LTRIM: removes `atHead` elements at the head and `atTail` at the tail. The sum must not exceed the length. */
  trim(e: number, atHead: number, atTail: number): void {
    const r = recordOf(this.arena, e);
    this.lists.cutEnd(r, LEFT, atHead);
    this.lists.cutEnd(r, RIGHT, atTail);
    this.updateEncoding(e, 'shrank');
  }

  // ---- operations on a record (values.ts) ----------------------------------

  copy(from: number, to: number): void {
    this.lists.copy(from, to);
  }

  memory(r: number, samples = Number.POSITIVE_INFINITY): number {
    return this.lists.memory(r, samples);
  }
}
