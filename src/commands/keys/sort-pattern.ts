/**
 * Patterns of SORT: what BY and GET look up for an element.
 *
 *   #               the element itself
 *   weight_*        the string under the key that has the element in place of the star
 *   user_*->age     the field of a hash
 *   nosort          no star: the same for all
 */
import { copyOf, viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import { NONE, TYPE_HASH, TYPE_STRING } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/keyspace.js';
import { Request } from '../../resp/request.js';

const STAR = 42;
const ARROW = '->';

export class Pattern {
  readonly isConstant: boolean;
  private readonly isElement: boolean;
  private readonly before: Buffer;
  private readonly behind: Buffer;
  private readonly field: Buffer | null;
  /** The key as a request of one word: it is read like any other, with its hit or miss. */
  private readonly asked: Request;

  constructor(text: Buffer) {
    this.asked = new Request(text, viewOf(text));
    const star = text.indexOf(STAR);
    const arrow = text.indexOf(ARROW, star + 1);
    const hasField = star >= 0 && arrow >= 0 && arrow + ARROW.length < text.length;
    this.isConstant = star < 0;
    this.isElement = text.length === 1 && text[0] === 35;
    this.before = text.subarray(0, Math.max(0, star));
    this.behind = text.subarray(star + 1, hasField ? arrow : text.length);
    this.field = hasField ? text.subarray(arrow + ARROW.length) : null;
  }

  /** A copy of what is there; null where nothing is, or something of another type. */
  of(element: Buffer, db: Database): Buffer | null {
    if (this.isElement) return element;
    if (this.isConstant) return null;
    const key = Buffer.concat([this.before, element, this.behind, Buffer.alloc(8)]); // which is read in words
    const { asked } = this;
    asked.restart();
    asked.buf = key;
    asked.view = viewOf(key);
    asked.push(0, key.length - 8);
    const e = db.lookup(asked, 0);
    if (e === NONE) return null;
    const type = db.type(e);
    if (this.field !== null) return type === TYPE_HASH ? fieldOf(db, e, this.field) : null;
    if (type !== TYPE_STRING) return null;
    const at = db.valueOffset(e);
    return copyOf(db.bytes(e), at, db.valueLength(e));
  }
}

function fieldOf(db: Database, e: number, name: Buffer): Buffer | null {
  const value = new Slice();
  if (!db.engine.values.hashes.get(e, Slice.of(name), value)) return null;
  return value.copy();
}
