/**
 * The compiled regular expressions of `=~` filters and ARGREP. The Host's engine runs in linear time.
 *
 * A query holds its expressions until it ends, so it compiles each pattern once. What it holds depends only on the
 * query, never on earlier ones, so a replica counts the same steps as its primary.
 */
import type { CompileRegex, Regex } from '../base/host.js';
import type { Slice } from '../base/slice.js';

/** Compiled expressions are on the JavaScript heap, and `a{1000}` has a thousand instructions, so both are limited. */
export const MAX_PATTERN_BYTES = 1024;
export const MAX_PROGRAM_SIZE = 10_000;
/** The instructions that a set of expressions may have in total. An expression itself counts as ENTRY_SIZE more. */
const MAX_TOTAL_SIZE = 160_000;
const ENTRY_SIZE = 32;
/**
 * An expression keeps the states of its automaton: up to 1 KB for each byte that it has searched, and up to 8 MB in
 * total. The states are dropped after this many searched bytes, which bounds their share of the heap.
 */
const MAX_SEARCHED_BYTES = 32 * 1024;

/** Expressions by pattern, up to a total size. Null stands for an invalid pattern. */
class RegexSet {
  readonly entries = new Map<string, Regex | null>();
  private size = 0;

  /** Returns false if the set is full. */
  add(pattern: string, regex: Regex | null): boolean {
    const size = this.size + ENTRY_SIZE + (regex?.programSize() ?? 0);
    if (size > MAX_TOTAL_SIZE) return false;
    this.size = size;
    this.entries.set(pattern, regex);
    return true;
  }

  clear(): void {
    if (this.size > 0) this.entries.clear();
    this.size = 0;
  }
}

export class RegexCache {
  /** Whether the running query already held the expression that `get` returned last. */
  wasHeld = false;
  private readonly held = new RegexSet();
  private readonly recent = new RegexSet();
  private readonly withStates = new Set<Regex>();
  private searchedBytes = 0;

  constructor(private readonly compile: CompileRegex) {}

  /** Returns the expression, or null for an invalid pattern. */
  get(pattern: Slice): Regex | null {
    const text = Buffer.from(pattern.u8.buffer, pattern.u8.byteOffset + pattern.off, pattern.len).toString('utf8');
    let regex = this.held.entries.get(text);
    this.wasHeld = regex !== undefined;
    if (regex !== undefined) return regex;
    regex = this.recent.entries.get(text);
    if (regex === undefined) {
      regex = this.compile(text);
      if (!this.recent.add(text, regex)) {
        this.recent.clear();
        this.dropStates(); // `withStates` would keep the expressions alive
      }
    }
    this.held.add(text, regex);
    return regex;
  }

  search(regex: Regex, { u8, off, len }: Slice): boolean {
    return this.searchText(regex, u8.subarray(off, off + len));
  }

  searchText(regex: Regex, text: Uint8Array | string): boolean {
    const isFound = regex.test(text);
    this.withStates.add(regex);
    this.searchedBytes += 1 + text.length; // an empty text also creates a state
    if (this.searchedBytes > MAX_SEARCHED_BYTES) this.dropStates();
    return isFound;
  }

  endQuery(): void {
    this.held.clear();
  }

  private dropStates(): void {
    for (const regex of this.withStates) regex.dropStates();
    this.withStates.clear();
    this.searchedBytes = 0;
  }
}
