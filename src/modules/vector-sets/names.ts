/**
 * The names of a set's elements: a hash table for lookups, and an ordered index for VRANGE.
 *
 *   directory   │ hash table (16 bytes) │ ordered index (16 bytes) │
 *   element     a sorted set member (members.ts) with a value: the id of its vector
 *
 * An element's score is the first six bytes of its name, so most comparisons read no name. HOT path.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import type { Engine } from '../../keyspace/engine.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { Members, SCORED } from '../../keyspace/types/structures/members.js';
import { IndexCursor, OrderedIndex } from '../../keyspace/types/structures/ordered-index.js';

const DIRECTORY_BYTES = 32;
/** In the arena's units of 8 bytes. */
const ORDER = 2;

function scoreOf({ u8, off, len }: Slice): number {
  let score = 0;
  for (let i = 0; i < 6; i++) score = score * 256 + (i < len ? u8[off + i] : 0);
  return score;
}

export class Names {
  private readonly arena: Arena;
  private readonly members: Members;
  private readonly order: OrderedIndex;
  private readonly cursor = new IndexCursor();
  private readonly slice = new Slice();

  constructor({ arena, tables, hasher, values }: Engine) {
    this.arena = arena;
    this.members = new Members(arena, tables, hasher);
    this.order = new OrderedIndex(arena, values.tree);
  }

  createDirectory(): number {
    const directory = this.arena.alloc(DIRECTORY_BYTES);
    const at = (directory & SEG_MASK) * 8;
    this.arena.u8[directory >>> SEG_SHIFT].fill(0, at, at + DIRECTORY_BYTES);
    return directory;
  }

  /** Returns true once the directory and all its elements are freed. */
  freeSome(directory: number, budget: number): boolean {
    if (!this.order.clearSome(directory + ORDER, budget) || !this.members.tables.clearSome(directory, budget))
      return false;
    this.arena.free(directory);
    return true;
  }

  /** The id of the element with this name, or -1. */
  find(directory: number, name: Slice): number {
    const element = this.members.find(directory, name);
    if (element === 0) return -1;
    this.members.value(element, this.slice);
    return this.slice.view.getInt32(this.slice.off, true);
  }

  /** Adds the name that `find` has just missed. */
  add(directory: number, name: Slice, id: number): number {
    const element = this.members.add(directory, name, 4, SCORED);
    this.members.setScore(element, scoreOf(name));
    this.setId(element, id);
    this.order.insert(directory + ORDER, element, name);
    return element;
  }

  setId(element: number, id: number): void {
    this.members.value(element, this.slice);
    this.slice.view.setInt32(this.slice.off, id, true);
  }

  remove(directory: number, element: number): void {
    this.order.remove(directory + ORDER, element);
    this.members.remove(directory, element);
  }

  /** The slice is valid until the next call of any method. */
  nameOf(element: number): Slice {
    this.members.key(element, this.slice);
    return this.slice;
  }

  /** The first element whose name is not below `name`, or 0. `next` continues from there. */
  seek(directory: number, name: Slice): number {
    return this.order.seek(directory + ORDER, scoreOf(name), name, this.cursor);
  }

  next(): number {
    return this.order.next(this.cursor);
  }
}
