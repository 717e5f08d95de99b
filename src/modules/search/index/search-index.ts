/**
 * One index, which is kept equal to what the keys of database 0 imply. It has an arena of its own, so dropping it takes
 * constant time.
 */
import { Slice } from '../../../base/slice.js';
import { Arena } from '../../../keyspace/arena.js';
import type { Database } from '../../../keyspace/database.js';
import { NO_EXPIRY } from '../../../keyspace/entry.js';
import { OutOfMemoryError } from '../../../keyspace/memory/segment-pool.js';
import type { ModuleContext } from '../../module.js';
import { fail } from '../arguments.js';
import { parseNumber } from '../number-text.js';
import { compileFilter } from '../expression/filter.js';
import type { CatalogEntry, Synonyms } from '../schema/catalog.js';
import type { FieldType, IndexDefinition } from '../schema/definition.js';
import { type WordRules, wordRulesOf } from '../schema/settings.js';
import { SearchError } from '../search-error.js';
import { languageNamed } from '../text/languages.js';
import { StopWords } from '../text/stop-words.js';
import { DocumentTable } from './document-table.js';
import { DocumentWriter } from './document-writer.js';
import { ExpiryTimes } from './expiry-times.js';
import { Failures, FieldIndex } from './field-index.js';
import { type FieldValues, MAX_DOCUMENT_BYTES, readValues, TOO_LARGE } from './field-values.js';
import { KeyReader, ValuePath } from './key-reader.js';
import { Postings } from './postings.js';
import { startsWith } from './prefix-table.js';
import type { TermDictionary } from './term-dictionary.js';

/** With WITHSUFFIXTRIE, each byte of a new word is an insertion. It counts this often toward a document's limit. */
const SUFFIX_COST = 8;
/** The scratch arrays of Postings, for a text of one-letter words. */
const HEAP_PER_BYTE = 32;
const SMALL_DOCUMENT_BYTES = 64 * 1024;
/** A server can have thousands of small indexes, and V8 collects garbage for every 64 MiB that they reserve. */
const SHORT_SEGMENTS = [96 << 10, 1 << 20];

export class SearchIndex {
  definition: IndexDefinition;
  synonyms: Synonyms;
  readonly arena = new Arena(SHORT_SEGMENTS);
  readonly db: Database;
  readonly reader: KeyReader;
  readonly stopWords: StopWords;
  readonly wordRules: WordRules;
  readonly documents: DocumentTable;
  readonly postings: Postings;
  /** The words of all TEXT fields, with stems (`+`), sounds (`<`) and synonym groups (`~`). */
  readonly terms: TermDictionary;
  /** The name of each INDEXMISSING field, with the documents that lack the field. */
  readonly missing: TermDictionary;
  readonly fields: FieldIndex[] = [];
  readonly writer: DocumentWriter;
  readonly failures = new Failures();
  /** Whether all text is stemmed, and in one language. Once false, it stays so. */
  stemsAllWords = false;
  totalLength = 0;
  /** How often a document was indexed. */
  writes = 0;
  /** Set when an allocation failed in mid-write, or just before a drop. The index then stops following its keys. */
  isBroken = false;
  /**
   * For FT.INFO and TEMPORARY. `dialects` has a bit for each dialect. While `isTimed` is false, `lastAt` may have
   * missed a use, and says nothing about how long the index has been idle.
   */
  readonly usage = { count: 0, lastAt: 0, isTimed: false, dialects: 0, indexingMs: 0 };
  /** Whether a scan has been left out, so that existing keys may have no document. */
  lacksKeys = false;
  /** The latest expiry time of a key or field that is left out although it was still stored. */
  lastExpiry = Number.NEGATIVE_INFINITY;
  readonly keyExpiry: ExpiryTimes;
  readonly fieldExpiry: ExpiryTimes;
  private readonly filter: ReturnType<typeof compileFilter> | null;
  private readonly byName = new Map<string, FieldIndex>();
  /** The paths that the definition names outside the schema. */
  private readonly otherPaths = new Map<string, ValuePath>();
  private readonly key = new Slice();
  private lastStamp = 0;

