/**
 * The index of a GEOSHAPE field. A query scans the bounding boxes, and examines the shapes whose box overlaps its own.
 *
 *   record of a document   │ box: 6 doubles │ address of the shape, or 0 │
 *   shape, in the arena    │ ring count │ point count │ x y z … │ point count │ x y z … │      all doubles
 */
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import { Records, VectorMemory } from '../../vectors/memory.js';
import { type Box, boxOf, type CoordinateSystem, type Point, type Shape } from './geometry.js';
import { intersects, isWithin, type Spend } from './predicates.js';

const RECORD_BYTES = 56;
const SHAPE_WORD = 12;
const EDGES_PER_TIME_CHECK = 1024;

const PREDICATES = {
  WITHIN: isWithin,
  CONTAINS: (stored: Shape, given: Shape, spend: Spend): boolean => isWithin(given, stored, spend),
  INTERSECTS: intersects,
  DISJOINT: (stored: Shape, given: Shape, spend: Spend): boolean => !intersects(stored, given, spend),
};

export class ShapeIndex {
  private readonly records: Records;
  private shapeBytes = 0;

  constructor(
    private readonly arena: Arena,
    private readonly system: CoordinateSystem,
  ) {
    this.records = new Records(VectorMemory.of(arena), RECORD_BYTES);
  }

  get bytes(): number {
    return this.records.bytes + this.shapeBytes;
  }

  /** A document has at most one shape. */
  add(doc: number, { rings, isSpherical }: Shape): void {
    const { arena, records } = this;
    this.remove(doc);
    while (records.count <= doc) records.append();
    const numbers = [rings.length, rings.map((ring) => [ring.length, ring])].flat(4);
    const block = arena.alloc(numbers.length * 8);
    arena.f64[block >>> SEG_SHIFT].set(numbers, block & SEG_MASK);
    this.shapeBytes += arena.capacity(block);
    records.segment.f64.set(boxOf(rings[0], isSpherical).flat(), records.address(doc) >>> 3);
    records.setWord(doc, SHAPE_WORD, block);
  }

  remove(doc: number): void {
    const { arena, records } = this;
    const block = doc < records.count ? records.word(doc, SHAPE_WORD) : 0;
    if (block === 0) return;
    this.shapeBytes -= arena.capacity(block);
    arena.free(block);
    records.setWord(doc, SHAPE_WORD, 0);
    if (this.shapeBytes === 0) records.truncate(0);
  }

  free(): void {
    if (!this.records.memory.isReset) for (let doc = 0; doc < this.records.count; doc++) this.remove(doc);
  }

  /** The documents whose shape has this relation to the given one, in ascending order. */
  find(predicate: keyof typeof PREDICATES, given: Shape, checkTime: () => void): number[] {
    const box = boxOf(given.rings[0], given.isSpherical);
    let spent = 0;
    const spend: Spend = (edges) => {
      if ((spent += edges) < EDGES_PER_TIME_CHECK) return;
      spent = 0;
      checkTime();
    };
    const docs: number[] = [];
    for (let doc = 0; doc < this.records.count; doc++) {
      const block = this.records.word(doc, SHAPE_WORD);
      if (block === 0) continue;
      spend(1);
      if (this.overlaps(doc, box) ? PREDICATES[predicate](this.read(block), given, spend) : predicate === 'DISJOINT')
        docs.push(doc);
    }
    return docs;
  }

  private overlaps(doc: number, box: Box): boolean {
    const { f64 } = this.records.segment;
    const at = this.records.address(doc) >>> 3;
    for (let axis = 0; axis < 3; axis++)
      if (f64[at + axis] > box[1][axis] || f64[at + 3 + axis] < box[0][axis]) return false;
    return true;
  }

  private read(block: number): Shape {
    const f64 = this.arena.f64[block >>> SEG_SHIFT];
    let at = block & SEG_MASK;
    const point = (): Point => [f64[at++], f64[at++], f64[at++]];
    const rings = Array.from({ length: f64[at++] }, () => Array.from({ length: f64[at++] }, point));
    return { isSpherical: this.system === 'SPHERICAL', rings };
  }
}
