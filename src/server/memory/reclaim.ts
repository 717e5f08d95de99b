/**
 * Forces a garbage collection to release unused buffers, even on an idle server.
 *
 *   every second:  garbage = all array buffers − arena − client buffers;  over the threshold twice in a row ▸ collect
 *                  still over: retry after 4 s, 8 s, … 60 s, since the memory may be in use but unaccounted
 *
 * V8 collects array buffers only when new ones are allocated, which may not happen for hours. After an MGET of nine 512
 * MiB values, 5,176 MiB stayed resident until exit. A collection takes about 5 ms, hence the threshold.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Node } from '../../node/node.js';

const CHECK_INTERVAL_MS = 1000;
/** Less garbage than this does not justify a GC pause. */
const WORTH_BYTES = 64 * 1024 * 1024;
const MAX_CHECKS = 60;

export function reclaimMemory(node: Node): void {
  let checks = 0; // consecutive checks over the threshold
  let checksNeeded = 2;
  setInterval(() => {
    const garbage = process.memoryUsage().arrayBuffers - node.engine.arena.held - node.memory.clientBytes();
    if (garbage < WORTH_BYTES) {
      checks = 0;
      checksNeeded = 2;
    } else if (++checks === checksNeeded) {
      collect();
      checks = 0;
      checksNeeded = Math.min(checksNeeded * 2, MAX_CHECKS);
    }
  }, CHECK_INTERVAL_MS).unref();
}

/**
 * Runs a full garbage collection. V8 exposes `gc` only to contexts created after --expose-gc is set. The flag disables
 * the code cache for Node's own modules, so it is set only when needed.
 */
export function collect(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('globalThis.gc?.()');
}
