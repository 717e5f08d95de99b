/**
 * Forces a garbage collection to release unused buffers, even on an idle server.
 *
 * Once a second, garbage is estimated as the size of all array buffers minus the arena and the client buffers. A
 * collection runs when the estimate exceeds the threshold twice in a row. If the estimate stays high, the memory may
 * really be in use, so the delay between collections doubles from 4 s up to 60 s.
 *
 * V8 collects array buffers only when new ones are allocated, which may not happen for hours. After an MGET of nine 512
 * MiB values, 5,176 MiB stayed resident until exit. A collection takes about 5 ms, so small amounts of garbage are
 * ignored.
 *
 * Segments that the arena has released are certainly garbage. A collection runs as soon as the arena has shrunk to half
 * its size, so a dataset that shrinks steadily causes only a few collections. One also runs after a compaction.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SEG_BYTES } from '../../keyspace/memory/segment-pool.js';
import type { Node } from '../../node/node.js';

const CHECK_INTERVAL_MS = 1000;
/** The minimum amount of garbage that justifies a GC pause. */
const WORTH_BYTES = 64 * 1024 * 1024;
const MAX_CHECKS = 60;

export function reclaimMemory(node: Node): void {
  let checks = 0; // consecutive checks over the threshold
  let checksNeeded = 2;
  let peakHeld = 0; // the largest size of the arena since it last shrank to half
  let hasCompacted = false;
  node.compaction.onRelease = () => void (hasCompacted = true);
  node.host.every(CHECK_INTERVAL_MS, () => {
    const { held } = node.engine.arena;
    peakHeld = Math.max(peakHeld, held);
    if (peakHeld - held >= Math.max(held, SEG_BYTES) || hasCompacted) {
      hasCompacted = false;
      peakHeld = held;
      return collect();
    }
    const garbage = process.memoryUsage().arrayBuffers - held - node.memory.clientBytes();
    if (garbage < WORTH_BYTES) {
      checks = 0;
      checksNeeded = 2;
    } else if (++checks === checksNeeded) {
      collect();
      checks = 0;
      checksNeeded = Math.min(checksNeeded * 2, MAX_CHECKS);
    }
  });
}

/** For an in-process server. A collection pauses the user's program, so only large compactions cause one. */
export function reclaimCompacted(node: Node): void {
  let garbage = 0;
  node.compaction.onRelease = (bytes) => {
    garbage += bytes;
    if (garbage < WORTH_BYTES) return;
    garbage = 0;
    node.host.endOfIteration(collect);
  };
}

type Collector = (() => void) | undefined;
let collector: Collector;

/** Runs a full garbage collection, if the runtime can. */
export function collect(): void {
  collector ??= findCollector();
  collector?.();
}

/**
 * V8 exposes `gc` only to contexts created while --expose-gc is set. The flag is restored, because it disables the code
 * cache for Node's built-in modules, and would add a global to the contexts and workers of an embedding program.
 */
function findCollector(): Collector {
  const exposed: Collector = runInNewContext('globalThis.gc');
  if (exposed !== undefined) return exposed;
  setFlagsFromString('--expose-gc');
  try {
    return runInNewContext('globalThis.gc');
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}
