/** Turns the validated values of a key into the postings and columns of a document. HOT path (benchmark: search). */
import type { Slice } from '../../../base/slice.js';
import type { TextField } from '../schema/definition.js';
import { MIN_PHONETIC_LENGTH, MIN_STEM_LENGTH, MULTI_TEXT_SLOP } from '../schema/settings.js';
import { type Stemmer, stemmerFor } from '../text/languages.js';
import { soundOf } from '../text/phonetics.js';
import { Tokenizer } from '../text/tokenizer.js';
import type { FieldIndex } from './field-index.js';
import { type FieldValues, splitTags } from './field-values.js';
import { MAX_FREQUENCY } from './postings.js';
import type { SearchIndex } from './search-index.js';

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

  /** `values` has an element for each field. */
  write(doc: number, values: readonly (FieldValues | null)[], language: string): void {
    const { index } = this;
    const { documents, fields, postings } = index;
    if (language !== this.language) this.stem = stemmerFor(language, index.context.library);
    this.language = language;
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
        if (i > 0) this.position += MULTI_TEXT_SLOP - 1;
        this.addText(texts[i], field, target.textId);
      }
    } else if (field.type === 'TAG') {
      for (const text of texts) {
        for (const tag of splitTags(reader.text(text), field)) postings.addTag(target.tags!.intern(tag));
      }
    } else if (vectors !== null) {
      target.vectors!.add(doc, vectors);
      context.requestWork();
    } else if (shape !== null) target.shapes!.add(doc, shape);
    else if (numbers.length === 1) postings.addNumber(target.numbers!, numbers[0]);
    else for (const number of new Set(numbers)) postings.addNumber(target.numbers!, number);
  }

  private addText({ u8, off, len }: Slice, field: TextField, id: number): void {
    const { tokenizer } = this;
    if (len === 0 && field.indexEmpty) this.addWord('', field, id);
    tokenizer.reset(u8, off, off + len, this.language);
    while (tokenizer.next()) this.addWord(tokenizer.text(), field, id);
  }

  private addWord(word: string, field: TextField, id: number): void {
    const { synonyms } = this.index;
    const frequency = Math.max(1, Math.floor(field.weight));
    this.position++;
    this.length += frequency;
    this.addTerm(word, id, frequency);
    if (this.stem !== null && !field.noStem && word.length >= MIN_STEM_LENGTH) {
      const stem = this.stem(word);
      if (stem !== word) this.addTerm(`+${stem}`, id, Math.max(1, Math.floor(field.weight * STEM_WEIGHT)));
    }
    if (synonyms.size > 0) for (const group of synonyms.get(word) ?? []) this.addTerm(`~${group}`, id, frequency);
    const sound = field.phonetic && word.length >= MIN_PHONETIC_LENGTH ? soundOf(word) : null;
    if (sound !== null) this.addTerm(sound, id, frequency);
  }

  private addTerm(text: string, id: number, frequency: number): void {
    const { postings, terms } = this.index;
    this.norm = Math.max(this.norm, postings.addTerm(terms.intern(text), id, this.position, frequency));
  }
}
