/**
 * The vectors of a set, normalized and quantized. The distance is 1 minus the cosine, from 0 to 2.
 *
 *   header   │ range f32 │ length before normalization f32 │ element │ attributes │
 *
 * Files and VEMB RAW contain these bytes, so every step is rounded to single precision as in Redis. HOT path.
 */
import type { VectorMemory } from '../vectors/memory.js';
import { HEADER_BYTES, VectorStore } from '../vectors/vector-store.js';
import type { Neighbors } from '../vectors/workspace.js';

/** The numbers of the quantizations in a file. */
export const NOQUANT = 0;
export const Q8 = 1;
export const BIN = 2;
export const QUANTIZATIONS = [
  { option: 'noquant', name: 'f32', type: 'FLOAT32' },
  { option: 'q8', name: 'int8', type: 'INT8' },
  { option: 'bin', name: 'bin', type: 'BIT' },
] as const;

/** The words of the header. Under Q8, the codes -127 to 127 stand for -range to range. */
export const RANGE = 0;
export const LENGTH = 1;
export const ELEMENT = 2;
export const ATTRIBUTES = 3;

export class UnitStore extends VectorStore {
  constructor(
    memory: VectorMemory,
    dimension: number,
    readonly quantization: number,
  ) {
    super(memory, QUANTIZATIONS[quantization].type, dimension, quantization === BIN ? 'hamming' : 'dot');
  }

  /** The size of a vector in a file. */
  get rawBytes(): number {
    if (this.quantization === BIN) return Math.ceil(this.dimension / 64) * 8;
    return this.quantization === Q8 ? this.dimension : this.dimension * 4;
  }

  /** A view of the quantized elements. */
  raw(id: number): Uint8Array {
    const at = this.header(id) + HEADER_BYTES;
    return this.segment.u8.subarray(at, at + this.rawBytes);
  }

  float(id: number, word: typeof RANGE | typeof LENGTH): number {
    return this.segment.f32[(this.header(id) >>> 2) + word];
  }

  write(id: number, values: Float32Array): void {
    const { dimension, quantization } = this;
    const { i8, f32 } = this.segment;
    const header = this.header(id) >>> 2;
    const at = this.clearElements(id);
    const length = lengthOf(values, dimension);
    f32[header + LENGTH] = length;
    f32[header + RANGE] = quantization === Q8 ? this.writeCodes(at, values, length) : 0;
    if (quantization === NOQUANT) for (let i = 0; i < dimension; i++) f32[(at >>> 2) + i] = values[i] / length;
    if (quantization === BIN)
      for (let i = 0; i < dimension; i++) i8[at + (i >> 3)] |= +(values[i] / length > 0) << (i & 7);
  }

  /** Restores a vector as far as its quantization allows. */
  read(id: number, values: Float32Array): void {
    const { i8, f32 } = this.segment;
    const at = this.header(id) + HEADER_BYTES;
    const length = this.float(id, LENGTH);
    const range = this.float(id, RANGE);
    for (let i = 0; i < this.dimension; i++) {
      if (this.quantization === BIN) values[i] = ((i8[at + (i >> 3)] >> (i & 7)) & 1) * 2 - 1;
      else if (this.quantization === Q8) values[i] = Math.fround(Math.fround(i8[at + i] * range) / 127) * length;
      else values[i] = f32[(at >>> 2) + i] * length;
    }
  }

  override areEqual(a: number, b: number): boolean {
    return this.float(a, RANGE) === this.float(b, RANGE) && super.areEqual(a, b);
  }

  measure(list: Neighbors): void {
    this.compare(list);
    const { ids, distances, count } = list;
    const { quantization, base, stride } = this;
    const { f32 } = this.segment;
    const scale = Math.fround(this.float(this.target, RANGE) / 127);
    for (let i = 0; i < count; i++) {
      let cosine = distances[i];
      if (quantization === Q8) {
        const range = f32[((base + Math.imul(ids[i], stride)) >>> 2) + RANGE];
        cosine = Math.fround(cosine * Math.fround(scale * Math.fround(range / 127)));
      } else if (quantization === BIN) cosine = 1 - (2 * cosine) / this.dimension;
      if (!(Math.abs(cosine) <= 1)) cosine = Math.sign(cosine) || 0;
      distances[i] = Math.fround(1 - cosine);
    }
  }

  /** Returns the range. */
  private writeCodes(at: number, values: Float32Array, length: number): number {
    const { dimension } = this;
    const { i8 } = this.segment;
    let largest = 0;
    for (let i = 0; i < dimension; i++) if (Math.abs(values[i]) > largest) largest = Math.abs(values[i]);
    const range = Math.fround(largest / length);
    if (!(range > 0)) return 0;
    const scale = Math.fround(127 / range);
    for (let i = 0; i < dimension; i++) {
      const code = Math.fround(Math.fround(values[i] / length) * scale);
      i8[at + i] = code + 0.5 - +(code < 0); // the store truncates, so halves are rounded away from zero
    }
    return range;
  }
}

/** A zero vector has the length 1, so that it stays zero. */
function lengthOf(values: Float32Array, dimension: number): number {
  let sum = 0;
  let i = 0;
  // The rounding depends on the order of the additions. Redis' lengths are those of groups of four.
  for (; i + 4 <= dimension; i += 4) {
    let group = 0;
    for (let k = i; k < i + 4; k++) group = Math.fround(group + Math.fround(values[k] * values[k]));
    sum = Math.fround(sum + group);
  }
  for (; i < dimension; i++) sum = Math.fround(sum + Math.fround(values[i] * values[i]));
  return sum === 0 ? 1 : Math.fround(Math.sqrt(sum));
}
