/**
 * JSON documents as a module type (modules/module-type.ts). A dump has one field: the document as compact text.
 *
 *   record   │ type │ - │ root slot │ - │ - │
 */
import { copyOf } from '../../../base/bytes.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleType,
} from '../modules/module-type.js';
import { JsonDocuments } from './documents.js';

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

  save(r: number, out: ModuleOutput): void {
    const text = this.serializer.out;
    this.serializer.start().value(rootSlot(r));
    out.string(copyOf(text.u8, 0, text.length));
    text.clear();
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    yield FIELD.STRING;
    return this.parser.parse(input.bytes, rootSlot(r), 'dump');
  }
}
