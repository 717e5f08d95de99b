/** The EXACT and MATCH predicates of ARGREP. HOT path (benchmark: arrays). */
import type { Slice } from '../../base/slice.js';

/** Up to this length, a loop is cheaper than a call of Buffer's search. */
const MAX_LOOP_BYTES = 64;

const lower = (byte: number): number => (byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte);

export class Literal {
  private readonly needle: Uint8Array;
  private readonly length: number;
  private readonly caseBit: number;
  /** The needle's first byte with `caseBit` set, which rules out most positions. */
  private readonly first: number;

  constructor(
    bytes: Uint8Array,
    private readonly isExact: boolean,
    private readonly ignoresCase: boolean,
  ) {
    this.needle = ignoresCase ? bytes.map(lower) : bytes;
    this.length = bytes.length;
    this.caseBit = ignoresCase ? 0x20 : 0;
    this.first = this.needle[0] | this.caseBit;
  }

  matches({ u8, off, len }: Slice): boolean {
    const { length, caseBit, first } = this;
    if (this.isExact && len !== length) return false;
    if (length === 0) return true;
    if (len > MAX_LOOP_BYTES) return this.isIn(u8.subarray(off, off + len));
    for (let at = off | 0, last = (off + len - length) | 0; at <= last; at = (at + 1) | 0)
      if ((u8[at] | caseBit) === first && this.isAt(u8, at)) return true;
    return false;
  }

  private isAt(u8: Uint8Array, at: number): boolean {
    const { needle, length, ignoresCase } = this;
    let i = 0;
    while (i < length && (ignoresCase ? lower(u8[at + i]) : u8[at + i]) === needle[i]) i++;
    return i === length;
  }

  private isIn(bytes: Uint8Array): boolean {
    const text = this.ignoresCase ? bytes.map(lower) : bytes;
    return Buffer.from(text.buffer, text.byteOffset, text.length).indexOf(this.needle) >= 0;
  }
}
