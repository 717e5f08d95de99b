/**
 * The BY and GET patterns of SORT, which look up a value for each element.
 *
 *   #               the element itself
 *   weight_*        the string at the key formed by replacing * with the element
 *   user_*->age     a field of the hash at that key
 *   nosort          without *, the pattern is constant
 */
import type { WeightSyntax } from '../../base/numbers.js';
import { copyBytes, viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import { NONE, TYPE_HASH, TYPE_STRING } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Workspace } from '../../keyspace/scratch.js';
import { Copies } from '../../keyspace/types/copies.js';
import type { Permutation, Weights } from './sort-order.js';
import { readLive } from '../hashes/expired.js';

const STAR = 42;
const ARROW = '->';
/**
 * The number of padding bytes after the key. Keys are read several bytes at a time, so a read can run past the key's
 * end.
 */
const MARGIN = 8;
const EMPTY = new Slice();

export class Pattern {
  readonly isConstant: boolean;
  private readonly isElement: boolean;
  private readonly prefix: Buffer;
  private readonly suffix: Buffer;
  private readonly field: Slice | null;
  /**
   * Wraps the generated key in a one-argument request, so that `db.lookup` can be used and counts keyspace hits and
   * misses.
   */
  private readonly keyRequest: Request;

  constructor(text: Buffer) {
    const star = text.indexOf(STAR);
    const arrow = text.indexOf(ARROW, star + 1);
    const hasField = star >= 0 && arrow >= 0 && arrow + ARROW.length < text.length;
    this.isConstant = star < 0;
    this.isElement = text.length === 1 && text[0] === 35;
    this.prefix = text.subarray(0, Math.max(0, star));
    this.suffix = text.subarray(star + 1, hasField ? arrow : text.length);
    this.field = hasField ? Slice.of(text.subarray(arrow + ARROW.length)) : null;
    this.keyRequest = new Request(this.prefix, viewOf(this.prefix));
  }

  /**
   * Looks up the value that this pattern selects for the element in `slice`, and points `slice` at that value. Returns
   * false if the value is missing or its key has the wrong type.
   */
  follow(slice: Slice, db: Database): boolean {
    if (this.isElement || this.isConstant) return this.isElement;
    const e = db.lookup(this.keyOf(slice), 0);
    if (e === NONE || db.type(e) !== (this.field === null ? TYPE_STRING : TYPE_HASH)) return false;
    if (this.field !== null) return !Number.isNaN(readLive(db, e, this.field, slice));
    slice.set(db.bytes(e), db.view(e), db.valueOffset(e), db.valueLength(e));
    return true;
  }

  private keyOf({ u8, view, off, len }: Slice): Request {
    const { keyRequest, prefix, suffix } = this;
    const length = prefix.length + len + suffix.length;
    if (keyRequest.buf.length < length + MARGIN) {
      keyRequest.buf = Buffer.concat([prefix], length + MARGIN);
      keyRequest.view = viewOf(keyRequest.buf);
    }
    copyBytes(keyRequest.buf, keyRequest.view, prefix.length, u8, view, off, len);
    for (let i = 0; i < suffix.length; i++) keyRequest.buf[prefix.length + len + i] = suffix[i];
    keyRequest.restart();
    keyRequest.push(0, length);
    return keyRequest;
  }
}

/** The values that the BY or GET patterns select for each element. A missing value sorts as 0, or first with ALPHA. */
export class PatternValues implements Weights {
  readonly count: number;
  readonly texts: Copies;
  private readonly isPresent: Uint8Array;

  constructor(
    elements: Copies,
    positions: Permutation,
    patterns: readonly Pattern[],
    db: Database,
    workspace: Workspace,
  ) {
    this.count = positions.length * patterns.length;
    this.texts = new Copies(workspace, this.count);
    this.isPresent = workspace.take(Uint8Array, this.count);
    const slice = new Slice();
    for (let n = 0; n < positions.length; n++)
      for (let k = 0; k < patterns.length; k++) this.add(patterns[k], elements.read(positions[n], slice), db);
  }

  private add(pattern: Pattern, element: Slice, db: Database): void {
    const isFound = pattern.follow(element, db);
    this.isPresent[this.texts.count] = isFound ? 1 : 0;
    this.texts.add(isFound ? element : EMPTY);
  }

  number(i: number, syntax: WeightSyntax): number {
    return this.isPresent[i] === 0 ? 0 : this.texts.number(i, syntax);
  }

  compare(i: number, k: number): number {
    return this.isPresent[i] - this.isPresent[k] || this.texts.compare(i, k);
  }

  write(reply: ReplyWriter): void {
    reply.arrayHeader(this.count);
    for (let i = 0; i < this.count; i++) {
      if (this.isPresent[i] === 0) reply.nil();
      else this.texts.write(i, reply);
    }
  }
}
