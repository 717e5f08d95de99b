/** Reads the values of matches: distances, SORTABLE columns, and fields of the keys. */
import { ARRAY, isNumber, OBJECT, STRING } from '../../json/document/slots.js';
import { UNDEFINED_DISTANCE } from '../../vectors/vector-store.js';
import type { JsonValue } from '../expression/value.js';
import { parseNumber, UNDEFINED_DISTANCE_TEXT } from '../number-text.js';
import { type KeyReader, ValuePath } from '../index/key-reader.js';
import type { ReplyValue } from '../reply-value.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Execution } from './execution.js';
import type { FieldValue } from './row-source.js';
import type { Budget } from './scope.js';

/** Returns undefined for a missing value, and null for a JSON null. */
export type ValueReader<T = FieldValue> = (doc: number) => T | null | undefined;

/** Like the matches of a JSONPath, an undefined distance has one form for replies and another for computations. */
const UNDEFINED_PROPERTY: JsonValue = {
  json: UNDEFINED_DISTANCE_TEXT,
  first: Number.NaN,
  expanded: { double: Number.NaN },
};

/** The names and values of the open hash, in turn, without the fields for the language, score and payload. */
export function contentOfHash(reader: KeyReader, definition: IndexDefinition, budget: Budget): string[] {
  const { languageField, scoreField, payloadField } = definition;
  const fields: string[] = [];
  reader.eachField((field, value) => {
    budget.allocate(field.len + value.len + 64);
    const name = reader.text(field);
    if (name !== languageField && name !== scoreField && name !== payloadField) fields.push(name, reader.text(value));
  });
  return fields;
}

/** The first element of a JSON array, or any other value itself. */
function firstElement(reader: KeyReader, s: number): FieldValue | null | undefined {
  const { slots, arrays } = reader.json;
  if (slots.type(s) !== ARRAY) return reader.scalar(s);
  return arrays.length(s) === 0 ? undefined : reader.scalar(arrays.at(s, 0));
}

export class Loader {
  /** From dialect 3 on, the value of a JSONPath is the array of all its matches. */
  readonly isMultiValue: boolean;
  private doc = 0;
  private entry = 0;

  constructor(private readonly execution: Execution) {
    const { index, options } = execution;
    this.isMultiValue = index.reader.isJson && (options.dialect >= 3 || options.expand);
  }

  /** Opens the key of a document. */
  open(doc: number): KeyReader {
    const { index, view } = this.execution;
    view.budget.spend(8);
    if (doc !== this.doc || index.reader.entry !== this.entry) this.entry = index.read((this.doc = doc)).entry;
    return index.reader;
  }

  /** The reader of a distance or a SORTABLE field. */
  stored(name: string): ((doc: number) => FieldValue | undefined) | undefined {
    const distances = this.execution.distances.get(name);
    if (distances !== undefined) return (doc) => distances.get(doc);
    const column = this.execution.index.field(name)?.sortColumn;
    return column ? (doc) => column.get(doc) : undefined;
  }

  /** The reader of the value that orders documents: a stored one, or else the first one in the key. */
  sortKey(name: string): ValueReader {
    if (name === '__key') return this.value(name);
    const stored = this.stored(name);
    const { reader, context } = this.execution.index;
    const isArrayText = !this.isMultiValue && context.engine.profile.searchSortsArraysAsText;
    if (stored !== undefined || !reader.isJson || isArrayText) return stored ?? this.first(name);
    const path = this.pathOf(name);
    return (doc) => {
      const [s] = this.open(doc).matches(path, 1);
      return s === undefined ? undefined : firstElement(reader, s);
    };
  }

  /** The reader of a distance, a schema field, a hash field, a JSONPath or `__key`. */
  value(name: string): ValueReader {
    return this.valueAs(name, (json) => json);
  }

