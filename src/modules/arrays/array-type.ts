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
import { ArrayWriter } from './array-writer.js';
import { ElementReader, ElementWriter } from './elements.js';
import { fromHalves, INDEX_LIMIT, type Index, plus } from './indexes.js';
import { TAG_DOUBLE, TAG_INTEGER, TAG_SHORT_STRING } from './layout.js';
import type { ArrayLimits } from './pages.js';
import { DEFAULT_LIMITS } from './settings.js';
import { SparseArray } from './sparse-array.js';

export const ARRAY_TYPE = moduleTypeNumber<ArrayType>('array');

export class ArrayType implements ModuleType {
  readonly regexes: RegexCache | null;
  private readonly shared: SparseArray;
  private readonly target: SparseArray;
  private readonly number = new Slice();
  private readonly reader = new ElementReader();
  private readonly createWriter: (r: number, out: ModuleOutput) => ArrayWriter;
  /** The arrays that a snapshot is writing, by record. The writer is null between `freeze` and `save`. */
  private readonly frozen = new Map<number, { writer: ArrayWriter | null }>();

  constructor({ engine, compileRegex }: TypeContext) {
    this.regexes = compileRegex === undefined ? null : new RegexCache(compileRegex);
    const { arena } = engine;
    const limits = (engine.moduleSettings as ArrayLimits | null) ?? DEFAULT_LIMITS;
    const elements = new ElementWriter(arena);
    this.shared = new SparseArray(arena, limits);
    this.target = new SparseArray(arena, limits);
    this.createWriter = (r, out) => new ArrayWriter(arena, limits, this.target, elements, r, out);
  }

  /** The view is valid until the next call of any method. */
  at(r: number): SparseArray {
    return this.shared.open(r, this.frozen.size === 0 ? null : this.frozen.get(r)?.writer);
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

  save(r: number, out: ModuleOutput): ModuleSaver {
    const writer = this.createWriter(r, out);
    const frozen = this.frozen.get(r);
    if (frozen !== undefined) frozen.writer ??= writer;
    return writer.steps();
  }

  freeze(r: number): () => void {
    const frozen: { writer: ArrayWriter | null } = { writer: null };
    this.frozen.set(r, frozen);
    return () => {
      this.frozen.delete(frozen.writer?.r ?? r);
      frozen.writer?.close();
    };
  }

  frozenMoved(from: number, to: number): void {
    const frozen = this.frozen.get(from)!;
    this.frozen.delete(from);
    this.frozen.set((frozen.writer!.r = to), frozen);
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
      if (index <= previous || (typeof index === 'bigint' && index === INDEX_LIMIT) || tag > TAG_SHORT_STRING)
        return false;
      const field = tag === TAG_INTEGER || tag === TAG_DOUBLE ? FIELD.DOUBLE : FIELD.STRING;
      if (!input.tryRead(field)) array = yield* this.waitFor(field, r);
      if (!this.loadValue(array, index, input, tag)) return false;
      const run = typeof index === 'number' ? this.reader.read(input.unread!, array, index, count - i - 1) : 0;
      previous = run === 0 ? index : plus(array.length, -1);
      i += run;
    }
    return true;
  }

  /** Opens the view again, because commands may use it while the loader waits. */
  private *waitFor(field: FieldTag, r: number): Generator<FieldTag, SparseArray, void> {
    yield field;
    return this.at(r);
  }

  private loadValue(array: SparseArray, index: Index, input: ModuleInput, tag: number): boolean {
    if (tag === TAG_INTEGER) {
      const n = (input.high | 0) * 0x1_0000_0000 + input.low;
      if (Math.abs(n) <= Number.MAX_SAFE_INTEGER) array.setInteger(index, n);
      else array.set(index, this.number.int64(input.high, input.low));
    } else if (tag !== TAG_DOUBLE) array.set(index, input.bytes);
    else if (Number.isFinite(input.number)) array.set(index, this.number.text(textOfDouble(input.number)));
    else return false;
    return true;
  }
}
