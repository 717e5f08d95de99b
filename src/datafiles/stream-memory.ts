/**
 * Computes a stream's MEMORY USAGE as redis-server 7.0 does. Structs and listpacks are counted exactly. Each radix tree
 * node is counted with a fixed size, which is about three times its real size.
 */
import { Slice } from '../base/slice.js';
import type { StreamType } from '../keyspace/types/stream.js';
import { PendingCursor } from '../keyspace/types/stream-groups.js';
import { StreamId } from '../keyspace/types/stream-id.js';
import { RadixSize } from '../keyspace/types/structures/radix-size.js';
import { blockBytes } from './jemalloc.js';

const STREAM = 80;
const GROUP = 40;
const CONSUMER = 24;
const PENDING = 24;
/**
 * Redis' MEMORY USAGE counts `ID` bytes for each stream ID in a radix tree, and `NODE` bytes (a header plus 30 machine
 * words) for each tree node.
 */
const ID = 16;
const NODE = 4 + 30 * 8;

export class StreamMemory {
  private readonly tree = new RadixSize();
  private readonly id = new StreamId();
  private readonly text = new Slice();
  private readonly cursor = new PendingCursor();

  of(streams: StreamType, e: number): number {
    const { text } = this;
    const { groups } = streams;
    let sum = STREAM + treeBytes(streams.nodeCount(e), streams.radixNodes(e));
    for (let node = streams.firstNode(e); node !== 0; node = streams.nextNode(node)) {
      streams.nodeListpack(node, text);
      sum += blockBytes(text.len);
    }
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) {
      sum += GROUP + this.pendingBytes(streams, g) + PENDING * groups.pendingCount(g);
      for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c)) {
        groups.name(c, text);
        sum += CONSUMER + text.len + this.pendingBytes(streams, c);
      }
    }
    return sum;
  }

  /** Returns the size of the PEL radix tree of a group or consumer. */
  private pendingBytes({ groups }: StreamType, gOrC: number): number {
    const { cursor, id, tree } = this;
    for (let p = groups.seekPending(gOrC, id.min(), cursor); p !== 0; p = groups.nextPending(cursor))
      tree.add(groups.pendingId(p, id));
    return treeBytes(groups.pendingCount(gOrC), tree.nodes());
  }
}

function treeBytes(ids: number, nodes: number): number {
  return ids * ID + nodes * NODE;
}
