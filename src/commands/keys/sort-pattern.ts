/**
 * The BY and GET patterns of SORT, which look up a value for each element.
 *
 *   #               the element itself
 *   weight_*        the string at the key formed by replacing * with the element
 *   user_*->age     a field of the hash at that key
 *   nosort          without *, the pattern is constant
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import { NONE, TYPE_HASH, TYPE_STRING } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { Copies, roomFor } from '../../keyspace/types/copies.js';
import type { Places, Weights } from './sort-order.js';

const STAR = 42;
const ARROW = '->';
/** Padding after the key, because keys are read several bytes at a time. */
const MARGIN = 8;
const EMPTY = new Slice();

export class Pattern {
  readonly isConstant: boolean;
  private readonly isElement: boolean;
  private readonly before: Buffer;
  private readonly behind: Buffer;
  private readonly field: Slice | null;
  /** Holds the key as a one-argument request, so that the normal lookup counts hits and misses. */
  private readonly asked: Request;

  constructor(text: Buffer) {
    const star = text.indexOf(STAR);
    const arrow = text.indexOf(ARROW, star + 1);
    const hasField = star >= 0 && arrow >= 0 && arrow + ARROW.length < text.length;
    this.isConstant = star < 0;
    this.isElement = text.length === 1 && text[0] === 35;
    this.before = text.subarray(0, Math.max(0, star));
    this.behind = text.subarray(star + 1, hasField ? arrow : text.length);
    this.field = hasField ? Slice.of(text.subarray(arrow + ARROW.length)) : null;
    this.asked = new Request(this.before, viewOf(this.before));
  }

  /** Points the element's slice at the value found. Returns false if it is missing or has the wrong type. */
  follow(slice: Slice, db: Database): boolean {
    if (this.isElement || this.isConstant) return this.isElement;
    const e = db.lookup(this.keyOf(slice), 0);
    if (e === NONE || db.type(e) !== (this.field === null ? TYPE_STRING : TYPE_HASH)) return false;
    if (this.field !== null) return db.engine.values.hashes.get(e, this.field, slice);
    slice.set(db.bytes(e), db.view(e), db.valueOffset(e), db.valueLength(e));
    return true;
  }

  private keyOf({ u8, view, off, len }: Slice): Request {
    const { asked, before, behind } = this;
    const length = before.length + len + behind.length;
    if (asked.buf.length < length + MARGIN) {
      asked.buf = Buffer.concat([before], length + MARGIN);
      asked.view = viewOf(asked.buf);
    }
    copyBytes(asked.buf, asked.view, before.length, u8, view, off, len);
    asked.buf.set(behind, before.length + len);
    asked.restart();
    asked.push(0, length);
    return asked;
  }
}

/** The values that patterns find for the elements. A missing value sorts as 0, or first with ALPHA. */
export class Findings implements Weights {
  readonly count: number;
  readonly texts: Copies;
  private readonly isThere: Uint8Array;

  constructor(elements: Copies, places: Places, patterns: readonly Pattern[], db: Database) {
    this.count = places.length * patterns.length;
    this.texts = new Copies(places.length);
    this.isThere = roomFor(this.count);
    const slice = new Slice();
    for (const place of places)
      for (const pattern of patterns) {
        const isFound = pattern.follow(elements.read(place, slice), db);
        this.isThere[this.texts.count] = Number(isFound);
        this.texts.add(isFound ? slice : EMPTY);
      }
  }

  number(i: number): number {
    return this.texts.number(i);
  }

  compare(i: number, k: number): number {
    return this.isThere[i] - this.isThere[k] || this.texts.compare(i, k);
  }

  write(reply: ReplyWriter): void {
    reply.arrayHeader(this.count);
    for (let i = 0; i < this.count; i++) {
      if (this.isThere[i] === 0) reply.nil();
      else this.texts.write(i, reply);
    }
  }
}
