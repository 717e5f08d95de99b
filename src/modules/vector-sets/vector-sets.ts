/**
 * The value type `vectorset`.
 *
 *   record   │ type │ index in `sets`, or 0 │
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import type { Engine } from '../../keyspace/engine.js';
import { NONE, SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { HeapFullError } from '../../keyspace/memory/segment-pool.js';
import {
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  type ModuleType,
  moduleTypeNumber,
} from '../../keyspace/types/modules/module-type.js';
import { VectorMemory } from '../vectors/memory.js';
import { Names } from './names.js';
import { loadSet, SetWriter } from './rdb.js';
import { UnitStore } from './unit-store.js';
import { MAX_DIMENSION, VectorSet } from './vector-set.js';

export const VECTOR_SET_TYPE = moduleTypeNumber<VectorSets>('vectorset');

/** Five times what a set takes. The limit ignores the current use of the heap, so that what was saved loads again. */
const HEAP_BYTES_PER_SET = 2048;

export class VectorSets implements ModuleType {
  readonly names: Names;
  /** The vector of the running command, before and after its projection. */
  readonly values = new Float32Array(MAX_DIMENSION);
  readonly projected = new Float32Array(MAX_DIMENSION);
  private readonly arena: Arena;
  private sets: (VectorSet | null)[] = [null];
  private freeIndexes: number[] = [];
  private nextUid = 0;
  /** True between `freeze` and the `save` that follows it. */
  private isFreezing = false;

  constructor(private readonly engine: Engine) {
    this.arena = engine.arena;
    this.names = new Names(engine);
  }

  at(r: number): VectorSet | null {
    return this.sets[this.indexAt(r)];
  }

  /** Creates a set that belongs to no key yet. */
  create(dimension: number, quantization: number, m: number): VectorSet {
    const limit = Math.floor(this.engine.heapLimitBytes / HEAP_BYTES_PER_SET);
    if (this.sets.length - this.freeIndexes.length > limit)
      throw new HeapFullError(`the JavaScript heap allows ${limit} vector sets; raise --max-old-space-size`);
    return new VectorSet(
      this.names,
      new UnitStore(VectorMemory.of(this.arena), dimension, quantization),
      m,
      this.nextUid++,
    );
  }

  assign(r: number, set: VectorSet): VectorSet {
    if (this.sets.length === 1) this.arena.resetListeners.push(() => this.forgetAll());
    this.setIndex(r, this.freeIndexes.pop() ?? this.sets.length);
    this.sets[this.indexAt(r)] = set;
    return set;
  }

  freeEffort(r: number): number {
    return this.at(r)?.count ?? 0;
  }

  freeSome(r: number, budget: number): boolean {
    const set = this.at(r);
    if (set === null) return true;
    if (!set.freeSome(budget)) return false;
    this.sets[this.indexAt(r)] = null;
    this.freeIndexes.push(this.indexAt(r));
    this.setIndex(r, 0);
    return true;
  }

  memberTable(r: number): number {
    return this.at(r)?.directory ?? NONE;
  }

  memory(r: number): number {
    return this.at(r)?.bytes ?? 0;
  }

  save(r: number, out: ModuleOutput): ModuleSaver {
    const set = this.at(r)!;
    const writer = new SetWriter(set, out);
    if (this.isFreezing) set.graph.guard = writer;
    this.isFreezing = false;
    return writer.writeElements();
  }

  freeze(r: number): () => void {
    const { graph } = this.at(r)!;
    this.isFreezing = true;
    return () => {
      graph.guard = null;
    };
  }

  load(r: number, input: ModuleInput): ModuleLoader {
    return loadSet(input, (dimension, quantization, m) => this.assign(r, this.create(dimension, quantization, m)));
  }

  digest(r: number, add: (...sequence: Uint8Array[]) => void): void {
    const set = this.at(r)!;
    const text = new Slice();
    add(Buffer.from(String(set.count)), Buffer.from(String(set.store.dimension)));
    for (let id = 0; id < set.count; id++)
      add(set.store.raw(id), set.nameOf(id).copy(), ...(set.readAttributes(id, text) ? [text.copy()] : []));
  }

  private forgetAll(): void {
    this.sets = [null];
    this.freeIndexes = [];
  }

  private indexAt(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + 1];
  }

  private setIndex(r: number, index: number): void {
    this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + 1] = index;
  }
}
