/** The compiled regular expressions of recent `=~` filters. The engine comes from the Host and runs in linear time. */
import type { CompileRegex, Regex } from '../../../base/host.js';
import type { Slice } from '../../../base/slice.js';

/** Compiled expressions are on the JavaScript heap, and `a{1000}` has a thousand instructions, so both are limited. */
export const MAX_PATTERN_BYTES = 1024;
export const MAX_PROGRAM_SIZE = 10_000;
const MAX_ENTRIES = 16;
/**
 * An expression keeps the states of its automaton: up to 1 KB for each byte that it has searched, and up to 8 MB in
 * total. The cache is emptied after this many searched bytes, which bounds its share of the heap.
 */
const MAX_SEARCHED_BYTES = 32 * 1024;

export class RegexCache {
  private readonly entries = new Map<string, Regex | null>();
  private searchedBytes = 0;

  constructor(private readonly compile: CompileRegex) {}

  /** Returns the expression for a search in `textBytes` bytes, or null for an invalid pattern. */
  get(pattern: Slice, textBytes: number): Regex | null {
    if (this.searchedBytes > MAX_SEARCHED_BYTES) {
      this.entries.clear();
      this.searchedBytes = 0;
    }
    this.searchedBytes += textBytes;
    const text = Buffer.from(pattern.u8.buffer, pattern.u8.byteOffset + pattern.off, pattern.len).toString('utf8');
    const cached = this.entries.get(text);
    if (cached !== undefined) return cached;
    const regex = this.compile(text);
    if (this.entries.size === MAX_ENTRIES) this.entries.clear();
    if (regex === null || regex.programSize() <= MAX_PROGRAM_SIZE) this.entries.set(text, regex);
    return regex;
  }
}
