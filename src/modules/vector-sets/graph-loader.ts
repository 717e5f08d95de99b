/**
 * Rebuilds a graph from the untrusted links in a file.
 *
 * A file lists each link at both of its ends. The link is made when the second end is read, so the graph is consistent
 * whatever the file says. A checksum over all ends shows whether each had its counterpart.
 */
import type { Hnsw } from '../vectors/hnsw.js';

/** Limits the memory that the untrusted count of a file reserves. */
const MAX_NEAR_IDS = 1 << 22;

function mix(n: number): number {
  const product = Math.imul(n ^ (n >>> 16) ^ (n / 2 ** 32), 0x9e3779b1);
  return product ^ (product >>> 15);
}

export class GraphLoader {
  /** Node + 1 for the ids around the file's first one. These are usually all, and an array has fewer cache misses. */
  private readonly near: Int32Array;
  private nearFrom = 0;
  private tableCount = 0;
  /** A hash table from the other ids to node + 1. A Map would be on the heap, and hold only 2^24 entries. */
  private table = new Float64Array(16);
  private checksum = 0;
  private node = -1;
  private uid = 0;
  /** Redis lets a node exceed its number of links if a new node would otherwise have none. */
  private readonly excess: [number, number, number][] = [];

  constructor(
    private readonly graph: Hnsw,
    count: number,
  ) {
    this.near = new Int32Array(Math.min(2 * count, MAX_NEAR_IDS));
  }

  /** Starts the next node. Returns false if its id is taken. */
  addNode(uid: number, level: number): boolean {
    if (this.node < 0) this.nearFrom = uid - this.near.length / 2;
    if (this.nodeOf(uid) >= 0) return false;
    this.uid = uid;
    this.graph.place(++this.node, level);
    if (this.isNear(uid)) {
      this.near[uid - this.nearFrom] = this.node + 1;
      return true;
    }
    this.insert(uid, this.node + 1);
    if (++this.tableCount * 4 < this.table.length) return true;
    const old = this.table;
    this.table = new Float64Array(old.length * 2);
    for (let at = 0; at < old.length; at += 2) if (old[at + 1] !== 0) this.insert(old[at], old[at + 1]);
    return true;
  }

  addLink(uid: number, layer: number): boolean {
    const { graph, node } = this;
    const other = this.nodeOf(uid);
    const hash = mix(mix(mix(Math.min(uid, this.uid)) + Math.max(uid, this.uid)) + layer);
    this.checksum = (this.checksum + (other < 0 ? hash : -hash)) | 0;
    if (other < 0) return true;
    if (other === node || graph.level(other) < layer || graph.areLinked(node, other, layer)) return false;
    if (!graph.isFull(node, layer) && !graph.isFull(other, layer)) graph.link(node, other, layer);
    else if (this.excess.length < graph.count) this.excess.push([node, other, layer]);
    return true;
  }

  finish(): boolean {
    if (this.checksum !== 0) return false;
    for (const link of this.excess) this.graph.join(...link);
    return true;
  }

  private isNear(uid: number): boolean {
    return uid >= this.nearFrom && uid < this.nearFrom + this.near.length;
  }

  /** The node with this id, or -1 if it has not been read. */
  private nodeOf(uid: number): number {
    return (this.isNear(uid) ? this.near[uid - this.nearFrom] : this.table[this.slotOf(uid) + 1]) - 1;
  }

  private slotOf(uid: number): number {
    const { table } = this;
    let at = (mix(uid) << 1) & (table.length - 1);
    while (table[at + 1] !== 0 && table[at] !== uid) at = (at + 2) & (table.length - 1);
    return at;
  }

  private insert(uid: number, value: number): void {
    const at = this.slotOf(uid);
    this.table[at] = uid;
    this.table[at + 1] = value;
  }
}
