/**
 * Operations on a JSON value with everything in it: free, copy, compare, merge and measure. They recurse, which is safe
 * because no document is deeper than MAX_DEPTH.
 *
 * HOT path (benchmark: modules). Variables: `s` is the address of a slot.
 */
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import type { JsonArrays } from './arrays.js';
import { type JsonObjects, NOT_FOUND } from './objects.js';
import {
  ARRAY,
  BOOLEAN,
  isContainer,
  isNumber,
  isSignedInteger,
  type JsonSlots,
  NULL,
  OBJECT,
  SLOT_BYTES,
  STRING,
} from './slots.js';

export class JsonTrees {
  /** The work that `equals` has done, in the unit of `weight`. The caller resets it. */
  compared = 0;
  private readonly arena: Arena;
  private readonly text = new Slice();

  constructor(
    private readonly slots: JsonSlots,
    private readonly arrays: JsonArrays,
    private readonly objects: JsonObjects,
  ) {
    this.arena = slots.arena;
  }

  /** Allocates a slot outside any document, with null or an empty container in it. `release` frees it. */
  temporary(type: number): number {
    const s = this.arena.alloc(SLOT_BYTES);
    this.slots.setTagged(s, type, 0);
    return s;
  }

  release(temporary: number): void {
    this.free(temporary);
    this.arena.free(temporary);
  }

  /** Frees the blocks of a value and zeroes its slot. */
  free(s: number): void {
    if (this.slots.block(s) !== 0) this.freeBlocks(s);
    this.slots.setWords(s, 0, 0);
  }

  private freeBlocks(s: number): void {
    const { slots, arrays } = this;
    if (!isContainer(slots.type(s))) return this.arena.free(slots.low(s));
    const length = arrays.length(s);
    for (let i = 0, child = 0; i < length; i++) {
      child = arrays.next(s, i, child);
      if (slots.block(child) !== 0) this.freeBlocks(child);
    }
    arrays.truncate(s, 0);
  }

  /**
   * Frees about `budget` slots from the end of a value that is no longer in use.
   * @returns the unused budget; the value is gone if it is above 0
   */
  freeSome(s: number, budget: number): number {
    const { arrays } = this;
    if (isContainer(this.slots.type(s))) {
      let length = arrays.length(s);
      while (length > 0 && budget > 0) {
        budget = this.freeSome(arrays.at(s, length - 1), budget);
        if (budget > 0) {
          length--;
          budget--;
        }
      }
      arrays.truncate(s, length);
      if (length > 0) return 0;
    }
    this.free(s);
    return Math.max(budget, 1);
  }

  /** Replaces the value in `to` with the value in `from`, which is left zeroed. */
  replace(to: number, from: number): void {
    this.free(to);
    this.slots.move(from, to);
  }

  /** Copies a value into a slot that owns nothing. If memory runs out, `to` holds a part that can be freed. */
  copy(from: number, to: number): void {
    const { slots, arrays } = this;
    const type = slots.type(from);
    if (slots.block(from) === 0) slots.setWords(to, slots.low(from), slots.high(from));
    else if (type === STRING) slots.setString(to, slots.string(from, this.text));
    else if (isNumber(type)) slots.setBigInteger(to, slots.bigInteger(from));
    else {
      const length = arrays.length(from);
      slots.setTagged(to, type, 0);
      arrays.grow(to, length);
      for (let i = 0; i < length; i++) this.copy(arrays.at(from, i), arrays.at(to, i));
      if (type === OBJECT) this.objects.reindex(to);
    }
  }

  /** Applies a merge patch (RFC 7396). */
  merge(s: number, patch: number): void {
    const { slots, objects } = this;
    if (slots.type(patch) !== OBJECT) {
      this.free(s);
      return this.copy(patch, s);
    }
    if (slots.type(s) !== OBJECT) {
      this.free(s);
      slots.setTagged(s, OBJECT, 0);
    }
    for (let p = 0; p < objects.size(patch); p++) {
      const name = slots.string(objects.nameAt(patch, p), this.text);
      const value = objects.valueAt(patch, p);
      const m = objects.find(s, name);
      if (slots.type(value) !== NULL) this.merge(m === NOT_FOUND ? objects.add(s, name) : objects.valueAt(s, m), value);
      else if (m !== NOT_FOUND) this.removeMember(s, m);
    }
  }

  removeMember(s: number, m: number): void {
    this.free(this.objects.valueAt(s, m));
    this.objects.remove(s, m);
  }

  /** Deep equality. The order of members does not matter. If `isStrict`, 1 and 1.0 differ. */
  equals(a: number, b: number, isStrict: boolean): boolean {
    const { slots, arrays, objects } = this;
    const type = slots.type(a);
    this.compared++;
    if (isNumber(type)) return isNumber(slots.type(b)) && this.numbersEqual(a, b, isStrict);
    if (type !== slots.type(b)) return false;
    if (type === NULL || type === BOOLEAN) return slots.low(a) === slots.low(b);
    if (type === STRING) return slots.stringEquals(a, this.comparedText(b));
    const length = arrays.length(a);
    if (length !== arrays.length(b)) return false;
    if (type === ARRAY) {
      for (let i = 0; i < length; i++) if (!this.equals(arrays.at(a, i), arrays.at(b, i), isStrict)) return false;
      return true;
    }
    for (let m = 0; m < objects.size(a); m++) {
      const other = objects.find(b, this.comparedText(objects.nameAt(a, m)));
      if (other === NOT_FOUND || !this.equals(objects.valueAt(a, m), objects.valueAt(b, other), isStrict)) return false;
    }
    return true;
  }

  private comparedText(s: number): Slice {
    const text = this.slots.string(s, this.text);
    this.compared += text.len >>> 3;
    return text;
  }

  private numbersEqual(a: number, b: number, isStrict: boolean): boolean {
    const { slots } = this;
    const isExact = isSignedInteger(slots.type(a));
    if (slots.number(a) !== slots.number(b)) return false;
    if (isExact !== isSignedInteger(slots.type(b))) return !isStrict;
    return !isExact || slots.block(a) === 0 || slots.bigInteger(a) === slots.bigInteger(b);
  }

  /** The arena bytes of a value, without its own slot. */
  memory(s: number): number {
    const { slots, arrays } = this;
    const block = slots.block(s);
    if (block === 0) return 0;
    if (!isContainer(slots.type(s))) return this.arena.capacity(block);
    let bytes = arrays.memory(s);
    for (let i = arrays.length(s) - 1; i >= 0; i--) bytes += this.memory(arrays.at(s, i));
    return bytes;
  }

  /**
   * The size of a value in slots, with one more for every 8 bytes of a string. Unlike `memory`, it is the same on every
   * replica. Counting stops soon after `limit`.
   */
  weight(s: number, limit: number): number {
    const { slots, arrays } = this;
    const type = slots.type(s);
    if (!isContainer(type)) return type === STRING ? 1 + (slots.stringLength(s) >>> 3) : 1;
    const length = arrays.length(s);
    if (length > limit) return length;
    let weight = 1;
    for (let i = 0; i < length && weight <= limit; i++) weight += this.weight(arrays.at(s, i), limit - weight);
    return weight;
  }
}
