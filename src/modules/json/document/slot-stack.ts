/**
 * A stack of slots (slots.ts) outside the arena, on which the parser collects the contents of the open containers.
 *
 * HOT path (benchmark: modules). The stack owns the values on it.
 */
import { copyBytes } from '../../../base/bytes.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import { allocate } from '../../../keyspace/scratch.js';
import { INLINE_BYTES, INTEGER, inlineStringWord, integerBits, type JsonSlots, STRING, taggedWord } from './slots.js';

const BASE_WORDS = 2048;

export class SlotStack {
  /** The number of slots. Slot `i` consists of the words `2 * i` and `2 * i + 1`. */
  length = 0;
  private readonly base = new Int32Array(BASE_WORDS);
  words = this.base;
  private readonly double = new Float64Array(1);
  private readonly doubleWords = new Int32Array(this.double.buffer);
  private readonly arena: Arena;

  constructor(private readonly slots: JsonSlots) {
    this.arena = slots.arena;
  }

  /** Ensures room for one more slot, so that a push cannot fail after its value has been allocated. */
  reserve(): void {
    if (this.length * 2 < this.words.length) return;
    const larger = allocate(Int32Array, this.words.length * 2);
    larger.set(this.words);
    this.words = larger;
  }

  /** Lets go of the memory that a large container needed. The stack must be empty. */
  shrink(): void {
    if (this.words !== this.base) this.words = this.base;
  }

  pushWords(low: number, high: number): void {
    const at = this.length++ * 2;
    this.words[at] = low;
    this.words[at + 1] = high;
  }

  /** Takes the value out of slot `s`, which is left zeroed. */
  pushFrom(s: number): void {
    this.pushWords(this.slots.low(s), this.slots.high(s));
    this.slots.setWords(s, 0, 0);
  }

  popTo(s: number): void {
    const at = --this.length * 2;
    this.slots.setWords(s, this.words[at], this.words[at + 1]);
  }

  pushInteger(value: number): void {
    this.pushWords(value | 0, taggedWord(INTEGER, integerBits(value)));
  }

  pushDouble(value: number): void {
    this.double[0] = value;
    this.pushWords(this.doubleWords[0], this.doubleWords[1]);
  }

  /** `length` must be below LONG_STRING. */
  pushString(u8: Uint8Array, view: DataView, off: number, length: number): void {
    if (length <= INLINE_BYTES) {
      let low = 0;
      let high = inlineStringWord(length);
      for (let i = 0; i < length; i++) {
        if (i < 4) low |= u8[off + i] << (i * 8);
        else high |= u8[off + i] << ((i - 4) * 8);
      }
      return this.pushWords(low, high);
    }
    const { arena } = this;
    const block = arena.alloc(length);
    const segment = block >>> SEG_SHIFT;
    copyBytes(arena.u8[segment], arena.view[segment], (block & SEG_MASK) << 3, u8, view, off, length);
    this.pushWords(block, taggedWord(STRING, length));
  }

  /**
   * A quick test of the alternating names and values from slot `from` on. Returns false if the names are certainly
   * distinct. It compares the lengths and the first four bytes of every pair.
   */
  mayRepeatName(from: number): boolean {
    const { words, slots } = this;
    const end = this.length * 2;
    for (let a = from * 2; a < end; a += 4) {
      const high = words[a + 1];
      for (let b = a + 4; b < end; b += 4) {
        if (words[b + 1] !== high) continue;
        if (high > 0 ? words[a] === words[b] : slots.low(words[a]) === slots.low(words[b])) return true;
      }
    }
    return false;
  }
}
