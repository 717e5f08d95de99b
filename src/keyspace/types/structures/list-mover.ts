/**
 * Moves the nodes of a list for compaction.
 *
 * Finding a node by its index takes linear time, so the walk keeps the address of its next node in
 * `ListNodes.bookmark`, like a quicklist bookmark in Redis. The key may hold another list by the next step. The walk
 * therefore moves only inner nodes, to which no record points, and reaches both ends through the record.
 */
import type { Mover } from '../../memory/mover.js';
import { LEFT, RIGHT } from '../common.js';
import type { ListNodes } from './list-nodes.js';

export class ListMover {
  constructor(private readonly nodes: ListNodes) {}

  relocate(r: number, mover: Mover): boolean {
    const { nodes } = this;
    if (nodes.nodeCount(r) === 0) return true;
    nodes.relocate(r, nodes.end(r, LEFT), mover);
    if (nodes.nodeCount(r) > 1) nodes.relocate(r, nodes.end(r, RIGHT), mover);
    nodes.bookmark ||= nodes.neighbour(nodes.end(r, LEFT), RIGHT);
    while (nodes.bookmark !== 0) {
      const node = nodes.bookmark;
      nodes.bookmark = nodes.neighbour(node, RIGHT);
      if (nodes.bookmark !== 0 && nodes.neighbour(node, LEFT) !== 0) nodes.relocate(r, node, mover);
      if (mover.isSpent) break;
    }
    return nodes.bookmark === 0;
  }

  /** Abandons the list that is half done. */
  forget(): void {
    this.nodes.bookmark = 0;
  }
}
