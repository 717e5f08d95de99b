/**
 * The value type `array`, and its RDB encoding.
 *
 *   │ count │ 0, or 1 and the last inserted index │ index │ tag │ value │ index │ tag │ value │ …
 *
 * Every value is written as a string. Redis chooses its own representation when it loads one.
 */
import { Slice } from '../../base/slice.js';
import {
  FIELD,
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
/** Shorter values may be in the scratch space of `Cells`. */
const MIN_UNCOPIED_BYTES = 16;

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
    this.at(r).deleteSome(budget);
    return this.at(r).pages === 0;
  }

  memory(r: number): number {
    return this.at(r).bytes;
  }

  copy(from: number, to: number): void {
    const source = this.at(from);
    const target = this.target.open(to);
    target.cursor = source.cursor;
    source.scan(0, INDEX_LIMIT, (cell) => {
      target.set(source.visited, source.cells.read(cell));
      return true;
    });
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
    const writeIndex = (index: Index): void => out.unsigned64(highOf(index), lowOf(index));
    const { count, cursor } = this.at(r);
    out.unsigned(count);
    out.unsigned(cursor === 0 ? 0 : 1);
    if (cursor !== 0) writeIndex(plus(cursor, -1));
    for (let written = 0, next: Index = 0; written < count; ) {
      const array = this.at(r);
      array.scan(next, INDEX_LIMIT, (cell) => {
        const value = array.cells.read(cell);
        writeIndex(array.visited);
        out.unsigned(TAG.STRING);
        out.string(value.len < MIN_UNCOPIED_BYTES ? value.copy() : value.u8.subarray(value.off, value.off + value.len));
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
    for (let i = 0, previous: Index = -1; i < count; i++) {
      yield FIELD.UNSIGNED;
      const index = fromHalves(input.high, input.low);
      yield FIELD.UNSIGNED;
      const tag = input.number;
      if (index <= previous || index === INDEX_LIMIT || tag > TAG.SHORT_STRING) return false;
      yield tag === TAG.INTEGER || tag === TAG.DOUBLE ? FIELD.DOUBLE : FIELD.STRING;
      if (tag === TAG.DOUBLE && !Number.isFinite(input.number)) return false;
      this.at(r).set(index, this.valueIn(input, tag));
      previous = index;
    }
    return true;
  }

  private valueIn(input: ModuleInput, tag: number): Slice {
    if (tag === TAG.INTEGER) return this.number.int64(input.high | 0, input.low);
    return tag === TAG.DOUBLE ? this.number.text(textOfDouble(input.number)) : input.bytes;
  }
}