  constructor(
    readonly context: ModuleContext,
    entry: CatalogEntry,
    /** The server's counters of indexed fields. */
    private readonly indexed: Record<FieldType, number>,
  ) {
    const { definition } = entry;
    const seed = (context.host.random() * 2 ** 30) | 0;
    this.definition = definition;
    this.synonyms = entry.synonyms;
    this.db = context.engine.database(0);
    this.reader = new KeyReader(this.db, definition.on === 'JSON');
    this.reader.hidesExpired = Boolean(context.setting('search-monitor-expiration'));
    this.stopWords = new StopWords(definition.stopWords);
    this.wordRules = wordRulesOf(context.setting);
    this.documents = new DocumentTable(this.arena, seed);
    this.postings = new Postings(this.arena, this.documents, seed);
    this.terms = this.postings.createDictionary();
    this.missing = this.postings.createDictionary();
    this.keyExpiry = new ExpiryTimes(this.postings.triples, this.documents);
    this.fieldExpiry = new ExpiryTimes(this.postings.triples, this.documents);
    this.filter = definition.filter === null ? null : compileFilter(definition.filter, context.engine.profile);
    this.writer = new DocumentWriter(this);
    this.usage.lastAt = context.wallMs();
    this.redefine(entry);
  }

  /** Takes over added fields and synonyms. They apply to documents that are written from now on. */
  redefine({ definition, synonyms }: CatalogEntry): void {
    this.definition = definition;
    this.synonyms = synonyms;
    this.stemsAllWords =
      definition.languageField === null && !definition.fields.some((field) => field.type === 'TEXT' && field.noStem);
    for (const field of definition.fields.slice(this.fields.length)) {
      const index = new FieldIndex(field, this);
      this.fields.push(index);
      this.byName.set(field.name, index);
    }
  }

  field(name: string): FieldIndex | undefined {
    return this.byName.get(name);
  }

  /** Whether the key of an entry has one of the prefixes. */
  covers(e: number): boolean {
    const bytes = this.db.bytes(e);
    const offset = this.db.keyOffset(e);
    const length = this.db.keyLength(e);
    for (const prefix of this.definition.prefixes) if (startsWith(bytes, offset, length, prefix)) return true;
    return false;
  }

  /** Brings the document of a covered key up to date. Only a `write` moves it to the end of the order of ties. */
  update(e: number, cause: 'write' | 'ttl' | 'scan'): void {
    if (this.isBroken) return;
    const key = this.keyOf(e);
    const doc = this.documents.find(key);
    this.lastExpiry = Math.max(this.lastExpiry, this.reader.lastExpiry(e));
    try {
      if (!this.reader.open(e) || !this.passesFilter(key)) this.remove(doc);
      else if (cause === 'ttl' && doc !== 0 && !this.db.hasFieldTtls(e)) this.setExpiry(doc, e);
      else this.write(e, key, doc, cause === 'write');
    } catch (error) {
      if (error instanceof OutOfMemoryError) this.isBroken = true;
      else if (error instanceof SearchError) this.remove(doc);
      else throw error;
      this.failures.add(key, error.message);
    }
  }

  removeKey(e: number): void {
    if (!this.isBroken) this.remove(this.documents.find(this.keyOf(e)));
  }

  /** Whether a document has a key or a field, as `times` selects, that has expired but may still be stored. */
  hasExpired(times: ExpiryTimes): boolean {
    return !this.isBroken && times.firstBefore(this.reader.expiredBefore) !== 0;
  }

  /** Updates one such document. Returns false if there is none. */
  expireNext(times: ExpiryTimes): boolean {
    const doc = this.isBroken ? 0 : times.firstBefore(this.reader.expiredBefore);
    if (doc !== 0) this.update(this.entryOf(doc), 'scan');
    return doc !== 0;
  }

  /** Returns the reader, set to the key of a document. */
  read(doc: number): KeyReader {
    if (!this.reader.open(this.entryOf(doc))) fail(`The key of a document in ${this.definition.name} has disappeared`);
    return this.reader;
  }

  payload(doc: number): string | null {
    const { payloadField, on } = this.definition;
    if (payloadField === null || on === 'JSON') return null;
    return (this.read(doc).first(this.pathOf(payloadField)) as string | undefined) ?? null;
  }

  /** The language of the reader's current key. */
  language(): string {
    const { language, languageField } = this.definition;
    const name = languageField === null ? null : this.reader.first(this.pathOf(languageField));
    return (typeof name === 'string' && languageNamed(name)) || language;
  }

  free(): void {
    for (const { vectors } of this.fields) vectors?.free();
    this.arena.reset();
    this.arena.purge();
  }

