/**
 * Writes a document to the posting lists of its terms and to the lists of its numbers, and takes it out again.
 *
 *   posting         | document | data |
 *   data ≥ 0        | frequency (8 bits) | position (16) | field (7) |     the usual case of one occurrence
 *   data < 0        ~data is the index in the forward record of | frequency | n | n × (position (24) | field (7)) |
 *
 *   forward record  | t | n | t × term | n × (list, high word, low word) | occurrences … |
 *
 * The forward record names everything that refers to the document, so removal needs no old value and leaves nothing.
 *
 * HOT path (benchmark: search).
 */
import type { Arena } from '../../../keyspace/arena.js';
import { getWord, setWord, startOf, wordsOf } from './blocks.js';
import type { DocumentTable } from './document-table.js';
import { highWord, lowWord, type NumberIndex, numberOfWords, type NumberRange } from './number-index.js';
import { SortedLists } from './sorted-lists.js';
import { OWNER, SCRATCH, TermDictionary } from './term-dictionary.js';

export const FIELD_BITS = 7;
export const FIELD_MASK = (1 << FIELD_BITS) - 1;
export const FREQUENCY_SHIFT = 23;
export const OCCURRENCE_MASK = (1 << FREQUENCY_SHIFT) - 1;
const MAX_INLINE_FREQUENCY = 255;
export const MAX_FREQUENCY = 0x7fffffff;
const HEADER = 2;
/** Scratch arrays longer than this are released after the document. */
const KEPT_LENGTH = 1 << 14;

export class Postings {
  readonly pairs: SortedLists;
  readonly triples: SortedLists;
  /** The number of postings and numbers. */
  records = 0;
  private readonly dictionaries: TermDictionary[] = [];
  /** For each distinct term of the current document: the term, its frequency, its count, and its first occurrence. */
  private terms: number[] = [];
  private termsEnd = 0;
  /** For each occurrence: the index in `terms`, and the position and field. */
  private occurrences: number[] = [];
  private occurrencesEnd = 0;
  private numbers: number[] = [];
  private numbersEnd = 0;

  constructor(
    private readonly arena: Arena,
    private readonly documents: DocumentTable,
    private readonly seed: number,
  ) {
    this.pairs = new SortedLists(arena, 2);
    this.triples = new SortedLists(arena, 3);
  }

  createDictionary(): TermDictionary {
    const dictionary = new TermDictionary(this.triples, this.dictionaries.length, this.seed);
    this.dictionaries.push(dictionary);
    return dictionary;
  }

  /** Adds an occurrence to the current document. Returns the term's frequency so far. */
  addTerm(term: number, field: number, position: number, frequency: number): number {
    const { terms, occurrences } = this;
    const occurrence = (position << FIELD_BITS) | field;
    let at = getWord(this.arena, term, SCRATCH) - 1;
    if (at < 0) {
      at = this.termsEnd;
      this.termsEnd += 4;
      setWord(this.arena, term, SCRATCH, at + 1);
      terms[at] = term;
      terms[at + 1] = 0;
      terms[at + 2] = 0;
      terms[at + 3] = occurrence;
    }
    terms[at + 2]++;
    occurrences[this.occurrencesEnd++] = at;
    occurrences[this.occurrencesEnd++] = occurrence;
    return (terms[at + 1] = Math.min(terms[at + 1] + frequency, MAX_FREQUENCY));
  }

  /** Adds a term that has no position and counts once. */
  addTag(term: number): void {
    if (getWord(this.arena, term, SCRATCH) === 0) this.addTerm(term, 0, 0, 1);
  }

  /** The current document must not have this value in this index yet. */
  addNumber({ list }: NumberIndex, value: number): void {
    this.numbers[this.numbersEnd++] = list;
    this.numbers[this.numbersEnd++] = highWord(value);
    this.numbers[this.numbersEnd++] = lowWord(value);
  }

