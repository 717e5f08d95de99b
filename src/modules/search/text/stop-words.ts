/** The words that are neither indexed nor searched. */
import { foldCase } from './case.js';

export const FNV_BASIS = 0x811c9dc5 | 0;
export const FNV_PRIME = 0x01000193;

const DEFAULT_WORDS = (
  'a an and are as at be but by for if in into is it no not of on or such that the their then there these they this ' +
  'to was will with'
).split(' ');

export class StopWords {
  private readonly words: ReadonlySet<string>;
  /** The same words by their FNV-1a hash, with linear probing, so that the tokenizer needs no string to look one up. */
  private readonly table: string[];

  /** Null selects the default list. */
  constructor(list: readonly string[] | null) {
    this.words = new Set(list?.map(foldCase) ?? DEFAULT_WORDS);
    this.table = new Array(2 ** Math.ceil(Math.log2(4 * this.words.size + 1))).fill('');
    const mask = this.table.length - 1;
    for (const word of this.words) {
      let hash = FNV_BASIS;
      for (let i = 0; i < word.length; i++) hash = Math.imul(hash ^ word.charCodeAt(i), FNV_PRIME);
      while (this.table[hash & mask] !== '') hash++;
      this.table[hash & mask] = word;
    }
  }

  has(word: string): boolean {
    return this.words.has(word);
  }

  hasBytes(bytes: Uint8Array, length: number, hash: number): boolean {
    const mask = this.table.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const word = this.table[slot];
      if (word.length === 0) return false;
      if (word.length !== length) continue;
      let i = 0;
      while (i < length && bytes[i] === word.charCodeAt(i)) i++;
      if (i === length) return true;
    }
  }
}

export const NO_STOP_WORDS = new StopWords([]);
