/**
 * Count-min sketches, counter for counter as RedisBloom builds them.
 *
 * A sketch has `depth` rows of `width` unsigned 32-bit counters. Row i hashes an item with the seed i. The estimate
 * for an item is the smallest of its counters. A counter stops at its maximum.
 *
 * HOT path. Variables: `r` is the address of the record.
 */
import { murmur32 } from '../../../base/murmur.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { BLOCK_FIELDS, Sketches } from './sketches.js';

/** The fields of the head. TOTAL is the sum of all increments. */
export const WIDTH = 0;
export const DEPTH = 1;
export const TOTAL = 2;

export const COUNTER_BYTES = 4;
export const MAX_COUNT = 0xffff_ffff;

export interface WeightedSketch {
  readonly r: number;
  readonly weight: number;
}

export class CountMinSketches extends Sketches {
  constructor(arena: Arena) {
    super(arena, TOTAL + 1, BLOCK_FIELDS);
  }

  create(r: number, width: number, depth: number): void {
    this.createHead(r, [width, depth, 0]);
    this.addBlock(r, width * depth * COUNTER_BYTES);
  }

  /** Adds to the item's counters and returns its new estimate. With 0, it only returns the estimate. */
  increment(r: number, item: Slice, by: number): number {
    const address = this.address(r, 0);
    const words = this.arena.i32[address >>> SEG_SHIFT];
    const start = (address & SEG_MASK) << 1;
    const width = this.get(r, WIDTH) >>> 0;
    let estimate = MAX_COUNT;
    for (let row = this.get(r, DEPTH) - 1; row >= 0; row--) {
      const at = start + row * width + ((murmur32(item, row) >>> 0) % width);
      const count = Math.min((words[at] >>> 0) + by, MAX_COUNT);
      words[at] = count;
      estimate = Math.min(estimate, count);
    }
    this.increase(r, TOTAL, by);
    return estimate;
  }

  /**
   * Replaces the counters by a weighted sum of sketches with the same dimensions, which may include this one. Returns
   * false, without a change, if a sum does not fit.
   */
  merge(r: number, sources: readonly WeightedSketch[]): boolean {
    const counters = sources.map((source) => this.counters(source.r));
    const sumOf = (count: (source: number) => number): number => {
      let sum = 0;
      for (let i = 0; i < sources.length; i++) {
        if (count(i) !== 0) sum += count(i) * sources[i].weight;
        if (!Number.isSafeInteger(sum)) return -1;
      }
      return sum;
    };
    const target = this.counters(r);
    let at = 0;
    const counter = (source: number): number => counters[source][at];
    for (; at < target.length; at++) {
      const sum = sumOf(counter);
      if (sum < 0 || sum > MAX_COUNT) return false;
    }
    const total = sumOf((source) => this.get(sources[source].r, TOTAL));
    if (total < 0) return false;
    for (at = 0; at < target.length; at++) target[at] = sumOf(counter);
    this.set(r, TOTAL, total);
    return true;
  }

  private counters(r: number): Uint32Array {
    const bytes = this.bytes(r, 0);
    return new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / COUNTER_BYTES);
  }

  save(r: number, out: ModuleOutput): void {
    for (const field of [WIDTH, DEPTH, TOTAL]) out.unsigned(this.get(r, field));
    out.string(this.bytes(r, 0));
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const [width, depth, total] = yield* readNumbers(input, FIELD.UNSIGNED, FIELD.UNSIGNED, FIELD.UNSIGNED);
    yield FIELD.STRING;
    if (input.bytes.len === 0 || input.bytes.len !== width * depth * COUNTER_BYTES) return false;
    this.createHead(r, [width, depth, Math.min(total, Number.MAX_SAFE_INTEGER)]);
    this.loadBlock(r, input);
    return true;
  }
}
