/**
 * JSON documents as a module type (modules/module-type.ts). A dump has one field: the document as compact text.
 *
 *   record   │ type │ - │ root slot │ - │ - │
 */
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  type ModuleType,
} from '../../../keyspace/types/modules/module-type.js';
import { JsonDocuments } from './documents.js';
import { TOO_DEEP } from './parser.js';
import { JsonSerializer } from './serializer.js';
import { MAX_DEPTH } from './slots.js';

/** Measuring a document for lazy freeing stops at this weight, which is above every threshold for it. */
const MAX_EFFORT = 8192;

export function rootSlot(r: number): number {
  return r + 1;
}

export class JsonType extends JsonDocuments implements ModuleType {
  freeEffort(r: number): number {
    return this.trees.weight(rootSlot(r), MAX_EFFORT);
  }

  freeSome(r: number, budget: number): boolean {
    return this.trees.freeSome(rootSlot(r), budget) > 0;
  }

  copy(from: number, to: number): void {
    this.trees.copy(rootSlot(from), rootSlot(to));
  }

  memory(r: number): number {
    return this.trees.memory(rootSlot(r));
  }

  /** The document as compact text. */
  compactText(r: number): Buffer {
    this.serializer.start().value(rootSlot(r));
    return this.serializer.take();
  }

  *save(r: number, out: ModuleOutput): ModuleSaver {
    const isLarge = (s: number): boolean => this.trees.weight(s, MAX_EFFORT) >= MAX_EFFORT;
    if (!isLarge(rootSlot(r))) return out.string(this.compactText(r));
    const serializer = new JsonSerializer(this.slots, this.arrays);
    const pieces: Buffer[] = [];
    for (const piece of serializer.inPieces(rootSlot(r), isLarge)) {
      pieces.push(piece);
      yield;
    }
    out.pieces([...pieces, serializer.take()]);
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    yield FIELD.STRING;
    if (this.parser.parse(input.bytes, rootSlot(r), 'dump')) return true;
    return this.parser.error.startsWith(TOO_DEEP) ? input.exceeds('the nesting', MAX_DEPTH) : false;
  }
}
