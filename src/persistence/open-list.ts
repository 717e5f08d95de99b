/**
 * Writes a huge list into a snapshot node by node while clients keep changing it. The output contains the list as it
 * was when this object was created.
 *
 *   at the start   a ─▶ b ─▶ c ─▶ d         a has been written
 *   now            a ─▶ c ─▶ x ─▶ d'        b is in `kept`, c in `successors`, d in `copies`; a and x are `ignored`
 *
 * The writer follows the original chain of nodes. An unwritten node is not freed, so its address keeps identifying it.
 * A change costs at most one copy of each node that it touches.
 *
 * HOT path. Variables: `node` is the address of a list node.
 */
import { viewOf } from '../base/bytes.js';
import { Slice } from '../base/slice.js';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import { NONE } from '../keyspace/entry.js';
import { IntegerSet } from '../keyspace/scratch.js';
import { LEFT, RIGHT } from '../keyspace/types/common.js';
import type { Quicklist } from '../keyspace/types/structures/quicklist.js';
import type { KeyWriter, ListNodeWriter } from './key-writer.js';

interface NodeCopy {
  readonly entries: Uint8Array;
  readonly count: number;
}

/** The public fields are as in `OpenMembers`. */
export class OpenList {
  record: number;
  orphan = NONE;
  private readonly lists: Quicklist;
  private readonly write: ListNodeWriter;
  private next: number;
  /** The nodes of the list that have been written, or were added after the start. */
  private readonly ignored = new IntegerSet();
  /** The unwritten nodes that have left the list. They hold their original entries and successor. */
  private readonly kept = new IntegerSet();
  /** The original entries and successors of the unwritten nodes in the list, where they have changed. */
  private readonly copies = new Map<number, NodeCopy>();
  private readonly successors = new Map<number, number>();
  private copiedBytes = 0;
  private readonly entries = new Slice();

  constructor(
    engine: Engine,
    db: Database,
    e: number,
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    this.lists = engine.values.lists.lists;
    this.record = db.record(e);
    this.next = this.lists.nodes.end(this.record, LEFT);
    this.write = writer.startList(db, e);
  }

  get isDone(): boolean {
    return this.next === 0;
  }

  get heldBytes(): number {
    return this.copiedBytes + this.writer.pendingBytes;
  }

  /** Counts the bytes that are read, because compressible nodes take time and produce little output. */
  writeChunk(bytes: number): void {
    const { entries, lists } = this;
    for (let read = 0; read < bytes && !this.isDone; read += entries.len) {
      const copy = this.takeCopy(this.next);
      if (copy === undefined) lists.entries(this.next, entries);
      else entries.set(copy.entries, viewOf(copy.entries), 0, copy.entries.length);
      this.write(entries, copy?.count ?? lists.nodes.count(this.next));
      this.advance();
    }
  }

  /** Frees the nodes that a cancelled snapshot has kept. */
  close(): void {
    while (this.kept.size > 0) this.advance();
  }

  private advance(): void {
    const node = this.next;
    this.next = this.takeSuccessor(node);
    if (this.kept.delete(node)) this.lists.nodes.arena.free(node);
    else this.ignored.add(node);
  }

  private takeSuccessor(node: number): number {
    const successor = this.successors.get(node) ?? this.lists.nodes.neighbour(node, RIGHT);
    this.successors.delete(node);
    return successor;
  }

  private takeCopy(node: number): NodeCopy | undefined {
    const copy = this.copies.get(node);
    this.copies.delete(node);
    this.copiedBytes -= copy?.entries.length ?? 0;
    return copy;
  }

  // ── changes (see `ListGuard`) ───────────────────────────────────────────────

  nodeAdded(node: number): void {
    this.ignored.add(node);
  }

  nodeChanging(node: number): void {
    const { copies, entries, lists } = this;
    if (this.ignored.has(node) || copies.has(node)) return;
    lists.entries(node, entries);
    copies.set(node, { entries: entries.copy(), count: lists.nodes.count(node) });
    this.copiedBytes += entries.len;
  }

  successorChanging(node: number): void {
    if (this.ignored.has(node) || this.successors.has(node)) return;
    this.successors.set(node, this.lists.nodes.neighbour(node, RIGHT));
  }

  /** Moves the saved state back into the node. A queue that is drained would otherwise be in memory twice. */
  keepsNode(node: number): boolean {
    if (this.ignored.delete(node)) return false;
    const { nodes } = this.lists;
    const copy = this.takeCopy(node);
    if (copy !== undefined) nodes.restoreEntries(node, copy.entries, copy.count);
    nodes.restoreSuccessor(node, this.takeSuccessor(node));
    this.kept.add(node);
    return true;
  }
}
