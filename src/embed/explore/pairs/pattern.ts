/** Compares values without the parts that differ between equal runs, such as generated IDs and times. */
import buffer from 'node:buffer';
import { inspect, types } from 'node:util';

/** A token in a text or in HTML is one word, so the rest of the text can still be compared. */
const WORD = /[^\s"'<>]+/g;

/** The values at each path. The elements of an array share a path, because their order is often arbitrary. */
type Fields = Map<string, string[]>;

export class Pattern {
  private readonly varying = new Set<string>();
  /** The varying fields that come from a sequence. */
  private readonly ids = new Set<string>();

  constructor(private readonly sample: unknown) {}

  get text(): string {
    return this.show(this.sample);
  }

  /** The names of the properties that are left out, wholly or in part. */
  get varyingNames(): string[] {
    return [...this.varying].flatMap((field) => /\.([^.[ ]+)[^.]*$/.exec(field)?.[1] ?? []);
  }

  /** Takes the value of an equal run. Returns true if more parts vary than were known. */
  learn(value: unknown): boolean {
    if (this.matches(value)) return false;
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
