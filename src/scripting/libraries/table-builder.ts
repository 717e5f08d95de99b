/**
 * Builds a small table from values on Lua's stack, allocating it once.
 *
 * A table that is filled key by key is rehashed at 1, 2, 3, 5 and 9 keys. Creating it at its final size would avoid
 * that, but scripts can see the difference: each rehash moves the keys, and their positions decide the order of `pairs`
 * and of cjson.encode. So this class replays Lua's insertions (`newkey` in ltable.c) on small arrays of indexes, and
 * then writes the resulting nodes.
 *
 * HOT path (benchmark: jobs).
 */
import type { Lua } from '../lua.js';
import { LuaValues, NOTHING, VALUE_BYTES } from '../lua-values.js';

/** The maximum number of items or fields. A power of two. */
export const MAX_BUILT = 16;
const PAIR_BYTES = 2 * VALUE_BYTES;
const NONE = -1;

export class TableBuilder {
  private readonly values: LuaValues;
  /** For each pair on the stack: the hash of its key, and the key's address. Equal strings have the same address. */
  private readonly hashes = new Int32Array(MAX_BUILT);
  private readonly keys = new Int32Array(MAX_BUILT);
  /** For each node: the pair that it holds, and the next node in its collision chain. */
  private readonly pairs = new Int8Array(MAX_BUILT);
  private readonly next = new Int8Array(MAX_BUILT);
  private readonly oldPairs = new Int8Array(MAX_BUILT);
  private size = 0;
  private lastFree = 0;

  constructor(private readonly lua: Lua) {
    this.values = new LuaValues(lua);
  }

  /** Replaces the top `count` values with an array of them. There must be at least one, and none may be nil. */
  list(state: number, count: number): void {
    const { values } = this;
    this.lua.api.lua_createtable(state, 1 << (32 - Math.clz32(count - 1)), 0); // appending doubles the array part
    const table = values.top(state);
    const first = table - count * VALUE_BYTES;
    const items = values.inArray(table, 1);
    for (let i = 0; i < count; i++) values.copy(items + i * VALUE_BYTES, first + i * VALUE_BYTES);
    values.collapse(state, first);
  }

  /** Like `list`, for `count` pairs of a string key and a value. The last value of a repeated key wins. */
  object(state: number, count: number): void {
    const { values, pairs, next } = this;
    this.layOut(values.top(state) + VALUE_BYTES - count * PAIR_BYTES, count);
    this.lua.api.lua_createtable(state, 0, this.size); // may move the stack
    const table = values.top(state);
    const first = table - count * PAIR_BYTES;
    for (let node = 0; node < this.size; node++) {
      if (pairs[node] === NONE) continue;
      const key = first + pairs[node]! * PAIR_BYTES;
      const following = next[node] === NONE ? NOTHING : values.node(table, next[node]!);
      values.setNode(values.node(table, node), key, key + VALUE_BYTES, following);
    }
    values.finishNodes(table, this.lastFree);
    values.collapse(state, first);
  }

  private layOut(first: number, count: number): void {
    const { values, hashes, keys } = this;
    this.clear(1);
    for (let pair = 0, used = 0; pair < count; pair++) {
      hashes[pair] = values.hash(first + pair * PAIR_BYTES);
      keys[pair] = values.bytes(first + pair * PAIR_BYTES);
      if (this.replace(pair)) continue;
      if (used++ === this.size) this.grow();
      this.insert(pair);
    }
  }

  private clear(size: number): void {
    this.size = this.lastFree = size;
    for (let node = 0; node < size; node++) this.pairs[node] = this.next[node] = NONE;
  }

  /** If a node has the same key, puts the pair there and returns true. */
  private replace(pair: number): boolean {
    const { pairs, keys } = this;
    for (let node = this.mainNode(pair); node !== NONE && pairs[node] !== NONE; node = this.next[node]!) {
      if (keys[pairs[node]!] !== keys[pair]) continue;
      pairs[node] = pair;
      return true;
    }
    return false;
  }

  /** Doubles a full table. Lua inserts the old nodes again, starting with the last. */
  private grow(): void {
    const { size, pairs, oldPairs } = this;
    for (let node = 0; node < size; node++) oldPairs[node] = pairs[node]!;
    this.clear(size * 2);
    for (let node = size - 1; node >= 0; node--) this.insert(oldPairs[node]!);
  }

  private mainNode(pair: number): number {
    return this.hashes[pair]! & (this.size - 1);
  }

  private insert(pair: number): void {
    const { pairs, next } = this;
    const main = this.mainNode(pair);
    const occupant = pairs[main]!;
    pairs[main] = pair;
    if (occupant === NONE) return;
    let free = this.lastFree - 1;
    while (pairs[free] !== NONE) free--;
    this.lastFree = free;
    next[free] = next[main]!;
    let previous = this.mainNode(occupant);
    if (previous === main) {
      // The occupant stays in its main node, and the new pair follows it in the chain.
      pairs[main] = occupant;
      pairs[free] = pair;
      next[main] = free;
    } else {
      // The occupant belongs to another chain, and moves to the free node.
      while (next[previous] !== main) previous = next[previous]!;
      next[previous] = free;
      pairs[free] = occupant;
      next[main] = NONE;
    }
  }
}
