/**
 * The arena's free runs of pages, in one linked list per length. Every operation takes constant time.
 *
 *   summary   one bit per word of `lengths` that is not zero
 *   lengths   one bit per length whose list is not empty
 *   heads     length ─▶ first page of a run ⇄ first page of a run ⇄ …
 *
 * A request gets the shortest run that is long enough. That preserves long runs, and uses the untouched end of the
 * newest segment last. The bitmaps are those of the TLSF allocator.
 */

const lowestBit = (bits: number): number => 31 - Math.clz32(bits & -bits);

export function filledFrom<T extends Uint8Array | Uint16Array | Int32Array>(old: T, longer: T): T {
  longer.set(old);
  return longer;
}

const NONE = new Int32Array(0);

export class FreeRuns {
  /** The links, by page number. The arena shares them with its slabs, because a page is never in both kinds of list. */
  next = NONE;
  prev = NONE;
  private heads = NONE;
  private lengths = NONE;
  private summary = NONE;

  /** Makes room for runs of up to `pages` pages. An arena with only short segments needs few lists. */
  allowLength(pages: number): void {
    if (pages < this.heads.length) return;
    this.heads = filledFrom(this.heads, new Int32Array(pages + 1));
    this.lengths = filledFrom(this.lengths, new Int32Array((pages >> 5) + 1));
    this.summary = filledFrom(this.summary, new Int32Array((pages >> 10) + 1));
  }

  add(page: number, length: number): void {
    const first = this.heads[length];
    this.next[page] = first;
    this.prev[page] = 0;
    if (first !== 0) this.prev[first] = page;
    this.heads[length] = page;
    this.lengths[length >> 5] |= 1 << (length & 31);
    this.summary[length >> 10] |= 1 << ((length >> 5) & 31);
  }

  remove(page: number, length: number): void {
    const next = this.next[page];
    const prev = this.prev[page];
    if (next !== 0) this.prev[next] = prev;
    if (prev !== 0) this.next[prev] = next;
    else this.heads[length] = next;
    if (next !== 0 || prev !== 0) return;
    this.lengths[length >> 5] &= ~(1 << (length & 31));
    if (this.lengths[length >> 5] === 0) this.summary[length >> 10] &= ~(1 << ((length >> 5) & 31));
  }

  /** Returns the first page of the shortest run with at least `length` pages, or 0 if there is none. */
  find(length: number): number {
    if (length >= this.heads.length) return 0;
    const near = this.lengths[length >> 5] & (-1 << (length & 31));
    if (near !== 0) return this.heads[(length & ~31) + lowestBit(near)];
    const from = (length >> 5) + 1;
    for (let i = from >> 5, mask = -1 << (from & 31); i < this.summary.length; i++, mask = -1) {
      const words = this.summary[i] & mask;
      if (words === 0) continue;
      const word = (i << 5) + lowestBit(words);
      return this.heads[(word << 5) + lowestBit(this.lengths[word])];
    }
    return 0;
  }

  clear(): void {
    this.heads = this.lengths = this.summary = NONE;
  }
}
