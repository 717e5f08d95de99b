/**
 * HOT. Splits text into words without allocating, except for Chinese. `token` is valid until the next call of `next`.
 * The indexing rows of the Search benchmark cover this file.
 */
import { foldBytes } from './case.js';
import { BACKSLASH, SEPARATORS, WORD_BYTES } from './characters.js';
import { chineseWords } from './chinese.js';
import { FNV_BASIS, FNV_PRIME, type StopWords } from './stop-words.js';

/** Each byte of a word, with ASCII letters in lower case, and 0 for every other byte. */
const FOLDED = WORD_BYTES.map((isWord, code) => isWord * (code >= 0x41 && code <= 0x5a ? code + 0x20 : code));
const TOKEN_BYTES = 256;
const NO_BYTES = Buffer.alloc(0);

export class Tokenizer {
  /** Its first `length` bytes are the word, in lower case and without escapes. */
  token: Buffer = Buffer.alloc(TOKEN_BYTES);
  length = 0;
  /** FNV-1a. */
  hash = 0;
  /** The word's range in the input. */
  start = 0;
  end = 0;
  private spare: Buffer = NO_BYTES;
  private bytes: Uint8Array = NO_BYTES;
  private at = 0;
  private limit = 0;
  private isChinese = false;
  private pending: Iterator<[number, number], undefined> | null = null;

  constructor(private readonly stopWords: StopWords) {}

  reset(bytes: Uint8Array, start: number, end: number, language: string): void {
    this.bytes = bytes;
    this.at = start;
    this.limit = end;
    this.isChinese = language === 'chinese';
    this.pending = null;
  }

  /** Moves to the next word that is not a stop word. */
  next(): boolean {
    while (this.isChinese ? this.readChineseWord() : this.readWord()) {
      if (this.length > 0 && !this.stopWords.hasBytes(this.token, this.length, this.hash)) return true;
    }
    // An idle tokenizer must not keep a large input or word alive.
    this.bytes = NO_BYTES;
    if (this.token.length > TOKEN_BYTES) this.token = Buffer.alloc(TOKEN_BYTES);
    if (this.spare.length > TOKEN_BYTES) this.spare = NO_BYTES;
    return false;
  }

  text(): string {
    return this.token.toString('latin1', 0, this.length);
  }

  private readWord(): boolean {
    if (this.at >= this.limit) return false;
    this.normalize(this.at, this.limit);
    this.at = this.end + 1;
    return true;
  }

  private readChineseWord(): boolean {
    for (;;) {
      const range = this.pending?.next().value;
      if (range !== undefined) {
        this.normalize(range[0], range[1]);
        return true;
      }
      if (!this.readWord()) return false;
      if (this.token.subarray(0, this.length).every((byte) => byte < 0x80)) return true;
      this.pending = chineseWords(this.bytes, this.start, this.end);
    }
  }

  /** Copies the input up to the next separator into `token`. Control characters are left out. */
  private normalize(start: number, limit: number): void {
    const bytes = this.bytes;
    let token = this.token;
    let length = 0;
    let hash = FNV_BASIS;
    let allBits = 0;
    let at = start;
    for (; at < limit; at++) {
      let byte = FOLDED[bytes[at]];
      if (byte === 0) {
        if (SEPARATORS[bytes[at]] === 1) break;
        if (bytes[at] !== BACKSLASH || at + 1 === limit) continue;
        at++;
        byte = FOLDED[bytes[at]] || bytes[at];
        if (byte < 0x20 || byte === 0x7f) continue;
      }
      if (length === token.length) token = this.token = Buffer.concat([token], 2 * length);
      token[length++] = byte;
      allBits |= byte;
      hash = Math.imul(hash ^ byte, FNV_PRIME);
    }
    this.start = start;
    this.end = at;
    this.length = length;
    this.hash = hash;
    if (allBits >= 0x80) this.foldToken();
  }

  private foldToken(): void {
    const { token, length } = this;
    const folded = this.spare.length < 2 * length ? Buffer.alloc(Math.max(TOKEN_BYTES, 2 * length)) : this.spare;
    this.length = foldBytes(token, length, folded);
    this.token = folded;
    this.spare = token;
    this.hash = FNV_BASIS;
    for (let i = 0; i < this.length; i++) this.hash = Math.imul(this.hash ^ folded[i], FNV_PRIME);
  }
}
