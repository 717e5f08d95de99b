/** Turns the validated values of a key into the postings and columns of a document. HOT path (benchmark: search). */
import type { Slice } from '../../../base/slice.js';
import type { TextField } from '../schema/definition.js';
import { type Stemmer, stemmerFor } from '../text/languages.js';
import { soundOf } from '../text/phonetics.js';
import { Tokenizer } from '../text/tokenizer.js';
import { getWord, setWord } from './blocks.js';
import type { FieldIndex } from './field-index.js';
import { type FieldValues, splitTags } from './field-values.js';
import { MAX_FREQUENCY } from './postings.js';
import type { SearchIndex } from './search-index.js';
import { STEM } from './term-dictionary.js';

/** A stem counts for this part of its field's weight, and at least 1. */
const STEM_WEIGHT = 0.2;

export class DocumentWriter {
  readonly tokenizer: Tokenizer;
  private language = '';
  private stem: Stemmer | null = null;
  private position = 0;
  private length = 0;
  private norm = 0;

  constructor(private readonly index: SearchIndex) {
    this.tokenizer = new Tokenizer(index.stopWords);
  }

  /** Sets the language of the next document. Throws if its stemmer is unavailable. */
  useLanguage(language: string): void {
    if (language !== this.language) this.stem = stemmerFor(language, this.index.context.library);
    this.language = language;
  }

  /** `values` has an element for each field. */
  write(doc: number, values: readonly (FieldValues | null)[]): void {
    const { index } = this;
    const { documents, fields, postings } = index;
    this.position = this.length = this.norm = 0;
    for (let i = 0; i < fields.length; i++) {
      const value = values[i];
      if (value !== null) this.addField(doc, fields[i], value);
      else if (fields[i].field.indexMissing) postings.addTag(index.missing.intern(fields[i].field.name));
    }
    postings.commit(doc);
    documents.lengths.values[doc] = Math.min(this.length, MAX_FREQUENCY);
    documents.norms.values[doc] = this.norm;
  }

  private addField(doc: number, target: FieldIndex, { texts, numbers, vectors, shape, sortValue }: FieldValues): void {
    const { field } = target;
    const { postings, reader, context } = this.index;
    target.sortColumn?.set(doc, sortValue);
    if (field.noIndex) return;
    if (field.type === 'TEXT') {
      for (let i = 0; i < texts.length; i++) {
        if (i > 0) this.position += this.index.wordRules.multiTextSlop - 1;
        this.addText(texts[i], field, target.textId);
      }
    } else if (field.type === 'TAG') {
      for (const text of texts) {
        for (const tag of splitTags(reader.text(text), field)) postings.addTag(target.tags!.intern(tag));
      }
    } else if (vectors !== null) {
      target.vectors!.add(doc, vectors);
      if (target.vectors!.waiting > 0) context.requestWork();
    } else if (shape !== null) target.shapes!.add(doc, shape);
    else if (numbers.length === 1) postings.addNumber(target.numbers!, numbers[0]);
    else for (const number of new Set(numbers)) postings.addNumber(target.numbers!, number);
  }

  private addText({ u8, off, len }: Slice, field: TextField, id: number): void {
    const { tokenizer } = this;
    const { terms } = this.index;
    if (len === 0 && field.indexEmpty) this.addWord(terms.intern(''), 0, field, id);
    else if (len === 0) this.position++; // as in Redis
    tokenizer.reset(u8, off, off + len, this.language);
    while (tokenizer.next()) {
      const { token, length } = tokenizer;
      this.addWord(terms.names.findBytes(token, length) || terms.intern(tokenizer.text()), length, field, id);
    }
  }

  private addWord(term: number, length: number, field: TextField, id: number): void {
    const { synonyms, terms, wordRules } = this.index;
    const frequency = Math.max(1, Math.floor(field.weight));
    this.position++;
    this.length += frequency;
    this.addTerm(term, id, frequency);
    if (this.stem !== null && !field.noStem && length >= wordRules.minStemLength) {
      const stem = this.stemOf(term, this.stem);
      if (stem !== term) this.addTerm(stem, id, Math.max(1, Math.floor(field.weight * STEM_WEIGHT)));
    }
    if (synonyms.size === 0 && !field.phonetic) return;
    const word = terms.names.name(term);
    for (const group of synonyms.get(word) ?? []) this.addTerm(terms.intern(`~${group}`), id, frequency);
    const sound = field.phonetic && length >= wordRules.minPhoneticLength ? soundOf(word) : null;
    if (sound !== null) this.addTerm(terms.intern(sound), id, frequency);
  }

  /**
   * Returns the term of a word's stem, or the word's own term. The cache is safe only if every document with the word
   * also has its stem, because the stem's term then lives at least as long. A word with an escaped marker can be
   * another word's expansion, so it does not qualify.
   */
  private stemOf(term: number, stem: Stemmer): number {
    const { arena, terms, stemsAllWords } = this.index;
    const cached = stemsAllWords ? getWord(arena, term, STEM) : 0;
    if (cached !== 0) return cached;
    const word = terms.names.name(term);
    const root = stem(word);
    const found = root === word ? term : terms.intern(`+${root}`);
    if (!'+<~'.includes(word[0])) setWord(arena, term, STEM, found);
    return found;
  }

  private addTerm(term: number, id: number, frequency: number): void {
    this.norm = Math.max(this.norm, this.index.postings.addTerm(term, id, this.position, frequency));
  }
}
