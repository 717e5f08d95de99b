/**
 * The elements of a list, set or sorted set for SORT, copied out in the order in which they stand there.
 *
 *   bytes   │ first │ second │ third │ room │       in one buffer: to make one for each would take longer than to sort
 *   begins  0       5        11      16
 *
 * Copies outlast what a command writes afterwards; the slices of a walk do not.
 *
 * HOT. `i` and `k` are places in the collection. bench: SORT_1000
 */
import { copyBytes, tryBuffer, viewOf } from '../../base/bytes.js';
import { parseWeight } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';
import { TYPE_LIST, TYPE_SET } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/keyspace.js';
import { NO_MEMORY, NoRoom } from '../../keyspace/memory/supply.js';
import { RIGHT } from '../../keyspace/types/door.js';
import { ListCursor } from '../../keyspace/types/list.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Weights } from './sort-order.js';

/** Bytes that an element takes, and all of them together, as far as is known before they are read. */
const USUAL_BYTES = 12;
const FIRST_BYTES = 1 << 20;

export class Elements implements Weights {
  count = 0;
  private bytes: Buffer;
  private view: DataView;
  private readonly begins: Float64Array;

  constructor(most: number) {
    this.bytes = Buffer.allocUnsafe(Math.min(most * USUAL_BYTES, FIRST_BYTES));
    this.view = viewOf(this.bytes);
    this.begins = new Float64Array(most + 1);
  }

  add({ u8, view, off, len }: Slice): void {
    const at = this.begins[this.count];
    if (at + len > this.bytes.length) this.grow(at, len);
    copyBytes(this.bytes, this.view, at, u8, view, off, len);
    this.begins[++this.count] = at + len;
  }

  private grow(used: number, more: number): void {
    const longer = tryBuffer(used * 2 + more);
    if (longer === null) throw new NoRoom(NO_MEMORY);
    longer.set(this.bytes.subarray(0, used));
    this.bytes = longer;
    this.view = viewOf(longer);
  }

  at(i: number): Buffer {
    return this.bytes.subarray(this.begins[i], this.begins[i + 1]);
  }

  write(i: number, reply: ReplyWriter): void {
    const at = this.begins[i];
    reply.bulk(this.bytes, this.view, at, this.begins[i + 1] - at);
  }

  number(i: number): number {
    const at = this.begins[i];
    return parseWeight(this.bytes, at, this.begins[i + 1] - at);
  }

  compare(i: number, k: number): number {
    const { begins, bytes } = this;
    let a = begins[i];
    let b = begins[k];
    const [aEnd, bEnd] = [begins[i + 1], begins[k + 1]];
    while (a < aEnd && b < bEnd && bytes[a] === bytes[b]) {
      a++;
      b++;
    }
    return a < aEnd && b < bEnd ? bytes[a] - bytes[b] : aEnd - a - (bEnd - b);
  }
}

export function elementsOf(db: Database, e: number, type: number): Elements {
  const { values } = db.engine;
  const { lists, sets, sortedSets } = values;
  const found = new Elements(values.count(db.kind(e), db.record(e)));
  if (type === TYPE_LIST) {
    const cursor = new ListCursor();
    const element = new Slice();
    for (let more = lists.seek(e, 0, cursor); more; more = lists.step(cursor, RIGHT)) {
      lists.read(cursor, element);
      found.add(element);
    }
  } else if (type === TYPE_SET) {
    const { cursor } = sets;
    for (sets.start(e, cursor); sets.next(cursor); ) found.add(cursor.member);
  } else {
    const { cursor } = sortedSets;
    for (let more = sortedSets.seek(e, 0, cursor); more; more = sortedSets.step(cursor, RIGHT))
      found.add(cursor.member);
  }
  return found;
}
