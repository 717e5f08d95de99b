/**
 * The links of an HNSW graph. Every link exists in both directions, so a node knows who refers to it. That allows
 * deletion without tombstones, and Redis requires it of a vector set in a file.
 *
 *   record        │ level │ upper block │ degree │ 2M links of layer 0 │
 *   upper block   │ degree │ M links of layer 1 │ degree │ M links of layer 2 │ …      in the arena
 *
 * HOT path. A list of links is at `listAt` in the array `wordsOf`.
 */
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { Records, type VectorMemory } from './memory.js';
import type { Neighbors } from './workspace.js';

const LEVEL = 0;
const UPPER = 1;
const BOTTOM_LIST = 2;

export interface NodeGuard {
  /** Called before the level, the links or the index of a node change. */
  willChange(node: number): void;
}

export class Links extends Records {
  guard: NodeGuard | null = null;
  private upperBytes = 0;

  constructor(
    memory: VectorMemory,
    readonly m: number,
  ) {
    super(memory, (BOTTOM_LIST + 1 + 2 * m) * 4);
  }

  override get bytes(): number {
    return super.bytes + this.upperBytes;
  }

  /** The highest layer of a node, or -1 if it is in none. */
  level(node: number): number {
    return this.word(node, LEVEL);
  }

  /** Changes the level of a node that has no links. */
  setLevel(node: number, level: number): void {
    this.guard?.willChange(node);
    const { arena } = this.memory;
    const before = arena.used;
    const block = level > 0 ? arena.alloc(level * (this.m + 1) * 4) : 0;
    if (this.level(node) > 0) arena.free(this.word(node, UPPER));
    this.upperBytes += arena.used - before;
    this.setWord(node, LEVEL, level);
    this.setWord(node, UPPER, block);
    for (let layer = 1; layer <= level; layer++) this.wordsOf(node, layer)[this.listAt(node, layer)] = 0;
  }

  wordsOf(node: number, layer: number): Int32Array {
    return layer === 0 ? this.segment.i32 : this.memory.arena.i32[this.word(node, UPPER) >>> SEG_SHIFT];
  }

  listAt(node: number, layer: number): number {
    if (layer === 0) return (this.address(node) >>> 2) + BOTTOM_LIST;
    return ((this.word(node, UPPER) & SEG_MASK) << 1) + (layer - 1) * (this.m + 1);
  }

  maxDegree(layer: number): number {
    return layer === 0 ? 2 * this.m : this.m;
  }

  degree(node: number, layer: number): number {
    return this.wordsOf(node, layer)[this.listAt(node, layer)];
  }

  isFull(node: number, layer: number): boolean {
    return this.degree(node, layer) === this.maxDegree(layer);
  }

  neighbor(node: number, layer: number, index: number): number {
    return this.wordsOf(node, layer)[this.listAt(node, layer) + 1 + index];
  }

  neighbors(node: number, layer: number, out: Neighbors): Neighbors {
    const words = this.wordsOf(node, layer);
    const list = this.listAt(node, layer);
    out.clear();
    for (let i = 1; i <= words[list]; i++) out.append(words[list + i], 0);
    return out;
  }

  areLinked(a: number, b: number, layer: number): boolean {
    return this.find(a, b, layer) >= 0;
  }

  /** Both nodes must have room. */
  link(a: number, b: number, layer: number): void {
    this.addHalf(a, b, layer);
    this.addHalf(b, a, layer);
  }

  unlink(a: number, b: number, layer: number): void {
    this.removeHalf(a, b, layer);
    this.removeHalf(b, a, layer);
  }

  /** Gives a node the index of another one, which must be in no layer. */
  protected renumber(from: number, to: number): void {
    this.guard?.willChange(from);
    for (let layer = this.level(from); layer >= 0; layer--) {
      for (let i = this.degree(from, layer) - 1; i >= 0; i--) {
        const other = this.neighbor(from, layer, i);
        this.guard?.willChange(other);
        this.wordsOf(other, layer)[this.find(other, from, layer)] = to;
      }
    }
    this.copy(from, to);
  }

  /** Frees the last `budget` nodes of a graph that is no longer used. Returns true when nothing is left. */
  freeSome(budget: number): boolean {
    const count = Math.max(0, this.count - budget);
    for (let node = count; node < this.count; node++) if (this.level(node) > 0) this.setLevel(node, 0);
    this.memory.arena.used -= (this.count - count) * this.stride;
    this.count = count;
    if (count === 0) this.truncate(0);
    return count === 0;
  }

  private find(node: number, other: number, layer: number): number {
    const words = this.wordsOf(node, layer);
    const list = this.listAt(node, layer);
    for (let at = list + words[list]; at > list; at--) if (words[at] === other) return at;
    return -1;
  }

  private addHalf(node: number, other: number, layer: number): void {
    this.guard?.willChange(node);
    const words = this.wordsOf(node, layer);
    const list = this.listAt(node, layer);
    words[list + ++words[list]] = other;
  }

  private removeHalf(node: number, other: number, layer: number): void {
    this.guard?.willChange(node);
    const words = this.wordsOf(node, layer);
    const list = this.listAt(node, layer);
    words[this.find(node, other, layer)] = words[list + words[list]];
    words[list]--;
  }
}