  /** Stores the current document in place of the earlier version of `doc`, if there is one. */
  commit(doc: number): void {
    this.remove(doc);
    const { arena, terms, termsEnd, numbers, numbersEnd } = this;
    let free = HEADER + termsEnd / 4 + numbersEnd;
    let length = free;
    for (let i = 0; i < termsEnd; i += 4) if (!this.isInline(i)) length += 2 + terms[i + 2];
    const record = (this.documents.records.values[doc] = arena.alloc(length * 4));
    const words = wordsOf(arena, record);
    const start = startOf(record);
    let at = start;
    words[at++] = termsEnd / 4;
    words[at++] = numbersEnd / 3;
    for (let i = 0; i < termsEnd; i += 4) {
      const isInline = this.isInline(i);
      words[at++] = terms[i];
      setWord(arena, terms[i], SCRATCH, 0);
      this.pairs.insert(terms[i], doc, isInline ? (terms[i + 1] << FREQUENCY_SHIFT) | terms[i + 3] : ~free, 0);
      terms[i + 3] = isInline ? -1 : start + free + 2; // from here on, the place of the next occurrence
      if (isInline) continue;
      words[start + free] = terms[i + 1];
      words[start + free + 1] = terms[i + 2];
      free += 2 + terms[i + 2];
    }
    for (let i = 0; i < this.occurrencesEnd; i += 2) {
      const place = this.occurrences[i] + 3;
      if (terms[place] >= 0) words[terms[place]++] = this.occurrences[i + 1];
    }
    for (let i = 0; i < numbersEnd; i++) words[at++] = numbers[i];
    for (let i = 0; i < numbersEnd; i += 3) this.triples.insert(numbers[i], numbers[i + 1], numbers[i + 2], doc);
    this.records += termsEnd / 4 + numbersEnd / 3;
    if (this.occurrencesEnd + numbersEnd > KEPT_LENGTH) [this.terms, this.occurrences, this.numbers] = [[], [], []];
    this.termsEnd = this.occurrencesEnd = this.numbersEnd = 0;
  }

  remove(doc: number): void {
    const { arena, pairs } = this;
    const record = this.documents.records.values[doc];
    if (record === 0) return;
    const words = wordsOf(arena, record);
    const start = startOf(record);
    let at = start + HEADER;
    for (let left = words[start]; left > 0; left--) {
      const term = words[at++];
      pairs.remove(term, doc, 0, 0);
      // A term that the new version of the document has must stay.
      if (pairs.size(term) > 0 || getWord(arena, term, SCRATCH) !== 0) continue;
      this.dictionaries[getWord(arena, term, OWNER)].remove(term);
    }
    for (let left = words[start + 1]; left > 0; left--, at += 3) {
      this.triples.remove(words[at], words[at + 1], words[at + 2], doc);
    }
    this.records -= words[start] + words[start + 1];
    arena.free(record);
    this.documents.records.values[doc] = 0;
  }

  /** Whether a document exists and has a value of this index in the range. */
  hasNumber(doc: number, { list }: NumberIndex, { min, max, minExclusive, maxExclusive }: NumberRange): boolean {
    if (this.documents.keys.values[doc] === 0) return false;
    const record = this.documents.records.values[doc];
    const words = wordsOf(this.arena, record);
    const start = startOf(record);
    for (let at = start + HEADER + words[start], left = words[start + 1]; left > 0; left--, at += 3) {
      if (words[at] !== list) continue;
      const value = numberOfWords(words[at + 1], words[at + 2]);
      if ((minExclusive ? value > min : value >= min) && (maxExclusive ? value < max : value <= max)) return true;
    }
    return false;
  }

  private isInline(i: number): boolean {
    const { terms } = this;
    return terms[i + 2] === 1 && terms[i + 1] <= MAX_INLINE_FREQUENCY && terms[i + 3] <= OCCURRENCE_MASK;
  }
}
