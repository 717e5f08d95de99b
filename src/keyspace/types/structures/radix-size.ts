/**
 * Counts the nodes that Redis' radix tree would have for a set of stream IDs, for XINFO and MEMORY USAGE.
 *
 *   00000018bcfe5680…        each run of shared bytes, each branching point and each leaf is one node
 *   └ chain ┴ fork ┬ chain ─ leaf
 *                  └ chain ─ leaf
 *
 * IDs must be added in ascending order. Only the forks on the path to the last ID are stored.
 */
import { StreamId } from '../stream-id.js';

const ID_BYTES = 16;
/** A sentinel depth that is used as the parent of the topmost fork. */
const ROOT = -1;

export class RadixSize {
  private count = 0;
  private keys = 0;
  private readonly last = new StreamId();
  /** The depths of the forks on the path to the last ID, in ascending order. */
  private readonly forks: number[] = [];

  clear(): void {
    this.count = this.keys = this.forks.length = 0;
  }

  /** Adds an ID that is greater than all previous ones. */
  add(id: StreamId): void {
    if (this.keys > 0) this.diverge(sharedBytes(this.last, id));
    this.last.setFrom(id);
    this.keys++;
  }

  /**
   * Records that the new ID first differs from the previous ID at byte `depth`. Later IDs cannot change the subtree
   * below that depth, so its nodes are added to `count`.
   */
  private diverge(depth: number): void {
    const { forks } = this;
    this.count += nodesBelow(Math.max(depth, forks.at(-1) ?? ROOT), ID_BYTES);
    while ((forks.at(-1) ?? ROOT) > depth) {
      const fork = forks.pop() as number;
      this.count += nodesBelow(Math.max(depth, forks.at(-1) ?? ROOT), fork);
    }
    if (forks.at(-1) !== depth && depth > ROOT) forks.push(depth);
  }

  /** Returns the node count and resets the counter. */
  nodes(): number {
    if (this.keys === 0) return 1;
    this.diverge(ROOT);
    const { count } = this;
    this.clear();
    return count;
  }
}

/**
 * Returns the number of radix tree nodes for a fork or leaf at `depth`: one for itself, plus one for the chain of
 * shared bytes between it and its parent fork, if there is one.
 */
function nodesBelow(fork: number, depth: number): number {
  return depth - fork > 1 ? 2 : 1;
}

function sharedBytes(a: StreamId, b: StreamId): number {
  if (a.msHigh !== b.msHigh) return Math.clz32(a.msHigh ^ b.msHigh) >>> 3;
  if (a.msLow !== b.msLow) return 4 + (Math.clz32(a.msLow ^ b.msLow) >>> 3);
  if (a.seqHigh !== b.seqHigh) return 8 + (Math.clz32(a.seqHigh ^ b.seqHigh) >>> 3);
  return 12 + (Math.clz32(a.seqLow ^ b.seqLow) >>> 3);
}
