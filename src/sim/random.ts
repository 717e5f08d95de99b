/**
 * A seeded pseudorandom number generator that produces the same sequence on every platform.
 *
 * The algorithm is sfc32 ("small fast counter"). Its 128-bit state includes a 32-bit counter, which rules out short
 * cycles. The implementation uses only integer arithmetic and a division by a power of two, so rounding cannot differ
 * between platforms. The generator is not cryptographically secure.
 */

export class Random {
  private a: number;
  private b: number;
  private c = 0x9e3779b9;
  private counter = 1;

  /** `stream` selects one of several independent sequences for the same seed. */
  constructor(seed: number, stream = 0) {
    this.a = seed | 0;
    this.b = Math.imul(stream + 1, 0x85ebca6b) | 0;
    for (let i = 0; i < 12; i++) this.bits();
  }

  /** Returns the next 32 bits as a signed integer. */
  private bits(): number {
    const sum = (((this.a + this.b) | 0) + this.counter) | 0;
    this.counter = (this.counter + 1) | 0;
    this.a = this.b ^ (this.b >>> 9);
    this.b = (this.c + (this.c << 3)) | 0;
    this.c = (((this.c << 21) | (this.c >>> 11)) + sum) | 0;
    return sum;
  }

  /** Returns a number in [0, 1). Defined as an arrow function so that it can be passed as a callback. */
  readonly next = (): number => (this.bits() >>> 0) / 0x1_0000_0000;

  /** Returns an independent generator. It costs this one a single draw, however much it is used. */
  fork(): Random {
    return new Random(this.bits());
  }

  /** Returns an integer in [0, n). */
  below(n: number): number {
    return Math.floor(this.next() * n);
  }

  /** Returns a floating-point number in [from, to). */
  between(from: number, to: number): number {
    return from + this.next() * (to - from);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new Error('cannot pick from an empty array');
    return items[this.below(items.length)] as T;
  }

  /** Returns a shuffled copy (Fisher-Yates). */
  shuffle<T>(items: readonly T[]): T[] {
    const shuffled = [...items];
    for (let i = shuffled.length - 1; i > 0; i--) {
      const j = this.below(i + 1);
      [shuffled[i], shuffled[j]] = [shuffled[j] as T, shuffled[i] as T];
    }
    return shuffled;
  }
}
