/**
 * The encoding of a vector set in files and payloads.
 *
 *   set       dimension, count, quantization + 256 × M, flags, [input dimension, matrix], element …
 *   element   name, [attributes], vector, the count of the following numbers,
 *             id, level + 2^24 × version, layer …, the bits of the range and the length
 *   layer     degree, capacity, id …, [in version 1: the longest link]
 *
 * Elements are written in version 0, for which Redis finds the longest links itself.
 */
import { Slice } from '../../base/slice.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  readNumbers,
} from '../../keyspace/types/modules/module-type.js';
import { MAX_LEVEL } from '../vectors/hnsw.js';
import type { NodeGuard } from '../vectors/links.js';
import { GraphLoader } from './graph-loader.js';
import { Projection } from './projection.js';
import { LENGTH, QUANTIZATIONS, RANGE } from './unit-store.js';
import { DEFAULT_M, MAX_DIMENSION, MAX_M, MIN_M, type VectorSet } from './vector-set.js';

const HAS_PROJECTION = 1;
const HAS_ATTRIBUTES = 2;
const MAX_CAPACITY = 4 * MAX_M;
const MAX_NUMBERS = 3 + (MAX_LEVEL + 1) * (3 + MAX_CAPACITY);
const { UNSIGNED, STRING } = FIELD;

const bytesOf = ({ u8, off, len }: Slice): Uint8Array => u8.subarray(off, off + len);

/**
 * Writes a set as it is at construction. Elements carry their ids and may come in any order, so a snapshot lets the set
 * change: an element is written just before the first change to its vector, attributes, links or id.
 */
export class SetWriter implements NodeGuard {
  private readonly isWritten: Uint8Array;
  private readonly hasAttributes: boolean;
  private readonly firstUid: number;
  private readonly text = new Slice();

  constructor(
    private readonly set: VectorSet,
    private readonly out: ModuleOutput,
  ) {
    const { store, graph, projection, count } = set;
    this.isWritten = new Uint8Array(count);
    this.hasAttributes = set.attributeCount > 0;
    this.firstUid = Math.max(1, set.writeCount - count + 1);
    out.unsigned(store.dimension);
    out.unsigned(count);
    out.unsigned(store.quantization + 256 * graph.m);
    out.unsigned((projection === null ? 0 : HAS_PROJECTION) | (this.hasAttributes ? HAS_ATTRIBUTES : 0));
    if (projection === null) return;
    out.unsigned(projection.inputs);
    out.string(Buffer.from(projection.raw)); // a write to another set can move the matrix before it is written
  }

  *writeElements(): ModuleSaver {
    for (let id = 0; id < this.isWritten.length; id++) {
      if (this.isWritten[id] === 1) continue;
      this.write(id);
      yield;
    }
  }

  willChange(id: number): void {
    if (id < this.isWritten.length && this.isWritten[id] === 0) this.write(id);
  }

  private write(id: number): void {
    const { set, out, text } = this;
    this.isWritten[id] = 1;
    out.slice(set.nameOf(id));
    if (this.hasAttributes) out.slice(set.readAttributes(id, text) ? text : text.text(''));
    out.string(set.store.raw(id));
    saveNumbers(set, id, this.firstUid, out);
    out.flush();
  }
}

function saveNumbers({ store, graph }: VectorSet, id: number, firstUid: number, out: ModuleOutput): void {
  const level = graph.level(id);
  let numbers = 3;
  for (let layer = 0; layer <= level; layer++) numbers += 2 + graph.degree(id, layer);
  out.unsigned(numbers);
  out.unsigned(firstUid + id);
  out.unsigned(level);
  for (let layer = 0; layer <= level; layer++) {
    const degree = graph.degree(id, layer);
    out.unsigned(degree);
    out.unsigned(graph.maxDegree(layer));
    for (let i = 0; i < degree; i++) out.unsigned(firstUid + graph.neighbor(id, layer, i));
  }
  out.unsigned64(store.word(id, RANGE) >>> 0, store.word(id, LENGTH) >>> 0);
}

export function* loadSet(
  input: ModuleInput,
  create: (dimension: number, quantization: number, m: number) => VectorSet,
): ModuleLoader {
  const [dimension, count, settings, flags] = yield* readNumbers(input, UNSIGNED, UNSIGNED, UNSIGNED, UNSIGNED);
  const quantization = settings % 256;
  const m = Math.floor(settings / 256) || DEFAULT_M;
  if (dimension < 1 || dimension > MAX_DIMENSION || count < 1 || flags > HAS_PROJECTION + HAS_ATTRIBUTES) return false;
  if (quantization >= QUANTIZATIONS.length || m < MIN_M || m > MAX_M) return false;
  const set = create(dimension, quantization, m);
  const { store } = set;
  if (flags & HAS_PROJECTION && !(yield* loadProjection(input, set))) return false;
  const links = new GraphLoader(set.graph, count);
  const numbers: number[] = [];
  for (let id = 0; id < count; id++) {
    yield STRING;
    if (set.find(input.bytes) >= 0) return false;
    store.memory.arena.claim(input.bytes.len);
    set.append(input.bytes);
    if (flags & HAS_ATTRIBUTES) {
      yield STRING;
      set.setAttributes(id, input.bytes);
    }
    yield STRING;
    if (input.bytes.len !== store.rawBytes) return false;
    store.raw(id).set(bytesOf(input.bytes));
    yield UNSIGNED;
    const length = input.number;
    if (length < 3 || length > MAX_NUMBERS) return false;
    for (let i = 0; i < length; i++) {
      if (!input.tryRead(UNSIGNED)) yield UNSIGNED;
      numbers[i] = input.number;
    }
    store.setWord(id, RANGE, input.high);
    store.setWord(id, LENGTH, input.low);
    if (!loadNode(numbers, length - 1, links)) return false;
    set.writeCount = Math.max(set.writeCount, numbers[0]);
  }
  return links.finish();
}

function* loadProjection(input: ModuleInput, set: VectorSet): ModuleLoader {
  const { memory, dimension } = set.store;
  const [inputs] = yield* readNumbers(input, UNSIGNED);
  yield STRING;
  if (inputs < 1 || inputs > MAX_DIMENSION || input.bytes.len !== inputs * dimension * 4) return false;
  set.projection = new Projection(memory, inputs, dimension);
  set.projection.raw.set(bytesOf(input.bytes));
  return true;
}

function loadNode(numbers: readonly number[], end: number, links: GraphLoader): boolean {
  const level = numbers[1] & 255;
  const version = numbers[1] >>> 24;
  if (version > 1 || level > MAX_LEVEL || numbers[0] > 2 ** 52 || !links.addNode(numbers[0], level)) return false;
  let at = 2;
  for (let layer = 0; layer <= level; layer++) {
    const degree = numbers[at++];
    const capacity = numbers[at++];
    if (!(at + degree <= end && degree <= capacity && capacity <= MAX_CAPACITY)) return false;
    for (let i = 0; i < degree; i++) if (!links.addLink(numbers[at++], layer)) return false;
    at += version;
  }
  return at === end;
}