  private write(e: number, key: string, old: number, isWrite: boolean): void {
    const { documents, db } = this;
    // Everything that can refuse the document comes before the first change.
    const values = this.readFields(key);
    const language = this.language();
    this.writer.useLanguage(language);
    const score = this.score();
    if (old !== 0) this.clear(old);
    const doc = old || documents.add(key, db.slotOfTable(db.tableOf(e)));
    const terms = this.terms.names.size;
    this.writer.write(doc, values);
    this.count(values, this.terms.names.size - terms);
    this.setExpiry(doc, e);
    this.totalLength += documents.lengths.values[doc];
    this.writes++;
    documents.scores.values[doc] = score;
    if (old !== 0 && !isWrite) return;
    this.usage.lastAt = this.context.wallMs();
    documents.stamps.values[doc] = this.lastStamp = Math.max(this.lastStamp + 1, Math.floor(this.usage.lastAt * 1000));
  }

  private count(values: readonly (FieldValues | null)[], newTerms: number): void {
    if (newTerms > 0) this.indexed.TEXT += newTerms;
    for (let i = 0; i < values.length; i++) {
      const { type, noIndex } = this.fields[i].field;
      const value = values[i];
      if (type !== 'TEXT' && !noIndex && value !== null && (value.bytes > 0 || value.vectors !== null))
        this.indexed[type]++;
    }
  }

  private setExpiry(doc: number, e: number): void {
    this.keyExpiry.set(doc, this.db.expireAt(e));
    this.fieldExpiry.set(doc, this.reader.nextFieldExpiry());
  }

  private readFields(key: string): (FieldValues | null)[] {
    const all: (FieldValues | null)[] = [];
    let bytes = key.length;
    try {
      for (const field of this.fields) {
        const values = readValues(this.reader, field, this.wordRules.multiTextSlop, this.claimHeap);
        const dictionary = field.field.type === 'TEXT' ? this.terms : field.tags;
        bytes += (values?.bytes ?? 0) * (dictionary?.hasSuffixes ? SUFFIX_COST : 1);
        if (bytes > MAX_DOCUMENT_BYTES) fail(TOO_LARGE);
        all.push(values);
      }
    } catch (error) {
      if (error instanceof SearchError) this.fields[all.length].failures.add(key, error.message);
      throw error;
    }
    this.claimHeap(bytes * HEAP_PER_BYTE);
    return all;
  }

  private readonly claimHeap = (bytes: number): void => {
    if (bytes > SMALL_DOCUMENT_BYTES * HEAP_PER_BYTE && !this.context.hasHeap(bytes))
      throw new OutOfMemoryError('the JavaScript heap is too small for this document');
  };

  private remove(doc: number): void {
    if (doc === 0) return;
    this.clear(doc);
    this.postings.remove(doc);
    this.keyExpiry.set(doc, NO_EXPIRY);
    this.fieldExpiry.set(doc, NO_EXPIRY);
    this.documents.remove(doc);
  }

  private clear(doc: number): void {
    this.totalLength -= this.documents.lengths.values[doc];
    for (const field of this.fields) field.remove(doc);
  }

  private passesFilter(key: string): boolean {
    if (this.filter === null) return true;
    return this.filter((name) => {
      if (name === '__key') return key;
      return this.reader.first(this.field(name)?.path ?? this.pathOf(name));
    });
  }

  private score(): number {
    const { score, scoreField } = this.definition;
    if (scoreField === null) return score;
    const { reader } = this;
    const path = this.pathOf(scoreField);
    // Of all JSON values, only a number has a text that parses as one.
    const text = reader.isJson ? reader.matches(path, 1).map((s) => reader.serialize(s))[0] : reader.first(path);
    const value = parseNumber(String(text));
    return Number.isNaN(value) ? score : value;
  }

  private pathOf(text: string): ValuePath {
    if (!this.otherPaths.has(text)) this.otherPaths.set(text, new ValuePath(text));
    return this.otherPaths.get(text)!;
  }

  /** A key that is too long for a document is cut, but stays too long. */
  private keyOf(e: number): string {
    const { db } = this;
    const length = Math.min(db.keyLength(e), MAX_DOCUMENT_BYTES + 1);
    return this.reader.text(this.key.set(db.bytes(e), db.view(e), db.keyOffset(e), length));
  }

  private entryOf(doc: number): number {
    const { u8, view, off, len } = this.documents.keySlice(doc, this.key);
    return this.db.entryOf(u8, view, off, len);
  }
}
