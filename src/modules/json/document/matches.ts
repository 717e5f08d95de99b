/**
 * The values that a path has matched, in the order in which they were found. A value can appear more than once.
 *
 * A match is the address of a slot. Resizing a container moves the slots in it, and replacing it frees them. A command
 * that changes containers therefore takes the matches in the order of `deepestFirst`.
 *
 * HOT path (benchmark: modules). The matches are valid until the next query.
 */
import { allocate, indexes, stableSort } from '../../../keyspace/scratch.js';

const FIELDS = 4;
const BASE_CAPACITY = 256;

export class Matches {
  count = 0;
  private readonly base = new Int32Array(BASE_CAPACITY * FIELDS);
  private fields = this.base;
  private readonly single = indexes(1);

  /** Empties the list, and lets go of the memory that many matches needed. */
  clear(): void {
    this.count = 0;
    this.fields = this.base;
  }

  add(slot: number, parent: number, position: number, depth: number): void {
    const at = this.count * FIELDS;
    if (at === this.fields.length) {
      const larger = allocate(Int32Array, at * 2);
      larger.set(this.fields);
      this.fields = larger;
    }
    const { fields } = this;
    fields[at] = slot;
    fields[at + 1] = parent;
    fields[at + 2] = position;
    fields[at + 3] = depth;
    this.count++;
  }

  slot(i: number): number {
    return this.fields[i * FIELDS];
  }

  /** The slot of the enclosing container, or 0 for the root. */
  parent(i: number): number {
    return this.fields[i * FIELDS + 1];
  }

  /** The position of the element or member in its container. */
  position(i: number): number {
    return this.fields[i * FIELDS + 2];
  }

  /** The number of enclosing containers. */
  depth(i: number): number {
    return this.fields[i * FIELDS + 3];
  }

  /** The numbers of the matches, ordered so that no match comes after one that contains it. */
  deepestFirst(): Uint32Array {
    return this.count === 1 ? this.single : this.sortedByDepth();
  }

  private sortedByDepth(): Uint32Array {
    return stableSort(indexes(this.count), (a, b) => this.depth(b) - this.depth(a));
  }
}
