/**
 * Monitors V8's heap usage, because V8 aborts the process without warning when the heap is full.
 *
 *   │ live objects │ garbage │ free │ reserve │        The reserve absorbs allocations between two checks.
 *                                   ▲ FULL    ▲ limit
 *
 * V8's reported usage includes garbage, so the heap is reported as full only after a garbage collection.
 */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Heap } from '../../base/host.js';
import { collect } from './reclaim.js';

const MIB = 1024 * 1024;
/**
 * The size of V8's young generation in Node 20. It is subtracted from `heap_size_limit` because it holds no long-lived
 * objects.
 */
const YOUNG_BYTES = 48 * MIB;
/** The fraction of the heap limit at which the heap is considered full. */
const FULL = 0.7;
/** Another garbage collection is forced only after the heap has grown by this fraction of the limit. */
const WORTH = 0.1;
/** If a garbage collection does not free enough memory, the next one is delayed by this multiple of its duration. */
const BACKOFF = 4;
/**
 * The largest safe size of a Map. V8's limit is 2^24 slots, but deleted entries keep their slots until they make up
 * half of the table. Inserting into a larger Map can therefore throw after deletions.
 */
const MAX_MAP_SIZE = 2 ** 23;

export function heapWatch(): Heap {
  // JavaScriptCore has no fixed limit. Bun makes one up from the current size, and walks the heap to report its usage.
  if (process.versions.bun !== undefined)
    return { limitBytes: totalmem(), maxMapSize: MAX_MAP_SIZE, isShort: () => false, canAllocate: () => true };
  const limitBytes = oldGenerationLimit();
  const fullBytes = FULL * limitBytes;
  let liveBytes = 0;
  let collectAt = 0;
  return {
    limitBytes,
    maxMapSize: MAX_MAP_SIZE,
    isShort() {
      const used = usedBytes();
      liveBytes = Math.min(liveBytes, used, fullBytes);
      if (used < fullBytes || used < liveBytes + WORTH * limitBytes) return false;
      collect();
      liveBytes = usedBytes();
      return liveBytes >= fullBytes;
    },
    canAllocate(bytes) {
      if (usedBytes() + bytes <= fullBytes) return true;
      const beganAt = performance.now();
      if (bytes > fullBytes || beganAt < collectAt) return false;
      collect();
      if (usedBytes() + bytes <= fullBytes) return true;
      const now = performance.now();
      collectAt = now + (now - beganAt) * BACKOFF;
      return false;
    },
  };
}

function usedBytes(): number {
  return getHeapStatistics().used_heap_size;
}

/**
 * Returns the old generation's size limit in bytes. An explicit `--max-old-space-size` takes precedence, because
 * `YOUNG_BYTES` underestimates the young generation in newer Node versions.
 */
function oldGenerationLimit(): number {
  const { heap_size_limit: total } = getHeapStatistics();
  const flags = [process.env.NODE_OPTIONS ?? '', ...process.execArgv].join(' ');
  const configured = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  return configured > 0 && configured < total ? configured : Math.max(total - YOUNG_BYTES, total / 2);
}
