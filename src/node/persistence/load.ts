/**
 * The common interface for loading RDB and AOF files in steps.
 *
 * At startup, loading.ts runs the steps in time slices. DEBUG RELOAD and DEBUG LOADAOF run them all at once and block
 * the server.
 */
import type { Node } from '../node.js';

/** The maximum number of bytes that are read from the file in one step. */
export const CHUNK_BYTES = 128 * 1024;

/** The time for which a load (at startup or in a full sync) runs before it yields to the event loop. */
export const LOAD_SLICE_MS = 8;

export type LoadStep = 'more' | 'done' | 'failed';

export interface Load {
  readonly totalBytes: number;
  readonly loadedBytes: number;
  /** The number of keys loaded so far, for key-load-delay. */
  readonly loadedCount: number;
  /** Reads and loads roughly the next `bytes` bytes. */
  step(bytes: number): LoadStep;
}

/** Runs a load synchronously. Returns true on success. */
export function loadAtOnce(node: Node, load: Load): boolean {
  let step: LoadStep = 'more';
  while (step === 'more') step = load.step(CHUNK_BYTES);
  const { keyLoadDelay } = node.config;
  if (keyLoadDelay > 0) node.machine.block((load.loadedCount * keyLoadDelay) / 1000);
  return step === 'done';
}
