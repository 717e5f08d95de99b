/**
 * The terms of all TEXT fields of an index, or the tags of one TAG field. A term is the address of its entry, which
 * starts with its posting list. A term exists as long as a document has it.
 *
 * A hash table finds whole terms. A list that is sorted by the first eight bytes finds prefixes, and with
 * WITHSUFFIXTRIE a second one, with a record for each suffix, finds any part of a term.
 */
import { getWord, setWord } from './blocks.js';
import { NameTable } from './name-table.js';
import { LIST_WORDS, ListCursor, MIN_WORD, type SortedLists } from './sorted-lists.js';

/** The word of an entry that holds the number of its dictionary. */
export const OWNER = LIST_WORDS;
/** The word of an entry that is free for the writer of the current document. */
export const SCRATCH = LIST_WORDS + 1;
/** The word of an entry that caches the term of its stem (see document-writer.ts). */
export const STEM = LIST_WORDS + 2;
const SORTED_BYTES = 8;

/** Four bytes as a word with the same order. `padding` stands for the bytes after the end. */
function wordAt(text: string, at: number, padding: number): number {
  let word = 0;
  for (let i = at; i < at + 4; i++) word = (word << 8) | (i < text.length ? text.charCodeAt(i) : padding);
  return word ^ MIN_WORD;
}

export class TermDictionary {
  readonly names: NameTable;
  private readonly byPrefix: number;
  private bySuffix = 0;

  constructor(
    private readonly triples: SortedLists,
    readonly id: number,
    seed: number,
  ) {
    this.names = new NameTable(triples.arena, STEM + 1, seed);
    this.byPrefix = triples.create();
  }

  /** The number of documents that have the term. Term 0 stands for a missing one. */
  frequency(term: number): number {
    return term === 0 ? 0 : getWord(this.triples.arena, term, 0);
  }

  /** Finds or creates a term. */
  intern(text: string): number {
    let term = this.names.find(text);
    if (term !== 0) return term;
    term = this.names.add(text);
    setWord(this.triples.arena, term, OWNER, this.id);
    this.triples.insert(this.byPrefix, wordAt(text, 0, 0), wordAt(text, 4, 0), term);
    if (this.bySuffix !== 0) this.updateSuffixes('insert', term, text);
    return term;
  }

  remove(term: number): void {
    const text = this.names.name(term);
    this.triples.remove(this.byPrefix, wordAt(text, 0, 0), wordAt(text, 4, 0), term);
    if (this.bySuffix !== 0) this.updateSuffixes('remove', term, text);
    this.names.remove(term);
  }

  get hasSuffixes(): boolean {
    return this.bySuffix !== 0;
  }

  indexSuffixes(): void {
    if (this.bySuffix !== 0) return;
    this.bySuffix = this.triples.create();
    this.each((term) => this.updateSuffixes('insert', term, this.names.name(term)));
  }

  each(visit: (term: number) => void): void {
    this.scan(this.byPrefix, '', visit);
  }

  /** Visits at least the terms that start with `prefix` and contain `part`. A term may be visited more than once. */
  eachCandidate(prefix: string, part: string, visit: (term: number) => void): void {
    if (this.bySuffix !== 0 && part.length > prefix.length) this.scan(this.bySuffix, part, visit);
    else this.scan(this.byPrefix, prefix, visit);
  }

  /**
   * Visits the terms that `reject` lets pass. It gets the first bytes of a term, which need no access to the entry. If
   * it returns n > 0, all terms that start with the same n bytes are skipped.
   */
  eachUnlessRejected(reject: (head: Uint8Array, length: number) => number, visit: (term: number) => void): void {
    const { triples } = this;
    const head = new Uint8Array(SORTED_BYTES);
    const cursor = new ListCursor(triples, this.byPrefix);
    while (cursor.at < cursor.end || cursor.nextPage()) {
      const { words, at, end } = cursor;
      let length = 0;
      // The head ends before padding, and before a UTF-8 sequence, which may be cut.
      for (; length < SORTED_BYTES - 1; length++) {
        head[length] = (words[at + (length >> 2)] ^ MIN_WORD) >> (24 - length * 8);
        if (head[length] === 0 || head[length] >= 0x80) break;
      }
      const bytes = reject(head, length);
      cursor.at += 3;
      if (bytes === 0) {
        visit(words[at + 2]);
        continue;
      }
      const high = bytes < 4 ? words[at] | (-1 >>> (bytes * 8)) : words[at];
      const low = bytes > 4 ? words[at + 1] | (-1 >>> ((bytes - 4) * 8)) : ~MIN_WORD;
      let next = words[end - 3] < high ? end : at + 3;
      while (next < end && (words[next] < high || (words[next] === high && words[next + 1] <= low))) next += 3;
      cursor.at = next;
      if (cursor.at === end && !cursor.seekPage(high, low, ~MIN_WORD)) return;
    }
  }

  private scan(list: number, prefix: string, visit: (term: number) => void): void {
    const cursor = new ListCursor(this.triples, list);
    if (!cursor.seekPage(wordAt(prefix, 0, 0), wordAt(prefix, 4, 0), MIN_WORD)) return;
    const high = wordAt(prefix, 0, 255);
    const low = wordAt(prefix, 4, 255);
    do {
      for (let { words, at, end } = cursor; at < end; at += 3) {
        if (words[at] > high || (words[at] === high && words[at + 1] > low)) return;
        visit(words[at + 2]);
      }
    } while (cursor.nextPage());
  }

  private updateSuffixes(action: 'insert' | 'remove', term: number, text: string): void {
    const parts = new Set<string>();
    for (let i = 0; i < text.length; i++) parts.add(text.slice(i, i + SORTED_BYTES).padEnd(SORTED_BYTES, '\0'));
    for (const part of parts) this.triples[action](this.bySuffix, wordAt(part, 0, 0), wordAt(part, 4, 0), term);
  }
}
