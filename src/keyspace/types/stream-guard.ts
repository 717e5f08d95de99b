/**
 * Hooks that let a snapshot write a large stream incrementally while it changes. They are called before a node or a
 * pending entry is modified or removed, and after one is added.
 *
 * Nodes, groups, consumers and pending entries never change their address. The IDs, counters, names and times of a
 * stream, its groups and its consumers have no hooks; they are small, so the snapshot copies them at the start.
 */
export interface StreamGuard {
  /** A node was added. It is the last node, unless XSETID has lowered the stream's last ID. */
  nodeAdded(r: number, node: number): void;
  /** A node is about to gain or lose an entry. */
  nodeChanging(r: number, node: number): void;
  /** A node is about to be removed. Returns true if the guard takes ownership of it and will call `release`. */
  nodeRemoving(r: number, node: number): boolean;
  /** A pending entry was added to a consumer. */
  pendingAdded(c: number, p: number): void;
  /** A pending entry is about to be redelivered or claimed (`pendingChanging`), or acknowledged (`pendingRemoving`). */
  pendingChanging(c: number, p: number): void;
  pendingRemoving(c: number, p: number): void;
  consumerAdded(g: number, c: number): void;
  /** A group is about to be removed. Returns true if the guard takes ownership of it. */
  groupRemoving(g: number): boolean;
}
