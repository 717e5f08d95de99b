/**
 * Hooks that let a snapshot write a large stream incrementally while it changes. They are called before a node or a
 * pending entry is modified or removed, and after one is added.
 *
 * Nodes, groups, consumers and pending entries never change their address. The IDs, counters, names and times of a
 * stream, its groups and its consumers have no hooks; they are small, so the snapshot copies them at the start.
 */
export interface StreamGuard {
  /** Called after a node is added. The new node is the last one, unless XSETID has lowered the stream's last ID. */
  nodeAdded(r: number, node: number): void;
  /** Called before an entry is added to or deleted from a node. */
  nodeChanging(r: number, node: number): void;
  /**
   * Called before a node is removed. Returns true if the guard takes ownership of the node and will call `release`
   * later.
   */
  nodeRemoving(r: number, node: number): boolean;
  /** Called after pending entry `p` is added to consumer `c`. */
  pendingAdded(c: number, p: number): void;
  /** Called before a pending entry is redelivered or claimed. */
  pendingChanging(c: number, p: number): void;
  pendingRemoving(c: number, p: number): void;
  consumerAdded(g: number, c: number): void;
  /** Called before a group is removed. Returns true if the guard takes ownership of the group. */
  groupRemoving(g: number): boolean;
}
