import { ERRORS } from '../../base/errors.js';
import type { ModuleContext } from '../module.js';

/** Its message is an error reply. */
export class SeriesError extends Error {}

/** Measuring the heap is slow, and the server always keeps this much of it free. */
export const UNCHECKED_BYTES = 256 << 10;

export function checkHeap(context: ModuleContext, bytes: number): void {
  if (bytes > UNCHECKED_BYTES && !context.hasHeap(bytes)) throw new SeriesError(ERRORS.HEAP_FULL);
}

export function fail(reason: string): never {
  throw new SeriesError(`ERR TSDB: ${reason}`);
}
