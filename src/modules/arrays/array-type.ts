/**
 * The value type `array`, and its RDB encoding.
 *
 *   │ count │ 0, or 1 and the last inserted index │ index │ tag │ value │ index │ tag │ value │ …
 *
 * A value is written as an integer or a string. Redis chooses its own representation when it loads one.
 */
import { Slice } from '../../base/slice.js';
import {
  FIELD,
  type FieldTag,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  type ModuleType,
  moduleTypeNumber,
  readNumbers,
} from '../../keyspace/types/modules/module-type.js';
import type { TypeContext } from '../../keyspace/types/modules/module-values.js';
import { RegexCache } from '../regex-cache.js';
import { textOfDouble } from './arithmetic.js';
import { fromHalves, highOf, INDEX_LIMIT, type Index, lowOf, plus } from './indexes.js';
import { SparseArray } from './sparse-array.js';

export const ARRAY_TYPE = moduleTypeNumber<ArrayType>('array');

const TAG = { STRING: 0, INTEGER: 1, DOUBLE: 2, SHORT_STRING: 3 } as const;
const ELEMENTS_PER_STEP = 128;

const writeIndex = (out: ModuleOutput, index: Index): void => out.unsigned64(highOf(index), lowOf(index));

function writeElement(out: ModuleOutput, { cells, visited }: SparseArray, cell: number): void {
  const isInteger = cells.isInteger(cell);
  writeIndex(out, visited);
  out.unsigned(isInteger ? TAG.INTEGER : TAG.STRING);
  if (!isInteger) return out.slice(cells.read(cell));
  const n = cells.integer(cell);
  out.bits64(highOf(n), lowOf(n));
}

export class ArrayType implements ModuleType {
  readonly regexes: RegexCache | null;
  private readonly shared: SparseArray;
  private readonly target: SparseArray;
  private readonly number = new Slice();

  constructor({ engine, compileRegex }: TypeContext) {
    this.regexes = compileRegex === undefined ? null : new RegexCache(compileRegex);
    this.shared = new SparseArray(engine.arena, engine.values.limits);
    this.target = new SparseArray(engine.arena, engine.values.limits);
  }

  /** The view is valid until the next call of any method. */
  at(r: number): SparseArray {
    return this.shared.open(r);
  }

  freeEffort(r: number): number {
    return this.at(r).count;
  }

  freeSome(r: number, budget: number): boolean {
    this.at(r).delete(0, INDEX_LIMIT, budget);
    return this.at(r).pages === 0;
  }

  memory(r: number): number {
    return this.at(r).bytes;
  }

  copy(from: number, to: number): void {
    this.target.open(to).copyFrom(this.at(from));
  }

  digest(r: number, add: (...sequence: Uint8Array[]) => void): void {
    const array = this.at(r);
    add(Buffer.from(String(array.cursor)));
    array.scan(0, INDEX_LIMIT, (cell) => {
      add(Buffer.from(String(array.visited)), array.cells.read(cell).copy());
      return true;
    });
  }

  *save(r: number, out: ModuleOutput): ModuleSaver {
    const { count, cursor } = this.at(r);
    out.unsigned(count);
    out.unsigned(cursor === 0 ? 0 : 1);
    if (cursor !== 0) writeIndex(out, plus(cursor, -1));
    for (let written = 0, next: Index = 0; written < count; ) {
      const array = this.at(r);
      array.scan(next, INDEX_LIMIT, (cell) => {
        writeElement(out, array, cell);
        return ++written % ELEMENTS_PER_STEP !== 0;
      });
      next = plus(array.visited, 1);
      yield;
    }
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const [count, hasCursor] = yield* readNumbers(input, FIELD.UNSIGNED, FIELD.UNSIGNED);
    if (count === 0 || hasCursor > 1) return false;
    if (hasCursor === 1) {
      yield FIELD.UNSIGNED;
      const last = fromHalves(input.high, input.low);
      if (last === INDEX_LIMIT) return false;
      this.at(r).cursor = plus(last, 1);
    }
    let array = this.at(r);
    for (let i = 0, previous: Index = -1; i < count; i++) {
      if (!input.tryRead(FIELD.UNSIGNED)) array = yield* this.waitFor(FIELD.UNSIGNED, r);
      const index = fromHalves(input.high, input.low);
      if (!input.tryRead(FIELD.UNSIGNED)) array = yield* this.waitFor(FIELD.UNSIGNED, r);
      const tag = input.number;
      if (index <= previous || (typeof index === 'bigint' && index === INDEX_LIMIT) || tag > TAG.SHORT_STRING)
        return false;
      const field = tag === TAG.INTEGER || tag === TAG.DOUBLE ? FIELD.DOUBLE : FIELD.STRING;
      if (!input.tryRead(field)) array = yield* this.waitFor(field, r);
      if (!this.loadValue(array, index, input, tag)) return false;
      previous = index;
    }
    return true;
  }

  /** Opens the view again, because commands may use it while the loader waits. */
  private *waitFor(field: FieldTag, r: number): Generator<FieldTag, SparseArray, void> {
    yield field;
    return this.at(r);
  }

  private loadValue(array: SparseArray, index: Index, input: ModuleInput, tag: number): boolean {
    if (tag === TAG.INTEGER) {
      const n = (input.high | 0) * 0x1_0000_0000 + input.low;
      if (Math.abs(n) <= Number.MAX_SAFE_INTEGER) array.setInteger(index, n);
      else array.set(index, this.number.int64(input.high, input.low));
    } else if (tag !== TAG.DOUBLE) array.set(index, input.bytes);
    else if (Number.isFinite(input.number)) array.set(index, this.number.text(textOfDouble(input.number)));
    else return false;
    return true;
  }
}
