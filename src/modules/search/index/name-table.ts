/**
 * A hash table from byte strings to a fixed number of words. An entry never moves, so its address identifies it.
 *
 *   entry   | the owner's words … | next | hash | length | bytes … |
 *
 * The table grows by linear hashing: each insertion splits at most one bucket, so no write rehashes everything.
 *
 * HOT path (benchmark: search).
 */
import { sameBytes } from '../../../base/bytes.js';
import type { Arena } from '../../../keyspace/arena.js';
import { allocText, bytesOf, Column, getWord, readText, setWord, startOf, wordsOf } from './blocks.js';

const FIRST_BUCKETS = 8;

export class NameTable {
  size = 0;
  private readonly buckets: Column<Int32Array>;
  /** The buckets before `split` use one more bit of the hash than `mask` has. */
  private mask = FIRST_BUCKETS - 1;
  private split = 0;

  /** `next` is the number of the owner's words, and therefore the index of the link. */
  constructor(
    private readonly arena: Arena,
    private readonly next: number,
    private readonly seed: number,
  ) {
    this.buckets = new Column(arena, Int32Array);
    this.buckets.reserve(FIRST_BUCKETS);
  }

  /** Returns the entry, or 0. */
  find(name: string): number {
    const { arena, next } = this;
    const hash = this.hash(name);
    for (let entry = this.buckets.values[this.bucketOf(hash)]; entry !== 0; ) {
      const words = wordsOf(arena, entry);
      const at = startOf(entry) + next;
      if (words[at + 1] === hash && words[at + 2] === name.length) {
        const bytes = bytesOf(arena, entry);
        const from = (at + 3) * 4;
        let i = 0;
        while (i < name.length && bytes[from + i] === name.charCodeAt(i)) i++;
        if (i === name.length) return entry;
      }
      entry = words[at];
    }
    return 0;
  }

  /** Like `find`, for the first `length` bytes of `name`. */
  findBytes(name: Uint8Array, length: number): number {
    const { arena, next } = this;
    let hash = this.seed;
    for (let i = 0; i < length; i++) hash = this.mix(hash, name[i]);
    let entry = this.buckets.values[this.bucketOf(hash)];
    for (; entry !== 0; entry = getWord(arena, entry, next)) {
      if (getWord(arena, entry, next + 1) !== hash || this.nameLength(entry) !== length) continue;
      if (sameBytes(bytesOf(arena, entry), this.nameOffset(entry), name, 0, length)) break;
    }
    return entry;
  }

  /** The name must be new. The owner's words start as 0. */
  add(name: string): number {
    if (this.size > this.mask + this.split) this.splitBucket();
    const entry = allocText(this.arena, this.next + 2, name);
    setWord(this.arena, entry, this.next + 1, this.hash(name));
    this.link(entry);
    this.size++;
    return entry;
  }

  remove(entry: number): void {
    const { arena, next } = this;
    const bucket = this.bucketOf(getWord(arena, entry, next + 1));
    let previous = this.buckets.values[bucket];
    if (previous === entry) this.buckets.values[bucket] = getWord(arena, entry, next);
    else {
      while (getWord(arena, previous, next) !== entry) previous = getWord(arena, previous, next);
      setWord(arena, previous, next, getWord(arena, entry, next));
    }
    arena.free(entry);
    this.size--;
  }

  get bucketBytes(): number {
    return this.buckets.values.byteLength;
  }

  /** Frees an empty table. */
  free(): void {
    this.buckets.free();
  }

  name(entry: number): string {
    return readText(this.arena, this.next + 2, entry);
  }

  /** The offset of the name in the bytes of the entry's segment. */
  nameOffset(entry: number): number {
    return (startOf(entry) + this.next + 3) * 4;
  }

  nameLength(entry: number): number {
    return getWord(this.arena, entry, this.next + 2);
  }

  private hash(name: string): number {
    let hash = this.seed;
    for (let i = 0; i < name.length; i++) hash = this.mix(hash, name.charCodeAt(i));
    return hash;
  }

  private mix(hash: number, byte: number): number {
    const product = Math.imul(hash ^ byte, 0x9e3779b1);
    return ((product ^ (product >>> 15)) + this.seed) | 0;
  }

  private bucketOf(hash: number): number {
    const bucket = hash & this.mask;
    return bucket < this.split ? hash & (this.mask * 2 + 1) : bucket;
  }

  private link(entry: number): void {
    const bucket = this.bucketOf(getWord(this.arena, entry, this.next + 1));
    setWord(this.arena, entry, this.next, this.buckets.values[bucket]);
    this.buckets.values[bucket] = entry;
  }

  private splitBucket(): void {
    this.buckets.reserve((this.mask + 1) * 2);
    let entry = this.buckets.values[this.split];
    this.buckets.values[this.split] = 0;
    if (this.split++ === this.mask) {
      this.mask = this.mask * 2 + 1;
      this.split = 0;
    }
    while (entry !== 0) {
      const following = getWord(this.arena, entry, this.next);
      this.link(entry);
      entry = following;
    }
  }
}
