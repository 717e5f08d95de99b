/** Compares values without the parts that differ between equal runs, such as generated IDs and times. */
import buffer from 'node:buffer';
import { inspect, types } from 'node:util';
import { escapeControls } from '../../base/text.js';

/** A token in a text or in HTML is one word, so the rest of the text can still be compared. */
const WORD = /[^\s"'<>]+/g;

/** The values at each path. The elements of an array share a path, because their order is often arbitrary. */
type Fields = Map<string, string[]>;

export interface Difference {
  readonly field: string;
  readonly actual: string;
  readonly expected: string;
}

const MAX_SHOWN_FIELDS = 6;
const MAX_SHOWN_VALUE = 70;
const MAX_SHOWN_STATE = 140;
const SHOWN_BEFORE_DIFFERENCE = 40;

export class Pattern {
  private readonly varying = new Set<string>();
  /** The varying fields that come from a sequence. */
  private readonly ids = new Set<string>();
  /** The paths whose values come in a random order. */
  private readonly unordered = new Set<string>();

  constructor(readonly sample: unknown) {}

  get text(): string {
    return this.show(this.sample);
  }

  get varies(): boolean {
    return this.varying.size > 0;
  }

  /** The names of the properties that are left out, wholly or in part. */
  get varyingNames(): string[] {
    return [...this.varying].flatMap((field) => /\.([^.[ ]+)[^.]*$/.exec(field)?.[1] ?? []);
  }

  /** Takes the value of an equal run. Returns true if more parts vary than were known. */
  learn(value: unknown): boolean {
    const reordered = this.reorderings(value);
    for (const { field } of reordered) this.unordered.add(field);
    if (this.matches(value)) return reordered.length > 0;
    const second = this.fieldsOf(value);
    for (const [path, values] of this.fieldsOf(this.sample))
      if (String(values.sort()) !== String(second.get(path)?.sort())) this.varying.add(path);
    if (!this.matches(value)) this.varying.add(' type');
    return true;
  }

  /** Takes the value of a run in which each sequence skipped `gap` numbers. */
  learnIds(value: unknown, gap: number): void {
    const second = this.fieldsOf(value);
    for (const [path, values] of this.fieldsOf(this.sample)) {
      const growth = sumOfNumbers(second.get(path) ?? []) - sumOfNumbers(values);
      if (this.varying.has(path) || growth <= 0n || growth % BigInt(gap) !== 0n) continue;
      this.varying.add(path);
      this.ids.add(path);
    }
  }

  idsIn(value: unknown): string[] {
    const fields = this.fieldsOf(value);
    return [...this.ids].flatMap((path) => fields.get(path)?.map((id) => `${path} ${id}`) ?? []);
  }

  matches(value: unknown): boolean {
    return this.show(value) === this.text;
  }

  show(value: unknown): string {
    return this.mask(value, '', new Map());
  }

  /** `root` begins the name of each field. */
  differences(value: unknown, root = ''): Difference[] {
    return compare(this.leavesOf(value), this.leavesOf(this.sample)).map((it) => ({ ...it, field: root + it.field }));
  }

  differencesFrom(other: Pattern): Difference[] {
    return compare(this.leavesOf(this.sample), other.leavesOf(other.sample));
  }

  /** The fields in arrays that have the sample's values in another order. */
  reorderings(value: unknown): Difference[] {
    const leaves = this.leavesOf(value);
    return [...this.leavesOf(this.sample)].flatMap(([field, values]) => {
      const [actual = '', expected] = [leaves.get(field)?.join(', '), values.join(', ')];
      const isReordered = actual !== expected && sorted(leaves.get(field)) === sorted(values);
      return isReordered && !this.unordered.has(field) ? { field, actual, expected } : [];
    });
  }

  /** The shown values that have no parts. */
  private leavesOf(value: unknown, path = '', leaves: Fields = new Map()): Fields {
    const isOpen = typeof value === 'object' && !this.varying.has(`${path} type`) && !this.varying.has(`${path} size`);
    const entries = isOpen ? Object.entries(value ?? {}) : [];
    const isList = Array.isArray(value) || this.varying.has(`${path} keys`);
    for (const [key, each] of entries) this.leavesOf(each, isList ? `${path}[]` : `${path}.${key}`, leaves);
    if (entries.length > 0) return leaves;
    const text = this.mask(value, path, new Map());
    return leaves.get(path)?.push(text) ? leaves : leaves.set(path, [text]);
  }

  private fieldsOf(value: unknown): Fields {
    const fields: Fields = new Map();
    this.mask(value, '', fields);
    return fields;
  }

  private mask(value: unknown, path: string, fields: Fields): string {
    const varies = (aspect: string, seen: unknown): boolean => {
      const field = `${path} ${aspect}`;
      if (!fields.get(field)?.push(String(seen))) fields.set(field, [String(seen)]);
      return this.varying.has(field);
    };
    if (varies('type', Object.prototype.toString.call(value))) return '*';
    if (typeof value === 'string') {
      let i = 0;
      if (varies('layout', value.replace(WORD, '*'))) return "'*'";
      return textOf(value.replace(WORD, (word) => (varies(`word ${i++}`, word) ? '*' : word)));
    }
    if (typeof value !== 'object' || value === null) return varies('value', value) ? '*' : textOf(value);
    const entries = Object.entries(value);
    if (varies('size', entries.length)) return '[*]';
    const isList = Array.isArray(value) || varies('keys', Object.keys(value).sort());
    const parts = entries.map(([key, each]) =>
      isList ? this.mask(each, `${path}[]`, fields) : `${key}: ${this.mask(each, `${path}.${key}`, fields)}`,
    );
    return isList ? `[${parts.sort().join(', ')}]` : `{ ${parts.sort().join(', ')} }`;
  }
}

function sorted(values: readonly string[] | undefined): string {
  return values?.toSorted().join(', ') ?? 'missing';
}

function compare(actual: Fields, expected: Fields): Difference[] {
  return [...new Set([...actual.keys(), ...expected.keys()])]
    .map((field) => ({ field, actual: sorted(actual.get(field)), expected: sorted(expected.get(field)) }))
    .filter((each) => each.actual !== each.expected);
}

/** Returns the differences from the nearest serial order. */
export function shortest(lists: readonly Difference[][]): Difference[] {
  return lists.reduce((best, each) => (each.length < best.length ? each : best));
}

export function showDifferences(differences: readonly Difference[]): string[] {
  const lines = differences.slice(0, MAX_SHOWN_FIELDS).map(({ field, actual, expected }) => {
    const values = [excerpt(actual, expected, MAX_SHOWN_VALUE), excerpt(expected, actual, MAX_SHOWN_VALUE)];
    return `${escapeControls(field.replace(/^\./, ''))}: ${values.join(', serially ')}`;
  });
  return differences.length > lines.length ? [...lines, `and ${differences.length - lines.length} more`] : lines;
}

/** Shortens a long text to the part where it begins to differ from `other`. */
export function excerpt(text: string, other: string, length = MAX_SHOWN_STATE): string {
  const common = text.length > length ? commonLength(text, other) : 0;
  const start = Math.max(0, common - SHOWN_BEFORE_DIFFERENCE);
  const end = start + length;
  return escapeControls(`${start > 0 ? '...' : ''}${text.slice(start, end)}${end < text.length ? '...' : ''}`);
}

export function commonLength(text: string, other: string): number {
  let length = 0;
  while (length < text.length && text[length] === other[length]) length++;
  return length;
}

function sumOfNumbers(texts: readonly string[]): bigint {
  return [...String(texts).matchAll(/\d+/g)].reduce((sum, [digits]) => sum + BigInt(digits), 0n);
}

/**
 * Returns a copy that later runs cannot change. An instance keeps only its class and its HTTP status, because it may be
 * a client with counters and a password.
 */
export function plainCopy(value: unknown, parents: readonly unknown[] = []): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (parents.includes(value)) return '[Circular]';
  if (types.isDate(value)) return value.toJSON();
  if (types.isUint8Array(value)) return Buffer.from(value).toString('hex');
  const copy = (each: unknown): unknown => plainCopy(each, [...parents, value]);
  if (Array.isArray(value) || types.isSet(value) || types.isMap(value)) return [...value].map(copy);
  const name: string = Object.getPrototypeOf(value)?.constructor?.name ?? 'Object';
  if (name === 'Object') return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, copy(each)]));
  const { statusCode, status = statusCode } = Object(value);
  return typeof status === 'number' ? { status } : `[${name}]`;
}

