/**
 * Checks whether an allocation fits within the address-space limit (`ulimit -v`).
 *
 *   limit   │ in use │ available │ reserved for V8 │
 *
 * Attempting the allocation and catching the error is unsafe. After a failed allocation V8 runs a garbage collection,
 * and aborts if that collection also runs out of memory. The measured usage includes garbage, so the check forces a
 * collection before it rejects an allocation.
 */
import { readFileSync } from 'node:fs';
import { collect } from './reclaim.js';

/** The address space reserved for heap growth and garbage collection. */
const V8_BYTES = 192 * 1024 * 1024;
/**
 * The minimum delay before another garbage collection when the last one did not free enough memory. Each collection
 * takes several milliseconds.
 */
const BACKOFF_MS = 250;

/**
 * Returns a function that checks whether an allocation fits, or undefined if there is no limit or it cannot be read.
 */
export function addressSpaceCheck(): ((bytes: number) => boolean) | undefined {
  const limit = readNumber('/proc/self/limits', /^Max address space\s+(\d+)/m);
  if (limit === null) return undefined;
  let failedCollectionAt = Number.NEGATIVE_INFINITY;
  const fits = (bytes: number): boolean => {
    const used = (readNumber('/proc/self/status', /^VmSize:\s+(\d+)/m) ?? 0) * 1024;
    return used + bytes + V8_BYTES <= limit;
  };
  return (bytes) => {
    if (fits(bytes)) return true;
    if (performance.now() - failedCollectionAt < BACKOFF_MS) return false;
    collect();
    const helped = fits(bytes);
    if (!helped) failedCollectionAt = performance.now();
    return helped;
  };
}

function readNumber(path: string, pattern: RegExp): number | null {
  try {
    const [, digits] = pattern.exec(readFileSync(path, 'latin1')) ?? [];
    return digits === undefined ? null : Number(digits);
  } catch {
    return null; // not Linux
  }
}
