/** Which vectors belong to which document. The vectors of a document form a doubly linked list. */
import { Records, type VectorMemory } from '../../vectors/memory.js';

export const NONE = -1;
const DOC = 0;
const NEXT = 1;
const PREVIOUS = 2;

export class Owners extends Records {
  /** The first vector of each document. */
  readonly heads: Records;

  constructor(memory: VectorMemory) {
    super(memory, 12);
    this.heads = new Records(memory, 4);
  }

  override get bytes(): number {
    return super.bytes + this.heads.bytes;
  }

  docOf(id: number): number {
    return this.word(id, DOC);
  }

  first(doc: number): number {
    return doc < this.heads.count ? this.heads.word(doc, 0) : NONE;
  }

  next(id: number): number {
    return this.word(id, NEXT);
  }

  assign(id: number, doc: number): void {
    while (this.heads.count <= doc) this.heads.setWord(this.heads.append(), 0, NONE);
    this.setWord(id, DOC, doc);
    this.connect(doc, id, this.first(doc));
    this.connect(doc, NONE, id);
  }

  release(id: number): void {
    this.connect(this.docOf(id), this.word(id, PREVIOUS), this.next(id));
  }

  override copy(from: number, to: number): void {
    super.copy(from, to);
    this.connect(this.docOf(to), this.word(to, PREVIOUS), to);
    this.connect(this.docOf(to), to, this.next(to));
  }

  override truncate(count: number): void {
    super.truncate(count);
    if (count === 0) this.heads.truncate(0);
  }

  private connect(doc: number, previous: number, next: number): void {
    if (previous === NONE) this.heads.setWord(doc, 0, next);
    else this.setWord(previous, NEXT, next);
    if (next !== NONE) this.setWord(next, PREVIOUS, previous);
  }
}