/** `inspect` has no option for the length of a Buffer, and would hide all but its first 50 bytes. */
export function textOf(state: unknown): string {
  const { INSPECT_MAX_BYTES } = buffer;
  const unlimited = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity };
  try {
    Object.assign(buffer, { INSPECT_MAX_BYTES: Infinity });
    return inspect(state, { ...unlimited, sorted: true, compact: true });
  } finally {
    Object.assign(buffer, { INSPECT_MAX_BYTES });
  }
}

/** Returns the text itself if it is not JSON. A 64-bit ID becomes a string, because a number would lose digits. */
export function parseBody(text: string): unknown {
  try {
    // The closing quote is optional, or an unclosed string would be scanned again from each of its escaped quotes.
    const tokens = /"(?:[^"\\]|\\.)*"?|[\d.eE+-]+/g;
    return JSON.parse(text.replace(tokens, (it) => (/^-?\d{16,}$/.test(it) ? `"${it}"` : it)));
  } catch {
    return text;
  }
}

export function without(fields: readonly string[], value: unknown): unknown {
  if (Array.isArray(value)) return value.map((each) => without(fields, each));
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value).filter(([key]) => !fields.includes(key));
  return Object.fromEntries(kept.map(([key, each]) => [key, without(fields, each)]));
}