  /** Like `value`, but an array of matches keeps its first value for computations. */
  property(name: string): ValueReader<FieldValue | JsonValue> {
    const distances = this.execution.distances.get(name);
    if (distances !== undefined)
      return (doc) => (distances.get(doc) === UNDEFINED_DISTANCE ? UNDEFINED_PROPERTY : distances.get(doc));
    return this.valueAs(name, (json, reader, slots): JsonValue => {
      const first = firstElement(reader, slots[0]) ?? null;
      if (!this.execution.options.expand) return { json, first };
      return { json, first, expanded: slots.map((s) => this.expand(reader, s)) };
    });
  }

  private valueAs<T>(
    name: string,
    ofArray: (json: string, reader: KeyReader, slots: number[]) => T,
  ): ValueReader<FieldValue | T> {
    const { index, distances } = this.execution;
    if (distances.has(name)) return this.stored(name)!;
    if (name === '__key') return (doc) => index.documents.key(doc);
    if (!this.isMultiValue) return this.first(name);
    const isSortable = index.field(name)?.field.sortable;
    return this.allMatches<FieldValue | T>(name, (reader, slots) => {
      // As in Redis, the only string or number of a SORTABLE field is not put into an array.
      const type = reader.json.slots.type(slots[0]);
      if (isSortable && slots.length === 1 && (type === STRING || isNumber(type))) return reader.scalar(slots[0]);
      const texts = slots.map((s) => this.counted(reader.serialize(s)));
      return ofArray(`[${texts.join(',')}]`, reader, slots);
    });
  }

  /** The reader of a JSON value for FORMAT EXPAND. */
  expanded(name: string): ValueReader<ReplyValue> {
    return this.allMatches(name, (reader, slots) => slots.map((s) => this.expand(reader, s)));
  }

  hashFields(doc: number): string[] {
    const { index, view } = this.execution;
    return contentOfHash(this.open(doc), index.definition, view.budget);
  }

  private first(name: string): ValueReader {
    const { index, view } = this.execution;
    const path = this.pathOf(name);
    const isNumeric = !index.reader.isJson && index.field(name)?.field.type === 'NUMERIC';
    return (doc) => {
      const value = this.open(doc).first(path);
      if (typeof value !== 'string') return value;
      view.budget.spend(value.length >> 3);
      // A field that was added with SKIPINITIALSCAN has not been validated.
      const number = isNumeric ? parseNumber(value) : Number.NaN;
      return Number.isNaN(number) ? value : number;
    };
  }

  private allMatches<T>(name: string, convert: (reader: KeyReader, slots: number[]) => T | null): ValueReader<T> {
    const path = this.pathOf(name);
    return (doc) => {
      const reader = this.open(doc);
      const slots = reader.matches(path, Number.POSITIVE_INFINITY, this.execution.view.budget);
      return slots.length === 0 ? undefined : convert(reader, slots);
    };
  }

  private pathOf(name: string): ValuePath {
    const { index } = this.execution;
    // A name that is not a JSONPath must match nothing, but would pass for a legacy path.
    return index.field(name)?.path ?? new ValuePath(index.reader.isJson && !name.startsWith('$') ? '$[' : name);
  }

  private expand(reader: KeyReader, s: number): ReplyValue {
    const { slots, objects } = reader.json;
    const { budget } = this.execution.view;
    budget.allocate(32);
    if (slots.type(s) === ARRAY) return reader.elements(s, budget).map((element) => this.expand(reader, element));
    if (slots.type(s) === OBJECT) {
      budget.claimArray(4 * objects.size(s)); // a pair takes as much as four elements
      const members = Array.from({ length: objects.size(s) }, (_, m) => [objects.nameAt(s, m), objects.valueAt(s, m)]);
      return { map: members.flat().map((member) => this.expand(reader, member)) };
    }
    const value = reader.scalar(s);
    if (typeof value === 'string') return this.counted(value);
    return value === null || Number.isSafeInteger(value) ? value : { double: value };
  }

  private counted(text: string): string {
    this.execution.view.budget.allocate(text.length + 32);
    return text;
  }
}
