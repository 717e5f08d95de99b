/** Reads the values of one hash or JSON key without side effects. Expired keys and fields count as missing. */
import { latin1Of, viewOf } from '../../../base/bytes.js';
import { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { NO_EXPIRY, NONE, TYPE_HASH, WRONG } from '../../../keyspace/entry.js';
import { HashCursor, type HashType } from '../../../keyspace/types/hash.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { documentsOf, rootOf } from '../../json/commands/key.js';
import type { JsonDocuments } from '../../json/document/documents.js';
import type { Path } from '../../json/document/path.js';
import { ARRAY, BOOLEAN, isContainer, isNumber, NULL, STRING } from '../../json/document/slots.js';
import { fail } from '../arguments.js';
import type { Budget } from '../execution/scope.js';
import { parseSearchPath } from '../schema/paths.js';

/** Longer strings come close to the limit of V8. */
const MAX_VALUE_MIB = 256;
/** Up to this length, `latin1Of` is faster than a call of native code. */
export const SHORT_TEXT = 12;

export function sliceOf(text: string): Slice {
  const bytes = Buffer.from(text, 'latin1');
  return new Slice().set(bytes, viewOf(bytes), 0, bytes.length);
}

/** A hash field or a JSONPath, which is prepared on first use. */
export class ValuePath {
  private slice: Slice | null = null;
  private parsed: Path | null = null;

  constructor(readonly text: string) {}

  get field(): Slice {
    return (this.slice ??= sliceOf(this.text));
  }

  get json(): Path {
    return (this.parsed ??= parseSearchPath(this.text));
  }
}

export class KeyReader {
  entry = NONE;
  /** False to read expired keys and fields like all others, as long as they are stored. */
  hidesExpired = true;
  private root = NONE;
  private readonly hashes: HashType;
  private readonly slice = new Slice();
  private readonly cursor = new HashCursor();
  private readonly buffers = new WeakMap<Uint8Array, Buffer>();

  constructor(
    readonly db: Database,
    readonly isJson: boolean,
  ) {
    this.hashes = db.engine.values.hashes;
  }

  get expiredBefore(): number {
    return this.hidesExpired ? this.db.engine.expiredBefore : Number.NEGATIVE_INFINITY;
  }

  get json(): JsonDocuments {
    return documentsOf(this.db);
  }

  /** Makes `e` the current key. Returns false if it is missing or has another type. */
  open(e: number): boolean {
    const { db, hashes } = this;
    this.entry = e;
    if (e === NONE) return false;
    if (db.expireAt(e) < this.expiredBefore) return false;
    if (this.isJson) return (this.root = rootOf(db, e)) !== WRONG;
    if (db.type(e) !== TYPE_HASH) return false;
    const expiredFields = db.hasFieldTtls(e) ? hashes.ttls.countBefore(e, this.expiredBefore) : 0;
    return expiredFields === 0 || expiredFields < hashes.count(e);
  }

  /** The latest expiry time that has passed for the key `e` or one of its fields, or -Infinity. */
  lastExpiry(e: number): number {
    const { db, hashes, cursor } = this;
    const { expiredBefore } = this;
    if (db.expireAt(e) < this.expiredBefore) return db.expireAt(e);
    let at = Number.NEGATIVE_INFINITY;
    if (!db.hasFieldTtls(e) || hashes.ttls.earliest(e) >= expiredBefore) return at;
    for (hashes.start(e, cursor); hashes.next(cursor); ) {
      if (cursor.expireAt < expiredBefore) at = Math.max(at, cursor.expireAt);
    }
    return at;
  }

  /** When the next field expires. */
  nextFieldExpiry(): number {
    const { db, entry, hashes, cursor } = this;
    let at = NO_EXPIRY;
    const earliest = db.hasFieldTtls(entry) ? hashes.ttls.earliest(entry) : NO_EXPIRY;
    if (earliest >= this.expiredBefore) return earliest;
    for (hashes.start(entry, cursor); hashes.next(cursor); ) {
      if (cursor.expireAt >= this.expiredBefore) at = Math.min(at, cursor.expireAt);
    }
    return at;
  }

  /** Points `out` at the value of a hash field. */
  field(path: ValuePath, out: Slice): boolean {
    return this.hashes.getWithTtl(this.entry, path.field, out) >= this.expiredBefore;
  }

  /** The slices are valid during the call. */
  eachField(visit: (name: Slice, value: Slice) => void): void {
    const { hashes, cursor } = this;
    for (hashes.start(this.entry, cursor); hashes.next(cursor); ) {
      if (cursor.expireAt >= this.expiredBefore) visit(cursor.field, cursor.value);
    }
  }

  writeHash(reply: ReplyWriter): void {
    const { hashes, cursor, db, entry } = this;
    const { field, value } = cursor;
    const now = this.expiredBefore;
    reply.mapHeader(hashes.count(entry) - (db.hasFieldTtls(entry) ? hashes.ttls.countBefore(entry, now) : 0));
    for (hashes.start(entry, cursor); hashes.next(cursor); ) {
      if (cursor.expireAt < now) continue;
      reply.bulk(field.u8, field.view, field.off, field.len);
      reply.bulk(value.u8, value.view, value.off, value.len);
    }
  }

  /** The slots that a JSONPath matches. An invalid path matches nothing. */
  matches({ json: path }: ValuePath, limit = Number.POSITIVE_INFINITY, budget?: Budget): number[] {
    const { query } = this.json;
    const slots: number[] = [];
    if (path.error !== null) return slots;
    if (!query.run(this.root, path.selectors, limit)) fail(query.error!);
    budget?.claimArray(query.matches.count);
    for (let i = 0; i < query.matches.count; i++) slots.push(query.matches.slot(i));
    return slots;
  }

  elements(array: number, budget?: Budget): number[] {
    const { arrays } = this.json;
    budget?.claimArray(arrays.length(array));
    const slots: number[] = [];
    for (let i = 0, length = arrays.length(array); i < length; i++) slots.push(arrays.at(array, i));
    return slots;
  }

  /** The value of a hash field, or the first match of a JSONPath. */
  first(path: ValuePath): string | number | null | undefined {
    if (!this.isJson) return this.field(path, this.slice) ? this.text(this.slice) : undefined;
    const slots = this.matches(path, 1);
    return slots.length === 0 ? undefined : this.scalar(slots[0]);
  }

  /** A JSON value. A boolean becomes 0 or 1, and a container its JSON text. */
  scalar(s: number): string | number | null {
    const { slots } = this.json;
    const type = slots.type(s);
    if (type === STRING) return this.text(slots.string(s, this.slice));
    if (isContainer(type)) return this.serialize(s);
    if (type === BOOLEAN) return Number(slots.boolean(s));
    return type === NULL ? null : slots.number(s);
  }

  /** A number, null, or an array in which all but numbers become NaN. Any other value becomes its JSON text. */
  numbers(s: number): unknown {
    const { slots } = this.json;
    const type = slots.type(s);
    if (isNumber(type)) return slots.number(s);
    if (type === ARRAY)
      return this.elements(s).map((item) => (isNumber(slots.type(item)) ? slots.number(item) : Number.NaN));
    return type === NULL ? null : this.serialize(s);
  }

  serialize(s: number): string {
    const { serializer } = this.json;
    serializer.start().value(s);
    const { u8, view, length } = serializer.out;
    return this.text(this.slice.set(u8, view, 0, length));
  }

  text({ u8, off, len }: Slice): string {
    if (len <= SHORT_TEXT) return latin1Of(u8, off, len);
    if (len > MAX_VALUE_MIB << 20) fail(`Search cannot read a value of more than ${MAX_VALUE_MIB} MiB`);
    let buffer = this.buffers.get(u8);
    if (buffer === undefined) this.buffers.set(u8, (buffer = Buffer.from(u8.buffer, u8.byteOffset, u8.length)));
    return buffer.toString('latin1', off, off + len);
  }
}
