/** The matrix of REDUCE, with a record for each row. */
import { Records, type VectorMemory } from '../vectors/memory.js';

export class Projection extends Records {
  constructor(
    memory: VectorMemory,
    readonly inputs: number,
    outputs: number,
  ) {
    super(memory, inputs * 4);
    this.reserve(outputs);
    while (this.count < outputs) this.append();
  }

  get raw(): Uint8Array {
    return this.segment.u8.subarray(this.base, this.base + this.bytes);
  }

  /**
   * Fills in the first rows of Sylvester's Hadamard matrix. VADD is replicated as it is, so every server must arrive at
   * the same matrix. Each row grows by appending a copy of itself, which a bit of the row's number negates.
   */
  generate(): void {
    for (let row = 0; row < this.count; row++) {
      const cells = this.segment.f32.subarray(this.address(row) / 4, this.address(row + 1) / 4);
      cells[0] = 1 / Math.sqrt(this.inputs);
      for (let half = 1; half < cells.length; half *= 2)
        for (let i = Math.min(2 * half, cells.length) - 1; i >= half; i--)
          cells[i] = row & half ? -cells[i - half] : cells[i - half];
    }
  }

  apply(values: Float32Array, out: Float32Array): Float32Array {
    const { f32 } = this.segment;
    for (let row = 0, at = this.base >>> 2; row < this.count; row++) {
      out[row] = 0;
      for (let i = 0; i < this.inputs; i++) out[row] += Math.fround(f32[at++] * values[i]);
    }
    return out;
  }
}
