/** AROP. Redis computes with long doubles. Their emulation is slow, so doubles are used where they agree. */
import type { LongDouble } from '../../../base/long-double.js';
import type { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { replyWrongArity } from '../../module-keys.js';
import {
  compareLong,
  formatGeneral,
  LongSum,
  mayBeNumber,
  parseLong,
  ShortDecimal,
  truncateToInt64,
} from '../arithmetic.js';
import { type Cells, digitsOf } from '../cells.js';
import { MAX_DECIMAL_BYTES } from '../characters.js';
import { highOf, type Index, lowOf } from '../indexes.js';
import { FORM_SHIFT, INTEGER } from '../layout.js';
import type { SparseArray } from '../sparse-array.js';
import { checkIndexes, indexAt, lookupArray } from './arguments.js';

interface Reducer {
  /**
   * Adds up to `most` cells from the word `start` on while they hold 32-bit integers, and returns their number. A call
   * for each would cost more than the arithmetic.
   */
  addIntegers(i32: Int32Array, start: number, most: number, stride: number): number;
  addShort(x: ShortDecimal): void;
  addLong(x: LongDouble): void;
  reply(reply: ReplyWriter): void;
}

function tagOfInteger(word: number): number {
  return (INTEGER << FORM_SHIFT) | ((word >> 31) & 0xff_ffff);
}

class Sum extends LongSum implements Reducer {
  addIntegers(i32: Int32Array, start: number, most: number, stride: number): number {
    if (!this.isSmallInteger) return 0;
    let sum = 0;
    let count = 0;
    for (let at = start | 0; count < most && i32[at | 1] === tagOfInteger(i32[at]); at = (at + stride) | 0, count++)
      sum += i32[at];
    if (count > 0) this.addShort(DECIMAL.set(sum, 1, false));
    return count;
  }

  reply(reply: ReplyWriter): void {
    if (this.isEmpty) reply.nil();
    else reply.bulkText(this.format());
  }
}

class Extreme implements Reducer {
  private readonly short = new ShortDecimal().set(Number.NaN, 1, false);
  private long: LongDouble | null = null;

  /** `sign` is 1 for the maximum and -1 for the minimum. */
  constructor(private readonly sign: number) {}

  addIntegers(i32: Int32Array, start: number, most: number, stride: number): number {
    const flip = this.sign >> 1;
    let best = i32[start] ^ flip;
    let count = 0;
    for (let at = start | 0; count < most && i32[at | 1] === tagOfInteger(i32[at]); at = (at + stride) | 0, count++)
      best = Math.max(best, i32[at] ^ flip);
    if (count > 0 && this.isBetter(best ^ flip)) this.short.set(best ^ flip, 1, false);
    return count;
  }

  addShort(x: ShortDecimal): void {
    if (this.isBetter(x.value)) this.short.set(x.digits, x.scale, !x.isDouble);
  }

  addLong(x: LongDouble): void {
    if (this.long === null || this.sign * compareLong(x, this.long) > 0) this.long = x;
  }

  reply(reply: ReplyWriter): void {
    if (!Number.isNaN(this.short.value)) this.addLong(this.short.toLong());
    const { long, short } = this;
    if (long === null) reply.nil();
    else
      reply.bulkText(long.m === 0n && long.infinite === 0 && Object.is(short.value, -0) ? '-0' : formatGeneral(long));
  }

  private isBetter(x: number): boolean {
    return !(this.sign * x <= this.sign * this.short.value);
  }
}

class Bitwise implements Reducer {
  private high: number;
  private low: number;
  private isEmpty = true;

  constructor(private readonly operation: 'and' | 'or' | 'xor') {
    this.high = this.low = operation === 'and' ? -1 : 0;
  }

  addIntegers(i32: Int32Array, start: number, most: number, stride: number): number {
    let and = -1;
    let or = 0;
    let xor = 0;
    let count = 0;
    for (let at = start | 0; count < most && i32[at | 1] === tagOfInteger(i32[at]); at = (at + stride) | 0, count++) {
      const word = i32[at];
      and &= word;
      or |= word;
      xor ^= word;
    }
    if (count > 0) this.add(this.operation === 'and' ? and : this.operation === 'or' ? or : xor);
    return count;
  }

  addShort(x: ShortDecimal): void {
    this.add(Math.trunc(x.value));
  }

  addLong(x: LongDouble): void {
    const n = truncateToInt64(x);
    if (n !== null) this.add(n);
  }

  reply(reply: ReplyWriter): void {
    if (this.isEmpty) reply.nil();
    else reply.bigInteger((BigInt(this.high) << 32n) | BigInt(this.low >>> 0));
  }

  private add(n: number | bigint): void {
    this.high = this.combine(this.high, highOf(n));
    this.low = this.combine(this.low, lowOf(n));
    this.isEmpty = false;
  }

  private combine(a: number, b: number): number {
    return this.operation === 'and' ? a & b : this.operation === 'or' ? a | b : a ^ b;
  }
}

const OPERATIONS = ['sum', 'min', 'max', 'and', 'or', 'xor', 'match', 'used'] as const;
const SCALES = Float64Array.from({ length: MAX_DECIMAL_BYTES }, (_, places) => Number(`1e${places}`));
const DECIMAL = new ShortDecimal();

function addText(reducer: Reducer, value: Slice): void {
  if (!mayBeNumber(value)) return;
  if (DECIMAL.parse(value)) return reducer.addShort(DECIMAL);
  const x = parseLong(value);
  if (x !== null) reducer.addLong(x);
}

function addCells(reducer: Reducer, cells: Cells, i32: Int32Array, first: number, count: number, step: number): void {
  for (let left = count, cell = step > 0 ? first : first + count - 1; left > 0; ) {
    const at = (cell & SEG_MASK) << 1;
    const places = (i32[at + 1] >> FORM_SHIFT) - INTEGER;
    const added = places === 0 ? reducer.addIntegers(i32, at, left, 2 * step) : 0;
    if (places < 0) {
      if (i32[at + 1] !== 0) addText(reducer, cells.read(cell));
    } else if (added === 0) {
      const digits = digitsOf(i32[at], i32[at + 1]);
      reducer.addShort(DECIMAL.set(digits, SCALES[places], Math.trunc(digits / 10) * 10 === digits));
    }
    left -= added || 1;
    cell += (added || 1) * step;
  }
}

function countEqual(array: SparseArray, from: Index, to: Index, wanted: Slice): number {
  let total = 0;
  array.scanPages(from, to, (first, count) => {
    total += array.cells.countEqual(first, count, wanted);
    return true;
  });
  return total;
}

export function arop(request: Request, reply: ReplyWriter, db: Database): void {
  if (!checkIndexes(request, reply, 2, 4)) return;
  const name = OPERATIONS.find((word) => request.is(4, word));
  if (name === undefined) return reply.error('ERR unknown operation');
  if (name === 'match' && request.argc !== 6) return reply.error('ERR MATCH requires a value argument');
  if (name !== 'match' && request.argc !== 5) return replyWrongArity(request, reply);
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  if (array === null) return name === 'match' || name === 'used' ? reply.integer(0) : reply.nil();
  const from = indexAt(request, 2);
  const to = indexAt(request, 3);
  if (name === 'used') return reply.integer(array.countBetween(from, to));
  if (name === 'match') return reply.integer(countEqual(array, from, to, db.engine.slices[0].argument(request, 5)));
  const reducer =
    name === 'sum'
      ? new Sum()
      : name === 'min' || name === 'max'
        ? new Extreme(name === 'max' ? 1 : -1)
        : new Bitwise(name);
  array.scanPages(from, to, (first, count) => {
    addCells(reducer, array.cells, db.arena.i32[first >>> SEG_SHIFT], first, count, from <= to ? 1 : -1);
    return true;
  });
  reducer.reply(reply);
}
