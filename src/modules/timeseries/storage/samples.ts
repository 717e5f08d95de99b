/** A growing list of decoded samples. HOT path (benchmark: timeseries). */

/** Timestamps are doubles, which are exact up to this value. */
export const MAX_TIME = Number.MAX_SAFE_INTEGER;
export type Sample = readonly [time: number, value: number];

/** A list that has grown beyond this many numbers gives its memory back when it is cleared. */
const KEPT_LENGTH = 1 << 16;

export class Samples {
  /** Timestamps and values in turn. `words` views the same memory. */
  numbers = new Float64Array(0);
  words = new Int32Array(0);
  count = 0;

  clear(): this {
    this.count = 0;
    if (this.numbers.length > KEPT_LENGTH) this.resize(0);
    return this;
  }

  reserve(count: number): void {
    if (2 * count > this.numbers.length) this.resize(Math.max(2 * count, 2 * this.numbers.length));
  }

  push(time: number, value: number): void {
    this.reserve(this.count + 1);
    this.numbers[2 * this.count] = time;
    this.numbers[2 * this.count++ + 1] = value;
  }

  /** The index of the first sample at or after `time`. */
  indexOf(time: number): number {
    let low = 0;
    for (let high = this.count; low < high; ) {
      const middle = (low + high) >>> 1;
      if (this.numbers[2 * middle] < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Moves the samples from index `from` on to index `to`, which opens or closes a gap. */
  shift(from: number, to: number): void {
    if (from === to) return;
    this.reserve(this.count + to - from);
    this.numbers.copyWithin(2 * to, 2 * from, 2 * this.count);
    this.count += to - from;
  }

  reverse(): void {
    const { numbers } = this;
    for (let i = 0, k = 2 * this.count - 2; i < k; i += 2, k -= 2) {
      const time = numbers[i];
      const value = numbers[i + 1];
      numbers[i] = numbers[k];
      numbers[i + 1] = numbers[k + 1];
      numbers[k] = time;
      numbers[k + 1] = value;
    }
  }

  /** The result is valid until the list changes. */
  view(): Float64Array {
    return this.numbers.subarray(0, 2 * this.count);
  }

  private resize(length: number): void {
    const old = this.view();
    this.numbers = new Float64Array(length);
    this.numbers.set(old);
    this.words = new Int32Array(this.numbers.buffer);
  }
}
